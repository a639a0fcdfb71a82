"""A site in Django whose pages let Celery do a job. Its arguments are the URL that patronusctl has printed, and its port or `work`."""

import runpy
import sys
from pathlib import Path
from wsgiref.simple_server import make_server

from celery import Celery
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path

runpy.run_path(str(Path(__file__).with_name("redis_programs") / "celery_settings.py"))
URL = sys.argv[1]
jobs = Celery("site", broker=URL, backend=URL)


@jobs.task(name="shout")
def shout(text):
    return text.upper()


def order(request, item):
    request.session["cart"] = [*request.session.get("cart", []), shout.delay(item).get(timeout=60)]
    return HttpResponse(" ".join(request.session["cart"]))


urlpatterns = [path("order/<item>", order)]

if __name__ == "__main__":
    settings.configure(SECRET_KEY="for tests alone", ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"],
                       MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
                       SESSION_ENGINE="django.contrib.sessions.backends.cache",
                       CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": URL}})
    if sys.argv[2] == "work":
        jobs.worker_main(["worker", "--pool", "solo"])
    else:
        make_server("127.0.0.1", int(sys.argv[2]), get_wsgi_application()).serve_forever()
