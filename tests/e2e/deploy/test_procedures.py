"""Follows the manual's procedures and runbooks on machines with the Debian package. The manual has the checks and remedies; the steps
that cause each failure are here."""

from __future__ import annotations

import json
import os
import shutil
import unittest
from typing import Any

from case import Case, main
from machines import Machines
from manual import PAGES, Manual
from operators import DEGRADED, NO_QUORUM, OK
from package import package

MACHINES = ("dashboard1", "dashboard2", "dashboard3", "dashboard4", "balancer", "admin")
UNITS = {"patronusd": "$(sed -n s/^ExecStart=//p /usr/lib/systemd/system/patronusd.service)",
         # As Debian's unit does.
         "haproxy": "sh -c 'set -a; . /etc/default/haproxy; exec haproxy -W -f $CONFIG $EXTRAOPTS'"}
CRASH = 'kill -KILL "$(cat /run/patronusd.pid)"'
SERVED = """curl -sf --cacert /etc/haproxy/certs/ca.crt https://balancer/api/v1/cluster/status | grep '"writes":"served"'"""
READY = "curl -sfk https://localhost:8443/health/ready"
GREETING = "patronusctl state get demo greeting"


@unittest.skipUnless(os.geteuid() == 0, "machines out of namespaces need root")
class Procedures(Case):
    machines: Machines
    manual: Manual

    def test_all_commands(self) -> None:
        """Each step begins with the cluster that the step before it has left."""
        with Machines(MACHINES, UNITS) as self.machines:
            self.manual = Manual(self.machines)
            for machine in self.machines.all.values():
                shutil.copy(package(), machine.directory / "root")
            for step in (self.deploy, self.open_ports, self.add_and_remove_a_node, self.replace_a_machine, self.upgrade,
                         self.renew_and_revoke, self.back_up_and_restore, self.quota_is_full, self.program_is_refused,
                         self.leader_dies, self.database_is_damaged, self.network_is_cut, self.two_nodes_lead, self.rebuild_a_node,
                         self.majority_is_down, self.majority_is_lost, self.all_machines_are_lost, self.password_is_lost):
                step()
                print(f"  {step.__name__}: done [{self.elapsed():.1f} s]", flush=True)
        self.assertEqual(self.manual.unused(), [], "each block that names a machine is run")
        self.saw("all procedures and runbooks")

    def new_machine(self, name: str) -> None:
        self.machines.replace(name)
        shutil.copy(package(), self.machines[name].directory / "root")

    def join(self, name: str, page: str = "deploy.md", heading: str = "Add a node") -> None:
        invite, join = self.manual.section(page, heading)
        self.manual.run(invite)
        self.manual.run(join, name)

    def wait_until_healthy(self) -> None:
        self.manual.wait("dashboard1", "patronusctl doctor")

    def make_leader(self, name: str) -> None:
        leads = f"curl -sfk https://{name}:8443/health/leader"
        self.manual.wait("dashboard1", f"{leads} || {{ patronusctl leader transfer --to {name} --yes && {leads}; }}")

    def deploy(self) -> None:
        self.manual.follow("deploy.md", "The first node")
        self.join("dashboard2")
        self.join("dashboard3")
        self.manual.follow("deploy.md", "The load balancer")
        self.assertIn(f"take {self.manual.commands_run} commands", (PAGES / "deploy.md").read_text())
        self.manual.follow("deploy.md", "Keep the authority safe")

    def open_ports(self) -> None:
        def access_points() -> Any:
            return json.loads(self.manual.sh("dashboard1", "patronusctl api GET /api/v1/access-points"))

        listeners = "ss -Hltn 'sport = 6379 or sport = 2379'"
        self.assertEqual(self.manual.sh("balancer", listeners), "")
        turn_on, renew = self.manual.section("ports.md", "With the package")
        self.manual.run(turn_on)
        self.assertIn("balancer renew", access_points()["redis"]["advice"])
        self.manual.run(renew)
        redis, etcd = access_points()["redis"], access_points()["etcd"]
        self.assertEqual((redis["url"], redis["advice"], len(etcd["endpoints"])), ("rediss://dashboard.example.org:6379", None, 3))
        token = self.manual.sh("dashboard1", "patronusctl token add visitor --role operator --redis visitor --etcd visitor").strip()
        authority = "--cacert /etc/patronus/tls/ca.crt"
        client = f"redis-cli -u rediss://visitor:{token}@balancer:6379 {authority}"
        self.manual.wait("dashboard2", f"{client} client info | grep ' addr=10.77.0.2:'")
        self.manual.sh("dashboard2", f"etcdctl --endpoints {','.join(etcd['endpoints'])} {authority} --user visitor:{token} put a 1")
        self.assertIn("nothing has changed", self.manual.run(renew))

        self.manual.sh("dashboard1", "patronusctl config unset redis_listener etcd_listener && patronusctl namespace set visitor --private")
        self.manual.run(renew)
        for name in ("balancer", "dashboard1"):
            self.manual.wait(name, f'test -z "$({listeners})"')
        self.wait_until_healthy()

    def add_and_remove_a_node(self) -> None:
        self.join("dashboard4")
        self.manual.follow("operating.md", "Add a node")
        self.assertIn("dashboard4", self.manual.sh("dashboard1", "patronusctl node list"))
        self.manual.follow("operating.md", "Remove a node")

    def replace_a_machine(self) -> None:
        self.new_machine("dashboard3")
        self.manual.wait("dashboard1", "patronusctl state put demo greeting hello")
        self.join("dashboard3", "operating.md", "Replace a machine")

    def upgrade(self) -> None:
        self.manual.follow("upgrades.md", "Upgrade")

    def renew_and_revoke(self) -> None:
        show, = self.manual.runbook("All certificates have expired")
        self.assertIn("dashboard2", self.manual.run(show))
        certificate = self.machines["dashboard2"].directory / "etc/patronus/tls/node.crt"
        before = certificate.read_text()
        self.manual.follow("security.md", "Renew a certificate")
        self.assertNotEqual(certificate.read_text(), before)
        self.manual.follow("security.md", "Revoke a certificate")
        self.assertEqual((self.machines["balancer"].directory / "etc/haproxy/certs/ca.crl").read_text(),
                         (self.machines["admin"].directory / "root/patronus-authority/ca.crl").read_text())

    def back_up_and_restore(self) -> None:
        self.manual.follow("backups.md", "Snapshots")
        self.manual.sh("dashboard1", "patronusctl state put demo greeting changed")
        self.manual.follow("backups.md", "Restore a running cluster")
        self.manual.sh("dashboard1", "patronusctl login --email me@example.org")  # The restore has ended the other sessions.
        self.assertEqual(self.manual.sh("dashboard1", GREETING), "hello")

    def quota_is_full(self) -> None:
        check, remedy = self.manual.runbook("The quota is full")
        write = "patronusctl state put shop order 1"
        self.manual.sh("dashboard1", "patronusctl namespace set shop --quota 100 && patronusctl state put cache page 1")
        self.assertIn("quota", self.manual.sh("dashboard1", f"! {write} 2>&1"))
        self.manual.check(check, r"shop .*100")
        self.manual.run(remedy)
        self.manual.sh("dashboard1", write)

    def program_is_refused(self) -> None:
        check, remedy = self.manual.runbook("A program may not use its keys")
        token = self.manual.sh("dashboard1", "patronusctl token add deploy-bot --role operator").strip()
        self.manual.sh("dashboard1", "patronusctl namespace set shop --private")
        write = (f"curl -sk -o /dev/null -w '%{{http_code}}' -H 'Authorization: Bearer {token}' -X PUT -d 2 "
                 "https://localhost:8443/api/v1/state/shop/order")
        self.assertEqual(self.manual.sh("dashboard1", write), "403")
        self.manual.check(check, "private")
        self.manual.run(remedy)
        self.assertEqual(self.manual.sh("dashboard1", write), "200")

    def leader_dies(self) -> None:
        check, remedy = self.manual.runbook("A node is down")
        self.make_leader("dashboard2")
        self.manual.sh("dashboard2", CRASH)
        self.manual.wait("balancer", SERVED)
        self.manual.check(check, "node dashboard2 is down", codes=(DEGRADED, OK))
        self.manual.run(remedy)
        self.wait_until_healthy()

    def database_is_damaged(self) -> None:
        check, = self.manual.runbook("The dashboard's database is damaged")
        components, = self.manual.runbook("A node is not ready")
        self.manual.sh("dashboard2", "dd if=/dev/zero of=/var/lib/patronus/dashboard.db bs=1M count=1 conv=notrunc")
        self.manual.check(check, r"dashboard\.db\.damaged-1")
        self.manual.check(components, "database")
        self.manual.wait("dashboard2", READY)

    def network_is_cut(self) -> None:
        check, = self.manual.runbook("The network is cut")
        others = [self.machines[name].address for name in ("dashboard1", "dashboard2")]
        self.make_leader("dashboard1")
        self.manual.sh("dashboard3", "\n".join(f"ip route add blackhole {address}" for address in others))
        self.manual.check(check, "no leader", "unreached", codes=(OK, OK))
        self.manual.wait("balancer", SERVED)
        self.manual.sh("dashboard3", "\n".join(f"ip route del blackhole {address}" for address in others))
        self.manual.wait("dashboard3", READY)

    def two_nodes_lead(self) -> None:
        check, remedy = self.manual.runbook("Two nodes lead")
        # dashboard2 loses its data, and starts once with settings that make it found a cluster of its own.
        self.manual.sh("dashboard2", f"""{CRASH}
            systemctl stop patronusd
            rm -r /var/lib/patronus/raft
            cp /etc/patronus/patronusd.conf right.conf
            sed -i /^PATRONUS_PEERS=/d\\;/^PATRONUS_FOUNDING_NODES=/d /etc/patronus/patronusd.conf
            systemctl start patronusd
            cp right.conf /etc/patronus/patronusd.conf""")
        self.manual.wait("dashboard2", "curl -sfk https://localhost:8443/health/leader")
        # doctor has the exit code of a lost majority for every critical finding.
        self.manual.check(check, "different clusters: .*dashboard2 of cluster", codes=(NO_QUORUM,))
        self.manual.run(remedy)
        self.manual.wait("dashboard2", READY)
        self.wait_until_healthy()

    def rebuild_a_node(self) -> None:
        self.make_leader("dashboard1")
        self.manual.follow("operating.md", "Rebuild a node")
        self.manual.wait("dashboard2", f"test -d /var/lib/patronus/raft/aside-1 && {READY}")
        self.wait_until_healthy()

    def majority_is_down(self) -> None:
        check, remedy = self.manual.runbook("Nobody can write")
        for name in ("dashboard2", "dashboard3"):
            self.manual.sh(name, CRASH)
        self.manual.check(check, "nobody can write", codes=(NO_QUORUM,))
        for name in ("dashboard2", "dashboard3"):
            self.manual.run(remedy, name)
        self.wait_until_healthy()

    def majority_is_lost(self) -> None:
        check, remedy = self.manual.runbook("A majority is lost for good")
        for name in ("dashboard2", "dashboard3"):
            self.machines[name].switch_off()
        self.manual.check(check, "dashboard1", "--yes")
        self.manual.run(remedy)
        self.assertEqual(self.manual.wait("dashboard1", GREETING), "hello")
        self.new_machine("dashboard2")
        self.join("dashboard2", "operating.md", "Replace a machine")

    def all_machines_are_lost(self) -> None:
        self.machines["dashboard2"].switch_off()
        self.new_machine("dashboard1")
        self.manual.follow("troubleshooting.md", "All machines are lost")
        self.assertEqual(self.manual.sh("dashboard1", GREETING), "hello")

    def password_is_lost(self) -> None:
        remedy, = self.manual.runbook("No administrator can log in")
        login = "patronusctl login --email me@example.org"
        self.manual.password = "seven quiet lanterns drift"
        self.manual.sh("dashboard1", f"! {login}")
        self.manual.run(remedy, "dashboard1")
        self.manual.sh("dashboard1", login)


if __name__ == "__main__":
    assert shutil.which("unshare"), "util-linux is missing"
    main()
