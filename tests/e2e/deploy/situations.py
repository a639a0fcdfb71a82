"""The table of the test of truthfulness: what is done to a cluster on three machines, and what it must then report."""

from __future__ import annotations

import contextlib
import json
import shutil
import subprocess
import threading
from typing import Any, Callable, ContextManager, Iterator

from client import Client, state_path
from installation import HOST, NODES, VIRTUAL_ADDRESS
from machines import OUTSIDE
from manual import TOKEN
from truth import REPORT_SECONDS, Roles, Situation, Truth
from waiting import wait_for

STAGING = "staging"
RULES = "/usr/share/patronus/haproxy"
DATA = "/var/lib/patronus"
Cause = Callable[[Truth, Roles], ContextManager[Any]]


def together(*causes: Cause) -> Cause:
    @contextlib.contextmanager
    def all_of_them(truth: Truth, roles: Roles) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            for cause in causes:
                stack.enter_context(cause(truth, roles))
            yield
    return all_of_them


def run(role: str, do: str, undo: str = "true") -> Cause:
    return lambda truth, roles: truth.changed(getattr(roles, role), do, undo)


def stop(role: str, service: str) -> Cause:
    return run(role, f"systemctl stop {service}", f"systemctl start {service}")


def drop(role: str, packets: str, hook: str = "input") -> Cause:
    """`packets` may have the address of a role, such as {third}."""
    return lambda truth, roles: truth.firewall(
        getattr(roles, role), packets.format(**{key: truth.address(name) for key, name in vars(roles).items()}) + " drop", hook=hook)


def writes(size: int, clients: int, role: str = "leader") -> Cause:
    @contextlib.contextmanager
    def load(truth: Truth, roles: Roles) -> Iterator[None]:
        ended = threading.Event()

        def write(key: str) -> None:
            while not ended.wait(0.01 if role else 0.5):
                truth.ask(getattr(roles, role) if role else "", "PUT", state_path("load", key), bytes(size))

        threads = [threading.Thread(target=write, args=(str(number),)) for number in range(clients)]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            ended.set()
            for thread in threads:
                thread.join()
    return load


def after_clients_came(truth: Truth, roles: Roles) -> ContextManager[None]:
    """The load balancers conclude from new clients that their own probes are filtered."""
    truth.wait_until_true("the advice", lambda: [] if "balancers_unverified" in str(truth.ctl("doctor")) else ["none"])
    wait_for("the alerts to end", lambda: not truth.alerts(), REPORT_SECONDS)
    return contextlib.nullcontext()


def slow_syncs(milliseconds: int) -> Cause:
    @contextlib.contextmanager
    def delayed(truth: Truth, roles: Roles) -> Iterator[None]:
        machine = truth.site.machines[roles.holder]
        pid = truth.sh(roles.holder, "systemctl show --property=MainPID --value patronusd").strip()
        truth.sh(roles.holder, "systemd-run --quiet --unit=slow-syncs strace -qq -f -o /dev/null -e trace=fdatasync "
                               f"-e inject=fdatasync:delay_enter={milliseconds}000 -p {pid}")
        try:
            yield
        finally:
            machine.sh("systemctl stop slow-syncs")
            for _ in range(10):
                truth.can_write()
    return delayed


@contextlib.contextmanager
def application(truth: Truth, roles: Roles, options: str = "") -> Iterator[Client]:
    """Yields a client of a new application named shop."""
    client = truth.client(roles.third)
    client.token = json.loads(truth.sh(roles.third, f"patronusctl app add shop -o json {options}"))["token"]
    try:
        yield client
    finally:
        truth.sh(roles.third, "patronusctl app remove shop --yes")


def write_until_refused(client: Client, size: int) -> None:
    assert any(client.ask("PUT", state_path("shop", str(number)), bytes(size)).status == 507 for number in range(1_000))


def refused_writes(options: str) -> Cause:
    @contextlib.contextmanager
    def refused(truth: Truth, roles: Roles) -> Iterator[None]:
        with application(truth, roles, f"--quota 1MiB {options}") as client:
            write_until_refused(client, 400_000)
            yield
    return refused


@contextlib.contextmanager
def redis_fills_the_cluster(truth: Truth, roles: Roles) -> Iterator[None]:
    """The HTTP API runs Redis commands too, with the same share of the quota."""
    with truth.changed(roles.third, "patronusctl config set quota_bytes 16MiB", "patronusctl config unset quota_bytes"), \
            application(truth, roles) as client:
        commands = (b"*3\r\n$3\r\nSET\r\n$3\r\n%03d\r\n$100000\r\n%s\r\n" % (number, bytes(100_000)) for number in range(1_000))
        headers = {"Content-Type": "application/x-resp"}
        answers = (client.ask("POST", "/api/v1/redis/shop/write", command, headers) for command in commands)
        refusal = next(answer for answer in answers if b"+OK" not in answer.body)
        assert b"OOM" in refusal.body, refusal
        yield


@contextlib.contextmanager
def forgotten_worker(truth: Truth, roles: Roles) -> Iterator[None]:
    with application(truth, roles) as client:
        truth.sh(roles.third, "patronusctl app rotate shop --overlap 1s --yes")
        wait_for("the overlap to end", lambda: client.ask("GET", state_path("shop", "key")).status == 401)
        assert all(client.ask("GET", state_path("shop", "key")).status == 401 for _ in range(40))
        yield


@contextlib.contextmanager
def stranger_guesses(truth: Truth, roles: Roles) -> Iterator[None]:
    with application(truth, roles, "--etcd") as client:
        client.token = None
        guess = json.dumps({"name": "shop", "password": "patronus_guess"}).encode()
        assert all(client.ask("POST", "/v3/auth/authenticate", guess).status == 400 for _ in range(40))
        yield


@contextlib.contextmanager
def power_lost(truth: Truth, roles: Roles) -> Iterator[None]:
    truth.site.machines[roles.leader].switch_off()
    try:
        yield
    finally:
        truth.site.machines[roles.leader].switch_on()


def crashes(role: str, seconds: int) -> Cause:
    loop = f"while sleep {seconds}; do systemctl kill --signal=KILL patronusd; done"
    return run(role, f"systemd-run --quiet --unit=crashes sh -c '{loop}'", "systemctl stop crashes")


@contextlib.contextmanager
def receiver_fails(truth: Truth, roles: Roles) -> Iterator[None]:
    """A short fault gives the cluster something to send."""
    truth.site.outside.refuses_notifications.set()
    try:
        with stop("third", "patronus-agent")(truth, roles):
            wait_for("an event", lambda: any(one["code"] == "balancer_down" and not one["ended_at"]
                                             for one in truth.ask(roles.third, "GET", "/api/v1/cluster/events").json()["items"]))
        wait_for("the cluster to lose patience", lambda: "notification_failing" in str(truth.ctl("doctor")), 2 * REPORT_SECONDS)
        yield
    finally:
        truth.site.outside.refuses_notifications.clear()


@contextlib.contextmanager
def lossy_leader(truth: Truth, roles: Roles) -> Iterator[None]:
    """At the switch, since a machine's TCP notices what its own firewall drops."""
    rule = f"ip saddr {truth.address(roles.leader)} numgen random mod 100 < 20 drop"
    subprocess.run(["nft", f"table bridge loss {{ chain rules {{ type filter hook forward priority 0; {rule}; }}; }}"], check=True)
    try:
        yield
    finally:
        subprocess.run(["nft", "delete table bridge loss"], check=True)


def distant(role: str) -> Cause:
    return lambda truth, roles: truth.site.machines[getattr(roles, role)].far_away(0.025)


def restarted_in_turn(truth: Truth, _roles: Roles) -> ContextManager[None]:
    for name in NODES:
        truth.sh(name, "apt-get install -y ./patronus_*.deb")
        truth.site.manual.wait(name, "curl -sfk https://127.0.0.1:8443/health/ready")
    truth.site.wait_until_whole()
    return contextlib.nullcontext()


def settled(truth: Truth, _roles: Roles) -> ContextManager[None]:
    truth.site.wait_until_whole()
    return contextlib.nullcontext()


def staging_is_refused(truth: Truth, _roles: Roles) -> ContextManager[None]:
    truth.sh(STAGING, "apt-get install -y haproxy keepalived lego nftables ./patronus_*.deb")
    done = truth.site.machines[STAGING].sh(f"patronusctl setup --yes --balancer --virtual-address {VIRTUAL_ADDRESS}")
    assert done.returncode != 0 and "is in use by another machine (02:00:00:00:00:0" in done.stderr, done
    return contextlib.nullcontext()


def blocked_machine_is_refused(truth: Truth, roles: Roles) -> ContextManager[None]:
    truth.sh(STAGING, "apt-get install -y nftables ./patronus_*.deb")
    token = TOKEN.search(truth.sh(roles.third, "patronusctl node invite"))[1]
    with truth.firewall(STAGING, "tcp dport 7443 drop"):
        done = truth.site.machines[STAGING].sh(f"faketime -f +60s patronusctl setup --yes --start --join {token}")
    said = [f"node {name} can't connect to this machine at" for name in NODES] + ["s ahead of the cluster's", "nothing was changed"]
    assert done.returncode != 0 and all(words in done.stderr for words in said) and ":8443" not in done.stderr, done
    return contextlib.nullcontext()


def staging_takes_the_address(truth: Truth, _roles: Roles) -> ContextManager[None]:
    """Unlike setup, balancer set can run on any machine, so it can't test the address."""
    truth.sh(STAGING, "apt-get install -y haproxy keepalived lego nftables ./patronus_*.deb; patronusctl setup --yes --balancer; "
                      "patronusctl init-admin --email me@example.org")
    return truth.changed(STAGING, f"patronusctl balancer set --yes --virtual-address {VIRTUAL_ADDRESS}",
                         "systemctl stop patronus-agent patronus-keepalived patronusd haproxy")


@contextlib.contextmanager
def full_disk(truth: Truth, roles: Roles) -> Iterator[None]:
    truth.sh(roles.leader, f"""systemctl stop patronusd; mv {DATA} {DATA}.kept; mkdir {DATA}; mount -t tmpfs -o size=400m tmpfs {DATA}
        cp -a {DATA}.kept/. {DATA}; rm -r {DATA}.kept; echo PATRONUS_ALLOW_UNSAFE_STORAGE=on >> /etc/patronus/patronusd.conf
        systemctl start patronusd""")
    truth.site.make_leader(roles.leader)
    # The node frees space by shortening its log, so the other program goes on writing.
    fill = f"while :; do cat /dev/zero >> {DATA}/filler; sleep 0.1; done 2> /dev/null"
    truth.sh(roles.leader, f"systemd-run --quiet --unit=filler sh -c '{fill}'")
    try:
        with writes(500_000, 1, "third")(truth, roles):
            yield
    finally:
        truth.sh(roles.leader, f"""systemctl stop filler patronusd; rm {DATA}/filler; cp -a {DATA} {DATA}.kept; umount {DATA}
            rmdir {DATA}; mv {DATA}.kept {DATA}; systemctl start patronusd""")


def deleted_from_bucket(pattern: str) -> Cause:
    @contextlib.contextmanager
    def deleted(truth: Truth, roles: Roles) -> Iterator[None]:
        truth.sh(roles.third, "patronusctl backup verify")
        for path in (truth.site.outside.directory / "s3/backups/patronus").glob(pattern):
            shutil.rmtree(path)
        wait_for("an alarm", lambda: truth.can_write() and "ALARM" in truth.sh(roles.third, "sleep 1; patronusctl backup status || true"),
                 240)
        yield
        truth.sh(roles.third, "patronusctl backup resume")
    return deleted


def archive_is_whole_again(truth: Truth, roles: Roles) -> None:
    truth.site.manual.wait(roles.third, "patronusctl backup now && patronusctl backup verify")


def probes_are_no_errors(truth: Truth, roles: Roles) -> None:
    log = truth.sh(roles.holder, "journalctl --unit haproxy --since -10s")
    assert "/api/v1/cluster/status" in log and "handshake failure" not in log, log


def leader_has_moved(truth: Truth, roles: Roles) -> None:
    wait_for("the leader to hand over", lambda: truth.leader() != roles.leader, REPORT_SECONDS)


def address_has_moved(truth: Truth, roles: Roles) -> None:
    assert truth.site.holder() != roles.holder


def staging_has_the_address(truth: Truth, _roles: Roles) -> None:
    assert STAGING in truth.site.holders()


def new_rules_are_active(truth: Truth, _roles: Roles) -> None:
    assert truth.ask("", "GET", "/upgraded").status == 418


def logged_in_at(role: str) -> Cause:
    return lambda truth, roles: truth.changed(
        roles.third, f"patronusctl login --email me@example.org --endpoint https://{truth.address(getattr(roles, role))}:8443",
        "patronusctl login --email me@example.org --endpoint https://127.0.0.1:8443")


def rules_with(line: str) -> Cause:
    """As an upgrade leaves them."""
    return run("holder", f"cp {RULES}/haproxy.cfg /root; sed -i '/^frontend https/a\\    {line}' {RULES}/haproxy.cfg",
               f"cp /root/haproxy.cfg {RULES}")


def limited(rate: str) -> Cause:
    return run("leader", f"tc qdisc add dev eth0 root tbf rate {rate} burst 32k latency 400ms", "tc qdisc del dev eth0 root")


def finding(code: str, severity: str = "warning") -> set[str]:
    return {f"Finding {code} {severity}"}


NO_SPARE = {"ClusterNoSpare"}
NODE_DOWN = {"NodeDown", *NO_SPARE}
LATE_SCRAPES = {"NodeDown"}  # Prometheus uses the same link, and waits only a second here
ONLY_CLIENTS = f"ip saddr != {OUTSIDE} iifname eth0 tcp dport 443"

HARMLESS = [
    Situation("nothing is wrong", together(), fails_nodes=True),
    Situation("a planned restart of the leader", together(run("leader", "systemctl restart patronusd"), settled)),
    Situation("a rolling upgrade", restarted_in_turn),
    Situation("three planned restarts of a node", together(*[run("holder", "systemctl restart patronusd"), settled] * 3)),
    Situation("doctor has only the address of the load balancers", together(), through_balancer=True),
    Situation("a transfer of leadership", run("third", "patronusctl leader transfer --yes"), afterwards=probes_are_no_errors),
    Situation("a busy leader", writes(20_000, 16)),
    Situation("the nodes are 50 to 100 ms apart", together(distant("leader"), distant("third"), writes(1_000, 4))),
    Situation("a link of 100 Mbit/s", together(limited("100mbit"), writes(1_000, 4))),
    Situation("a stranger guesses the token of an application", stranger_guesses),
    Situation("a reload of HAProxy", run("holder", "systemctl reload haproxy")),
    Situation("a restart of an agent", run("holder", "systemctl restart patronus-agent")),
    Situation("a firewall admits only clients to port 443",
              together(writes(10, 1, ""), *(drop(role, ONLY_CLIENTS) for role in ("leader", "holder", "third")), after_clients_came)),
    Situation("an upgrade changes the rules", rules_with("http-request return status 418 if { path /upgraded }"),
              afterwards=new_rules_are_active),
    Situation("staging is set up with this cluster's address", staging_is_refused),
    Situation("a machine with a closed port and a wrong clock tries to join", blocked_machine_is_refused),
]

FAULTS = [
    Situation("port 443 is dropped at the holder", drop("holder", "tcp dport 443"), "balancer_unreachable", ("{holder}", "443"),
              alerts=finding("balancer_unreachable"), open_items="balancers", afterwards=address_has_moved),
    Situation("port 443 is dropped at a standby", drop("third", "tcp dport 443"), "balancer_unreachable", ("{third}", "443"),
              alerts=finding("balancer_unreachable"), open_items="balancers"),
    Situation("the virtual address is dropped at the holder", drop("holder", f"ip daddr {VIRTUAL_ADDRESS}"),
              "virtual_address_unreachable", ("{holder}",), alerts=finding("virtual_address_unreachable", "critical"),
              open_items="balancers", is_served=False),
    Situation("VRRP is dropped on its way from a standby", drop("third", "ip protocol 112", "output"), "vrrp_blocked",
              ("balancer {third} and",), alerts=finding("vrrp_blocked"), open_items="balancers"),
    Situation("an upgrade brings rules that HAProxy refuses", rules_with("no-such-keyword"), "balancer_impaired",
              ("{holder}", "previous one remains active"), alerts=finding("balancer_impaired")),
    Situation("no load balancer holds the address",
              together(*(stop(role, "patronus-keepalived") for role in ("leader", "third", "holder"))),
              "virtual_address_unheld", (VIRTUAL_ADDRESS,), also={"balancer_impaired"},
              alerts=finding("virtual_address_unheld", "critical") | finding("balancer_impaired"), open_items="balancers",
              is_served=False),
    Situation("HAProxy is stopped", stop("holder", "haproxy"), "balancer_without_haproxy", ("{holder}",), alerts={"BalancerDown"},
              open_items="balancers"),
    Situation("an agent is stopped", stop("holder", "patronus-agent"), "balancer_down", ("{holder}",), alerts={"BalancerDown"},
              open_items="balancers"),
    Situation("the receiver of notifications fails", receiver_fails, "notification_failing", alerts=finding("notification_failing"),
              open_items="notifications", notifies=False),
    Situation("port 7443 is dropped between the followers", drop("holder", "ip saddr {third} tcp dport 7443"), "link_down",
              ("{holder}", "{third}"), also={"no_spare"}, alerts=finding("link_down") | NO_SPARE, open_items="nodes", fails_nodes=True),
    Situation("port 7443 is dropped between the leader and a follower", drop("holder", "ip saddr {leader} tcp dport 7443"), "link_down",
              ("{holder}", "{leader}"), also={"no_spare", "no_quorum"}, alerts=finding("link_down") | NO_SPARE | {"NodeNotReady"},
              open_items="nodes", fails_nodes=True),
    Situation("the leader's link has 1 Mbit/s",
              together(limited("1mbit"), writes(4_000, 8)),
              "slow_network", ("{leader}",), alerts=finding("slow_network"), may_alert=LATE_SCRAPES, open_items="nodes",
              afterwards=leader_has_moved),
    Situation("the leader's link loses 20 %", together(lossy_leader, writes(100, 2, "third")),
              "slow_network", ("{leader}",), alerts=finding("slow_network"), may_alert=LATE_SCRAPES, open_items="nodes"),
    Situation("a node's syncs take half a second", together(slow_syncs(500), writes(100, 1)), "slow_disk", ("{holder}",),
              alerts=finding("slow_disk"), open_items="nodes"),
    Situation("the syncs of a node with clients take 80 ms", together(slow_syncs(80), writes(100, 1, "holder")), "slow_disk",
              ("{holder}",), alerts=finding("slow_disk"), open_items="nodes"),
    Situation("Redis commands fill the cluster", redis_fills_the_cluster, "quota_full", ("refused",), alerts={"QuotaFull"},
              may_alert={"QuotaNearlyFull"}, is_degraded=True),
    Situation("a cache can't evict", refused_writes("--eviction expiring"), "writes_refused", ("shop", "evict"),
              alerts=finding("writes_refused")),
    Situation("large writes fail at 76 % of a quota", refused_writes(""), "writes_refused", ("shop",), alerts=finding("writes_refused")),
    Situation("a worker keeps its replaced token", forgotten_worker, "old_token", ("shop",), alerts=finding("old_token")),
    Situation("the leader's disk is full", full_disk, "disk_full", ("{leader}",), also={"no_spare", "not_ready"},
              alerts={"DiskFull", *NO_SPARE}, may_alert={"NodeLags", "NodeNotReady"}, open_items="nodes"),
    Situation("a disk is full, and doctor has only the address of the load balancers", full_disk, "disk_full", ("{leader}",),
              also={"no_spare", "not_ready"}, alerts={"DiskFull", *NO_SPARE}, may_alert={"NodeLags", "NodeNotReady"}, open_items="nodes",
              through_balancer=True),
    Situation("a node crashes every 8 seconds", crashes("holder", 8), "restarts", ("{holder}",), also={"silent", "no_spare", "not_ready"},
              alerts=finding("restarts"), may_alert={"NodeNotReady", *NODE_DOWN}),
    Situation("the bucket is emptied", deleted_from_bucket("*"), "archive_alarm", ("has lost data",),
              alerts={"BackupFails", *finding("archive_alarm")},
              afterwards=archive_is_whole_again),
    Situation("a part of the base is deleted", deleted_from_bucket("*/archive/parts"), "archive_alarm", ("has lost data",),
              alerts={"BackupFails", *finding("archive_alarm")}, afterwards=archive_is_whole_again),
    Situation("the node of the operator's login dies", together(logged_in_at("leader"), power_lost), "silent", ("{leader}",),
              also={"no_spare", "balancer_down"}, alerts={"BalancerDown", *NODE_DOWN}, open_items="nodes balancers"),
    Situation("the local node is stopped", together(logged_in_at("third"), stop("third", "patronusd")), "silent", ("{third}",),
              also={"no_spare", "unreachable"}, alerts=NODE_DOWN, open_items="nodes"),
    Situation("the majority is lost by a cut network", together(*(drop(role, "tcp dport 7443") for role in ("leader", "holder"))),
              "no_quorum", also={"silent", "link_down"}, alerts={"ClusterNoLeader", "ClusterUnhealthy", "NodeNotReady"},
              open_items="nodes", is_served=False),
    Situation(f"staging takes the address of {HOST}", staging_takes_the_address, "virtual_address_conflict", (VIRTUAL_ADDRESS,),
              alerts=finding("virtual_address_conflict", "critical"), open_items="balancers", is_served=None,
              afterwards=staging_has_the_address),
]
