"""The file of doctor --bundle has what a bug report needs, and nothing that must stay private."""

from __future__ import annotations

import base64
import json

from case import main
from cluster import ADMIN, PASSWORD, SHORT_TIMEOUT, Cluster
from offsite import S3
from operators import DEGRADED, ERROR, NOT_ALLOWED, Ctl
from ports import Ports
from waiting import wait_for


class Bundle(Ctl):
    def test_planted_secrets_values_and_key_names_are_not_in_it(self) -> None:
        ports = Ports()
        self.addCleanup(ports.release)
        with Cluster(tls=True, election_timeout=SHORT_TIMEOUT).start() as cluster:
            assert cluster.authority is not None
            me, dead = self.operator(cluster), cluster.nodes[2]
            s3 = S3(me.home, ports.take())
            self.addCleanup(s3.kill)
            self.ok(me.run("login", "--email", ADMIN, *me.flags(), PATRONUS_PASSWORD=PASSWORD))
            self.ok(me.run("state", "put", "shop", "PLANTED-key", "PLANTED-value"))
            self.ok(me.run("lock", "run", "PLANTED-lock", "--", "true"))
            me.run("state", "get", "shop", "PLANTED-missing")
            token = self.ok(me.run("token", "add", "robot", "--role", "viewer")).strip()
            self.ok(me.run("notify", "add", "ops", f"http://me:PLANTED-password@127.0.0.1:{ports.take()}/PLANTED-path"))
            self.ok(me.run("backup", "set", s3.target, AWS_ACCESS_KEY_ID="S3RVER", AWS_SECRET_ACCESS_KEY="PLANTED-aws"))
            dead.kill()
            wait_for("the event", lambda: dead.name in me.run("event", "list").stdout)

            file = me.home / "bundle.json"
            self.ok(me.run("doctor", "--bundle", str(file)), DEGRADED)
            text, session = file.read_text(), json.loads(me.session.read_text())
            keys = [path.read_text().splitlines()[1] for path in cluster.authority.directory.glob("*.key")]
            for secret in ("PLANTED", PASSWORD, ADMIN, token, session["access_token"], session["refresh_token"], *keys,
                           cluster.authority.secret.read_text().strip()):
                for form in (secret, base64.b64encode(secret.encode()).decode()[:8]):
                    self.assertNotIn(form.lower(), text.lower())
            bundle = json.loads(text)
            self.assertEqual(file.stat().st_mode & 0o777, 0o600)
            self.assertIn("silent", [one["code"] for one in bundle["doctor"]["findings"]])
            self.assertIn("election_timeout", json.dumps(bundle["settings"]))
            reached = [one for one in bundle["nodes"] if "error" not in one]
            self.assertCountEqual([one["id"] for one in reached], [node.name for node in cluster.others(dead)])
            for node in reached:
                self.assertIn("patronus_disk_free_bytes", node["metrics"])
                self.assertTrue(node["node"]["report"] and node["events"]["items"] and node["status"]["nodes"], node)

            self.ok(me.run("doctor", "--bundle", str(file)), ERROR)
            self.ok(self.operator(cluster).run("doctor", "--bundle", "other.json", *me.flags()), NOT_ALLOWED)


if __name__ == "__main__":
    main()
