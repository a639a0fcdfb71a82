"""Requests about one node (?node=ID) through another one, also while the named node dies or hangs."""

from __future__ import annotations

import threading
from typing import Callable

from case import Case, main
from client import Answer
from cluster import ENDLESS_REQUESTS, Cluster, Node
from waiting import wait_for

STATUS = "/api/v1/backup/status"


class NamedNode(Case):
    def test_all_operations_that_take_a_node(self) -> None:
        with Cluster().start() as cluster:
            asked, named = cluster.followers()
            document = asked.ask("GET", "/api/v1/openapi.json").json()
            paths = [path for path, operations in document["paths"].items() if "{" not in path and
                     any(parameter["name"] == "node" for parameter in operations.get("get", {}).get("parameters", []))]
            self.assertGreater(len(paths), 6)
            for path in paths:
                with self.subTest(path=path):
                    direct, passed_on = named.ask("GET", path), asked.ask("GET", f"{path}?node={named.name}")
                    self.assertEqual(passed_on.status, direct.status)
                    if direct.headers["content-type"] == "application/json":
                        self.assertEqual(passed_on.json().get("node"), direct.json().get("node"))
                    self.assertEqual(self.assert_problem(asked.ask("GET", f"{path}?node=x"), 404)["code"], "unknown_node")
            self.saw(", ".join(paths))

    def test_while_the_node_dies(self) -> None:
        with Cluster(settings=ENDLESS_REQUESTS).start() as cluster:
            asked, named = cluster.followers()
            self.ask_until_unreachable(asked, named, named.kill)
            named.start()
            cluster.wait_ready()
            wait_for("an answer after the restart", lambda: asked.ask("GET", f"{STATUS}?node={named.name}").status == 200)

    def test_while_the_node_hangs(self) -> None:
        with Cluster(settings=ENDLESS_REQUESTS).start() as cluster:
            asked = cluster.followers()[0]
            self.ask_until_unreachable(asked, cluster.followers()[1], cluster.followers()[1].pause)
            cluster.followers()[1].resume()
            cluster.wait_ready()
            leader = cluster.leader()
            self.ask_until_unreachable(asked, leader, leader.pause)

    def ask_until_unreachable(self, asked: Node, named: Node, disturb: Callable[[], None]) -> None:
        """Every request is answered without the request timeout: by the node, or with an error that names it."""
        answers: list[Answer] = []

        def ask() -> None:
            while not answers or answers[-1].status == 200:
                answers.append(asked.ask("GET", f"{STATUS}?node={named.name}"))

        thread = threading.Thread(target=ask, daemon=True)
        thread.start()
        wait_for("answers of the node", lambda: len(answers) > 20)
        disturb()
        thread.join(30)
        problem = self.assert_problem(answers[-1], 503)
        self.assertEqual(problem["code"], "node_unreachable", problem)
        self.assertIn(named.name, problem["detail"])
        slowest = max(answer.seconds for answer in answers)
        self.saw(f"{problem['detail']}, after {slowest:.2f} s")


if __name__ == "__main__":
    main()
