"""The obvious commands leave no access open."""

from __future__ import annotations

import shlex

from case import main
from cluster import PASSWORD, Cluster
from operators import CONFLICT, ERROR, OK, Ctl


class ClosedAccess(Ctl):
    def setUp(self) -> None:
        self.cluster = self.enterContext(Cluster(1).start())
        self.node, self.admin = self.cluster.nodes[0], self.operator(self.cluster)

    def ctl(self, line: str, code: int = OK, token: str = "") -> str:
        """Returns what it prints, and keeps its remarks."""
        done = self.admin.run(*self.admin.flags(), "--yes", *shlex.split(line), PATRONUS_TOKEN=token or str(self.node.token),
                              PATRONUS_PASSWORD=PASSWORD)
        self.remarks = done.stderr
        print(f"$ patronusctl {line}\n{done.stdout}{done.stderr}")
        self.assertEqual(done.returncode, code)
        return done.stdout.strip()

    def user(self, name: str, role: str) -> str:
        self.ctl(f"user add {name}@example.org --role {role}")
        return self.node.post("/api/v1/auth/login", {"email": f"{name}@example.org", "password": PASSWORD}).json()["access_token"]

    def status(self, token: str, path: str, **headers: str) -> int:
        return self.node.ask("GET", f"/api/v1/{path}", None, {"Authorization": f"Bearer {token}", **headers}).status

    def findings(self) -> list[dict]:
        return [one for one in self.node.ask("GET", "/api/v1/cluster/findings").json()["findings"] if one["code"] == "token_unconfirmed"]

    def test_tokens_follow_their_creator(self) -> None:
        ada, bo = self.user("ada", "admin"), self.user("bo", "admin")
        tool = self.ctl("token add tool --role admin", token=ada)
        web = self.ctl("token add web --role operator --redis web", token=ada)
        kept = self.ctl("token add kept --role admin", token=bo)
        for line, status in (("role ada@example.org viewer", 403), ("role ada@example.org admin", 200), ("disable ada@example.org", 401),
                             ("enable ada@example.org", 200), ("remove ada@example.org", 401)):
            self.ctl(f"user {line}")
            self.assertEqual((self.status(tool, "users"), self.status(web, "state/web")), (status, 200), line)
        self.assertRegex(self.remarks, r"(?s)revoked.*tool.*web")
        self.ctl("user remove bo@example.org --keep-tokens")
        self.assertEqual(self.status(kept, "users"), 200)
        self.assertEqual(self.ctl("token list").count("unconfirmed"), 2)
        self.assertEqual(len(self.findings()), 2)
        for finding in self.findings():
            self.ctl(finding["command"].removeprefix("patronusctl "))
        self.assertEqual(self.findings(), [])

    def test_namespaces_stay_private(self) -> None:
        viewer = self.user("vi", "viewer")
        self.ctl("token add web --role operator --redis web")
        self.ctl("namespace set shop --private")
        self.ctl("group add staff vi@example.org")
        self.ctl("namespace grant web --group staff --access read")
        self.assertEqual(self.status(viewer, "state/web"), 200)
        for line in ("namespace set shop --quota 1MiB", "namespace remove shop", "group delete staff", "group add staff vi@example.org"):
            self.ctl(line)
        self.assertEqual({self.status(viewer, f"state/{name}") for name in ("web", "web-1", "shop", "redis", "etcd")}, {403})
        self.ctl("namespace set shop --public")
        self.assertEqual(self.status(viewer, "state/shop"), 200)

    def test_a_rule_admits_nobody_new(self) -> None:
        outsider = self.user("out", "member")
        self.ctl("group add staff")
        self.ctl("config set public_url https://dashboard.example.org")
        self.ctl("app add wiki --host wiki.example.org --group staff")

        def opens() -> int:
            visit = {"X-Forwarded-Host": "wiki.example.org", "X-Forwarded-Uri": "/billing"}
            return self.status(outsider, "auth/check?client=10.0.0.1", **visit)
        rule = "app rule add wiki --path /billing"
        for options, code in (("--network 10.0.0.0/8", OK), ("--without group", CONFLICT), ("--group Staff", ERROR)):
            self.ctl(f"{rule} {options}", code)
            self.assertEqual(opens(), 403, options)
        self.assertIn("did you mean staff", self.remarks)
        self.assertIn("10.0.0.0/8", self.ctl(f"{rule} --without group --widen"))
        self.assertEqual(opens(), 200)


if __name__ == "__main__":
    main()
