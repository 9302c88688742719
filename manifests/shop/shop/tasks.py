"""The work that is done outside a request."""

import hashlib
import time

from django.conf import settings
from redis import Redis
from rq import Queue

from shop.models import Run
from shop.version import VERSION

queue = Queue(connection=Redis(host="redis"))


def fingerprint():
    """Tells keys apart without showing them."""
    return hashlib.sha256(settings.SECRET_KEY.encode()).hexdigest()[:8]


def work(name, seconds=0):
    """Stands in for sending mail or making a report, and records which release did it."""
    time.sleep(seconds)
    Run.objects.create(name=name, version=VERSION, key=fingerprint())
