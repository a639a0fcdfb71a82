"""Tokens of programs: what they permit, on every node and after restarts, until they are revoked."""

from __future__ import annotations

import datetime
from typing import Any

from case import SharedClusterCase, main
from client import Answer, state_path
from cluster import Node
from waiting import wait_for

TOKENS = "/api/v1/tokens"


class Tokens(SharedClusterCase):
    def create(self, **fields: Any) -> dict[str, Any]:
        made = self.cluster.nodes[0].post(TOKENS, {"name": "bot", "role": "operator", **fields})
        return dict(self.assert_status(made, 201).json())

    @staticmethod
    def ask(node: Node, token: str, method: str, path: str, body: bytes | None = None) -> Answer:
        return node.ask(method, path, body, {"Authorization": f"Bearer {token}"})

    def test_a_program_writes_through_every_node(self) -> None:
        token = self.create()
        for number, node in enumerate(self.cluster.nodes):
            self.assert_status(self.ask(node, token["token"], "PUT", state_path("app", f"key{number}"), b"x"), 201)
            me = self.assert_status(self.ask(node, token["token"], "GET", "/api/v1/auth/me"), 200).json()["token"]
            self.assertEqual((me["name"], me["role"], me["id"]), ("bot", "operator", token["id"]))
        listed = self.cluster.nodes[2].ask("GET", TOKENS)
        self.assertIn(token["id"], [one["id"] for one in listed.json()["items"]])
        self.assertNotIn(token["token"].encode(), listed.body)
        self.assert_problem(self.ask(self.cluster.nodes[0], token["token"], "GET", "/api/v1/users"), 403)
        for method, path in (("GET", "/api/v1/auth/sessions"), ("POST", "/api/v1/auth/logout")):
            self.assert_problem(self.ask(self.cluster.nodes[0], token["token"], method, path), 403)

    def test_a_token_for_one_namespace(self) -> None:
        token = self.create(namespaces=["releases"])["token"]
        node = self.cluster.nodes[1]
        self.assert_status(self.ask(node, token, "PUT", state_path("releases", "current"), b"1.2"), 201)
        self.assert_status(self.ask(node, token, "GET", "/api/v1/state/releases"), 200)
        for path in (state_path("other", "key"), "/api/v1/state/other", "/api/v1/sites", "/api/v1/cluster/nodes"):
            refused = self.assert_problem(self.ask(node, token, "GET", path), 403)
            self.assertIn("releases", refused["detail"])

    def test_a_list_without_a_namespace_permits_nothing(self) -> None:
        """It is not taken for no list, which would permit everything."""
        refused = self.assert_problem(self.cluster.nodes[0].post(TOKENS, {"name": "bot", "role": "admin", "namespaces": []}), 422)
        self.assertEqual([one["field"] for one in refused["errors"]], ["namespaces"])

    def test_a_revoked_token_is_refused_by_all(self) -> None:
        token = self.create()
        self.assert_status(self.ask(self.cluster.nodes[1], token["token"], "GET", "/api/v1/auth/me"), 200)
        self.assert_status(self.cluster.nodes[2].ask("DELETE", f"{TOKENS}/{token['id']}"), 204)
        for node in self.cluster.nodes:
            wait_for(f"{node} to refuse it",
                     lambda one=node: self.ask(one, token["token"], "GET", "/api/v1/auth/me").status == 401)
        self.assert_problem(self.cluster.nodes[0].ask("DELETE", f"{TOKENS}/{token['id']}"), 404)
        audit = self.cluster.nodes[0].ask("GET", "/api/v1/audit").json()["items"]
        actions = [one["action"] for one in audit if one["object"] == token["id"]]
        self.assertEqual(sorted(actions), ["token.create", "token.revoke"])

    def test_a_token_expires(self) -> None:
        soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=2)
        token = self.create(expires_at=soon.isoformat())["token"]
        node = self.cluster.nodes[0]
        wait_for("it to expire", lambda: self.ask(node, token, "GET", "/api/v1/auth/me").status == 401)
        self.assertGreater(datetime.datetime.now(datetime.timezone.utc), soon - datetime.timedelta(seconds=1), "it expired early")
        lasting = self.create(expires_at=(soon + datetime.timedelta(hours=1)).isoformat())["token"]
        self.assert_status(self.ask(node, lasting, "GET", "/api/v1/auth/me"), 200)

    def test_what_is_refused(self) -> None:
        node = self.cluster.nodes[0]
        for fields, wrong in (({"role": "king"}, "role"), ({"namespaces": ["_tokens"]}, "namespaces"),
                              ({"expires_at": "2001-01-01T00:00:00Z"}, "expires_at"), ({"name": ""}, "name")):
            refused = self.assert_problem(node.post(TOKENS, {"name": "bot", "role": "viewer", **fields}), 422)
            self.assertEqual([error["field"] for error in refused["errors"]], [wrong])
        viewer = self.create(role="viewer")["token"]
        self.assert_problem(self.ask(node, viewer, "PUT", state_path("app", "key"), b"x"), 403)
        self.assert_problem(self.ask(node, viewer, "GET", TOKENS), 403)
        self.assert_problem(self.ask(node, "patronus_made-up", "GET", "/api/v1/auth/me"), 401)


if __name__ == "__main__":
    main()
