"""The tables of the shop."""

from django.db import models


class Order(models.Model):
    reference = models.CharField(max_length=100, unique=True)


class Invoice(models.Model):
    order = models.OneToOneField(Order, on_delete=models.CASCADE)
    cents = models.IntegerField()
