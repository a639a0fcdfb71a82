"""Nodes whose memory is short: a watcher of its use, a quota that is nearly full, and a node that is down."""

from __future__ import annotations

import contextlib
import re
import threading
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from sharing.clients import SharedCluster
from sharing.floods import MIB
from systems import Node

FILLED_SHARE = 0.94
POOL = re.compile(r'^patronus_memory_pool_bytes\{pool="(\w+)"\} (\S+)', re.MULTILINE)


def anonymous_bytes(pid: int) -> int:
    """Of a process and its children. A control group can't take this memory back, unlike pages of files."""
    with contextlib.suppress(OSError):
        found = re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())
        own = Path(f"/proc/{pid}/cmdline").read_bytes()
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        # A child that is just starting has its parent's command line, and shares its memory.
        started = [int(child) for child in children if Path(f"/proc/{child}/cmdline").read_bytes() != own]
        return (int(found[1]) * 1024 if found else 0) + sum(map(anonymous_bytes, started))
    return 0


@dataclass
class Peak:
    measured: int = 0
    # The highest measurement for which the node's metrics were read too, and its pools then.
    compared: int = 0
    pools: dict[str, float] | None = None

    def row(self) -> dict[str, Any]:
        pools = self.pools or {}
        counted = sum(size for name, size in pools.items() if name != "other")
        return {"peak_mib": self.measured // MIB, "in_pools": round(counted / max(self.compared, 1), 2),
                "pools_mib": {name: round(size / MIB) for name, size in pools.items() if size >= MIB}}


class MemoryWatcher:
    """Looks at each node 50 times a second. If there is a limit, it kills a node that exceeds it, as the kernel would."""

    def __init__(self, cluster: SharedCluster, limit: int) -> None:
        self.cluster, self.limit = cluster, limit
        self.peaks = {node.name: Peak() for node in cluster.nodes}
        self.is_over = threading.Event()
        for look, pause in ((self.measure, 0.02), (self.compare, 1)):
            threading.Thread(target=self.repeat, args=(look, pause), daemon=True).start()

    def repeat(self, look: Any, pause: float) -> None:
        while not self.is_over.wait(pause):
            for node in self.cluster.nodes:
                if node.process is not None and node.alive():
                    look(node, node.process.pid)

    def measure(self, node: Node, pid: int) -> None:
        peak = self.peaks[node.name]
        peak.measured = max(peak.measured, anonymous_bytes(pid))
        if 0 < self.limit < peak.measured:
            with node.log.open("a") as log:
                log.write(f"killed with {peak.measured // MIB} MiB; the last pools were {peak.row()['pools_mib']}\n")
            node.kill()

    def compare(self, node: Node, pid: int) -> None:
        peak = self.peaks[node.name]
        if anonymous_bytes(pid) < peak.compared:
            return
        address = self.cluster.addresses[self.cluster.nodes.index(node)]
        answer = self.cluster.ask(address, "GET", "/metrics", headers=self.cluster.header_fields())
        if answer is not None and answer.status == 200 and (measured := anonymous_bytes(pid)) > peak.compared:
            peak.compared, peak.pools = measured, {name: float(size) for name, size in POOL.findall(answer.body.decode())}

    def stop(self) -> dict[str, Any]:
        self.is_over.set()
        return {name: peak.row() for name, peak in self.peaks.items()}


def settled_status(cluster: SharedCluster, limit: int) -> dict[str, Any]:
    while (status := cluster.admin("GET", "/cluster/status"))["memory_needed_bytes"] > limit and "configured_quota_bytes" not in status:
        time.sleep(0.1)  # The leader is about to lower the quota.
    return dict(status)


def fill_quota(cluster: SharedCluster, limit: int) -> None:
    """With long values, which take as much memory as they count in the quota."""
    status = settled_status(cluster, limit)
    client, value = cluster.redis(cluster.application("ballast")), b"v" * (MIB // 4)
    for number in range(int(FILLED_SHARE * status["state_quota_bytes"] - status["state_bytes"]) // len(value)):
        client.do("SET", number, value)


def take_one_down(cluster: SharedCluster) -> None:
    cluster.nodes[-1].kill()
    cluster.serving -= 1
    while cluster.find_leader() is None:
        time.sleep(0.1)


def return_and_restart(cluster: SharedCluster) -> None:
    """All nodes are killed, so each replays its log."""
    def wait(what: str) -> None:
        cluster.wait_for(what, cluster.is_settled, 600)

    cluster.nodes[-1].start()
    cluster.serving += 1
    wait("the node that was down to catch up")
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        node.start()
    wait("the nodes to start again")
