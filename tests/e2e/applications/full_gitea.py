"""The real Gitea, git and Chromium: a user joins, pushes with a personal token, and is removed. For make test-full."""

from __future__ import annotations

import getpass
import json
import subprocess

from browser import Browser
from case import main
from client import Client
from offsite import Program, from_conda
from waiting import wait_for
from web_applications_case import USER, WebApplicationsCase

EMAIL = "ada.lovelace@example.org"
SETTINGS = """
RUN_USER = {user}
WORK_PATH = {home}
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = {url}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
REVERSE_PROXY_AUTHENTICATION_USER = Remote-Username
REVERSE_PROXY_AUTHENTICATION_EMAIL = Remote-Email
REVERSE_PROXY_AUTHENTICATION_FULL_NAME = Remote-Name
[service]
ENABLE_REVERSE_PROXY_AUTHENTICATION = true
ENABLE_REVERSE_PROXY_AUTHENTICATION_API = true
ENABLE_REVERSE_PROXY_AUTO_REGISTRATION = true
ENABLE_REVERSE_PROXY_EMAIL = true
ENABLE_REVERSE_PROXY_FULL_NAME = true
[repository]
ENABLE_PUSH_CREATE_USER = true
[cron.update_checker]
ENABLED = false
"""


class Gitea(WebApplicationsCase):
    def start_gitea(self, url: str) -> Program:
        home, port = self.cluster.directory / "gitea", self.ports.take()
        home.mkdir()
        (home / "app.ini").write_text(SETTINGS.format(user=getpass.getuser(), home=home, port=port, url=url))
        gitea = Program([str(from_conda("gitea") / "gitea"), "web", "--config", str(home / "app.ini")],
                        {"HOME": str(home), "USER": getpass.getuser()}, home / "output", home)
        self.addCleanup(gitea.kill)
        wait_for("Gitea", lambda: self.assertTrue(gitea.alive(), gitea.tail()) or Client(port).ask("GET", "/api/healthz").status == 200)
        self.ctl("group add staff")
        self.ctl(f"app add git --host {url.removeprefix('https://')} --group staff --upstream 127.0.0.1:{port}")
        return gitea

    def git(self, *arguments: str, password: str = "", code: int = 0) -> str:
        work = self.cluster.directory
        settings = {"user.name": "Ada", "user.email": EMAIL, "http.sslVerify": "false",
                    "credential.helper": f"!f() {{ echo username=ada; echo password={password}; }}; f"}
        done = subprocess.run(["git", *(word for pair in settings.items() for word in ("-c", "=".join(pair))), *arguments], cwd=work,
                              env={"HOME": str(work), "PATH": "/usr/bin:/bin"}, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def test_a_user_joins_pushes_and_is_removed(self) -> None:
        with self.cluster.start() as cluster, Browser() as browser:
            host = f"git.localhost:{cluster.balancer.port}"
            url = f"https://{host}"
            gitea = self.start_gitea(url)
            link = json.loads(self.ctl(f"user invite {EMAIL} --name 'Ada Lovelace' --role member -o json"))["url"]
            self.ctl(f"group add staff {EMAIL}")

            page = browser.open(link)
            page.wait_text("assword")
            for field in page.run("[...document.querySelectorAll('input[type=password]')].map(input => input.name)"):
                page.fill({field: USER["password"]})
            page.click("form button")
            page.click("main button:text-is('Add personal token')")
            page.fill({"name": "laptop"})
            page.click("dialog button.main")
            page.wait_text("patronus_pat_", selector="dialog")
            token = page.text("dialog code")
            page.call("goto", url + "/user/settings")
            page.call("waitForURL", url + "/user/settings")
            self.assertEqual(page.call("inputValue", "input[name=name]"), "ada.lovelace")

            remote = f"{url}/ada.lovelace/notes.git"
            self.git("init", "--initial-branch=main", "notes")
            self.git("-C", "notes", "commit", "--allow-empty", "--message=The first note")
            self.assertIn("Authentication failed", self.git("-C", "notes", "push", remote, "main", password=USER["password"][:4], code=128))
            self.git("-C", "notes", "push", remote, "main", password=token)
            self.git("clone", remote, "copy", password=token)
            self.assertIn("The first note", self.git("-C", "copy", "log"))
            program = {"Authorization": f"Bearer {token}", "X-Real-IP": "127.9.9.9", "X-WEBAUTH-USER": "root"}
            self.assertEqual(self.open(host, "/api/v1/user", program).json()["login"], "ada.lovelace")
            self.saw("\n" + self.ctl(f"user access {EMAIL}") + self.ctl("app access git"))

            self.saw(self.ctl(f"user remove {EMAIL} --yes"))
            wait_for("all nodes to refuse the token", lambda: all(self.open(host, "/api/v1/user", program).status == 401 for _ in range(6)))
            self.assertIn("Authentication failed", self.git("-C", "copy", "fetch", password=token, code=128))
            page.call("reload")
            page.wait_text("Log in")
            self.assertNotRegex(gitea.log.read_text(), r"127\.9\.9\.9|patronus_pat_")

            self.saw("\n" + self.ctl("audit list"))
            records = [one for one in reversed(json.loads(self.ctl("audit list -o json"))["items"]) if EMAIL in str(one)]
            self.assertEqual([one["action"] for one in records], ["user.create", "group.set", "user.password", "session.open",
                                                                  "personal_token.create", "app.login", "app.login", "user.delete"])


if __name__ == "__main__":
    main()
