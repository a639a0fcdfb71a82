"""The latest release is upgraded, downgraded and upgraded again, node by node, under load of all protocols and with kills. The release
before it can't run beside this one, and is upgraded by stopping all nodes."""

from __future__ import annotations

import base64
import itertools
import subprocess
import threading
from contextlib import closing
from pathlib import Path
from typing import Callable, Optional

import redis
from case import main
from client import Unreachable
from cluster import Cluster, Node, clean_environment
from load import Writers, check_stored
from operators import Ctl, run_at
from ports import Ports
from redis_grammar import FORMS, Grammar
from redis_grammar_bits import BIT_FORMS
from redis_groups import GROUP_FORMS
from redis_wire import Wire
from releases import LATEST, ROOT, TOO_OLD, cluster_version_of, programs_of, source_of, version_of
from waiting import wait_for


class Load(threading.Thread):
    """Calls `act` with 0, 1, 2, …, at one node after the other, and each number until that succeeds."""

    def __init__(self, nodes: list[Node], act: Callable[[Node, int], bool]) -> None:
        super().__init__(daemon=True)
        self.nodes, self.act = nodes, act
        self.done = self.failed = 0
        self.stopping = threading.Event()
        self.start()

    def run(self) -> None:
        for node in itertools.cycle(self.nodes):
            if self.stopping.wait(0.02):
                return
            try:
                has_succeeded = self.act(node, self.done)
            except (Unreachable, redis.RedisError):
                has_succeeded = False
            self.done += has_succeeded
            self.failed += not has_succeeded

    def wait_for_more(self) -> None:
        wanted = self.done + 5
        wait_for(f"more of {self.act.__name__}", lambda: not self.is_alive() or self.done >= wanted)
        assert self.is_alive(), f"{self.act.__name__} has failed"


class Clients:
    """Of Redis, of etcd, and of locks."""

    def __init__(self, cluster: Cluster) -> None:
        self.token = cluster.nodes[0].post("/api/v1/tokens", {"name": "load", "role": "operator"}).json()["token"]
        self.as_program = {"Authorization": f"Bearer {self.token}"}
        self.fencing_token = 0
        self.loads = [Load(cluster.nodes, act) for act in (self.redis_set, self.etcd_put, self.lock)]

    def redis(self, node: Node) -> redis.Redis:
        port = int(node.environment["PATRONUS_REDIS_ADDR"].split(":")[1])
        return redis.Redis(port=port, host="127.0.0.1", username="load", password=self.token, socket_timeout=5)

    def redis_set(self, node: Node, number: int) -> bool:
        with self.redis(node) as client:
            return bool(client.set(f"key{number}", number, ex=3_600) and client.incr("count") and client.set("brief", 1, px=50))

    def etcd_put(self, node: Node, number: int) -> bool:
        lease = node.post("/v3/lease/grant", {"TTL": 3_600}, self.as_program)
        key = base64.b64encode(f"key{number}".encode()).decode()
        return lease.status == 200 and node.post(
            "/v3/kv/put", {"key": key, "value": key, "lease": lease.json()["ID"]}, self.as_program).status == 200

    def lock(self, node: Node, _number: int) -> bool:
        held = node.post("/api/v1/locks/jobs/load", {"ttl_seconds": 2}, self.as_program)
        if held.status != 200:
            return False
        assert held.json()["fencing_token"] > self.fencing_token
        self.fencing_token = held.json()["fencing_token"]
        return node.ask("DELETE", f"/api/v1/locks/jobs/load?fencing_token={self.fencing_token}").status == 204

    def stop(self) -> None:
        for load in self.loads:
            load.stopping.set()
            load.join()

    def check(self, node: Node) -> None:
        sets, puts, _locks = (load.done for load in self.loads)
        with self.redis(node) as client:
            assert client.mget([f"key{number}" for number in range(sets)]) == [str(number).encode() for number in range(sets)]
            assert int(client.get("count")) >= sets and client.ttl("key0") > 0
        assert node.list_all("etcd").keys() >= {f"key{number}" for number in range(puts)}


def metric(node: Node, name: str) -> float:
    return next(float(line.split()[1]) for line in node.ask("GET", "/metrics").text().splitlines() if line.startswith(name + " "))


def send_random_commands(node: Node, token: str, seed: int) -> None:
    with closing(Wire(int(node.environment["PATRONUS_REDIS_ADDR"].split(":")[1]))) as wire:
        assert wire.ask(b"auth", token.encode()).kind == "+"
        for forms in (FORMS, GROUP_FORMS, BIT_FORMS):
            grammar = Grammar(seed, forms)
            served = sum(wire.ask(*grammar.command()).kind != "-" for _ in range(500))
            assert served > 150, f"{node} has served only {served} commands"


class FromLatestRelease(Ctl):
    def setUp(self) -> None:
        self.old = programs_of(LATEST)
        ports = Ports()
        self.addCleanup(ports.release)
        self.cluster = Cluster(settings={"PATRONUS_CHECKPOINT_INTERVAL": "1", "PATRONUS_BACKUP_TARGETS": ""})
        for node in self.cluster.nodes:
            node.program = self.old / "patronusd"
            node.environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{ports.take()}"
        self.home = self.operator(self.cluster).home

    def replace(self, node: Node, programs: Optional[Path], kills: bool) -> None:
        if kills:
            node.kill()
        else:
            self.assertEqual(node.terminate(), 0)
        node.program = programs and programs / "patronusd"
        node.start()
        self.cluster.wait_ready()
        self.writers.wait_for_more(50)
        for load in self.clients.loads:
            load.wait_for_more()
        # Nodes check each checkpoint and snapshot against the hash that the other program computed.
        self.assertEqual(list(node.data.glob("aside-*")), [])

    def upgrade(self, verb: str) -> tuple[int, str]:
        said = self.shown(run_at(self.cluster.nodes, self.home, "upgrade", verb, "-o", "json"))
        return said["cluster_version"], said["state"]

    def wait_compared(self) -> None:
        index = self.cluster.leader().applied_index()
        for node in self.cluster.nodes:
            wait_for(f"{node} to compare its state", lambda: metric(node, "patronus_state_compared_index") > index)
            self.assertEqual(metric(node, "patronus_state_divergences") + metric(node, "patronus_state_diverged"), 0)

    def old_ctl(self, *arguments: str) -> None:
        node = self.cluster.nodes[0]
        settings = {"HOME": str(self.home), "PATRONUS_TOKEN": str(node.token), "PATRONUS_ENDPOINTS": f"http://{node.address}"}
        self.ok(subprocess.run([str(self.old / "patronusctl"), *arguments], env=clean_environment(settings), capture_output=True,
                               text=True, check=False))

    def assert_too_late_to_go_back(self, node: Node) -> None:
        self.assertEqual(node.terminate(), 0)
        node.program = self.old / "patronusd"
        node.start()
        self.assertEqual(node.wait_ended(), 1)
        node.wait_logged("version of patronusd")
        node.program = None
        node.start()

    def check_that_both_programs_agree(self, old: Node, new: Node) -> None:
        """Scripts run at the leader, so each program leads once."""
        for seed, leader in enumerate((old, new)):
            wait_for(f"{leader} to lead", lambda: leader.is_leader() or not new.post(
                "/api/v1/admin/force-election", {"target": leader.name}))
            self.cluster.wait_ready()
            for node in (old, new):
                send_random_commands(node, self.clients.token, seed)
        self.wait_compared()

    def test_members_change_in_a_mixed_cluster(self) -> None:
        """Nodes of the earlier release believe a new leader, and their own removal, only if other nodes confirm it."""
        first, second, old = self.cluster.nodes
        first.program = second.program = None
        with self.cluster.start() as cluster:
            added = cluster.new_node("n4")
            added.token = first.token
            self.assertEqual(old.terminate(), 0)
            cluster.nodes.append(added)
            added.start()
            cluster.wait_ready()
            for leader in (added, old, first, old, added):
                wait_for(f"{leader} to lead", lambda: leader.is_leader() or not first.post(
                    "/api/v1/admin/force-election", {"target": leader.name}))
                if not old.alive():
                    old.start()
                cluster.wait_ready()
            old.kill()
            wait_for("its removal", lambda: first.ask("DELETE", f"/api/v1/cluster/nodes/{old}").status == 200)
            wait_for("it to be gone", lambda: len(first.status()["nodes"]) == 3)
            old.start()
            self.assertEqual(old.wait_ended(), 0)
        self.saw("a node of the earlier release follows a leader that it doesn't know, leads, and stops after its removal")

    def test_there_and_back_and_there(self) -> None:
        old_version, new_version = cluster_version_of(source_of(LATEST)), cluster_version_of(ROOT)
        mixed, held = (old_version, "mixed"), (old_version, "held")
        with self.cluster.start() as cluster, Writers(cluster, 2) as self.writers:
            self.clients = Clients(cluster)
            self.addCleanup(self.clients.stop)
            first, second, third = cluster.nodes
            self.old_ctl("backup", "set", f"file://{self.home}/archive")
            self.replace(third, None, kills=False)
            wait_for("a spare node", lambda: third.status()["failure_tolerance"] == 1)
            # Once the upgrade is held, the node with the other program is a canary, and doesn't lead.
            self.check_that_both_programs_agree(second, third)
            self.assertEqual(self.upgrade("hold"), mixed)
            self.replace(first, None, kills=True)
            self.replace(second, self.old, kills=True)
            self.replace(second, None, kills=False)
            # Each node has applied another part of the log with the earlier program.
            self.wait_compared()
            self.replace(cluster.leader(), None, kills=True)
            wait_for("all to be upgraded", lambda: self.upgrade("status") == held)
            self.old_ctl("snapshot", "save", str(self.home / "held.snapshot"))

            for node, kills in ((second, True), (first, False), (third, True)):
                self.replace(node, self.old, kills)
            self.assertEqual({node["version"] for node in first.status()["nodes"]}, {version_of(source_of(LATEST))})

            for node, kills in ((first, True), (second, False), (third, True)):
                self.replace(node, None, kills)
            wait_for("all to be upgraded", lambda: self.upgrade("status") == held)
            failures = [load.failed for load in self.clients.loads]
            self.assertEqual(self.upgrade("finish"), (new_version, "done"))
            self.wait_compared()
            for load in self.clients.loads:
                load.wait_for_more()
            self.assertEqual([load.failed for load in self.clients.loads], failures, "the new rules refuse a running program")
            self.assertTrue(first.ask("GET", "/api/v1/namespaces/redis").json()["private"])
            self.old_ctl("user", "list")

            self.assert_too_late_to_go_back(third)
            self.replace(first, None, kills=True)

            self.clients.stop()
            writes = self.writers.finish()
            # Both programs have uploaded to this archive.
            for verb in ("now", "verify", "status"):
                self.ok(run_at(cluster.nodes, self.home, "backup", verb))
            for node in cluster.nodes:
                check_stored(node, writes)
                self.clients.check(node)
                self.assertEqual(list(node.data.glob("aside-*")), [])
            self.saw(f"{len(writes)} writes over HTTP, and {[load.done for load in self.clients.loads]} rounds of Redis, etcd and locks; "
                     f"one login throughout, from {LATEST}")


class FromTheReleaseBefore(Ctl):
    def test_it_is_refused_as_a_peer_and_upgraded_by_stopping_all_nodes(self) -> None:
        cluster, old = Cluster(), programs_of(TOO_OLD) / "patronusd"
        for node in cluster.nodes:
            node.program = old
        with cluster.start():
            first, *others = cluster.nodes
            self.assert_status(first.put("app", "greeting", b"hello"), 201)
            self.assert_status(first.ask("POST", "/api/v1/cluster/upgrade/hold"), 200)
            self.assertEqual(first.terminate(), 0)
            first.program = None
            first.start()
            first.wait_logged(version_of(source_of(LATEST)), "stop all nodes")
            wait_for("the others to serve", lambda: others[0].get("app", "greeting").status == 200)

            for node in others:
                self.assertEqual(node.terminate(), 0)
                node.program = None
            for node in others:
                node.start()
            home = self.operator(cluster).home
            wait_for("only the hold to be left", lambda: first.ask("GET", "/api/v1/cluster/upgrade").json().get("state") == "held")
            wait_for("a leader", lambda: first.status()["writes"] == "upgrade_pending")
            self.assertEqual(first.get("app", "greeting").json()["code"], "upgrade_pending")
            self.ok(run_at(cluster.nodes, home, "upgrade", "finish"))
            cluster.wait_ready()
            self.assertEqual([node.get("app", "greeting").body for node in cluster.nodes], [b"hello"] * 3)


if __name__ == "__main__":
    main()
