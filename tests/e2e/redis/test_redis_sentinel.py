"""StackExchange.Redis and Lettuce at the Sentinel ports. No registry of the tests has them, so the commands follow their sources:
ServerEndPoint.cs and ConnectionMultiplexer.Sentinel.cs of the first; RedisHandshake.java and SentinelTopology*.java of the second."""

from __future__ import annotations

from contextlib import ExitStack, closing

import redis  # type: ignore[import]

from case import Case, main
from cluster import Cluster
from ports import Ports
from redis_wire import Reply, Wire
from waiting import wait_for


def plain(reply: Reply):
    assert reply.kind != "-", reply
    if isinstance(reply.value, list):
        return [plain(each) for each in reply.value]
    return None if reply.value is None else reply.value.decode()


def ask(wire: Wire, line: str):
    return plain(wire.ask(*line.encode().split()))


def fields(flat: list) -> dict:
    return dict(zip(flat[::2], flat[1::2]))


class SentinelPorts(Case):
    def test_clients_find_the_master_and_follow_a_failover(self):
        with ExitStack() as self.stack:
            ports = Ports()
            self.stack.callback(ports.release)
            cluster = Cluster()
            self.redis_port, self.sentinel_port = ({node: ports.take() for node in cluster.nodes} for _ in range(2))
            for node in cluster.nodes:
                node.environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{self.redis_port[node]}"
                node.environment["PATRONUS_SENTINEL_ADDR"] = f"127.0.0.1:{self.sentinel_port[node]}"
            self.stack.enter_context(cluster.start())
            self.token = cluster.nodes[0].post("/api/v1/applications", {"name": "shop", "redis": True}).json()["token"]
            leader = cluster.leader()
            first, second = cluster.others(leader)
            for node in cluster.nodes:
                wire = self.connect(self.sentinel_port[node])
                wait_for("the addresses of all nodes", lambda: len(ask(wire, "SENTINEL SENTINELS mymaster")) == 2)
            listeners = [self.stack_exchange(first, leader), self.lettuce(second, leader)]
            sentinels = redis.Sentinel([("127.0.0.1", self.sentinel_port[node]) for node in (leader, first, second)])
            client = sentinels.master_for("mymaster", username="shop", password=self.token)
            client.set("cart", "3 items")

            leader.kill()
            successor = cluster.leader([first, second])
            switch = f"mymaster 127.0.0.1 {self.redis_port[leader]} 127.0.0.1 {self.redis_port[successor]}"
            self.assertEqual([plain(wire.read()) for wire in listeners],
                             [["message", "+switch-master", switch], ["pmessage", "*", "+switch-master", switch]])
            client.connection_pool.disconnect()
            self.assertEqual(client.get("cart"), b"3 items")
            self.saw(f"+switch-master {switch}")

    def connect(self, port: int) -> Wire:
        return self.stack.enter_context(closing(Wire(port)))

    def check_master(self, host: str, port: str, leader) -> None:
        self.assertEqual((host, int(port)), ("127.0.0.1", self.redis_port[leader]))
        master = self.connect(int(port))
        self.assertEqual(ask(master, f"AUTH shop {self.token}"), "OK")
        self.assertEqual(ask(master, "ROLE")[0], "master")

    def stack_exchange(self, node, leader) -> Wire:
        """It sends the master's password to the Sentinel too, unless that has its own. Returns the connection for events."""
        commands, events = (self.connect(self.sentinel_port[node]) for _ in range(2))
        for wire in (commands, events):
            self.assertEqual(ask(wire, f"AUTH shop {self.token}"), "OK")
        self.assertEqual(fields(ask(commands, "HELLO 2"))["mode"], "sentinel")
        self.assertEqual(fields(ask(commands, "SENTINEL MASTERS")[0])["name"], "mymaster")
        self.assertEqual(ask(commands, "INFO replication"), "")
        self.assertIn("\r\nredis_mode:sentinel\r\n", ask(commands, "INFO server"))
        self.assertEqual([ask(wire, "PING") for wire in (commands, events)], ["PONG"] * 2)
        for count, channel in enumerate(("__Booksleeve_MasterChanged", "+switch-master", "+sentinel"), 1):
            self.assertEqual(ask(events, f"SUBSCRIBE {channel}"), ["subscribe", channel, str(count)])
        self.assertEqual(ask(events, "PING"), ["pong", ""])
        self.check_master(*ask(commands, "SENTINEL get-master-addr-by-name mymaster"), leader)
        self.assertEqual(ask(commands, "SENTINEL replicas mymaster"), [])
        self.assertEqual({int(fields(other)["port"]) for other in ask(commands, "SENTINEL sentinels mymaster")},
                         set(self.sentinel_port.values()) - {self.sentinel_port[node]})
        return events

    def lettuce(self, node, leader) -> Wire:
        """It logs in only at the master. It greets with HELLO, or with PING if it is limited to RESP2."""
        commands, events = (self.connect(self.sentinel_port[node]) for _ in range(2))
        self.assertEqual(ask(commands, "PING"), "PONG")
        self.assertEqual(fields(ask(events, "HELLO 3"))["mode"], "sentinel")
        for wire in (commands, events):
            self.assertEqual([ask(wire, f"CLIENT SETINFO {pair}") for pair in ("lib-name Lettuce", "lib-ver 7.0.0.RELEASE")], ["OK"] * 2)
        master = fields(ask(commands, "SENTINEL MASTER mymaster"))
        self.check_master(master["ip"], master["port"], leader)
        self.assertEqual(ask(commands, "SENTINEL REPLICAS mymaster"), [])
        self.assertEqual(ask(events, "PSUBSCRIBE *"), ["psubscribe", "*", "1"])
        return events


if __name__ == "__main__":
    main()
