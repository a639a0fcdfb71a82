"""What an operator does to see whether a cluster keeps its promises: kill the leader, overwrite a database, log many users in,
restart one node after the other, with ApacheBench through HAProxy, and the timeouts of production. No request may fail."""

from __future__ import annotations

import json
import os
import subprocess
import time

from balanced import BalancedCluster, Bench, Benches
from case import Case, main
from cluster import PASSWORD
from waiting import wait_for

ELECTION_TIMEOUT_SECONDS = 5.0
SITES = "/api/v1/sites"
USERS = 5
# Each request costs a TLS handshake, and each login a password hash. The soak of make test-full sends ten times as many.
REQUESTS = int(os.environ.get("DRILL_REQUESTS", "1000"))
LOGINS = REQUESTS // 10
# So many passwords of one user are checked at a time; who sends more is told to wait, as many are guesses.
LOGINS_AT_ONCE = 10


class Drills(Case):
    cluster: BalancedCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = BalancedCluster(election_timeout=f"{ELECTION_TIMEOUT_SECONDS:.0f}s", heartbeat_interval="1s").start()

    @classmethod
    def tearDownClass(cls) -> None:
        cls.cluster.close()

    def setUp(self) -> None:
        self.balancer = self.cluster.balancer
        self.token = ("-H", f"Authorization: Bearer {self.balancer.token}")

    def bench(self, path: str, requests: int, concurrency: int, *options: str) -> Bench:
        return Bench(f"{self.balancer.url}{path}", requests, concurrency, *options)

    def leader(self) -> str:
        """As anybody is told, through the balancer."""
        client = self.balancer.client(keeps_cookies=False)
        client.token = None
        return str(self.assert_status(client.ask("GET", "/api/v1/cluster/status"), 200).json()["leader"] or "")

    def test_the_leader_is_killed(self) -> None:
        old = self.cluster.node(self.leader())
        during = self.bench("/health", 1_000, 10)
        old.kill()
        began = time.monotonic()
        new = wait_for("another leader", lambda: self.leader() not in ("", old.name) and self.leader())
        seconds = time.monotonic() - began
        history = self.cluster.node(new).ask("GET", "/api/v1/cluster/history?consistency=linearizable")
        changes = self.assert_status(history, 200).json()["changes"]
        after_old = changes[[change["leader"] for change in changes].index(old.name) - 1]
        self.assertEqual(after_old["cause"], "crash", changes)
        during.finish()
        self.bench("/health", 1_000, 10).finish()
        old.start()
        self.cluster.wait_ready([old])
        self.balancer.wait_all_up()
        self.saw(f"{new} led {seconds:.2f} s after kill -9 of {old}; ab -n 1000 -c 10 meanwhile and afterwards, no failed request")

    def test_a_database_is_overwritten(self) -> None:
        victim = self.cluster.followers()[0]
        wait_for("its database to be there", victim.database.exists)
        during = self.bench(SITES, 2_000, 10, *self.token)
        subprocess.run(["dd", "if=/dev/zero", f"of={victim.database}", "bs=1M", "count=1"], check=True, capture_output=True)
        began = time.monotonic()
        self.balancer.wait_states({victim.name: "DOWN"})
        seconds = time.monotonic() - began
        self.bench(SITES, 1_000, 10, *self.token).finish()
        during.finish()
        self.balancer.wait_all_up()
        self.saw(f"HAProxy took {victim} out after {seconds:.1f} s; ab -n 1000 -c 10 of sites, no failed request; back by itself")

    def test_a_rolling_restart(self) -> None:
        with Benches(f"{self.balancer.url}/health", REQUESTS, 50) as benches:
            for node in self.cluster.nodes:
                self.cluster.restart(node)
        self.balancer.wait_all_up()
        self.saw(f"three nodes restarted under {benches.requests} requests of ab -c 50, no failed request")

    def test_load_of_a_hundred_clients(self) -> None:
        counts = self.bench(SITES, REQUESTS, 100, *self.token).finish()
        self.saw(f"ab -n {REQUESTS} -c 100 of sites: {counts['Requests per second']:.0f} requests/s, no failed request, the slowest "
                 f"took {counts['Longest request']:.2f} s")

    def test_many_log_in_at_once(self) -> None:
        admin = self.balancer.client()
        benches = []
        for number in range(USERS):
            login = {"email": f"user{number}@example.org", "password": PASSWORD}
            self.assert_status(admin.post("/api/v1/users", {**login, "name": "User", "role": "viewer"}), 201)
            body = self.cluster.directory / f"login{number}.json"
            body.write_text(json.dumps(login))
            benches.append(("/api/v1/auth/login", LOGINS // USERS, LOGINS_AT_ONCE, "-p", str(body), "-T", "application/json"))
        began = time.monotonic()
        slowest = max(one.finish()["Longest request"] for one in [self.bench(*bench) for bench in benches])
        seconds = time.monotonic() - began
        self.saw(f"{LOGINS} logins of {USERS} users, {USERS * LOGINS_AT_ONCE} at a time, in {seconds:.0f} s, no failed request, the "
                 f"slowest took {slowest:.2f} s")


if __name__ == "__main__":
    main()
