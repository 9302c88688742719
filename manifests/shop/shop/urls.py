"""Like many APIs, it has no page at /. Unlike a real one, it has no login."""

import os

from django.core.files.base import ContentFile
from django.core.files.storage import default_storage
from django.http import FileResponse, Http404, HttpResponse, JsonResponse
from django.urls import path
from django.views.decorators.http import require_POST

from shop import tasks
from shop.models import Order, Run
from shop.version import VERSION


def text(content, status=200):
    return HttpResponse(str(content), status=status, content_type="text/plain; charset=utf-8")


def version(request):
    return text(f"{os.environ.get('GREETING', 'hello')} {VERSION}")


def key(request):
    return text(tasks.fingerprint())


def orders(request):
    if request.method == "POST":
        return text(Order.objects.create(item=request.body.decode()).id, status=201)
    if request.method == "DELETE":
        return JsonResponse({"deleted": Order.objects.filter(item=request.GET["item"]).delete()[0]}, status=204)
    return text(Order.objects.filter(item__contains=request.GET.get("item", "")).count())


def upload(request, name):
    if request.method == "PUT":
        return text(default_storage.save(name, ContentFile(request.body)), status=201)
    if not default_storage.exists(name):
        raise Http404
    return FileResponse(default_storage.open(name), as_attachment=True)


@require_POST
def job(request, name, seconds=0):
    return text(tasks.queue.enqueue(tasks.work, name, min(seconds, 100)).id, status=202)


def runs(request):
    return text("".join(f"{run.name} {run.version} {run.key}\n" for run in Run.objects.order_by("-id")[:100]))


urlpatterns = [
    path("version", version),
    path("key", key),
    path("orders", orders),
    path("uploads/<slug:name>", upload),
    path("jobs/<slug:name>", job),
    path("jobs/<slug:name>/<int:seconds>", job),
    path("runs", runs),
]
