"""Real nodes tell a webhook of a dead node and of a lost majority, and give the all-clear."""

from __future__ import annotations

from case import main
from cluster import SHORT_TIMEOUT, Cluster
from operators import Ctl, run_at
from proxy import Mode
from receivers import WebReceiver
from waiting import wait_for


class Outages(Ctl):
    def test_a_dead_node_and_a_lost_majority_although_their_reporters_die(self) -> None:
        receiver = WebReceiver()
        self.addCleanup(receiver.close)
        with Cluster(election_timeout=SHORT_TIMEOUT).hasten().start() as cluster:
            self.ok(run_at(cluster.nodes, self.operator(cluster).home, "notify", "add", "ops", receiver.url))
            first, dead = cluster.leader(), cluster.followers()[0]
            second = cluster.others(first, dead)[0]
            receiver.status = 503
            dead.kill()
            refused = receiver.wait_webhook("silent", "firing", 503)
            self.assertEqual((refused["severity"], refused["subject"]), ("warning", dead.name))

            first.kill()
            receiver.status = 200
            lost = receiver.wait_webhook("no_quorum", "firing")
            self.assertEqual(lost["severity"], "critical")
            self.assertIn(f"node {second.name} has lost quorum", lost["message"])
            self.assertEqual(receiver.webhooks("silent", "firing"), [])

            # No node of the next majority knows that the outage was reported.
            second.kill()
            first.start()
            dead.start()
            self.assertEqual(receiver.wait_webhook("silent", "firing")["id"], refused["id"])
            cleared = receiver.wait_webhook("no_quorum", "resolved")
            self.assertEqual((cleared["key"], cleared["event"]), (lost["key"], lost["event"]))
            self.assert_status(first.ask("GET", f"/api/v1/cluster/events/{cleared['event']}?consistency=linearizable"), 200)
            self.assertEqual({one["id"] for one in receiver.webhooks("no_quorum", "firing")}, {lost["id"]})
            second.start()
            wait_for("the all-clear for the dead node",
                     lambda: refused["key"] in [one["key"] for one in receiver.webhooks("silent", "resolved")])

    def test_a_node_that_was_cut_off_resolves_its_report_after_a_restart(self) -> None:
        receiver = WebReceiver()
        self.addCleanup(receiver.close)
        with Cluster(proxied=True, election_timeout=SHORT_TIMEOUT).start() as cluster:
            self.ok(run_at(cluster.nodes, self.operator(cluster).home, "notify", "add", "ops", receiver.url))
            cluster.wait_caught_up()
            alone = cluster.followers()[0]
            note = alone.data / "outage"
            cluster.isolate(alone, Mode.RESET)
            lost = receiver.wait_webhook("no_quorum", "firing")
            wait_for("the note of the report", note.exists)
            alone.kill()
            cluster.heal()
            alone.start()
            self.assertEqual(receiver.wait_webhook("no_quorum", "resolved")["key"], lost["key"])
            wait_for("the note to be emptied", lambda: note.read_bytes() == b"")


if __name__ == "__main__":
    main()
