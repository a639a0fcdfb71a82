#include "io/programs/patronusctl/commands/applications/credentials.h"

#include <filesystem>
#include <system_error>
#include <vector>

#include "core/base/text.h"
#include "io/base/percent.h"
#include "io/base/values/url.h"
#include "io/contract/applications/access_points.h"
#include "io/contract/cluster/balancers.h"
#include "io/programs/patronusctl/client/calls.h"

namespace patronus::ctl {
namespace {

struct Credentials : contract::ApplicationToken {
  BODY("", contract::extends<contract::ApplicationToken>());
  std::string FIELD(redis_url, contract::kOptional);
  std::string FIELD(python_redis_url, contract::kOptional);
  std::vector<std::string> FIELD(etcd_endpoints, contract::kOptional);
  std::string FIELD(ca, contract::kOptional);
  std::string FIELD(certificate, contract::kOptional);
  std::string FIELD(key, contract::kOptional);
  std::vector<std::string> FIELD(kube_apiserver_flags, contract::kOptional);
  std::vector<std::string> FIELD(urls, contract::kOptional);
};

std::string absolute_path(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  return path.empty() || error ? path : whole.lexically_normal().string();
}

// Guesses the URL from the first endpoint and the default port. The cluster reports no URL while a protocol
// is disabled.
std::string usual_url(const Cluster& cluster, const std::string& scheme, uint16_t port) {
  return scheme + "://" + Address{Url(cluster.endpoints().front()).address(port)->host, port}.text();
}

// Like usual_url(), but prefers the load balancers' address: Redis clients accept only one address, and a
// single node may fail.
std::string usual_redis_url(Cluster& cluster) {
  const auto balancers = attempt(cluster, to(contract::kListBalancers));
  if (!is_success(balancers) || (balancers->host.empty() && balancers->virtual_address.empty()))
    return usual_url(cluster, "rediss", 6379);
  const std::string address = balancers->virtual_address.substr(0, balancers->virtual_address.find('/'));
  return "rediss://" + Address{balancers->host.empty() ? address : balancers->host, 6379}.text();
}

void note_state(const std::string& protocol, const contract::AccessPoint& point, Credentials& out) {
  if (!point.on && !point.how_to_turn_on.empty())
    out.warnings.push_back("the " + protocol + " port is disabled, so clients can't connect yet. " +
                           point.how_to_turn_on);
  if (!point.advice.empty()) out.warnings.push_back(point.advice);
}

void add_redis(Cluster& cluster, const contract::AccessPoint& point, Credentials& out) {
  note_state("Redis", point, out);
  Url url(point.url.empty() ? usual_redis_url(cluster) : point.url);
  url.login = percent_encoded(out.user, "") + ":" + out.token;
  out.redis_url = url.text();
  if (!out.redis_url.starts_with("rediss:")) return;
  // Celery refuses a URL that doesn't say whether to check the certificate.
  out.python_redis_url = out.redis_url + "/0?ssl_cert_reqs=required";
  if (!out.ca.empty()) out.python_redis_url += "&ssl_ca_certs=" + percent_encoded(out.ca, "/");
}

void add_etcd(const Cluster& cluster, const contract::AccessPoint& point, Credentials& out) {
  note_state("etcd", point, out);
  out.etcd_endpoints = point.endpoints;
  if (out.etcd_endpoints.empty()) out.etcd_endpoints.push_back(usual_url(cluster, "https", 2379));
}

int add_certificate(Cluster& cluster, const ClientFiles& files, Credentials& out) {
  try {
    certify(cluster, out.token_id, 0, files);
  } catch (const Stop& stop) {
    if (!stop.message.empty()) print_error(stop.message);
    out.warnings.push_back("no certificate was created; create one with patronusctl token certificate " +
                           out.token_id);
    return stop.code;
  }
  out.certificate = absolute_path(files.certificate);
  out.key = absolute_path(files.key);
  if (out.etcd_endpoints.front().starts_with("http://"))
    out.warnings.emplace_back("TLS is disabled on this cluster, so clients cannot present a certificate");
  out.kube_apiserver_flags = {"--etcd-servers=" + join(out.etcd_endpoints, ","),
                              "--etcd-certfile=" + out.certificate, "--etcd-keyfile=" + out.key};
  if (!out.ca.empty()) out.kube_apiserver_flags.push_back("--etcd-cafile=" + out.ca);
  return kOk;
}

std::string etcdctl_command(const Credentials& all) {
  const bool needs_ca = !all.ca.empty() && all.etcd_endpoints.front().starts_with("https:");
  return "etcdctl --endpoints " + shell_quoted(join(all.etcd_endpoints, ",")) +
         (needs_ca ? " --cacert " + shell_quoted(all.ca) : "") + " --user " +
         shell_quoted(all.user + ":" + all.token);
}

Rows rows_of(const Credentials& all) {
  Rows rows{{"application", all.name}};
  for (const std::string& url : all.urls) rows.emplace_back("address", url);
  if (!all.redis_url.empty()) rows.emplace_back("Redis URL", all.redis_url);
  if (!all.python_redis_url.empty()) {
    rows.emplace_back("for Django, Celery", all.python_redis_url);
    rows.emplace_back(
        "their settings",
        "both need retries: copy the settings from the application's Connect tab in the dashboard");
  }
  if (!all.etcd_endpoints.empty()) rows.emplace_back("etcd", etcdctl_command(all));
  const std::string flags = join(all.kube_apiserver_flags, " ", shell_quoted);
  if (!flags.empty()) rows.emplace_back("kube-apiserver", flags);
  rows.emplace_back("token", all.token);
  if (!all.ca.empty()) rows.emplace_back("CA certificate", all.ca);
  for (const contract::Token& replaced : all.replaced)
    rows.emplace_back("old token", replaced.id + " expires at " + shown(replaced.expires_at));
  return rows;
}

}  // namespace

int print_credentials(Cluster& cluster, const contract::ApplicationSettings& application,
                      const contract::ApplicationToken& token, const std::optional<ClientFiles>& files) {
  Credentials all{token};
  all.ca = absolute_path(cluster.ca());
  if (application.redis || application.etcd) {
    const auto points = attempt(cluster, to(contract::kGetAccessPoints));
    if (!is_success(points))
      all.warnings.emplace_back("the cluster did not report its ports; showing the default ports");
    if (application.redis) add_redis(cluster, points->redis, all);
    if (application.etcd) add_etcd(cluster, points->etcd, all);
  }
  for (const contract::LoginHost& host : application.hosts) all.urls.push_back("https://" + host.host + "/");
  for (const std::string& ns : token.lost_grants) {
    all.warnings.push_back("the old token has a grant on namespace " + ns +
                           "; to give the new token access, run " + "patronusctl namespace grant " + ns +
                           " --token " + token.token_id);
  }
  const int code = files ? add_certificate(cluster, *files, all) : kOk;
  cluster.printer().result(contract::to_json(all), [&] { print_rows(rows_of(all)); });
  flush_output();
  cluster.printer().for_people([&] { print_error("this token will not be shown again"); });
  for (const std::string& warning : all.warnings) print_warning(warning);
  return code;
}

}  // namespace patronus::ctl
