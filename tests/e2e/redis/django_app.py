"""A usual web application in Django, with the settings of deploy/docs/reference/redis.md. Its arguments are the URL of what it takes for
Redis, and its port."""

import re
import sys
from pathlib import Path
from wsgiref.simple_server import make_server

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path

MANUAL = Path(__file__).parents[3] / "deploy" / "docs" / "reference" / "redis.md"


def log_in(request, user):
    request.session["user"] = user
    return HttpResponse("welcome")


def me(request):
    return HttpResponse(request.session.get("user", "nobody"), status=200 if "user" in request.session else 401)


urlpatterns = [path("login/<user>", log_in), path("me", me)]

if __name__ == "__main__":
    documented = {}
    [code] = re.findall(r"```python\n(.*?)```", MANUAL.read_text(), re.DOTALL)
    exec(re.sub(r"redis://shop:[^']*", sys.argv[1], code), documented)
    settings.configure(SECRET_KEY="for tests alone", ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"],
                       MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
                       **{name: value for name, value in documented.items() if name.isupper()})
    make_server("127.0.0.1", int(sys.argv[2]), get_wsgi_application()).serve_forever()
