"""The real etcdctl with a client certificate, through HAProxy and at the nodes."""

from __future__ import annotations

import json
import socket
import ssl

from case import Case, main
from etcd_cluster import Etcdctl, GrpcCluster
from offsite import Program
from waiting import wait_for


def values_seen(watch: Program) -> list[str]:
    """etcdctl prints a value on a line of its own, and a node's progress as `progress notify: REVISION`."""
    return [line for line in watch.tail().splitlines() if line.isdigit()]


class WithEtcdctl(Case):
    cluster: GrpcCluster

    def _start(self, etcdctl: Etcdctl, *arguments: str) -> Program:
        program = etcdctl.start(*arguments)
        self.addCleanup(program.kill)
        return program

    def test_its_commands_work_while_nodes_stop(self) -> None:
        self.cluster = GrpcCluster().start()
        with self.cluster:
            token = self.cluster.add_token("shop")
            etcdctl = self.cluster.etcdctl(token)
            self._keys_and_leases(etcdctl)
            self._locks_and_elections(etcdctl)
            self._cluster(token)
            self._other_credentials(token)
            self._watch_through_stops(token)
        self.saw("keys, transactions, leases, locks, elections, members; a watch through a drain and a kill, ended by a lost majority")

    def _keys_and_leases(self, etcdctl: Etcdctl) -> None:
        self.assertEqual(etcdctl("put", "a", "1"), "OK\n")
        first = str(etcdctl.revision())
        self.assertEqual(etcdctl("txn", stdin='value("a") = "1"\n\nput a 2\n\n\n'), "SUCCESS\n\nOK\n")
        self.assertEqual(etcdctl("get", "a", "--rev", first), "a\n1\n")
        self.assertEqual(self.cluster.nodes[0].get("shop", "a").body, b"2")
        etcdctl("compact", str(etcdctl.revision()))
        self.assertIn("required revision has been compacted", etcdctl.run("get", "a", "--rev", first).stderr)
        lease = etcdctl("lease", "grant", "60").split()[1]
        etcdctl("put", "b", "1", "--lease", lease)
        self.assertIn("keepalived with TTL(60)", etcdctl("lease", "keep-alive", "--once", lease))
        self.assertIn("attached keys([b])", etcdctl("lease", "timetolive", "--keys", lease))
        etcdctl("lease", "revoke", lease)
        self.assertEqual(etcdctl("get", "b"), "")

    def _locks_and_elections(self, etcdctl: Etcdctl) -> None:
        for command in (["lock", "job"], ["elect", "boss", "me"]):
            holder = self._start(etcdctl, *command)
            wait_for("the first to win", holder.tail)
            waiter = self._start(etcdctl, *command)
            wait_for("the second to queue", lambda name=command[1]: len(etcdctl("get", "--prefix", "--keys-only", name).split()) == 2)
            self.assertEqual(waiter.tail(), "")
            holder.terminate()
            self.assertTrue(wait_for("the second to win", waiter.tail).startswith(command[1] + "/"))
            waiter.terminate()

    def _cluster(self, token: dict[str, str]) -> None:
        etcdctl = self.cluster.etcdctl(token)
        wanted = sorted(f"https://127.0.0.1:{port}" for port in self.cluster.node_ports)
        wait_for("all addresses", lambda: wanted == sorted(
            url for member in json.loads(etcdctl("member", "list", "-w", "json"))["members"] for url in member.get("clientURLs", [])))
        health = etcdctl.run("endpoint", "health", "--cluster")
        self.assertEqual((health.stdout + health.stderr).count("is healthy"), 3, health)
        self.assertIn("3.5.24", etcdctl("endpoint", "status"))
        self.assertEqual(etcdctl("alarm", "list"), "")
        self.assertIn("Finished defragmenting", etcdctl("defrag"))
        self.assertIn("use patronusctl token", etcdctl.run("user", "list").stderr)

    def _other_credentials(self, token: dict[str, str]) -> None:
        plain = ["--endpoints", f"127.0.0.1:{self.cluster.etcd_port}"]
        self.assertEqual(Etcdctl(self.cluster.directory, *plain, "--user", "shop:" + token["token"])("get", "a"), "a\n2\n")
        self.assertIn("user name is empty", Etcdctl(self.cluster.directory, *plain).run("get", "a").stderr)
        node = self.cluster.nodes[0]
        of_node = {"certificate": node.environment["PATRONUS_TLS_CERT"], "key": node.environment["PATRONUS_TLS_KEY"]}
        self.assertIn("invalid auth token", self.cluster.etcdctl(of_node).run("put", "a", "3").stderr)
        other = self.cluster.add_token("other")
        self.assertEqual(self.cluster.etcdctl(other)("get", "a"), "")
        self.assertEqual(self.cluster.ctl("token", "revoke", other["id"]).returncode, 0)
        self.assertIn("invalid auth token", self.cluster.etcdctl(other).run("put", "a", "3").stderr)
        context = ssl.create_default_context(cafile=str(self.cluster.ca))
        context.load_cert_chain(token["certificate"], token["key"])
        with self.assertRaisesRegex(ssl.SSLError, "UNKNOWN_CA"), socket.create_connection(("127.0.0.1", node.peer_port), 20) as raw:
            with context.wrap_socket(raw, server_hostname="localhost") as secured:
                secured.recv(1)

    def _watch_through_stops(self, token: dict[str, str]) -> None:
        nodes = self.cluster.nodes
        direct = self.cluster.etcdctl(token, self.cluster.node_ports)
        start = ["watch", "w", "--rev", str(direct.revision() + 1)]
        at_drained_node = self.cluster.etcdctl(token, self.cluster.node_ports[1:2])
        watches = [self._start(one, *start) for one in (direct, self.cluster.etcdctl(token), at_drained_node)]
        for number, node in enumerate(nodes):
            direct("put", "w", str(number))
            for watch in watches:
                wait_for("the change", lambda one=watch, last=number: str(last) in values_seen(one))
            direct("put", "unwatched", "x")  # So a node that drains has progress to report.
            if number < 2:
                node.kill() if number == 0 else self.assertEqual(node.terminate(), 0)
                node.start()
                self.cluster.wait_ready()
        for watch in watches:
            self.assertEqual(values_seen(watch), ["0", "1", "2"])
        alone = self._start(self.cluster.etcdctl(token, self.cluster.node_ports[:1]), *start)
        wait_for("the watch", alone.tail)
        for node in nodes[1:]:
            node.kill()
        wait_for("the watch to end", lambda: "no leader" in alone.tail())


if __name__ == "__main__":
    main()
