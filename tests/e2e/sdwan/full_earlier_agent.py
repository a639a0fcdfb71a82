"""A branch with the agent of the latest release keeps its own tunnels to a hub that has this build's agent and --wireguard."""

from __future__ import annotations

from case import main
from releases import LATEST, programs_of
from site_network import FIBER
import test_own_tunnels


class EarlierAgent(test_own_tunnels.OwnTunnels):
    def test_reports_are_true(self) -> None:
        self.programs[self.oslo] = programs_of(LATEST) / "patronusctl"
        self.declare_uplinks_private()
        self.join(self.bern, self.invitation, "--route", "10.0.0.0/8", "--wireguard")
        self.join(self.oslo, self.invitation, "--route", "10.0.0.0/8")
        self.return_to_fibre()
        self.start_traffic()
        self.assertIn("not encrypted because Oslo joined without --wireguard", self.end_of(self.policy, self.oslo, "destination"))
        for site in (self.bern, self.oslo):
            site.lose(FIBER, 100)
        self.echoes.wait_replies("Bern")
        for site in (self.bern, self.oslo):
            site.lose(FIBER, 0)

        self.stop_agent(self.oslo)
        del self.programs[self.oslo]
        self.ok(self.run_at(self.oslo, "join", "--route", "10.0.0.0/8", "--wireguard"))
        self.start_agent(self.oslo)
        self.return_to_fibre()
        self.wait_said(test_own_tunnels.APPLIED)
        self.echoes.wait_replies("Bern")
        self.assertIn("dev patronus", self.oslo.router.sh(f"ip route get {self.bern.host_address}"))
        self.assertEqual(self.capture.leaks, [])
        self.has_passed = True


if __name__ == "__main__":
    main()
