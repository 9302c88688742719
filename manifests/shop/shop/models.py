from django.db import models


class Order(models.Model):
    item = models.TextField()


class Run(models.Model):
    name = models.TextField()
    version = models.TextField()
    key = models.TextField()
