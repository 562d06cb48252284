"""Runs a Django site of one file on PostgreSQL. Its arguments are `migrate DB_HOST`, or `serve DB_HOST ADDRESS`."""

import sys

import django
from django.conf import settings
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.db import connection
from gunicorn.app.base import BaseApplication

# libpq waits for minutes on a silent connection by default.
TIMEOUTS = {"connect_timeout": 2, "keepalives_idle": 2, "keepalives_interval": 1, "tcp_user_timeout": 4000}


def configure(apps, **more):
    """Sets Django up, which must happen before any model is imported. Each request runs in one transaction."""
    database = {
        "ENGINE": "django.db.backends.postgresql",
        "NAME": "postgres",
        "USER": "postgres",
        "HOST": sys.argv[2],
        "ATOMIC_REQUESTS": True,
        "CONN_MAX_AGE": 60,
        "OPTIONS": TIMEOUTS,
    }
    settings.configure(
        SECRET_KEY="test-secret",
        ALLOWED_HOSTS=["*"],
        ROOT_URLCONF="__main__",
        INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", *apps],
        DATABASES={"default": database},
        DEFAULT_AUTO_FIELD="django.db.models.AutoField",
        PASSWORD_HASHERS=["django.contrib.auth.hashers.MD5PasswordHasher"],  # the default is slow on purpose
        LOGGING={
            "version": 1,
            "handlers": {"stderr": {"class": "logging.StreamHandler"}},
            "loggers": {"django.request": {"handlers": ["stderr"], "level": "ERROR"}},
        },
        **more,
    )
    django.setup()


class Server(BaseApplication):
    def load_config(self):
        self.cfg.set("bind", sys.argv[3])
        self.cfg.set("threads", 4)

    def load(self):
        return get_wsgi_application()


def main(models=(), seed=None):
    """Serves the site, or creates the tables of its apps and models and then calls seed."""
    if sys.argv[1] == "serve":
        Server().run()
        return
    call_command("migrate", verbosity=0)
    with connection.schema_editor() as editor:
        for model in models:
            editor.create_model(model)
    if seed:
        seed()
