"""What nodes and patronusctl doctor say when something is wrong, and whether the commands that they name help."""

from __future__ import annotations

import json
import shlex
import socket
from typing import Any

from case import main
from certificates import patronusctl
from cluster import ADMIN, ENDLESS_REQUESTS, PASSWORD, SHORT_TIMEOUT, Cluster, Node
from full_disk import SmallDisk
from operators import DEGRADED, NO_QUORUM, NOT_ALLOWED, OK, Ctl, Operator
from ports import Ports
from proxy import Mode
from waiting import wait_for

# For tests that wait until a request is refused.
IMPATIENT = {"PATRONUS_REQUEST_TIMEOUT": "4s"}


class Doctor(Ctl):
    @staticmethod
    def _findings(node: Node) -> set[tuple[str, str, str | None, str | None]]:
        found = node.ask("GET", "/api/v1/cluster/findings").json()["findings"]
        return {(one["severity"], one["code"], one["node"], one["command"]) for one in found}

    def test_each_node_knows_how_the_others_are(self) -> None:
        with Cluster().start() as cluster:
            leader, (node, other) = cluster.leader(), cluster.followers()
            def report() -> Any:
                return other.ask("GET", f"/api/v1/cluster/nodes/{node.name}").json()["report"]
            # Its first one may be from before it was ready.
            wait_for("it to report that all is well",
                     lambda: report() is not None and all(component["ok"] for component in report()["components"]))
            self.assertEqual(self._findings(other), set())
            # A node that hears nobody is unready for a reason that only it knows.
            node.kill()
            wait_for("its last report to expire", lambda: report() is None)
            self.assertIn(("warning", "silent", node.name, f"patronusctl node remove {node.name}"),
                          self._findings(leader))
            self.saw("a follower shows another one's components")

    def test_the_checklist_for_production_follows_what_is_done(self) -> None:
        with Cluster(settings={"PATRONUS_BACKUP_TARGETS": ""}).hasten().start() as cluster:
            me = self.operator(cluster)

            def run(*arguments: str):
                return me.run(*arguments, *me.flags(), PATRONUS_TOKEN=str(cluster.nodes[0].token))

            def done() -> set[str]:
                return {one["item"] for one in json.loads(run("doctor", "--production", "-o", "json").stdout)["items"] if one["done"]}

            told = run("doctor", "--production")
            self.assertEqual(told.returncode, DEGRADED, told.stderr)
            self.assertRegex(told.stdout, r"\[ \] backups: no backups are configured\n +\S*patronusctl .*backup set ")
            self.assertEqual(done(), {"nodes", "failover"})
            self.assertIn("! no backups are configured", self.ok(run("doctor"), DEGRADED))
            wait_for("an event", lambda: "no backups are configured" in run("event", "list", "--open").stdout)
            (cluster.directory / "backups").mkdir()
            self.ok(run("backup", "set", f"file://{cluster.directory}/backups"))
            wait_for("a verified backup", lambda: done() == {"nodes", "failover", "backups"})
            self.ok(run("doctor"))
            cluster.followers()[0].kill()
            wait_for("the nodes to be an open item", lambda: "nodes" not in done())
            self.assertEqual(me.run("doctor", "--production", *me.flags()).returncode, NOT_ALLOWED)
            self.saw(told.stdout)

    def test_the_doctor_names_what_is_wrong_and_what_mends_it(self) -> None:
        with Cluster(election_timeout=SHORT_TIMEOUT).start() as cluster:
            me = self.operator(cluster)
            logged_in = {"PATRONUS_TOKEN": str(cluster.nodes[0].token)}
            node = cluster.followers()[0]
            told = self.ok(me.run("doctor", *me.flags(), **logged_in))
            self.assertEqual(told, "all checks passed\n")
            self.assertIn("not logged in", self.ok(me.run("doctor", *me.flags())))
            # A script must notice that its login has ended.
            self.ok(me.run("doctor", *me.flags(), PATRONUS_TOKEN="ended"), NOT_ALLOWED)
            # From one node it finds the others.
            self.ok(me.run("node", "drain", node.name, *me.flags(), **logged_in))
            told = me.run("doctor", *me.flags([cluster.leader()]), **logged_in)
            self.assertRegex(self.ok(told, DEGRADED), f"patronusctl .*node undrain {node.name}")
            for asked in cluster.nodes:
                wait_for(f"{asked} to say the same", lambda: self._findings(asked) == {
                    ("warning", "drains", node.name, f"patronusctl node undrain {node.name}")})
            self.ok(me.run("node", "undrain", node.name, *me.flags(), **logged_in))
            wait_for("all to be well", lambda: me.run("doctor", *me.flags(), **logged_in).returncode == OK)
            node.kill()
            def missed() -> bool:
                found = json.loads(me.run("doctor", "-o", "json", *me.flags(), **logged_in).stdout)["findings"]
                return any(f"node {node.name} is down" in one["text"] for one in found)
            wait_for("the node to be missed", missed)
            self.assertIn(("warning", "silent", node.name, f"patronusctl node remove {node.name}"),
                          self._findings(cluster.leader()))
            other = next(one for one in cluster.followers() if one is not node)
            other.kill()
            wait_for("the doctor to say that nobody can write",
                     lambda: "node recover" in me.run("doctor", *me.flags(), **logged_in).stdout)
            done = me.run("doctor", *me.flags(), **logged_in)
            self.assertEqual(done.returncode, NO_QUORUM, done.stdout)
            alone = next(one for one in cluster.nodes if one not in (node, other))
            self.assertIn(("critical", "no_quorum", None, "patronusctl node recover --skip-unreachable"), self._findings(alone))
            node.start()
            other.start()
            cluster.wait_ready()
            self.saw(done.stdout.splitlines()[0])

    def test_one_address_shows_the_disks_of_all_nodes(self) -> None:
        """As behind a load balancer, the addresses that the nodes advertise are closed to the operator."""
        ports = Ports()
        self.addCleanup(ports.release)
        cluster = Cluster()
        for node in cluster.nodes:
            node.environment["PATRONUS_ADVERTISE_ADDR"] = f"127.0.0.1:{ports.take()}"
        entry, _, filled = cluster.nodes
        disk = SmallDisk(filled, 96)
        self.addCleanup(disk.remove)
        with cluster.start():
            me = self.operator(cluster)
            doctor = ("doctor", "-o", "json", *me.flags([entry]))
            report = self.shown(me.run(*doctor, PATRONUS_TOKEN=str(entry.token)))
            self.assertEqual((report["findings"], report["nodes_examined"]), ([], 3))
            disk.fill()
            wait_for("the nodes to find it", lambda: self._findings(entry))
            found = self.shown(me.run(*doctor, PATRONUS_TOKEN=str(entry.token)), DEGRADED)["findings"]
            self.assertIn((found[0]["code"], found[0]["node"]), {("disk_fills", filled.name), ("disk_full", filled.name)})
            disk.make_room()

    def test_repeated_crashes_are_a_finding_and_planned_restarts_are_not(self) -> None:
        with Cluster().start() as cluster:
            me, node = self.operator(cluster), cluster.followers()[0]
            restarts = ("warning", "restarts", node.name, None)
            for _ in range(3):
                self.assertNotIn(restarts, self._findings(node))
                node.kill()
                node.start()
                cluster.wait_ready()
            wait_for("all nodes to find it", lambda: all(restarts in self._findings(other) for other in cluster.nodes))
            node.kill()
            for other in cluster.others(node):
                output = self.ok(me.run("doctor", *me.flags([other]), PATRONUS_TOKEN=str(other.token)), DEGRADED)
                self.assertIn(f"node {node} keeps crashing", output)
            for _ in range(3):
                node.start()
                cluster.wait_ready()
                self.assertEqual(node.terminate(), 0)
            node.start()
            cluster.wait_ready()
            self.assertNotIn(restarts, self._findings(node))
            wait_for("the others to agree", lambda: not any(self._findings(other) for other in cluster.others(node)))

    def test_an_error_that_lasts_is_a_finding(self) -> None:
        with Cluster(1, tls=True).start() as cluster:
            node = cluster.nodes[0]
            failed = ("warning", "listener_failed", node.name, None)
            me = self.operator(cluster)
            with socket.create_server(("127.0.0.1", 0)) as occupied:
                self.ok(me.run("config", "set", "redis_listener", str(occupied.getsockname()[1]), *me.flags(),
                               PATRONUS_TOKEN=str(node.token)))
                wait_for("the finding", lambda: failed in self._findings(node))
            wait_for("the port to open", lambda: failed not in self._findings(node))

    def expire(self, me: Operator) -> None:
        me.session.write_text(json.dumps({**json.loads(me.session.read_text()), "expires_at": 1}))

    def lose_quorum_and_token(self, cluster: Cluster) -> Operator:
        me = self.operator(cluster)
        self.ok(me.run("login", "--email", ADMIN, *me.flags(), PATRONUS_PASSWORD=PASSWORD))
        for node in cluster.nodes[:2]:
            node.kill()
        alone = cluster.nodes[2]
        wait_for("the quorum to be missed", lambda: alone.status()["healthy"] is False)
        self.expire(me)
        return me

    def test_status_waits_for_no_node_that_can_not_answer(self) -> None:
        """With these timeouts, a command that waited would not end before the test's deadline."""
        with Cluster(election_timeout=SHORT_TIMEOUT, settings=ENDLESS_REQUESTS).start() as cluster:
            me = self.lose_quorum_and_token(cluster)
            self.assertIn("writes are unavailable", self.ok(me.run("status", "--timeout", "10m"), NO_QUORUM))

    def test_an_outage_is_told_as_what_it_is(self) -> None:
        """Not as a token that has expired, and not after a minute."""
        with Cluster(election_timeout=SHORT_TIMEOUT, settings=IMPATIENT).start() as cluster:
            me = self.lose_quorum_and_token(cluster)
            self.assertIn("writes are unavailable", self.ok(me.run("status"), NO_QUORUM))
            self.assertIn("writes are unavailable", self.ok(me.run("doctor"), NO_QUORUM))
            done = me.run("state", "put", "ops", "k", "v")
            self.ok(done, NO_QUORUM)
            self.assertNotIn("token", done.stderr)
            self.saw(done.stderr.strip())

    def test_a_node_that_is_cut_off_does_not_speak_for_the_cluster(self) -> None:
        with Cluster(proxied=True, election_timeout=SHORT_TIMEOUT, settings=IMPATIENT).start() as cluster:
            me = self.operator(cluster)
            lost = cluster.leader()
            self.ok(me.run("login", "--email", ADMIN, *me.flags([lost]), PATRONUS_PASSWORD=PASSWORD))
            cluster.isolate(lost, Mode.BLACKHOLE)
            wait_for("it to notice", lambda: lost.status()["healthy"] is False)
            cluster.leader(cluster.others(lost))
            # It is the only endpoint that is known, and names the others.
            wait_for("the others to be found", lambda: me.run("status").returncode == DEGRADED)
            self.assertIn("writes are available", me.run("status").stdout)
            everywhere = me.flags([lost, *cluster.others(lost)])
            self.ok(me.run("state", "put", "ops", "k", "v", *everywhere, PATRONUS_TOKEN=str(lost.token)))
            self.ok(me.run("state", "put", "ops", "k", "w"))
            cluster.heal()
            cluster.wait_ready()
            self.saw("status and writes go to those that have a leader")

    def test_commands_of_the_doctor_run_as_printed(self) -> None:
        with Cluster(tls=True).start() as cluster:
            me = self.operator(cluster)
            self.ok(me.run("login", "--email", ADMIN, *me.flags(), PATRONUS_PASSWORD=PASSWORD))
            drained, expired = cluster.followers()
            self.ok(me.run("node", "drain", drained.name))
            assert cluster.authority is not None
            # A running node keeps the one that it has read.
            expired.kill()
            cluster.authority.renew(expired.name, "--not-before", "2024-01-01T00:00:00Z", "--not-after", "2025-01-01T00:00:00Z")
            expired.start()
            ended = lambda: "has expired" in me.run("doctor", *me.flags()).stdout
            wait_for("the expired certificate to be in use", ended)
            told = self.ok(me.run("doctor", *me.flags()), DEGRADED)
            self.assertNotIn("node remove", told)
            commands = [line[line.index(str(patronusctl())):] for line in told.splitlines() if str(patronusctl()) in line]
            self.assertTrue(any("undrain" in one for one in commands) and any("tls renew" in one for one in commands), told)
            # Somebody else's shell, without a session's endpoints: all that is needed is in the command.
            other = Operator(cluster, me.home / "other")
            other.home.mkdir()
            for command in commands:
                arguments = shlex.split(command)[1:]
                self.ok(other.run(*arguments, PATRONUS_TOKEN=str(drained.token)))
            wait_for("all to be well again", lambda: me.run("doctor", *me.flags()).returncode == OK)
            self.saw("; ".join(one.rpartition("ca.crt ")[2] for one in commands))


if __name__ == "__main__":
    main()
