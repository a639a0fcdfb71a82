"""Nodes from the package for arm64 run under qemu, in one cluster with nodes for this machine's processor."""

from __future__ import annotations

import subprocess
from pathlib import Path

from case import Case, main
from cluster import ROOT, Cluster, Node
from ports import Ports
from redis_grammar import Grammar
from redis_wire import Reply, Wire
from waiting import wait_for

COMMANDS = 600  # through each node
BLOCKING = frozenset(b"blpop brpop brpoplpush blmove blmpop bzpopmin bzpopmax bzmpop xread".split())
ELF_MACHINE_ARM64 = b"\xb7\x00"


def gauge(node: Node, name: str) -> float:
    return next(float(line.split()[-1]) for line in node.ask("GET", "/metrics").text().splitlines() if line.startswith(name + " "))


class Arm64(Case):
    def unpacked_node(self, directory: Path) -> Path:
        package, = (ROOT / "build-arm64").glob("patronus_*_arm64.deb")
        depends = subprocess.run(["dpkg-deb", "-f", package, "Depends"], capture_output=True, text=True, check=True).stdout
        self.assertIn("libuv1 (>= ", depends)
        subprocess.run(["dpkg-deb", "-x", package, directory], check=True)
        program = directory / "usr/bin/patronusd"
        self.assertEqual(program.read_bytes()[18:20], ELF_MACHINE_ARM64)
        return program

    def write(self, port: int, token: str, grammar: Grammar) -> None:
        wire = Wire(port)
        self.addCleanup(wire.close)
        self.assertEqual(wire.ask(b"auth", b"app", token.encode()), Reply("+", b"OK"))
        scripted = wire.ask(b"eval", b"return redis.call('incrbyfloat', 'sum', 0.1 * 3)", b"0")
        self.assertEqual(scripted.kind, "$", scripted)
        commands = [words for words in (grammar.command() for _ in range(COMMANDS)) if words[0] not in BLOCKING]
        self.assertGreater(sum(wire.ask(*words).kind != "-" for words in commands), len(commands) / 2)

    def assert_equal_states(self, cluster: Cluster) -> None:
        index = cluster.wait_caught_up()
        wait_for("the states to be compared", lambda: all(gauge(node, "patronus_state_compared_index") >= index for node in cluster.nodes))
        self.assertEqual([gauge(node, "patronus_state_divergences") for node in cluster.nodes], [0, 0, 0])

    def test_a_cluster_of_both_kinds(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        with Cluster(election_timeout="5s", tls=True) as cluster:
            arm64 = self.unpacked_node(cluster.directory / "package")
            redis = {node: ports.take() for node in cluster.nodes}
            for node, program in zip(cluster.nodes, (None, arm64, None)):
                node.program = program
                node.environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{redis[node]}"
            cluster.start()
            token = cluster.nodes[0].post("/api/v1/tokens", {"name": "app", "role": "operator", "redis_namespace": "redis"}).json()["token"]
            # qemu offers no seccomp.
            setting = (b'{"redis_scripts": "unconfined"}', {"Content-Type": "application/json"})
            self.assertEqual(cluster.nodes[0].ask("PATCH", "/api/v1/cluster/config", *setting).status, 200)
            cluster.wait_caught_up()
            grammar = Grammar(1)
            for node in cluster.nodes:
                self.write(redis[node], token, grammar)
            self.assert_equal_states(cluster)

            # Each opens the data that the other kind has written. The last one then gets its state from the others.
            for node, program in zip(cluster.nodes, (arm64, None, arm64)):
                self.assertEqual(node.terminate(), 0)
                node.program = program
                if node is cluster.nodes[-1]:
                    node.wipe()
                node.start()
                cluster.wait_ready()
            for node in cluster.nodes:
                self.write(redis[node], token, grammar)
            self.assert_equal_states(cluster)
        self.saw(f"the states were equal after {6 * COMMANDS} random Redis commands, and after the nodes had changed their kinds")


if __name__ == "__main__":
    main()
