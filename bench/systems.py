"""The measured clusters: how their nodes are started, watched and ended. Also contains the etcd cluster."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import ssl
import subprocess
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Callable, ContextManager, Mapping, Optional

from interruption import BenchError

# Processes, ports, certificates and the settings of a node are those of the end-to-end tests.
sys.path.append(str(Path(__file__).resolve().parents[1] / "tests/e2e/harness"))
import processes  # noqa: E402
from ports import Ports  # noqa: E402
from processes import Process  # noqa: E402

TICKS_PER_SECOND = processes.TICKS_PER_SECOND
end_with_parent = processes.end_with_parent
NODES = 3
_PORTS = Ports()


def free_ports(count: int) -> list[int]:
    return [_PORTS.take() for _ in range(count)]


@dataclass
class Answer:
    status: int
    body: bytes
    headers: Mapping[str, str] = field(default_factory=dict)  # case-insensitive names, as in http.client

    def json(self) -> dict:
        return json.loads(self.body)


def connect(address: str, context: Optional[ssl.SSLContext], timeout: float) -> http.client.HTTPConnection:
    """A connection that is opened with its first request."""
    if context is None:
        return http.client.HTTPConnection(address, timeout=timeout)
    return http.client.HTTPSConnection(address, timeout=timeout, context=context)


def ask(address: str, method: str, path: str, body: Optional[bytes] = None,
        headers: Optional[dict[str, str]] = None, context: Optional[ssl.SSLContext] = None,
        timeout: float = 2) -> Optional[Answer]:
    """Sends one HTTP request, over TLS if a context is given. Returns None if the node does not answer."""
    connection = connect(address, context, timeout)
    try:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return Answer(response.status, response.read(), response.headers)
    except (OSError, http.client.HTTPException):
        return None
    finally:
        connection.close()


@dataclass
class Write:
    """A write request that can be sent repeatedly."""

    method: str
    path: str
    body: bytes
    headers: dict[str, str]


class Node(Process):
    """One process of a cluster."""

    def __init__(self, name: str, command: list[str], environment: dict[str, str], log: Path,
                 inside: Callable[[], ContextManager[None]] = contextlib.nullcontext) -> None:
        super().__init__(name, log)
        self.command = command
        self.environment = environment
        self.inside = inside

    def start(self) -> None:
        self.spawn(self.command, self.environment)

    def check(self) -> None:
        code = self.process.poll()
        if code is not None:
            raise BenchError(f"{self.name} has ended with code {code}; the end of its log:\n{self.log_tail()}")

    def log_tail(self) -> str:
        return "\n".join("    " + line for line in self.log_lines()[-10:]) or "    (empty)"

    def stop(self) -> None:
        if not self.alive():
            return
        self.process.terminate()
        try:
            self.process.wait(5)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()


@dataclass(frozen=True)
class Place:
    """A node's addresses for clients and peers, and the network namespace of its process."""

    client: str
    peer: str
    inside: Callable[[], ContextManager[None]] = contextlib.nullcontext

    @property
    def host(self) -> str:
        return self.client.rpartition(":")[0]


def loopback_places(count: int = NODES, inside: Callable[[], ContextManager[None]] = contextlib.nullcontext) -> list[Place]:
    ports = free_ports(2 * count)
    return [Place(f"127.0.0.1:{client}", f"127.0.0.1:{peer}", inside) for client, peer in zip(ports[:count], ports[count:])]


class Cluster:
    """The common interface of both systems."""

    name = ""

    def __init__(self) -> None:
        self.nodes: list[Node] = []
        self.addresses: list[str] = []
        self.headers: list[str] = []
        self.context: Optional[ssl.SSLContext] = None

    def ask(self, address: str, method: str, path: str, body: Optional[bytes] = None,
            headers: Optional[dict[str, str]] = None, timeout: float = 2) -> Optional[Answer]:
        return ask(address, method, path, body, headers, self.context, timeout)

    def is_ready(self, address: str) -> bool:
        raise NotImplementedError

    def find_leader(self) -> Optional[str]:
        """The address of the leader, if a node reports one."""
        raise NotImplementedError

    def is_settled(self) -> bool:
        """True if all nodes are ready, agree on the leader and have applied the same entries."""
        raise NotImplementedError

    def write_request(self, key: str, value: bytes) -> "Write":
        """A write request in this system's format."""
        raise NotImplementedError

    def leader(self) -> str:
        """Waits for a leader and returns its address."""
        found: list[str] = []

        def look() -> bool:
            address = self.find_leader()
            if address is not None:
                found.append(address)
            return address is not None

        self.wait_for("a leader", look, 10)
        return found[0]

    def node_at(self, address: str) -> Node:
        return self.nodes[self.addresses.index(address)]

    def prepare(self) -> None:
        """Called once all nodes are ready."""

    def renew_login(self) -> None:
        """Called before a run. Replaces a token that would expire during the run."""

    def start(self) -> None:
        for node in self.nodes:
            node.start()
        self.wait_for("every node to be ready", lambda: all(self.is_ready(one) for one in self.addresses))
        self.prepare()

    def wait_for(self, what: str, condition: Callable[[], bool], seconds: float = 30) -> None:
        deadline = time.monotonic() + seconds
        while not condition():
            self.check()
            if time.monotonic() > deadline:
                tails = "\n".join(f"  {node.name}:\n{node.log_tail()}" for node in self.nodes)
                raise BenchError(f"{self.name}: waited {seconds:.0f} s in vain for {what}\n{tails}")
            time.sleep(0.05)

    def check(self) -> None:
        for node in self.nodes:
            node.check()

    def stop(self) -> None:
        for node in self.nodes:
            node.stop()

    def rss_mb(self) -> list[float]:
        return [node.rss_mb() for node in self.nodes]

    def cpu_seconds(self) -> list[float]:
        return [node.cpu_seconds() for node in self.nodes]


class Etcd(Cluster):
    """etcd with its defaults (fsync, heartbeat 100 ms, election timeout 1 s, quota 2 GB) except for less logging."""

    name = "etcd"

    def __init__(self, binary: str, directory: Path, places: Optional[list[Place]] = None) -> None:
        super().__init__()
        named = {f"etcd{i + 1}": place for i, place in enumerate(places or loopback_places())}
        cluster = ",".join(f"{name}=http://{place.peer}" for name, place in named.items())
        environment = {key: value for key, value in os.environ.items() if not key.startswith("ETCD_")}
        for name, place in named.items():
            command = [binary, "--name", name, "--data-dir", str(directory / name),
                       "--listen-client-urls", f"http://{place.client}", "--advertise-client-urls", f"http://{place.client}",
                       "--listen-peer-urls", f"http://{place.peer}", "--initial-advertise-peer-urls", f"http://{place.peer}",
                       "--initial-cluster", cluster, "--initial-cluster-state", "new",
                       "--initial-cluster-token", f"bench-{os.getpid()}", "--logger", "zap", "--log-level", "error"]
            self.nodes.append(Node(name, command, environment, directory / f"{name}.log", place.inside))
            self.addresses.append(place.client)

    def is_ready(self, address: str) -> bool:
        answer = ask(address, "GET", "/health")
        return answer is not None and answer.status == 200 and answer.json().get("health") == "true"

    def status(self, address: str) -> dict:
        answer = self.ask(address, "POST", "/v3/maintenance/status", b"{}")
        return answer.json() if answer is not None and answer.status == 200 else {}

    def find_leader(self) -> Optional[str]:
        for address in self.addresses:
            status = self.status(address)
            if status and status.get("leader") == status["header"]["member_id"]:
                return address
        return None

    def is_settled(self) -> bool:
        if not all(self.is_ready(address) for address in self.addresses):
            return False
        seen = [self.status(address) for address in self.addresses]
        return all(one.get("leader") for one in seen) and len({(one["leader"], one["raftIndex"]) for one in seen}) == 1

    def write_request(self, key: str, value: bytes) -> Write:
        body = {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value).decode()}
        return Write("POST", "/v3/kv/put", json.dumps(body).encode(), {"Content-Type": "application/json"})

    def revision(self) -> int:
        """Each write raises the revision by one, so it shows how many writes were applied."""
        answer = ask(self.addresses[0], "POST", "/v3/kv/range", b'{"key":"eA==","count_only":true}')
        if answer is None or answer.status != 200:
            raise BenchError("etcd does not tell its revision")
        return int(answer.json()["header"]["revision"])
