"""The guide's branch: fibre whose address changes, LTE behind NAT, two hubs, and the agents' own WireGuard tunnels.

With IDLE_SECONDS=480, it also measures what the idle LTE line carries."""

from __future__ import annotations

import contextlib
import json
import os
import re
import socket
import subprocess
import time

from case import main
from cluster import ROOT
from flows import Capture, Download, Echoes
from programs import require_program
from site_network import FIBER, LTE, Namespace, shell
from sites_case import SitesCase
from waiting import wait_for

GUIDE = (ROOT / "deploy/docs/guides/route-site-traffic.md").read_text()
SERVICE = "10.100.0.2"  # behind both hubs
APPLIED = "applied: routing over the selected path"
NETWORKD = "/lib/systemd/systemd-networkd"
IDLE_SECONDS = int(os.environ.get("IDLE_SECONDS", "0"))


def commands_of_guide(beginning: str) -> list[list[str]]:
    return [line.split() for line in re.findall(rf"^(?:sudo )?patronusctl ({beginning} .*)$", GUIDE.replace("\\\n", ""), re.MULTILINE)]


class Branch(SitesCase):
    def setUp(self) -> None:
        require_program("wg")
        require_program("wireguard-go")
        self.bern, self.oslo, self.basel = self.start_sites(2, has_tunnels=False)
        for hub in (self.bern, self.basel):
            hub.router.sh(f"ip route add default via {hub.gateway(LTE)} metric 200; ip address add 10.100.0.1/24 dev lan")
            hub.host.sh(f"ip address add {SERVICE}/24 dev eth0")
        self.add_modem()
        self.capture = self.stack.enter_context(contextlib.closing(Capture()))

    def add_modem(self) -> None:
        """It lets in only replies, chooses its ports at random, and has a small MTU."""
        modem, oslo = Namespace(self.stack), self.oslo
        oslo.router.sh(f"ip link set wan2 netns {modem.pid}; ip link add name wwan0 type veth peer name inside netns {modem.pid}")
        modem.sh(f"""ip address add {oslo.address(LTE)}/24 dev wan2; ip link set wan2 mtu 1400 up
            ip route add default via {oslo.gateway(LTE)}
            ip address add 192.168.8.1/24 dev inside; ip link set inside up; sysctl -q net.ipv4.ip_forward=1
            nft 'add table ip modem; add chain ip modem out {{ type nat hook postrouting priority 100; }}
                add rule ip modem out oifname wan2 masquerade random
                add chain ip modem in {{ type filter hook input priority 0; policy drop; }}'""")
        shell("ip link set port22 mtu 1400")
        oslo.router.sh("""ip address add 192.168.8.100/24 dev wwan0; ip link set wwan0 up; ip route add default via 192.168.8.1 metric 200
            ip link set wan1 down; ip link set wan1 name eth1 up; ip route add default via """ + oslo.gateway(FIBER))

    def follow_guide(self) -> None:
        real = {"198.51.100.7": self.bern.address(FIBER), "203.0.113.9": self.bern.address(LTE),
                "198.51.100.77": self.basel.address(FIBER)}
        for command in commands_of_guide("site add") + commands_of_guide("policy add"):
            self.ok(self.ctl(*(re.sub(r"[\d.]+(?=:7700)", lambda found: real[found[0]], word) for word in command)))
        named = {site["name"]: site["id"] for site in self.api("GET", "sites")["items"]}
        self.ids = {self.bern: named["Bern"], self.oslo: named["Oslo"], self.basel: named["Basel"]}
        self.main, self.backup = (self.api("GET", f"policies?name={name}")["items"][0]["id"] for name in ("main", "backup"))
        invitation = self.invite("--all")
        options = commands_of_guide("site join")[0][5:]
        for site in self.ids:
            self.join(site, invitation, *options)

    def uses(self, line: str) -> bool:
        pair = self.api("GET", f"policies/{self.main}/pairs")["items"][0]
        ends = [self.end_of(self.main, self.oslo, end) for end in ("source", "destination")]
        return pair["source_endpoint"] == line and ends == [APPLIED, APPLIED]

    def lines_of_oslo(self) -> list[bool]:
        return [line["reachable"] for line in self.api("GET", f"sites/{self.ids[self.oslo]}")["endpoints"]]

    def set_policy(self, *options: str) -> None:
        self.ok(self.ctl("policy", "set", "main", *options))

    def paths(self) -> list[dict]:
        return self.api("GET", f"policies/{self.main}/pairs?paths=1")["items"][0]["paths"]

    def return_to_fibre(self) -> None:
        """A policy that is changed doesn't wait for the hold time."""
        try:
            wait_for("all paths to be usable", lambda: sorted(path["use"] for path in self.paths()) == ["selected"] + ["standby"] * 3, 90)
        except AssertionError as error:
            raise AssertionError(f"{error}; the paths: {self.paths()}") from None
        self.limit = getattr(self, "limit", 1000) + 1
        self.set_policy("--max-latency", str(self.limit))
        wait_for("the fibre to be used", lambda: self.uses("auto@eth1"))
        wait_for("both lines to be up", lambda: self.lines_of_oslo() == [True, True])

    def wait_for_lte(self) -> None:
        wait_for("LTE to be used", lambda: self.uses("auto@wwan0"))
        wait_for("only the fibre to be down", lambda: self.lines_of_oslo() == [False, True] and self.alarms() == ["line_down"])

    def goes_on(self, what: str, since: float, hub: str = "Bern") -> None:
        pause = self.echoes.wait_replies(hub, since)
        self.download.wait_progress()
        self.saw(f"{what}: the longest pause was {pause:.1f} s")

    def check_idle_line(self) -> None:
        before = self.capture.bytes["port22"]
        time.sleep(IDLE_SECONDS)
        monthly = (self.capture.bytes["port22"] - before) * 30 * 86400 / IDLE_SECONDS
        self.saw(f"the idle LTE line carries {monthly / 1e6:.0f} MB a month; the estimate: "
                 f"{self.api('GET', f'sites/{self.ids[self.oslo]}/probe-traffic')['items'][1]}")
        self.assertLess(monthly, 100e6)

    def status(self) -> dict:
        return json.loads(self.ok(self.run_at(self.oslo, "status", "-o", "json")))

    def check_lost_fibre(self) -> None:
        began = time.monotonic()
        self.oslo.lose(FIBER, 100)
        self.goes_on("the fibre is cut", began)
        self.wait_for_lte()
        began = time.monotonic()
        self.oslo.lose(FIBER, 0)
        self.return_to_fibre()
        self.goes_on("the fibre returns", began)
        wait_for("the link to the cluster to leave LTE", lambda: (self.status()["cluster"] or "").endswith("via eth1"), 180)

    def check_new_lease(self) -> None:
        """The new gateway answers only once the cluster has seen the outage, so that no older result counts as the recovery."""
        began = time.monotonic()
        self.oslo.router.sh("ip -4 address flush dev eth1; ip address add 198.18.99.7/24 dev eth1; ip route add default via 198.18.99.1")
        self.wait_for_lte()
        shell("ip address add 198.18.99.1/24 dev port21")
        wait_for("the hub to have the new address", lambda: "198.18.99.7:" in self.bern.router.sh("wg show patronus11 endpoints"))
        self.return_to_fibre()
        self.goes_on("the fibre has another address and gateway", began)

    def check_second_choices(self) -> None:
        began = time.monotonic()
        for line in (FIBER, LTE):
            self.bern.lose(line, 100)
        self.saw(f"the first hub dies: the longest pause was {self.echoes.wait_replies('Basel', began):.1f} s")
        wait_for("the second hub to be reported", lambda: self.end_of(self.backup, self.oslo) == APPLIED)
        self.assertNotIn("applied", self.end_of(self.main, self.oslo))
        self.assertEqual(self.lines_of_oslo(), [True, True])
        for line in (FIBER, LTE):
            self.bern.lose(line, 0)
        self.echoes.wait_replies("Bern")
        self.return_to_fibre()

        self.ok(self.ctl("policy", "set", "backup", "--disable"))
        self.set_policy("--max-latency", "0.001")
        self.oslo.lose(FIBER, 25)
        wait_for("the better of the bad paths", lambda: "second-choice path" in self.end_of(self.main, self.oslo)
                 and self.status()["pairs"][0]["path"].startswith("auto@wwan0"), 60)
        self.assertIn("policy_outside_limits", self.alarms())
        self.echoes.wait_replies("Bern")
        self.oslo.lose(FIBER, 0)
        self.set_policy("--max-latency", "1000", "--max-loss", "none")
        self.return_to_fibre()

    def check_foreign_source(self) -> None:
        """The hub takes from the branch only the branch's own addresses."""
        self.oslo.host.sh("ip address add 10.3.0.99/32 dev eth0")
        with self.bern.host.socket(socket.SOCK_DGRAM) as receiver:
            receiver.bind((self.bern.host_address, 0))
            receiver.settimeout(20)
            for source in ("10.3.0.99", self.oslo.host_address):
                with self.oslo.host.socket(socket.SOCK_DGRAM) as sender:
                    sender.bind((source, 0))
                    sender.sendto(source.encode(), receiver.getsockname())
            self.assertEqual(receiver.recv(100).decode(), self.oslo.host_address)

    def check_without_cluster(self) -> None:
        stored = self.home(self.oslo) / "agent/plan.json"

        def is_stored() -> bool:
            """The cluster may still be returning to the preferred path, so its selection is read each time."""
            selected = self.api("GET", f"policies/{self.main}/pairs")["items"][0]["selected_path"]
            return f'"selected_path":"{selected}"' in stored.read_text()

        wait_for("the agent to store its plan", is_stored)
        for node in self.cluster.nodes:
            node.kill()
        self.stop_agent(self.oslo)
        self.oslo.router.sh("ip link delete patronus11")
        self.assertIn("No route to host", self.oslo.router.sh(f"ip route get {SERVICE} 2>&1 || true"))
        self.oslo.lose(FIBER, 100)
        began = time.monotonic()
        self.start_agent(self.oslo)
        self.goes_on("the agent starts without the cluster, its tunnel and its fibre", began)
        wait_for("the status to show it", lambda: [line["works"] for line in self.status()["lines"] if "works" in line] == [False, True])
        print(self.ok(self.run_at(self.oslo, "status")))
        self.oslo.lose(FIBER, 0)
        for node in self.cluster.nodes:
            node.start()
        self.cluster.wait_ready()

    def check_networkd(self) -> None:
        """While the agent is stopped, systemd-networkd gets a new modem, restarts, and gets another one."""
        router = self.oslo.router
        self.stop_agent(self.oslo)
        listing = "ip rule; ip -6 rule; ip route show table all | grep 'metric 157'"
        before = router.sh(listing)
        router.sh("""mkdir -p /run/systemd; mount -t tmpfs none /run/systemd; mkdir /run/systemd/network
            mount -t tmpfs none /etc/systemd; mount -t sysfs -o ro none /sys
            printf '[Match]\\nName=modem*\\n[Network]\\nAddress=192.168.9.2/24\\n' >/run/systemd/network/modem.network""")
        for run in (1, 2):
            router.sh("ip rule add priority 51 table 50 protocol 157; rm -f /run/systemd/netif/state")
            with subprocess.Popen([*router.enter, NETWORKD], env={"DBUS_SYSTEM_BUS_ADDRESS": "unix:path=/run/systemd/no-bus"}) as networkd:
                try:
                    wait_for("networkd to run", lambda: "state" in router.sh("ls /run/systemd/netif || true"))
                    router.sh(f"ip link add name modem{run} type veth peer name antenna{run}; ip link set antenna{run} up")
                    wait_for("networkd to delete foreign rules", lambda: "lookup 50" not in router.sh("ip rule"))
                    wait_for("networkd to configure the modem", lambda: "192.168.9.2" in router.sh(f"ip address show modem{run}"))
                finally:
                    networkd.terminate()
            self.assertEqual(router.sh(listing), before)
        self.echoes.wait_replies("Bern")
        self.assertEqual(self.capture.leaks, [])
        self.start_agent(self.oslo)

    def check_revocation(self) -> None:
        self.ok(self.ctl("site", "revoke", "Oslo", "--yes"))
        wait_for("the hub to drop the branch's key", lambda: self.bern.router.sh("wg show all peers") == "")
        wait_for("the replies to end", lambda: time.monotonic() - self.echoes.replies[-1][0] > 1)
        self.assertEqual(self.agents[self.oslo].wait(60), 5)
        self.assertEqual(self.capture.leaks, [])
        self.ok(self.run_at(self.oslo, "leave"))
        left = self.oslo.router.sh("ip link; ip rule; ip -6 rule; ip route show table all")
        self.assertNotRegex(left, "patronus|metric 157|lookup (7700|177)")

    def test_a_download_survives(self) -> None:
        self.follow_guide()
        self.return_to_fibre()
        wait_for("the second hub's paths too", lambda: self.alarms() == [], 90)
        hubs = {"Bern": self.bern.host, "Basel": self.basel.host}
        self.echoes = self.stack.enter_context(contextlib.closing(Echoes(self.oslo, SERVICE, hubs)))
        self.download = self.stack.enter_context(contextlib.closing(Download(self.oslo, self.bern)))
        self.goes_on("all is well", time.monotonic())
        print(self.ok(self.run_at(self.oslo, "status")))
        self.check_foreign_source()
        self.check_lost_fibre()
        if IDLE_SECONDS:
            self.check_idle_line()
        self.check_new_lease()
        self.check_second_choices()
        self.check_networkd()
        self.check_without_cluster()
        self.check_revocation()
        self.has_passed = True


if __name__ == "__main__":
    main()
