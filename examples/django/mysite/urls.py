from django.urls import path

from documents import views

urlpatterns = [
    path("", views.index, name="index"),
    path("documents/<int:number>", views.download, name="download"),
    path("healthz", views.health),
]
