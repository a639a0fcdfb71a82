#!/usr/bin/env python3
"""Nodes restart and die, and HAProxy loads its configuration anew, while ApacheBench and writers ask without a pause. Nobody sees a
failed request."""

from __future__ import annotations

import threading
from typing import Optional

from balanced import BalancedCluster, Bench, Writers
from case import Case, main
from haproxy import HAProxy
from waiting import wait_for

LOAD = 2_000  # requests of one ab


class Loaded(Case):
    def test_rolling_restart_under_load(self) -> None:
        with BalancedCluster().start() as cluster:
            with Writers(cluster.balancer) as keyed, Writers(cluster.balancer, keyed=False) as bare:
                finished, runs = threading.Event(), []
                benches = threading.Thread(target=self._bench_until, args=(cluster.balancer, finished, runs))
                benches.start()
                try:
                    for node in cluster.nodes:
                        cluster.restart(node)
                finally:
                    finished.set()
                    benches.join()
            self.assertEqual([run for run in runs if isinstance(run, str)], [])
            self.assertEqual(keyed.faults + bare.faults, [])
            self.assertGreater(keyed.written, 100)
            self.assertGreater(bare.written, 100)
            self.saw(f"{len(runs)} times ab -n {LOAD} -c 50, {keyed.written} keyed and {bare.written} bare writes, "
                     f"no failed request")

    @staticmethod
    def _bench_until(balancer: HAProxy, finished: threading.Event, runs: list[object]) -> None:
        while not runs or not finished.is_set():
            try:
                runs.append(Bench(f"{balancer.url}/health", LOAD, 50).finish())
            except AssertionError as error:
                runs.append(str(error))

    def test_nodes_killed_under_load(self) -> None:
        with BalancedCluster().start() as cluster, Writers(cluster.balancer) as writers:
            for node in cluster.nodes:
                bench = Bench(f"{cluster.balancer.url}/health", LOAD, 50)
                written = writers.written
                wait_for("the load to be on", lambda least=written: writers.written > least + 5)
                node.kill()
                bench.finish()
                node.start()
                cluster.wait_ready([node])
                cluster.balancer.wait_all_up()
            self.assertEqual(writers.faults, [])
            self.saw(f"3 nodes killed under ab -n {LOAD} -c 50 and {writers.written} keyed writes, no failed request")

    def test_reload_under_load(self) -> None:
        with BalancedCluster().start() as cluster, Writers(cluster.balancer) as writers:
            bench: Optional[Bench] = None
            reloads = 0
            while bench is None or bench.running():
                bench = bench or Bench(f"{cluster.balancer.url}/health", LOAD, 50)
                cluster.balancer.reload()
                reloads += 1
                written = writers.written
                wait_for("more writes", lambda least=written: writers.written > least + 5)
            bench.finish()
            self.assertEqual(writers.faults, [])
            self.saw(f"{reloads} reloads under ab -n {LOAD} -c 50 and {writers.written} writes, no failed request")


if __name__ == "__main__":
    main()
