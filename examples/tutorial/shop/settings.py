"""The settings of a developer's laptop, with PostgreSQL on localhost."""

SECRET_KEY = "only-for-the-tutorial"
ALLOWED_HOSTS = ["*"]
INSTALLED_APPS = ["shop"]
ROOT_URLCONF = "shop.views"
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": "localhost",
        "NAME": "postgres",
        "USER": "postgres",
    }
}
