"""Holding and finishing an upgrade. PATRONUS_PROTOCOL_MAX makes nodes behave as the previous release; full_upgrade.py takes that
release itself."""

from __future__ import annotations

from case import main
from cluster import ROOT, Cluster, Node
from load import Writers, check_stored
from operators import CONFLICT, Ctl, run_at
from releases import cluster_version_of
from waiting import wait_for

NEWEST = cluster_version_of(ROOT)
PREVIOUS = NEWEST - 1
AS_PREVIOUS = {"PATRONUS_PROTOCOL_MAX": str(PREVIOUS)}


class Upgrade(Ctl):
    def restart(self, cluster: Cluster, node: Node, speaks: int) -> None:
        self.assertEqual(node.terminate(), 0)
        node.environment["PATRONUS_PROTOCOL_MAX"] = str(speaks)
        node.start()
        cluster.wait_ready()

    def test_the_version_rises_when_the_operator_says(self) -> None:
        with Cluster(settings=AS_PREVIOUS).start() as cluster:
            home = self.operator(cluster).home

            def upgrade(verb: str) -> tuple[int, bool, str]:
                said = self.shown(run_at(cluster.nodes, home, "upgrade", verb, "-o", "json"))
                return said["cluster_version"], said["held"], said["state"]

            with Writers(cluster) as writers:
                self.assertEqual(upgrade("hold"), (PREVIOUS, True, "mixed"))
                # The leader comes last, and hands leadership over.
                for node in sorted(cluster.nodes, key=lambda one: one.is_leader()):
                    refused = run_at(cluster.nodes, home, "upgrade", "finish")
                    self.ok(refused, CONFLICT)
                    self.assertIn(f"node {node} only supports version {PREVIOUS}", refused.stderr)
                    self.restart(cluster, node, NEWEST)
                    writers.wait_for_more(100)
                wait_for("all to be upgraded", lambda: upgrade("status") == (PREVIOUS, True, "held"))
                self.assertIn("upgrade finish", self.ok(run_at(cluster.nodes, home, "doctor")))
                table = self.ok(run_at(cluster.nodes, home, "upgrade", "status"))
                self.assertEqual(upgrade("finish"), (NEWEST, False, "done"))
                writers.wait_for_more(100)
                # The setting doesn't take back what the node has stored.
                cluster.wait_ready()
                self.restart(cluster, cluster.nodes[0], PREVIOUS)
                writers.wait_for_more(100)
                writes = writers.finish()
            for node in cluster.nodes:
                check_stored(node, writes)
                self.assertEqual(node.status()["cluster_version"], NEWEST)
            self.saw(f"{len(writes)} writes, none lost or refused; while it was held:\n{table}")

    def test_without_a_hold_it_rises_with_the_last_node(self) -> None:
        with Cluster(settings=AS_PREVIOUS).start() as cluster:
            for node in cluster.nodes:
                self.assertEqual(cluster.leader().status()["cluster_version"], PREVIOUS)
                self.restart(cluster, node, NEWEST)
            for node in cluster.nodes:
                node.wait_logged(f"the cluster is now at version {NEWEST}")


if __name__ == "__main__":
    main()
