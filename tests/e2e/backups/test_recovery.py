"""Recovery kits, drills, and setup --restore: after two losses, to an earlier time, and after a break-in."""

from __future__ import annotations

import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone
from typing import Callable

from case import main
from cluster import ADMIN
from recovery import Machine, Recovering
from strict_s3 import StrictS3, keys_of
from waiting import wait_for


class Recovery(Recovering):
    def setUp(self) -> None:
        super().setUp()
        self.bucket = StrictS3(self.ports.take())
        self.addCleanup(self.bucket.close)
        # A restore waits for this interval too, to be sure that nobody uploads.
        self.target = self.bucket.target + "&sync-interval=100ms"

    def test_two_losses_with_one_kit(self) -> None:
        self.lose_twice(self.target, keys_of("FULL"))

    def enrol_machines(self, machine: Machine) -> dict[str, Callable[[Machine], bool]]:
        """A site agent and a load balancer. The result tells whether each is admitted."""
        credential = "c" * 43
        site = machine.json("site", "add", "bergen", "--uplink", "127.0.0.1:10,fiber")["id"]
        invitation = machine.json("api", "POST", "/api/v1/site-invitations", "--body", f'{{"sites":["{site}"]}}')["secret"]
        self.assert_status(machine.client().post("/api/v1/site-agent/join", {"credential": credential},
                                                 {"Authorization": f"Join {invitation}"}), 200)
        request = subprocess.run("openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout own.key -subj /CN=x".split(),
                                 cwd=self.home, capture_output=True, text=True, check=True).stdout
        invitation = machine.json("node", "invite", "--kind", "balancer")["token"].split(".")[0]
        enrolment = {"name": "front", "address": "192.0.2.5", "credential": credential, "certificate_request": request}
        self.assert_status(machine.client().post("/api/v1/balancer/enrolment", enrolment, {"Authorization": f"Join {invitation}"}), 200,
                           201)
        report = {"revision": 0, "haproxy_runs": True, "ready_nodes": 1, "holds_address": False}
        return {"agent": lambda at: at.client().post("/api/v1/site-agent/plan", {"wait_seconds": 0},
                                                     {"Authorization": f"Site {site}.{credential}"}).status == 200,
                "balancer": lambda at: at.client().post("/api/v1/balancer/report", report,
                                                        {"Authorization": f"Balancer {credential}"}).status == 200}

    def issue_credentials(self, machine: Machine) -> Callable[[Machine], set[str]]:
        """The result tells which of them work."""
        for email in ("removed@example.org", "disabled@example.org", "changed@example.org"):
            machine.run("user", "add", email)
        enrolled = self.enrol_machines(machine)
        token = machine.json("token", "add", "report")["token"]
        invitation = machine.json("node", "invite")["id"]
        machine.run("site", "add", "oslo", "--uplink", "127.0.0.1:9,fiber")
        probe_key = machine.json("site", "probe-key", "oslo")["key"]
        site_invitation = machine.json("site", "invite", "oslo")["id"]

        def working(at: Machine) -> set[str]:
            checks = {name: at.can_log_in(f"{name}@example.org") for name in ("removed", "disabled", "changed")}
            checks["token"] = at.client(token).ask("GET", "/api/v1/sites").status == 200
            checks["invitation"] = invitation in at.run("node", "invitations").stdout
            checks["probe key"] = at.json("site", "probe-key", "oslo")["key"] == probe_key
            checks["site invitation"] = site_invitation in at.run("site", "invitations").stdout
            checks |= {name: is_admitted(at) for name, is_admitted in enrolled.items()}
            return {name for name, works in checks.items() if works}

        self.assertEqual(len(working(machine)), 9)
        return working

    def test_an_earlier_time_gets_the_later_revocations(self) -> None:
        first = self.found(self.target, keys_of("FULL"))
        working = self.issue_credentials(first)
        first.run("backup", "kit", self.kit, "--no-passphrase")
        first.run("state", "put", "shop", "early", "1")
        first.run("backup", "now")
        at = datetime.now(timezone.utc).isoformat()
        first.run("user", "remove", "removed@example.org", "--yes")
        first.run("user", "disable", "disabled@example.org")
        first.run("user", "password", "changed@example.org", PATRONUS_PASSWORD="a password that nobody has seen")
        first.run("token", "revoke", first.json("token", "list")["items"][0]["id"], "--yes")
        for kind in ("node", "site"):
            for invitation in first.json(kind, "invitations")["items"]:
                first.run(kind, "uninvite", invitation["id"], "--yes")
        first.run("site", "revoke", "bergen", "--yes")
        first.run("balancer", "remove", "front", "--yes")
        first.run("site", "remove", "oslo", "--yes")
        first.run("state", "put", "shop", "late", "1")
        first.run("backup", "now")
        self.assertIn("must join again: oslo",
                      first.run("backup", "restore", "--into-cluster", "--at", at, "--dry-run").stdout)
        secret = shutil.copy(first.tls / "cluster-secret", self.home / "secret")
        lost = first.json("status")["cluster_id"]
        first.lose()

        second = Machine(self)
        listed = second.run("backup", "restore", "--from", self.target, "--at", at, "--data-dir", second.root / "plain",
                            "--cluster-secret-file", secret, **keys_of("READ")).stdout
        told = second.restore(self.kit, "--at", at)
        for words in ("removed@", "disabled@", "changed@", "token report", "node invitation", "site invitation", "site oslo",
                      "agent for site bergen", "load balancer front"):
            self.assertIn(words, told)
            self.assertIn(words, listed)
        self.assertEqual((second.keys(), working(second)), (["early"], set()))
        self.assertTrue(second.can_log_in("changed@example.org", "a password that nobody has seen"))
        second.lose()

        # Only the secret was kept, and the removals were a mistake.
        third = Machine(self)
        kept = third.restore(self.target, "--cluster", lost, "--at", at, "--keep-credentials", "--cluster-secret-file", secret,
                             **keys_of("READ"))
        self.assertIn("NEW certificate authority", kept)
        self.assertEqual(len(working(third)), 9)
        third.invite()
        third.run("backup", "now")
        self.assertIn("--cluster ID", Machine(self).setup("--restore", self.kit, code=6).stderr)
        self.saw(told + listed + kept)

    def test_a_cluster_that_still_uploads_is_not_restored(self) -> None:
        first = self.found(self.target, keys_of("FULL"))
        second = Machine(self)
        with ThreadPoolExecutor() as pool:
            # Without a kit, it knows no address at which it could ask the nodes.
            refusal = pool.submit(second.setup, "--restore", self.target, "--cluster-secret-file", first.tls / "cluster-secret",
                                  code=6, **keys_of("READ"))
            wait_for("a refusal", lambda: first.run("state", "put", "shop", "alive", "1") and refusal.done())
        self.assertIn("is still uploading", refusal.result().stderr)
        self.assertFalse((second.root / "etc" / "patronusd.conf").exists())

    def test_after_a_break_in_no_old_credential_works(self) -> None:
        first = self.found(self.target, keys_of("FULL"))
        working = self.issue_credentials(first)
        first.run("state", "put", "shop", "kept", "1")
        first.run("backup", "kit", self.kit)
        first.run("backup", "now")
        session = first.client().post("/api/v1/auth/login",
                                      {"email": ADMIN, "password": "a password for tests alone"}).json()["access_token"]
        stolen = shutil.copytree(first.tls, self.home / "stolen")
        first.lose()

        second = Machine(self)
        told = second.restore(self.kit, "--new-credentials")
        self.assertIn(f"administrator {ADMIN}", told)
        self.assertIn("backup target", told)
        self.assertEqual(working(second), {"removed", "disabled", "changed"}, "only passwords stay, of which a node has only hashes")
        self.assertEqual(second.client(session).ask("GET", "/api/v1/sites").status, 401)
        for name in ("ca.crt", "node-ca.pem", "cluster-secret"):
            self.assertNotEqual((second.tls / name).read_text(), (stolen / name).read_text())
        second.run("user", "recover", ADMIN, "--cluster-secret-file", stolen / "cluster-secret", code=5)
        self.assertEqual(second.keys(), ["kept"])
        restored = second.json("status")["cluster_id"]
        second.invite()
        self.assertIn("outdated", self.checklist(second))
        second.run("backup", "set", self.target, **keys_of("SECOND"))
        second.run("backup", "kit", self.kit)
        wait_for("a base of the new cluster", lambda: len({name.split("/")[1] for name in self.bucket.names("/bases/")}) == 2)
        second.run("backup", "drill", self.kit)
        second.run("backup", "verify", "--from", self.target, "--cluster", restored,
                   "--cluster-secret-file", stolen / "cluster-secret", code=1, **keys_of("READ"))
        self.saw(told)


if __name__ == "__main__":
    main()
