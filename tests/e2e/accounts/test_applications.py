"""Another application behind the real HAProxy, and behind the real nginx and Caddy with the project's examples: users log in to
it at the dashboard, whatever happens to the nodes."""

from __future__ import annotations

import json
import os
import shutil
import ssl
import threading
from http.cookies import SimpleCookie
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, Mapping, Optional
from urllib.parse import quote, unquote, urlsplit

from balanced import BalancedCluster
from browser import Browser as Chromium
from case import Case, main
from certificates import Authority
from client import Answer, Client
from cluster import ADMIN, PASSWORD, ROOT
from offsite import Program
from ports import Ports
from waiting import wait_for

LUA = ROOT / "deploy" / "haproxy" / "login.lua"
NGINX = ROOT / "deploy" / "nginx" / "patronus.conf"
CADDY = ROOT / "deploy" / "caddy" / "Caddyfile"
USER = {"email": "member@example.org", "name": "Ada Übermut", "role": "member", "password": "nine slow green herons"}
PAGE = "/reports/2024?sort=name&to=%2Fhome&q=a+b"
CHECK = "/api/v1/auth/check?client=127.0.0.1"
APP_COOKIE, ATTEMPT_COOKIE = "__Host-patronus_app", "__Host-patronus_login"


class Application:
    """Somebody else's program: answers with the request's headers."""

    def __init__(self) -> None:
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        self._server.daemon_threads = True
        self.address = f"127.0.0.1:{self._server.server_address[1]}"
        threading.Thread(target=self._server.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()

    @staticmethod
    def _handler() -> type[BaseHTTPRequestHandler]:
        class Handler(BaseHTTPRequestHandler):
            def log_message(self, *_arguments: Any) -> None:
                pass

            def _serve(self) -> None:
                told = json.dumps({"path": self.path, "headers": [[name.lower(), value] for name, value in
                                                                  self.headers.items()]}).encode()
                self.send_response(200)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(told)))
                self.end_headers()
                self.wfile.write(told)

            do_GET = do_POST = _serve

        return Handler


class Proxy:
    """An application's own load balancer: a real program with the project's example, at a port of this machine."""

    def __init__(self, command: list[str], directory: Path, port: int, context: ssl.SSLContext) -> None:
        self.program = Program(command, {"HOME": str(directory)}, directory / "output", directory)
        client = Client(port, context)
        wait_for(f"{command[0]} to answer", lambda: self._alive() and client.ask("GET", "/").status)

    def _alive(self) -> bool:
        assert self.program.alive(), f"it ended: {self.program.tail()}"
        return True


def found(program: str) -> str:
    path = shutil.which(program, path=os.environ.get("PATH", "") + ":/usr/sbin")
    assert path, f"{program} is not installed; run deploy/deps.sh test e2e"
    return path


def example(path: Path, names: Mapping[str, str]) -> str:
    """The project's example, with the test's names in place of its own."""
    text = path.read_text()
    for there, here in names.items():
        assert there in text, f"{path.name} does not have {there!r}"
        text = text.replace(there, here)
    return text


def start_nginx(authority: Authority, pem: Path, port: int, application: str, dashboard_port: int) -> Proxy:
    directory = authority.directory / "nginx"
    directory.mkdir()
    (directory / "patronus.conf").write_text(example(NGINX, {
        "listen 443 ": f"listen 127.0.0.1:{port} ", "127.0.0.1:3000": application,
        "server dashboard.example.org:443": f"server 127.0.0.1:{dashboard_port}",
        "Host dashboard.example.org": f"Host 127.0.0.1:{dashboard_port}", "dashboard.example.org": "localhost",
        "app.example.org;": "app.test;", "/etc/nginx/app.example.org.crt": str(pem), "/etc/nginx/app.example.org.key": str(pem),
        "/etc/nginx/patronus-ca.crt": str(authority.certificate)}))
    scratch = "".join(f"{kind}_temp_path {directory}/{kind};\n" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    configuration = directory / "nginx.conf"
    configuration.write_text(f"daemon off;\npid {directory}/pid;\nerror_log stderr;\nevents {{}}\n"
                             f"http {{\naccess_log off;\n{scratch}include {directory}/patronus.conf;\n}}\n")
    return Proxy([found("nginx"), "-p", str(directory), "-e", "stderr", "-c", str(configuration)], directory, port,
                 authority.client_context())


def start_caddy(authority: Authority, pem: Path, port: int, application: str, dashboard_port: int) -> Proxy:
    directory = authority.directory / "caddy"
    directory.mkdir()
    names = {"app.example.org {": f"https://app.test:{port} {{\n\tbind 127.0.0.1\n\ttls {pem} {pem}",
             "127.0.0.1:3000": application, "https://dashboard.example.org": f"https://localhost:{dashboard_port}",
             "Host dashboard.example.org": f"Host 127.0.0.1:{dashboard_port}",
             "/etc/caddy/patronus-ca.crt": str(authority.certificate)}
    # Debian's version 2.6 has other names for these.
    names |= {"tls_trust_pool file": "tls_trusted_ca_certs", "log_skip": "skip_log"}
    configuration = directory / "Caddyfile"
    configuration.write_text("{\n\tadmin off\n\tauto_https disable_redirects\n}\n" + example(CADDY, names))
    return Proxy([found("caddy"), "run", "--config", str(configuration)], directory, port, authority.client_context())


class Browser:
    """Keeps cookies by host, as browsers do, and asks for pages. All hosts are on this machine."""

    def __init__(self, authority: Authority) -> None:
        self._context = authority.client_context()
        self.cookies: dict[str, dict[str, str]] = {}

    def open(self, url: str, method: str = "GET", headers: Optional[Mapping[str, str]] = None,
             body: Optional[Mapping[str, str]] = None) -> Answer:
        parts = urlsplit(url)
        path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
        own = self.cookies.setdefault(parts.netloc, {})
        every = {"Host": parts.netloc, "Accept": "text/html,*/*;q=0.8", **(headers or {})}
        if own:
            every["Cookie"] = "; ".join(f"{name}={value}" for name, value in own.items())
        sent = None
        if body is not None:
            sent = json.dumps(body).encode()
            every |= {"Content-Type": "application/json", "Sec-Fetch-Site": "same-origin"}
        answer = Client(parts.port or 443, self._context).ask(method, path, sent, every)
        for line in answer.cookies:
            own.update({name: one.value for name, one in SimpleCookie(line).items()})
        return answer


class Applications(Case):
    def setUp(self) -> None:
        self.application = Application()
        self.addCleanup(self.application.close)
        ports = Ports()
        self.addCleanup(ports.release)
        # Nothing listens at the first server's port.
        front = {"FRONT_APP1": f"127.0.0.1:{ports.take()}", "FRONT_APP2": self.application.address, "FRONT_APP_HOST": "app.test localhost",
                 "FRONT_APP_ADMIN": "admin/*,/users", "FRONT_LUA": str(LUA)}
        self.cluster = BalancedCluster(front=front)
        assert self.cluster.authority is not None
        self.authority = self.cluster.authority
        port = self.cluster.balancer.port
        self.nginx_port, self.caddy_port = ports.take(), ports.take()
        self.dashboard = f"https://127.0.0.1:{port}"
        # The same host name at three ports: to the browser of this test, other hosts for cookies.
        self.behind = {"HAProxy": f"https://app.test:{port}", "nginx": f"https://app.test:{self.nginx_port}",
                       "Caddy": f"https://app.test:{self.caddy_port}"}
        self.for_chromium = f"https://localhost:{port}"  # a name that it can look up
        # HAProxy has its rules in variables. The others' are in the cluster: _add_application().
        hosts = [urlsplit(url).netloc for url in (self.behind["HAProxy"], self.for_chromium)]
        for node in self.cluster.nodes:
            node.environment |= {"PATRONUS_PUBLIC_URL": self.dashboard, "PATRONUS_APP_HOSTS": ", ".join(hosts)}

    def test_a_user_comes_and_goes(self) -> None:
        with self.cluster.start() as cluster:
            pem = self.authority.issue_host("app.test")
            proxies = [start(self.authority, pem, port, self.application.address, cluster.balancer.port)
                       for start, port in ((start_nginx, self.nginx_port), (start_caddy, self.caddy_port))]
            for proxy in proxies:
                self.addCleanup(proxy.program.kill)
            self._add_user()
            self._add_application()
            browser = Browser(self.authority)
            try:
                for url in self.behind.values():
                    self._log_in(browser, url)
                    self._check_headers(browser, url)
                    self._check_roles(browser, url)
                    self._check_tricks(browser, url)
                    self._open_three_tabs(url)
                    self._log_out_at(url)
                for name in ("nginx", "Caddy"):
                    self._check_public_path(self.behind[name])
                self._check_cookies(browser)
                self._check_programs()
                with Chromium() as chromium:
                    self._use_the_page(chromium)
                    self._plant_a_session(chromium)
                self._kill_a_node(browser)
                self._log_out(browser)
                self._add_conditions()
                for name in ("nginx", "Caddy"):
                    self._check_conditions(self.behind[name])
            except AssertionError:
                for proxy in proxies:
                    print(f"--- {proxy.program.log}\n{proxy.program.tail()}", flush=True)
                raise
        self.saw("login, return to the page, roles, a node killed, logout: through HAProxy, nginx and Caddy")

    def _add_user(self) -> None:
        node = self.cluster.nodes[0]
        self.user_id = self.assert_status(node.post("/api/v1/users", USER), 201).json()["id"]
        for group in ("team", "shop"):
            self.assert_status(node.post("/api/v1/groups", {"name": group, "users": [self.user_id]}), 201)

    def _add_application(self) -> None:
        rules = [{"path": "/admin", "role": "operator"}, {"path": "/static", "public": True}]
        hosts = [{"host": f"app.test:{port}", "rules": rules} for port in (self.nginx_port, self.caddy_port)]
        self.assert_status(self.cluster.nodes[0].post("/api/v1/applications", {"name": "app", "hosts": hosts}), 201)

    def _check_public_path(self, url: str) -> None:
        visitor = Browser(self.authority)
        told = self._headers(visitor.open(url + "/static/a.css?role=admin&v=1", headers={"X-Original-URL": "/admin"}))
        self.assertEqual([name for name in told if name.startswith(("remote", "x-original"))], [])
        forged = visitor.open(url + "/static/a.css", headers={"Remote-User": "root"})
        self.assertTrue(forged.status == 403 or b"root" not in self.assert_status(forged, 200).body, forged)
        for path in ("/Static/a.css", "/static.json", "/static/%252e%252e/admin"):
            self._sent_to_log_in(visitor, url + path)

    def _add_conditions(self) -> None:
        rules = [{"path": "/office", "public": True, "networks": ["10.0.0.0/8"]},
                 {"path": "/near", "public": True, "networks": ["127.0.0.0/8"], "methods": ["GET"]}]
        hosts = [{"host": f"app.test:{port}", "rules": rules} for port in (self.nginx_port, self.caddy_port)]
        changed = self.cluster.nodes[0].ask("PUT", "/api/v1/applications/app", json.dumps({"hosts": hosts}).encode(),
                                            {"Content-Type": "application/json"})
        self.assert_status(changed, 200)
        for node in self.cluster.nodes:
            self.assert_status(node.ask("GET", "/api/v1/applications/app?consistency=linearizable"), 200)

    def _check_conditions(self, url: str) -> None:
        visitor = Browser(self.authority)
        self._refused(visitor.open(url + "/office?client=10.0.0.1", headers={"X-Real-IP": "10.0.0.1"}), 403)
        self.assert_status(visitor.open(url + "/near"), 200)
        self._refused(visitor.open(url + "/near", "POST", headers={"X-Forwarded-Method": "GET"}), 403)

    def _log_out_at(self, url: str) -> None:
        browser = Browser(self.authority)
        self.assert_status(browser.open(self._code(browser, url)), 302)
        self._refused(browser.open(url + "/_patronus/logout", headers={"Sec-Fetch-Site": "cross-site"}), 403)
        self.assert_status(browser.open(url), 200)
        page = self.assert_status(browser.open(url + "/_patronus/logout", "POST", headers={"Origin": url}), 200)
        self.assertIn("You are logged out", page.text())
        self._sent_to_log_in(browser, url)
        wait_for("the dashboard's session to end", lambda: browser.open(f"{self.dashboard}/api/v1/auth/me").status == 401)

    def _refused(self, answer: Answer, status: int) -> None:
        """Unlike assert_status(), also by a load balancer or with a page for people."""
        self.assertEqual(answer.status, status, str(answer))

    def _log_in(self, browser: Browser, url: str) -> None:
        # Another browser can't use the code, and uses it up for the browser that began the login.
        code = self._code(browser, url)
        self._refused(Browser(self.authority).open(code), 403)
        self._refused(browser.open(code), 403)
        code = self._code(browser, url)
        # It can't lead elsewhere.
        self._refused(browser.open(code.replace("/reports", quote("//evil.example", safe=""))), 403)
        back = self.assert_status(browser.open(code), 302)
        self.assertEqual(back.headers["location"], url + PAGE)
        self._refused(browser.open(code), 403)
        page = self.assert_status(browser.open(url + PAGE), 200)
        self.assertEqual(page.json()["path"], PAGE)

    def _code(self, browser: Browser, url: str) -> str:
        """Opens a page, and does at the dashboard what its page does. Returns where that sends the browser."""
        sent = self._sent_to_log_in(browser, url + PAGE)
        self.assertIn(ATTEMPT_COOKIE, browser.cookies[urlsplit(url).netloc])
        login, _, rest = sent.headers["location"].partition("/#/return/")
        self.assertEqual(login, self.dashboard)
        challenge, _, page = rest.partition("/")
        self.assertEqual(unquote(page), url + PAGE)
        # A second tab must not make the first one useless, and scripts are not redirected.
        self.assertEqual(browser.open(url + PAGE).headers["location"], sent.headers["location"])
        self._refused(browser.open(url + PAGE, headers={"Accept": "*/*"}), 401)
        if "patronus_session" not in browser.cookies.get(urlsplit(self.dashboard).netloc, {}):
            self.assert_status(browser.open(f"{self.dashboard}/api/v1/auth/login", "POST", body={
                "email": USER["email"], "password": USER["password"]}), 200)
        codes = f"{self.dashboard}/api/v1/auth/login-codes"
        for elsewhere in ("https://evil.example/", f"{url}@evil.example/", f"{url}.evil.example/", f"{url}\\@evil.example/"):
            self.assert_status(browser.open(codes, "POST", body={"challenge": challenge, "url": elsewhere}), 422)
        made = self.assert_status(browser.open(codes, "POST", body={"challenge": challenge, "url": unquote(page)}), 200)
        location: str = made.json()["location"]
        self.assertTrue(location.startswith(f"{url}/_patronus/login?code="), location)
        return location

    def _sent_to_log_in(self, browser: Browser, url: str) -> Answer:
        # Caddy and Traefik pass on the node's answer, a page that leads to the login.
        answer = browser.open(url)
        self._refused(answer, 302 if url.startswith((self.behind.get("HAProxy", "-"), self.behind.get("nginx", "-"))) else 401)
        return answer

    def _open_three_tabs(self, url: str) -> None:
        """At once, so each gets a cookie of its own, and the last one stays. One has a long link."""
        browser = Browser(self.authority)
        self.assert_status(browser.open(f"{self.dashboard}/api/v1/auth/login", "POST", body={
            "email": USER["email"], "password": USER["password"]}), 200)
        pages = [url + "/first", url + "/long?q=" + "ab%20c&d=" * 400, url + "/third"]
        logins = []
        for page in pages:
            browser.cookies.pop(urlsplit(url).netloc, None)
            logins.append(self._sent_to_log_in(browser, page))
        for page, answer in zip(pages, logins):
            for _ in range(2):
                challenge, _, back = answer.headers["location"].partition("/#/return/")[2].partition("/")
                code = browser.open(f"{self.dashboard}/api/v1/auth/login-codes", "POST", body={"challenge": challenge, "url": unquote(back)})
                self.assertEqual(self.assert_status(browser.open(code.json()["location"]), 302).headers["location"], page)
                answer = browser.open(page)
                if answer.status == 200:
                    break
            self.assertEqual(url + self.assert_status(answer, 200).json()["path"], page)

    def _check_headers(self, browser: Browser, url: str) -> None:
        """The application learns who it is, whatever the client says, and gets nothing that opens the API."""
        browser.cookies[urlsplit(url).netloc]["theme"] = "dark"
        told = self._headers(browser.open(url, headers={
            "Remote-User": "root", "Remote_User": "root", "Remote-Role": "admin", "Authorization": "Basic b3duOm9uZQ=="}))
        self.assertEqual(told["remote-user"], [self.user_id])
        self.assertEqual((told["remote-email"], told["remote-role"]), ([USER["email"]], ["member"]))
        self.assertEqual(told["remote-name"][0].encode("latin-1").decode(), USER["name"])
        self.assertEqual((told["cookie"], told["authorization"]), (["theme=dark"], ["Basic b3duOm9uZQ=="]))
        self.assertNotIn("remote_user", told)
        self.assertEqual(told["remote-groups"], ["shop,team"])
        self.assertEqual((told["remote-username"], told["x-real-ip"]), (["member"], ["127.0.0.1"]))
        for name in ("Remote-Groups", "Remote_Groups", "Remote-Username", "X-Real-IP", "X-Forwarded-User", "X-WEBAUTH-USER",
                     "X-Forwarded-Prefix"):
            forged = browser.open(url, headers={name: "root"})
            self.assertTrue(forged.status == 403 or b"root" not in self.assert_status(forged, 200).body, forged)

    def _headers(self, answer: Answer) -> dict[str, list[str]]:
        told: dict[str, list[str]] = {}
        for name, value in self.assert_status(answer, 200).json()["headers"]:
            # Caddy 2.6 sends this for a header that the check's answer doesn't have.
            if not value.startswith("{http.reverse_proxy.header."):
                told.setdefault(name, []).append(value)
        return told

    def _check_roles(self, browser: Browser, url: str) -> None:
        for path in ("/admin", "/admin/users?x=1", "/%61dmin", "/ADMIN", "/x/../admin", "/;x/admin", "//x/admin"):
            self._refused(browser.open(url + path), 403)
        self.assertIn("text/html", browser.open(url + "/admin").headers["content-type"], "a person gets a page")

    def _check_tricks(self, browser: Browser, url: str) -> None:
        """Nobody may get past the check: by a tunnel, as the page of another host, or with a header that moves the path."""
        told = browser.open(url, headers={"Connection": "Upgrade, HTTP2-Settings", "Upgrade": "h2c", "HTTP2-Settings": "AAMA"})
        if told.status != 400:
            self.assertIn(self._headers(told).get("upgrade"), (None, ["websocket"]))
        self._refused(browser.open(url, "POST", headers={"Origin": "https://evil.test"}), 403)
        self.assertNotIn("script_name", self._headers(browser.open(url, headers={"SCRIPT_NAME": "/x"})))
        told = browser.open(url, headers={"Connection": "Upgrade", "Upgrade": "WebSocket", "Sec-WebSocket-Version": "13",
                                          "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="})
        self.assertEqual(self._headers(told)["upgrade"][0].lower(), "websocket")

    def _check_cookies(self, browser: Browser) -> None:
        """An application that got hold of its cookie could do nothing with it."""
        first, second = (urlsplit(self.behind[name]).netloc for name in ("HAProxy", "nginx"))
        cookie = browser.cookies[first][APP_COOKIE]
        node = Client(self.cluster.nodes[0].port, self.authority.client_context())
        for name in (APP_COOKIE, "patronus_session", "patronus_refresh"):
            self._refused(node.ask("GET", "/api/v1/auth/me", headers={"Cookie": f"{name}={cookie}"}), 401)
        sent = {"Cookie": f"{APP_COOKIE}={cookie}"}
        self.assert_status(node.ask("GET", CHECK, headers={**sent, "X-Forwarded-Host": first}), 200)
        self._refused(node.ask("GET", CHECK, headers={**sent, "X-Forwarded-Host": second}), 401)
        # The dashboard's own cookie opens no application.
        session = browser.cookies[urlsplit(self.dashboard).netloc]["patronus_session"]
        answer = node.ask("GET", CHECK, headers={"Cookie": f"patronus_session={session}", "X-Forwarded-Host": first})
        self.assertEqual(self.assert_status(answer, 401).headers["location"], self.dashboard + "/")

    def _check_programs(self) -> None:
        made = self.cluster.nodes[0].post("/api/v1/tokens", {"name": "robot", "role": "admin"})
        token = self.assert_status(made, 201).json()
        for url in self.behind.values():
            program = Browser(self.authority)
            told = self._headers(program.open(f"{url}/admin", headers={"Authorization": f"Bearer {token['token']}"}))
            self.assertEqual((told["remote-user"], told["remote-name"]), ([token["id"]], ["robot"]))
            self.assertNotIn("authorization", told)
            self._refused(program.open(url, headers={"Authorization": "Bearer wrong", "Accept": "*/*"}), 401)
        if "nginx" in self.behind:
            for host, status in ((f"app.test:{self.nginx_port}", 200), ("wiki.test", 403)):
                secret = self.cluster.nodes[0].post("/api/v1/tokens", {"name": host, "role": "member", "hosts": [host]}).json()["token"]
                sent = {"Authorization": f"Bearer {secret}", "Host": host}
                self.assertEqual(Browser(self.authority).open(self.behind["nginx"], headers=sent).status, status)

    def _use_the_page(self, chromium: Chromium) -> None:
        """What the others here do by themselves, the dashboard's page does in a real browser."""
        wanted = self.for_chromium + PAGE + "#/tab?x=%20"
        page = chromium.open(wanted)
        page.wait_text("you will be redirected to localhost")
        page.fill({"email": USER["email"], "password": USER["password"]})
        page.click("form button")
        page.call("waitForURL", wanted)
        page.wait_text(self.user_id)
        # Another site's link only leads to a question.
        page.call("goto", self.dashboard + "/health")
        page.run(f"setTimeout(() => location.assign('{self.for_chromium}/_patronus/logout'))")
        page.call("waitForURL", f"{self.for_chromium}/_patronus/logout")
        page.wait_text("Do you want to log out?")
        page.click("form button")
        page.call("waitForSelector", "text=Log in again")
        page.wait_text("You are logged out")

    def _plant_a_session(self, chromium: Chromium) -> None:
        """Another application of the domain can set cookies for the dashboard. They must not make a user somebody else."""
        thief = Browser(self.authority)
        self.assert_status(thief.open(f"{self.dashboard}/api/v1/auth/login", "POST", body={
            "email": ADMIN, "password": PASSWORD}), 200)
        planted = thief.cookies[urlsplit(self.dashboard).netloc]
        who = "fetch('/api/v1/auth/me').then(answer => answer.status)"
        page = chromium.open(self.dashboard)
        for name, path in (("patronus_session", "/"), ("patronus_refresh", "/api/v1/auth")):
            page.run(f"document.cookie = '{name}={planted[name]}; Path={path}; Secure'")
        self.assertEqual(page.run(who), 401)
        self.assertEqual(page.run("fetch('/api/v1/auth/refresh', { method: 'POST' }).then(answer => answer.status)"), 401)
        page.call("reload")
        page.fill({"email": USER["email"], "password": USER["password"]})
        page.click("form button")
        page.wait_text(USER["name"])
        name = "fetch('/api/v1/auth/me').then(answer => answer.json()).then(answer => answer.user.email)"
        self.assertEqual(page.run(name), USER["email"])

    def _kill_a_node(self, browser: Browser) -> None:
        leader = self.cluster.leader()
        leader.kill()
        for url in self.behind.values():
            wait_for(f"{url} to answer without {leader}", lambda url=url: browser.open(url).status == 200)
        leader.start()
        self.cluster.wait_ready()

    def _log_out(self, browser: Browser) -> None:
        self.assert_status(browser.open(f"{self.dashboard}/api/v1/auth/logout", "POST", body={}), 204)
        for url in self.behind.values():
            host = urlsplit(url).netloc
            sent = {"Cookie": f"{APP_COOKIE}={browser.cookies[host][APP_COOKIE]}", "X-Forwarded-Host": host}
            for node in self.cluster.nodes:
                client = Client(node.port, self.authority.client_context())
                wait_for(f"{node} to refuse the cookie",
                         lambda client=client, sent=sent: client.ask("GET", CHECK, headers=sent).status == 401)
            self._sent_to_log_in(browser, url)


if __name__ == "__main__":
    main()
