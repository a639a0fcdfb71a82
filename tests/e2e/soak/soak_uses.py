"""The soak's cluster, its applications, and what must hold for each. They write journals like those of redis_uses.py."""

from __future__ import annotations

import sys
from pathlib import Path

from client import value_of
from cluster import ELECTION_TIMEOUT, ROOT, Node
from etcd_cluster import GrpcCluster
from offsite import installed
from ports import Ports
from redis_cluster import LOOPBACK_WITH_TLS
from redis_uses import PROGRAMS, Queue, Use
from waiting import wait_for

SLOTS = 200
HISTORY = "1MiB"  # of each namespace: full within minutes, and yet long enough for a watch to resume
MEMORY_LIMIT_MIB = 2048  # that of the Compose files and the Helm chart


class SoakCluster(GrpcCluster):
    """It serves all three protocols with TLS behind HAProxy, its links can be cut, and it archives to a directory."""

    def __init__(self, ports: Ports, failover: str) -> None:
        self.redis_port = ports.take()
        node_ports = [ports.take() for _ in range(3)]
        front = {f"FRONT_REDIS_NODE{number}": f"127.0.0.1:{port}" for number, port in enumerate(node_ports, 1)}
        super().__init__(ELECTION_TIMEOUT, proxied=True,
                         more_front={"FRONT_REDIS": f"127.0.0.1:{self.redis_port}", "FRONT_FAILOVER": failover, **front})
        self.archive = self.directory / "archive"
        for node, port in zip(self.nodes, node_ports):
            node.environment |= {"PATRONUS_REDIS_ADDR": f"{LOOPBACK_WITH_TLS}:{port}", "PATRONUS_BACKUP_TARGETS": f"file://{self.archive}",
                                 "PATRONUS_HEARTBEAT_INTERVAL": "400ms", "PATRONUS_MEMORY_LIMIT": f"{MEMORY_LIMIT_MIB}MiB",
                                 "PATRONUS_FAILOVER": failover}
            if failover == "fast":  # Explicit timeouts would take precedence.
                del node.environment["PATRONUS_ELECTION_TIMEOUT"], node.environment["PATRONUS_HEARTBEAT_INTERVAL"]

    def log_in(self) -> None:
        """The access token of a login would expire during the run."""
        super().log_in()
        token = self.new_token(name="soak", role="admin")
        for node in self.nodes:
            node.token = token

    def new_token(self, **fields: str) -> str:
        made = self.nodes[0].post("/api/v1/tokens", fields)
        assert made.status == 201, str(made)
        return str(made.json()["token"])

    def redis_url(self, namespace: str) -> str:
        token = self.new_token(name=namespace, role="operator", redis_namespace=namespace)
        return f"redis://{namespace}:{token}@127.0.0.1:{self.redis_port}"

    def must(self, *arguments: str) -> str:
        done = self.ctl(*arguments)
        assert done.returncode == 0, f"patronusctl {' '.join(arguments)}: {done.stdout}{done.stderr}"
        return done.stdout.strip()


class Ledger(Use):
    """`stored N`: the write of N to the key slot-(N mod SLOTS) was acknowledged. `found N M`: that key had the number M before.
    So the number of keys is bounded, and yet each write is read back. Keys named expiring-N must go away by themselves."""

    sign = "stored"

    def check(self) -> None:
        found = [(int(line[1]), int(line[2])) for line in self.lines() if line[0] == "found"]
        for number, value in found:
            expected = max(number - SLOTS, 0)
            assert value == expected, f"{self.name} found {value} in slot-{number % SLOTS}, where it had stored {expected}"

    def check_last_writes(self, node: Node) -> None:
        """After the program has ended. Its last write may have been applied without an acknowledgement."""
        Ledger.check(self)
        wait_for(f"the keys of {self.name} to expire", lambda: not node.list_all(self.name, prefix="expiring-"))
        stored, items = self.numbers("stored"), node.list_all(self.name, prefix="slot-")
        for number in stored[-SLOTS:]:
            item = items.get(f"slot-{number % SLOTS}")
            value = int(value_of(item)) if item else None
            assert value == number or value == number + SLOTS == stored[-1] + 1, f"{node} has {value} where {self.name} stored {number}"


class WatchedLedger(Ledger):
    """`seen N`: a watch has got the write of N."""

    def check(self) -> None:
        super().check()
        stored = set(self.numbers("stored"))
        try:
            wait_for("the watch", lambda: stored <= set(self.numbers("seen")))
        except AssertionError:
            raise AssertionError(f"the watch of {self.name} has missed {sorted(stored - set(self.numbers('seen')))[:20]}") from None


class BrowserLedger(Ledger):
    """`pong N`: a node has responded on the WebSocket."""

    def check(self) -> None:
        super().check()
        pongs = len(self.numbers("pong"))
        wait_for(f"the WebSocket of {self.name} to work", lambda: len(self.numbers("pong")) > pongs)


def applications(cluster: SoakCluster) -> list[Use]:
    """Each is named after its namespace."""
    here = Path(__file__).parent
    in_python = [sys.executable, ROOT / "tests/e2e/run.py", here / "soak_programs.py"]
    in_node = ["node", here / "soak_programs.js"]
    dapr = [sys.executable, PROGRAMS / "like_dapr.py"]
    packages = str(installed("clients"))
    etcd = cluster.add_token("etcd3")
    uses = [Queue("bullmq", [*in_node, "bullmq"], PACKAGES_HOME=packages, REDIS_URL=cluster.redis_url("bullmq")),
            Queue("stream", [*dapr, "work"], [*dapr, "submit"], REDIS_URL=cluster.redis_url("stream"), STREAM_LENGTH="500",
                  PAUSE_SECONDS="0.5"),
            Ledger("cache", [*in_python, "cache"], REDIS_URL=cluster.redis_url("cache")),
            WatchedLedger("etcd3", [*in_node, "etcd"], PACKAGES_HOME=packages, ETCD_URL=f"https://localhost:{cluster.etcd_port}",
                          CERTIFICATE=etcd["certificate"], KEY=etcd["key"]),
            BrowserLedger("browser", [*in_python, "browser"], HTTPS_PORT=str(cluster.balancer.port), NAMESPACE="browser")]
    for use in uses:
        use.environment |= {"SLOTS": str(SLOTS), "CA": str(cluster.ca)}
        cluster.must("namespace", "set", use.name, "--history", HISTORY)
    return uses
