"""The commands of Dapr's publish and subscribe on Redis (pubsub/redis in dapr/components-contrib), with shorter times.
The argument is `work` or `submit`; ../redis_uses.py says what the lines mean."""

from __future__ import annotations

import itertools
import os
import sys
import threading
import time
from typing import Any, Callable

import redis

TOPIC = "orders"
APPLICATION = "checkout"  # Dapr names both the group and the consumer after it
QUEUE_DEPTH = 100
PROCESSING_TIMEOUT_MS = 2000
STREAM_LENGTH = int(os.environ.get("STREAM_LENGTH", "100000"))
PAUSE_SECONDS = float(os.environ.get("PAUSE_SECONDS", "0.05"))

client: Any = redis.Redis.from_url(os.environ["REDIS_URL"])


def say(line: str) -> None:
    os.write(1, f"@ {line}\n".encode())


def again_and_again(step: Callable[[int], None], pause: float) -> None:
    for number in itertools.count(1):
        try:
            step(number)
        except redis.RedisError as error:
            say(f"failed {error}")
        time.sleep(pause)


def publish(number: int) -> None:
    client.xadd(TOPIC, {"data": number}, maxlen=STREAM_LENGTH, approximate=True)
    say(f"accepted {number}")


def process(entries: list[tuple[bytes, dict[bytes, bytes]]]) -> None:
    for entry_id, fields in entries:
        say(f"ran {int(fields[b'data'])}")
        client.xack(TOPIC, APPLICATION, entry_id)


def read(_: int) -> None:
    for _topic, entries in client.xreadgroup(APPLICATION, APPLICATION, {TOPIC: ">"}, count=QUEUE_DEPTH, block=0):
        process(entries)


def reclaim(_: int) -> None:
    pending = client.xpending_range(TOPIC, APPLICATION, min="-", max="+", count=QUEUE_DEPTH)
    late = [one["message_id"] for one in pending if one["time_since_delivered"] >= PROCESSING_TIMEOUT_MS]
    if late:
        process(client.xclaim(TOPIC, APPLICATION, APPLICATION, PROCESSING_TIMEOUT_MS, late))


def subscribe() -> None:
    try:
        client.xgroup_create(TOPIC, APPLICATION, "0", mkstream=True)
    except redis.ResponseError as error:
        # Dapr compares the whole text.
        if str(error) != "BUSYGROUP Consumer Group name already exists":
            raise
    threading.Thread(target=again_and_again, args=(reclaim, 0.5), daemon=True).start()
    again_and_again(read, 0.005)


if __name__ == "__main__":
    if sys.argv[1] == "work":
        subscribe()
    else:
        again_and_again(publish, PAUSE_SECONDS)
