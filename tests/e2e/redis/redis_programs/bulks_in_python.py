"""Applications in Python that write megabytes at once. The argument names the function; Bulk in ../redis_uses.py says what the lines
mean."""

from __future__ import annotations

import itertools
import os
import sys
import time
from typing import Any, Callable

import redis  # type: ignore[import]

URL = os.environ["REDIS_URL"]
SIZE = int(os.environ["BULK_SIZE"])


def say(*words: object) -> None:
    os.write(1, " ".join(map(str, ("@", *words, "\n"))).encode())


def kilobyte(number: int) -> str:
    return f"<{number:0998}>"


def write_bulks(write: Callable[[int], object], count: Callable[[int], int], delete: Callable[[], object],
                errors: Any = redis.RedisError) -> None:
    """Deletes each bulk after counting its parts, so that the state stays small."""
    def until_done(ask: Callable[[], object]) -> object:
        while True:
            try:
                return ask()
            except errors as error:
                say("failed", repr(error)[:300])
                time.sleep(0.1)

    for number in itertools.count(1):
        say("began", number)
        try:
            write(number)
            say("accepted", number)
        except errors as error:
            say("failed", repr(error)[:300])
        say("found", number, until_done(lambda: count(number)))
        until_done(delete)


def rq() -> None:
    from rq import Queue  # type: ignore[import]
    client = redis.Redis.from_url(URL)

    def queue(number: int) -> Any:
        return Queue(f"bulk-{number}", connection=client)

    write_bulks(lambda number: queue(number).enqueue_many([Queue.prepare_data("os.getenv", (f"user-{user}",)) for user in range(SIZE)]),
                lambda number: queue(number).count, client.flushdb)


def django_cache() -> Any:
    from django.conf import settings  # type: ignore[import]
    from django.core.cache import cache  # type: ignore[import]
    settings.configure(ALLOWED_HOSTS=["*"], USE_I18N=False,
                       CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": URL}})
    return cache


def set_many() -> None:
    cache, keys = django_cache(), [f"user-{user}" for user in range(SIZE)]
    write_bulks(lambda number: cache.set_many(dict.fromkeys(keys, kilobyte(number))),
                lambda number: list(cache.get_many(keys).values()).count(kilobyte(number)), cache.clear)


def cache_page() -> None:
    from django.http import HttpResponse  # type: ignore[import]
    from django.test import RequestFactory  # type: ignore[import]
    from django.views.decorators.cache import cache_page as cached  # type: ignore[import]
    cache = django_cache()

    # Django doesn't cache the 404, so a request without content gets a page only from the cache.
    view = cached(600)(lambda _request, content: HttpResponse(content, status=200 if content else 404))

    def get(number: int, content: str = "") -> Any:
        return view(RequestFactory().get(f"/reports/{number}"), content).content.decode()

    write_bulks(lambda number: get(number, kilobyte(number) * SIZE), lambda number: get(number).count(kilobyte(number)), cache.clear)


def celery() -> None:
    from celery import Celery  # type: ignore[import]
    from celery.exceptions import TimeoutError as NoResult  # type: ignore[import]
    from kombu.exceptions import OperationalError  # type: ignore[import]
    app = Celery("jobs", broker=URL, backend=URL)
    task_ids: list[str] = []

    def reverse(text: str) -> str:
        return text[::-1]

    job = app.task(name="job")(reverse)

    def write(number: int) -> None:
        task_ids.append(f"job-{number}")
        # Without the manual's settings, a worker drops a job if its connection breaks at the wrong moment.
        job.apply_async([kilobyte(number) * SIZE], task_id=task_ids[-1]).get(timeout=15)

    if sys.argv[2] == "work":
        app.worker_main(["worker"])
    else:
        # Celery raises a RuntimeError if it can't subscribe to the result again.
        write_bulks(write, lambda number: (app.AsyncResult(task_ids[-1]).result or "").count(kilobyte(number)[::-1]),
                    lambda: app.AsyncResult(task_ids[-1]).forget(), (redis.RedisError, OperationalError, NoResult, RuntimeError))


if __name__ == "__main__":
    {"rq": rq, "set_many": set_many, "cache_page": cache_page, "celery": celery}[sys.argv[1]]()
