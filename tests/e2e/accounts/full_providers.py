"""Gitea as the provider for single sign-on."""

from __future__ import annotations

import base64
import json
import os
import subprocess

from case import main
from client import Client
from cluster import PASSWORD
from company import CompanyCase
from offsite import Program, from_conda
from waiting import wait_for

SETTINGS = """I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://127.0.0.1:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
"""


class Gitea(CompanyCase):
    def test_it_passes_the_test_and_logs_a_user_in(self) -> None:
        home = self.cluster.directory / "gitea"
        home.mkdir()
        (home / "app.ini").write_text(SETTINGS.format(port=self.provider_port))
        gitea = [str(from_conda("gitea") / "gitea"), "--work-path", str(home), "--config", str(home / "app.ini")]
        environment = {"HOME": str(home), "PATH": os.environ["PATH"]}
        for command in (["migrate"], ["admin", "user", "create", "--username", "ann", "--email", "ann@corp.example", "--password", PASSWORD,
                                      "--must-change-password=false"]):
            subprocess.run([*gitea, *command], env=environment, capture_output=True, check=True)
        server = Program([*gitea, "web"], environment, home / "web.log")
        self.addCleanup(server.kill)
        client = Client(self.provider_port)
        wait_for("Gitea", lambda: client.ask("GET", "/api/healthz").status == 200)
        wanted = {"name": "Patronus", "confidential_client": True, "redirect_uris": [self.dashboard + "/api/v1/auth/sso/callback"]}
        headers = {"Content-Type": "application/json", "Authorization": "Basic " + base64.b64encode(f"ann:{PASSWORD}".encode()).decode()}
        made = self.assert_status(client.ask("POST", "/api/v1/user/applications/oauth2", json.dumps(wanted).encode(), headers), 201).json()

        self.ctl("sso", "set", "--issuer", f"http://127.0.0.1:{self.provider_port}", "--client-id", made["client_id"], "--name", "Gitea",
                 "--domain", "corp.example", "--default-role", "viewer", "--public-url", self.dashboard, PATRONUS_CLIENT_SECRET="mistyped")
        self.assertIn("check the client id and secret", self.ctl("sso", "test", code=1))
        self.ctl("sso", "set", PATRONUS_CLIENT_SECRET=made["client_secret"])
        self.saw(self.ctl("sso", "test"))
        page = self.open(self.dashboard, kills=False)
        page.click("button:text-is('Continue with Gitea')")
        page.call("fill", "[name=user_name]", "ann")
        page.call("fill", "[name=password]", PASSWORD)
        page.call("press", "Enter")
        page.click("#authorize-app")
        page.wait_text("Writes are available")


if __name__ == "__main__":
    main()
