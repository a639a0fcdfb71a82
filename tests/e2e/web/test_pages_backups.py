"""The Backups page with an archive: three nodes behind HAProxy, so that each request may reach another node."""

from __future__ import annotations

import json
import shlex
import time
from datetime import datetime

from balanced import BalancedCluster
from browser import Browser, Page
from case import Case, main
from pages_data_case import CTL, PAGES_FROM_DISK, accessibility_findings, close_dialog, go, log_in, run_shown, shown
from ports import Ports
from redis_wire import Wire
from waiting import wait_for

MARKUP = "<img src=x>"


class Archive(Case):
    """These tests share one cluster and one page."""

    cluster: BalancedCluster
    page: Page
    redis_port: int

    @classmethod
    def setUpClass(cls) -> None:
        browser = Browser()
        cls.addClassCleanup(browser.__exit__, None, None, None)
        cls.cluster = BalancedCluster()
        ports = Ports()
        cls.addClassCleanup(ports.release)
        cls.redis_port = ports.take()
        cls.cluster.nodes[0].environment["PATRONUS_REDIS_ADDR"] = f"127.0.0.1:{cls.redis_port}"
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

    def confirm(self, name: str) -> str:
        self.page.fill({"confirm": name})
        self.page.click("dialog button.danger")
        text = self.page.wait_text("Restore complete.", selector="dialog")
        close_dialog(self.page)
        return text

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
        self.preview("Keys in shop\t0\t1", "Other namespaces, sites, policies and sessions are not affected")
        self.assertEqual(accessibility_findings(page), [])
        line = shown(page, "backup restore --into-cluster", "dialog")
        self.assertRegex(line, r"--revision \d+ --namespace shop$")
        self.shell(f"{line} --dry-run")
        self.assert_status(client.get("shop", "cart"), 404)
        self.confirm("shop")
        self.assertEqual((client.get("shop", "cart").body, client.get("other", "key").body), (b"full", b"later"))

    def roll_back(self, namespace: str, operation: str, *expected: str) -> None:
        """Previews the first such change with the dialog's defaults."""
        self.shell("patronusctl backup now")
        self.page.click("text=List changes")
        self.page.fill({"namespace": namespace})
        self.page.click("dialog button.main")
        self.page.wait_text(f"Changes to {namespace} since")
        self.page.click(f"#changes tr:has-text('× {operation}') >> nth=-1 >> button")
        self.preview(*expected)

    def test_the_defaults_undo_the_whole_operation_and_name_what_is_lost(self) -> None:
        def connect(token: str) -> Wire:
            wire = Wire(self.redis_port)
            self.addCleanup(wire.close)
            wait_for("the token to be known", lambda: wire.ask(b"AUTH", token.encode()).kind == "+")
            return wire

        jobs = connect(json.loads(self.shell("patronusctl app add jobs --redis -o json"))["token"])
        for line in (b"MSET a 1 b 2", b"SELECT 3", b"RPUSH list 3", b"FLUSHALL"):
            jobs.ask(*line.split())
        self.roll_back("jobs-3", "FLUSHALL", "Keys in jobs\t0\t2", "Keys in jobs-3\t0\t1")
        self.confirm("jobs")
        for line in (b"SELECT 0", b"DEL a", b"SET good 1", b"DEL b"):
            jobs.ask(*line.split())
        self.roll_back("jobs", "DEL", "Keys in jobs\t1\t2", "good in jobs")
        close_dialog(self.page)
        self.roll_back("jobs-3", "RPUSH", "Keys in jobs-3\t1\t0", "--allow-empty")
        close_dialog(self.page)
        self.shell("patronusctl app remove jobs --yes")
        self.roll_back("jobs", "remove application", "Keys in jobs-3\t0\t1", "new token")
        jobs = connect(self.confirm("jobs").split("shown again.")[1].split()[0])
        self.assertEqual(jobs.ask(b"GET", b"good").value, b"1")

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
