"""Nodes restart and die, and HAProxy loads its configuration anew, while writers work and ApacheBench asks without a pause. Nobody
sees a failed request."""

from __future__ import annotations

import contextlib
from typing import Iterator

from balanced import BalancedCluster, Benches, Writers
from case import Case, main
from waiting import wait_for

RELOADS = 5


def wait_for_more(writers: Writers) -> None:
    wanted = writers.written + 5
    wait_for("more writes", lambda: writers.written > wanted)


class Loaded(Case):
    @contextlib.contextmanager
    def load(self, cluster: BalancedCluster) -> Iterator[Writers]:
        with Writers(cluster.balancer) as writers, Benches(f"{cluster.balancer.url}/health", 500, 50) as benches:
            wait_for_more(writers)
            yield writers
        self.assertEqual(writers.faults, [])
        self.saw(f"{benches.requests} requests of ab -c 50 and {writers.written} keyed writes, none failed")

    def test_rolling_restart_under_load(self) -> None:
        with BalancedCluster().start() as cluster, self.load(cluster) as keyed:
            with Writers(cluster.balancer, keyed=False) as bare:
                for node in cluster.nodes:
                    cluster.restart(node)
                wait_for("100 writes of each kind", lambda: min(keyed.written, bare.written) > 100)
            self.assertEqual(bare.faults, [])

    def test_nodes_killed_under_load(self) -> None:
        with BalancedCluster().start() as cluster, self.load(cluster) as writers:
            for node in cluster.nodes:
                node.kill()
                wait_for_more(writers)
                node.start()
                cluster.wait_ready([node])
                cluster.balancer.wait_all_up()

    def test_reload_under_load(self) -> None:
        with BalancedCluster().start() as cluster, self.load(cluster) as writers:
            for _ in range(RELOADS):
                cluster.balancer.reload()
                wait_for_more(writers)


if __name__ == "__main__":
    main()
