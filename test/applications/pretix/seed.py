# An organizer, an API token and an event with one product.
from datetime import datetime, timezone

import django

django.setup()

from django_scopes import scopes_disabled  # noqa: E402 (models need the setup)
from pretix.base.models import Event, Organizer  # noqa: E402
from pretix.base.settings import GlobalSettingsObject  # noqa: E402

with scopes_disabled():
    GlobalSettingsObject().settings.update_check_perform = False
    organizer = Organizer.objects.create(name="Demo", slug="demo")
    team = organizer.teams.create(name="API", all_events=True, all_event_permissions=True, all_organizer_permissions=True)
    team.tokens.create(name="test", token="made-up-token")
    event = Event.objects.create(organizer=organizer, name="Fair", slug="fair", currency="EUR", live=True,
                                 date_from=datetime(2099, 1, 1, tzinfo=timezone.utc))
    event.settings.invoice_generate = "True"
    item = event.items.create(name="Ticket", default_price=23, admission=True)
    event.quotas.create(name="Tickets", size=1000000).items.add(item)
