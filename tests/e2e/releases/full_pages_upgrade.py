"""The dashboard's pages work with a node of the previous release."""

from __future__ import annotations

from browser import Browser
from case import Case, main
from cluster import Cluster
from pages_data_case import PAGES_FROM_DISK, go, log_in
from releases import LATEST, programs_of
from waiting import wait_for

LOAD_PAGES = """import(document.querySelector('script').src.replace('start.js', 'on_demand.js')).then(({ on_demand }) =>
    ['keys', 'locks', 'access', 'backups', 'settings', 'nodes', 'history', 'notifications']
    .every(name => on_demand(name, '').title() !== ''))"""


class Data(Case):
    def test_the_pages_work_with_a_node_of_the_release(self) -> None:
        with Cluster(1, tls=True, settings=PAGES_FROM_DISK) as new, Cluster(1, tls=True) as old, Browser() as browser:
            node = old.nodes[0]
            node.program = programs_of(LATEST) / "patronusd"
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
            go(page, "state/demo", "big/")
            go(page, "locks", "nightly")
            go(page, "access", "old\tviewer")
            go(page, "backups", "No snapshots")
            go(page, "settings", "election_timeout")
            go(page, "history", "n1 became leader", "created")
            go(page, "notifications", "Add")
            go(page, "nodes/n1", "Components")
            # A page that the browser doesn't have yet comes with the whole dashboard of the node's release.
            page.run("document.documentElement.id = 'first'; location.hash = '#/sites'")
            page.call("waitForSelector", "html:not(#first)")
            page.wait_text("Log out", "Add site")
            self.assertEqual(page.faults(), [])


if __name__ == "__main__":
    main()
