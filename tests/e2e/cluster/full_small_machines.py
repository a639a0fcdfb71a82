"""Nodes in control groups with little memory, and default settings: the kernel kills none of them."""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import resource
import socket
import unittest
from pathlib import Path
from typing import Iterator

from case import Case, main
from cluster import Cluster, Node, binary
from ports import Ports
from waiting import DEADLINE_SECONDS, wait_for

MIB = 1 << 20
OWN_GROUP = re.search(r":memory:(.*)", Path("/proc/self/cgroup").read_text())
GROUPS = Path("/sys/fs/cgroup/memory" + OWN_GROUP[1]) if OWN_GROUP else None


@contextlib.contextmanager
def limited(cluster: Cluster, mib: int) -> Iterator[dict[Node, Path]]:
    """Starts each node in a child of the test's own group."""
    assert GROUPS is not None
    groups = {node: GROUPS / f"patronus-{os.getpid()}-{node.name}" for node in cluster.nodes}
    try:
        with cluster:
            for node, group in groups.items():
                group.mkdir()
                for limit in filter(Path.exists, (group / "memory.limit_in_bytes", group / "memory.memsw.limit_in_bytes")):
                    limit.write_text(str(mib * MIB))
                node.program = node.log.parent.parent / f"start-{node.name}"
                node.program.write_text(f'#!/bin/sh\necho $$ > {group}/cgroup.procs && exec {binary()} "$@"\n')
                node.program.chmod(0o755)
            cluster.start()
            yield groups
    finally:
        for group in filter(Path.exists, groups.values()):
            wait_for(f"{group} to be empty", lambda group=group: not (group / "cgroup.procs").read_text())
            group.rmdir()


@unittest.skipUnless(GROUPS and os.access(GROUPS, os.W_OK), "needs root and memory control groups of version 1")
class SmallMachines(Case):
    def assert_none_killed(self, groups: dict[Node, Path]) -> None:
        for node, group in groups.items():
            self.assertIn("oom_kill 0\n", (group / "memory.oom_control").read_text(), node)

    def test_the_quota_stops_writes_before_the_kernel_does(self) -> None:
        for mib in (256, 512):
            with self.subTest(mib), limited(cluster := Cluster(tls=False), mib) as groups:
                node = cluster.leader()
                wait_for("the quota to follow the memory", lambda node=node: "configured_quota_bytes" in node.status())
                refusal = next(answer for number in itertools.count()
                               if (answer := node.put("bulk", f"key{number}", bytes(100_000))).status != 201)
                self.assert_status(refusal, 507)
                for one in cluster.nodes:
                    one.kill()
                for one in cluster.nodes:
                    one.start()
                cluster.wait_ready()
                self.assertIn(node.ask("DELETE", "/api/v1/state/bulk/key0").status, (200, 204))
                self.assert_none_killed(groups)
                self.saw(f"with {mib} MiB, the quota is {node.status()['state_quota_bytes'] // MIB} MiB")

    def test_a_pool_of_idle_connections(self) -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        ports = Ports()
        self.addCleanup(ports.release)
        port = ports.take()
        cluster = Cluster(size=1, tls=False, settings={"PATRONUS_REDIS_ADDR": f"127.0.0.1:{port}"})
        with limited(cluster, 512) as groups, contextlib.ExitStack() as pool:
            token = cluster.nodes[0].post("/api/v1/tokens", {"name": "pool", "role": "operator", "redis_namespace": "pool"}).json()["token"]
            for _ in range(7_350):
                connection = pool.enter_context(socket.create_connection(("127.0.0.1", port), DEADLINE_SECONDS))
                connection.sendall(f"AUTH {token}\r\nSET key {'v' * 60_000}\r\n".encode())
                self.assertEqual(connection.makefile("rb").read(10), b"+OK\r\n+OK\r\n")
            self.assert_none_killed(groups)
            used = re.findall(r"^rss (\d+)", (groups[cluster.nodes[0]] / "memory.stat").read_text(), re.MULTILINE)[0]
            self.saw(f"the node uses {int(used) // MIB} MiB")


if __name__ == "__main__":
    main()
