"""Browsers, WebSockets and Redis clients that use one address without a break. They record what was acknowledged and what failed."""

from __future__ import annotations

import http.client
import itertools
import socket
import ssl
import threading
import time
import uuid
from typing import Optional, Sequence

import redis
from redis.backoff import ConstantBackoff
from redis.retry import Retry

from client import TIMEOUT_SECONDS, Client, Unreachable, state_path
from haproxy import SERVER_COOKIE
from waiting import wait_for
from websocket import FINAL, PING, WebSocket

NAMESPACE = "traffic"
PAUSE_SECONDS = 0.05
STEADY_STEPS = 5
# Less than HAProxy waits for a node's answer, so that a test can show that a request doesn't wait for that timeout.
PATIENCE_SECONDS = 11.0


class Failure(Exception):
    """An answer that a client can't use."""


class ProbingConnection(http.client.HTTPSConnection):
    """Has TCP keepalive, as browsers have, with shorter pauses. If the machine with the address loses power after it has taken a
    request, only the response to a probe tells the client that the connection has ended."""

    def connect(self) -> None:
        super().connect()
        self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option in (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL):
            self.sock.setsockopt(socket.IPPROTO_TCP, option, 1)


class Visitor(threading.Thread):
    """Takes one step after the other. After a failure it goes on with the next one, on a new connection."""

    def __init__(self, front: Client) -> None:
        super().__init__(daemon=True)
        self.front = front
        self.successes: list[float] = []  # when, by the monotonic clock
        self.failures: list[str] = []
        self.acknowledged: list[str] = []  # keys, each of which is its own value
        self.in_a_row = 0
        self.stopping = threading.Event()

    def step(self, key: str) -> None:
        raise NotImplementedError

    def disconnect(self) -> None:
        raise NotImplementedError

    def run(self) -> None:
        while not self.stopping.wait(PAUSE_SECONDS):
            try:
                self.step(uuid.uuid4().hex)
            except (OSError, http.client.HTTPException, redis.RedisError, Unreachable, Failure) as error:
                self.in_a_row = 0
                self.failures.append(f"{time.strftime('%T')} {type(error).__name__}: {error}")
                self.disconnect()
            else:
                self.in_a_row += 1
                self.successes.append(time.monotonic())
        self.disconnect()


class Browser(Visitor):
    """Writes with an Idempotency-Key, and reads. It keeps its connection and begins at one node. As browsers do, it repeats a request only
    if a connection that it has used before ends without any answer, and then only once."""

    def __init__(self, front: Client, node: str) -> None:
        super().__init__(front)
        self._cookie = f"{SERVER_COOKIE}={node}"
        self._connection = ProbingConnection(front.host, front.port, timeout=PATIENCE_SECONDS, context=front.context)

    def step(self, key: str) -> None:
        self._ask("PUT", key, key.encode(), {"Idempotency-Key": key})
        self.acknowledged.append(key)
        if (read := self._ask("GET", key, None, {})) != key.encode():
            raise AssertionError(f"{key} holds {read!r}")

    def disconnect(self) -> None:
        self._connection.close()

    def _ask(self, method: str, key: str, body: Optional[bytes], headers: dict[str, str]) -> bytes:
        is_reused = self._connection.sock is not None
        try:
            self._connection.request(method, state_path(NAMESPACE, key), body, self.front.with_token({**headers, "Cookie": self._cookie}))
            response = self._connection.getresponse()
        except (ConnectionError, ssl.SSLEOFError):
            if not is_reused:
                raise
            self.disconnect()
            return self._ask(method, key, body, headers)
        content = response.read()
        self._cookie = response.getheader("Set-Cookie", self._cookie).split(";")[0]
        if response.status >= 300:
            raise Failure(f"{method} got {response.status} {content!r}")
        return content


class Listener(Visitor):
    """Has a WebSocket. The answers to its pings come from a node."""

    _socket: Optional[WebSocket] = None

    def step(self, key: str) -> None:
        self._socket = self._socket or WebSocket(self.front, "/api/v1/ws/metrics")
        self._socket.send(FINAL | PING, key.encode())
        try:
            self._socket.read_pongs(1)
        except AssertionError as closed:
            raise Failure(closed) from None

    def disconnect(self) -> None:
        if self._socket:
            self._socket.socket.close()
        self._socket = None


class RedisWriter(Visitor):
    def __init__(self, front: Client, url: str) -> None:
        super().__init__(front)
        self._client = redis.Redis.from_url(url, socket_timeout=TIMEOUT_SECONDS)

    def step(self, key: str) -> None:
        self._client.set(key, key)
        self.acknowledged.append(key)

    def disconnect(self) -> None:
        self._client.connection_pool.disconnect()


class Traffic:
    """As many clients of each kind as there are nodes. As a context manager it begins when all of them work."""

    def __init__(self, front: Client, redis_url: str, nodes: Sequence[str]) -> None:
        self._front, self._redis_url = front, redis_url
        self.visitors: dict[str, list[Visitor]] = {"HTTPS": [Browser(front, node) for node in nodes],
                                                   "WebSocket": [Listener(front) for _ in nodes],
                                                   "Redis": [RedisWriter(front, redis_url) for _ in nodes]}
        self._all = [visitor for kind in self.visitors.values() for visitor in kind]

    def __enter__(self) -> Traffic:
        for visitor in self._all:
            visitor.start()
        self.wait_until_all_work()
        return self

    def __exit__(self, *_error: object) -> None:
        for visitor in self._all:
            visitor.stopping.set()
        for visitor in self._all:
            visitor.join()

    def wait_until_all_work(self) -> None:
        """Until each client has taken some steps in a row since this call."""
        targets = [len(visitor.successes) + STEADY_STEPS for visitor in self._all]

        def all_work() -> bool:
            assert all(visitor.is_alive() for visitor in self._all), "a client has got a wrong answer"
            return all(len(one.successes) > target and one.in_a_row >= STEADY_STEPS for one, target in zip(self._all, targets))

        try:
            wait_for("all clients to work", all_work)
        except AssertionError as error:
            raise AssertionError(f"{error}; last failures: {[visitor.failures[-1:] for visitor in self._all]}") from None

    def failures(self, kind: str) -> list[str]:
        return [failure for visitor in self.visitors[kind] for failure in visitor.failures]

    def longest_wait(self, kind: str) -> float:
        """The longest time in which one client of this kind had no success."""
        return max(later - earlier for visitor in self.visitors[kind] for earlier, later in itertools.pairwise(visitor.successes))

    def check(self) -> int:
        """No client was refused for its login, and all acknowledged writes are there. Returns their number."""
        refused = [failure for visitor in self._all for failure in visitor.failures
                   if any(sign in failure for sign in ("got 401", "Refused: 401", "Authentication"))]
        assert not refused, f"a client was logged out: {refused[0]}"
        by_http, by_redis = ([key for visitor in self.visitors[kind] for key in visitor.acknowledged] for kind in ("HTTPS", "Redis"))
        stored = self._front.list_all(NAMESPACE)
        lost = [key for key in by_http if key not in stored or (stored[key]["value"], stored[key]["version"]) != (key, 1)]
        # A load balancer that is still settling may close the connection, which says nothing about the data.
        with redis.Redis.from_url(self._redis_url, socket_timeout=TIMEOUT_SECONDS, retry=Retry(ConstantBackoff(0.5), 20),
                                  retry_on_error=[redis.ConnectionError]) as client:
            lost += [key for key in by_redis if client.get(key) != key.encode()]
        assert not lost, f"{len(lost)} acknowledged writes are lost or were done twice: {lost[:5]}"
        return len(by_http) + len(by_redis)
