"""A faulty program is tried on one node, rejected and replaced, and no write is lost."""

from __future__ import annotations

import subprocess

from balanced import BalancedCluster, Writers
from case import main
from cluster import ROOT
from operators import DEGRADED, Ctl
from waiting import wait_for


class Canary(Ctl):
    def trial(self, mutant: str, symptom: str, is_rebuilt: bool = False) -> None:
        with BalancedCluster().start() as cluster:
            operator, canary = self.operator(cluster), cluster.leader()
            others = cluster.others(canary)

            def ctl(*arguments: str) -> subprocess.CompletedProcess[str]:
                return operator.run(*arguments, "--endpoint", cluster.balancer.url, *operator.flags()[-2:],
                                    PATRONUS_TOKEN=str(canary.token))

            with Writers(cluster.balancer) as keyed, Writers(cluster.balancer, keyed=False) as bare:
                self.ok(ctl("upgrade", "hold"))
                self.ok(ctl("node", "weight", canary.name, "5"))
                wait_for("another leader", lambda: cluster.leader() in others)
                (cluster.directory / "mutant").write_text(mutant)
                canary.program = ROOT / "build-dev" / "faulty-node"
                canary.environment["MUTANT_FILE"] = str(cluster.directory / "mutant")
                self.assertEqual(canary.terminate(), 0)
                canary.start()
                wait_for("it to be heard", lambda: canary.is_live() and all(one["healthy"] for one in others[0].status()["nodes"]))
                rejected = self.ok(ctl("upgrade", "check", canary.name, "--for", "10s"), DEGRADED)
                self.assertRegex(rejected, symptom)
                wait_for("HAProxy to take it out", lambda: cluster.balancer.states()[canary.name].startswith("DOWN"))
                faults = len(keyed.faults + bare.faults)
                canary.program = None
                cluster.restart(canary)
                if is_rebuilt:
                    wait_for("its state to be set aside", (canary.data / "aside-1" / "image.mdb").exists)
                    cluster.wait_ready([canary])
                self.ok(ctl("node", "weight", canary.name, "100"))
                cluster.balancer.wait_all_up()
                accepted = self.ok(ctl("upgrade", "check", canary.name, "--for", "5s"))
                self.ok(ctl("upgrade", "finish"))
            self.assertEqual(len(keyed.faults + bare.faults), faults, "requests fail after its rejection")
            for node in cluster.nodes:
                stored = wait_for("the keys", lambda node=node: node.list_all("load"))
                self.assertLessEqual({*keyed.acknowledged, *bare.acknowledged}, stored.keys())
                self.assertEqual(stored, others[0].list_all("load"))
            self.saw(f"{keyed.written + bare.written} writes, none lost; {faults} failed at the canary\n{rejected}{accepted}")

    def test_it_answers_500(self) -> None:
        self.trial("fail-key-requests", r"errors +worse +[1-9]\d* of \d+ requests failed")

    def test_it_applies_entries_wrongly(self) -> None:
        self.trial("misapply-puts", r"state +worse", is_rebuilt=True)


if __name__ == "__main__":
    main()
