from django.db import migrations, models


def identity():
    return "id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")


class Migration(migrations.Migration):
    initial = True
    operations = (
        migrations.CreateModel("Order", [identity(), ("item", models.TextField())]),
        migrations.CreateModel(
            "Run",
            [identity(), ("name", models.TextField()), ("version", models.TextField()), ("key", models.TextField())],
        ),
    )
