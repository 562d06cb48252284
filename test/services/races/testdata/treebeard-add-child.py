"""A catalog whose categories are a tree of django-treebeard."""

# ruff: noqa: E402 (Django needs its settings before a model is imported)
import web
from django.db import models
from django.http import JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path

web.configure(["treebeard"])

from treebeard.mp_tree import MP_Node


class Category(MP_Node):
    name = models.CharField(max_length=100)

    class Meta:
        app_label = "catalog"


def add_category(request):
    parent = get_object_or_404(Category, pk=request.POST["parent"])
    category = parent.add_child(name=request.POST["name"])
    return JsonResponse({"id": category.pk}, status=201)


def show_category(request, pk):
    return JsonResponse({"name": get_object_or_404(Category, pk=pk).name})


urlpatterns = [path("categories", add_category), path("categories/<int:pk>", show_category)]
web.main([Category], seed=lambda: Category.add_root(name="All products"))
