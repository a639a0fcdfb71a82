"""Traffic between sites follows the selected path: real agents, routes and tunnels in network namespaces (site_network.py).

A policy that is changed takes the best path at once, which brings traffic back to a repaired line here. With WAIT_FOR_HOLD_TIME=1, the test
waits the three minutes instead."""

from __future__ import annotations

import contextlib
import json
import os
import time
from datetime import datetime
from typing import Any

from case import main
from site_network import CLUSTER_ADDRESS, FIBER, LTE, Site, Traffic
from sites_case import SitesCase
from waiting import wait_for

HOLD_SECONDS = 400 if os.environ.get("WAIT_FOR_HOLD_TIME") == "1" else 0
COMMAND_AS_NAME = "$(touch hacked); `touch hacked` --help"
# It notes what it was given, and fails while a file says so.
ROUTE_PROGRAM = """#!/bin/sh
cd "$(dirname "$0")"
if [ -e broken ]; then echo "the router refuses the login"; exit 3; fi
echo $# >>arguments
cat >>calls
"""


class SiteRouting(SitesCase):
    """Bern is the hub. Oslo has the traffic, and the third site has a program for its routes."""

    probe_interval = "100ms"  # A lossy line is usable again once its losses are 60 probes old.

    def setUp(self) -> None:
        self.bern, self.oslo, self.third = self.start_sites(2)

    def lines(self, site: Site, **fiber: str) -> list[dict[str, Any]]:
        return [{"address": f"{site.address(FIBER)}:7700", "interface_type": "fiber", "cost_per_gb": 0.1, "interface": "line1", **fiber},
                {"address": f"{site.address(LTE)}:7700", "interface_type": "lte", "cost_per_gb": 4, "interface": "line2"}]

    def join_sites(self) -> None:
        for site, name in ((self.bern, "Bern"), (self.oslo, "Oslo"), (self.third, COMMAND_AS_NAME)):
            self.ids[site] = self.create("sites", name=name, tags=["europe"], networks=[site.network], endpoints=self.lines(site))
        self.program = self.home(self.third) / "route"
        self.program.write_text(ROUTE_PROGRAM)
        self.program.chmod(0o700)
        invitation = self.invite("--tag", "europe")
        self.join(self.bern, invitation, "--route", "10.0.0.0/8")
        self.join(self.oslo, invitation, "--route", "0.0.0.0/0,::/0")
        self.join(self.third, invitation, "--route", "10.0.0.0/8", "--route-program", str(self.program))
        self.policy = "policies/" + self.create("policies", name="office", source_tag="europe", destination_site=self.ids[self.bern],
                                                prefer="cost", max_packet_loss_pct=5, max_latency_ms=1000)

    def pair(self, site: Site) -> Any:
        """Empty while the cluster has no leader."""
        answer = self.cluster.running()[0].ask("GET", f"/api/v1/{self.policy}/pairs?paths=true&site={self.ids[site]}")
        return answer.json()["items"][0] if answer.status == 200 else {}

    def wait_applied(self, site: Site, line: int, seconds: float = 0) -> None:
        """Until the cluster has selected this line of the site and the hub's fiber, and both ends have reported it."""
        wanted = (f"{site.address(line)}:7700", f"{self.bern.address(FIBER)}:7700", "applied", "applied")

        def is_applied() -> bool:
            pair = self.pair(site)
            return bool(pair) and wanted == (pair["source_endpoint"], pair["destination_endpoint"], pair["source"]["state"],
                                             pair["destination"]["state"])

        try:
            wait_for(f"line {line} of site {site.number} to be selected and applied", is_applied, seconds + 50)
        except AssertionError as error:
            raise AssertionError(f"{error}; the pair: {self.pair(site)}") from None

    def wait_traffic(self, line: int) -> float:
        """Until both directions use this line of Oslo and the hub's fiber, and data arrives. Returns when the later one moved."""
        ours, theirs = self.oslo.address(line), self.bern.address(FIBER)
        traffic = self.traffic
        wait_for(f"traffic to take line {line}", lambda: (traffic.way_from(self.oslo)[:2], traffic.way_from(self.bern)[:2])
                 == ((theirs, ours), (ours, theirs)))
        echoed, pongs = traffic.echoed, traffic.pongs
        wait_for("the connection and the pings to go on", lambda: traffic.errors or traffic.echoed > echoed and traffic.pongs > pongs)
        self.assertEqual(traffic.errors, [])
        return max(traffic.way_from(site).since for site in (self.oslo, self.bern))

    def follow(self, what: str, line: int, seconds: float = 0) -> None:
        self.wait_applied(self.oslo, line, seconds)
        moved = self.wait_traffic(line)
        switch = self.api("GET", f"{self.policy}/switches?site={self.ids[self.oslo]}")["items"][0]
        delay = moved - datetime.fromisoformat(switch["at"]).timestamp()
        self.saw(f"{what}: traffic moved {abs(delay):.3f} s {'after' if delay > 0 else 'before'} the selection ({switch['reason']})")

    def wait_paths_usable(self) -> None:
        wait_for("all paths to be usable", lambda: sorted(path["use"] for path in self.pair(self.oslo).get("paths", []))
                 == ["selected", "standby", "standby", "standby"])

    def take_best_path(self) -> None:
        self.change(self.policy, max_latency_ms=self.fields[self.policy]["max_latency_ms"] + 1)

    def repair(self) -> None:
        self.oslo.lose(FIBER, 0)
        self.wait_paths_usable()
        if not HOLD_SECONDS:
            self.take_best_path()
        self.follow("repaired", FIBER, HOLD_SECONDS)

    def check_lines_that_fail(self) -> None:
        self.oslo.lose(FIBER, 100)
        self.follow("cut", LTE)
        self.repair()
        self.oslo.lose(FIBER, 20)
        self.follow("lossy", LTE)
        self.repair()
        for what, percent in (("cut", 100), ("lossy", 20)):
            leader = self.cluster.leader()
            self.oslo.lose(FIBER, percent)
            leader.kill()
            self.follow(f"{what}, and the leader killed", LTE)
            self.repair()
            leader.start()
            self.cluster.wait_ready()

    def check_program(self) -> None:
        home = self.home(self.third)
        (home / "broken").touch()
        self.change(f"sites/{self.ids[self.bern]}", name="-rf " + COMMAND_AS_NAME, networks=[self.bern.network, "10.99.0.0/16"])
        wait_for("the failure to be shown", lambda: "the router refuses the login" in self.pair(self.third)["source"]["text"])
        (home / "broken").unlink()
        self.wait_applied(self.third, FIBER)
        *_, call = (one for one in map(json.loads, (home / "calls").read_text().splitlines()) if one["complete"])
        self.assertEqual(call["site_name"], COMMAND_AS_NAME)
        self.assertEqual([(route["network"], route["peer_name"], route["path"]["peer_address"]) for route in call["routes"]],
                         [(network, "-rf " + COMMAND_AS_NAME, self.bern.address(FIBER)) for network in (self.bern.network, "10.99.0.0/16")])
        self.assertEqual(set((home / "arguments").read_text().split()), {"0"})
        self.assertEqual(list(self.cluster.directory.rglob("hacked")), [])
        self.assertNotIn("7700", self.third.router.sh("ip rule; ip route show table all"))

    def check_own_table(self) -> None:
        router = self.oslo.router
        others = f"""ip route; ip route get {CLUSTER_ADDRESS}; ip route get {self.bern.address(FIBER)}
            ip route get {self.oslo.host_address}; ip route show table 7700 protocol static"""
        router.sh("ip route add 10.50.0.0/16 dev lan table 7700 protocol static; ip address add fd00:21::2/64 dev wan1 nodad")
        before = router.sh(others)
        self.change(self.policy, networks=["0.0.0.0/0", "::/0"])
        wait_for("the default route", lambda: "dev line1" in router.sh("ip route get 198.19.0.1 || true"))
        self.assertEqual(router.sh(others), before)

        router.sh("ip route delete default table 7700; ip rule delete priority 30000")
        wait_for("the route and the rule to be restored", lambda: "dev line1" in router.sh("ip route get 198.19.0.1 || true"))

        oslo = f"sites/{self.ids[self.oslo]}"
        self.change(oslo, endpoints=self.lines(self.oslo, interface=""))
        wait_for("the cause to be shown", lambda: "has neither a gateway nor an interface" in self.pair(self.oslo)["source"]["text"])
        self.change(oslo, endpoints=[line | {"interface": "", "gateway": "fd00:21::1"} for line in self.lines(self.oslo)])
        wait_for("routes over the gateway",
                 lambda: router.sh("ip route get 198.19.0.1 && ip route get fd99::1 || true").count("fd00:21::1 dev wan1") == 2)

        self.change(oslo, endpoints=[line | {"gateway": ""} for line in self.lines(self.oslo)])
        self.change(self.policy, networks=[])
        wait_for("the default routes to be removed",
                 lambda: "default" not in router.sh("ip route show table 7700; ip -6 route show table 7700"))
        self.assertEqual(router.sh(others), before)
        self.wait_applied(self.oslo, FIBER)
        self.wait_traffic(FIBER)

    def has_stored_fiber(self) -> bool:
        """The agent sets a route at once, and stores its plan within the next second."""
        plan = json.loads((self.home(self.oslo) / "agent/plan.json").read_text())
        selected = [(path["line"], path["peer_line"]) for part in plan["parts"] for pair in part["pairs"] for path in pair["paths"]
                    if path["id"] == pair["selected_path"]]
        return selected == [(f"{self.oslo.address(FIBER)}:7700", f"{self.bern.address(FIBER)}:7700")]

    def check_without_cluster(self) -> None:
        wait_for("the agent to store the selected path", self.has_stored_fiber)
        for node in self.cluster.nodes:
            node.kill()
        self.agents[self.oslo].kill()
        self.agents[self.oslo].wait()
        self.wait_traffic(FIBER)
        self.start_agent(self.oslo)
        self.oslo.lose(FIBER, 100)
        cut = time.time()
        self.saw(f"without the cluster, and after a restart of the agent: traffic moved {self.wait_traffic(LTE) - cut:.1f} s after the cut")
        self.oslo.lose(FIBER, 0)
        self.wait_traffic(FIBER)

    def check_leaving(self) -> None:
        self.agents[self.oslo].terminate()
        self.assertEqual(self.agents[self.oslo].wait(), 0)
        self.ok(self.run_at(self.oslo, "leave"))
        left = self.oslo.router.sh("ip rule; ip -6 rule; ip route show table all")
        self.assertEqual([line.split()[0] for line in left.splitlines() if " 7700" in line], ["10.50.0.0/16"])

    def test_traffic_follows_the_selected_path(self) -> None:
        self.join_sites()
        self.wait_paths_usable()
        self.take_best_path()
        self.wait_applied(self.oslo, FIBER)
        self.traffic = self.stack.enter_context(contextlib.closing(Traffic(self.oslo, self.bern)))
        self.wait_traffic(FIBER)
        self.check_program()
        self.check_own_table()
        self.check_lines_that_fail()
        self.check_without_cluster()
        self.check_leaving()
        self.has_passed = True
        self.saw(f"one TCP connection carried {self.traffic.echoed} messages through all of it")


if __name__ == "__main__":
    main()
