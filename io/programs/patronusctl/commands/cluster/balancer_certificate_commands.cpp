// patronusctl balancer certificate: the certificate that all enrolled load balancers show.
#include "io/base/text.h"
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/contract/cluster/balancers.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/served.h"

namespace patronus::ctl {
namespace {

using contract::BalancerList;
using contract::BalancerState;

constexpr const char* kLetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory";
constexpr auto kCertificatePollPause = std::chrono::milliseconds(250);

struct ChainOptions {
  std::string chain;
  std::string key;
  std::string wait = "30s";
};

struct AcmeOptions {
  contract::AcmeRequest wanted;
  std::string ca_file;
  std::string dns_file;
  bool uses_http = false;
  std::string eab_key_file;
  std::string wait = "3m";
};

Duration certificate_timeout(const std::string& typed) {
  const std::optional<Duration> timeout = parse_duration(typed);
  if (!timeout) throw Stop{kUsage, "invalid --wait '" + typed + "': expected a duration such as 30s or 5m"};
  return *timeout;
}

// The names of the enrolled load balancers that are in one of these states, and serve the shared certificate
// (`shows`) or don't.
std::vector<std::string> balancers_showing(const BalancerList& list, bool shows,
                                           std::initializer_list<BalancerState> states) {
  std::vector<std::string> names;
  for (const contract::BalancerView& view : list.items) {
    if (view.enrolled && std::ranges::contains(states, view.state) &&
        (view.certificate_current == true) == shows)
      names.push_back(view.name);
  }
  return names;
}

int print_shared_certificate(const Cluster& cluster, const Answer<BalancerList>& list) {
  Rows rows;
  if (const auto& certificate = list->certificate) {
    rows = {{"names", shown(certificate->names)},
            {"issuer", certificate->issuer},
            {"valid until", shown(certificate->not_after)},
            {"fingerprint", certificate->fingerprint},
            {"served by", shown(balancers_showing(*list, true, {BalancerState::kUp}))}};
    if (!list->uncovered_names.empty()) rows.emplace_back("does not cover", shown(list->uncovered_names));
    const auto others =
        balancers_showing(*list, false, {BalancerState::kUp, BalancerState::kUnknown, BalancerState::kDown});
    if (!others.empty()) rows.emplace_back("pending on", shown(others));
  } else {
    rows = {{"certificate", "not shared; each load balancer serves its own cluster-signed certificate"}};
  }
  if (const auto& acme = list->acme) {
    rows.emplace_back("renewed by", "ACME at " + acme->directory + ", account " + acme->email);
    rows.emplace_back("challenge",
                      acme->dns_provider.empty() ? "HTTP-01" : "DNS-01 via " + acme->dns_provider);
    if (!acme->renewing.empty()) rows.emplace_back("being obtained by", acme->renewing);
    if (!acme->error.empty())
      rows.insert(rows.end(), {{"last error", acme->error}, {"next attempt", shown(acme->retry_at)}});
  } else if (list->certificate) {
    rows.emplace_back("renewed by", "you, with patronusctl balancer certificate set CHAIN KEY");
  }
  return tell_rows(cluster, list, rows);
}

// Describes what the command still waits for. Empty once all running load balancers serve the certificate. A
// load balancer that is down gets it when it returns.
std::string awaited_of_balancers(const BalancerList& list) {
  if (list.acme && list.acme->due) {
    return list.acme->renewing.empty() ? "a load balancer to order the certificate"
                                       : list.acme->renewing + " to obtain the certificate from the CA";
  }
  const auto late = balancers_showing(list, false, {BalancerState::kUp, BalancerState::kUnknown});
  return late.empty() ? "" : shown(late) + " to serve the certificate";
}

int await_shared_certificate(Cluster& cluster, Answer<BalancerList> list, Duration timeout) {
  if (std::ranges::none_of(list->items, &contract::BalancerView::enrolled)) {
    print_warning(
        "no load balancers are enrolled yet; to enrol one, run patronusctl balancer setup on its machine");
    timeout = {};
  }
  const auto end = std::chrono::steady_clock::now() + timeout;
  std::string told;
  for (std::string awaited = awaited_of_balancers(*list); timeout > Duration{} && !awaited.empty();
       awaited = awaited_of_balancers(*list)) {
    if (list->acme && list->acme->due && !list->acme->error.empty()) {
      throw Stop{kError, "failed to obtain a certificate: " + list->acme->error +
                             "\nThe next attempt is at " + shown(list->acme->retry_at) +
                             ", or when you run this command again."};
    }
    if (std::chrono::steady_clock::now() >= end) {
      throw Stop{kDegraded, "still waiting for " + awaited +
                                "; the load balancers keep retrying; run patronusctl doctor for details"};
    }
    if (std::exchange(told, awaited) != awaited && !cluster.printer().is_json()) {
      print_line("waiting for " + awaited);
      flush_output();
    }
    std::this_thread::sleep_for(kCertificatePollPause);
    // Ignore a failed request, since HAProxy may be reloading, and ignore an older response from a lagging
    // node.
    auto next = attempt(cluster, to(contract::kListBalancers));
    if (is_success(next) && next->revision >= list->revision) list = std::move(next);
  }
  print_shared_certificate(cluster, list);
  if (timeout == Duration{} || !list->acme || list->acme->error.empty()) return kOk;
  throw Stop{kDegraded, "the certificate does not cover " + shown(list->uncovered_names) +
                            ". The load balancers will retry automatically. If you don't need a name, remove "
                            "it with patronusctl balancer unset --name NAME"};
}

int set_shared_certificate(Cluster& cluster, const ChainOptions& options) {
  const Duration timeout = certificate_timeout(options.wait);
  std::string chain = or_stop(read_text(options.chain));
  std::string key = or_stop(read_text(options.key));
  const auto has_key = [](const std::string& pem) { return pem.contains("PRIVATE KEY-----"); };
  if (has_key(chain) && !has_key(key)) std::swap(chain, key);
  const tls::Served served = or_stop(tls::check_served(chain, key, wall_now_ms() / 1000));
  if (served.key.size() > limits::kSharedKeyBytesMax || served.chain.size() > limits::kSharedChainBytesMax)
    throw Stop{kError,
               "the key or chain is too large: the limits are 4,096 bits for RSA keys and 11 KiB for chains"};
  const auto certificates = or_stop(tls::parse_certificates(served.chain));
  const tls::CertificateInfo first = tls::describe(certificates.front().get());
  if (certificates.size() == 1 && first.issuer != first.subject)
    print_warning(
        "the chain is missing the issuer's certificate, which many clients require; with certbot, use "
        "fullchain.pem");
  const auto before = attempt(cluster, to(contract::kListBalancers));
  auto list =
      call(cluster, to(contract::kPutSharedCertificate).with({served.chain, served.key}).repeatable());
  if (before->acme) print_warning("the load balancers no longer use ACME");
  return await_shared_certificate(cluster, std::move(list), timeout);
}

// --yes doesn't accept the terms, because scripts pass it to every command.
void agree_to_acme_terms(const Cluster& cluster, contract::AcmeRequest& request) {
  if (request.agree_terms) return;
  const std::string terms = request.directory == kLetsEncrypt
                                ? "the Let's Encrypt terms of service (https://letsencrypt.org/repository/)"
                                : "the terms of service of the CA at " + request.directory;
  if (!may_go_on({false, cluster.printer(), "--agree-terms"}, "accept " + terms)) throw Stop{kError};
  request.agree_terms = true;
}

// Reads NAME=VALUE lines, as in an environment file for a shell or for systemd. Error messages never quote a
// line, because it may contain a secret.
std::vector<std::string> read_dns_settings(const std::string& file) {
  std::vector<std::string> settings;
  std::istringstream lines(plain_text(or_stop(read_input(file, limits::kAccountBodyBytesMax), "", kUsage)));
  size_t number = 0;
  for (std::string text; std::getline(lines, text);) {
    ++number;
    std::string_view line = trimmed(text);
    if (line.empty() || line.starts_with('#')) continue;
    if (line.starts_with("export ")) line.remove_prefix(line.find(' '));
    const size_t sign = line.find('=');
    std::string_view value = sign == std::string_view::npos ? "" : trimmed(line.substr(sign + 1));
    const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
    const bool is_clear =
        is_quoted ? value.size() >= 2 && value.back() == value.front() : !value.contains(" #");
    if (sign == std::string_view::npos || !is_clear) {
      throw Stop{kUsage, "line " + shown(number) + " of '" + file +
                             "' is invalid: expected NAME=VALUE on a single line with no trailing comment"};
    }
    if (is_quoted) value = value.substr(1, value.size() - 2);
    settings.push_back(std::string(trimmed(line.substr(0, sign))).append("=").append(value));
  }
  return settings;
}

int use_acme(Cluster& cluster, const AcmeOptions& options) {
  const Duration timeout = certificate_timeout(options.wait);
  contract::AcmeRequest request = options.wanted;
  if (!options.ca_file.empty()) {
    request.ca = or_stop(read_text(options.ca_file));
    or_stop(tls::parse_certificates(*request.ca), "--acme-ca '" + options.ca_file + "' ");
  }
  if (options.uses_http) request.dns_provider = "";
  if (!options.dns_file.empty()) request.dns_settings = read_dns_settings(options.dns_file);
  if (!options.eab_key_file.empty())
    request.eab_key =
        trimmed(plain_text(or_stop(read_input(options.eab_key_file, limits::kAcmeUrlBytesMax), "", kUsage)));
  const auto present = call(cluster, to(contract::kListBalancers));
  if (!present->acme && request.email.empty())
    throw Stop{kUsage, "ACME is not configured yet, so --email ADDRESS is required"};
  if (!present->acme && request.directory.empty()) request.directory = kLetsEncrypt;
  if (!request.directory.empty() && (!present->acme || request.directory != present->acme->directory))
    agree_to_acme_terms(cluster, request);
  return await_shared_certificate(cluster, call(cluster, to(contract::kPutAcme).with(request).repeatable()),
                                  timeout);
}

int show_shared_certificate(Cluster& cluster) {
  return print_shared_certificate(cluster, diagnose(cluster, to(contract::kListBalancers)));
}

int unset_shared_certificate(Cluster& cluster, const bool& dry_run) {
  const auto present = call(cluster, to(contract::kListBalancers));
  if (!present->certificate && !present->acme) throw Stop{kError, "no shared certificate is configured"};
  const std::string step = std::string("delete the load balancers' shared certificate") +
                           (present->acme ? " and disable ACME" : "") +
                           "; clients must then trust the cluster CA";
  if (dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kError;
  call(cluster, to(contract::kDeleteSharedCertificate));
  return print_done(cluster, "deleted",
                    "deleted the shared certificate; each load balancer now serves its own");
}

}  // namespace

void add_balancer_certificate_commands(const Verb& top) {
  const Verb certificate =
      top.group("balancer")
          .group("certificate", "Manage the HTTPS certificate served by all enrolled load balancers.");
  constexpr const char* kAboutWait =
      "how long to wait for the load balancers to serve the certificate; 0 to skip waiting";

  auto& acme = top.keep<AcmeOptions>();
  certificate.add(
      "acme",
      "Obtain and automatically renew a certificate for the load balancers' host names from Let's Encrypt or "
      "another CA. Without --dns, the load balancers must be reachable on port 80 under those names. Omitted "
      "options keep their current values.",
      {use_acme, acme},
      {{"--email", acme.wanted.email, "email address for the ACME account; required the first time"},
       {"--directory", acme.wanted.directory, "URL of the CA's ACME directory [Let's Encrypt]"},
       {"--acme-ca", acme.ca_file, "CA file used to verify the ACME server [the system CAs]"},
       Option("--dns", acme.wanted.dns_provider,
              "use the DNS-01 challenge with this lego DNS provider, such as route53; see lego dnshelp"),
       Option("--dns-settings", acme.dns_file,
              "file containing the provider's credentials as NAME=VALUE lines")
           .needs("--dns"),
       Option(
           "--dns-resolver", acme.wanted.dns_resolvers,
           "name server that resolves the public zone; may be repeated [each load balancer's own resolvers]")
           .repeated()
           .needs("--dns"),
       Option("--http", acme.uses_http, "switch back to the HTTP-01 challenge").excludes("--dns"),
       {"--eab-kid", acme.wanted.eab_kid, "key id, if the CA requires external account binding"},
       Option("--eab-key-file", acme.eab_key_file,
              "file containing the HMAC key for external account binding")
           .needs("--eab-kid"),
       {"--agree-terms", acme.wanted.agree_terms, "accept the CA's terms of service"},
       {"--renew", acme.wanted.renew, "renew the certificate now, even if it is not close to expiry"},
       Option("--wait", acme.wait, kAboutWait).with_default()});

  auto& files = top.keep<ChainOptions>();
  certificate.add("set", "Install your own certificate on all load balancers and disable ACME.",
                  {set_shared_certificate, files},
                  {{"CHAIN", files.chain, "certificate chain file, such as fullchain.pem"},
                   {"KEY", files.key, "private key file, such as privkey.pem"},
                   Option("--wait", files.wait, kAboutWait).with_default()});

  certificate.add_diagnostic(
      "show", "Show the shared certificate, which load balancers use it, and how it is renewed.",
      show_shared_certificate);

  auto& dry_run = top.keep<bool>();
  certificate.add("unset",
                  "Delete the shared certificate and disable ACME. Each load balancer then serves its own "
                  "cluster-signed certificate.",
                  {unset_shared_certificate, dry_run},
                  {{"--dry-run", dry_run, "show what would be deleted"}});
}

}  // namespace patronus::ctl
