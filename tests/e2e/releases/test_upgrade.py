"""Holding and finishing an upgrade. PATRONUS_PROTOCOL_MAX makes nodes behave as the earlier version; full_upgrade.py takes the
earlier release itself."""

from __future__ import annotations

import version_three
from case import main
from cluster import Cluster, Node
from load import Writers, check_stored
from operators import CONFLICT, Ctl, run_at
from ports import Ports
from waiting import wait_for


class Upgrade(Ctl):
    def restart(self, cluster: Cluster, node: Node, speaks: str) -> None:
        self.assertEqual(node.terminate(), 0)
        node.environment["PATRONUS_PROTOCOL_MAX"] = speaks
        node.start()
        cluster.wait_ready()

    def test_the_version_rises_when_the_operator_says(self) -> None:
        with Cluster(settings={"PATRONUS_PROTOCOL_MAX": "1"}).start() as cluster:
            home = self.operator(cluster).home

            def upgrade(verb: str) -> tuple[int, bool, str]:
                said = self.shown(run_at(cluster.nodes, home, "upgrade", verb, "-o", "json"))
                return said["cluster_version"], said["held"], said["state"]

            with Writers(cluster) as writers:
                self.assertEqual(upgrade("hold"), (1, True, "mixed"))
                # The leader comes last, and hands leadership over.
                for node in sorted(cluster.nodes, key=lambda one: one.is_leader()):
                    refused = run_at(cluster.nodes, home, "upgrade", "finish")
                    self.ok(refused, CONFLICT)
                    self.assertIn(f"node {node} only supports version 1", refused.stderr)
                    self.restart(cluster, node, "4")
                    writers.wait_for_more(100)
                wait_for("all to be upgraded", lambda: upgrade("status") == (1, True, "held"))
                self.assertIn("upgrade finish", self.ok(run_at(cluster.nodes, home, "doctor")))
                table = self.ok(run_at(cluster.nodes, home, "upgrade", "status"))
                self.assertEqual(upgrade("finish"), (4, False, "done"))
                writers.wait_for_more(100)
                # The setting doesn't take back what the node has stored.
                cluster.wait_ready()
                self.restart(cluster, cluster.nodes[0], "1")
                writers.wait_for_more(100)
                writes = writers.finish()
            for node in cluster.nodes:
                check_stored(node, writes)
                self.assertEqual(node.status()["cluster_version"], 4)
            self.saw(f"{len(writes)} writes, none lost or refused; while it was held:\n{table}")

    def test_an_upgrade_can_be_finished_below_the_newest_version(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        with Cluster(1, settings={"PATRONUS_PROTOCOL_MAX": "1", "PATRONUS_REDIS_ADDR": f"127.0.0.1:{ports.take()}"}).start() as cluster:
            home = self.operator(cluster).home
            self.ok(run_at(cluster.nodes, home, "upgrade", "hold"))
            self.restart(cluster, cluster.nodes[0], "2")
            said = self.shown(run_at(cluster.nodes, home, "upgrade", "finish", "-o", "json"))
            self.assertEqual((said["cluster_version"], said["state"]), (2, "mixed"))

            [node] = cluster.nodes
            token = node.post("/api/v1/tokens", {"name": "app", "role": "operator"}).json()["token"]
            version_three.check_refused(node, token)
            self.restart(cluster, node, "3")
            version_three.check_served(node, token)

    def test_without_a_hold_it_rises_with_the_last_node(self) -> None:
        with Cluster(settings={"PATRONUS_PROTOCOL_MAX": "1"}).start() as cluster:
            for node in cluster.nodes:
                self.assertEqual(cluster.leader().status()["cluster_version"], 1)
                self.restart(cluster, node, "2")
            for node in cluster.nodes:
                node.wait_logged("the cluster is now at version 2")


if __name__ == "__main__":
    main()
