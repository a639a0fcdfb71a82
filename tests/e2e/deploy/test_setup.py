"""From nothing to three nodes with patronusctl setup: the first founds the cluster, the others join with tokens."""

from __future__ import annotations

import json
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any, Optional
from unittest import mock

from case import Case, main
from certificates import patronusctl, run_ctl
from cluster import ELECTION_TIMEOUT, PASSWORD, binary, clean_environment
from ports import Ports
from processes import end_with_parent
from waiting import DEADLINE_SECONDS, wait_for

OK, ERROR, USAGE, DEGRADED, NO_QUORUM, NOT_ALLOWED, CONFLICT = 0, 1, 2, 3, 4, 5, 6
# As fast as the other tests; everything else is as setup writes it.
ALL_IS_WELL = ("no problems found\n", "all checks passed\n")
PACE = {"PATRONUS_ELECTION_TIMEOUT": ELECTION_TIMEOUT, "PATRONUS_HEARTBEAT_INTERVAL": "100ms", "PATRONUS_DRAIN_GRACE": "0",
        "PATRONUS_BACKUP_TARGETS": "off"}


class Machine:
    """What patronusctl setup makes of an empty machine, in directories of its own."""

    def __init__(self, name: str, root: Path, ports: Ports) -> None:
        self.name = name
        self.root = root / name
        self.root.mkdir()
        self.port = ports.take()
        self.peer_port = ports.take()
        self.process: Optional[subprocess.Popen[bytes]] = None

    def setup(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return run_ctl("setup", "--yes", "--node", self.name, "--host", "127.0.0.1", "--port", str(self.port),
                       "--peer-port", str(self.peer_port), "--config-dir", str(self.root / "etc"),
                       "--data", str(self.root / "data"), "--authority", str(self.root / "authority"), *arguments)

    @property
    def config(self) -> Path:
        return self.root / "etc" / "patronusd.conf"

    def start(self) -> None:
        with (self.root / "log").open("ab") as log:
            self.process = subprocess.Popen([str(binary()), "--config", str(self.config)], env=clean_environment(PACE),
                                            stdout=log, stderr=log, stdin=subprocess.DEVNULL, start_new_session=True,
                                            preexec_fn=end_with_parent)

    def stop(self) -> int:
        assert self.process is not None
        self.process.terminate()
        return self.process.wait(DEADLINE_SECONDS)

    def log(self) -> str:
        path = self.root / "log"
        return path.read_text() if path.exists() else ""


class SetUp(Case):
    def setUp(self) -> None:
        self.root = Path(tempfile.mkdtemp(prefix="patronus-e2e-"))
        self.addCleanup(shutil.rmtree, self.root, ignore_errors=True)
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.machines = [Machine(name, self.root, self.ports) for name in ("a", "b", "c")]
        self.addCleanup(self.end_all)

    def end_all(self) -> None:
        for machine in self.machines:
            if machine.process is not None and machine.process.poll() is None:
                machine.process.kill()
                machine.process.wait()

    def ctl(self, *arguments: str, codes: tuple[int, ...] = (OK,)) -> str:
        """As an administrator at machine a."""
        first = self.machines[0]
        done = run_ctl("--endpoint", f"https://127.0.0.1:{first.port}", "--ca", str(first.root / "etc" / "tls" / "ca.crt"),
                       *arguments, environment={"HOME": str(self.root), "XDG_STATE_HOME": str(self.root / "state"),
                                                "PATRONUS_PASSWORD": PASSWORD})
        self.assertIn(done.returncode, codes, f"{arguments}: {done.stdout}{done.stderr}")
        return done.stdout

    def status(self) -> dict[str, Any]:
        status: dict[str, Any] = json.loads(self.ctl("status", "-o", "json", codes=(OK, DEGRADED)))
        return status

    def found(self) -> None:
        first = self.machines[0]
        done = first.setup()
        self.assertEqual(done.returncode, OK, done.stderr)
        self.assertIn("systemctl enable --now patronusd", done.stdout)
        first.start()
        wait_for("the first node to lead", lambda: '"event":"leader"' in first.log())
        self.ctl("init-admin", "--email", "me@example.org", "--cluster-secret-file",
                 str(first.root / "etc" / "tls" / "cluster-secret"))

    def token(self) -> str:
        made = wait_for("a token", lambda: run_ctl(
            "--endpoint", f"https://127.0.0.1:{self.machines[0].port}", "--ca",
            str(self.machines[0].root / "etc" / "tls" / "ca.crt"), "node", "invite", "-o", "json",
            environment={"HOME": str(self.root), "XDG_STATE_HOME": str(self.root / "state")}).stdout)
        token: str = json.loads(made)["token"]
        return token

    def join(self, machine: Machine) -> None:
        done = machine.setup("--join", self.token())
        self.assertEqual(done.returncode, OK, done.stderr)
        machine.start()
        wait_for(f"{machine.name} to have a vote", lambda: any(
            node["id"] == machine.name and node["voter"] and node["healthy"] for node in self.status()["nodes"]))

    def test_three_machines(self) -> None:
        self.found()
        for machine in self.machines[1:]:
            self.join(machine)
        status = self.status()
        self.assertEqual((status["quorum"], status["failure_tolerance"]), (2, 1))
        self.assertFalse((self.machines[1].root / "authority").exists(), "the root's key is on no other machine")
        for machine in self.machines:
            for secret in ("node.key", "cluster-secret"):
                self.assertEqual((machine.root / "etc" / "tls" / secret).stat().st_mode & 0o777, 0o600)

        second = self.machines[1]
        certificate = second.root / "etc" / "tls" / "node.crt"
        before = certificate.read_bytes()
        for options, is_renewed in (((), False), (("--now",), True)):
            done = run_ctl("node", "renew", "--config", str(second.config), *options)
            self.assertEqual(done.returncode, OK, done.stderr)
            self.assertEqual(certificate.read_bytes() != before, is_renewed)
        wait_for("the node to take it up", lambda: '"event":"certificate"' in second.log())

        # The timer didn't run for a year: nobody connects to the node any more, so another one must sign.
        expired = self.root / "expired"
        made = run_ctl("tls", "issue", "--dir", str(self.machines[0].root / "authority"), "--node", second.name, "--name", "127.0.0.1",
                       "--not-before", "2024-01-01T00:00:00Z", "--not-after", "2025-01-01T00:00:00Z", "--out", str(expired))
        self.assertEqual(made.returncode, OK, made.stderr)
        self.assertEqual(second.stop(), 0)
        for suffix in ("key", "crt"):
            shutil.copy(expired / f"{second.name}.{suffix}", certificate.with_suffix(f".{suffix}"))
        second.start()
        command = wait_for("the doctor to find it", lambda: next(
            (line.strip() for line in self.ctl("doctor", codes=(OK, DEGRADED)).splitlines() if "node renew --now --endpoint" in line), ""))
        done = run_ctl(*shlex.split(command)[1:], "--config", str(second.config))
        self.assertEqual(done.returncode, OK, done.stderr)
        wait_for("all to be well", lambda: self.ctl("doctor", codes=(OK, DEGRADED)).endswith(ALL_IS_WELL))
        self.let_all_certificates_expire()

        # The first node loses its disk: it must join the others, and found no second cluster.
        first = self.machines[0]
        cluster = status["cluster_id"]
        self.assertEqual(first.stop(), 0)
        shutil.rmtree(first.root / "data")
        first.start()
        wait_for("the first node to be back", lambda: run_ctl(
            "--endpoint", f"https://127.0.0.1:{first.port}", "--ca", str(first.root / "etc" / "tls" / "ca.crt"), "status",
            environment={"HOME": str(self.root), "XDG_STATE_HOME": str(self.root / "state")}).returncode == OK)
        self.assertEqual(self.status()["cluster_id"], cluster)
        self.saw("three nodes, and the first one back after it lost its disk")

    def let_all_certificates_expire(self) -> None:
        """While the cluster is off. Then no node reaches another, and none has a leader."""
        for machine in self.machines:
            self.assertEqual(machine.stop(), 0)
        for machine in self.machines:
            out = self.root / f"all-expired-{machine.name}"
            made = run_ctl("tls", "issue", "--dir", str(self.machines[0].root / "authority"), "--node", machine.name, "--name",
                           "127.0.0.1", "--not-before", "2024-01-01", "--not-after", "2025-01-01", "--out", str(out))
            self.assertEqual(made.returncode, OK, made.stderr)
            for suffix in ("key", "crt"):
                shutil.copy(out / f"{machine.name}.{suffix}", machine.root / "etc" / "tls" / f"node.{suffix}")
            machine.start()
        wait_for("the doctor to name the cure", lambda: "node renew --now" in self.ctl("doctor", codes=(NO_QUORUM,)))
        for machine in self.machines:
            wait_for(f"{machine.name} to renew its certificate",
                     lambda machine=machine: run_ctl("node", "renew", "--now", "--config", str(machine.config)).returncode == OK)
        wait_for("all to be well", lambda: self.ctl("doctor", codes=(OK, DEGRADED, NO_QUORUM)).endswith(ALL_IS_WELL))

    def test_a_token_is_for_one_machine_of_this_cluster(self) -> None:
        self.found()
        _, second, third = self.machines
        token = self.token()
        self.assertEqual(second.setup("--join", token).returncode, OK)
        again = third.setup("--join", token)
        self.assertEqual(again.returncode, NOT_ALLOWED)
        self.assertIn("patronusctl node invite", again.stderr)
        self.assertFalse(third.config.exists())
        twice = second.setup("--join", self.token())
        self.assertEqual(twice.returncode, USAGE)
        self.assertIn("already set up", twice.stderr)
        # Somebody who answers in the cluster's place can't have its certificate.
        secret, rest = self.token().split(".", 1)
        pin, endpoint = rest.split("@")
        forged = third.setup("--join", f"{secret}.{'B' if pin[0] == 'A' else 'A'}{pin[1:]}@{endpoint}")
        self.assertEqual(forged.returncode, NOT_ALLOWED)
        self.assertIn("does not belong to the token's cluster", forged.stderr)
        self.assertFalse(third.config.exists())
        third.name = "a"
        taken = third.setup("--join", self.token())
        self.assertEqual(taken.returncode, CONFLICT)
        self.assertIn("choose another name", taken.stderr)
        self.saw(again.stderr.strip())

    def test_a_machine_is_replaced_the_moment_it_has_lost_power(self) -> None:
        """No connection is closed, so the others count it as up until an election timeout has passed."""
        with mock.patch.dict(PACE, {"PATRONUS_ELECTION_TIMEOUT": "3s"}):
            self.found()
            for machine in self.machines[1:]:
                self.join(machine)
        lost = self.machines[2]
        assert lost.process is not None
        token = self.token()
        new = Machine("new", self.root, self.ports)
        new.name = lost.name
        lost.process.send_signal(signal.SIGSTOP)
        done = new.setup("--join", token)
        self.assertEqual(done.returncode, OK, done.stderr)
        self.saw(done.stderr.strip())

    def test_a_token_is_not_lost_with_an_attempt(self) -> None:
        """Its answer could not be written down; and the machine was first set up alone by mistake."""
        self.found()
        second = self.machines[1]
        self.assertEqual(second.setup().returncode, OK)
        second.config.unlink()
        token = self.token()
        obstacle = second.root / "etc" / "tls" / "node.crt"
        obstacle.unlink()
        (obstacle / "inside").mkdir(parents=True)
        self.assertEqual(second.setup("--join", token).returncode, ERROR)
        shutil.rmtree(obstacle)
        done = second.setup("--join", token)
        self.assertEqual(done.returncode, OK, done.stderr)
        second.start()
        wait_for("it to have a vote", lambda: any(node["id"] == "b" and node["voter"] for node in self.status()["nodes"]))
        self.assertEqual(len(self.status()["nodes"]), 2)

        third = self.machines[2]
        (third.root / "data" / "raft").mkdir(parents=True)
        (third.root / "data" / "raft" / "identity").touch()
        refused = third.setup("--join", self.token())
        self.assertEqual(refused.returncode, ERROR)
        self.assertIn("move the directory aside first", refused.stderr)
        self.saw(refused.stderr.strip())

    @unittest.skipUnless(os.geteuid() == 0, "to replace the system's authorities needs root")
    def test_no_authority_of_the_system_stands_in_for_the_cluster(self) -> None:
        self.found()
        first, second = self.machines[:2]
        ours = first.root / "etc" / "tls" / "ca.crt"
        self.assertEqual(second.setup().returncode, OK)
        system = self.root / "system"
        system.mkdir()
        name = subprocess.run(["openssl", "x509", "-noout", "-hash", "-in", str(ours)], capture_output=True, text=True, check=True)
        for file in ("ca-certificates.crt", f"{name.stdout.strip()}.0"):  # Debian has both
            shutil.copy(ours, system / file)

        def ask(*trust: str) -> int:
            script = 'mount --bind "$1" /etc/ssl/certs && shift && exec "$@"'
            return subprocess.run(["unshare", "--mount", "sh", "-c", script, "sh", str(system), str(patronusctl()), "--endpoint",
                                   f"https://127.0.0.1:{first.port}", *trust, "api", "GET", "/health"], capture_output=True,
                                  env=clean_environment({"HOME": str(self.root)}), check=False).returncode

        self.assertEqual(ask(), OK, "the system trusts it")
        self.assertEqual(ask("--ca", str(ours)), OK)
        self.assertNotEqual(ask("--ca", str(second.root / "etc" / "tls" / "ca.crt")), OK)
        self.saw("only what --ca names is trusted")

    def test_provision_makes_what_is_missing(self) -> None:
        """For scripts and containers that start a cluster again and again."""
        authority, out = self.root / "authority", self.root / "tls"

        def provision(nodes: str) -> set[str]:
            done = run_ctl("tls", "provision", "--dir", str(authority), "--out", str(out), "--node", nodes, "--host",
                           "localhost", "--name", "localhost,127.0.0.1", "-o", "json")
            self.assertEqual(done.returncode, OK, done.stderr)
            return {Path(file["path"]).name for file in json.loads(done.stdout)["files"]}

        shared = {"ca.crt", "ca.crl", "cluster-secret"}
        self.assertEqual(provision("n1,n2"), shared | {"ca.key", "node-ca.pem", "n1.key", "n1.crt", "n2.key", "n2.crt",
                                                       "localhost.pem"})
        self.assertEqual({path.name for path in out.iterdir()},
                         shared | {"n1.key", "n1.crt", "n2.key", "n2.crt", "localhost.pem"}, "not the authority's keys")
        self.assertEqual(provision("n1,n2"), set())
        self.assertEqual(provision("n1,n2,n3"), {"n3.key", "n3.crt"})
        self.saw("files are made once")


if __name__ == "__main__":
    main()
