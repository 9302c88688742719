from django.core.management import BaseCommand
from rq import Worker
from shop.tasks import queue


class Command(BaseCommand):
    help = "Takes jobs from the queue. After SIGTERM it finishes the current one."

    def handle(self, *args, **options):
        Worker([queue], connection=queue.connection).work()
