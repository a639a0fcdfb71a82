"""The commands with which the manual of release 0.2.0 deployed a cluster keep working. It can get a second load balancer."""

from __future__ import annotations

import os
import unittest

from case import Case, main
from installation import HOST, NODES, Installation

FIRST_NODE = """apt-get install -y ./patronus_*.deb
patronusctl setup --yes --proxy 10.77.0.4
systemctl enable --now patronusd
patronusctl init-admin --email me@example.org"""
INVITE = "patronusctl node invite"
OTHER_NODE = """apt-get install -y ./patronus_*.deb
patronusctl setup --yes --join '…'
systemctl enable --now patronusd"""
BALANCER = """apt-get install -y haproxy ./patronus_*.deb
patronusctl balancer setup --host dashboard.example.org --name balancer --join '…'
systemctl restart haproxy"""
CHECK = """until patronusctl doctor; do sleep 1; done
curl -f --cacert /etc/patronus/tls/ca.crt https://balancer/health/ready"""
RENEW = """patronusctl balancer renew
patronusctl balancer renew --now"""
READY = f"curl -sf --max-time 1 --cacert /etc/patronus/tls/ca.crt https://{HOST}/health/ready"


@unittest.skipUnless(os.geteuid() == 0, "machines out of namespaces need root")
class EarlierManual(Case):
    def test_its_commands_and_a_second_load_balancer(self) -> None:
        with Installation(["balancer", "balancer2"]) as site:
            for machine, commands in ((NODES[0], FIRST_NODE), (NODES[0], INVITE), (NODES[1], OTHER_NODE), (NODES[0], INVITE),
                                      (NODES[2], OTHER_NODE), (NODES[0], INVITE), ("balancer", BALANCER), (NODES[0], CHECK),
                                      ("balancer", RENEW), (NODES[0], CHECK)):
                site.manual.type(machine, commands)

            site.manual.sh("balancer", "apt-get install -y keepalived lego nftables")
            site.add_separate_balancers("balancer2")
            site.wait_until_whole()
            self.assertEqual(site.balancers().keys(), {"balancer", "balancer2"})
            site.manual.wait(NODES[0], READY)
            first = site.holder()
            site.machines[first].switch_off()
            site.manual.wait(NODES[0], READY)
            self.saw(f"the address has moved from {first} to {site.holder()}")


if __name__ == "__main__":
    main()
