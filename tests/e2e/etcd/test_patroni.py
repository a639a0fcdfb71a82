"""PostgreSQL under the real Patroni, with its leader key in a cluster of three nodes: when the cluster's leader dies, PostgreSQL
goes on; when PostgreSQL's primary dies, the other one takes over."""

from __future__ import annotations

import base64
from typing import Any

from case import Case, main
from client import Unreachable
from cluster import Cluster, Node
from patroni import TTL_SECONDS, PostgresCluster
from waiting import wait_for


def patroni_section(cluster: Cluster) -> dict[str, Any]:
    """What Patroni needs to know of the cluster."""
    made = cluster.nodes[0].post("/api/v1/tokens", {"name": "patroni", "role": "operator", "namespaces": ["etcd"]})
    assert made.status == 201, str(made)
    return {"hosts": [node.address for node in cluster.nodes], "username": "patroni", "password": made.json()["token"]}


def position(node: Node) -> str:
    """The primary's position in its log, as Patroni has written it; empty until it has."""
    answer = node.post("/v3/kv/range", {"key": base64.b64encode(b"/service/demo/status").decode()})
    if answer.status != 200:
        raise Unreachable(str(answer))
    value: str = answer.json().get("kvs", [{"value": ""}])[0]["value"]
    return value


class PostgresFailover(Case):
    def test_only_a_dead_primary_is_replaced(self) -> None:
        with Cluster() as cluster:
            section = patroni_section(cluster.start())
            with PostgresCluster([section] * 2) as postgres:
                primary, replica = postgres.machines
                primary.sql("CREATE TABLE orders(id int); INSERT INTO orders VALUES (1)")
                ready_at = self.elapsed()

                leader = cluster.leader()
                leader.kill()
                survivor = next(node for node in cluster.nodes if node is not leader)
                before = wait_for("the next leader", lambda: position(survivor))
                primary.sql("INSERT INTO orders VALUES (2)")
                # The primary writes its position only after it has renewed its lease.
                wait_for("the primary to renew its lease", lambda: position(survivor) != before)
                self.assertTrue(primary.is_primary())
                self.assertEqual(primary.status()["timeline"], 1, "there was a failover")
                leader.start()
                wait_for("the replica to have both rows", lambda: replica.sql("SELECT count(*) FROM orders") == "2")

                killed_at = self.elapsed()
                primary.kill()
                wait_for("the replica to become the primary", replica.is_primary)
                took = self.elapsed() - killed_at
                wait_for("it to take writes", lambda: replica.sql("INSERT INTO orders VALUES (3) RETURNING id") == "3")
                self.assertEqual(replica.sql("SELECT count(*) FROM orders"), "3")
        self.saw(f"ready after {ready_at:.1f} s; a dead leader of the cluster changes nothing; a dead primary is replaced after "
                 f"{took:.1f} s (its lease: {TTL_SECONDS} s)")


if __name__ == "__main__":
    main()
