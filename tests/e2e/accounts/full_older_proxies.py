"""HAProxy, nginx and Caddy with the files of release 0.3.0, which know no Remote-Username. For make test-full."""

from __future__ import annotations

import subprocess
from pathlib import Path
from unittest import mock

import test_applications
from case import main
from cluster import ROOT
from test_applications import Browser, start_caddy, start_nginx

RELEASE = "ee0a7a89"


class BehindOlderProxies(test_applications.Applications):
    def released(self, name: str) -> Path:
        copy = self.authority.directory / f"released-{Path(name).name}"
        copy.write_bytes(subprocess.check_output(["git", "-C", str(ROOT), "show", f"{RELEASE}:deploy/{name}"]))
        return copy

    def test_a_user_comes_and_goes(self) -> None:
        balancer = self.cluster.balancer
        balancer.configuration = self.released("haproxy/haproxy.cfg")
        balancer.environment["FRONT_LUA"] = str(self.released("haproxy/login.lua"))
        files = {"NGINX": self.released("nginx/patronus.conf"), "CADDY": self.released("caddy/Caddyfile")}
        with self.cluster.start(), mock.patch.multiple(test_applications, **files):
            pem = self.authority.issue_host("app.test")
            for start, port in ((start_nginx, self.nginx_port), (start_caddy, self.caddy_port)):
                self.addCleanup(start(self.authority, pem, port, self.application.address, balancer.port).program.kill)
            self._add_user()
            self._add_application()
            browser = Browser(self.authority)
            for name, url in self.behind.items():
                self._log_in(browser, url)
                self.assertEqual(self._headers(browser.open(url))["remote-user"], [self.user_id])
                for path in ("/", "/static/a.css"):
                    for header in ("Remote-Username", "remote_username"):
                        forged = browser.open(url + path, headers={header: "root"})
                        self.assertTrue(forged.status == 403 or b"root" not in self.assert_status(forged, 200).body, (name, forged))
            # They don't name the client, so a rule by network admits nobody.
            self._add_conditions()
            for name in ("nginx", "Caddy"):
                self._refused(browser.open(self.behind[name] + "/office?client=10.0.0.1", headers={"X-Real-IP": "10.0.0.1"}), 403)


if __name__ == "__main__":
    main()
