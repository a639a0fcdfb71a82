"""Scenario 56: wall clocks that are wrong by days, and right again. Nobody is logged out, and the cluster's time is right
as soon as most clocks are."""

from __future__ import annotations

import base64
import json
import time
from typing import Any

from case import Case, main
from client import Answer
from cluster import Cluster, Node
from test_sessions import bearer, cookie_of, login, me, refresh
from waiting import wait_for
from wall_clock import WallClock

FORCE = "/api/v1/admin/force-election"
DAY_SECONDS = 86_400
SLACK_SECONDS = 60


def expiry_of(token: str) -> int:
    payload = token.split(".")[1]
    return int(json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4)))["exp"])


def clock_of(node: Node) -> dict[str, Any]:
    """What the node says of its own clock."""
    components = node.ask("GET", "/health/ready?verbose").json()["components"]
    found: dict[str, Any] = next(one for one in components if one["name"] == "clock")
    return found


class Clocks(Case):
    def assert_time_is_right(self, token: str) -> None:
        self.assertLess(abs(expiry_of(token) - time.time() - 900), SLACK_SECONDS, "a token must last for 15 minutes")

    def new_login(self, node: Node) -> Answer:
        return wait_for(f"a login at {node}", lambda: (lambda answer: answer if answer.status == 200 else None)(login(node)))

    def test_a_node_whose_clock_is_years_ahead_accepts_certificates(self) -> None:
        with Cluster(size=2, tls=True) as cluster:
            wrong, other = cluster.nodes
            clock = WallClock(cluster)
            clock.give_to(wrong)
            cluster.start()
            wait_for(f"{other} to lead", lambda: other.is_leader() or other.post(FORCE, {"target": other.name}).status == 200)
            clock.set("+2y")
            wait_for("the clock to be wrong", lambda: not clock_of(wrong)["ok"])
            self.assertEqual(other.terminate(), 0)
            other.start()
            cluster.wait_ready()

    def test_a_leader_with_a_wrong_clock_logs_nobody_out(self) -> None:
        with Cluster() as cluster:
            cluster.start()
            before = self.new_login(cluster.nodes[0])
            token = before.json()["access_token"]
            wrong = cluster.followers()[0]
            clock = WallClock(cluster)
            clock.set("+10d")
            clock.give_to(wrong)
            self.assertEqual(wrong.terminate(), 0)
            wrong.start()
            cluster.wait_ready()
            wait_for(f"{wrong} to lead", lambda: cluster.running()[0].post(FORCE, {"target": wrong.name}).status == 200
                     or wrong.is_leader())
            self.assertIs(cluster.leader(), wrong)
            cluster.wait_ready()
            for node in cluster.nodes:
                wait_for(f"{node} to know the session", lambda node=node: me(node, token).status != 503)
                self.assert_status(me(node, token), 200)
            self.assert_time_is_right(self.new_login(wrong).json()["access_token"])
            self.assert_status(refresh(wrong, cookie_of(before)), 200)
            said = clock_of(wrong)
            self.assertFalse(said["ok"])
            self.assertTrue(said["tolerated"])
            self.assertIn("ahead of cluster time", said["reason"])
            self.saw(said["reason"])

    def test_a_cluster_that_followed_wrong_clocks_recovers(self) -> None:
        with Cluster() as cluster:
            clock = WallClock(cluster)
            for node in cluster.nodes:
                clock.give_to(node)
            cluster.start()
            before = self.new_login(cluster.nodes[0])
            clock.set("+10d")
            # It can't know better.
            later = wait_for("tokens of ten days later",
                             lambda: [token for token in [self.new_login(cluster.nodes[0]).json()["access_token"]]
                                      if expiry_of(token) > time.time() + 9 * DAY_SECONDS])[0]
            still = wait_for("a refresh", lambda: [answer for answer in [refresh(cluster.nodes[1], cookie_of(before))]
                                                   if answer.status != 503])[0]
            self.assert_status(still, 200)
            began = time.monotonic()
            clock.set("+0")
            wait_for("the token to be refused that would last for ten days",
                     lambda: all(me(node, later).status == 401 for node in cluster.nodes))
            took = time.monotonic() - began
            again = self.assert_status(refresh(cluster.nodes[2], cookie_of(still)), 200)
            self.assert_time_is_right(again.json()["access_token"])
            for node in cluster.nodes:
                self.assert_status(me(node, again.json()["access_token"]), 200)
                wait_for(f"{node} to agree with its clock", lambda node=node: clock_of(node)["ok"])
            audit = cluster.nodes[0].ask("GET", "/api/v1/audit?limit=100", headers=bearer(again.json()["access_token"]))
            self.assertIn("time.correct", [record["action"] for record in self.assert_status(audit, 200).json()["items"]])
            self.saw(f"the time was right {1000 * took:.0f} ms after the clocks were")


if __name__ == "__main__":
    main()
