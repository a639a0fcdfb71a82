"""What applications in Python do with Redis. The argument names the function; ../redis_uses.py says what the lines mean."""

from __future__ import annotations

import functools
import itertools
import os
import runpy
import sys
import threading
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


def listener() -> None:
    """Like Jedis's pool, it asks once and then follows what any Sentinel publishes."""
    sentinels = [redis.Redis("127.0.0.1", int(port)) for port in os.environ["SENTINEL_PORTS"].split()]
    ports = [sentinels[0].execute_command("SENTINEL", "get-master-addr-by-name", "mymaster")[1]]

    def listen(sentinel: redis.Redis, _: int) -> None:
        with sentinel.pubsub(ignore_subscribe_messages=True) as channel:
            channel.subscribe("+switch-master")
            ports.extend(message["data"].split()[4] for message in channel.listen())

    def step(number: int) -> None:
        with redis.Redis("127.0.0.1", int(ports[-1]), username="app", password=os.environ["REDIS_PASSWORD"]) as master:
            master.set("listener", number)
        say("stored", number)

    for one in sentinels:
        threading.Thread(target=again_and_again, args=(functools.partial(listen, one),)).start()
    again_and_again(step)


def django() -> None:
    from django.conf import settings  # type: ignore[import]
    from django.core.cache import cache  # type: ignore[import]
    settings.configure(CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": URL}})
    store_and_read(cache, "page")


def celery() -> None:
    from celery import Celery  # type: ignore[import]
    from kombu.exceptions import OperationalError  # type: ignore[import]
    runpy.run_path(os.path.join(os.path.dirname(__file__), "celery_settings.py"))
    app = Celery("jobs", broker=URL)
    client = redis.Redis.from_url(URL)
    numbers = itertools.count(1)

    def run(number: int) -> None:
        say("ran", number)

    job = app.task(name="job")(run)

    def step(_: int) -> None:
        """Keeps the worker busy, so that a kill is likely to come between its pop and its record of a job."""
        for number in itertools.islice(numbers, 10 if client.llen("celery") < 10 else 0):
            job.delay(number)
            say("accepted", number)

    if sys.argv[2] == "work":
        app.worker_main(["worker"])
    else:
        again_and_again(step, (redis.RedisError, OperationalError))


def rq() -> None:
    from rq import Queue, Worker  # type: ignore[import]
    client = redis.Redis.from_url(URL)
    queue = Queue(connection=client)

    def step(number: int) -> None:
        queue.enqueue("os.write", 1, f"@ ran {number}\n".encode())
        say("accepted", number)
        time.sleep(0.2)

    if sys.argv[2] == "work":
        Worker([queue], connection=client).work(logging_level="WARNING")
    else:
        again_and_again(step)


if __name__ == "__main__":
    {"lock": lock, "sentinel": sentinel, "listener": listener, "django": django, "celery": celery, "rq": rq}[sys.argv[1]]()
