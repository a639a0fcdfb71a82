"""The switches of the ports for Redis and etcd clients, and the addresses of those clients behind HAProxy."""

from __future__ import annotations

import json
import socket
import subprocess

import redis

from case import Case, main
from cluster import Cluster, clean_environment
from ports import Ports
from redis_cluster import CLIENT, RedisCluster, address_seen
from waiting import DEADLINE_SECONDS, wait_for

HEADER = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\x00\x0c" + bytes([192, 0, 2, 7, 127, 0, 0, 1]) + (4711).to_bytes(2, "big") + b"\0\1"


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class PortsForClients(Case):
    def setUp(self):
        self.ports = Ports()
        self.addCleanup(self.ports.release)

    def configure(self, node, **settings):
        return node.ask("PATCH", "/api/v1/cluster/config", json.dumps(settings).encode(), {"Content-Type": "application/json"})

    def access_points(self, node):
        return self.assert_status(node.ask("GET", "/api/v1/access-points"), 200).json()

    def test_a_setting_opens_and_closes_them_without_a_restart(self):
        redis_port, etcd_port = self.ports.take(), self.ports.take()
        with Cluster(1, tls=True).start() as cluster:
            (node,) = cluster.nodes
            for name, point in self.access_points(node).items():
                self.assertEqual((point["on"], point["url"], point["endpoints"]), (False, None, []))
                self.assertIn(f"patronusctl config set {name}_listener on", point["how_to_turn_on"])
            for wrong in ({"redis_listener": "65536"}, {"etcd_listener": "maybe"}, {"redis_url": "rediss://me:secret@example.org"},
                          {"redis_url": "example.org:6379"}, {"etcd_url": "https://example.org/v3"}):
                self.assert_status(self.configure(node, **wrong), 422)

            token = node.post("/api/v1/tokens", {"name": "app", "role": "operator", "redis_namespace": "app"}).json()["token"]
            with socket.create_server(("127.0.0.1", etcd_port)):
                self.assert_status(self.configure(node, redis_listener=str(redis_port), etcd_listener=str(etcd_port)), 200)
                points = self.access_points(node)
                self.assertIn(f"is not listening on port {etcd_port}", points["etcd"]["how_to_turn_on"])
                node.wait_logged("etcd_listener", "address already in use")
            client = redis.Redis.from_url(points["redis"]["url"], password=token)
            self.assertTrue(client.set("greeting", "hello"))
            endpoints = wait_for("the second attempt", lambda: self.access_points(node)["etcd"]["endpoints"])
            etcdctl = ["etcdctl", "--endpoints", ",".join(endpoints), "--cacert", str(cluster.authority.certificate)]
            subprocess.run([*etcdctl, "member", "list"], env=clean_environment({}), capture_output=True, check=True)

            self.assert_status(self.configure(node, redis_url="REDISS://Redis.example.org/"), 200)
            point = self.access_points(node)["redis"]
            self.assertEqual((point["url"], point["tls"]), ("rediss://redis.example.org:6379", True))

            node.environment["PATRONUS_ETCD_ADDR"] = "off"
            self.assertEqual(node.terminate(), 0)
            node.start()
            cluster.wait_ready()
            wait_for("Redis after the restart", lambda: is_listening(redis_port))
            self.assertFalse(is_listening(etcd_port), "the node's own setting wins")

            with socket.create_connection(("127.0.0.1", redis_port), DEADLINE_SECONDS) as connected:
                self.assert_status(self.configure(node, redis_listener="off", etcd_listener=None), 200)
                self.assertEqual(connected.recv(1), b"")
            self.assertFalse(is_listening(redis_port))
            wait_for("the port to be shown as off", lambda: not self.access_points(node)["redis"]["on"])

    def test_nodes_see_the_addresses_of_redis_clients(self):
        with RedisCluster(self.ports).start() as cluster:
            token = cluster.token(["redis"])
            direct = cluster.node_ports[0]
            # HAProxy takes the nodes in turn, and speaks TLS to the last one.
            for _ in range(6):
                self.assertEqual(*address_seen(cluster.redis_port, token, source=CLIENT))
            self.assertEqual(*address_seen(direct, token))
            self.assertEqual(address_seen(direct, token, [bytes([byte]) for byte in HEADER])[0], "192.0.2.7:4711")
            self.assertEqual(*address_seen(direct, token, [HEADER], source=CLIENT), "that address is no trusted proxy")

            self.assert_status(self.configure(cluster.nodes[0], trusted_proxies="192.0.2.1"), 200)
            wait_for("HAProxy to count as the client",
                     lambda: address_seen(cluster.redis_port, token, source=CLIENT)[0].startswith("127.0.0.1:"))


if __name__ == "__main__":
    main()
