"""The disks of all nodes are replaced one after the other, each as soon as the node before is ready again and with no
other precaution, while clients write through the balancer."""

from __future__ import annotations

import shutil
import time

from balanced import BalancedCluster, Writers
from case import Case, main
from cluster import SHORT_TIMEOUT, Cluster, Node
from load import Writers as DirectWriters
from load import check_stored
from waiting import wait_for

ROUNDS = 2
STATUS = "/api/v1/cluster/status"


def replace_disk(node: Node) -> float:
    """Kills the node, deletes its data, starts it, and returns after how many seconds it was ready."""
    node.kill()
    shutil.rmtree(node.data)
    node.database.unlink(missing_ok=True)
    node.start()
    began = time.monotonic()
    wait_for(f"{node} to be ready", node.is_ready)
    return time.monotonic() - began


class ReplacedDisks(Case):
    def test_all_disks_are_replaced_under_load(self) -> None:
        # With the timeouts that a cluster has unless told otherwise.
        with BalancedCluster(election_timeout="5s", heartbeat_interval="1s").start() as cluster:
            took = []
            with Writers(cluster.balancer) as writers:
                for _round in range(ROUNDS):
                    for node in cluster.nodes:
                        took.append(replace_disk(node))
                done = writers.written
                wait_for("more writes", lambda: writers.written > done + 20)
            self.assertEqual(writers.faults, [])
            cluster.wait_caught_up()
            cluster.log_in()
            for node in cluster.nodes:
                stored = node.list_all("load", keys_only=1)
                lost = [key for key in writers.acknowledged if key not in stored]
                self.assertEqual(lost, [], f"{len(lost)} acknowledged writes are lost on {node}")
            self.saw(f"{len(took)} disks replaced, ready again after {min(took):.2f} to {max(took):.2f} s; "
                     f"{writers.written} writes, none failed, none lost")

    def test_one_of_two_voters_goes_on_when_the_other_has_lost_its_disk(self) -> None:
        with Cluster(election_timeout=SHORT_TIMEOUT).start() as cluster:
            first, second, third = cluster.nodes
            with DirectWriters(cluster) as writers:
                writers.wait_for_more(50)
                self.assert_status(first.ask("DELETE", f"/api/v1/cluster/nodes/{third.name}"), 200)
                third.wait_ended()
                writers.wait_for_more(50)
                second.kill()
                shutil.rmtree(second.data)
                second.start()
                wait_for(f"{second} to be ready", second.is_ready)
                writers.wait_for_more(50)
                writes = writers.finish()
            cluster.wait_caught_up([first, second])
            for node in (first, second):
                check_stored(node, writes)
            first.wait_logged("is continuing without the lost disk")

    def test_status_tells_what_the_next_failure_means(self) -> None:
        with Cluster(election_timeout=SHORT_TIMEOUT).start() as cluster:
            first, second, third = cluster.nodes

            def told(node: Node) -> tuple[object, ...]:
                status = node.ask("GET", STATUS).json()
                return (status["writes"], status["failure_tolerance"],
                        *(one["if_lost"] for one in status["nodes"]))

            for node in cluster.nodes:
                wait_for(f"{node} to report one spare node",
                         lambda one=node: told(one) == ("served", 1, "no_spare", "no_spare", "no_spare"))
            third.kill()
            for node in (first, second):
                wait_for(f"{node} to report that the next failure stops writes",
                         lambda one=node: told(one) == ("served", 0, "stops", "stops", "no_spare"))
            refused = first.ask("DELETE", f"/api/v1/cluster/nodes/{second.name}?dry_run=1")
            self.assertEqual(self.assert_problem(refused, 409)["code"], "would_break_quorum")
            allowed = first.ask("DELETE", f"/api/v1/cluster/nodes/{third.name}?dry_run=1")
            self.assertEqual(self.assert_status(allowed, 200).json()["dry_run"], True)
            self.assert_status(second.post("/api/v1/admin/drain"), 200)
            wait_for("the drain to be known", lambda: any(
                one["draining"] for one in first.ask("GET", STATUS).json()["nodes"]))
            last = first.post("/api/v1/admin/drain")
            self.assertEqual(self.assert_problem(last, 409)["code"], "last_node")
            self.assert_status(first.post("/api/v1/admin/drain?force=1"), 200)
            second.kill()
            wait_for("nobody to lead", lambda: told(first)[:2] in (("no_leader", 0), ("no_quorum", 0)))


if __name__ == "__main__":
    main()
