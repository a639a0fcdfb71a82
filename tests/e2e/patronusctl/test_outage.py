"""What patronusctl says in an outage to somebody who was just woken up: with an old session, with the cluster secret, or with
nothing."""

from __future__ import annotations

import json
import time

from case import main
from cluster import ADMIN, PASSWORD, SHORT_TIMEOUT, Cluster
from operators import DEGRADED, NO_QUORUM, NOT_ALLOWED, OK, Ctl, Operator
from waiting import wait_for
from wall_clock import WallClock


class Outage(Ctl):
    def woken_up(self, cluster: Cluster) -> Operator:
        """Logged in long ago: the access token is of no use any more."""
        me = self.operator(cluster)
        self.ok(me.run("login", "--email", ADMIN, *me.flags(), PATRONUS_PASSWORD=PASSWORD))
        me.session.write_text(json.dumps({**json.loads(me.session.read_text()), "expires_at": 1, "access_token": "expired"}))
        cluster.wait_caught_up()
        return me

    def test_dead_nodes_are_named(self) -> None:
        with Cluster(tls=True, election_timeout=SHORT_TIMEOUT).start() as cluster:
            assert cluster.authority is not None
            me, stranger = self.woken_up(cluster), self.operator(cluster)
            alone, first, second = cluster.nodes
            there = stranger.flags([alone])
            for verb in ("status", "doctor"):
                wait_for(f"{verb} to say that all is well", lambda verb=verb: stranger.run(verb, *there).returncode == OK)
            first.kill()
            for verb in ("status", "doctor"):
                wait_for(f"{verb} to notice without a login", lambda verb=verb: stranger.run(verb, *there).returncode == DEGRADED)
            second.kill()
            wait_for("the leader to be missed", lambda: alone.status()["leader"] is None)

            secret = ["--cluster-secret-file", str(cluster.authority.secret)]
            of_machine = {"PATRONUS_CLUSTER_SECRET_FILE": str(cluster.authority.secret)}
            for run in (me.run, lambda *words: stranger.run(*words, *there, *secret),
                        lambda *words: stranger.run(*words, *there, **of_machine)):
                told = self.ok(run("doctor"), NO_QUORUM)
                for node in (first, second):
                    self.assertIn(f"node {node} is down", told)
                self.assertNotIn("not logged in", told)
                self.assertEqual(self.ok(run("node", "list")).count("unreachable"), 2)
                self.assertEqual(self.ok(run("status"), NO_QUORUM).count("unreachable"), 2)
                self.assertIn("start", self.ok(run("history")))
            self.assertIn("--cluster-secret-file", self.ok(stranger.run("doctor", *there), NO_QUORUM))
            refused = stranger.run("history", *there)
            self.ok(refused, NOT_ALLOWED)
            self.assertIn("--cluster-secret-file", refused.stderr)

    def test_lost_disks_lead_to_a_recovery(self) -> None:
        with Cluster(tls=True, election_timeout=SHORT_TIMEOUT).start() as cluster:
            assert cluster.authority is not None
            me = self.woken_up(cluster)
            for node in cluster.nodes[1:]:
                node.kill()
                node.wipe()
            for node in cluster.nodes[1:]:
                node.start()
            told = wait_for("both empty disks to be seen", lambda: (
                text := me.run("doctor").stdout).count("is using a different data directory") == 2 and text)
            self.assertIn("node recover", told)
            self.assertNotIn("wait a few seconds", told)
            self.assertNotIn("node remove", told)
            recover = ["node", "recover", *me.flags(), "--cluster-secret-file", str(cluster.authority.secret), "--yes"]
            wait_for("the recovery", lambda: me.run(*recover).returncode == OK)
            cluster.wait_ready()

    def test_the_history_shows_how_long_all_nodes_were_off(self) -> None:
        with Cluster(election_timeout=SHORT_TIMEOUT) as cluster:
            clock = WallClock(cluster)
            for node in cluster.nodes:
                clock.give_to(node)
            cluster.start()
            me = self.woken_up(cluster)
            began = time.monotonic()
            for node in cluster.nodes:
                node.kill()
            clock.set("+180")
            for node in cluster.nodes:
                node.start()
            cluster.wait_ready()
            starts = [one for one in self.shown(me.run("history", "-o", "json"))["changes"] if one["cause"] == "start"]
            self.assertAlmostEqual(starts[0]["leaderless_ms"] / 1000, 180, delta=time.monotonic() - began + 10)
            self.assertRegex(self.ok(me.run("history")), r"start +about \d+ s")


if __name__ == "__main__":
    main()
