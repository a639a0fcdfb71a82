"""The Backups page with an archive: three nodes behind HAProxy, so that each request may reach another node."""

from __future__ import annotations

import shlex
import time
from datetime import datetime

from balanced import BalancedCluster
from browser import Browser, Page
from case import Case, main
from pages_data_case import CTL, PAGES_FROM_DISK, accessibility_findings, close_dialog, go, log_in, run_shown, shown
from waiting import wait_for

MARKUP = "<img src=x>"


class Archive(Case):
    """These tests share one cluster and one page."""

    cluster: BalancedCluster
    page: Page

    @classmethod
    def setUpClass(cls) -> None:
        browser = Browser()
        cls.addClassCleanup(browser.__exit__, None, None, None)
        cls.cluster = BalancedCluster()
        for node in cls.cluster.nodes:
            node.environment.update(PAGES_FROM_DISK)
        cls.addClassCleanup(cls.cluster.start().close)
        cls.page = log_in(browser.open(cls.cluster.balancer.url + "/#/backups"))
        target = f"file://{cls.cluster.directory}/archive"
        cls.page.click("main button:text-is('Turn on backups')")
        cls.page.fill({"url": target})
        cls.shell(shown(cls.page, target, "dialog"))
        close_dialog(cls.page)

    @classmethod
    def shell(cls, line: str) -> str:
        node = cls.cluster.nodes[0]
        program = f"PATRONUS_TOKEN={node.token} {shlex.quote(CTL)} --ca tls/ca.crt --endpoint {node.address}"
        return run_shown(line.replace("patronusctl", program, 1), cls.cluster.directory)

    def setUp(self) -> None:
        self.client = self.cluster.balancer.client()
        self.page.call("reload")
        go(self.page, "backups", "Restore window", "Uploaded by")

    def tearDown(self) -> None:
        # The browser logs each refused request.
        self.assertEqual([fault for fault in self.page.faults() if "status of 4" not in fault], [])

    def preview(self, *expected: str, **fields: str) -> None:
        self.page.fill(fields)
        self.page.click("dialog button.main")
        self.page.wait_text(*expected, selector="dialog")

    def confirm(self, name: str) -> None:
        self.page.fill({"confirm": name})
        self.page.click("dialog button.danger")
        self.page.wait_text("Restore complete.", selector="dialog")
        close_dialog(self.page)

    def test_a_listed_change_is_undone_and_other_namespaces_stay(self) -> None:
        page, client = self.page, self.client
        self.assert_status(client.put("shop", "cart", b"full"), 201)
        token = self.shell(f"patronusctl token add {shlex.quote(MARKUP)} --role operator").strip()
        careless = self.cluster.balancer.client()
        careless.token = token
        self.assert_status(careless.ask("DELETE", "/api/v1/state/shop/cart"), 200, 204)
        self.assert_status(client.put("other", "key", b"later"), 201)
        self.shell("patronusctl backup now")
        page.click("text=List changes")
        page.fill({"namespace": "shop"})
        page.click("dialog button.main")
        self.assertNotIn("other", page.wait_text(MARKUP, "1 × delete", "1 × put", selector="#changes"))
        self.assertEqual(accessibility_findings(page), [])
        page.click("#changes tr:has-text('delete') button")
        self.preview("Keys in shop\t0\t1", "Other namespaces are not affected")
        self.assertEqual(accessibility_findings(page), [])
        line = shown(page, "backup restore --into-cluster", "dialog")
        self.assertRegex(line, r"--revision \d+ --namespace shop$")
        self.shell(f"{line} --dry-run")
        self.assert_status(client.get("shop", "cart"), 404)
        self.confirm("shop")
        self.assertEqual((client.get("shop", "cart").body, client.get("other", "key").body), (b"full", b"later"))

    def test_an_application_is_restored_to_a_time_under_another_name(self) -> None:
        page, client = self.page, self.client
        for namespace in ("queue", "queue-3"):
            self.assert_status(client.put(namespace, "job", b"before"), 201)
        second = int(time.time()) + 1
        wait_for("that second to begin", lambda: time.time() > second + 0.1)
        self.assert_status(client.put("queue", "job", b"after"), 200)
        self.shell("patronusctl backup now")
        page.click("text=Point-in-time restore…")
        self.preview("Name is required")
        page.call("selectOption", "[name=scope]", "app")
        self.preview("is in the future", name="queue", at="2099-01-01T00:00")
        # The field leaves out seconds that are zero.
        at = datetime.fromtimestamp(second).isoformat(timespec="seconds" if second % 60 else "minutes")
        self.preview("Keys in copy\t0\t1", "Keys in copy-3\t0\t1", "--app queue --as copy", at=at, **{"as": "copy"})
        self.shell(shown(page, "--at ", "dialog") + " --dry-run")
        self.confirm("copy")
        self.assertEqual([client.get(namespace, "job").body for namespace in ("copy", "copy-3", "queue")], [b"before", b"before", b"after"])

    def test_everything_has_a_preview_too(self) -> None:
        self.assert_status(self.client.put("all", "key", b"value"), 201)
        self.shell("patronusctl backup now")
        self.page.click("text=List changes")
        self.page.click("dialog button.main")
        self.page.click("#changes tr:has-text('put') button")
        self.page.call("selectOption", "[name=scope]", "")
        self.preview("must be empty to restore everything")
        self.preview("Restore everything", "Keys, sites and policies will be replaced with the data from", name="")
        self.assertRegex(shown(self.page, "backup restore", "dialog"), r"--revision \d+$")

    def test_verification_and_the_overview(self) -> None:
        page = self.page
        page.click("text=Verify now")
        page.click("dialog button.main")
        text = page.wait_text("archive at file", selector="dialog [role=status]")
        self.assertEqual(text.count("verified "), 3, text)
        close_dialog(page)
        go(page, "overview", " lag", "restore verified")


if __name__ == "__main__":
    main()
