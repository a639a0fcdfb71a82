"""Whatever clients leave in their connections is counted: the pools explain what the process really gains."""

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
        self.token = self.add_application("flood")
        self._stack = stack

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


class CountedMemory(Case):
    def setUp(self) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)

    @contextlib.contextmanager
    def flooded(self, tls: bool = False, **settings: str) -> Iterator[Flooded]:
        with contextlib.ExitStack() as stack:
            yield Flooded(stack, tls, **settings)

    def compare(self, at: Flooded, connections: int, use: Callable[[Flooded, int], object]) -> str:
        use(at, connections)
        counted, measured = at.counted(), at.measured()
        for number in range(connections):
            use(at, number)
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

    def test_subscribers_leave_memory_to_other_applications(self) -> None:
        with self.flooded(PATRONUS_MEMORY_LIMIT="512MiB") as at:
            subscribe = command("SUBSCRIBE", *names(3_000, LONG * 2)) + PING
            refused = next(number for number in range(300) if b"-OOM" in at.redis(subscribe, PONG))
            self.assertLess(at.measured(), 256 * MIB)
            self.assertNotIn(b"-OOM", at.redis(subscribe, PONG, at.add_application("quiet")))
            self.saw(f"subscriber {refused} is refused, at {at.measured() // MIB} MiB")


if __name__ == "__main__":
    main()
