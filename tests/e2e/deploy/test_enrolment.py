"""A load balancer beside an existing node and a separate one: what their set-up refuses, and what their agents do."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import unittest
from typing import Any

from case import Case, main
from certificates import Authority
from machines import Machines
from manual import Manual
from package import package
from waiting import wait_for

NODE, FRONT = "dashboard1", "front"
HOST, SHARED = "dashboard.example.org", "10.77.0.100"
PROGRAMS = "apt-get install -y haproxy keepalived nftables"
CA = "/etc/haproxy/certs/ca.crt"


@unittest.skipUnless(os.geteuid() == 0, "machines out of namespaces need root")
class Enrolment(Case):
    def test_two_load_balancers(self) -> None:
        with Machines((NODE, FRONT)) as self.machines:
            self.manual = Manual(self.machines)
            self.sh = self.manual.sh
            for name in (NODE, FRONT):
                shutil.copy(package(), self.machines[name].directory / "root")
                self.sh(name, f"apt-get install -y ./patronus_*.deb; echo {SHARED} {HOST} >> /etc/hosts")
            try:
                for step in (self.obstacles_change_nothing, self.beside_a_node, self.without_an_agent, self.separate,
                             self.refused_configuration, self.shared_certificate, self.holder_without_a_node, self.removal, self.purge):
                    step()
                    print(f"  {step.__name__}: done [{self.elapsed():.1f} s]", flush=True)
            except AssertionError:
                print(self.machines.logs(40))
                raise
        self.saw("load balancers that follow their cluster")

    def refused(self, machine: str, command: str, reason: str) -> None:
        done = self.machines[machine].sh(command)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(reason, done.stderr)

    def view(self, name: str) -> dict[str, Any]:
        listed = json.loads(self.sh(NODE, "patronusctl -o json balancer list"))["items"]
        return next(one for one in listed if one["name"] == name)

    def holders(self) -> list[str]:
        return [name for name in (NODE, FRONT) if self.sh(name, f"ip -oneline address show to {SHARED}")]

    def wait_for_holder(self, name: str) -> None:
        wait_for(f"only {name} to have the address", lambda: self.holders() == [name])

    def move_address(self, away: str, to: str) -> None:
        self.sh(away, "systemctl stop patronus-keepalived")
        self.wait_for_holder(to)
        # As after a boot at which the machine's own address comes late.
        own = f"{self.machines[away].address}/24 dev eth0"
        self.sh(away, f"ip address del {own}; systemctl start patronus-keepalived || true; ip address add {own}")

    def enrol_front(self) -> None:
        self.manual.type(NODE, "patronusctl node invite --kind balancer")
        self.manual.type(FRONT, "patronusctl balancer setup --join '…'")

    def obstacles_change_nothing(self) -> None:
        setup = f"patronusctl setup --yes --balancer --host {HOST}"
        self.refused(NODE, setup, "apt-get install haproxy keepalived nftables")
        self.sh(NODE, PROGRAMS)
        for address, reason in (("10.77.0.1", "already assigned to this machine"), ("10.78.0.1", "not on a local subnet"),
                                (HOST, "not a valid IP address")):
            self.refused(NODE, f"{setup} --virtual-address {address}", reason)
        for port in (443, 8443):
            self.sh(NODE, f"systemd-run --quiet --unit=other{port} --socket-property=ListenStream=0.0.0.0:{port} true")
            self.refused(NODE, setup, f"{port}, which is already in use")
            self.sh(NODE, f"systemctl stop other{port}.socket")
        self.sh(NODE, "[ ! -e /etc/patronus/patronusd.conf -a ! -e patronus-authority -a ! -e /etc/haproxy/patronus ]")

    def beside_a_node(self) -> None:
        proxy = self.machines[FRONT].address
        self.sh(NODE, f"patronusctl setup --yes --start --proxy {proxy}; patronusctl init-admin --email me@example.org")
        self.sh(NODE, f"grep ^PATRONUS_TRUSTED_PROXIES=.*{proxy} /etc/patronus/patronusd.conf")
        self.refused(NODE, f"patronusctl setup --yes --balancer --host {HOST}", f"run patronusctl balancer setup --host {HOST}")
        self.sh(NODE, f"patronusctl balancer setup --host {HOST} --virtual-address {SHARED}")
        self.sh(NODE, f"curl -sf --cacert {CA} https://{SHARED}/health/ready")
        # The node ran before its load balancer, so it keeps the port until it is restarted.
        self.sh(NODE, "patronusctl config set redis_listener on")
        wait_for("the agent's advice", lambda: "PATRONUS_REDIS_OWN_PORT=16379" in self.view(NODE).get("error", ""))
        self.sh(NODE, "systemctl restart patronusd")
        self.manual.wait(NODE, "patronusctl -o json balancer list | grep -E '\"redis_port\": ?6379'")

    def without_an_agent(self) -> None:
        """A machine without systemd has no /run/systemd/system."""
        self.sh(FRONT, PROGRAMS)
        self.manual.type(NODE, "patronusctl node invite --kind balancer")
        self.manual.type(FRONT, "unshare --mount sh -c 'mount -t tmpfs none /run/systemd && exec \"$@\"' sh "
                                f"patronusctl balancer setup --host {HOST} --name {FRONT} --join '…'")
        self.sh(FRONT, "[ ! -e /etc/haproxy/patronus ]; systemctl restart haproxy")
        self.manual.wait(FRONT, f"curl -sf --cacert {CA} https://{FRONT}/health/ready")
        self.assertEqual(self.sh(FRONT, "ss -Hltn sport = 80"), "")
        self.assertNotEqual(self.sh(FRONT, "ss -Hltn sport = 6379"), "")
        before = self.sh(FRONT, "cat /etc/haproxy/certs/dashboard.pem")
        for command, is_renewed in (("systemctl start patronus-balancer", False), ("patronusctl balancer renew --now", True)):
            self.sh(FRONT, command)
            self.assertEqual(self.sh(FRONT, "cat /etc/haproxy/certs/dashboard.pem") != before, is_renewed)

    def separate(self) -> None:
        self.enrol_front()
        secret = self.sh(NODE, "cat /etc/patronus/tls/cluster-secret").strip()
        self.assertEqual(self.sh(FRONT, f"grep -rlF {secret} /etc/haproxy /etc/patronus || true"), "")
        self.manual.wait(FRONT, "journalctl -u patronus-keepalived | grep 'Entering BACKUP'")
        self.assertEqual(self.holders(), [NODE])
        # Although the cluster has a load balancer of this name that is up.
        self.enrol_front()

    def refused_configuration(self) -> None:
        before = self.sh(FRONT, "cat /etc/haproxy/patronus.cfg")
        self.sh(FRONT, "echo FRONT_MISSPELT=1 >> /etc/default/haproxy")
        self.sh(NODE, "patronusctl config set redis_listener off")
        wait_for("the agent to say why", lambda: "FRONT_MISSPELT" in self.view(FRONT).get("error", ""))
        self.assertEqual(self.sh(FRONT, "flock /etc/haproxy/patronus cat /etc/haproxy/patronus.cfg"), before)
        self.sh(FRONT, "sed -i /MISSPELT/d /etc/default/haproxy")
        self.manual.wait(FRONT, '[ -z "$(ss -Hltn sport = 6379)" ]')

    def shared_certificate(self) -> None:
        public = Authority(self.machines[NODE].directory / "root/public")
        both = public.issue_host(HOST)
        for kind, name in (("x509", "chain"), ("pkey", "key")):
            subprocess.run(["openssl", kind, "-in", both, "-out", public.directory / name], check=True)
        self.sh(NODE, "patronusctl balancer certificate set public/chain public/key")
        self.manual.wait(NODE, f"curl -sf --cacert public/ca.crt https://{HOST}/health/ready")
        self.sh(NODE, f"curl -sf --cacert {CA} https://{SHARED}/health/ready; curl -sf --cacert {CA} https://{FRONT}/health/ready")
        for authority in (CA, "public/ca.crt"):
            self.sh(NODE, f"patronusctl --endpoint https://{HOST} --ca {authority} api GET /health/ready")
        Authority(self.machines[NODE].directory / "root/other")
        self.refused(NODE, f"patronusctl --endpoint https://{HOST} --ca other/ca.crt api GET /health/ready", "certificate")

    def holder_without_a_node(self) -> None:
        self.move_address(NODE, FRONT)
        for name in (NODE, FRONT):
            self.sh(name, "systemctl stop patronus-agent")
        self.sh(FRONT, "ip rule add ipproto tcp dport 8443 prohibit")
        self.wait_for_holder(NODE)
        self.sh(FRONT, "ip rule del ipproto tcp dport 8443 prohibit")
        for name in (NODE, FRONT):
            self.sh(name, "systemctl start patronus-agent")

    def removal(self) -> None:
        self.move_address(NODE, FRONT)
        self.sh(NODE, f"patronusctl balancer remove {FRONT} --yes")
        self.manual.wait(FRONT, "! systemctl is-active patronus-agent patronus-keepalived")
        self.wait_for_holder(NODE)
        self.enrol_front()
        wait_for("its report", lambda: self.view(FRONT)["haproxy_runs"])
        self.sh(FRONT, f"curl -sf --cacert /network/{NODE}/root/public/ca.crt --resolve {HOST}:443:127.0.0.1 https://{HOST}/health/ready")

    def purge(self) -> None:
        self.sh(FRONT, "dpkg --purge patronus")
        self.assertEqual(self.sh(FRONT, "ss -Hltn; grep -rl 'PRIVATE KEY\\|patronus' /etc/haproxy /etc/default/haproxy || true"), "")
        self.sh(FRONT, "systemctl start haproxy")
        self.wait_for_holder(NODE)


if __name__ == "__main__":
    main()
