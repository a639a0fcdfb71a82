"""Events of real processes, as an operator sees them. The recorder's rules are in tests/io/services/events."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path
from typing import Any

from case import main
from cluster import ADMIN, Cluster, Node
from operators import Ctl
from waiting import wait_for


def events(node: Node, query: str = "") -> list[dict[str, Any]]:
    answer = node.ask("GET", "/api/v1/cluster/events" + query)
    assert answer.status == 200, str(answer)
    return list(answer.json()["items"])


class EventHistory(Ctl):
    def test_a_dead_node_is_an_event_and_a_drained_one_is_not(self) -> None:
        with Cluster(size=5).hasten().start() as cluster:
            operator, leader = self.operator(cluster), cluster.leader()
            drained, dead = cluster.followers()[:2]

            def ctl(*arguments: str) -> Any:
                return operator.run(*operator.flags([leader]), "event", *arguments, PATRONUS_TOKEN=str(leader.token))

            before = cluster.wait_caught_up()
            self.assert_status(drained.ask("POST", "/api/v1/admin/drain"), 200)
            wait_for("the drain to be recorded", lambda: leader.applied_index() > before)
            drained.kill()
            dead.kill()
            [event] = wait_for("an event", lambda: events(leader))
            self.assertEqual((event["code"], event["subject"]["id"], event["ended_at"]), ("silent", dead.name, None))
            self.assertIn(f"node {dead.name} is down", self.ok(ctl("list", "--open", "--since", "1h")))
            self.assertIn(ADMIN, self.ok(ctl("acknowledge", f" {event['id'].upper()} ")))
            self.assertIn(event["command"], self.ok(ctl("show", event["id"])))
            self.assertEqual(ctl("acknowledge", "none").returncode, 1)
            self.assertEqual(ctl("list", "--since", "yesterday").returncode, 2)
            dead.start()
            drained.start()
            wait_for("its end", lambda: events(leader, "?state=ended"))
            [ended] = self.shown(ctl("list", "-o", "json"))["items"]
            self.assertEqual((ended["id"], ended["acknowledged"]["name"]), (event["id"], ADMIN))

    def test_a_failing_archive_is_one_event_for_all_nodes(self) -> None:
        with Cluster().start() as cluster, tempfile.TemporaryDirectory() as scratch:
            leader, place = cluster.leader(), Path(scratch) / "backups"
            place.symlink_to(tempfile.mkdtemp(dir=scratch))
            targets = json.dumps({"targets": [{"url": f"file://{place}"}]}).encode()
            self.assert_status(leader.ask("PUT", "/api/v1/backup/targets", targets, {"Content-Type": "application/json"}), 200)
            # In one step, so that no node makes the directory again.
            (Path(scratch) / "broken").symlink_to(tempfile.mkstemp(dir=scratch)[1])
            (Path(scratch) / "broken").rename(place)
            leader.put("demo", "key", b"value")
            [event] = wait_for("an event", lambda: events(leader), seconds=90)
            self.assertEqual((event["code"], event["subject"]["kind"]), ("backup", "cluster"))
            for node in cluster.followers():
                node.kill()
            wait_for("the leader to step down", lambda: not leader.is_leader())
            self.assertEqual([one["id"] for one in events(leader)], [event["id"]])


if __name__ == "__main__":
    main()
