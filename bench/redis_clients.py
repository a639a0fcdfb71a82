"""redis-benchmark against one Redis that syncs each write, and against the Redis protocol of Patronus."""

from __future__ import annotations

import csv
import json
import shutil
import subprocess
from pathlib import Path
from typing import Any, Callable, Optional

from interruption import BenchError
from patronus import JSON_BODY, Patronus, from_harness
from systems import Cluster, Node, end_with_parent, free_ports

CLIENTS = 64
KEYS = 10_000
VALUE_BYTES = 256
PROBE_REQUESTS = 2_000  # to find out how many requests fill the measured time
SETTING = "PATRONUS_REDIS_ADDR=127.0.0.1:{port}"


class Redis(Cluster):
    """One server. A write is answered once it is on this machine's disk."""

    name = "redis"

    def __init__(self, binary: str, directory: Path, *options: str) -> None:
        super().__init__()
        port = free_ports(1)[0]
        directory.mkdir(parents=True)
        command = [binary, "--port", str(port), "--bind", "127.0.0.1", "--dir", str(directory), "--save", "",
                   "--appendonly", "yes", "--appendfsync", "always", "--daemonize", "no", *options]
        self.nodes.append(Node("redis", command, {}, directory / "redis.log"))
        self.addresses.append(f"127.0.0.1:{port}")

    def is_ready(self, address: str) -> bool:
        ping = ["redis-cli", "-p", address.rpartition(":")[2], "ping"]
        return subprocess.run(ping, capture_output=True, text=True, check=False).stdout.startswith(("PONG", "NOAUTH"))


class ReplicatedValkey(Redis):
    """A primary with two replicas. With WAITAOF 1 1, a write is on the disks of a majority."""

    name = "valkey"

    def __init__(self, binary: str, directory: Path, *options: str) -> None:
        super().__init__(binary, directory / "primary", "--repl-diskless-sync-delay", "0", *options)
        for name in ("first", "second"):
            self.nodes += Redis(binary, directory / name, "--replicaof", *self.addresses[0].split(":")).nodes

    def is_ready(self, address: str) -> bool:
        question = ["redis-cli", "-p", address.rpartition(":")[2], "info", "replication"]
        return subprocess.run(question, capture_output=True, text=True, check=False).stdout.count("state=online") == 2


def make_token(cluster: Patronus) -> str:
    """The password of Redis clients."""
    body = {"name": "bench", "role": "operator", "namespaces": ["redis"]}
    answer = cluster.ask(cluster.addresses[0], "POST", "/api/v1/tokens", json.dumps(body).encode(),
                         cluster.header_fields() | JSON_BODY)
    if answer is None or answer.status != 201:
        raise BenchError(f"patronus: cannot make a token for Redis clients: {answer}")
    return answer.json()["token"]


class RedisComparison:
    """SET and GET of each system, one after the other in each round."""

    def __init__(self, redis: Redis, cluster: Optional[Patronus], floor: Optional[Cluster], seconds: float) -> None:
        self.redis = redis
        self.cluster = cluster
        self.floor = floor
        self.seconds = seconds
        self.token = ""

    def run_round(self, say: Callable[[str], None]) -> list[dict[str, Any]]:
        targets: dict[str, tuple[Cluster, str, list[str]]] = {"redis": (self.redis, self.redis.addresses[0], [])}
        if self.cluster is not None:
            self.token = self.token or make_token(self.cluster)
            leader = self.cluster.leader()
            follower = next(one for one in self.cluster.addresses if one != leader)
            for name, address in (("patronus-leader", leader), ("patronus-follower", follower)):
                redis_address = self.cluster.node_at(address).environment["PATRONUS_REDIS_ADDR"]
                targets[name] = (self.cluster, redis_address, ["-a", self.token])
        if self.floor is not None:
            targets["floor"] = (self.floor, self.floor.leader(), [])
        runs = []
        for command in ("SET", "GET"):  # in this order, so that the keys exist when they are read
            for column, (system, address, credentials) in targets.items():
                run = self.measure(command, system, address, credentials) | {"column": column, "command": command}
                say(f"redis-benchmark {command} {column:18} {run['requests_per_s']:9,.0f}/s  p50 {run['p50_us']:8,.0f} us"
                    f"  p99 {run['p99_us']:8,.0f} us")
                runs.append(run)
        return runs

    def measure(self, command: str, system: Cluster, address: str, credentials: list[str]) -> dict[str, Any]:
        probe = self.benchmark(command, address, credentials, PROBE_REQUESTS)
        count = max(PROBE_REQUESTS, int(probe["requests_per_s"] * self.seconds))
        before = sum(system.cpu_seconds())
        run = self.benchmark(command, address, credentials, count)
        run["cpu_us_per_request"] = 1e6 * (sum(system.cpu_seconds()) - before) / count
        return run

    @staticmethod
    def benchmark(command: str, address: str, credentials: list[str], count: int) -> dict[str, Any]:
        """Any error reply ends redis-benchmark, so a result means that all requests succeeded."""
        host, _, port = address.rpartition(":")
        line = ["redis-benchmark", "-h", host, "-p", port, *credentials, "-t", command.lower(), "-n", str(count),
                "-c", str(CLIENTS), "-r", str(KEYS), "-d", str(VALUE_BYTES), "--csv", "--precision", "3"]
        done = subprocess.run(line, capture_output=True, text=True, timeout=120, preexec_fn=end_with_parent)
        rows = [row for row in csv.DictReader(text for text in done.stdout.splitlines() if text.startswith('"'))]
        if done.returncode != 0 or len(rows) != 1:
            raise BenchError(f"redis-benchmark {command} at {address}: {done.stderr.strip() or done.stdout.strip()}")
        milliseconds = {name: float(rows[0][f"{name}_latency_ms"]) for name in ("p50", "p95", "p99", "max")}
        return {"requests_per_s": float(rows[0]["rps"])} | {f"{name}_us": 1e3 * ms for name, ms in milliseconds.items()}


def find_valkey() -> str:
    return from_harness("from_conda('valkey-server=9.1')") + "/valkey-server"


def find_programs() -> str:
    for program in ("redis-server", "redis-benchmark", "redis-cli"):
        if not shutil.which(program):
            raise BenchError(f"{program} is missing: run `deploy/deps.sh bench`")
    return str(shutil.which("redis-server"))
