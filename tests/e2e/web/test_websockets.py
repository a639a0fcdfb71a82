"""WebSockets: who may open one, what comes, how it ends, and what happens to clients that break the protocol."""

from __future__ import annotations

import time

from autobahn import conversations
from balanced import BalancedCluster
from case import SharedClusterCase, main
from client import Client
from waiting import wait_for
from websocket import COMPRESSED, FINAL, PING, PONG, TEXT, Refused, WebSocket

API = "/api/v1"
EVENTS = f"{API}/ws/events"


def refusal(client: Client, path: str, headers: dict[str, str]) -> int:
    try:
        with WebSocket(client, path, headers):
            return 101
    except Refused as error:
        return error.status


class WebSockets(SharedClusterCase):
    def test_events_and_measurements_arrive(self) -> None:
        first, second, _ = self.cluster.nodes
        with WebSocket(second, EVENTS) as events, WebSocket(second, f"{API}/ws/metrics") as metrics:
            site = self.assert_status(first.post(f"{API}/sites", {"name": "Bern", "endpoints": []}), 201).json()
            created = events.read_until("site", action="create", id=site["id"])
            self.assertEqual(created["data"]["name"], "Bern")
            self.assert_status(first.ask("DELETE", f"{API}/sites/{site['id']}"), 204)
            deleted = events.read_until("site", action="delete", id=site["id"])
            sample = metrics.read_message()
            self.assertEqual((sample["type"], sample["metrics"]["nodes"]), ("cluster", 3))
        # Any other node continues after a revision.
        with WebSocket(first, f"{EVENTS}?from_revision={created['revision'] + 1}") as events:
            again = events.read_until("site", id=site["id"])
            self.assertEqual(again["data"], deleted["data"])
        self.saw(f"{sample['metrics']}")

    def test_who_may_open_one(self) -> None:
        first, second, third = self.cluster.nodes
        ticket = self.assert_status(first.post(f"{API}/ws/ticket"), 200).json()["ticket"]
        with WebSocket(second, f"{EVENTS}?ticket={ticket}", {}) as events:
            events.send(FINAL | PING, b"hi")
            self.assertEqual(events.read_frame(), (PONG, b"hi"))
        self.assertEqual(refusal(third, f"{EVENTS}?ticket={ticket}", {}), 401, "a ticket works once")
        self.assertEqual(refusal(first, f"{EVENTS}?ticket=x", {}), 401)
        self.assertEqual(refusal(first, EVENTS, {}), 401)
        plain = first.ask("GET", EVENTS)
        self.assert_problem(plain, 426)
        self.assertEqual(plain.headers["upgrade"], "websocket")

    def test_the_cases_of_the_autobahn_suite(self) -> None:
        node = self.cluster.nodes[0]
        count = 0
        for count, one in enumerate(conversations(), 1):
            with self.subTest(case=one.number), WebSocket(node, EVENTS) as events:
                events.send_bytes(one.sent, one.chop)
                self.assertEqual(events.read_pongs(len(one.pongs)), one.pongs)
                events.send_bytes(one.then)
                self.assertIn(events.read_close(), one.codes)
        self.saw(f"{count} cases as expected")

    def test_masks_and_compression(self) -> None:
        node = self.cluster.nodes[0]
        with WebSocket(node, EVENTS) as events:
            events.send(FINAL | TEXT, b"not masked", mask=False)
            self.assertEqual(events.read_close(), 1002)
        # Sections 12 and 13 of the Autobahn suite.
        offer = {"Sec-WebSocket-Extensions": "permessage-deflate; client_max_window_bits, permessage-deflate"}
        with WebSocket(node, EVENTS, node.with_token(offer)) as events:
            self.assertNotIn("sec-websocket-extensions", events.head)
            events.send(FINAL | COMPRESSED | TEXT, b"\xf2\x48\xcd\xc9\xc9\x07\x00")
            self.assertEqual(events.read_close(), 1002)


class Endings(SharedClusterCase):
    def test_a_session_that_ends(self) -> None:
        node = self.cluster.nodes[0]
        body = {"email": "viewer@example.org", "name": "V", "role": "viewer", "password": "another password for tests"}
        self.assert_status(node.post(f"{API}/users", body), 201)
        login = {"email": body["email"], "password": body["password"]}
        session = self.assert_status(node.post(f"{API}/auth/login", login), 200).json()
        with WebSocket(node, EVENTS, {"Authorization": f"Bearer {session['access_token']}"}) as events:
            began = time.monotonic()
            self.assert_status(node.ask("DELETE", f"{API}/auth/sessions/{session['session_id']}"), 200, 204)
            self.assertEqual(events.read_close(), 1008)
        self.saw(f"closed after {time.monotonic() - began:.1f} s")


class Balanced(SharedClusterCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = BalancedCluster().start()

    def test_through_haproxy_while_a_node_stops(self) -> None:
        cluster = self.cluster
        assert isinstance(cluster, BalancedCluster)
        client = cluster.balancer.client()
        with WebSocket(client, EVENTS) as events:
            for node in cluster.nodes:
                cluster.restart(node)
            self.assertEqual(events.read_close(), 1012)
        # The client connects again.
        with wait_for("another WebSocket", lambda: WebSocket(client, EVENTS)) as events:
            site = self.assert_status(client.post(f"{API}/sites", {"name": "Basel", "endpoints": []}), 201).json()
            events.read_until("site", id=site["id"])


if __name__ == "__main__":
    main()
