"""The operator's verbs for invitations and load balancers, against a real node. The test plays the load balancer's agent."""

from __future__ import annotations

import base64
import hashlib
import http.client
import json
import os
import shutil
import ssl
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from balanced import BalancedCluster
from case import Case, main
from certificates import run_ctl
from cluster import PASSWORD
from confirmation import UNCONFIRMED
from ports import Ports
from test_setup import CONFLICT, DEGRADED, ERROR, NO_QUORUM, OK, USAGE, Machine
from waiting import DEADLINE_SECONDS, wait_for

HOST = "dashboard.example.org"


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class BalancerVerbs(Case):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp(prefix="patronus-e2e-"))
        self.addCleanup(shutil.rmtree, self.root, ignore_errors=True)
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.node = Machine("a", self.root, self.ports)
        self.assertEqual(self.node.setup().returncode, OK)
        self.node.start()
        self.addCleanup(self.node.stop)
        self.tls = self.node.root / "etc" / "tls"
        wait_for("the node to lead", lambda: '"event":"leader"' in self.node.log())
        self.ctl("init-admin", "--email", "me@example.org", PATRONUS_CLUSTER_SECRET=(self.tls / "cluster-secret").read_text())
        self.invitation = json.loads(wait_for("an invitation", lambda: self.ctl(
            "node", "invite", "--kind", "Balancer", "--count", "2", "--expires", "2d", "-o", "json", codes=(OK, CONFLICT)).stdout))
        self.credential = base64url(os.urandom(32))

    def ctl(self, *arguments, codes=(OK,), **variables):
        done = run_ctl("--endpoint", f"https://127.0.0.1:{self.node.port}", "--ca", str(self.tls / "ca.crt"), *arguments,
                       environment={"HOME": str(self.root), "XDG_STATE_HOME": str(self.root / "state"), "PATRONUS_PASSWORD": PASSWORD,
                                    **variables})
        self.assertIn(done.returncode, codes, f"{arguments}: {done.stdout}{done.stderr}")
        return done

    def openssl(self, line, data=None):
        return subprocess.run(["openssl", *line.split()], cwd=self.root, input=data, capture_output=True, check=True).stdout

    def post(self, path, body=None, authorization=None):
        connection = http.client.HTTPSConnection("127.0.0.1", self.node.port, timeout=DEADLINE_SECONDS,
                                                 context=ssl.create_default_context(cafile=self.tls / "ca.crt"))
        self.addCleanup(connection.close)
        connection.request("POST", "/api/v1/" + path, None if body is None else json.dumps(body), {
            "Content-Type": "application/json", "Authorization": authorization or "Balancer " + self.credential})
        return json.loads(connection.getresponse().read() or "{}")

    def enrol(self):
        request = self.openssl("req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout own.key -subj /CN=x").decode()
        return self.post("balancer/enrolment", {"name": "front", "address": "10.0.0.5", "credential": self.credential,
                                                "certificate_request": request}, "Join " + self.invitation["token"].split(".")[0])

    def report(self, fingerprint="own", haproxy_runs=True):
        shown = {"fingerprint": fingerprint, "issuer": "CN=test", "not_before": "2020-01-01T00:00:00Z", "not_after": "2090-01-01T00:00:00Z"}
        return self.post("balancer/report", {"revision": 0, "haproxy_runs": haproxy_runs, "ready_nodes": 1, "holds_address": True,
                                             "certificate": shown})

    def make_certificate(self, name):
        self.openssl(f"req -x509 -newkey rsa:2048 -nodes -days 90 -keyout {name}.key -out {name}.crt -subj /CN={name} "
                     f"-addext subjectAltName=DNS:{name}")
        return str(self.root / f"{name}.crt"), str(self.root / f"{name}.key")

    def findings(self):
        found = json.loads(self.ctl("doctor", "-o", "json", codes=(OK, DEGRADED, NO_QUORUM)).stdout)["findings"]
        return {one["code"] for one in found}

    def test_invitations_and_the_life_of_a_load_balancer(self):
        self.assertIn("expected a duration from 1s to 7d", self.ctl("node", "invite", "--expires", "8d", codes=(USAGE,)).stderr)
        self.ctl("balancer", "set", "--host", f"https://{HOST.upper()}/", "--name", "a.example.org", "--virtual-address", "10.0.0.100/24")
        self.ctl("balancer", "set", "--name", "b.example.org")
        self.ctl("balancer", "unset", "--name", "a.example.org", "--yes")
        names = self.openssl("x509 -noout -ext subjectAltName", self.enrol()["certificate"].encode()).decode()
        self.assertIn(f"DNS:{HOST}, DNS:b.example.org, IP Address:10.0.0.100, IP Address:10.0.0.5", names)
        self.assertRegex(self.ctl("node", "invitations").stdout, self.invitation["id"] + r" +balancer +1 of 2 +front")
        self.assertNotIn(self.invitation["token"], self.ctl("node", "uninvite", self.invitation["token"], codes=(USAGE,)).stderr)
        self.ctl("node", "uninvite", self.invitation["id"], UNCONFIRMED, codes=(USAGE,))
        self.ctl("node", "uninvite", self.invitation["id"], "--yes")
        self.assertEqual(self.enrol()["code"], "invalid_join_token")
        self.assertIn(f"https://{HOST}/", self.ctl("user", "invite", "new@example.org").stdout)

        self.report()
        self.assertRegex(self.ctl("balancer", "list").stdout, r"front +10\.0\.0\.5 +- +up +no +1 +yes")
        self.assertIn("one_balancer", self.findings())
        self.report(haproxy_runs=False)
        self.assertLessEqual({"no_balancer", "balancer_without_haproxy"}, self.findings())
        self.ctl("balancer", "remove", "front", "--dry-run")
        self.ctl("balancer", "remove", "front", UNCONFIRMED, codes=(USAGE,))
        self.assertIn("nodes", self.report())
        self.ctl("balancer", "remove", "front", "--yes")
        self.assertEqual(self.report()["code"], "balancer_removed")
        self.assertNotIn("no_balancer", self.findings())

    def test_a_certificate_from_files(self):
        self.enrol()
        self.ctl("balancer", "set", "--host", HOST)
        chain, key = self.make_certificate(HOST)
        other_chain, other_key = self.make_certificate("other.example.org")
        self.assertIn("does not match any certificate", self.ctl("balancer", "certificate", "set", chain, other_key, codes=(ERROR,)).stderr)
        self.assertIn(f"does not cover {HOST}", self.ctl("balancer", "certificate", "set", other_chain, other_key, codes=(ERROR,)).stderr)
        self.report()
        swapped = self.ctl("balancer", "certificate", "set", key, chain, "--wait", "1ms", codes=(DEGRADED,))
        self.assertIn("waiting for front", swapped.stderr)
        fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(Path(chain).read_text())).hexdigest()
        self.assertEqual(self.report(fingerprint)["shared_certificate"], fingerprint)
        self.assertEqual(self.post("balancer/shared-certificate")["key"], Path(key).read_text())
        self.assertRegex(self.ctl("balancer", "certificate", "show").stdout, r"served by +front")
        self.ctl("balancer", "certificate", "unset", codes=(USAGE,))
        self.ctl("balancer", "certificate", "unset", "--yes")
        self.assertNotIn("shared_certificate", self.report())

    def test_acme_waits_for_the_error_or_the_certificate(self):
        self.enrol()
        # Only agents connect to the directory, and there is none.
        acme = ("balancer", "certificate", "acme", "--email", "me@example.org", "--directory", f"https://127.0.0.1:{self.ports.take()}/dir")
        self.assertIn("--agree-terms", self.ctl(*acme, "--yes", codes=(USAGE,)).stderr)
        self.assertIn("balancer set --host", self.ctl(*acme, "--agree-terms", codes=(CONFLICT,)).stderr)
        self.ctl("balancer", "set", "--host", HOST)

        def finish(**result):
            wait_for("a certificate to be due", lambda: self.report().get("acme_due"))
            task = self.post("balancer/acme-lock")
            self.post("balancer/acme-result", {"order": task["order"], **result})
            return task

        with ThreadPoolExecutor() as pool:
            failing = pool.submit(self.ctl, *acme, "--agree-terms", codes=(ERROR,))
            task = finish(error="port 80 is closed")
            self.assertIn("port 80 is closed", failing.result().stderr)
            self.assertIn("acme_fails", self.findings())
            chain, key = self.make_certificate(HOST)
            succeeding = pool.submit(self.ctl, "balancer", "certificate", "acme", "--renew")
            finish(chain=Path(chain).read_text(), key=Path(key).read_text())
            self.report(self.report()["shared_certificate"])
            self.assertRegex(succeeding.result().stdout, r"served by +front")

        # RFC 7638. The last 64 bytes of the public key are its two coordinates.
        point = self.openssl("pkey -pubout -outform DER", task["account_key"].encode())[-64:]
        jwk = json.dumps({"crv": "P-256", "kty": "EC", "x": base64url(point[:32]), "y": base64url(point[32:])}, separators=(",", ":"))
        self.assertEqual(self.report()["acme_thumbprint"], base64url(hashlib.sha256(jwk.encode()).digest()))


class WithoutAnAgent(Case):
    def test_haproxy_is_known_by_its_health_checks(self):
        with BalancedCluster().start() as cluster:
            node = cluster.nodes[0]
            listed = node.ask("GET", "/api/v1/cluster/balancers").json()["items"]
            self.assertEqual([(one["enrolled"], one["checks"]) for one in listed], [(False, True)])
            codes = {one["code"] for one in node.ask("GET", "/api/v1/cluster/findings").json()["findings"]}
            self.assertNotIn("one_balancer", codes, "it shares the machine with the nodes")


if __name__ == "__main__":
    main()
