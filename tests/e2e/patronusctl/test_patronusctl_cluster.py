"""patronusctl against a cluster: who operates it, what is shown, what is moved, and the exit codes that scripts see."""

from __future__ import annotations

import fcntl
import json
import os
import pty
import stat
import struct
import subprocess
import termios
from pathlib import Path
from typing import Any

from case import main
from certificates import patronusctl
from cluster import ADMIN, PASSWORD, SHORT_TIMEOUT, Cluster, Node, clean_environment
from operators import CONFLICT, DEGRADED, ERROR, NO_QUORUM, NOT_ALLOWED, OK, USAGE, Ctl, Operator
from waiting import wait_for


class Commands(Ctl):
    def test_an_operators_day(self) -> None:
        with Cluster(tls=True).start() as cluster:
            me = self.operator(cluster)
            self.assertIn("login", me.run("state", "get", "ops", "k", *me.flags()).stderr)
            self.ok(me.run("login", "--email", ADMIN, *me.flags(), PATRONUS_PASSWORD="not the password"), NOT_ALLOWED)
            self.ok(me.run("login", "--email", ADMIN, *me.flags()), USAGE)  # No terminal to type at.
            self.ok(me.run("login", "--email", ADMIN, *me.flags(), PATRONUS_PASSWORD=PASSWORD))
            self.assertEqual(stat.S_IMODE(me.session.stat().st_mode), 0o600)

            self.state(me)
            self.locks(me)
            self.looks(me, cluster)
            self.moves(me, cluster)
            self.accounts(me)
            self.users(me)
            self.recovers(me, cluster.followers()[0])
            self.tables(me)
            self.refreshes(me)

            self.ok(me.run("logout"))
            self.assertFalse(me.session.exists())
            self.ok(me.run("node", "list", *me.flags()), NOT_ALLOWED)
            self.saw("logged in, wrote, moved leadership, drained, made a user, refreshed, logged out")

    def state(self, me: Operator) -> None:
        self.assertIn("created k (revision", self.ok(me.run("state", "put", "ops", "k", "one")))
        self.assertEqual(self.ok(me.run("state", "get", "ops", "k")), "one")
        put = self.shown(me.run("state", "put", "ops", "k", "--file", "-", "-o", "json", stdin=b"two\0\xff"))
        self.assertEqual(put["version"], 2)
        self.assertEqual(self.shown(me.run("state", "get", "ops", "k", "-o", "json"))["value_base64"], "dHdvAP8=")
        self.ok(me.run("state", "put", "ops", "k"), USAGE)
        self.ok(me.run("state", "put", "ops", "k", "--file", "/"), ERROR)  # a directory is no empty value
        self.ok(me.run("state", "put", "ops", "k", "three", "--if-match", "1"), CONFLICT)
        self.ok(me.run("state", "put", "ops", "k", "three", "--new"), CONFLICT)
        self.ok(me.run("state", "put", "ops", "a/b c", "odd"))
        listed = self.shown(me.run("state", "list", "ops", "-o", "json"))["items"]
        self.assertEqual([item["key"] for item in listed], ["a/b c", "k"])
        self.assertIn("would delete", self.ok(me.run("state", "delete", "ops", "k", "--dry-run")))
        self.ok(me.run("state", "delete", "ops", "k"))
        self.assertIn("key 'k' not found", me.run("state", "get", "ops", "k").stderr)
        self.batches(me)

    def batches(self, me: Operator) -> None:
        is_new = {"key": "b", "target": "exists", "op": "=", "value": False}
        batch = {"compare": [is_new], "then": [{"op": "put", "key": "b", "value": "1"}]}
        self.assertRegex(self.ok(me.run("state", "batch", "ops", json.dumps(batch))),
                         r"put +b +revision \d+\napplied the batch \(revision \d+\)")
        self.ok(me.run("state", "batch", "ops", json.dumps(batch)), CONFLICT)
        batch["else"] = [{"op": "get", "key": "b"}, {"op": "delete", "key": "b"}]
        sent = json.dumps(batch).encode()
        done = self.shown(me.run("state", "batch", "ops", "--file", "-", "-o", "json", stdin=sent))
        self.assertEqual((done["succeeded"], done["results"][0]["value"], done["results"][1]["deleted"]), (False, "1", 1))
        self.ok(me.run("state", "batch", "ops", "{}"), ERROR)
        self.ok(me.run("state", "batch", "ops"), USAGE)

    def locks(self, me: Operator) -> None:
        script = "echo ran; patronusctl=$0; exec \"$patronusctl\" lock list -o json"
        held = self.ok(me.run("lock", "run", "nightly", "--", "sh", "-c", script, str(patronusctl())))
        self.assertTrue(held.startswith("ran\n"), held)
        lock, = json.loads(held.removeprefix("ran\n"))["items"]
        self.assertEqual((lock["name"], lock["waiting"]), ("nightly", 0))
        self.assertEqual(self.shown(me.run("lock", "list", "-o", "json"))["items"], [], "it is released at once")
        self.assertEqual(me.run("lock", "run", "jobs/a/b", "--", "sh", "-c", "exit 7").returncode, 7)
        self.assertEqual(me.run("lock", "run", "nightly", "--", "/no/such/program").returncode, 127)

        # Somebody else takes the lock away: what runs under it is ended.
        settings = {"HOME": str(me.home), "XDG_STATE_HOME": str(me.home / "state")}
        with subprocess.Popen([str(patronusctl()), "lock", "run", "nightly", "--ttl", "5s", "--", "sleep", "100"],
                              env=clean_environment(settings), stdin=subprocess.DEVNULL, stderr=subprocess.PIPE,
                              start_new_session=True) as running:
            one = wait_for("the lock to be held", lambda: self.shown(me.run("lock", "list", "-o", "json"))["items"])[0]
            self.ok(me.run("lock", "run", "nightly", "--wait", "0", "--", "true"), CONFLICT)
            self.ok(me.run("lock", "release", "nightly", str(one["fencing_token"])))
            self.assertIn(b"was lost", running.communicate(timeout=30)[1])
            self.assertEqual(running.returncode, CONFLICT)

        # If patronusctl is killed, nobody renews the lock. So all that the command has started ends too, and closes its output.
        with subprocess.Popen([str(patronusctl()), "lock", "run", "killed", "--", "sh", "-c", "sleep 100 & echo runs; wait"],
                              env=clean_environment(settings), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              start_new_session=True) as running:
            assert running.stdout is not None
            self.assertEqual(running.stdout.readline(), b"runs\n")
            running.kill()
            running.communicate(timeout=30)

    def looks(self, me: Operator, cluster: Cluster) -> None:
        status = self.shown(me.run("status", "-o", "json"))
        self.assertEqual((status["leader"], len(status["nodes"])), (cluster.leader().name, 3))
        table = self.ok(me.run("status"))
        self.assertIn("the cluster is healthy: it accepts writes and tolerates 1 node failure", table)
        self.assertEqual(table.count("writes continue"), 3)
        self.assertIn("CAUSE", self.ok(me.run("history")))
        self.assertEqual(self.shown(me.run("leader", "show", "-o", "json"))["leader"], cluster.leader().name)
        self.assertEqual(len(self.ok(me.run("node", "list")).splitlines()), 4)

    def moves(self, me: Operator, cluster: Cluster) -> None:
        old = cluster.leader()
        target = cluster.others(old)[1]
        self.assertIn("would transfer leadership", self.ok(me.run("leader", "transfer", "--to", target.name, "--dry-run")))
        self.assertEqual(cluster.leader(), old)
        told = self.ok(me.run("leader", "transfer", "--to", target.name))
        self.assertRegex(told, rf"transferred leadership from {old.name} to {target.name} in \d+ ms \(term \d+\)")
        self.assertIn("before: leader " + old.name, told)
        self.assertIn("after: leader " + target.name, told)
        self.ok(me.run("leader", "transfer", "--to", target.name), CONFLICT)
        self.ok(me.run("leader", "transfer", "--to", "n9"), ERROR)
        moved = self.shown(me.run("leader", "force-election", "-o", "json"))
        self.assertEqual(moved["old_leader"], target.name)
        self.assertIn("is draining", self.ok(me.run("node", "drain", target.name)))
        self.assertEqual(target.ask("GET", "/health/ready").status, 404)
        wait_for("the leader to know", lambda: me.run("status").returncode == DEGRADED)
        self.ok(me.run("leader", "transfer", "--to", target.name), CONFLICT)
        self.ok(me.run("node", "undrain", target.name))
        cluster.wait_ready([target])
        self.ok(me.run("node", "drain", "n9"), ERROR)

    def accounts(self, me: Operator) -> None:
        made = me.run("user", "add", "eye@example.org", "--role", "viewer", "-o", "json",
                      PATRONUS_PASSWORD="a viewer's long password")
        user = self.shown(made)["id"]
        eye = Operator(me.cluster, me.home / "eye")
        eye.home.mkdir()
        self.ok(eye.run("login", "--email", "eye@example.org", *eye.flags(), PATRONUS_PASSWORD="a viewer's long password"))
        self.ok(eye.run("leader", "force-election"), NOT_ALLOWED)
        self.ok(eye.run("key", "rotate"), NOT_ALLOWED)

        def keys() -> set[str]:
            return {key["kid"] for key in json.loads(self.ok(me.run("api", "GET", "/.well-known/jwks.json")))["keys"]}

        before = keys()
        self.assertIn("rotated the signing key", self.ok(me.run("key", "rotate")))
        self.assertEqual(self.shown(me.run("key", "rotate", "-o", "json")), {"rotated": True})
        wait_for("two new keys", lambda: len(keys() - before) == 2)
        session = json.loads(eye.session.read_text())["session_id"]
        self.ok(me.run("session", "revoke", session))
        self.ok(eye.run("session", "list"), NOT_ALLOWED)
        self.assertIn("eye@example.org", self.ok(me.run("user", "list")))
        self.ok(me.run("user", "remove", user))
        self.assertIn("current", self.ok(me.run("session", "list")))
        self.ok(me.run("session", "revoke"), USAGE)

    def users(self, me: Operator) -> None:
        email, old, new = "changing@example.org", "the first long password", "another long password"
        user = self.shown(me.run("user", "add", email, "-o", "json", PATRONUS_PASSWORD=old))["id"]
        other = Operator(me.cluster, me.home / "changing")
        other.home.mkdir()

        def log_in(password: str, code: int) -> None:
            self.ok(other.run("login", "--email", email, *other.flags(), PATRONUS_PASSWORD=password), code)

        log_in(old, OK)
        self.assertEqual(self.shown(me.run("user", "role", email, "operator", "-o", "json"))["role"], "operator")
        self.ok(other.run("state", "put", "ops", "theirs", "v"))
        self.ok(me.run("user", "password", user, PATRONUS_PASSWORD="short"), ERROR)
        self.assertIn("sessions were revoked", self.ok(me.run("user", "password", email.upper(), PATRONUS_PASSWORD=new)))
        self.ok(other.run("state", "list", "ops"), NOT_ALLOWED)
        log_in(new, OK)
        self.ok(me.run("user", "disable", user))
        log_in(new, NOT_ALLOWED)
        self.ok(me.run("user", "enable", email))
        log_in(new, OK)
        self.ok(me.run("user", "disable", ADMIN), CONFLICT)  # Nobody would be left to administer.
        self.ok(me.run("user", "role", email, "king"), USAGE)
        self.ok(me.run("user", "disable", "nobody@example.org"), ERROR)
        self.ok(me.run("user", "remove", email))

    def recovers(self, me: Operator, follower: Node) -> None:
        """An administrator who has lost the password, with the cluster secret and without a session."""
        email, old, new = "lost@example.org", "the password that was lost", "another one that is kept"
        assert me.cluster.authority is not None
        self.ok(me.run("user", "add", email, "--role", "admin", PATRONUS_PASSWORD=old))
        owner, nobody = (Operator(me.cluster, me.home / name) for name in ("owner", "nobody"))
        for one in (owner, nobody):
            one.home.mkdir()
        self.ok(owner.run("login", "--email", email, *owner.flags(), PATRONUS_PASSWORD=old))
        wrong = me.home / "wrong-secret"
        right = me.cluster.authority.secret.read_text()
        wrong.write_text(("a" if right[0] != "a" else "b") + right[1:])

        def recover(secret: Path, password: str, code: int) -> None:
            self.ok(nobody.run("user", "recover", email, "--cluster-secret-file", str(secret), *nobody.flags([follower]),
                               PATRONUS_PASSWORD=password), code)

        recover(wrong, new, NOT_ALLOWED)
        recover(me.cluster.authority.secret, "short", ERROR)
        self.ok(owner.run("user", "list"))
        recover(me.cluster.authority.secret, new, OK)
        self.ok(owner.run("user", "list"), NOT_ALLOWED)
        self.ok(owner.run("login", "--email", email, *owner.flags(), PATRONUS_PASSWORD=old), NOT_ALLOWED)
        self.ok(owner.run("login", "--email", email, *owner.flags(), PATRONUS_PASSWORD=new))
        def latest() -> Any:
            updates = ("audit", "list", "--action", "user.update", "--limit", "1")
            return self.shown(me.run(*updates, "-o", "json"))["items"][0]

        wait_for("its record", lambda: (latest()["user_id"], latest()["detail"]) == (None, "password"))
        self.ok(me.run("user", "remove", email))

    def tables(self, me: Operator) -> None:
        def made(path: str, **fields: Any) -> Any:
            done = me.run("api", "POST", f"/api/v1/{path}", "--body", json.dumps(fields))
            return json.loads(done.stdout)["id"] if done.returncode == OK else None

        lines = [{"address": f"192.0.2.{number}:7000", "interface_type": "lte", "cost_per_gb": 0.1} for number in (1, 2)]
        bern = wait_for("the tables to be there", lambda: made("sites", name="Bern", endpoints=lines))
        oslo = made("sites", name="Oslo", endpoints=[{**lines[0], "address": "192.0.2.9:7000"}])
        voice = made("policies", name="voice", source_site=bern, destination_site=oslo)

        def items(*arguments: str) -> Any:
            return self.shown(me.run(*arguments, "-o", "json"))["items"]

        wait_for("this node to know both", lambda: len(items("site", "list")) == 2)
        self.assertEqual([one["id"] for one in items("site", "list", "--name", "Oslo")], [oslo])
        self.assertIn("192.0.2.2:7000", self.ok(me.run("site", "show", bern)))
        self.assertIn("voice", self.ok(me.run("policy", "list")))
        self.assertEqual(self.shown(me.run("policy", "show", voice, "-o", "json"))["source_site"], bern)
        paths = wait_for("the paths", lambda: items("path", "list", "--source", bern))
        self.assertEqual((len(paths), items("path", "list", "--source", oslo)), (2, []))
        self.assertIn(paths[0]["source_endpoint"], self.ok(me.run("path", "show", paths[0]["id"])))
        self.ok(me.run("path", "list", "--status", "odd"), USAGE)
        records = items("audit", "list", "--action", "site.create")
        self.assertEqual([record["object"] for record in records], [oslo, bern], "the latest comes first")
        self.assertEqual(len(items("audit", "list", "--limit", "1")), 1)
        revision = records[0]["revision"]
        self.assertEqual(self.shown(me.run("audit", "show", str(revision), "-o", "json")), records[0])
        self.assertIn("no audit record", me.run("audit", "show", "1").stderr)
        for table in ("site", "policy", "path"):
            self.ok(me.run(table, "show", "nothing"), ERROR)

    def refreshes(self, me: Operator) -> None:
        kept = json.loads(me.session.read_text())
        me.session.write_text(json.dumps({**kept, "expires_at": 1}))
        self.ok(me.run("node", "list"))
        renewed = json.loads(me.session.read_text())
        self.assertNotEqual(renewed["refresh_token"], kept["refresh_token"])
        self.assertGreater(renewed["expires_at"], kept["expires_at"] - 5)
        # A token of one's own needs no session.
        elsewhere = Operator(me.cluster, me.home / "elsewhere")
        self.ok(elsewhere.run("node", "list", *me.flags(), PATRONUS_TOKEN=renewed["access_token"]))

    def test_endpoints_and_failures(self) -> None:
        with Cluster(election_timeout=SHORT_TIMEOUT).start() as cluster:
            me = self.operator(cluster)
            self.ok(me.run("login", "--email", ADMIN, *me.flags(), PATRONUS_PASSWORD=PASSWORD))
            # One node is down: the next endpoint is asked.
            down = cluster.nodes[0]
            down.kill()
            cluster.leader()
            self.ok(me.run("state", "put", "ops", "k", "through another"))
            wait_for("it to be missed", lambda: me.run("status").returncode == DEGRADED)
            # Two are down: the third says so, and scripts hear it.
            alone = cluster.others(down)[0]
            cluster.others(down, alone)[0].kill()
            wait_for("the quorum to be missed",
                     lambda: me.run("status", *me.flags([alone])).returncode == NO_QUORUM)
            self.ok(me.run("leader", "force-election", *me.flags([alone])), NO_QUORUM)
            # The session's tokens stay with the cluster that gave them.
            with Cluster(size=1, prefix="other").start() as other:
                stranger = Operator(other, me.home)
                self.ok(stranger.run("node", "list", *stranger.flags()), NOT_ALLOWED)
                self.assertIn("login required", stranger.run("node", "list", *stranger.flags()).stderr)
            nobody = self.ok(me.run("status", "--endpoint", "http://127.0.0.1:1", "--timeout", "2s"), ERROR)
            self.assertEqual(nobody, "")
            for wrong in (("--endpoint", "http://example.org:80"), ("--endpoint", "ftp://a:1"), ("--timeout", "soon"),
                          ("--endpoint", "https://")):
                self.ok(me.run("status", *wrong), USAGE)
            self.ok(me.run("statsu"), USAGE)
            self.saw("the next endpoint is tried; degraded 3, no quorum 4, wrong usage 2")

    def at_a_terminal(self, cluster: Cluster, *arguments: str) -> str:
        """Returns what the command prints on a terminal of 80 columns."""
        me = self.operator(cluster)
        pid, terminal = pty.fork()
        if pid == 0:
            fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 80, 0, 0))
            os.environ["PATRONUS_TOKEN"] = str(cluster.nodes[0].token)
            os.execv(str(patronusctl()), ["patronusctl", *arguments, *me.flags()])
        shown = b""
        while True:
            try:
                shown += os.read(terminal, 4096)
            except OSError:  # The other end is closed.
                break
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), OK, shown)
        os.close(terminal)
        return shown.decode()

    def test_a_wide_table_fits_the_terminal(self) -> None:
        with Cluster(size=1).start() as cluster:
            lines = self.at_a_terminal(cluster, "session", "list").split("\r\n")
            self.assertTrue(any(line.startswith("LAST SEEN") for line in lines), lines)
            self.assertLessEqual(max(len(line) for line in lines), 80)
            self.saw(lines[0])

    def test_a_value_ends_its_line_only_at_a_terminal(self) -> None:
        with Cluster(size=1).start() as cluster:
            me, node = self.operator(cluster), cluster.nodes[0]
            for value in ("hello", "hello\n"):
                node.put("app", "key", value.encode())
                self.assertEqual(self.at_a_terminal(cluster, "state", "get", "app", "key"), "hello\r\n")
                self.assertEqual(me.run("state", "get", "app", "key", *me.flags(), PATRONUS_TOKEN=str(node.token)).stdout, value)


if __name__ == "__main__":
    main()
