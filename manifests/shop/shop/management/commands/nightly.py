from django.core.management import BaseCommand
from shop.models import Order
from shop.tasks import work


class Command(BaseCommand):
    help = "Reports the number of orders."

    def handle(self, *args, **options):
        work("nightly")
        self.stdout.write(f"{Order.objects.count()} orders")
