"""What applications in Python do with Redis. The argument names the function; ../redis_uses.py says what the lines mean."""

from __future__ import annotations

import itertools
import os
import sys
import time
from typing import Any, Callable

import redis  # type: ignore[import]

URL = os.environ["REDIS_URL"]
LOCK_SECONDS = 2


def say(*words: object) -> None:
    os.write(1, " ".join(map(str, ("@", *words, "\n"))).encode())


def again_and_again(step: Callable[[int], None], errors: Any = redis.RedisError) -> None:
    """Like requests to a web application, each of which may fail."""
    for number in itertools.count(1):
        try:
            step(number)
        except errors as error:
            say("failed", repr(error))
        time.sleep(0.02)


def store_and_read(store: Any, key: str) -> None:
    def step(number: int) -> None:
        say("read", int(store.get(key) or 0))
        store.set(key, number)
        say("stored", number)
    again_and_again(step)


def lock() -> None:
    client = redis.Redis.from_url(URL)

    def step(_: int) -> None:
        mutex, asked = client.lock("lock", timeout=LOCK_SECONDS), time.monotonic()
        if mutex.acquire(blocking=False):
            began = time.monotonic()
            time.sleep(0.03)
            say("held", began, min(time.monotonic(), asked + LOCK_SECONDS))
            mutex.release()
    again_and_again(step)


def sentinel() -> None:
    sentinels = redis.Sentinel([("127.0.0.1", int(port)) for port in os.environ["SENTINEL_PORTS"].split()])
    store_and_read(sentinels.master_for("mymaster", username="app", password=os.environ["REDIS_PASSWORD"]), "sentinel")


def django() -> None:
    from django.conf import settings  # type: ignore[import]
    from django.core.cache import cache  # type: ignore[import]
    settings.configure(CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": URL}})
    store_and_read(cache, "page")


def celery() -> None:
    from celery import Celery  # type: ignore[import]
    from kombu.exceptions import OperationalError  # type: ignore[import]
    app = Celery("jobs", broker=URL)

    def run(number: int) -> None:
        say("ran", number)

    job = app.task(name="job")(run)

    def step(number: int) -> None:
        job.delay(number)
        say("accepted", number)

    if sys.argv[2] == "work":
        app.worker_main(["worker"])
    else:
        again_and_again(step, (redis.RedisError, OperationalError))


if __name__ == "__main__":
    {"lock": lock, "sentinel": sentinel, "django": django, "celery": celery}[sys.argv[1]]()
