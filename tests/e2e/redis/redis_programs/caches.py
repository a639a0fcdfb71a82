"""The cache of redis-py, and the commands by which Frappe 16 and rueidis cache keys. The argument names which;
../test_redis_tracking.py explains the lines."""

from __future__ import annotations

import itertools
import os
import sys
import threading
import time
from pathlib import Path
from typing import Any, Optional

import redis  # type: ignore[import]

sys.path += [str(Path(__file__).parents[1]), str(Path(__file__).parents[2] / "harness")]
from redis_wire import Reply, Wire  # noqa: E402

URL = os.environ["REDIS_URL"]
KEY = sys.argv[1].encode()
FAILURES = (redis.RedisError, OSError, AssertionError)


def say(*words: object) -> None:
    os.write(1, " ".join(map(str, ("@", *words, "\n"))).encode())


class Frappe:
    """One connection of a pool subscribes, and each of another pool redirects to it. If the subscriber has lost its connection, the
    next one that redirects is refused, and the process goes on without its cache."""

    def __init__(self) -> None:
        self.cached: dict[bytes, Optional[bytes]] = {}
        self.lock = threading.Lock()
        self.is_usable = True
        plain = redis.Redis.from_url(URL)
        target = plain.client_id()

        def redirect(connection: Any) -> None:
            connection.send_command("CLIENT", "TRACKING", "ON", "redirect", target, "NOLOOP")
            try:
                connection.read_response()
            except redis.ResponseError as error:
                if "does not exist" not in str(error):
                    raise
                self.is_usable = False

        class Redirecting(redis.Connection):  # type: ignore[misc]
            def connect(self) -> None:
                is_new = self._sock is None
                super().connect()
                if is_new:
                    redirect(self)

        self.client = redis.Redis.from_url(URL, connection_class=Redirecting)
        subscriber = plain.pubsub()
        subscriber.subscribe(**{"__redis__:invalidate": self.forget, "clear_persistent_cache": print})
        subscriber.run_in_thread(sleep_time=60, daemon=True, exception_handler=self.lose_subscriber)

    def forget(self, message: dict[str, Any]) -> None:
        with self.lock:
            for key in message["data"] or list(self.cached):
                self.cached.pop(key, None)

    def lose_subscriber(self, *_: object) -> None:
        self.forget({"data": None})
        time.sleep(1)

    def get(self) -> Optional[bytes]:
        if self.is_usable and (value := self.cached.get(KEY)):
            say("hit")
            return value
        self.cached[KEY] = None
        value = self.client.get(KEY)
        with self.lock:
            if KEY in self.cached:
                self.cached[KEY] = value
        return bytes(value or b"")

    def miss(self) -> None:
        """Frappe doesn't cache absent keys, so each request has such reads."""
        self.client.get("absent")


class Rueidis:
    """One connection in version 3 of the protocol, whose cache ends with it."""

    def __init__(self) -> None:
        self.wire: Optional[Wire] = None
        self.cached: Optional[bytes] = None

    def ask(self, *commands: bytes) -> list[Reply]:
        assert self.wire is not None
        replies: list[Reply] = []
        try:
            self.wire.send(*(command.split() for command in commands))
            while len(replies) < len(commands):
                if (reply := self.wire.read()).kind == ">":
                    self.cached = None
                else:
                    replies.append(reply)
        except FAILURES:
            self.wire = self.cached = None
            raise
        return replies

    def connect(self) -> None:
        self.wire = Wire(int(os.environ["REDIS_PORT"]))
        *greeted, slots = self.ask(b"HELLO 3 AUTH app " + os.environ["REDIS_PASSWORD"].encode(), b"CLIENT TRACKING ON OPTIN",
                                   b"CLIENT SETINFO LIB-NAME rueidis", b"CLIENT SETINFO LIB-VER 1.0.80", b"CLUSTER SLOTS")
        # It takes the server for a single one if the last error has this word.
        if any(reply.kind == "-" for reply in greeted) or b"CLUSTER" not in slots.value.upper():
            self.wire = None
            raise AssertionError((greeted, slots))

    def get(self) -> Optional[bytes]:
        if self.cached:
            say("hit")
            return self.cached
        if self.wire is None:
            self.connect()
        done = self.ask(b"CLIENT CACHING YES", b"MULTI", b"PTTL " + KEY, b"GET " + KEY, b"EXEC")[-1]
        assert done.kind == "*", done
        self.cached = done.value[1].value
        return self.cached

    def miss(self) -> None:
        """Reads the invalidations that have come, as rueidis does in the background."""
        if self.wire is not None:
            self.ask(b"PING")


class RedisPy:
    """Its own cache, which needs redis-py 5.1 and a server that reports version 7.4."""

    def __init__(self) -> None:
        from redis.cache import CacheConfig  # type: ignore[import]
        self.client = redis.Redis.from_url(URL, protocol=3, cache_config=CacheConfig())

    def get(self) -> Any:
        if self.client.get_cache().size > 0:
            say("hit")
        return self.client.get(KEY)

    def miss(self) -> None:
        """Each read takes the invalidations that have come."""


def main() -> None:
    writer = redis.Redis.from_url(URL)
    cache = Frappe() if KEY == b"frappe" else RedisPy() if KEY == b"redis-py" else Rueidis()
    for number in itertools.count(1):
        try:
            writer.set(KEY, number)
            while cache.get() != b"%d" % number:
                time.sleep(0.01)
                cache.miss()
            cache.get()
            say("fresh", number)
        except FAILURES as error:
            say("failed", repr(error))
        time.sleep(0.02)


if __name__ == "__main__":
    main()
