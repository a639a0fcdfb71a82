"""Forms of the dashboard change what the user has changed, and nothing else."""

from __future__ import annotations

from typing import Any

from browser import Page
from case import main
from client import state_path
from cluster import PASSWORD
from pages_case import PagesCase
from waiting import wait_for

USERS = 101  # the API gives 100 at a time, unless asked for more


class Forms(PagesCase):
    def save_unchanged(self, page: Page, key: str) -> dict[str, Any]:
        """Opens the key's form, saves it as it is, and returns the key."""
        client = self.cluster.balancer.client()
        path = state_path("forms", key) + "?meta=1"
        before = client.ask("GET", path).json()
        self.go(page, f"state/forms/{key}")
        page.click("main >> text=Edit")
        page.click(".editor button.main")
        wait_for("the key to be saved", lambda: client.ask("GET", path).json()["mod_revision"] > before["mod_revision"])
        after: dict[str, Any] = client.ask("GET", path).json()
        self.assertEqual((after["value"], after["content_type"]), (before["value"], before["content_type"]))
        return after

    def test_a_node_is_removed_and_revoked(self) -> None:
        node = self.cluster.new_node("extra")
        node.start()
        self.addCleanup(lambda: node.kill() if node.alive() else None)
        client = self.cluster.balancer.client()
        wait_for("its certificate to be known", lambda: node.is_ready() and client.ask(
            "DELETE", "/api/v1/cluster/nodes/extra?dry_run=1").json().get("revoked"))
        page = self.open()
        self.go(page, "nodes/extra")
        page.click("main >> text=Remove")
        page.fill({"confirm": "extra"})
        page.click("dialog button.danger")
        page.wait_text("extra is leaving the cluster")
        self.assertEqual(node.wait_ended(), 0)
        node.wipe()
        node.start()
        node.wait_logged("--allow-rejoin")

    def test_a_key_keeps_what_ends_it_and_its_bytes(self) -> None:
        client = self.cluster.balancer.client()
        lease = self.assert_status(client.post("/api/v1/leases", {"ttl_seconds": 3600}), 201).json()["id"]
        text = b"first\r\nsecond\r\n"
        self.assert_status(client.ask("PUT", state_path("forms", "leased") + f"?lease={lease}", text), 201)
        self.assert_status(client.ask("PUT", state_path("forms", "short") + "?ttl_seconds=3600", b"\nvalue\n"), 201)
        self.assert_status(client.ask("PUT", state_path("forms", "plain"), b"value"), 201)
        self.assert_status(client.ask("PUT", state_path("forms", "mixed"), b"one\r\ntwo\nthree"), 201)
        page = self.open()
        self.assertEqual(self.save_unchanged(page, "leased")["lease"], lease)
        page.wait_text(lease)
        left = self.save_unchanged(page, "short")["ttl_seconds"]
        self.assertTrue(0 < left <= 3600, left)
        self.assertIsNone(self.save_unchanged(page, "plain")["ttl_seconds"])
        self.go(page, "state/forms/mixed")
        self.assertNotIn("Edit", page.text("main"), "a text field can't give back these line ends")
        self.assert_no_faults(page)

    def test_a_user_who_was_changed_meanwhile(self) -> None:
        client = self.cluster.balancer.client()
        user = {"name": "Bob", "email": "bob@example.org", "role": "admin", "password": PASSWORD}
        made = self.assert_status(client.post("/api/v1/users", user), 201).json()["id"]
        self.addCleanup(client.ask, "DELETE", f"/api/v1/users/{made}")
        page = self.open()
        self.go(page, "access")
        page.click('[aria-label="Edit Bob"]')
        self.assert_status(client.ask("PUT", f"/api/v1/users/{made}", b'{"role": "viewer"}', {"Content-Type": "application/json"}), 200)
        page.fill({"name": "Robert"})
        page.click("dialog button.main")
        wait_for("the form to say so", lambda: "changed" in page.text("dialog [role=alert]"))
        kept = client.ask("GET", f"/api/v1/users/{made}").json()
        self.assertEqual((kept["name"], kept["role"]), ("Bob", "viewer"))

    def test_a_new_token_is_shown_though_the_dialog_was_closed(self) -> None:
        page = self.open_own()
        self.go(page, "access")
        page.click("text=Add token")
        page.fill({"name": "slow"})
        page.run("{ const send = fetch; window.fetch = async (...of) => {"
                 " if (of[1].method === 'POST') await new Promise(go => (window.go = go)); return send(...of); } } 0")
        page.click("dialog button.main")
        wait_for("the request to begin", lambda: page.run("Boolean(window.go)"))
        page.click("dialog .buttons button")
        wait_for("the dialog to close", lambda: not page.run("document.querySelector('dialog')"))
        page.run("window.go()")
        page.wait_text("It won't be shown again", selector="dialog")
        page.call("close")

    def test_a_namespace_shows_its_usage_and_keys_of_any_bytes(self) -> None:
        client = self.cluster.balancer.client()
        settings = b'{"private": true, "quota_bytes": 1048576}'
        self.assert_status(client.ask("PUT", "/api/v1/namespaces/odd", settings, {"Content-Type": "application/json"}), 201)
        self.addCleanup(client.ask, "DELETE", "/api/v1/namespaces/odd")
        keys = [{"key_base64": "/wBh"}, {"key": "nul\0"}, {"key": "two\nlines"}]
        self.assert_status(client.batch("odd", {"then": [{"op": "put", **key, "value": "x"} for key in keys]}), 200)
        page = self.open()
        self.go(page, "state")
        page.wait_text("odd private", "of 1.0 MiB")
        self.go(page, "state/odd")
        page.wait_text("3 keys", "\\xff\\x00a", "nul\\u{0}", "two\\u{a}lines")
        self.assertEqual(page.run("document.querySelectorAll('tbody a').length"), 1)
        self.assert_no_faults(page)

    def test_a_member_changes_the_password_and_sees_nothing_else(self) -> None:
        client = self.cluster.balancer.client()
        account = {"email": "member@example.org", "password": PASSWORD}
        made = self.assert_status(client.post("/api/v1/users", {**account, "name": "M", "role": "member"}), 201).json()["id"]
        self.addCleanup(client.ask, "DELETE", f"/api/v1/users/{made}")
        page = self.browser.open(self.cluster.balancer.url + "/#/nodes")
        self.addCleanup(page.call, "close")
        page.wait_text("Log in")
        page.fill(account)
        page.click("form button.main")
        page.wait_text("Application access only")
        self.assertFalse(page.run("Boolean(document.querySelector('nav'))"))
        page.click("text=Change password")
        page.fill({"current_password": PASSWORD, "new_password": "nine slow green herons"})
        page.click("dialog button.main")
        page.wait_text("Password changed")
        page.click("dialog .buttons button")
        page.click("text=Log out")
        page.wait_text("Log in")
        self.assert_no_faults(page)

    def test_more_users_than_a_page_of_the_api(self) -> None:
        client = self.cluster.balancer.client()
        names = [f"Many{number}" for number in range(USERS)]
        for name in names:
            user = {"name": name, "email": f"{name}@example.org", "role": "viewer", "password": PASSWORD}
            made = self.assert_status(client.post("/api/v1/users", user), 201).json()["id"]
            self.addCleanup(client.ask, "DELETE", f"/api/v1/users/{made}")
        page = self.open()
        self.go(page, "access")
        seen = page.run("document.querySelector('main').textContent")
        self.assertEqual([name for name in names if name not in seen], [])
        self.assert_no_faults(page)


if __name__ == "__main__":
    main()
