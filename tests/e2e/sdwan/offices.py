"""Sites with real responders behind simulated lines, so that the dashboard has something to show."""

from __future__ import annotations

import json
from pathlib import Path

from cluster import Cluster
from line import Responder

# Name, type of line, and the options of its responder.
OFFICES = (("Zurich", "fiber", "--delay", "2ms"), ("Oslo", "fiber", "--delay", "14ms", "--jitter", "2ms"),
           ("Lisbon", "dsl", "--delay", "28ms", "--jitter", "8ms"), ("Kyoto", "fiber", "--delay", "120ms", "--jitter", "5ms"),
           ("Quito", "lte", "--delay", "95ms", "--jitter", "45ms", "--loss", "15"))


class Offices:
    """Policies lead from the first site to all others."""

    def __init__(self, cluster: Cluster) -> None:
        self._client = client = cluster.nodes[0]
        self.responders: list[Responder] = []
        self.sites: list[str] = []
        self.policies: list[str] = []
        for name, interface, *options in OFFICES:
            made = client.post("/api/v1/sites", {"name": name, "endpoints": []})
            assert made.status == 201, str(made)
            site = made.json()["id"]
            key_file = Path(cluster.directory) / f"{name}.key"
            key_file.write_text(client.ask("GET", f"/api/v1/sites/{site}/probe-key").json()["key"])
            key_file.chmod(0o600)
            responder = Responder(site, key_file, *options)
            self.responders.append(responder)
            endpoints = [{"address": f"127.0.0.1:{responder.port}", "interface_type": interface}]
            changed = client.ask("PUT", f"/api/v1/sites/{site}", json.dumps({"name": name, "endpoints": endpoints}).encode(),
                                 {"Content-Type": "application/json"})
            assert changed.status == 200, str(changed)
            if self.sites:
                policy = {"name": f"Zurich to {name}", "source_site": self.sites[0], "destination_site": site}
                made = client.post("/api/v1/policies", policy)
                assert made.status == 201, str(made)
                self.policies.append(made.json()["id"])
            self.sites.append(site)

    def remove(self) -> None:
        """From the cluster's tables."""
        for address in [f"policies/{one}" for one in self.policies] + [f"sites/{one}" for one in self.sites]:
            gone = self._client.ask("DELETE", f"/api/v1/{address}")
            assert gone.status == 204, str(gone)

    def close(self) -> None:
        for responder in self.responders:
            responder.kill()
