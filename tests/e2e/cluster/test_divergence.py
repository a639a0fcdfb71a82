"""A node whose state differs from the others' is noticed and rebuilt, while no request through HAProxy fails."""

from __future__ import annotations

import subprocess
import time

from balanced import BalancedCluster, Writers
from case import main
from cluster import ROOT, Node
from operators import DEGRADED, Ctl, Operator
from prometheus import metric
from waiting import wait_for

TOOLS = ROOT / "build-dev"  # `make build-helpers` builds them


def state_component(node: Node) -> dict[str, str]:
    return next((one for one in node.ask("GET", "/health/ready").json()["components"] if one["name"] == "state"), {})


def forge(node: Node) -> None:
    """Stops it, and changes a value in its checkpoint, with valid checksums."""
    assert node.terminate() == 0
    subprocess.run([str(TOOLS / "forge-checkpoint"), str(node.data), "true value", "a forgery"], check=True)


class Divergence(Ctl):
    def ctl(self, operator: Operator, *arguments: str) -> subprocess.CompletedProcess[str]:
        return operator.run(*arguments, *operator.flags(), PATRONUS_TOKEN=str(operator.cluster.nodes[0].token))

    def watch_it_heal(self, cluster: BalancedCluster, node: Node) -> str:
        began = time.monotonic()
        with Writers(cluster.balancer, keyed=False) as writers:
            node.start()
            # Its log keeps that, however slowly this test gets to look.
            node.wait_logged(f"the state of node {node} diverges")
            noticed = time.monotonic()
            wait_for("its directory to be kept", (node.data / "aside-1" / "image.mdb").exists)
            wait_for("it to be ready again", node.is_ready)
            healed = time.monotonic()
            cluster.balancer.wait_all_up()
            written = writers.written
            wait_for("more writes", lambda: writers.written > written + 20 or writers.faults)
        self.assertEqual(writers.faults, [])
        self.assertEqual(node.list_all("load"), cluster.others(node)[0].list_all("load"))
        history = self.ok(self.ctl(self.operator(cluster), "history"))
        self.assertIn(f"the state of node {node} diverged from the majority", history)
        self.assertEqual(metric(node, "patronus_state_divergences"), 1, history)
        return (f"noticed {noticed - began:.1f} s after its start, ready again {healed - noticed:.1f} s later; "
                f"{writers.written} writes, none failed")

    def test_a_wrong_apply(self) -> None:
        with BalancedCluster().start() as cluster:
            node = cluster.followers()[0]
            self.assertEqual(node.terminate(), 0)
            (cluster.directory / "mutant").write_text("misapply-puts")
            node.program = TOOLS / "faulty-node"
            node.environment["MUTANT_FILE"] = str(cluster.directory / "mutant")
            self.saw(self.watch_it_heal(cluster, node))

    def test_a_changed_checkpoint_heals_once(self) -> None:
        with BalancedCluster().start() as cluster:
            self.assert_status(cluster.nodes[0].put("app", "key", b"true value"), 201)
            cluster.wait_caught_up()
            node = cluster.followers()[0]
            forge(node)
            seen = self.watch_it_heal(cluster, node)
            self.assertEqual(node.get("app", "key").body, b"true value")

            forge(node)
            node.start()
            wait_for("it to be noticed", lambda: state_component(node).get("code") == "again")
            self.assertFalse(node.is_ready())
            self.assertIn("patronus_state_diverged 1", node.ask("GET", "/metrics").text())
            wait_for("it to refuse clients", lambda: node.get("app", "key").status == 503)
            operator = self.operator(cluster)
            self.assertIn("state differs", self.ok(self.ctl(operator, "status"), DEGRADED))
            doctor = wait_for("the node's report to reach doctor", lambda: (
                f"node reinit {node}" in (output := self.ctl(operator, "doctor").stdout) and output))
            self.assertFalse((node.data / "aside-2").exists())
            self.ok(self.ctl(operator, "node", "reinit", node.name))
            wait_for("the true value", lambda: node.get("app", "key").body == b"true value")
            self.saw(f"{seen}. The second time:\n{doctor}")


if __name__ == "__main__":
    main()
