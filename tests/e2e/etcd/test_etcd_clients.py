"""Real clients of etcd's gRPC API: etcdctl's load, and npm's etcd3."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path

from case import Case, main
from etcd_cluster import GrpcCluster
from offsite import installed


class RealClients(Case):
    def setUp(self) -> None:
        self.cluster = GrpcCluster()
        self.enterContext(self.cluster.start())
        self.token = self.cluster.add_token("app")
        self.etcdctl = self.cluster.etcdctl(self.token)

    def test_check_perf(self) -> None:
        """Its verdict depends on the machine's speed, so only its errors count."""
        done = self.etcdctl.run("check", "perf")
        lines = re.findall(r"(?:PASS|FAIL): .*", done.stdout)
        self.assertTrue(any("Throughput" in line for line in lines), done)
        self.assertNotIn("errors", done.stdout)
        self.assertEqual(self.etcdctl("get", "--prefix", "--keys-only", "/"), "")
        self.saw("; ".join(lines))

    def test_etcd3_of_npm(self) -> None:
        done = subprocess.run(["node", str(Path(__file__).with_name("etcd_app.js")), str(installed("clients")),
                               f"https://localhost:{self.cluster.etcd_port}", str(self.cluster.ca),
                               self.token["certificate"], self.token["key"]],
                              capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(json.loads(done.stdout), {"counter": 20, "steps": [1], "succeeded": True, "second": "refused", "leader": "me",
                                                   "keys": ["counter", "done"]})
        self.saw("20 competing transactions, a watch, a lease, a lock and an election")


if __name__ == "__main__":
    main()
