"""The configurations that patronusctl render prints for the nodes of a running cluster work with the real HAProxy and Prometheus."""

from __future__ import annotations

import subprocess
import tempfile
from pathlib import Path
from typing import Any

import yaml

from case import Case, main
from certificates import run_ctl
from cluster import ROOT, Cluster, clean_environment
from haproxy import haproxy


class Render(Case):
    def test_for_the_nodes_of_a_cluster(self) -> None:
        with Cluster(tls=True).start() as cluster, tempfile.TemporaryDirectory(prefix="patronus-e2e-") as directory:
            authority, place = cluster.authority, Path(directory)
            assert authority is not None

            def render(*arguments: str) -> str:
                done = run_ctl("render", *arguments, "--endpoint", f"https://{cluster.nodes[0].address}", "--ca",
                               str(authority.certificate), environment={"PATRONUS_TOKEN": cluster.nodes[0].token or ""})
                self.assertEqual(done.returncode, 0, done.stderr)
                return done.stdout

            nodes = place / "patronus.cfg"
            nodes.write_text(render("haproxy"))
            front = {"FRONT_CERT": str(authority.issue_host("localhost")), "FRONT_CA": str(authority.certificate),
                     "FRONT_CRL": str(authority.revoked)}
            done = subprocess.run([haproxy(), "-c", "-f", str(nodes), "-f", str(ROOT / "deploy/haproxy/haproxy.cfg")],
                                  env=clean_environment(front), capture_output=True, text=True, check=False, timeout=30)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            for node in cluster.nodes:
                self.assertIn(f" {node.address}\n", nodes.read_text())

            configuration = place / "prometheus.yml"
            configuration.write_text(render("prometheus", "--haproxy", "10.0.0.5:8404", "--litestream", "10.0.0.1:9190"))
            done = subprocess.run(["promtool", "check", "config", "--syntax-only", str(configuration)], capture_output=True, text=True,
                                  check=False, timeout=30)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            jobs: list[dict[str, Any]] = yaml.safe_load(configuration.read_text())["scrape_configs"]
            shipped = yaml.safe_load((ROOT / "deploy/prometheus/prometheus.yml").read_text())["scrape_configs"]
            self.assertEqual([job["job_name"] for job in jobs], [job["job_name"] for job in shipped], "the rules know these names")
            self.assertEqual(jobs[0]["static_configs"][0]["targets"], [node.address for node in cluster.nodes])
            self.saw("HAProxy and promtool accept them")


if __name__ == "__main__":
    main()
