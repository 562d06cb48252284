"""A login that django-axes locks after three wrong passwords."""

import web
from django.contrib.auth import authenticate
from django.http import JsonResponse
from django.urls import path

web.configure(
    ["axes"],
    AUTHENTICATION_BACKENDS=["axes.backends.AxesBackend", "django.contrib.auth.backends.ModelBackend"],
    MIDDLEWARE=["axes.middleware.AxesMiddleware"],
    AXES_LOCK_OUT_BY_COMBINATION_USER_AND_IP=True,  # by default, all users of one address are locked together
)


def log_in(request):
    user = authenticate(request, username=request.POST["username"], password=request.POST["password"])
    if not user:
        return JsonResponse({"error": "the name or the password is wrong"}, status=401)
    return JsonResponse({"id": user.pk})


urlpatterns = [path("login", log_in)]
web.main()
