"""An operator's own tunnels, one for each pair of like lines: an agent reports "applied" only where traffic passes."""

from __future__ import annotations

import contextlib
import time

from case import main
from flows import Capture, Echoes
from programs import require_program
from site_network import FIBER, LTE, Site
from sites_case import SitesCase
from waiting import wait_for

APPLIED = "applied: routing over the selected path"


class OwnTunnels(SitesCase):
    def setUp(self) -> None:
        require_program("wg")
        require_program("wireguard-go")
        self.bern, self.oslo = self.start_sites(1, has_tunnels=False)
        for site, name in ((self.bern, "Bern"), (self.oslo, "Oslo")):
            self.ids[site] = self.create("sites", name=name, networks=[site.network], endpoints=self.lines(site))
            site.router.sh(f"wg genkey >{self.home(site)}/key")
        self.add_tunnels(self.bern, self.oslo)
        self.add_tunnels(self.oslo, self.bern)
        self.policy = self.create("policies", name="office", source_site=self.ids[self.oslo], destination_site=self.ids[self.bern],
                                  prefer="cost", max_latency_ms=1000, networks=["10.0.0.0/8"])
        self.invitation = self.invite("--all")

    def lines(self, site: Site, **both: str) -> list[dict]:
        return [{"address": f"{site.address(line)}:7700", "interface_type": kind, "cost_per_gb": cost, "interface": f"wg{line}", **both}
                for line, kind, cost in ((FIBER, "fiber", 0.1), (LTE, "lte", 4))]

    def add_tunnels(self, site: Site, peer: Site) -> None:
        for line in (FIBER, LTE):
            site.router.sh(f"""ip route add default via {site.gateway(line)} table 10{line}
                ip rule add priority 100 from {site.address(line)} table 10{line}; ip rule add priority 100 fwmark {line} table 10{line}
                wireguard-go wg{line}
                wg set wg{line} private-key {self.home(site)}/key listen-port 5182{line} fwmark {line} \\
                    peer $(wg pubkey <{self.home(peer)}/key) allowed-ips 10.0.0.0/8 endpoint {peer.address(line)}:5182{line}
                ip address add 10.{site.number}.0.1/32 dev wg{line}; ip link set wg{line} up""")

    def wait_said(self, beginning: str, part: str = "") -> None:
        def says() -> bool:
            self.said = self.end_of(self.policy, self.oslo)
            return self.said.startswith(beginning) and part in self.said
        try:
            wait_for(f"Oslo to say {beginning} {part}", says, 60)
        except AssertionError as error:
            raise AssertionError(f"{error}; it says {self.said}") from None

    def return_to_fibre(self) -> None:
        path = f"policies/{self.policy}"
        wait_for("all paths to be usable", lambda: all(one["use"] in ("selected", "standby")
                                                       for one in self.api("GET", f"{path}/pairs?paths=1")["items"][0]["paths"]), 60)
        self.change(path, max_latency_ms=self.fields[path]["max_latency_ms"] + 1)
        self.wait_said(APPLIED)
        wait_for("the hub to follow", lambda: self.end_of(self.policy, self.oslo, "destination").startswith(APPLIED), 60)

    def start_traffic(self) -> None:
        self.capture = self.stack.enter_context(contextlib.closing(Capture()))
        self.echoes = self.stack.enter_context(contextlib.closing(Echoes(self.oslo, self.bern.host_address, {"Bern": self.bern.host})))
        self.echoes.wait_replies("Bern")

    def check_path_without_tunnel(self) -> None:
        began = time.monotonic()
        self.oslo.lose(FIBER, 100)
        lte = f"{self.oslo.address(LTE)}:7700"
        wait_for("the cluster to select a path without a tunnel",
                 lambda: self.api("GET", f"policies/{self.policy}/pairs")["items"][0]["source_endpoint"] == lte)
        self.wait_said("differs: the agent gets no response on the selected path")
        self.saw(f"the selected path has no tunnel: the longest pause was {self.echoes.wait_replies('Bern', began):.1f} s")
        self.oslo.lose(FIBER, 0)
        self.return_to_fibre()

    def check_device_down(self) -> None:
        began = time.monotonic()
        self.oslo.router.sh("ip link set wg1 down")
        self.saw(f"the tunnel's device is down: the longest pause was {self.echoes.wait_replies('Bern', began):.1f} s")
        self.wait_said("differs")
        self.assertEqual(self.capture.leaks, [])
        self.oslo.router.sh("ip link set wg1 up")
        self.wait_said(APPLIED)

    def check_machine(self) -> None:
        router = self.oslo.router
        router.sh("ip route add 10.77.0.0/16 via 10.2.0.2; sysctl -q net.ipv4.ip_forward=0")
        self.wait_said("differs", "net.ipv4.ip_forward=1")
        router.sh("sysctl -q net.ipv4.ip_forward=1 net.ipv4.conf.all.rp_filter=1")
        self.wait_said("", "net.ipv4.conf.all.rp_filter=2")
        router.sh("sysctl -q net.ipv4.conf.all.rp_filter=2")
        self.wait_said(APPLIED, "10.0.0.0/8 shadows this machine's static route to 10.77.0.0/16")
        router.sh("ip route delete 10.77.0.0/16")

    def check_family_without_tunnel(self) -> None:
        for site in (self.bern, self.oslo):
            site.router.sh(f"ip address add fd00:{site.number}::1/64 dev lan nodad; sysctl -q net.ipv6.conf.all.forwarding=1")
            self.change(f"sites/{self.ids[site]}", networks=[site.network, f"fd00:{site.number}::/64"])
        self.change(f"policies/{self.policy}", networks=["10.0.0.0/8", "fd00::/8"])
        self.wait_said("differs", "no probe responses from fd00:1::1")
        self.change(f"policies/{self.policy}", networks=["10.0.0.0/8"])
        self.wait_said(APPLIED)

    def check_wrong_exits(self) -> None:
        for wrong in ({"interface": "wan1"}, {"interface": "", "gateway": "198.18.21.254"}):
            self.change(f"sites/{self.ids[self.oslo]}", endpoints=self.lines(self.oslo, **wrong))
            self.wait_said("differs", "no probe responses")
            self.change(f"sites/{self.ids[self.oslo]}", endpoints=self.lines(self.oslo, gateway=""))
            self.wait_said(APPLIED)

    def declare_uplinks_private(self) -> None:
        for site in (self.bern, self.oslo):
            self.change(f"sites/{self.ids[site]}",
                        endpoints=[line | {"interface_type": f"private-{line['interface_type']}"} for line in self.lines(site)])

    def test_a_peer_without_wireguard_gets_traffic_only_on_private_uplinks(self) -> None:
        self.join(self.bern, self.invitation, "--route", "10.0.0.0/8", "--wireguard")
        self.join(self.oslo, self.invitation, "--route", "10.0.0.0/8")
        self.wait_said("", "traffic is blocked")
        for site, peer in ((self.oslo, self.bern), (self.bern, self.oslo)):
            wait_for("the block", lambda: "No route to host" in site.router.sh(f"ip route get {peer.host_address} 2>&1 || true"))
        self.declare_uplinks_private()
        self.return_to_fibre()
        self.start_traffic()
        self.has_passed = True

    def test_reports_are_true(self) -> None:
        for site in (self.bern, self.oslo):
            self.join(site, self.invitation, "--route", "10.0.0.0/8,fd00::/8")
        self.return_to_fibre()
        self.assertIn("10.0.0.0/8", self.oslo.router.sh("ip route show table all type unreachable"), "the block precedes the route")
        self.start_traffic()
        self.check_path_without_tunnel()
        self.check_device_down()
        self.check_machine()
        self.check_family_without_tunnel()
        self.check_wrong_exits()
        self.echoes.wait_replies("Bern")
        self.has_passed = True


if __name__ == "__main__":
    main()
