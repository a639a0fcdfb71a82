"""A cluster behind HAProxy with a protected application, an OpenID Connect provider, and something that kills the node that
has served a step of a login before the next step goes on."""

from __future__ import annotations

import os
import re
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, Optional

from balanced import BalancedCluster
from browser import Browser, Page
from case import Case
from certificates import patronusctl
from cluster import ADMIN, PASSWORD, clean_environment
from confirmation import confirmed
from offsite import Program, installed
from ports import Ports
from test_applications import LUA, Application
from waiting import wait_for

CLIENT_SECRET = "a secret: with+signs/&%"
STEPS = ["*/api/v1/auth/login*", "*/api/v1/auth/sso/*", "*/api/v1/auth/passkeys*", "*/api/v1/auth/totp*",
         "*/api/v1/auth/devices/*", "*/api/v1/auth/invitation", "*/_patronus/login*"]


class Killer:
    """The browser asks it before each step, and names the node that has served the last one."""

    def __init__(self, cluster: BalancedCluster) -> None:
        self.cluster = cluster
        self.kills = 0
        self.leaders = 0
        self.lock = threading.Lock()
        killer = self

        class Handler(BaseHTTPRequestHandler):
            def log_message(self, *_arguments: Any) -> None:
                pass

            def do_GET(self) -> None:
                killer.kill(self.path[1:])
                self.send_response(204)
                self.end_headers()

        self.server = HTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}/"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def heal(self) -> None:
        for node in self.cluster.nodes:
            if not node.alive():
                node.start()
        self.cluster.wait_ready()
        self.cluster.balancer.wait_all_up()

    def kill(self, name: str) -> None:
        with self.lock:
            self.heal()
            node = self.cluster.node(name)
            self.leaders += node.is_leader()
            self.kills += 1
            node.kill()

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()


class CompanyCase(Case):
    def setUp(self) -> None:
        application = Application()
        self.addCleanup(application.close)
        self.cluster = BalancedCluster(front={"FRONT_APP1": application.address, "FRONT_APP_HOST": "app.localhost",
                                              "FRONT_LUA": str(LUA)})
        self.addCleanup(self.cluster.start().close)
        assert self.cluster.authority is not None
        self.authority = self.cluster.authority
        self.dashboard = f"https://localhost:{self.cluster.balancer.port}"
        self.report = f"https://app.localhost:{self.cluster.balancer.port}/report?year=2024"
        self.killer = Killer(self.cluster)
        self.addCleanup(self.killer.close)
        self.ports = Ports()
        self.addCleanup(self.ports.release)
        self.provider_port, self.proxy_port = self.ports.take(), self.ports.take()
        self.issuer = f"https://127.0.0.1:{self.provider_port}"
        self.browser: Optional[Browser] = None
        self.ctl("login", "--email", ADMIN)

    def name_hosts(self) -> None:
        self.ctl("config", "set", "public_url", self.dashboard, "app_hosts", f"app.localhost:{self.cluster.balancer.port}")

    def start_provider(self, algorithm: str) -> Program:
        pem = self.authority.directory / "provider.pem"
        if not pem.exists():
            self.authority.issue_host("provider")
        log = self.cluster.directory / f"provider-{algorithm}.log"
        modules = installed("oidc-provider") / "node_modules"
        provider = Program(["node", str(Path(__file__).with_name("oidc_provider.js")), str(modules), str(pem),
                            str(self.provider_port), str(self.proxy_port), self.dashboard, algorithm],
                           {"CLIENT_SECRET": CLIENT_SECRET, "TAKEN_ADDRESS": ADMIN, "PATH": os.environ["PATH"],
                            "NODE_EXTRA_CA_CERTS": str(self.authority.certificate)}, log)
        self.addCleanup(provider.kill)
        wait_for("the provider to listen", lambda: "listening" in log.read_text() or not provider.alive())
        self.assertTrue(provider.alive(), provider.tail())
        return provider

    def start_ctl(self, *arguments: str, user: str = "admin", **variables: str) -> subprocess.Popen[str]:
        environment = clean_environment({"XDG_STATE_HOME": str(self.cluster.directory / user), "PATRONUS_PASSWORD": PASSWORD,
                                         "PATRONUS_ENDPOINTS": self.dashboard, "PATRONUS_CA": str(self.authority.certificate),
                                         **variables})
        program = subprocess.Popen([str(patronusctl()), *confirmed(arguments)], env=environment, stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True)
        self.addCleanup(program.kill)
        return program

    def ctl(self, *arguments: str, code: int = 0, user: str = "admin", **variables: str) -> str:
        program = self.start_ctl(*arguments, user=user, **variables)
        output = program.communicate(timeout=120)[0]
        self.assertEqual(program.returncode, code, f"{arguments}: {output}")
        return output

    def set_provider(self, *more: str) -> str:
        return self.ctl("sso", "set", "--issuer", self.issuer, "--client-id", "patronus", "--admin-group", "it", *more,
                        PATRONUS_CLIENT_SECRET=CLIENT_SECRET)

    def open(self, url: str, kills: bool = True) -> Page:
        """In a browser without cookies."""
        if self.browser is None:
            self.browser = Browser()
            self.addCleanup(self.browser.__exit__, None, None, None)
        page = self.browser.open("about:blank")
        if kills:
            page.call("ask_before", STEPS, self.killer.url)
        page.call("goto", url)
        return page

    def assert_at_application(self, page: Page, email: str) -> str:
        page.call("waitForURL", self.report)
        return page.wait_text(f'"remote-email", "{email}"')

    def log_in_program(self, page: Page, user: str) -> str:
        """patronusctl login, confirmed in this page."""
        program = self.start_ctl("login", user=user)
        assert program.stdout is not None
        line = program.stdout.readline()
        printed = re.search(r"open (\S+) in a browser and enter the code (\S+)", line)
        assert printed, line
        page.call("goto", printed[1])
        page.wait_text("Device login")
        page.fill({"code": printed[2].lower()})
        page.click("main form button")
        page.wait_text("patronusctl at 127.0.0.1 will be logged in as")
        page.click("dialog button.main")
        output = program.communicate(timeout=120)[0]
        self.assertEqual(program.returncode, 0, output)
        page.call("press", "Escape")
        return output

    def finish(self, steps: int, *pages: Page) -> None:
        self.assertGreaterEqual(self.killer.kills, steps)
        self.assertEqual([fault for page in pages for fault in page.faults()], [])
        self.saw(f"{self.killer.kills} nodes killed between steps, {self.killer.leaders} of them leaders")
