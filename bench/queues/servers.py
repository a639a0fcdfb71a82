"""The systems that hold a job queue: one Redis, Redis with Sentinel, and Patronus."""

from __future__ import annotations

import contextlib
import re
import subprocess
from pathlib import Path
from typing import Any, Callable

from patronus import Patronus, find_binary
from redis_clients import SETTING, Redis, find_programs, make_token
from systems import NODES, TICKS_PER_SECOND, Cluster, Node, free_ports

PRIMARY = "jobs"
# The value of the example in Sentinel's documentation. Its default is 30 s.
DOWN_AFTER_MS = 5_000
FAST = "PATRONUS_FAILOVER=fast"


def redis_cli(address: str, *words: str) -> str:
    return subprocess.run(["redis-cli", "-p", address.rpartition(":")[2], *words], capture_output=True, text=True, check=False).stdout


def host_and_port(address: str) -> dict[str, Any]:
    host, _, port = address.rpartition(":")
    return {"host": host, "port": int(port)}


class Sentinels(Cluster):
    """A primary, two asynchronous replicas and three Sentinels. Each server syncs its log once a second."""

    name = "sentinel"

    def __init__(self, binary: str, directory: Path) -> None:
        super().__init__()
        ports = free_ports(2 * NODES)
        for number, port in enumerate(ports):
            home = directory / str(port)
            home.mkdir(parents=True)
            lines = [f"port {port}", "bind 127.0.0.1", f'dir "{home}"']
            if number < NODES:
                lines += ['save ""', "appendonly yes", "repl-diskless-sync-delay 0"]
                lines += [f"replicaof 127.0.0.1 {ports[0]}"] if number > 0 else []
            else:
                lines += [f"sentinel monitor {PRIMARY} 127.0.0.1 {ports[0]} 2",
                          f"sentinel down-after-milliseconds {PRIMARY} {DOWN_AFTER_MS}"]
            (home / "redis.conf").write_text("\n".join(lines) + "\n")
            command = [binary, str(home / "redis.conf"), *([] if number < NODES else ["--sentinel"])]
            self.nodes.append(Node(f"redis-{port}", command, {}, home / "redis.log"))
            self.addresses.append(f"127.0.0.1:{port}")

    def is_ready(self, address: str) -> bool:
        if address in self.addresses[NODES:]:
            return f"slaves={NODES - 1},sentinels={NODES}" in redis_cli(address, "info", "sentinel")
        return bool(re.search("role:master|master_link_status:up", redis_cli(address, "info", "replication")))


class Server:
    """A system that runs, and how its clients connect: `connection` has options of ioredis."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def connection(self, *, survives: bool = False) -> dict[str, Any]:
        """With `survives`, a way that outlasts the leader."""
        return host_and_port(self.cluster.addresses[0])

    def leader(self) -> Node:
        return self.cluster.nodes[0]

    def empty(self) -> None:
        redis_cli(self.cluster.addresses[0], "flushdb")

    def helpers(self) -> list[Path]:
        """The directories in /proc of the nodes' child processes: those for scripts."""
        lists = (path for node in self.cluster.nodes if node.process for path in Path(f"/proc/{node.process.pid}/task").glob("*/children"))
        return [Path("/proc", pid) for path in lists for pid in read_of_process(path).split()]

    def cpu_seconds(self) -> float:
        """Of all its processes. A parent's figures include those of the children that have ended."""
        homes = [Path(f"/proc/{node.process.pid}") for node in self.cluster.nodes if node.process] + self.helpers()
        fields = (read_of_process(home / "stat").rpartition(")")[2].split()[11:15] for home in homes)
        return sum(int(ticks) for one in fields for ticks in one) / TICKS_PER_SECOND


def read_of_process(path: Path) -> str:
    """Empty if the process has ended."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return path.read_text()
    return ""


class SentinelServer(Server):
    def connection(self, *, survives: bool = False) -> dict[str, Any]:
        return {"name": PRIMARY, "sentinels": [host_and_port(one) for one in self.cluster.addresses[NODES:]], "failoverDetector": True}


class PatronusServer(Server):
    def __init__(self, cluster: Patronus) -> None:
        super().__init__(cluster)
        self.patronus = cluster
        self.token = ""

    def connection(self, *, survives: bool = False) -> dict[str, Any]:
        self.token = self.token or make_token(self.patronus)
        node = next(one for one in self.cluster.nodes if (one is self.leader()) != survives)
        return host_and_port(node.environment["PATRONUS_REDIS_ADDR"]) | {"password": self.token}

    def leader(self) -> Node:
        return self.cluster.node_at(self.cluster.leader())

    def empty(self) -> None:
        way = self.connection()
        redis_cli(f":{way['port']}", "--no-auth-warning", "-a", self.token, "flushdb")


SERVERS: dict[str, Callable[[Path], Server]] = {
    "redis": lambda directory: Server(Redis(find_programs(), directory)),
    "sentinel": lambda directory: SentinelServer(Sentinels(find_programs(), directory)),
    "patronus": lambda directory: PatronusServer(Patronus(find_binary("patronusd", "PATRONUSD"), directory, [SETTING])),
    "patronus-fast": lambda directory: PatronusServer(Patronus(find_binary("patronusd", "PATRONUSD"), directory, [SETTING, FAST])),
}
