"""The soak's applications in Python. The argument names the function; soak_uses.py says what the lines mean."""

from __future__ import annotations

import http.client
import itertools
import json
import os
import ssl
import sys
import time
from typing import Any, Callable, Mapping, Optional, TypeVar

import redis

from client import TIMEOUT_SECONDS, Unreachable, state_path
from cluster import ADMIN, PASSWORD
from haproxy import FrontClient
from traffic import Failure, Listener

T = TypeVar("T")

SLOTS = int(os.environ["SLOTS"])
RETRY_SECONDS = 0.2
REFRESH_SECONDS = 60.0
# Nodes store the responses to keyed writes until these take 128 MiB, and no setting lowers that. A response that includes
# this document is nearly as large as it may be, so the browser's pace fills that space in about 15 minutes.
DOCUMENT_BYTES = 15_000
BROWSER_PACE_SECONDS = 0.1


def say(*words: object) -> None:
    os.write(1, " ".join(map(str, ("@", *words, "\n"))).encode())


def until_done(request: Callable[[], T]) -> T:
    while True:
        try:
            return request()
        except (redis.RedisError, Unreachable, Failure) as error:
            say("failed", repr(error))
            time.sleep(RETRY_SECONDS)


def cache() -> None:
    client = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=TIMEOUT_SECONDS)
    for number in itertools.count(1):
        key = f"slot-{number % SLOTS}"
        say("found", number, int(until_done(lambda: client.get(key)) or 0))
        until_done(lambda: client.set(key, number))
        say("stored", number)
        # These pages also make the log turn over: a segment lasts about six minutes.
        until_done(lambda: client.set(f"expiring-{number}", os.urandom(24_000), ex=10))
        time.sleep(0.5)


class Session:
    """A user who logs in once, refreshes the access token, and keeps a connection. A refusal ends the program."""

    def __init__(self) -> None:
        self.front = FrontClient(int(os.environ["HTTPS_PORT"]), ssl.create_default_context(cafile=os.environ["CA"]))
        self._connection = http.client.HTTPSConnection(self.front.host, self.front.port, timeout=TIMEOUT_SECONDS,
                                                       context=self.front.context)
        until_done(lambda: self._get_token("login", {"email": ADMIN, "password": PASSWORD}))

    def _get_token(self, route: str, body: Optional[Mapping[str, str]] = None) -> None:
        response = self.front.post(f"/api/v1/auth/{route}", body)
        self.front.token = self._content(response.status, response.body)["access_token"]
        self._refresh_at = time.monotonic() + REFRESH_SECONDS

    def batch(self, idempotency_key: str, operations: list[dict[str, str]]) -> Any:
        if time.monotonic() > self._refresh_at:
            self._get_token("refresh")
        headers = self.front.with_token({"Content-Type": "application/json", "Idempotency-Key": idempotency_key})
        try:
            self._connection.request("POST", state_path(os.environ["NAMESPACE"], "batch"), json.dumps({"then": operations}), headers)
            response = self._connection.getresponse()
            return self._content(response.status, response.read())["results"]
        except (OSError, http.client.HTTPException) as error:
            self._connection.close()
            raise Failure(error) from None

    @staticmethod
    def _content(status: int, body: bytes) -> Any:
        if status in (429, 502, 503, 504):
            raise Failure(body)
        assert status == 200, body
        return json.loads(body)


class QuietListener(Listener):
    def step(self, key: str) -> None:
        super().step(key)
        say("pong", len(self.successes))
        time.sleep(1)


def browser() -> None:
    session = Session()
    until_done(lambda: session.batch("document", [{"op": "put", "key": "document", "value": "x" * DOCUMENT_BYTES}]))
    socket = QuietListener(session.front)
    socket.start()
    began = time.monotonic()
    for number in itertools.count(1):
        key = f"slot-{number % SLOTS}"
        # If a repeated batch were applied twice, it would find its own number.
        operations = [{"op": "get", "key": key}, {"op": "put", "key": key, "value": str(number)}, {"op": "get", "key": "document"}]
        before, *_ = until_done(lambda: session.batch(f"write-{number}", operations))
        say("found", number, before.get("value", 0))
        say("stored", number)
        time.sleep(max(0.0, began + number * BROWSER_PACE_SECONDS - time.monotonic()))


if __name__ == "__main__":
    {"cache": cache, "browser": browser}[sys.argv[1]]()
