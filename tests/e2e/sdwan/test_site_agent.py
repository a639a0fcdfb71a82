"""The agents of two sites on loopback: they join, answer probes, follow changes, outlive nodes, and are revoked."""

from __future__ import annotations

import json
import socket
import subprocess
from pathlib import Path
from typing import Any

from case import main
from certificates import patronusctl
from cluster import Cluster, clean_environment
from confirmation import UNCONFIRMED
from load import Writers
from operators import CONFLICT, NOT_ALLOWED, OK, USAGE, Ctl
from ports import Ports
from processes import end_with_parent
from waiting import wait_for


class Agent:
    """patronusctl site agent, with its log in a file."""

    def __init__(self, directory: Path) -> None:
        self._log = directory.with_suffix(".log")
        with self._log.open("w") as log:
            self.process = subprocess.Popen([str(patronusctl()), "site", "agent", "--dir", str(directory)], stderr=log,
                                            env=clean_environment({}), preexec_fn=end_with_parent)

    def log(self) -> str:
        return self._log.read_text()

    def wait_logged(self, text: str) -> None:
        wait_for(f"the agent to log '{text}'", lambda: text in self.log())

    def stop(self) -> int:
        self.process.terminate()
        return self.process.wait(timeout=30)


class SiteAgents(Ctl):
    def setUp(self) -> None:
        self.cluster = self.enterContext(Cluster(tls=True, settings={"PATRONUS_PROBE_INTERVAL": "50ms"}).start())
        self.person = self.operator(self.cluster)
        self.ports = Ports()
        self.addCleanup(self.ports.release)

    def admin(self, *arguments: str) -> Any:
        done = self.person.run(*arguments, "--yes", "-o", "json", *self.person.flags(), PATRONUS_TOKEN=str(self.cluster.nodes[0].token))
        return json.loads(self.ok(done) or "null")

    def join(self, directory: str, *arguments: str, stdin: bytes = b"") -> subprocess.CompletedProcess[str]:
        return self.person.run("site", "join", *arguments, "--dir", str(self.person.home / directory), stdin=stdin)

    def start(self, directory: str) -> Agent:
        agent = Agent(self.person.home / directory)
        self.addCleanup(agent.stop)
        return agent

    def add_site(self, name: str, line: str) -> str:
        site = {"name": name, "endpoints": [{"address": line, "interface_type": "fiber"}]}
        return str(self.assert_status(self.cluster.nodes[0].post("/api/v1/sites", site), 201).json()["id"])

    def wait_active(self, site: str) -> None:
        wait_for(f"{site} to be active", lambda: self.admin("site", "show", site)["status"] == "active")

    def test_the_authority_is_replaced(self) -> None:
        assert self.cluster.authority is not None
        directory, old = self.cluster.authority.directory, self.cluster.authority.certificate.read_text()
        self.add_site("Bern", f"127.0.0.1:{self.ports.take()}")
        self.ok(self.join("bern", self.admin("site", "invite", "Bern")["invitation"]))

        def replace(*flags: str) -> subprocess.CompletedProcess[str]:
            return self.person.run("tls", "replace", "--dir", str(directory), *flags, *self.person.flags(),
                                   PATRONUS_TOKEN=str(self.cluster.nodes[0].token))

        self.assertIn("site Bern", replace("--wait", "0s").stderr, "its agent isn't running")
        bern = self.start("bern")
        self.assertEqual(replace().returncode, USAGE, "the clients must be ready first")
        for node in self.cluster.nodes:
            node.context.load_verify_locations(directory / "next/both.crt")
        with Writers(self.cluster, pause=0.02) as writers:
            self.ok(replace("--yes"))
            self.assertEqual({one.attempts for one in writers.finish()}, {1})
        self.assertNotIn("can't reach", bern.log())

        # Nothing of the old CA is left, and everything works without it.
        self.assertEqual(bern.stop(), OK)
        for node in self.cluster.nodes:
            node.kill()
            node.context = self.cluster.authority.client_context()
        for node in self.cluster.nodes:
            node.start()
        self.cluster.wait_ready()
        self.start("bern").wait_logged("connected to the cluster")
        for file in (directory / "ca.crt", self.person.home / "bern/ca.crt"):
            wait_for(f"{file} to lack the old CA", lambda file=file: old.splitlines()[1] not in file.read_text())

    def test_agents_join_follow_the_cluster_and_are_revoked(self) -> None:
        bern_line, oslo_line, new_line = (f"127.0.0.{host}:{self.ports.take()}" for host in (1, 2, 3))
        self.add_site("Bern", bern_line)
        oslo_id = self.add_site("Oslo", oslo_line)
        self.admin("policy", "add", "voice", "--source", "Bern", "--destination", "Oslo")
        invitation = self.admin("site", "invite", "--all")["invitation"]

        # This machine has Bern's address.
        self.assertIn("Bern", self.ok(self.join("bern", invitation)))
        self.assertIn("Bern", self.ok(self.join("bern", invitation)))
        self.assertIn("Oslo", self.ok(self.join("oslo", "-", "--site", "Oslo", stdin=f" {invitation}\r\n".encode())))
        self.ok(self.join("second", invitation, "--site", "Oslo"), CONFLICT)
        bern, oslo = self.start("bern"), self.start("oslo")
        self.wait_active("Bern")
        self.wait_active("Oslo")
        bern.wait_logged(f"policy voice to Oslo uses {bern_line} > {oslo_line}")
        for path in [self.person.home / "bern", *(self.person.home / "bern").iterdir()]:
            self.assertEqual(path.stat().st_mode & 0o077, 0, path)

        # Another endpoint, whose port is in use at first, and another key.
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as other:
            other.bind(("127.0.0.3", int(new_line.split(":")[1])))
            site = {"name": "Oslo", "key_generation": 2, "endpoints": [{"address": new_line, "interface_type": "lte"}]}
            self.assert_status(self.cluster.nodes[0].ask("PUT", f"/api/v1/sites/{oslo_id}", json.dumps(site).encode(),
                                                         {"Content-Type": "application/json"}), 200)
            oslo.wait_logged("is in use")
        self.wait_active("Oslo")
        bern.wait_logged(f"uses {bern_line} > {new_line}")

        # The revocation reaches Oslo also without the node that it has polled.
        next(node for node in self.cluster.nodes if node.address in oslo.log()).kill()
        self.cluster.leader()
        self.ok(self.person.run("site", "revoke", "Oslo", UNCONFIRMED, *self.person.flags(self.cluster.running()),
                                PATRONUS_TOKEN=str(self.cluster.nodes[0].token)), USAGE)
        self.admin("site", "revoke", "Oslo")
        self.assertEqual(oslo.process.wait(timeout=60), NOT_ALLOWED, oslo.log())
        self.assertIn("no longer accepts this agent", oslo.log())
        self.ok(self.join("oslo", invitation, "--site", "Oslo"), CONFLICT)
        self.ok(self.person.run("site", "leave", "--dir", str(self.person.home / "oslo")))
        self.assertEqual(list((self.person.home / "oslo").iterdir()), [])

        # Without the cluster, an agent begins with its last plan.
        self.assertEqual(bern.stop(), OK)
        for node in self.cluster.running():
            node.kill()
        bern = self.start("bern")
        bern.wait_logged(f"is listening for probes on {bern_line}")
        bern.wait_logged(f"uses {bern_line} > {new_line}")
        bern.wait_logged("can't reach the cluster")


if __name__ == "__main__":
    main()
