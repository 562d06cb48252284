"""Migrates the shop's database, and adds one product and the customers."""

import django
from django.apps import apps
from django.core.management import call_command
from django.db.models import Manager

CUSTOMERS = 200  # as in the login of oscar.yaml


def rows(model: str) -> Manager:
    return apps.get_model(model).objects


django.setup()
call_command("migrate", verbosity=0, skip_checks=True)
rows("address.Country").create(iso_3166_1_a2="DE", printable_name="Germany", is_shipping_country=True)
books = rows("catalogue.ProductClass").create(name="Books")
book = rows("catalogue.Product").create(title="Book", product_class=books)
partner = rows("partner.Partner").create(name="P")
rows("partner.StockRecord").create(product=book, partner=partner, partner_sku="1", price=5, num_in_stock=10**6)
for number in range(CUSTOMERS):
    rows("auth.User").create_user(f"u{number}", f"u{number}@example.com", "test-password")
