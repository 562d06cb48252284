"""The routes of the shop."""

from django.http import HttpRequest, JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path
from django.views.decorators.http import require_POST

from shop.models import Invoice, Order


@require_POST
def place_order(request: HttpRequest) -> JsonResponse:
    order, is_new = Order.objects.get_or_create(reference=request.POST["reference"])
    if is_new:
        Invoice.objects.create(order=order, cents=1999)
    return JsonResponse({"reference": order.reference})


def show_order(request: HttpRequest, reference: str) -> JsonResponse:
    order = get_object_or_404(Order, reference=reference)
    return JsonResponse({"reference": order.reference})


urlpatterns = [path("orders", place_order), path("orders/<reference>", show_order)]
