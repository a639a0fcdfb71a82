"""The dashboard's pages work with a node of the release that speaks only cluster version 1."""

from __future__ import annotations

import os
import shutil
import tempfile
from pathlib import Path

from browser import Browser
from case import Case, main
from cluster import ROOT, Cluster
from pages_data_case import PAGES_FROM_DISK, go, log_in, why_not
from pages_network_case import NetworkCase
from releases import programs_of
from waiting import wait_for

RELEASE = "20a673b"
UPGRADE = "This feature requires cluster version 2. Finish upgrading all nodes."
LOAD_PAGES = """import(document.querySelector('script').src.replace('start.js', 'on_demand.js')).then(({ on_demand }) =>
    ['keys', 'locks', 'access', 'backups', 'settings', 'nodes', 'history', 'notifications']
    .every(name => on_demand(name, '').title() !== ''))"""


class Data(Case):
    def test_the_pages_work_with_a_node_of_the_release(self) -> None:
        with Cluster(1, tls=True, settings=PAGES_FROM_DISK) as new, Cluster(1, tls=True) as old, Browser() as browser:
            node = old.nodes[0]
            node.program = programs_of(RELEASE) / "patronusd"
            # The browser gets the pages from the new program, and then the old one answers at the same address.
            new.start()
            page = browser.open(f"https://{new.nodes[0].address}/#/state")
            page.wait_text("Log in")
            wait_for("the pages to be loaded", lambda: page.run(LOAD_PAGES))
            new.nodes[0].terminate()
            node.environment["PATRONUS_NODE_ADDR"] = new.nodes[0].address
            node.move(new.nodes[0].port, node.peer_port)
            old.start()
            keys = [{"op": "put", "key": key, "value": "y"} for key in ["z", *(f"big/{number}" for number in range(250))]]
            for at in range(0, len(keys), 100):
                self.assert_status(node.batch("demo", {"then": keys[at:at + 100]}), 200)
            self.assert_status(node.post("/api/v1/locks/locks/nightly", {"ttl_seconds": 600}), 200)
            self.assert_status(node.post("/api/v1/tokens", {"name": "old", "role": "viewer"}), 201)
            log_in(page).wait_text("demo", "251")
            go(page, "state/demo", "big/0\tstring")
            page.click("main button:text-is('Next')")
            page.wait_text("z\tstring\t\t–\ty", selector="main")
            go(page, "locks", "locks/nightly", "upgraded nodes")
            go(page, "access", "old\tviewer\tall\tunknown")
            go(page, "backups", "No snapshots")
            go(page, "settings", "Cluster settings are not available yet")
            go(page, "history", "Events will be recorded once all nodes are upgraded", "n1 became leader", "created a token")
            go(page, "notifications", "Notifications are not available yet")
            go(page, "nodes", "Load balancers will be listed here after the nodes are upgraded.")
            go(page, "nodes/n1", "Components")
            self.assertIn("cluster version 2", why_not(page, "Weight"))
            # A page that the browser doesn't have yet comes with the whole dashboard of the node's release.
            page.run("document.documentElement.id = 'first'; location.hash = '#/sites'")
            page.call("waitForSelector", "html:not(#first)")
            page.wait_text("Log out", "Add site")
            self.assertEqual(page.faults(), [])


class Network(NetworkCase):
    """The pages talk to a node that has no alarms, switches, tags, imports or chart library."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.program = programs_of(RELEASE) / "patronusd"
        cls.pages = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="patronus-pages-")))
        for source in (ROOT / "io/services/web/pages").rglob("*.*"):
            shutil.copy(source, cls.pages)
        # The map's library is not among the sources, and the release doesn't have it.
        with Cluster(1, settings=cls.settings()).start() as new:
            library = new.nodes[0].ask("GET", "/assets/dev/d3_geo.js")
        assert library.status == 200, str(library)
        (cls.pages / "d3_geo.js").write_bytes(library.body)
        super().setUpClass()

    @classmethod
    def settings(cls) -> dict[str, str]:
        return {"PATRONUS_WEB_DIR": os.fspath(cls.pages)}

    def test_pages_work_and_buttons_say_what_needs_the_upgrade(self) -> None:
        page = self.page
        go(page, "sites", "Zurich")
        self.assertEqual([why_not(page, "Import"), why_not(page, "Export")], [UPGRADE, UPGRADE])
        go(page, f"sites/{self.lisbon}", "Payments")
        self.assertEqual(why_not(page, "Maintenance"), UPGRADE)
        page.click("main button:text-is('Edit')")
        page.wait_text(UPGRADE, selector="dialog")
        page.fill({"name": "Porto"})
        page.click("dialog button.main")
        page.wait_text("Porto", selector="h1")
        go(page, "map", "Zurich", "Porto")
        go(page, f"policies/{self.policy}", "This data will be recorded once all nodes are upgraded.", "Failed to load the chart library")
        self.cut_line("dsl")
        self.assertNotIn("No action needed.", go(page, "overview", "1 site has an uplink down"))


if __name__ == "__main__":
    main()
