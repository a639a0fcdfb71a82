// For permissions_test.cpp.
#pragma once

#include <map>
#include <string>

#include "sim/workload/authenticator.h"

namespace patronus::api::permissions_test {

// What a route needs to be well-formed. "{secret}" stands for a credential of the route's own.
struct Details {
  std::string body = {};
  std::string query = {};
  std::string headers = {};
};

inline constexpr const char* kUpgrade =
    "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
inline constexpr const char* kResp = "Content-Type: application/x-resp\r\n";
inline constexpr const char* kAgentCredential = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFG";
inline constexpr const char* kRecovery = "Authorization: Recovery {secret}\r\n";

inline sim::Authenticator passkey() {
  return {"a2V5", "https://dashboard.example.org", "dashboard.example.org"};
}

inline std::map<std::string, Details> details_of_accounts() {
  const std::string user = R"({"email":"n@example.org","name":"N","password":"seven grey herons wait")";
  return {
      {"POST /api/v1/auth/init-admin", {user + "}"}},
      {"POST /api/v1/auth/login", {R"({"email":"u@example.org","password":"{secret}"})"}},
      {"POST /api/v1/auth/refresh", {"", "", "Cookie: patronus_refresh={secret}\r\n"}},
      {"POST /api/v1/auth/recover", {R"({"email":"u@example.org"})", "", kRecovery}},
      {"POST /api/v1/auth/change-password",
       {R"({"current_password":"correct horse battery","new_password":"seven grey herons wait"})"}},
      {"DELETE /api/v1/auth/sessions", {"", "?others=1"}},
      {"POST /api/v1/auth/login-codes", {R"({"challenge":"{challenge}","url":"https://app.example.org/"})"}},
      {"GET /_patronus/login",
       {"", "?to=/&code={secret}",
        "X-Forwarded-Host: app.example.org\r\nX-Request-Id: 1\r\nCookie: "
        "__Host-patronus_login={attempt}\r\n"}},
      {"GET /_patronus/logout", {"", "", "X-Forwarded-Host: app.example.org\r\n"}},
      {"POST /_patronus/logout", {"", "", "X-Forwarded-Host: app.example.org\r\n"}},
      {"POST /_patronus/recheck", {"\n", "", "Content-Type: text/plain\r\n"}},
      {"POST /api/v1/auth/personal-tokens", {R"({"name":"git","applications":["wiki"]})"}},
      {"POST /api/v1/users", {user + R"(,"role":"viewer"})"}},
      {"POST /api/v1/users/invitations", {R"({"email":"i@example.org","name":"I","role":"viewer"})"}},
      {"POST /api/v1/auth/invitation", {R"({"token":"{secret}"})"}},
      {"PUT /api/v1/users/{id}", {R"({"name":"M"})"}},
      {"POST /api/v1/auth/totp", {R"({"challenge":"c","code":"1"})"}},
      {"POST /api/v1/auth/passkeys", {passkey().create("c").serialize()}},
      {"POST /api/v1/auth/passkeys/login", {"{passkey}"}},
      {"POST /api/v1/auth/devices/find", {R"({"code":"c"})"}},
      {"POST /api/v1/auth/devices/confirm", {R"({"code":"c"})"}},
      {"POST /api/v1/auth/devices/login", {R"({"secret":"{secret}"})"}},
      {"PATCH /api/v1/auth/sso",
       {R"({"issuer":"https://idp.example.org","client_id":"c","admit_all":true})"}},
      {"POST /api/v1/auth/sso/login", {R"({"state":"s"})"}},
  };
}

inline std::map<std::string, Details> details_of_the_rest() {
  const std::string site = R"({"name":"one","endpoints":[]})";
  const std::string policy = R"({"name":"p","source_site":"{site}","destination_site":"{other site}"})";
  const std::string key = R"({"key":"YQ=="})";
  return {
      {"PUT /api/v1/backup/targets", {R"({"targets":[{"url":"file:///backups"}]})"}},
      {"POST /api/v1/backup/targets", {R"({"targets":[{"url":"file:///backups"}]})"}},
      {"POST /api/v1/notifications/targets", {R"({"name":"ops","url":"https://hooks.example.org/"})"}},
      {"PUT /api/v1/notifications/pause", {R"({"seconds":60})"}},
      {"POST /api/v1/backup/replay", {"{}"}},
      {"PUT /api/v1/backup/kit", {R"({"fingerprint":"1.2","secrets":[]})"}},
      {"POST /api/v1/backup/drill", {R"({"fingerprint":"1.2","secrets":[]})"}},
      {"POST /api/v1/applications", {R"({"name":"added"})"}},
      {"PUT /api/v1/applications/{name}", {"{}"}},
      {"PUT /api/v1/namespaces/{namespace}", {"{}"}},
      {"POST /api/v1/groups", {R"({"name":"g"})"}},
      {"PUT /api/v1/groups/{name}", {R"({"users":[]})"}},
      {"PATCH /api/v1/cluster/config", {R"({"quota_bytes":null})"}},
      {"POST /api/v1/cluster/config/rollback", {R"({"version":0})"}},
      {"POST /api/v1/cluster/secret/switch", {R"({"to":"0123456789ab"})"}},
      {"POST /api/v1/cluster/authority",
       {R"({"step":"drop","authorities":"a","revocations":"r","node_authority":"n"})"}},
      {"PUT /api/v1/cluster/nodes/{id}/weight", {R"({"weight":5})"}},
      {"POST /api/v1/tokens", {R"({"name":"t","role":"viewer"})"}},
      {"PUT /api/v1/state/{namespace}/{key}", {"1"}},
      {"POST /api/v1/state/{namespace}/batch", {R"({"then":[{"op":"get","key":"k"}]})"}},
      {"POST /api/v1/redis/{namespace}/read", {"*1\r\n$6\r\nDBSIZE\r\n", "", kResp}},
      {"POST /api/v1/redis/{namespace}/write", {"*2\r\n$3\r\nDEL\r\n$1\r\nr\r\n", "", kResp}},
      {"POST /api/v1/state/watch", {R"({"watches":[{"namespace":"{namespace}"}]})"}},
      {"POST /api/v1/leases", {R"({"ttl_seconds":60})"}},
      {"POST /api/v1/namespaces/{namespace}/etcd", {R"({"compacted_revision":1000})"}},
      {"POST /api/v1/locks/{namespace}/{name}", {R"({"ttl_seconds":60})"}},
      {"DELETE /api/v1/locks/{namespace}/{name}", {"", "?fencing_token=1"}},
      {"GET /api/v1/ws/events", {"", "", kUpgrade}},
      {"GET /api/v1/ws/metrics", {"", "", kUpgrade}},
      {"POST /api/v1/sites", {site}},
      {"PUT /api/v1/sites/{id}", {site}},
      {"POST /api/v1/policies", {policy}},
      {"POST /api/v1/sites/change", {R"({"sites":["{site}"],"add_tags":["t"]})"}},
      {"POST /api/v1/sites/import", {"[]"}},
      {"POST /api/v1/policies/import", {"[]"}},
      {"PUT /api/v1/policies/{id}", {policy}},
      {"POST /api/v1/cluster/nodes", {R"({"id":"b","address":"b:7443"})"}},
      {"POST /api/v1/cluster/join",
       {R"({"id":"b","certificate_request":"key"})", "", "Authorization: Join {secret}\r\n"}},
      {"POST /api/v1/cluster/join-check", {"{}", "", "Authorization: Join {secret}\r\n"}},
      {"POST /api/v1/cluster/renewal",
       {R"({"id":"a","certificate_request":"key"})", "", "Authorization: Renewal {secret}\r\n"}},
      {"POST /api/v1/admin/force-election", {R"({"target":"a"})"}},
      {"GET /api/v1/admin/recovery", {"", "", kRecovery}},
      {"POST /api/v1/admin/recovery",
       {R"({"cluster_id":"{cluster}","last_term":1,"last_index":9})", "", kRecovery}},
      {"PUT /api/v1/snapshots/{id}", {"bytes", "", "Content-Type: application/octet-stream\r\n"}},
      {"POST /api/v1/snapshots/restore", {R"({"id":"{snapshot}","dry_run":true})"}},
      {"POST /v3/auth/authenticate", {R"({"name":"bot","password":"{secret}"})"}},
      {"POST /v3/kv/range", {key}},
      {"POST /v3/kv/put", {key}},
      {"POST /v3/lock/lock", {R"({"lease":404})"}},
      {"POST /v3/lock/unlock", {key}},
      {"POST /v3/election/campaign", {R"({"lease":404})"}},
      {"POST /api/v1/tokens/{id}/certificates", {R"({"key":")" + std::string(64, 'a') + "\"}"}},
      {"POST /v3/kv/deleterange", {key}},
      {"POST /v3/watch", {R"({"create_request":)" + key + "}"}},
      {"POST /v3/lease/keepalive", {R"({"ID":5})"}},
  };
}

inline std::map<std::string, Details> details_of_balancers() {
  const std::string agent = "Authorization: Balancer {secret}\r\n";
  return {
      {"PATCH /api/v1/cluster/balancers", {"{}"}},
      {"PUT /api/v1/cluster/balancer-certificate", {R"({"chain":"1 w.org","key":"key of 1 w.org"})"}},
      {"PUT /api/v1/cluster/balancer-certificate/acme",
       {R"({"email":"a@w.org","directory":"https://acme.test/d","agree_terms":true})"}},
      {"POST /api/v1/balancer/enrolment",
       {R"({"name":"f","address":"10.0.0.1","host":"w.org","certificate_request":"key","credential":")" +
            std::string(kAgentCredential) + "\"}",
        "", "Authorization: Join {secret}\r\n"}},
      {"POST /api/v1/balancer/report",
       {R"({"revision":1,"haproxy_runs":true,"ready_nodes":1,"holds_address":false})", "", agent}},
      {"POST /api/v1/balancer/renewal", {R"({"certificate_request":"key"})", "", agent}},
      {"POST /api/v1/balancer/shared-certificate", {"", "", agent}},
      {"POST /api/v1/balancer/acme-lock", {"", "", agent}},
      {"POST /api/v1/balancer/acme-result", {R"({"order":{order},"error":"e"})", "", agent}},
  };
}

inline std::map<std::string, Details> details_of_site_agents() {
  const std::string agent = "Authorization: Site {site}.{secret}\r\n";
  return {
      {"POST /api/v1/site-invitations", {R"({"all":true,"replace":true})"}},
      {"POST /api/v1/site-agent/join",
       {R"({"site":"{site}","credential":")" + std::string(kAgentCredential) + "\"}", "",
        "Authorization: Join {secret}\r\n"}},
      {"POST /api/v1/site-agent/plan", {"{}", "", agent}},
      {"POST /api/v1/site-agent/report", {R"({"routes":[]})", "", agent}},
  };
}

inline const std::map<std::string, Details>& details() {
  static const std::map<std::string, Details> kDetails = [] {
    std::map<std::string, Details> all = details_of_accounts();
    all.merge(details_of_the_rest());
    all.merge(details_of_balancers());
    all.merge(details_of_site_agents());
    return all;
  }();
  return kDetails;
}

}  // namespace patronus::api::permissions_test
