"""The examples of the HTTP API's page work, in their order, against a cluster behind HAProxy."""

from __future__ import annotations

import os
import re
import subprocess

from balanced import BalancedCluster
from case import Case, main
from cluster import ADMIN, PASSWORD, ROOT, clean_environment

PAGE = ROOT / "deploy/docs/reference/http-api.md"
BLOCK = re.compile(r"^```sh\n(.*?)^```$", re.MULTILINE | re.DOTALL)
# The page has an example of each of these.
MEANT = {"412": "no longer current"}
ENDLESS = "/watch"


class ApiExamples(Case):
    def test_all_examples(self) -> None:
        blocks = BLOCK.findall(PAGE.read_text())
        with BalancedCluster(drain_grace="0").start() as cluster:
            assert cluster.authority is not None
            page = "\n".join(f"{block}\necho\n" if ENDLESS not in block else "" for block in blocks)
            for old, new in (("https://127.0.0.1:8440", cluster.balancer.url), (".run/tls/ca.crt", str(cluster.authority.certificate)),
                             ("me@example.org", ADMIN), ("correct horse battery", PASSWORD)):
                self.assertIn(old, page)
                page = page.replace(old, new)
            done = subprocess.run(["bash", "-eo", "pipefail", "-c", page], capture_output=True, text=True, check=False, timeout=120,
                                  env=clean_environment({"PATH": os.environ["PATH"]}), stdin=subprocess.DEVNULL)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            refused = re.findall(r'"status":(\d+),"code":"(\w+)"', done.stdout)
            self.assertEqual({status for status, _ in refused} - MEANT.keys(), set(), done.stdout)
            self.assertEqual(cluster.nodes[0].get("demo", "order").body, b"one coffee")
            self.saw(f"{page.count('ask ')} requests; refused as meant: {refused}")


if __name__ == "__main__":
    main()
