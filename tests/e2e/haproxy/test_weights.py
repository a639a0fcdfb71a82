"""HAProxy follows the nodes' weights, and prefers its own zone."""

from __future__ import annotations

import collections

from balanced import BalancedCluster, Writers
from case import main
from haproxy import HAProxy
from operators import Ctl
from waiting import wait_for


def shares(balancer: HAProxy, requests: int, method: str = "GET") -> collections.Counter[str]:
    script = balancer.client(keeps_cookies=False)
    path = "/health" if method == "GET" else "/api/v1/auth/refresh"
    return collections.Counter(script.ask(method, path).headers["x-patronus-node"] for _ in range(requests))


class Weights(Ctl):
    def test_a_node_gets_its_share(self) -> None:
        with BalancedCluster().start() as cluster:
            operator, node, balancer = self.operator(cluster), cluster.nodes[1], cluster.balancer

            def weigh(weight: int) -> str:
                return self.ok(operator.run("node", "weight", node.name, str(weight), *operator.flags(),
                                            PATRONUS_TOKEN=str(node.token)))

            browser = balancer.client()
            browser.cookies["PATRONUS_SERVER"] = node.name
            said = weigh(5)
            for backend in ("patronus", "patronus_writes"):
                wait_for("the weight", lambda backend=backend: balancer.command(f"get weight {backend}/{node}") == ["5 (initial 100)\n"])
            # 5 are expected of 200; with equal weights 67.
            seen = [shares(balancer, 200, method)[node.name] for method in ("GET", "POST")]
            self.assertLess(max(seen), 30)
            self.assertEqual(browser.ask("GET", "/health").headers["x-patronus-node"], node.name)
            with Writers(balancer, keyed=False) as writers:
                said += weigh(0)
                wait_for("its clients to move", lambda: browser.ask("GET", "/health").headers["x-patronus-node"] != node.name)
                weigh(100)
                for method in ("GET", "POST"):
                    wait_for("it to get clients again", lambda method=method: shares(balancer, 5, method)[node.name] > 0)
            self.assertEqual(writers.faults, [])
            self.saw(f"with the weight 5, {seen} of 200 reads and writes\n{said}")

    def test_other_zones_are_for_failures(self) -> None:
        zones = {"FRONT_ZONE": "east", "FRONT_ZONE1": "east", "FRONT_ZONE2": "west", "FRONT_ZONE3": "west"}
        cluster = BalancedCluster(front=zones)
        for number, node in enumerate(cluster.nodes, 1):
            node.environment["PATRONUS_ZONE"] = zones[f"FRONT_ZONE{number}"]
        with cluster.start():
            operator, (own, *others) = self.operator(cluster), cluster.nodes
            wait_for("the zones", lambda: all(one["zone"] for node in cluster.nodes for one in node.status()["nodes"]))
            said = {verb: self.ok(operator.run(*verb.split(), *operator.flags(), PATRONUS_TOKEN=str(own.token)))
                    for verb in ("status", "doctor", "render haproxy")}
            self.assertIn("if zone west fails, writes become unavailable", said["status"])
            self.assertIn("three zones", said["doctor"])
            self.assertIn("setenv FRONT_ZONE2 west", said["render haproxy"])
            for method in ("GET", "POST"):
                self.assertEqual(shares(cluster.balancer, 20, method).keys(), {own.name})
            with Writers(cluster.balancer) as writers:
                wait_for("writes", lambda: writers.written > 5)
                own.kill()
                cluster.balancer.wait_states({own.name: "DOWN"})
                self.assertEqual(shares(cluster.balancer, 40).keys(), {node.name for node in others})
                own.start()
                wait_for("clients to return", lambda: shares(cluster.balancer, 10).keys() == {own.name})
            self.assertEqual(writers.faults, [])
            self.saw(said["status"] + said["doctor"])


if __name__ == "__main__":
    main()
