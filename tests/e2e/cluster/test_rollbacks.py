"""Disks of a majority that are put back to earlier images."""

from __future__ import annotations

import re

from case import Case, main
from cluster import SHORT_TIMEOUT, Cluster
from copies import finding, finding_of_doctor, roll_back, succeed, take_image, was_set_aside
from waiting import wait_for

WRITES = 50


class Rollbacks(Case):
    def write_after_images(self, cluster, age=lambda: None):
        """Kills both followers and puts them back to before the writes. Returns the leader, them, and the revisions."""
        witness, followers = cluster.leader(), cluster.followers()
        cluster.wait_caught_up()
        images = [take_image(node, cluster.directory / f"image-{node}") for node in followers]
        age()
        revisions = [self.put(cluster, witness, f"lost-{number}") for number in range(WRITES)]
        for node, image in zip(followers, images):
            node.kill()
            roll_back(node, image)
        return witness, followers, revisions

    def put(self, cluster, node, key):
        answer = wait_for(f"a write through {node}", lambda: self.if_done(node.put("shop", key, b"x")))
        return int(answer.headers["x-patronus-revision"])

    @staticmethod
    def if_done(answer):
        return answer if answer.status in (200, 201) else None

    def lose_writes(self, cluster):
        """The two elect a leader and write, while the witness is down. Then it comes back."""
        witness, followers, revisions = self.write_after_images(cluster)
        noted = witness.data / "commit"
        wait_for("the commit note", lambda: int.from_bytes(noted.read_bytes()[8:16], "little") >= revisions[-1])
        witness.kill()
        for node in followers:
            node.start()
        self.put(cluster, followers[0], "since")
        witness.start()
        for node in cluster.nodes:
            found = wait_for(f"a finding of {node}", lambda: finding(node, "log_contradicted"))
            self.assertEqual((found["severity"], found["node"]), ("critical", witness.name))
            first, last = map(int, re.search(r"revisions (\d+) to (\d+)", found["text"]).groups())
            self.assertTrue(first <= revisions[0] and revisions[-1] <= last, found)
        self.assertFalse(witness.is_ready())
        self.assert_status(witness.get("shop", "lost-0"), 503)
        self.assert_status(witness.ask("GET", "/api/v1/state/shop/lost-0?consistency=stale"), 503)
        self.put(cluster, followers[0], "later")
        self.assertEqual([node for node in cluster.nodes if was_set_aside(node)], [])
        return witness, followers, wait_for("the doctor's finding", lambda: finding_of_doctor(cluster, "log_contradicted"))

    def assert_whole(self, cluster, has, lacks):
        cluster.wait_ready()
        for node in cluster.nodes:
            self.assert_status(node.get("shop", has), 200)
            self.assert_status(node.get("shop", lacks), 404)
            self.assertIsNone(finding(node, "log_contradicted"))

    def recover(self, cluster, command):
        """As it is printed, the command changes nothing."""
        self.assertIn("nothing was changed; with --yes", succeed(cluster, command))
        return succeed(cluster, f"{command} --yes")

    def test_a_running_witness_prevents_the_loss(self):
        with Cluster().start() as cluster:
            _, followers, _ = self.write_after_images(cluster)
            for node in followers:
                node.start()
            self.assert_whole(cluster, f"lost-{WRITES - 1}", "since")
        self.saw("two nodes with young images elect the third one, and nothing is lost")

    def test_the_operator_gives_the_lost_writes_up(self):
        with Cluster(election_timeout=SHORT_TIMEOUT).start() as cluster:
            witness, followers, found = self.lose_writes(cluster)
            wait_for("the record", lambda: any(
                one.get("contradicts", {}).get("recorded") for one in followers[0].status()["nodes"]))
            for node in cluster.nodes:
                node.kill()
            for node in followers:
                node.start()
            cluster.wait_ready(followers)
            self.assertTrue(finding(followers[0], "log_contradicted"), "it outlives restarts, without the witness")
            witness.start()
            succeed(cluster, found["command"])
            wait_for("the witness to set its data aside", lambda: was_set_aside(witness))
            self.assert_whole(cluster, "since", "lost-0")
        self.saw(f"{found['text']}; {found['remedy']}")

    def test_the_operator_keeps_the_lost_writes(self):
        with Cluster(election_timeout=SHORT_TIMEOUT).start() as cluster:
            _, followers, found = self.lose_writes(cluster)
            said = self.recover(cluster, found["remedy"].split("`")[1])
            wait_for("the others to set their data aside", lambda: all(was_set_aside(node) for node in followers))
            self.assert_whole(cluster, f"lost-{WRITES - 1}", "since")
        self.saw(said)

    def test_old_images_are_set_aside_and_the_finding_ends_the_outage(self):
        with Cluster().start() as cluster:
            def restart_followers():
                for node in cluster.followers():
                    node.kill()
                    node.start()
                    cluster.wait_ready()

            witness, followers, _ = self.write_after_images(cluster, restart_followers)
            for node in followers:
                node.start()
            wait_for("both to set their data aside", lambda: all(was_set_aside(node) for node in followers))
            found = wait_for("the doctor's finding", lambda: finding_of_doctor(cluster, "no_quorum"))
            wait_for("the witness to have waited for a leader", lambda: self.has_no_leader(witness))
            self.recover(cluster, found["command"])
            self.assert_whole(cluster, f"lost-{WRITES - 1}", "since")
        self.saw(f"{found['text']}; {found['remedy']}")

    @staticmethod
    def has_no_leader(node):
        components = node.ask("GET", "/health/ready?verbose").json()["components"]
        return any(one["reason"].startswith("no contact with a leader for") for one in components)


if __name__ == "__main__":
    main()
