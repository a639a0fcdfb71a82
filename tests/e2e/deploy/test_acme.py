"""A load balancer gets certificates from a strict Pebble that requires external account binding and refuses some nonces: beside a dead
name, and by DNS-01. The variable LEGO names another lego than Debian's."""

from __future__ import annotations

import base64
import json
import os
import shutil
import socket
import subprocess
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from case import Case, main
from machines import OUTSIDE, Machines
from manual import Manual
from offsite import S3
from operators import DEGRADED, ERROR
from outside import Outside
from package import package

NODE, HOST, WIKI = "dashboard1", "dashboard.example.org", "wiki.example.org"
BINDING = ("kid-1", base64.urlsafe_b64encode(bytes(range(200, 248))).decode())
ACME = "patronusctl balancer certificate acme"
DNS_PORT, DNS_PASSWORD = 15003, "pass word"


@unittest.skipUnless(os.geteuid() == 0, "machines out of namespaces need root")
class Acme(Case):
    def test_binding_a_dead_name_and_dns(self) -> None:
        S3.install()
        with Machines([NODE]) as machines, Outside(machines.directory) as self.outside:
            self.outside.start(BINDING)
            self.machine, self.manual = machines[NODE], Manual(machines)
            self.outside.make_trusted(self.machine)
            for name in (HOST, WIKI):
                self.outside.lead(name, self.machine.address)
            shutil.copy(package(), self.machine.directory / "root")
            self.sh("apt-get install -y haproxy keepalived lego nftables ./patronus_*.deb")
            if "LEGO" in os.environ:
                shutil.copy(os.environ["LEGO"], self.machine.directory / "root/lego")
                self.sh("cp lego /usr/bin")
            self.sh(f"patronusctl setup --yes --balancer --host {HOST}; patronusctl init-admin --email me@example.org")
            for step in (self.binding, self.dead_name, self.dns):
                step()
                print(f"  {step.__name__}: done [{self.elapsed():.1f} s]", flush=True)
            self.saw(self.sh("lego --version").strip())

    def sh(self, script: str) -> str:
        return self.manual.sh(NODE, script)

    def fails(self, command: str, code: int, reason: str) -> None:
        self.check_failure(self.machine.sh(command), code, reason)

    def check_failure(self, done: subprocess.CompletedProcess[str], code: int, reason: str) -> None:
        print(done.stderr)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr + self.machine.log(20))
        self.assertIn(reason, done.stderr)

    def names_shown(self) -> set[str]:
        with socket.create_connection((self.machine.address, 443), 5) as plain:
            with self.outside.trusts_acme.wrap_socket(plain, server_hostname=HOST) as secured:
                return {name for _, name in secured.getpeercert()["subjectAltName"]}

    def binding(self) -> None:
        self.sh(f"patronusctl balancer set --name {WIKI}; printf '{BINDING[1]}\\r\\n' > key; echo AAAA > wrong")
        self.fails(f"{ACME} --email me@example.org --agree-terms --eab-kid {BINDING[0]} --eab-key-file wrong", ERROR, "can't register")
        self.sh(f"{ACME} --eab-kid {BINDING[0]} --eab-key-file key")
        self.assertEqual(self.names_shown(), {HOST, WIKI})

    def dead_name(self) -> None:
        self.outside.lead(WIKI)
        validations = self.outside.validations_of(WIKI)
        self.assertGreater(validations, 0)
        # Even with PEBBLE_AUTHZREUSE=0, Pebble reuses an authorization for one order in a hundred, and doesn't notice the dead name.
        for _ in range(3):
            issued, done = self.outside.certificates_issued(), self.machine.sh(f"{ACME} --renew")
            if self.outside.validations_of(WIKI) > validations:
                break
        self.check_failure(done, DEGRADED, f"the certificate does not cover {WIKI}")
        self.assertEqual(self.names_shown(), {HOST})
        self.assertEqual(self.outside.certificates_issued(), issued + 1)

    def dns(self) -> None:
        """No name has an address, as for machines in a private network."""
        self.outside.lead(HOST)
        self.outside.names.host_zone("example.org")
        self._start_dns_provider()
        settings = self.machine.directory / "root/dns.env"
        settings.write_text("LD_PRELOAD=/tmp/x\n")
        self.fails(f"{ACME} --dns httpreq --dns-settings dns.env", ERROR, "unknown lego setting LD_PRELOAD")
        settings.write_text(f"# for lego\nexport HTTPREQ_ENDPOINT=http://{OUTSIDE}:{DNS_PORT}\nHTTPREQ_USERNAME=lego\n"
                            f'HTTPREQ_PASSWORD="{DNS_PASSWORD}"\nHTTPREQ_POLLING_INTERVAL=1\n', encoding="utf-8-sig", newline="\r\n")
        self.assertIn("DNS-01", self.sh(f"{ACME} --dns httpreq --dns-settings dns.env --dns-resolver {OUTSIDE}"))
        self.assertEqual(self.names_shown(), {HOST, WIKI})
        self.assertEqual(self.sh(f"grep -rlF '{DNS_PASSWORD}' /var/lib/patronus /etc/haproxy /var/log || true"), "")

    def _start_dns_provider(self) -> None:
        """It speaks the protocol of lego's provider httpreq."""
        names = self.outside.names

        class Provider(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                record = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                is_known = self.headers["Authorization"] == "Basic " + base64.b64encode(f"lego:{DNS_PASSWORD}".encode()).decode()
                if is_known:
                    names.set_text(record["fqdn"].rstrip("."), record["value"] if self.path == "/present" else "")
                self.send_response(200 if is_known else 401)
                self.end_headers()

            def log_message(self, *_arguments: Any) -> None:
                pass

        server = self.outside.enter_context(ThreadingHTTPServer((OUTSIDE, DNS_PORT), Provider))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.outside.callback(server.shutdown)


if __name__ == "__main__":
    main()
