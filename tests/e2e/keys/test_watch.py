"""Watches: each change of a namespace arrives once and in order, although the node that sends it is killed, and through
HAProxy as well."""

from __future__ import annotations

import http.client
import json
import threading
from typing import Any, Callable, Optional

from balanced import BalancedCluster, Writers
from case import Case, main
from client import Client, Unreachable
from cluster import Cluster, Node
from waiting import wait_for

PATH = "/api/v1/state/load/watch"


class Watcher:
    """Reads events in a thread, as EventSource does in a browser: when the stream ends it connects again, and continues after
    the last id."""

    def __init__(self, clients: list[Client], query: str = "") -> None:
        self._clients = clients
        self._query = query
        self._connection: Optional[http.client.HTTPConnection] = None
        self._stopping = False
        self.last = ""
        self.events: list[tuple[str, dict[str, Any]]] = []
        self.streams = 0
        self.refusals: list[int] = []
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Watcher:
        self._thread.start()
        wait_for("the watch to begin", lambda: self.last)
        return self

    def __exit__(self, *_error: object) -> None:
        self._stopping = True
        self._thread.join(30)

    def keys(self) -> list[str]:
        return [data["key"] for _, data in self.events]

    def _run(self) -> None:
        while not self._stopping:
            client = self._clients[self.streams % len(self._clients)]
            self.streams += 1
            try:
                self._read(client)
            except (OSError, http.client.HTTPException, Unreachable):
                pass  # The node was killed, or is not there yet.

    def _read(self, client: Client) -> None:
        connection = client._connect(7)  # pylint: disable=protected-access
        headers = client.with_token({"Accept": "text/event-stream"})
        if self.last:
            headers["Last-Event-ID"] = self.last
        try:
            connection.request("GET", PATH + self._query, None, headers)
            response = connection.getresponse()
            if response.status != 200:
                self.refusals.append(response.status)
                return
            fields: dict[str, str] = {}
            while not self._stopping:
                line = response.readline().decode()
                if not line.endswith("\n"):
                    return  # The stream has ended, perhaps in the middle of a line.
                if line != "\n":
                    name, _, value = line.rstrip("\n").partition(": ")
                    fields[name] = value
                    continue
                self._take(fields)
                fields = {}
        finally:
            connection.close()

    def _take(self, fields: dict[str, str]) -> None:
        """An event counts once the empty line after it has come, and so does its id."""
        if fields.get("event", "progress") != "progress":
            self.events.append((fields["event"], json.loads(fields["data"])))
        self.last = fields.get("id", self.last)


class Watches(Case):
    def test_changes_arrive_once_and_in_order(self) -> None:
        with Cluster().start() as cluster:
            node = cluster.nodes[0]
            first = node.put("load", "early", b"1").json()["mod_revision"]
            with Watcher([cluster.followers()[0]], f"?from_revision={first}") as watcher:
                for number in range(50):
                    self.assert_status(node.put("load", f"k{number}", b"value"), 201)
                self.assert_status(node.delete("load", "k0"), 204)
                self.assert_status(node.put("other", "k", b"value"), 201)
                wait_for("the last change", lambda: ("delete", "k0") in [(name, data["key"]) for name, data in watcher.events])
                self.assertEqual(watcher.keys(), ["early", *(f"k{number}" for number in range(50)), "k0"])
                self.assertEqual(watcher.events[1][1]["value"], "value")
            refused = node.ask("GET", PATH + "?from_revision=never")
            self.assertEqual(self.assert_problem(refused, 400)["code"], "bad_parameter")
            self.saw(f"{len(watcher.events)} changes in {watcher.streams} stream")

    def test_a_stream_survives_the_death_of_its_node(self) -> None:
        with Cluster().start() as cluster:
            writer = cluster.nodes[0]
            written = 0
            with Watcher(list(cluster.nodes[1:])) as watcher:
                for node in cluster.nodes[1:]:
                    for _ in range(30):
                        self.assert_status(writer.put("load", f"k{written}", b"v"), 201)
                        written += 1
                    node.kill()
                    for _ in range(30):
                        self.assert_status(writer.put("load", f"k{written}", b"v"), 201)
                        written += 1
                    node.start()
                    cluster.wait_ready()
                wait_for("all changes", lambda: len(watcher.events) >= written)
                self.assertEqual(watcher.keys(), [f"k{number}" for number in range(written)])
                self.assertGreater(watcher.streams, 1)
            self.saw(f"{written} changes in {watcher.streams} streams, none lost or sent twice")

    def test_through_haproxy_while_nodes_restart(self) -> None:
        with BalancedCluster().start() as cluster:
            self.watch_through_haproxy(cluster, cluster.restart)

    def test_through_haproxy_while_nodes_are_killed(self) -> None:
        def kill(node: Node) -> None:
            node.kill()
            node.start()
            cluster.wait_ready([node])
            cluster.balancer.wait_all_up()  # otherwise the next node to die may be the only one that HAProxy takes for ready

        with BalancedCluster().start() as cluster:
            self.watch_through_haproxy(cluster, kill)

    def watch_through_haproxy(self, cluster: BalancedCluster, disturb: Callable[[Node], None]) -> None:
        """Others write all the time. Their keys are new ones, and repeated with the same idempotency key, so each comes once."""
        client = cluster.balancer.client()
        with Watcher([client]) as watcher:
            with Writers(cluster.balancer) as writers:
                for node in list(cluster.nodes):
                    disturb(node)
            self.assertEqual(writers.faults, [])
            self.assert_status(client.put("load", "last", b"v"), 201)
            wait_for("the last change", lambda: "last" in watcher.keys())
        with Watcher([client], "?from_revision=1") as after:
            wait_for("the last change", lambda: "last" in after.keys())
        self.assertEqual(watcher.events, after.events, "changes are missing, came twice, or in another order")
        self.assertEqual(sorted(watcher.keys()), sorted([*writers.acknowledged, "last"]))
        self.saw(f"all {len(watcher.events)} changes came once, in {watcher.streams} streams")


if __name__ == "__main__":
    main()
