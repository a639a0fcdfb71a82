"""Each route of the HTTP API at its largest, in a state whose tables are nearly full."""

from __future__ import annotations

import itertools
import re
from typing import Any, Callable

from interruption import BenchError
from sharing.clients import API, LARGEST_VALUE, SharedCluster, command

# Method, path and query, and perhaps the function that makes the body. A path without a slash is below /api/v1. With `new` the
# request concerns something that is made for it. Those with `refused` need another machine, a provider, an authenticator or the
# cluster's secret; they get the largest body, and are measured as far as their refusal.
CASES = """
GET /; GET /.well-known/jwks.json; GET /assets/{version}/{file}; GET /health; GET /health/leader; GET /health/live
GET /health/ready?verbose; GET /health/weight; GET /metrics; GET /version; GET openapi.json; GET /pki/ca.crl refused
GET /pki/ca.crt refused; GET /_patronus/login refused; GET /_patronus/logout refused; POST /_patronus/logout refused
GET /_patronus/host; POST /_patronus/recheck connections; GET access-points
GET state?limit=1000; GET state/{namespace}?limit=1000&meta; GET state/{namespace}/watch?from_revision=1; POST state/watch watches
PUT state/{namespace}/{key} value; GET state/{namespace}/{key}; DELETE state/{namespace}/{key} new_key
POST state/{namespace}/batch batch; POST redis/{namespace}/write members; POST redis/{namespace}/read all_members
POST leases lease; GET leases/{id}; POST leases/{id}; DELETE leases/{id} new; GET cluster/leases?limit=1000
GET locks/{namespace}?limit=1000; GET cluster/locks?limit=1000; POST locks/{namespace}/{name} lock
DELETE locks/{namespace}/{name} unlock
GET namespaces?limit=1000; PUT namespaces/{namespace} grants; GET namespaces/{namespace}
POST namespaces/{namespace}/etcd etcd_leases; GET namespaces/{namespace}/etcd?limit=1000
GET applications?limit=1000; POST applications application; GET applications/{name}; PUT applications/{name} login_rules
GET activity; GET applications/{name}/activity; GET applications/{name}/clients?limit=1000; GET applications/{name}/slow
GET activity/errors; GET applications/{name}/access?limit=1000; GET users/{id}/access?limit=1000; GET auth/personal-tokens
POST auth/personal-tokens personal_token; DELETE auth/personal-tokens/{id} new_personal_token
GET applications/{name}/keys; POST applications/{name}/rotate; POST applications/{name}/adopt; DELETE applications/{name} new
GET sites?limit=1000&sort=name; GET sites/export; GET sites/{id}; GET sites/{id}/probe-key; POST sites site; PUT sites/{id} site
DELETE sites/{id} new; POST sites/import site_file; POST sites/change all_sites; GET sites/{id}/probe-traffic
POST site-invitations invited_sites; GET site-invitations; DELETE site-invitations/{id} refused; GET site-agents?limit=1000
GET sites/{id}/agent; DELETE sites/{id}/agent refused; POST site-agent/join refused; POST site-agent/plan refused
POST site-agent/report refused
GET policies?limit=1000; GET policies/export; GET policies/{id}; GET policies/{id}/switches; POST policies policy
PUT policies/{id} policy; DELETE policies/{id} new; POST policies/import policy_file
GET pairs?limit=1000&paths=1; GET policies/{id}/pairs?limit=1000&paths=1
GET paths?limit=1000; GET paths/{id}; GET paths/{id}/metrics; GET alarms?limit=1000; GET metrics/summary; GET metrics/timeseries
GET audit?limit=1000; GET ws/events; GET ws/metrics; POST ws/ticket
GET users?limit=1000; GET users/{id}; GET users/{id}/sessions; POST users user; PUT users/{id} user; DELETE users/{id} new
DELETE users/{id}/factors; DELETE users/{id}/sessions; POST users/invitations invited; POST users/{id}/invitation
GET groups?limit=1000; GET groups/{name}; POST groups group; PUT groups/{name} other_members; DELETE groups/{name} new
GET tokens; POST tokens token; POST tokens/{id}/certificates certificate; POST tokens/{id}/confirm; DELETE tokens/{id} new
GET auth/check; GET auth/factors; GET auth/me; GET auth/methods; GET auth/sessions; POST auth/login login
POST auth/refresh new_session; POST auth/logout new_session; DELETE auth/sessions/{id} new_session; DELETE auth/sessions?others=1
POST auth/invitation invitation; POST auth/totp/secret; POST auth/devices; POST auth/devices/find device_code
POST auth/devices/confirm device_code; POST auth/devices/login device_secret; POST auth/change-password new_password
POST auth/passkeys/challenge; POST auth/passkeys/options; GET auth/sso refused; DELETE auth/sso; POST keys/rotate
POST auth/init-admin refused; POST auth/recover refused; POST auth/login-codes refused; POST auth/totp refused
DELETE auth/totp refused; POST auth/recovery-codes refused; POST auth/passkeys refused; POST auth/passkeys/login refused
DELETE auth/passkeys/{id} refused; PATCH auth/sso refused; GET auth/sso/callback; POST auth/sso/begin refused
POST auth/sso/login refused; POST auth/sso/logout refused; POST auth/sso/test refused
GET cluster/checklist
GET cluster/status; GET cluster/findings; GET cluster/history; GET cluster/nodes; GET cluster/nodes/{id}; GET cluster/secret
GET cluster/events?limit=1000; GET cluster/events/{id} refused; POST cluster/events/{id}/acknowledge refused
GET cluster/authority; POST cluster/authority refused
GET cluster/upgrade; POST cluster/upgrade/hold; POST cluster/upgrade/finish; PUT cluster/nodes/{id}/weight weight
GET cluster/config; PATCH cluster/config setting; GET cluster/config/history; POST cluster/config/rollback first_setting
POST cluster/nodes refused; DELETE cluster/nodes/{id} refused; POST cluster/join refused; POST cluster/join-tokens refused
GET cluster/join-tokens; DELETE cluster/join-tokens/{id} refused; GET cluster/balancers; PATCH cluster/balancers refused
DELETE cluster/balancers/{name} refused; PUT cluster/balancer-certificate refused; DELETE cluster/balancer-certificate refused
PUT cluster/balancer-certificate/acme refused; POST balancer/enrolment refused; POST balancer/report refused
POST balancer/renewal refused; POST balancer/shared-certificate refused; POST balancer/acme-lock refused; POST balancer/acme-result refused
POST cluster/join-check refused; POST cluster/renewal refused; POST cluster/secret/retire refused; POST cluster/secret/switch refused
GET admin/recovery refused; POST admin/recovery refused; POST admin/reinit/{id} refused; POST admin/force-election refused
GET backup/status; POST backup/now refused; POST backup/verify refused
GET backup/kit; PUT backup/kit refused; POST backup/drill refused; POST backup/resume
GET backup/targets; PUT backup/targets refused; POST backup/targets refused; DELETE backup/targets
GET backup/log refused; GET backup/replay; POST backup/replay refused
POST snapshots; GET snapshots; GET snapshots/{id}; PUT snapshots/{id}?offset=0 snapshot_part; GET snapshots/restore
POST snapshots/restore trial_restore; POST namespaces/{namespace}/clear many_keys; DELETE namespaces/{namespace} many_keys
POST notifications/targets notified; GET notifications; POST notifications/targets/{name}/test refused
DELETE notifications/targets/{name} refused; PUT notifications/pause pause; DELETE notifications/pause
POST admin/drain?force=1; POST admin/undrain
"""
UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}


def parsed(case: str) -> tuple[str, tuple[str, str]]:
    method, target, maker = [*case.split(), ""][:3]
    target = target if target.startswith("/") else f"{API}/{target}"
    return f"{method} {target.partition('?')[0]}", (target, maker)


BY_NAME = dict(parsed(case) for line in CASES.strip().splitlines() for case in line.split("; "))


class RouteCases:
    @staticmethod
    def names() -> list[str]:
        return list(BY_NAME)

    def __init__(self, cluster: SharedCluster, scale: float = 1) -> None:
        self.cluster = cluster
        self.scale = scale
        self.admin = cluster.admin
        self.numbers = itertools.count(1)
        self.headers: dict[str, str] = {}
        self.redis = cluster.redis(cluster.application("app"))
        self.admin("PATCH", "/cluster/config", {"public_url": "https://dashboard.example.org"})
        self.many_keys()
        self.users = [self.admin("POST", "/users/invitations", self.invited())["user"]["id"] for _ in self.share_of(9900)]
        for number in self.share_of(4000):
            self.admin("PUT", f"/namespaces/n{number}", {"private": True})
        for number in self.share_of(980):
            self.admin("PUT", f"/state/n{number}/k", b"v")
            self.admin("POST", f"/locks/app/l{number}", self.lease())
            self.admin("POST", "/tokens", self.token())
            self.admin("POST", "/applications", {"name": f"a{number}", "redis": True})
        self.admin("POST", "/applications/app/adopt")
        self.admin("POST", "/sites/import", self.site_file())
        self.admin("POST", "/policies/import", self.policy_file())
        self.sites = [site["id"] for site in self.admin("GET", "/sites?limit=1000")["items"]]
        self.ids = {kind: self.new(kind) for kind in ("sites", "policies", "users", "groups", "tokens", "leases", "snapshots")}
        self.ids |= {"paths": self.admin("GET", "/paths")["items"][0]["id"], "cluster": "n1", "admin": "n1", "auth": "none",
                     "applications": "app"}

    def share_of(self, largest: int) -> range:
        return range(int(largest * self.scale))

    def new(self, kind: str) -> str:
        body = None if kind == "snapshots" else getattr(self, "policy" if kind == "policies" else kind[:-1])()
        return str(self.admin("POST", "/" + kind, body)["name" if kind in ("groups", "applications") else "id"])

    def name(self) -> str:
        return f"n{next(self.numbers):050}"

    def many_keys(self) -> None:
        self.admin("PUT", "/namespaces/app", {"history_bytes": 64 << 20})
        self.redis.fill("MSET", (f"k{number:05} {'v' * (2000 if number < 1000 else 1)}" for number in self.share_of(100_000)), 500)

    def invited_sites(self) -> Any:
        for invitation in self.admin("GET", "/site-invitations")["items"]:
            self.admin("DELETE", f"/site-invitations/{invitation['id']}")
        return {"all": True}

    def value(self) -> bytes:
        return LARGEST_VALUE[:len(self.share_of(len(LARGEST_VALUE)))]

    def new_key(self) -> None:
        self.admin("PUT", "/state/app/large", self.value())

    def watches(self) -> Any:
        return {"watches": [{"namespace": "app", "prefix": f"k{number}", "from_revision": 1} for number in range(256)]}

    def batch(self) -> Any:
        self.redis.fill("MSET", (f"d{number} v" for number in self.share_of(100_000)))
        return {"then": [{"op": "delete_prefix", "key": "d"}] + [{"op": "put", "key": f"p{i}", "value": "v" * 8000} for i in range(127)]}

    def members(self) -> bytes:
        self.redis.do("DEL", "set")
        self.headers = {"Content-Type": "application/x-resp"}
        return command("SADD", "set", *self.share_of(90_000))

    def all_members(self) -> bytes:
        self.headers = {"Content-Type": "application/x-resp"}
        return command("SMEMBERS", "set")

    def notified(self) -> Any:
        for target in self.admin("GET", "/notifications")["targets"]:
            self.admin("DELETE", f"/notifications/targets/{target['name']}")
        return {"name": self.name(), "url": "http://127.0.0.1:1/" + "k" * 2000}

    def pause(self) -> Any:
        return {"seconds": 60}

    def lease(self) -> Any:
        return {"ttl_seconds": 3000}

    def etcd_leases(self) -> Any:
        return {"leases": [{"etcd_id": f"{next(self.numbers):016x}", **self.lease()} for _ in range(128)]}

    def lock(self) -> Any:
        self.ids["locks"] = self.name()
        return self.lease()

    def unlock(self) -> Any:
        body = self.lock()
        return {"fencing_token": self.admin("POST", "/locks/app/" + self.ids["locks"], body)["fencing_token"]}

    def grants(self) -> Any:
        return {"grants": [{"user": user, "access": "read"} for user in self.users[:128]]}

    def site(self) -> Any:
        return {"name": self.name(), "endpoints": [{"address": f"127.2.0.{i + 1}:9", "interface_type": "fiber"} for i in range(8)]}

    def site_file(self) -> bytes:
        cost = next(self.numbers)
        return b"name,address,interface_type,cost_per_gb\n" + b"".join(
            b"s%d,127.1.%d.%d:9,fiber,%d\n" % (i // 2, i // 250, i % 250 + 1, cost) for i in self.share_of(2 * 9900))

    def all_sites(self) -> Any:
        return {"sites": [f"s{i}" for i in self.share_of(9900)], "maintenance": {"until": "2200-01-01", "reason": self.name()}}

    def policy(self) -> Any:
        return {"name": self.name(), "source_site": self.sites.pop(), "destination_site": self.sites.pop()}

    def policy_file(self) -> bytes:
        limit = next(self.numbers)
        return b"name,source_site,destination_site,max_latency_ms\n" + b"".join(
            b"p%d,s%d,s%d,%d\n" % (i, i, i + 1, limit) for i in self.share_of(1000))

    def invited(self) -> Any:
        return {"email": self.name() + "@example.org", "name": "n" * 200, "role": "viewer"}

    def user(self) -> Any:
        return self.invited() | {"password": self.cluster.password}

    def invitation(self) -> Any:
        return {"token": self.admin("POST", "/users/invitations", self.invited())["token"], "password": self.cluster.password}

    def group(self) -> Any:
        return {"name": self.name(), "users": self.users}

    def other_members(self) -> Any:
        return {"users": self.users[next(self.numbers) % 10:]}

    def token(self) -> Any:
        return {"name": self.name(), "role": "viewer", "namespaces": [f"n{number}" for number in range(32)]}

    def login_rules(self) -> Any:
        rules = [{"path": f"/{number:0120}", "groups": [self.ids["groups"]]} for number in range(64)]
        return {"hosts": [{"host": self.name() + ".example.org", "rules": rules} for _ in range(4)]}

    def application(self) -> Any:
        return {"name": self.name(), "redis": True, "etcd": True} | dict(self.login_rules())

    def personal_token(self) -> Any:
        for token in self.admin("GET", "/auth/personal-tokens")["items"]:
            self.admin("DELETE", f"/auth/personal-tokens/{token['id']}")
        self.admin("PUT", "/applications/a0", {"hosts": [{"host": "a0.example.org"}]})
        self.new_session()
        return {"name": self.name(), "applications": ["a0"]}

    def new_personal_token(self) -> None:
        body = self.personal_token()
        client = self.cluster.http(self.headers["Authorization"].removeprefix("Bearer "))
        self.ids["auth"] = client.do("POST", API + "/auth/personal-tokens", body)["id"]

    def connections(self) -> bytes:
        hosts = self.login_rules()
        self.admin("PUT", "/applications/a1", hosts)
        self.headers = {"Content-Type": "text/plain"}
        line = f"anonymous {hosts['hosts'][0]['host']} GET - - - /\n".encode()
        return line * ((32 << 10) // len(line))

    def certificate(self) -> Any:
        return {"key": f"{next(self.numbers):064}"}

    def login(self) -> Any:
        return {"email": self.cluster.email, "password": self.cluster.password}

    def new_session(self) -> None:
        client = self.cluster.http("")
        client.begin("POST", API + "/auth/login", self.login())
        response = client.connection.getresponse()
        token = re.findall(r'"access_token":"(.*?)"', response.read().decode())[0]
        cookies = "; ".join(value.split(";")[0] for name, value in response.getheaders() if name == "Set-Cookie")
        self.headers = {"Authorization": f"Bearer {token}", "Cookie": cookies}
        self.ids["auth"] = self.cluster.http(token).do("GET", API + "/auth/me")["session"]["id"]

    def new_password(self) -> Any:
        current, self.cluster.password = self.cluster.password, self.cluster.password + "x"
        return {"current_password": current, "new_password": self.cluster.password}

    def device_code(self) -> Any:
        return {"code": self.admin("POST", "/auth/devices")["code"]}

    def device_secret(self) -> Any:
        device = self.admin("POST", "/auth/devices")
        self.admin("POST", "/auth/devices/confirm", {"code": device["code"]})
        return {"secret": device["secret"]}

    def weight(self) -> Any:
        return {"weight": 50}

    def setting(self) -> Any:
        return {"quota_bytes": (400 << 20) + next(self.numbers)}

    def first_setting(self) -> Any:
        self.admin("PATCH", "/cluster/config", self.setting())
        return {"version": 1}

    def snapshot_part(self) -> Any:
        self.headers = {"Content-Type": "application/octet-stream"}
        return self.admin("GET", "/snapshots/" + self.ids["snapshots"])

    def trial_restore(self) -> Any:
        return {"id": self.ids["snapshots"], "dry_run": True}

    def refused(self) -> Any:
        return {"name": "n" * 16_000}

    def prepare(self, name: str) -> Callable[[], object]:
        method = name.split()[0]
        target, maker = BY_NAME[name]
        kind = target.removeprefix(API).split("/")[1]
        self.headers = UPGRADE if name.startswith(f"GET {API}/ws/") else {}
        body = getattr(self, maker)() if maker not in ("", "new") and method != "GET" else None
        own = self.new(kind) if maker == "new" else self.ids.get(kind)
        client = self.cluster.http(self.cluster.token)
        version, file = re.findall(r"assets/([^/]+)/([\w.]+\.js)", client.do("GET", "/").decode())[0]
        path = target.format(namespace="app", key="large", id=own, name=own, version=version, file=file)

        def request() -> None:
            client.begin(method, path, body, self.headers)
            response = client.connection.getresponse()
            text = b""
            last = b"k%05d" % self.share_of(100_000)[-1]
            while (more := response.read1(1 << 20)) and not (name.endswith("/watch") and last in text[-8:] + more):
                text = more
            client.connection.close()
            if (response.status >= 400) != (maker == "refused"):
                raise BenchError(f"{response.status} {text[:300].decode(errors='replace')}")
        return request
