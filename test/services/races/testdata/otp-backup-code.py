"""A site whose users confirm a payout with a backup code of django-otp."""

# ruff: noqa: E402 (Django needs its settings before a model is imported)
import web
from django.db import models
from django.http import JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path

web.configure(["django_otp", "django_otp.plugins.otp_static"])

from django.contrib.auth.models import User
from django_otp import match_token
from django_otp.plugins.otp_static.models import StaticToken


class Payout(models.Model):
    user = models.ForeignKey(User, models.CASCADE)
    amount = models.IntegerField()

    class Meta:
        app_label = "bank"


def sign_up(request):
    user, is_new = User.objects.get_or_create(username=request.POST["username"])
    if not is_new:
        return JsonResponse({"error": "the name is taken"}, status=409)
    device = user.staticdevice_set.create(name="backup")
    code = device.token_set.create(token=StaticToken.random_token())
    return JsonResponse({"code": code.token}, status=201)


def pay_out(request):
    user = get_object_or_404(User, username=request.POST["username"])
    if not match_token(user, request.POST["code"]):
        return JsonResponse({"error": "the code is wrong or used"}, status=403)
    payout = Payout.objects.create(user=user, amount=request.POST["amount"])
    return JsonResponse({"id": payout.pk}, status=201)


urlpatterns = [path("users", sign_up), path("payouts", pay_out)]
web.main([Payout])
