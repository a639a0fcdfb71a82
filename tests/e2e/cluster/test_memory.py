"""A node with little memory keeps the log for an absent node on its disk alone."""

from __future__ import annotations

from case import Case, main
from cluster import Cluster, Node
from prometheus import metric, metrics_of
from waiting import wait_for

MIB = 1 << 20
WRITTEN_MIB = 60


def log_in_memory(node: Node) -> float:
    pools = metrics_of(node).labelled("patronus_memory_pool_bytes")
    return sum(pools[(("pool", pool),)] for pool in ("log", "checkpoint", "log_cache"))


class Memory(Case):
    def test_a_node_that_was_away_catches_up_from_the_disks_of_restarted_nodes(self) -> None:
        with Cluster(tls=False, settings={"PATRONUS_MEMORY_LIMIT": "128MiB", "PATRONUS_CHECKPOINT_INTERVAL": "200ms"}).start() as cluster:
            away = cluster.followers()[0]
            away.kill()
            others = cluster.others(away)
            for number in range(WRITTEN_MIB):
                self.assertIn(others[0].put("bulk", "key", bytes([number]) * MIB).status, (200, 201))
            for node in others:
                self.assertEqual(metric(node, "patronus_memory_budget_bytes"), 128 * MIB)
                self.assertGreater(metric(node, "patronus_log_bytes"), WRITTEN_MIB * MIB)
            wait_for("the log to leave memory", lambda: max(map(log_in_memory, others)) < MIB)
            for node in others:
                node.kill()
            for node in cluster.nodes:
                node.start()
            cluster.wait_ready()
            cluster.wait_caught_up()
            self.assertFalse([line for line in away.log_lines() if "fetching the snapshot" in line])
            self.assertEqual(away.get("bulk", "key").body, bytes([WRITTEN_MIB - 1]) * MIB)
            self.saw(f"{away} has received {WRITTEN_MIB} MiB of log, and no snapshot")


if __name__ == "__main__":
    main()
