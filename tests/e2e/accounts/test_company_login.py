"""Each kind of login in Chromium through HAProxy, while the node that has served a step is killed before the next one. The
provider is npm's oidc-provider, passkeys are Chromium's virtual ones, and codes come from oathtool."""

from __future__ import annotations

import json
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import parse_qsl, urljoin, urlsplit

from browser import Page
from case import main
from client import Answer, Client
from cluster import ADMIN, PASSWORD, Node
from company import CompanyCase
from pages_data_case import accessibility_findings
from programs import require_program
from test_applications import Browser as Cookies
from waiting import wait_for

USER = "cy@example.org"
JSON = {"Content-Type": "application/json"}


def type_password(page: Page) -> None:
    page.wait_text("Email address")
    page.fill({"email": USER, "password": PASSWORD})
    page.click("button:text-is('Log in')")
    page.wait_text("Verify your identity")


def go_through_provider(page: Page, who: str) -> Page:
    page.click("button:text-is('Continue with Corp')")
    page.call("fill", "[name=who]", who)
    page.click("button:text-is('Go')")
    return page


class App:
    """An authenticator app whose user waits for a code that is unused."""

    def __init__(self, secret: str) -> None:
        self.secret = secret
        self.step = 0

    def code(self) -> str:
        self.step = max(self.step + 1, int(time.time()) // 30)
        wait_for("the time of the next code", lambda: int(time.time()) // 30 + 1 >= self.step, 60)
        return subprocess.check_output([require_program("oathtool"), "--totp", "-b", "-N", f"@{self.step * 30}", self.secret],
                                       text=True).strip()


class CompanyLogin(CompanyCase):
    def at_two_nodes(self, path: str, bodies: list[dict[str, str]], headers: dict[str, str]) -> list[int]:
        self.killer.heal()

        def send(node: Node, body: dict[str, str]) -> Answer:
            client = Client(node.port, self.authority.client_context())
            return client.ask("POST", path, json.dumps(body).encode(), JSON | headers)

        with ThreadPoolExecutor(2) as pool:
            return sorted(one.status for one in pool.map(send, self.cluster.nodes, bodies))

    def answer_of_provider(self, location: str) -> dict[str, str]:
        """What it sends to the callback, without a real browser."""
        browser = Cookies(self.authority)
        url = urlsplit(urljoin(self.issuer, browser.open(location).headers["location"]))
        cookies = "; ".join(f"{name}={value}" for name, value in browser.cookies[url.netloc].items())
        sent = Client(self.provider_port, self.authority.client_context()).ask("POST", url.path, b"who=ann", {"Cookie": cookies})
        back = browser.open(urljoin(self.issuer, sent.headers["location"])).headers["location"]
        return dict(parse_qsl(urlsplit(back).query))

    def test_set_up_and_mistakes(self) -> None:
        def told(*arguments: str, **variables: str) -> str:
            self.ctl("sso", "set", *arguments, **variables)
            return self.ctl("sso", "test", code=1)

        provider = self.start_provider("RS256")
        self.assertIn("--public-url", self.set_provider())
        self.assertIn("--provider-ca", told("--public-url", "https://elsewhere.example"))
        self.assertIn("must be registered with the redirect URI https://elsewhere.example/",
                      told("--provider-ca", str(self.authority.certificate)))
        self.assertIn("check the client id and secret", told("--public-url", self.dashboard, PATRONUS_CLIENT_SECRET="mistyped"))
        self.assertIn(f"{self.dashboard}/api/v1/auth/sso/callback", self.set_provider("--proxy", f"http://127.0.0.1:{self.proxy_port}"))
        self.assertNotIn("proxied", provider.log.read_text())
        self.assertIn("ok  redirect (dashboard1, dashboard2, dashboard3)", self.ctl("sso", "test"))
        self.assertIn("proxied", provider.log.read_text())
        self.assertNotIn("proxy", self.ctl("sso", "unset", "proxy"))

        # With two codes for one attempt, it is not the provider that refuses the second.
        begun = self.assert_status(self.cluster.balancer.client().post("/api/v1/auth/sso/begin"), 200)
        cookie = {"Cookie": "; ".join(one.split(";")[0] for one in begun.cookies)}
        answers = [self.answer_of_provider(begun.json()["location"]) for _ in range(2)]
        self.assertEqual(self.at_two_nodes("/api/v1/auth/sso/login", answers, cookie), [200, 401])
        self.assertEqual(self.at_two_nodes("/api/v1/auth/sso/login", answers, cookie), [401, 401])

        self.assertIn("the response exceeds 262144 bytes", told("--issuer", self.issuer + "/huge", "--no-client-secret"))
        self.ctl("sso", "set", "--issuer", self.issuer + "/silent", "--no-client-secret")
        node = self.cluster.nodes[0]
        with ThreadPoolExecutor(1) as pool:
            hanging = pool.submit(node.post, "/api/v1/auth/sso/test")
            wait_for("the node to ask the provider", lambda: "silent" in provider.log.read_text())
            self.assert_status(node.ask("GET", "/api/v1/users"), 200)
            self.assertFalse(hanging.done())
            self.assertIn("timed out", hanging.result().json()["checks"][0]["detail"].lower())

    def test_provider(self) -> None:
        provider = self.start_provider("RS256")
        self.name_hosts()
        self.set_provider("--name", "Corp", "--member-group", "staff", "--copy-group", "shop team=shop",
                          "--provider-ca", str(self.authority.certificate))
        ann = go_through_provider(self.open(self.dashboard + "/#/access"), "ann")
        ann.wait_text("Ann Åberg", "API tokens", "shop")
        self.assertIn("logged in as ann@corp.example", self.log_in_program(ann, "ann"))
        bob = go_through_provider(self.open(self.report), "bob")
        self.assertIn('"remote-role", "member"', self.assert_at_application(bob, "bob@corp.example"))

        self.killer.heal()
        for who, why in (("guest", "none of the groups 'guests' grants a role"), ("nobody", "access_denied"),
                         ("impostor", f"Another user already has the email address {ADMIN}")):
            go_through_provider(self.open(self.dashboard, kills=False), who).wait_text(why)
        users = json.loads(self.ctl("user", "list", "-o", "json", user="ann"))["items"]
        self.assertEqual(sorted(one["email"] for one in users), sorted([ADMIN, "ann@corp.example", "bob@corp.example"]))

        ann.call("goto", f"{self.issuer}/session/end")
        ann.click("button:text-is('Leave')")
        ann.wait_text("You have left.")
        wait_for("her sessions to end",
                 lambda: not json.loads(self.ctl("session", "list", "--user", "ann@corp.example", "-o", "json"))["items"])

        provider.kill()
        bob.call("reload")
        self.assert_at_application(bob, "bob@corp.example")
        self.ctl("login", "--email", ADMIN)
        self.start_provider("ES256")
        again = go_through_provider(self.open(self.dashboard), "ann")
        again.wait_text("Ann Åberg")
        self.finish(13, ann, bob, again)

    def test_other_algorithms_and_another_account(self) -> None:
        self.name_hosts()
        self.set_provider("--name", "Corp", "--viewer-group", "staff", "--provider-ca", str(self.authority.certificate))
        page = self.open(self.dashboard, kills=False)
        for algorithm in ("PS256", "ES384", "EdDSA"):
            provider = self.start_provider(algorithm)
            go_through_provider(page, "ann").wait_text("Ann Åberg")
            page.click("button:text-is('Log out')")
            page.click("button:text-is('Use a different account')")
            page.call("fill", "[name=who]", "bob")
            page.call("goto", self.dashboard)
            provider.kill()

    def invited(self, kills: bool = True) -> Page:
        """An operator who has chosen a password, and must add a factor."""
        self.name_hosts()
        self.ctl("config", "set", "second_factor_roles", "operator")
        page = self.open(self.ctl("user", "invite", USER, "--role", "operator").splitlines()[0], kills)
        page.wait_text("Choose your password")
        page.fill({"password": PASSWORD})
        page.click("form button.main")
        page.wait_text("Add a second factor", "protected only by your password")
        self.assertEqual(accessibility_findings(page), [])
        return page

    def take_recovery_codes(self, page: Page) -> list[Any]:
        codes = re.findall(r"(?:[A-Z2-7]{4}-){3}[A-Z2-7]{4}", page.wait_text("Keep these recovery codes", selector="dialog"))
        self.assertEqual(len(codes), 10)
        page.click("dialog .buttons button")
        page.wait_text("Writes are available")
        return codes

    def test_app(self) -> None:
        page = self.invited()
        page.click("button:text-is('Add app'):not([aria-disabled])")
        page.wait_text("Scan the QR code")
        self.assertEqual(accessibility_findings(page), [])
        picture = self.cluster.directory / "code.png"
        page.screenshot(picture)
        uri = subprocess.check_output([require_program("zbarimg"), "-q", "--raw", "--nodbus", str(picture)], text=True).strip()
        self.assertTrue(uri.startswith(f"otpauth://totp/localhost:{USER}?"), uri)
        app = App(dict(parse_qsl(urlsplit(uri).query))["secret"])
        page.fill({"code": app.code()})
        page.click("dialog button.main")
        recovery = self.take_recovery_codes(page)

        def log_in(url: str, code: Any) -> Page:
            other = self.open(url)
            type_password(other)
            other.fill({"code": code()})
            other.click("button:text-is('Log in')")
            return other

        second = log_in(self.dashboard, app.code)
        second.wait_text("Writes are available")
        self.assert_at_application(log_in(self.report, lambda: recovery[0].lower()), USER)
        log_in(self.dashboard, lambda: recovery[0]).wait_text("authenticator code or an unused recovery code")
        log_in(self.dashboard, lambda: recovery[1]).wait_text("Writes are available")
        self.assert_at_application(log_in(self.report, app.code), USER)
        self.assertIn(f"logged in as {USER}", self.log_in_program(second, "cy"))

        for code in (recovery[2], app.code()):
            body = {"email": USER, "password": PASSWORD, "code": code}
            self.assertEqual(self.at_two_nodes("/api/v1/auth/login", [body, body], {}), [200, 401])
        self.assertIn("add --code", self.ctl("login", "--email", USER, code=5, user="cy"))
        self.ctl("login", "--email", USER, "--code", recovery[3], user="cy")
        self.ctl("user", "reset-factors", USER)
        self.assertIn("your role requires a second factor", self.ctl("login", "--email", USER, user="cy"))
        self.finish(21, page, second)

    def test_a_security_key_that_stores_nothing(self) -> None:
        page = self.invited(kills=False)
        page.call("add_authenticator", {"protocol": "u2f", "transport": "usb"})
        page.click("button:text-is('Add passkey'):not([aria-disabled])")
        page.fill({"name": "key"})
        page.click("dialog button.main")
        self.take_recovery_codes(page)
        page.click("button:text-is('Log out')")
        type_password(page)
        page.click("button:text-is('Use a passkey')")
        page.wait_text("Writes are available")

    def test_passkey(self) -> None:
        page = self.invited()
        page.call("add_authenticator")
        page.click("button:text-is('Add passkey'):not([aria-disabled])")
        page.fill({"name": "laptop"})
        page.click("dialog button.main")
        self.take_recovery_codes(page)
        for url in (self.dashboard, self.report):
            for has_password in (False, True):
                page.call("goto", self.dashboard)
                page.click("button:text-is('Log out')")
                page.wait_text("Email address")
                page.call("goto", url)
                if has_password:
                    type_password(page)
                page.click("button:text-is('Use a passkey')")
                if url == self.report:
                    self.assert_at_application(page, USER)
                else:
                    page.wait_text("Writes are available")
        self.assertIn(f"logged in as {USER}", self.log_in_program(page, "cy"))
        opened = json.loads(self.ctl("audit", "list", "--action", "session.open", "-o", "json"))["items"]
        self.assertEqual(sum("with a passkey" in one["detail"] for one in opened), 4)
        self.finish(18, page)


if __name__ == "__main__":
    main()
