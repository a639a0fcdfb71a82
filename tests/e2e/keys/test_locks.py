"""Locks whose holders are frozen, cut off, or gone, and commands that run under a lock."""

from __future__ import annotations

import http.client
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from balanced import BalancedCluster
from case import Case, main
from certificates import patronusctl
from cluster import Cluster, Node, clean_environment
from operators import CONFLICT, Ctl
from waiting import wait_for

LOCK = "/api/v1/locks/jobs/nightly"

# Acquires the lock, says its token, and writes with it once a line comes.
HOLDER = """
import json, sys, urllib.error, urllib.request
url, token = sys.argv[1:]

def ask(method, path, body):
    headers = {"Authorization": "Bearer " + token, "Content-Type": "application/json"}
    return urllib.request.urlopen(urllib.request.Request(url + path, body, headers, method=method), timeout=30)

held = json.load(ask("POST", "/api/v1/locks/jobs/nightly", b'{"ttl_seconds": 2}'))
print(held["fencing_token"], flush=True)
sys.stdin.readline()
try:
    query = "?lock=jobs/nightly&fencing_token=" + str(held["fencing_token"])
    print(ask("PUT", "/api/v1/state/jobs/result" + query, b'"first"').status)
except urllib.error.HTTPError as error:
    print(error.code, json.load(error)["code"])
"""


def waiting(node: Node) -> int:
    locks = node.ask("GET", "/api/v1/locks/jobs").json()["items"]
    return int(locks[0]["waiting"]) if locks else 0


class Holders(Case):
    def test_a_frozen_holder_can_not_write_after_its_lease(self) -> None:
        with Cluster().start() as cluster:
            node, other = cluster.followers()[0], cluster.leader()
            with subprocess.Popen([sys.executable, "-c", HOLDER, f"http://{node.address}", str(node.token)], text=True,
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
                assert holder.stdin is not None and holder.stdout is not None
                first = int(holder.stdout.readline())
                holder.send_signal(signal.SIGSTOP)
                # It reads this line when it resumes, and doesn't know how much time has passed.
                holder.stdin.write("write\n")
                holder.stdin.flush()
                second = self.assert_status(other.post(LOCK, {"ttl_seconds": 60, "wait_seconds": 8}), 200).json()
                self.assertGreater(second["fencing_token"], first)
                written = other.put("jobs", "result", b"second", lock="jobs/nightly", fencing_token=second["fencing_token"])
                self.assert_status(written, 201)
                holder.send_signal(signal.SIGCONT)
                said = holder.communicate(timeout=30)[0].strip()
            self.assertEqual(said, "412 lock_not_held")
            self.assertEqual(node.get("jobs", "result").body, b"second")
            self.saw(f"token {first} is refused after {second['fencing_token']} was given")

    def test_a_client_that_left_behind_the_balancer_gets_no_lock(self) -> None:
        with BalancedCluster(election_timeout="3s").start() as cluster, ThreadPoolExecutor(1) as others:
            node = cluster.leader()
            first = self.assert_status(node.post(LOCK, {"ttl_seconds": 60}), 200).json()
            client = cluster.balancer.client()
            leaving = http.client.HTTPSConnection("127.0.0.1", client.port, context=client.context)
            leaving.request("POST", LOCK, b'{"ttl_seconds": 60, "wait_seconds": 8}',
                            {"Content-Type": "application/json", **client.with_token()})
            wait_for("the client to wait for the lock", lambda: waiting(node) == 1)
            # It gives up earlier, so it gets the lock only if the first one loses its place because it has left.
            behind = others.submit(node.post, LOCK, {"ttl_seconds": 60, "wait_seconds": 7})
            wait_for("another one to wait behind it", lambda: waiting(node) == 2)
            leaving.close()
            # Until HAProxy has passed the disconnection on, the node can't know of it.
            wait_for("the node to notice that the client has left", lambda: waiting(node) == 1)
            self.assert_status(node.ask("DELETE", f"{LOCK}?fencing_token={first['fencing_token']}"), 204)
            answer = self.assert_status(behind.result(), 200)
            self.saw(f"the next client got the lock, {answer.seconds:.1f} s after it asked")


class Commands(Ctl):
    def start(self, cluster: Cluster, *command: str, timeout: str = "15s") -> subprocess.Popen[str]:
        me = self.operator(cluster)
        settings = {"HOME": str(me.home), "PATRONUS_TOKEN": str(cluster.nodes[0].token)}
        return subprocess.Popen([str(patronusctl()), "lock", "run", "jobs/nightly", *me.flags(), "--ttl", "5s",
                                 "--timeout", timeout, "--", *command],
                                env=clean_environment(settings), text=True, stdin=subprocess.PIPE,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True)

    def held(self, node: Node) -> Any:
        locks = node.ask("GET", "/api/v1/locks/jobs").json()["items"]
        return locks[0]["fencing_token"] if locks else None

    def test_a_command_goes_on_when_the_leader_is_killed(self) -> None:
        with Cluster().start() as cluster:
            with self.start(cluster, "sh", "-c", "echo $PATRONUS_LOCK $PATRONUS_FENCING_TOKEN; read code; exit $code") as run:
                assert run.stdout is not None
                lock, token = run.stdout.readline().split()
                self.assertEqual(lock, "jobs/nightly")
                old = cluster.leader()
                old.kill()
                node = cluster.leader(cluster.others(old))
                self.assertEqual(self.held(node), int(token))
                # Only a renewal through another node keeps the lock for longer than its lease.
                refused = node.post(LOCK, {"ttl_seconds": 60, "wait_seconds": 6})
                self.assertEqual(self.assert_problem(refused, 409)["code"], "lock_held")
                self.assertIsNone(run.poll())
                run.communicate("3\n", timeout=30)
                self.assertEqual(run.returncode, 3, "the exit code is the command's")
            self.assertIsNone(self.held(node), "the lock is released at once")
            old.start()
            cluster.wait_ready()

    def test_flags_may_be_anywhere_before_the_command(self) -> None:
        with Cluster().start() as cluster:
            me = self.operator(cluster)
            flags = me.flags()  # each ends with a value
            for words in (["lock", "run", "nightly", *flags], ["lock", "run", *flags, "nightly"], [*flags, "lock", "run", "nightly"]):
                done = me.run(*words, "--", "echo", "--endpoint", "said", PATRONUS_TOKEN=str(cluster.nodes[0].token))
                self.assertEqual(self.ok(done), "--endpoint said\n")

    def test_it_ends_soon_after_its_command_although_no_node_answers(self) -> None:
        with Cluster().start() as cluster:
            with self.start(cluster, "sh", "-c", "echo runs; read code; exit $code", timeout="10m") as run:
                assert run.stdout is not None
                self.assertEqual(run.stdout.readline(), "runs\n")
                for node in cluster.nodes:
                    node.pause()
                began = time.monotonic()
                errors = run.communicate("3\n", timeout=60)[1]
                took = time.monotonic() - began
                for node in cluster.nodes:
                    node.resume()
            self.assertEqual(run.returncode, 3, errors)
            self.assertIn("will be released when its lease expires, within 5s", errors)
            self.saw(f"it ended {took:.1f} s after its command")
            cluster.wait_ready()

    def test_a_command_ends_when_its_lock_can_not_be_renewed(self) -> None:
        with Cluster().start() as cluster:
            with self.start(cluster, "sh", "-c", "trap 'echo told; exit 0' TERM; echo runs; while :; do sleep 0.1; done") as run:
                assert run.stdout is not None
                self.assertEqual(run.stdout.readline(), "runs\n")
                for node in cluster.nodes:
                    node.pause()
                self.assertEqual(run.stdout.readline(), "told\n")
                for node in cluster.nodes:
                    node.resume()
                errors = run.communicate(timeout=30)[1]
            self.assertEqual(run.returncode, CONFLICT, errors)
            self.assertIn("could not be renewed; terminating the command", errors)
            cluster.wait_ready()


if __name__ == "__main__":
    main()
