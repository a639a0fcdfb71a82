"""A node as a service of systemd: what it tells the service manager, and the reload on SIGHUP."""

from __future__ import annotations

import json
import signal

from case import Case, main
from cluster import Cluster, Node
from notifications import ServiceManager
from waiting import wait_for

WATCHDOG_US = 400_000


def complaints(node: Node) -> list[str]:
    return [line for line in node.log_lines() if "keeping the previous certificate" in line]


class Service(Case):
    def test_life(self) -> None:
        """The first node of three has started although it can't be ready without the others."""
        with Cluster(size=3) as cluster:
            manager = ServiceManager(cluster.directory)
            self.addCleanup(manager.close)
            first, *others = cluster.nodes
            first.environment |= manager.environment(WATCHDOG_US)
            first.start()
            manager.wait_for(READY="1")
            waits = manager.wait_for(READY="1", STATUS="not ready: ").values["STATUS"]
            self.assertIn("requires all 3 nodes", waits)
            for _ in range(3):
                manager.wait_for(WATCHDOG="1")
            for node in others:
                node.start()
            ready = manager.wait_for(READY="1", STATUS="ready, ").values["STATUS"]
            self.assertEqual(first.terminate(), 0)
            stopping = manager.wait_for(STOPPING="1", STATUS="draining").values
            self.assertGreater(int(stopping["EXTEND_TIMEOUT_USEC"]), 15_000_000)
            self.saw(f"'{waits}', then '{ready}'")

    def test_reload(self) -> None:
        with Cluster(size=1, tls=True) as cluster:
            manager = ServiceManager(cluster.directory)
            self.addCleanup(manager.close)
            node, authority = cluster.nodes[0], cluster.authority
            assert authority is not None
            node.environment |= manager.environment(WATCHDOG_US)
            node.start()
            manager.wait_for(READY="1", STATUS="ready, leader")

            certificate = authority.certificate_of(node.name)
            intact = certificate.read_bytes()
            certificate.write_text("damaged\n")
            # By itself the node says once what is wrong: for HTTPS, and for peers.
            wait_for("complaints", lambda: len(complaints(node)) == 2)
            manager.drop_pending()
            node.signal(signal.SIGHUP)
            begun = manager.wait_for(RELOADING="1").values
            self.assertGreater(int(begun["MONOTONIC_USEC"]), 0)
            manager.wait_for(READY="1")
            wait_for("the same complaints again", lambda: len(complaints(node)) == 4)
            self.assertTrue(node.is_ready(), "it goes on with the certificate that it had")

            certificate.write_bytes(intact)
            node.signal(signal.SIGHUP)
            manager.wait_for(RELOADING="1")
            manager.wait_for(READY="1")
            self.assertTrue(node.is_ready())
            self.saw(json.loads(complaints(node)[-1])["message"])

    def test_rebuild(self) -> None:
        """A node that begins with an empty disk executes itself again: systemd sees one process all the time, and expects
        no heartbeats while it starts."""
        with Cluster(size=3) as cluster:
            manager = ServiceManager(cluster.directory)
            self.addCleanup(manager.close)
            cluster.start()
            node = cluster.followers()[0]
            self.assertEqual(node.terminate(), 0)
            node.environment |= manager.environment(WATCHDOG_US)
            node.start()
            before = manager.wait_for(READY="1", STATUS="ready, following")
            self.assert_status(cluster.leader().post(f"/api/v1/admin/reinit/{node.name}"), 202)
            manager.wait_for(WATCHDOG_USEC="0", STATUS="restarting with an empty data directory")
            manager.wait_for(STATUS="starting")
            manager.wait_for(READY="1", WATCHDOG_USEC=str(WATCHDOG_US))
            after = manager.wait_for(READY="1", STATUS="ready, following")
            manager.wait_for(WATCHDOG="1")
            self.assertEqual(before.pid, after.pid)
            self.saw(f"process {after.pid} before and after")


if __name__ == "__main__":
    main()
