"""Whatever clients leave in their connections or in system namespaces is counted: the pools explain what the process really gains."""

from __future__ import annotations

import base64
import contextlib
import json
import re
import resource
import socket
from pathlib import Path
from typing import Callable, Iterator

from case import Case, main
from cluster import Cluster, Node
from ports import Ports
from prometheus import metrics_of
from waiting import DEADLINE_SECONDS, holds_for, wait_for

MIB = 1 << 20
COUNTED_SHARE = 0.8
NOISE_BYTES = 2 * MIB  # the allocator's caches, and code that runs for the first time
LONG = "n" * 400
PIPELINE = 100


def command(*words: object) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(str(word)), str(word).encode()) for word in words)


def names(count: int, prefix: object) -> list[str]:
    return [f"{prefix}-{number}" for number in range(count)]


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    """Of HTTP/2."""
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def field(number: int, content: bytes) -> bytes:
    """Of protobuf, with 128 to 16,383 bytes."""
    return bytes([number << 3 | 2, len(content) & 127 | 128, len(content) >> 7]) + content


class Flooded:
    """A node by itself, and the connections of one application."""

    def __init__(self, stack: contextlib.ExitStack, tls: bool = False, **settings: str) -> None:
        ports = Ports()
        stack.callback(ports.release)
        self.redis_port, self.etcd_port = ports.take(), ports.take()
        listeners = {"PATRONUS_REDIS_ADDR": f"127.0.0.1:{self.redis_port}", "PATRONUS_ETCD_ADDR": f"127.0.0.1:{self.etcd_port}"}
        self.cluster = stack.enter_context(Cluster(size=1, tls=tls, settings={**listeners, **settings}).start())
        self.node: Node = self.cluster.nodes[0]
        self.application = "flood"
        self.token = self.add_application(self.application)
        self._stack = stack
        self._pipelines: list[socket.socket] = []

    def add_application(self, name: str) -> str:
        wanted = {"name": name, "role": "operator", "redis_namespace": name, "etcd_namespace": name + ".etcd"}
        made = self.node.post("/api/v1/tokens", wanted)
        assert made.status == 201, made
        return str(made.json()["token"])

    def connect(self, port: int) -> socket.socket:
        return self._stack.enter_context(socket.create_connection(("127.0.0.1", port), DEADLINE_SECONDS))

    def redis(self, commands: bytes, until: bytes = b"", token: str = "") -> bytes:
        connection = self.connect(self.redis_port)
        connection.sendall(command("AUTH", token or self.token) + commands)
        heard = b""
        while len(heard) < 5 or (until not in heard and b"-OOM" not in heard):
            piece = connection.recv(MIB)
            assert piece, heard[-200:]
            heard = heard[-200:] + piece
        return heard

    def http(self, line: str, body: object = None, headers: str = "", is_answered: bool = True) -> None:
        connection = self.connect(self.node.port)
        if self.cluster.authority:
            connection = self._stack.enter_context(self.node.context.wrap_socket(connection, server_hostname="localhost"))
        text = "" if body is None else json.dumps(body)
        connection.sendall(f"{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {self.node.token}\r\n{headers}"
                           f"Content-Type: application/json\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
        if is_answered:
            assert re.match(rb"HTTP/1.1 [12]", heard := connection.recv(MIB)), heard

    def repeat(self, line: str, body: object, first: int, headers: str = "") -> None:
        """Sends a pipeline of requests with the application's token. Their {} is a number."""
        connection, text = self.connect(self.node.port), json.dumps(body)
        head = f"{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {self.token}\r\n{headers}"
        requests = "".join(f"{head.format(number)}Content-Type: application/json\r\nContent-Length: {len(text)}\r\n\r\n{text}"
                           for number in range(first * PIPELINE, (first + 1) * PIPELINE))
        connection.sendall(requests.encode())
        self._pipelines.append(connection)

    def await_pipelines(self) -> list[int]:
        """Returns the statuses."""
        statuses: list[int] = []
        while self._pipelines:
            with self._pipelines.pop() as connection:
                heard = b""
                while heard.count(b"HTTP/1.1 ") < PIPELINE or not heard.endswith((b"}", b"\n")):
                    heard += (piece := connection.recv(MIB))
                    assert piece, heard[-200:]
                statuses += map(int, re.findall(rb"HTTP/1.1 (\d+)", heard))
        return statuses

    def grpc(self, watches: int) -> None:
        head = {":method": "POST", ":path": "/etcdserverpb.Watch/Watch", "content-type": "application/grpc", "token": self.token}
        block = b"".join(b"\0" + bytes([len(name)]) + name.encode() + bytes([len(value)]) + value.encode() for name, value in head.items())
        message = field(1, field(1, LONG.encode()))
        create = frame(0, 0, 1, b"\0" + len(message).to_bytes(4, "big") + message)
        connection = self.connect(self.etcd_port)
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(4, 0, 0, b"") + frame(1, 4, 1, block) + create * watches)
        assert connection.recv(MIB)

    def measured(self) -> int:
        assert self.node.process is not None
        return int(re.findall(r"RssAnon:\s*(\d+)", Path(f"/proc/{self.node.process.pid}/status").read_text())[0]) * 1024

    def stored(self) -> int:
        return int(self.node.ask("GET", "/api/v1/cluster/status").json()["state_bytes"])

    def counted(self) -> float:
        pools = metrics_of(self.node).labelled("patronus_memory_pool_bytes")
        return sum(size for labels, size in pools.items() if labels != (("pool", "other"),))


PING, PONG = command("PING", "done"), b"done"
SOCKET = f"Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: {'A' * 22}==\r\n"
ETCD_WATCH = {"create_request": {"key": base64.b64encode(LONG.encode()).decode()}}

# How many connections, and what each of them does.
USES: dict[str, tuple[int, Callable[[Flooded, int], object]]] = {
    "a large command, then idle": (500, lambda at, n: at.redis(command("ECHO", "v" * 60_000) + PING, PONG)),
    "a pipeline, then idle": (300, lambda at, n: at.redis(command("GET", "k") * 300 + PING, PONG)),
    "the same channels": (40, lambda at, n: at.redis(command("SUBSCRIBE", *names(500, LONG)) + PING, PONG)),
    "channels of their own": (20, lambda at, n: at.redis(command("SSUBSCRIBE", *names(500, n)) + PING, PONG)),
    "the same patterns": (150, lambda at, n: at.redis(command("PSUBSCRIBE", *names(500, "p*")) + PING, PONG)),
    "watched keys": (80, lambda at, n: at.redis(command("WATCH", *names(500, n)) + PING, PONG)),
    "an open transaction": (200, lambda at, n: at.redis(command("MULTI") + command("SET", "k", "v" * 60_000), b"QUEUED")),
    "blocked pops": (150, lambda at, n: at.redis(command("BRPOP", *names(100, n), 0))),
    "blocked readers of streams": (150, lambda at, n: at.redis(command("XREAD", "BLOCK", 0, "STREAMS", *names(100, n), *"$" * 100))),
    "named clients": (500, lambda at, n: at.redis(command("CLIENT", "SETNAME", LONG * 2) + PING, PONG)),
    "tracked keys": (60, lambda at, n: at.redis(command("HELLO", 3) + command("CLIENT", "TRACKING", "ON")
                                                + command("MGET", *names(2_000, n)) + PING, PONG)),
    "tracked prefixes": (60, lambda at, n: at.redis(command("HELLO", 3) + command(
        "CLIENT", "TRACKING", "ON", "BCAST", *(word for name in names(200, f"{n}{LONG}") for word in ("PREFIX", name + ".")))
        + PING, PONG)),
    "large headers, then idle": (800, lambda at, n: at.http("GET /health/live", headers=f"Padding: {'p' * 12_000}\r\n")),
    "event streams": (1_000, lambda at, n: at.http(f"GET /api/v1/state/flood/watch?prefix={n}{LONG}")),
    "WebSockets": (1_000, lambda at, n: at.http("GET /api/v1/ws/metrics", headers=SOCKET)),
    "etcd's watches by HTTP": (1_000, lambda at, n: at.http("POST /v3/watch", ETCD_WATCH)),
    "etcd's watches": (50, lambda at, n: at.grpc(100)),
    "gRPC connections": (400, lambda at, n: at.grpc(1)),
    "TLS connections": (400, lambda at, n: at.http("GET /health/live")),
}
LEASE = {"ttl_seconds": 3_000}
# These stay in the replicated state, and count for the application's quota.
STORED: dict[str, tuple[int, Callable[[Flooded, int], object]]] = {
    "leases": (80, lambda at, n: at.repeat("POST /api/v1/leases", LEASE, n)),
    "etcd's leases": (80, lambda at, n: at.repeat("POST /v3/lease/grant", {"TTL": 3_000}, n)),
    "locks": (60, lambda at, n: at.repeat(f"POST /api/v1/locks/{at.application}/{{}}{LONG[:100]}", LEASE, n)),
    "loaded scripts": (100, lambda at, n: at.redis(command("SCRIPT", "LOAD", f"--{n}{LONG * 150}") + PING, PONG)),
}
USES |= STORED | {"stored responses": (80, lambda at, n: at.repeat("PUT /api/v1/state/flood/k", 1, n, "Idempotency-Key: {}\r\n"))}


class CountedMemory(Case):
    def setUp(self) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    @contextlib.contextmanager
    def flooded(self, tls: bool = False, **settings: str) -> Iterator[Flooded]:
        with contextlib.ExitStack() as stack:
            yield Flooded(stack, tls, **settings)

    def compare(self, at: Flooded, connections: int, use: Callable[[Flooded, int], object]) -> str:
        use(at, connections)
        at.await_pipelines()
        counted, measured = at.counted(), at.measured()
        for number in range(connections):
            use(at, number)
        self.assertLessEqual(set(at.await_pipelines()), {200, 201})
        growth = [0.0, 0.0]

        def is_explained() -> bool:
            growth[:] = at.counted() - counted, at.measured() - measured
            return growth[0] >= COUNTED_SHARE * growth[1] - NOISE_BYTES

        try:
            wait_for("the pools to explain the growth", is_explained, 10)
            holds_for("the pools explain the growth", is_explained, 0.2)
        except AssertionError:
            self.fail(f"{growth[0] / MIB:.1f} MiB counted, {growth[1] / MIB:.1f} MiB measured")
        return f"{growth[0] / MIB:.1f} of {growth[1] / MIB:.1f} MiB"

    def test_the_pools_explain_what_connections_keep(self) -> None:
        for name, (connections, use) in USES.items():
            # Without a delay, freed memory is returned at once, and none is left for the connections to reuse.
            with self.subTest(name), self.flooded(name.startswith("TLS"), MALLOC_CONF="dirty_decay_ms:0") as at:
                print(f"  {name}: {self.compare(at, connections, use)}", flush=True)

    def test_what_is_stored_counts_for_its_application(self) -> None:
        quota = MIB // 4
        for name, (connections, use) in STORED.items():
            with self.subTest(name), self.flooded() as at:
                made = at.node.post("/api/v1/applications", {"name": "small", "redis": True, "etcd": True, "quota_bytes": quota})
                at.token = made.json()["token"]
                at.application = "small"
                before = at.stored()
                for number in range(connections // 2):
                    use(at, number)
                at.await_pipelines()
                self.assertTrue(quota / 2 < at.stored() - before < 2 * quota, at.stored() - before)

    def test_subscribers_leave_memory_to_other_applications(self) -> None:
        with self.flooded(PATRONUS_MEMORY_LIMIT="512MiB") as at:
            subscribe = command("SUBSCRIBE", *names(3_000, LONG * 2)) + PING
            refused = next(number for number in range(300) if b"-OOM" in at.redis(subscribe, PONG))
            self.assertLess(at.measured(), 256 * MIB)
            self.assertNotIn(b"-OOM", at.redis(subscribe, PONG, at.add_application("quiet")))
            self.saw(f"subscriber {refused} is refused, at {at.measured() // MIB} MiB")


if __name__ == "__main__":
    main()
