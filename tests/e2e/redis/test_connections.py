"""An application that opens connections without end, through HAProxy, beside another one."""

from __future__ import annotations

from case import main
from operators import Ctl
from ports import Ports
from redis_cluster import RedisCluster
from redis_wire import Wire
from test_findings import Examined

LIMIT = 20


class Connections(Ctl):
    def test_a_greedy_application_gets_only_what_the_other_leaves(self) -> None:
        ports = Ports()
        cluster = RedisCluster(ports)
        for node in cluster.nodes:
            node.environment["PATRONUS_REDIS_CONNECTIONS"] = str(LIMIT)
        with cluster.start():
            node, seen = cluster.nodes[0], Examined(self, cluster)
            tokens = {name: node.post("/api/v1/tokens", {"name": name, "role": "operator", "redis_namespace": name}).json()["token"]
                      for name in ("greedy", "quiet")}

            def connect(name: str) -> tuple[Wire, bytes]:
                wire = Wire(cluster.redis_port)
                self.addCleanup(wire.close)
                return wire, wire.ask(b"AUTH", tokens[name].encode()).value

            subscriber, _ = connect("quiet")
            subscriber.ask(b"SUBSCRIBE", b"news")
            replies = [connect("greedy")[1] for _ in range(6 * LIMIT)]
            self.assertEqual(set(replies), {b"OK", b"ERR max number of clients reached"})
            self.assertEqual(replies.count(b"OK"), 3 * LIMIT - 1)
            for _ in range(6):
                self.assertEqual(connect("quiet")[0].ask(b"PUBLISH", b"news", b"still here").value, b"1")
                self.assertEqual(subscriber.read().value[2].value, b"still here")
            text = seen.wait("impaired", node)["text"]
            self.assertIn("(PATRONUS_REDIS_CONNECTIONS); the largest consumer is application greedy", text)
            self.assertNotIn("greedy", node.ask("GET", "/health/ready?verbose").text())
            self.saw(text)


if __name__ == "__main__":
    main()
