"""Findings that clients cause, and that of a node that waits for its vote: as in test_findings.py, each on real nodes."""

from __future__ import annotations

import http.client
import itertools
import json
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from case import main
from cluster import Cluster, Node
from operators import Ctl
from test_findings import Examined
from waiting import wait_for

PROGRAM, PASSWORD = "program@example.org", "a program's long password"
FILES_MAX = 512  # that one node may open; some 200 of them for clients
SOCKETS = 300
# A keyed write whose response is as large as one may be: 7,500 of them fill the memory for responses.
VALUE_BYTES = 16_000
WRITERS = 16
WRITES_MAX = 12_000
# For so long the status shows that writes were refused.
SHOWN_SECONDS = 60.0


class Program:
    """Writes with Idempotency-Keys until it is refused."""

    def __init__(self, nodes: list[Node], token: str) -> None:
        self._nodes = nodes
        self._headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        self._body = json.dumps({"then": [{"op": "get", "key": "large"}]})
        self._numbers = itertools.count()
        self._is_refused = False

    def write(self, connection: http.client.HTTPConnection, **headers: str) -> int:
        connection.request("POST", "/api/v1/state/program/batch", self._body, {**self._headers, **headers})
        answer = connection.getresponse()
        answer.read()
        return answer.status

    def _write_many(self, node: Node) -> set[int]:
        seen = set()
        connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=30)
        while not self._is_refused and (number := next(self._numbers)) < WRITES_MAX:
            seen.add(self.write(connection, **{"Idempotency-Key": f"write-{number}"}))
            self._is_refused = self._is_refused or 429 in seen
        connection.close()
        return seen

    def write_until_refused(self) -> set[int]:
        with ThreadPoolExecutor(WRITERS) as threads:
            return set().union(*threads.map(self._write_many, self._nodes * (WRITERS // len(self._nodes))))


class Findings(Ctl):
    def test_each(self) -> None:
        cluster = Cluster().hasten()
        crowded = cluster.nodes[2]
        crowded.files_max = FILES_MAX
        with cluster.start():
            seen = Examined(self, cluster)
            program, user = self.refused_program(seen)
            self.crowd(seen, crowded)
            self.wait_for_a_vote(seen)
            # The remedy: the same writes, without a key.
            connection = http.client.HTTPConnection("127.0.0.1", crowded.port, timeout=30)
            self.assertEqual(program.write(connection), 200)
            connection.close()
            wait_for("the refused writes to be forgotten",
                     lambda: cluster.leader().status().get("keyed_writes_refused_to") is None, 2 * SHOWN_SECONDS)
            seen.wait_well()
            self.saw(f"writes of {user} were refused, {crowded} had too many clients, and a node waited for its vote")

    def refused_program(self, seen: Examined) -> tuple[Program, str]:
        self.ok(seen.me.run("user", "add", PROGRAM, "--role", "operator", PATRONUS_PASSWORD=PASSWORD))
        node = seen.cluster.leader()
        self.assert_status(node.put("program", "large", b"x" * VALUE_BYTES), 201)
        login = self.assert_status(node.post("/api/v1/auth/login", {"email": PROGRAM, "password": PASSWORD}), 200).json()
        program = Program(seen.cluster.nodes, login["access_token"])
        self.assertEqual(program.write_until_refused(), {200, 429})
        found = seen.wait("keyed_writes_refused")
        user = login["user"]["id"]
        self.assertIn(f"writes by user {user} ", found["text"])
        self.assertIn(" user list` to identify the user", found["remedy"])
        listed = self.ok(seen.me.run("user", "list")).splitlines()
        self.assertTrue(any(user in line and PROGRAM in line for line in listed), listed)
        # Another user still has room.
        self.assert_status(node.put("program", "other", b"v", {"Idempotency-Key": "another-users"}), 201)
        return program, user

    def crowd(self, seen: Examined, node: Node) -> None:
        with ExitStack() as sockets:
            for _ in range(SOCKETS):
                sockets.enter_context(socket.create_connection(("127.0.0.1", node.port), 10))
            found = seen.wait("impaired", node)
            self.assertIn("its clients component is failing", found["text"])
            self.assertIn("LimitNOFILE=); the largest consumer is an unauthenticated client at 127.0.0.1", found["text"])
            self.assertIn("raise the reported limit", found["remedy"])
        seen.wait_gone("impaired", node)

    def wait_for_a_vote(self, seen: Examined) -> None:
        node = seen.cluster.new_node("n4")
        node.token = seen.cluster.nodes[0].token
        node.start()
        seen.cluster.nodes.append(node)
        leader = seen.cluster.leader(seen.cluster.others(node))

        def is_learner() -> bool:
            return any((one["id"], one["standing"]) == (node.name, "learner") for one in leader.status()["nodes"])

        # It gets its vote only after it has kept up for a while. Frozen before that, it stays without one.
        wait_for("it to be a member", is_learner)
        node.pause()
        self.assertIn("wait until it becomes a voter", seen.wait("no_vote", node)["remedy"])
        node.resume()
        seen.wait_gone("no_vote", node)
        self.ok(seen.me.run("node", "remove", node.name))
        self.assertEqual(node.wait_ended(), 0)
        seen.cluster.nodes.remove(node)


if __name__ == "__main__":
    main()
