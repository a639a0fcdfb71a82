"""Where notifications may not go. The tests run in a network of their own, whose only interface is the loopback."""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import tempfile
import unittest

from case import main
from cluster import Cluster
from operators import ERROR, Ctl, run_at
from receivers import MailServer, WebReceiver

INSIDE = "PATRONUS_E2E_NOTIFY_NETWORK"
LINK_LOCAL, OTHER_MACHINE = "169.254.7.7", "192.0.2.7"
HOSTS = f"127.0.0.1 localhost\n{LINK_LOCAL} local.test\n::ffff:{LINK_LOCAL} mapped.test\n{OTHER_MACHINE} other.test\n"


def is_inside() -> bool:
    return INSIDE in os.environ and all(name == "lo" for name in interfaces_that_are_up())


def interfaces_that_are_up() -> list[str]:
    lines = subprocess.run(["ip", "-brief", "link", "show", "up"], capture_output=True, text=True, check=True).stdout
    return [line.split()[0] for line in lines.splitlines() if line.strip()]


def enter_network() -> None:
    unshare = ["unshare", "--map-root-user", "--net", "--mount"]
    if INSIDE not in os.environ and subprocess.run([*unshare, "true"], capture_output=True).returncode == 0:
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        os.execvpe(unshare[0], [*unshare, sys.executable, *sys.orig_argv[1:]], {**environment, INSIDE: "1"})


class Network(Ctl):
    @classmethod
    def setUpClass(cls) -> None:
        if not is_inside():
            raise unittest.SkipTest("this system lets us create no network namespace")
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        for address in (LINK_LOCAL, OTHER_MACHINE):
            subprocess.run(["ip", "address", "add", f"{address}/32", "dev", "lo"], check=True)
        with tempfile.NamedTemporaryFile("w") as hosts:
            hosts.write(HOSTS + f"127.0.0.1 {socket.gethostname()}\n")
            hosts.flush()
            subprocess.run(["mount", "--bind", hosts.name, "/etc/hosts"], check=True)

    def receiver(self, host: str) -> WebReceiver:
        receiver = WebReceiver(host)
        self.addCleanup(receiver.close)
        return receiver

    def add(self, cluster: Cluster, name: str, url: str, *more: str) -> subprocess.CompletedProcess[str]:
        return run_at(cluster.nodes, self.operator(cluster).home, "notify", "add", name, url, "--test", *more)

    def assert_refused(self, done: subprocess.CompletedProcess[str], reason: str) -> None:
        self.ok(done, ERROR)
        self.assertIn(reason, done.stderr)

    def test_a_name_that_resolves_to_a_link_local_address_is_refused(self) -> None:
        local, other = self.receiver(LINK_LOCAL), self.receiver(OTHER_MACHINE)
        with Cluster(1).start() as cluster:
            self.ok(self.add(cluster, "other", f"http://other.test:{other.port}/"))
            for host in (LINK_LOCAL, "local.test", "mapped.test"):
                self.assert_refused(self.add(cluster, host, f"http://{host}:{local.port}/"), "link-local")
            self.assert_refused(self.add(cluster, "mail", f"smtp://local.test:{local.port}", "--to", "a@example.org"), "link-local")
        self.assertEqual(local.requests, [])

    def test_a_proxy_of_the_environment_is_used_but_not_for_a_link_local_address(self) -> None:
        proxy = self.receiver("127.0.0.1")
        with Cluster(1, settings={"http_proxy": proxy.url}).start() as cluster:
            self.ok(self.add(cluster, "other", "http://other.test/key"))
            self.assert_refused(self.add(cluster, "local", "http://local.test/key"), "link-local")
        self.assertEqual([one.path for one in proxy.requests], ["http://other.test/key"])

    def test_a_password_goes_to_no_other_machine_without_tls(self) -> None:
        server = MailServer(OTHER_MACHINE)
        self.addCleanup(server.close)
        with Cluster(1).start() as cluster:
            self.assert_refused(self.add(cluster, "login", f"smtp://me:secret@other.test:{server.port}", "--to", "a@example.org"),
                                "STARTTLS")
            self.ok(self.add(cluster, "relay", f"smtp://other.test:{server.port}", "--to", "a@example.org"))
        self.assertEqual((server.passwords, len(server.mails)), ([], 1))


if __name__ == "__main__":
    enter_network()
    main()
