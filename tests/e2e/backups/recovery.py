"""Machines that are set up, lost, and restored from a recovery kit, only with the commands of the manual."""

from __future__ import annotations

import json
import shutil
import signal
import ssl
import subprocess
from typing import Any, Mapping

from archived import Archived
from certificates import patronusctl
from client import Client
from cluster import ADMIN, ELECTION_TIMEOUT, PASSWORD, SIGNS_OF_A_CRASH, binary, clean_environment
from offsite import Program
from waiting import wait_for

PACE = {"PATRONUS_ELECTION_TIMEOUT": ELECTION_TIMEOUT, "PATRONUS_HEARTBEAT_INTERVAL": "100ms", "PATRONUS_DRAIN_GRACE": "0"}
PASSPHRASE = {"PATRONUS_KIT_PASSPHRASE": "a passphrase for tests"}


class Machine:
    """It has a home directory of its own, and no keys for the bucket."""

    def __init__(self, test: Recovering) -> None:
        test.machines.append(self)
        self.test = test
        self.name = f"m{len(test.machines)}"
        self.root = test.home / self.name
        self.root.mkdir()
        self.port, self.peer_port = test.ports.take(), test.ports.take()
        self.tls = self.root / "etc" / "tls"

    def run(self, *arguments: object, code: int = 0, **environment: str) -> subprocess.CompletedProcess[str]:
        settings = {"HOME": str(self.root), "XDG_STATE_HOME": str(self.root / "state"), "PATRONUS_PASSWORD": PASSWORD, **PASSPHRASE}
        if (self.tls / "cluster-secret").exists():
            settings |= {"PATRONUS_ENDPOINTS": f"https://127.0.0.1:{self.port}", "PATRONUS_CA": str(self.tls / "ca.crt"),
                         "PATRONUS_CLUSTER_SECRET_FILE": str(self.tls / "cluster-secret")}
        done = subprocess.run([str(patronusctl()), *map(str, arguments)], env=clean_environment(settings | environment), text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=120, check=False, start_new_session=True)
        self.test.assertEqual(done.returncode, code, f"{arguments}: {done.stdout}{done.stderr}")
        return done

    def json(self, *arguments: object, **environment: str) -> Any:
        return json.loads(self.run(*arguments, "-o", "json", **environment).stdout)

    def setup(self, *arguments: object, code: int = 0, **environment: str) -> subprocess.CompletedProcess[str]:
        return self.run("setup", "--node", self.name, "--address", "127.0.0.1", "--port", self.port, "--peer-port", self.peer_port,
                        "--config-dir", self.root / "etc", "--data", self.root / "data", *arguments, code=code, **environment)

    def client(self, token: str = "") -> Client:
        client = Client(self.port, ssl.create_default_context(cafile=self.tls / "ca.crt"))
        client.token = token or None
        return client

    def start(self) -> None:
        self.node = Program([str(binary()), "--config", str(self.root / "etc" / "patronusd.conf")], PACE,
                            self.test.home / f"{self.name}.log")
        self.test.addCleanup(self.node.kill)
        wait_for(f"{self.name} to be ready", lambda: self.client().ask("GET", "/health/ready").status == 200)

    def restore(self, *arguments: object, **environment: str) -> str:
        done = self.setup("--restore", *arguments, **environment)
        self.start()
        self.run("login", "--email", ADMIN)
        return done.stdout + done.stderr

    def invite(self) -> Machine:
        other = Machine(self.test)
        other.setup("--join", self.json("node", "invite")["token"])
        other.start()
        return other

    def can_log_in(self, email: str, password: str = PASSWORD) -> bool:
        return self.client().post("/api/v1/auth/login", {"email": email, "password": password}).status == 200

    def keys(self) -> list[str]:
        return sorted(one["key"] for one in self.json("state", "list", "shop")["items"])

    def lose(self) -> None:
        self.node.kill()
        self.test.assertEqual([sign for sign in SIGNS_OF_A_CRASH if sign in self.node.log.read_text()], [])
        shutil.rmtree(self.root)


class Recovering(Archived):
    def setUp(self) -> None:
        super().setUp()
        self.machines: list[Machine] = []
        self.kit = self.home / "kit.txt"

    def found(self, target: str, keys: Mapping[str, str]) -> Machine:
        first = Machine(self)
        first.setup()
        first.start()
        first.run("init-admin", "--email", ADMIN)
        self.assertIn("backup kit FILE", first.run("backup", "set", target, **keys).stdout)
        return first

    def checklist(self, machine: Machine) -> str:
        items = json.loads(machine.run("doctor", "--production", "-o", "json", code=3).stdout)["items"]
        return str(next(one["text"] for one in items if one["item"] == "recovery"))

    def switch_secret(self, machines: list[Machine]) -> None:
        secret = machines[0].run("secret", "new").stdout
        for machine in machines:
            with (machine.tls / "cluster-secret").open("a") as file:
                file.write(secret)
            machine.node.process.send_signal(signal.SIGHUP)
        wait_for("all nodes to have it",
                 lambda: all(len(one["secrets"] or []) == 2 for one in machines[0].json("secret", "status")["nodes"]))
        machines[0].run("secret", "switch", code=6)
        machines[0].run("backup", "kit", self.kit)
        machines[0].run("secret", "switch")
        machines[0].run("secret", "retire", "--yes")
        for machine in machines:
            (machine.tls / "cluster-secret").write_text(secret)

    def lose_twice(self, target: str, keys: Mapping[str, str]) -> None:
        first = self.found(target, keys)
        lost = first.json("status")["cluster_id"]
        cluster = [first, first.invite(), first.invite()]
        first.run("state", "put", "shop", "first", "1")
        self.assertIn("no recovery kit", self.checklist(first))
        story = [first.run("backup", "kit", self.kit).stdout]
        self.assertEqual(self.kit.stat().st_mode & 0o777, 0o600)
        self.assertIn("not been tested in a drill", self.checklist(first))
        story.append(first.run("backup", "drill", self.kit).stdout)
        self.assertIn("restored the cluster", self.checklist(first))

        self.switch_secret(cluster)
        first.run("state", "put", "shop", "switched", "1")
        first.run("backup", "now")
        self.assertIn("api POST", Machine(self).run("backup", "drill", self.kit).stderr)
        second = Machine(self)
        self.assertIn("is responding at", second.setup("--restore", self.kit, code=6).stderr)
        authority = (first.tls / "ca.crt").read_text()
        for machine in cluster:
            machine.lose()

        story.append(second.restore(self.kit))
        self.assertEqual(second.keys(), ["first", "switched"])
        self.assertEqual((second.tls / "ca.crt").read_text(), authority, "clients trust it as before")
        cluster = [second, second.invite()]
        second.run("state", "put", "shop", "restored", "1")
        second.run("backup", "now")
        for machine in cluster:
            machine.lose()

        third = Machine(self)
        third.run("backup", "kit", self.kit, "--unpack", third.root / "kit")
        earlier = third.run("backup", "restore", "--from", target, "--cluster", lost, "--data-dir", third.root / "earlier",
                            "--cluster-secret-file", third.root / "kit" / "all-secrets", code=6, **keys)
        self.assertIn("continues this cluster", earlier.stderr)
        story += [earlier.stderr, third.restore(self.kit)]
        self.assertEqual(third.keys(), ["first", "restored", "switched"])
        self.saw("\n".join(story))
