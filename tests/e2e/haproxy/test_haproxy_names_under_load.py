"""One name leads to all nodes, and nodes come, go and move while clients work."""

from __future__ import annotations

import functools
import random
import time

from balanced import BalancedCluster, Bench, Writers
from case import Case, main
from cluster import Node
from haproxy import HAProxy
from name_server import NameServer
from waiting import wait_for

NODES = "/api/v1/cluster/nodes"
SERVICE = "patronus.test"


def answering(balancer: HAProxy, method: str = "GET") -> set[str]:
    """The nodes that answer new clients."""
    script = balancer.client(keeps_cookies=False)
    path = "/health" if method == "GET" else "/api/v1/auth/refresh"
    return {script.ask(method, path).headers["x-patronus-node"] for _ in range(25)}


class OneName(BalancedCluster):
    """All nodes have one port and one name, as the pods of a headless service do."""

    def __init__(self) -> None:
        net = f"127.{random.SystemRandom().randrange(1, 255)}.{random.SystemRandom().randrange(1, 255)}"
        super().__init__(spares=2, front={"FRONT_NODES_DNS": SERVICE})
        assert self.authority is not None
        self.names = NameServer(self._ports)
        self.port = self._ports.take()
        self.balancer.environment |= {"FRONT_DNS": self.names.address, "FRONT_NODES_PORT": str(self.port)}
        self.homes = [f"{net}.{number}" for number in range(1, 7)]
        for node, home in zip(self.nodes + self.spares, self.homes):
            every = [part for name in (SERVICE, *self.homes) for part in ("--name", name)]
            self.authority.renew(node.name, *every)
            self.settle(node, home)
        self.lead_to(self.nodes)

    def settle(self, node: Node, home: str) -> None:
        node.host, node.port = home, self.port
        node.environment["PATRONUS_NODE_ADDR"] = f"{home}:{self.port}"

    def lead_to(self, nodes: list[Node]) -> None:
        self.names.lead(SERVICE, [node.host for node in nodes])

    def close(self, failed: bool = False) -> None:
        super().close(failed)
        self.names.close()


class NameOfAll(Case):
    def test_five_nodes_and_back_to_three_under_load(self) -> None:
        with OneName().start() as cluster, Writers(cluster.balancer) as keyed, Writers(cluster.balancer, keyed=False) as bare:
            asked = cluster.nodes[0]
            for spare in cluster.spares:
                spare.token = asked.token
                spare.start()
                cluster.nodes.append(spare)
            cluster.wait_ready()
            cluster.lead_to(cluster.nodes)
            self._wait_answering(cluster)
            bench = Bench(f"{cluster.balancer.url}/health", 2_000, 50)

            # One leaves the name before it leaves the cluster, another one after it.
            first, second = cluster.nodes[1], cluster.nodes[3]
            cluster.lead_to(cluster.others(first))
            for node in (first, second):
                self.assert_status(asked.ask("DELETE", f"{NODES}/{node.name}"), 200)
                self.assertEqual(node.wait_ended(), 0)
                cluster.nodes.remove(node)
            cluster.lead_to(cluster.nodes)
            self._wait_answering(cluster)

            moved = cluster.followers()[0]
            self.assertEqual(moved.terminate(), 0)
            cluster.lead_to(cluster.others(moved))
            cluster.settle(moved, cluster.homes[5])
            moved.start()
            cluster.wait_ready([moved])
            cluster.lead_to(cluster.nodes)
            began = time.monotonic()
            self._wait_answering(cluster)
            seconds = time.monotonic() - began
            bench.finish()
            self._check_servers(cluster)
        self.assertEqual(keyed.faults + bare.faults, [])
        self.saw(f"{keyed.written} keyed and {bare.written} bare writes, no failed request; {moved} was used {seconds:.1f} s "
                 "after the name led to its new address")

    def _check_servers(self, cluster: OneName) -> None:
        """Some backends believe another one's checks of the server with the same name, so it must be the same node."""
        found = cluster.balancer.addresses()
        self.assertEqual(set(found["patronus"].values()), {node.host for node in cluster.nodes})
        for backend in ("patronus_writes", "patronus_ws"):
            self.assertEqual(found[backend], found["patronus"])
        browser = cluster.balancer.client()
        stuck = {browser.ask("GET", "/health").headers["x-patronus-node"] for _ in range(10)}
        self.assertEqual(len(stuck), 1, "a cookie leads to one node")

    @staticmethod
    def _wait_answering(cluster: OneName) -> None:
        """HAProxy prefers nodes with few connections, so one that is busy with writers may be missing from many rounds."""
        expected = {node.name for node in cluster.nodes}

        def all_have_answered(method: str, seen: set[str]) -> bool:
            latest = answering(cluster.balancer, method)
            seen |= latest
            return latest <= expected <= seen

        for method in ("GET", "POST"):  # writes go through servers of their own
            wait_for(f"{expected} to answer {method}", functools.partial(all_have_answered, method, set()))


if __name__ == "__main__":
    main()
