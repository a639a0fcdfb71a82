"""Machines that were set up by the manual get other addresses, and leave their cluster."""

from __future__ import annotations

import os
import re
import unittest

from case import Case, main
from installation import ADMIN, NODES, Installation
from operators import CONFLICT, NO_QUORUM, NOT_ALLOWED, USAGE

ONE, TWO, THREE = NODES
KIT = "PATRONUS_KIT_PASSPHRASE='correct horse battery staple' patronusctl"


@unittest.skipUnless(os.geteuid() == 0, "machines out of namespaces need root")
class Reconfigure(Case):
    def test_machines_move_and_leave(self) -> None:
        with Installation() as self.site:
            self.machines, self.sh = self.site.machines, self.site.manual.sh
            self.site.deploy()
            self.site.use_fast_failover()
            self.browser = self.site.log_in()
            for step in (self.a_copy_is_refused, self.one_machine_moves, self.all_machines_move, self.machines_leave):
                step()
                print(f"  {step.__name__}: done [{self.elapsed():.1f} s]", flush=True)
        self.saw("one machine and then all were renumbered, and all were removed")

    def refused(self, machine: str, command: str, code: int, reason: str) -> None:
        done = self.machines[machine].sh(command)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(reason, done.stderr)

    def assert_addresses(self) -> None:
        self.site.wait_until_whole()
        wanted = {name: self.machines[name].address for name in NODES}
        self.assertEqual({one["id"]: one["address"].split(":")[0] for one in self.site.ctl("node list")["nodes"] if one["voter"]}, wanted)
        self.assertEqual({name: one["address"] for name, one in self.site.balancers().items()}, wanted)

    def a_copy_is_refused(self) -> None:
        self.sh(TWO, f"cp -a /network/{THREE}/etc/patronus copy; sed -i 's|/etc/patronus|/root/copy|' copy/patronusd.conf")
        self.refused(TWO, f"patronusctl setup --reconfigure --config-dir copy --address {self.machines[TWO].address}", CONFLICT,
                     f"node {THREE} is still responding at {self.machines[THREE].address}")
        self.refused(TWO, "patronusctl setup --remove --yes --config-dir copy", CONFLICT, "is running on another machine")
        self.refused(TWO, "patronusctl setup --reconfigure --address 10.77.0.99", USAGE, "doesn't have the address")

    def one_machine_moves(self) -> None:
        name = next(one for one in (TWO, THREE) if one != self.site.holder())
        with self.site.traffic(self.browser) as traffic:
            self.machines[name].renumber(50)
            told = self.site.manual.wait(name, "{ patronusctl doctor || true; } | grep -A2 \"doesn't have that address\"")
            remedy = re.findall(r"^    (patronusctl .*)", told, re.MULTILINE)[0]
            self.refused(name, remedy, USAGE, "add --yes")
            print(self.sh(name, f"{remedy} --yes"))
            self.assert_addresses()
            traffic.wait_until_all_work()
        self.assertGreater(traffic.check(), 0)
        self.assertIn("unchanged", self.sh(name, "patronusctl setup --reconfigure"))

    def all_machines_move(self) -> None:
        self.sh(ONE, f"{KIT} backup kit kit; scp kit {TWO}:")
        with self.site.traffic(self.browser) as traffic:
            traffic.wait_until_all_work()
            for number, name in enumerate(NODES, start=11):
                self.machines[name].renumber(number)
            command = f"setup --reconfigure --yes --peer {','.join(f'{name}={self.machines[name].address}' for name in NODES)}"
            self.site.manual.wait(TWO, "! curl -sfk https://localhost:8443/health/ready")
            self.refused(TWO, f"patronusctl {command}", NO_QUORUM, "--kit FILE")
            print(self.sh(TWO, f"{KIT} {command} --kit kit"))
            for name in (ONE, THREE):
                self.sh(name, f"patronusctl {command}")
            self.assert_addresses()
            traffic.wait_until_all_work()
        self.assertGreater(traffic.check(), 0)

    def machines_leave(self) -> None:
        self.refused(THREE, "patronusctl setup --remove --yes", NOT_ALLOWED, "patronusctl login")
        for name in (TWO, THREE):
            self.sh(name, f"patronusctl login --email {ADMIN}")
        self.refused(ONE, "patronusctl setup --remove", USAGE, "add --yes")
        print(self.remove(ONE))
        self.sh(ONE, "[ -e patronus-authority/ca.key -a -e kit ]")
        self.assertEqual(set(self.site.balancers(TWO)), {TWO, THREE})
        self.site.manual.wait(TWO, "{ patronusctl doctor --production || true; } | grep -F '[x] authority'")
        self.remove(THREE)
        self.sh(TWO, "patronusctl backup set file:///var/backups/patronus --replace")
        self.refused(TWO, "patronusctl setup --remove --yes", CONFLICT, "the recovery kit is outdated")
        self.sh(TWO, f"{KIT} backup kit kit")
        self.remove(TWO)
        self.sh(TWO, '[ -n "$(ls /var/backups/patronus)" ]')
        self.sh(THREE, "patronusctl setup --yes --balancer --host other.example.org")

    def remove(self, name: str) -> str:
        told = self.sh(name, "patronusctl setup --remove --yes")
        self.assertEqual(self.sh(name, "ss -Hltn; find /etc/patronus /var/lib/patronus -type f"), "")
        self.assertNotRegex(self.sh(name, "ls /etc/haproxy /etc/systemd/system/multi-user.target.wants"), "certs|patronus")
        return told


if __name__ == "__main__":
    main()
