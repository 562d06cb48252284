"""An authorization server of Django OAuth Toolkit, with one user and one mobile app."""

# ruff: noqa: E402 (Django needs its settings before a model is imported)
import web
from django.urls import include, path

web.configure(["oauth2_provider"])

from django.contrib.auth.models import User
from oauth2_provider.models import Application


def seed():
    user = User.objects.create_user("alice", password="test-password")
    Application.objects.create(client_id="mobile", user=user, client_type="public", authorization_grant_type="password")


urlpatterns = [path("o/", include("oauth2_provider.urls"))]
web.main(seed=seed)
