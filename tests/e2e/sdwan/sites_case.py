"""A cluster on the Internet of site_network.py, and the agents of its sites."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import unittest
from pathlib import Path
from typing import Any

from certificates import patronusctl
from cluster import Cluster, clean_environment
from operators import Ctl
from processes import end_with_parent
from programs import require_program
from site_network import CLUSTER_ADDRESS, Site, hub_and_branches


@unittest.skipUnless(os.geteuid() == 0, "sites out of namespaces need root")
class SitesCase(Ctl):
    has_passed = False
    probe_interval = "250ms"

    def start_sites(self, branches: int, has_tunnels: bool = True) -> list[Site]:
        require_program("nft")
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        sites = self.stack.enter_context(hub_and_branches(branches, has_tunnels))
        self.cluster = Cluster(tls=True, settings={"PATRONUS_PROBE_INTERVAL": self.probe_interval})
        assert self.cluster.authority is not None
        for node in self.cluster.nodes:
            self.cluster.authority.renew(node.name, "--name", CLUSTER_ADDRESS)
            node.environment["PATRONUS_NODE_ADDR"] = f"0.0.0.0:{node.port}"
        self.stack.enter_context(self.cluster.start())
        self.ids: dict[Site, str] = {}
        self.fields: dict[str, dict[str, Any]] = {}  # of sites and policies, by their path
        self.agents: dict[Site, subprocess.Popen[bytes]] = {}
        self.programs: dict[Site, Path] = {}  # where it is not this build's patronusctl
        self.stack.callback(self.end_agents)
        for site in sites:
            self.home(site).mkdir()
        return sites

    def ctl(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        if not hasattr(self, "_operator"):
            self._operator = self.operator(self.cluster)
        return self._operator.run(*self._operator.flags(), *arguments, PATRONUS_TOKEN=str(self.cluster.nodes[0].token))

    def invite(self, *sites: str) -> str:
        addresses = [f"--address=https://{CLUSTER_ADDRESS}:{node.port}" for node in self.cluster.nodes]
        return self.shown(self.ctl("site", "invite", *sites, "-o", "json", *addresses))["invitation"]

    def end_of(self, policy: str, source: Site, end: str = "source") -> str:
        """Such as "applied: routing over the selected path"."""
        said = self.api("GET", f"policies/{policy}/pairs?site={self.ids[source]}")["items"][0][end]
        return f"{said['state']}: {said['text']}"

    def alarms(self) -> list[str]:
        return sorted(alarm["code"] for alarm in self.api("GET", "alarms")["items"])

    def stop_agent(self, site: Site) -> None:
        self.agents[site].kill()
        self.agents[site].wait()

    def end_agents(self) -> None:
        for site, agent in self.agents.items():
            agent.kill()
            agent.wait()
            if not self.has_passed:
                print(f"--- agent of site {site.number}\n{(self.home(site) / 'log').read_text()[-6000:]}")

    def api(self, method: str, path: str, body: Any = None) -> Any:
        answer = self.cluster.running()[0].ask(method, f"/api/v1/{path}", json.dumps(body).encode() if body else None,
                                               {"Content-Type": "application/json"} if body else None)
        return self.assert_status(answer, 200, 201).json()

    def create(self, kind: str, **fields: Any) -> str:
        made: str = self.api("POST", kind, fields)["id"]
        self.fields[f"{kind}/{made}"] = fields
        return made

    def change(self, path: str, **fields: Any) -> None:
        self.fields[path] |= fields
        self.api("PUT", path, self.fields[path])

    def home(self, site: Site) -> Path:
        return self.cluster.directory / f"site{site.number}"

    def command_at(self, site: Site, *arguments: str) -> list[str]:
        program = self.programs.get(site, patronusctl())
        return [*site.router.enter, str(program), "site", *arguments, "--dir", str(self.home(site) / "agent")]

    def run_at(self, site: Site, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command_at(site, *arguments), env=clean_environment({}), capture_output=True, text=True, timeout=60,
                              check=False)

    def join(self, site: Site, invitation: str, *options: str) -> None:
        """The test starts the agent, since these namespaces have no systemd."""
        self.ok(self.run_at(site, "join", invitation, "--site", self.ids[site], *options))
        self.start_agent(site)

    def start_agent(self, site: Site) -> None:
        with (self.home(site) / "log").open("ab") as log:
            self.agents[site] = subprocess.Popen(self.command_at(site, "agent"), cwd=self.home(site), env=clean_environment({}),
                                                 stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=end_with_parent)
