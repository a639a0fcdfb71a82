"""Another application behind the real Traefik with the project's example. For make test-full."""

from __future__ import annotations

from urllib.parse import urlsplit

import test_applications
from case import main
from cluster import ROOT
from offsite import from_conda
from test_applications import Browser, Proxy, example

TRAEFIK = ROOT / "deploy" / "traefik" / "patronus.yml"


class BehindTraefik(test_applications.Applications):
    def start_traefik(self, port: int) -> Proxy:
        directory = self.authority.directory / "traefik"
        directory.mkdir()
        pem = self.authority.issue_host("app.test")
        routes = directory / "patronus.yml"
        routes.write_text(example(TRAEFIK, {
            "`app.example.org`": "`app.test`", "127.0.0.1:3000": self.application.address,
            "https://dashboard.example.org": self.dashboard,
            "/etc/traefik/patronus-ca.crt": str(self.authority.certificate),
        }) + f"tls:\n  stores:\n    default:\n      defaultCertificate: {{certFile: {pem}, keyFile: {pem}}}\n")
        return Proxy([str(from_conda("traefik") / "traefik"), f"--entrypoints.https.address=127.0.0.1:{port}",
                      f"--providers.file.filename={routes}", "--global.checknewversion=false"], directory, port,
                     self.authority.client_context())

    def test_a_user_comes_and_goes(self) -> None:
        url = self.behind["Caddy"]  # its port is free here
        self.behind = {"Traefik": url}
        with self.cluster.start():
            proxy = self.start_traefik(urlsplit(url).port or 0)
            self.addCleanup(proxy.program.kill)
            self._add_user()
            self._add_application()
            browser = Browser(self.authority)
            self._log_in(browser, url)
            self._check_headers(browser, url)
            for path in ("/admin", "/admin/users?x=1", "/%61dmin", "/ADMIN", "/x/../admin", "/;x/admin", "//admin"):
                self._refused(browser.open(url + path), 403)
            for path in ("/", "/admin"):
                self._refused(browser.open(url + path, headers={"Connection": "Upgrade", "Upgrade": "h2c"}), 404)
            self.assertNotIn("script_name", self._headers(browser.open(url, headers={"SCRIPT_NAME": "/x"})))
            self._open_three_tabs(url)
            self._check_public_path(url)
            self._log_out_at(url)
            self._check_programs()
            self._kill_a_node(browser)
            self._log_out(browser)
            self._add_conditions()
            self._check_conditions(url)
        self.saw("login, return to the page, roles, a node killed, logout")


if __name__ == "__main__":
    main()
