// patronusctl balancer certificate: the certificate that all enrolled load balancers show.
#include "io/base/text.h"
#include "io/programs/patronusctl/client/commands.h"

#include <unistd.h>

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
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/served.h"

namespace patronus::ctl {
namespace {

using contract::BalancerList;
using contract::BalancerState;

constexpr const char* kLetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory";
constexpr auto kCertificatePollPause = std::chrono::milliseconds(250);

struct ChainGiven {
  std::string chain;
  std::string key;
  std::string wait = "30s";
};

struct AcmeGiven {
  contract::AcmeWanted wanted;
  std::string ca_file;
  std::string dns_file;
  bool uses_http = false;
  std::string eab_key_file;
  std::string wait = "3m";
};

Duration certificate_patience(const std::string& typed) {
  const std::optional<Duration> patience = parse_duration(typed);
  if (!patience) throw Stop{kUsage, "--wait '" + typed + "' is no duration such as 30s or 5m"};
  return *patience;
}

// The names of the enrolled load balancers in one of these states that show the shared certificate, or don't.
std::vector<std::string> balancers_showing(const BalancerList& list, bool shows,
                                           std::initializer_list<BalancerState> states) {
  std::vector<std::string> names;
  for (const contract::BalancerView& one : list.items) {
    if (one.enrolled && std::ranges::count(states, one.state) > 0 &&
        (one.certificate_current == true) == shows)
      names.push_back(one.name);
  }
  return names;
}

int print_shared_certificate(const Cluster& cluster, const Answer<BalancerList>& list) {
  Rows rows;
  if (const auto& one = list->certificate) {
    rows = {{"names", shown(one->names)},
            {"issuer", one->issuer},
            {"valid until", shown(one->not_after)},
            {"fingerprint", one->fingerprint},
            {"shown by", shown(balancers_showing(*list, true, {BalancerState::kUp}))}};
    if (!list->uncovered_names.empty()) rows.emplace_back("not for", shown(list->uncovered_names));
    const auto others =
        balancers_showing(*list, false, {BalancerState::kUp, BalancerState::kUnknown, BalancerState::kDown});
    if (!others.empty()) rows.emplace_back("not yet by", shown(others));
  } else {
    rows = {{"certificate", "none is shared; each load balancer shows its own, which the cluster signs"}};
  }
  if (const auto& acme = list->acme) {
    rows.emplace_back("renewed by", "ACME at " + acme->directory + ", for " + acme->email);
    rows.emplace_back("challenge",
                      acme->dns_provider.empty() ? "HTTP-01" : "DNS-01, by " + acme->dns_provider);
    if (!acme->renewing.empty()) rows.emplace_back("being obtained by", acme->renewing);
    if (!acme->error.empty())
      rows.insert(rows.end(), {{"last error", acme->error}, {"next attempt", shown(acme->retry_at)}});
  } else if (list->certificate) {
    rows.emplace_back("renewed by", "you, with patronusctl balancer certificate set");
  }
  return tell_rows(cluster, list, rows);
}

// Empty once all that are up show the certificate. One that is down gets it when it returns.
std::string awaited_of_balancers(const BalancerList& list) {
  if (list.acme && list.acme->due) {
    return list.acme->renewing.empty() ? "a load balancer to order the certificate"
                                       : list.acme->renewing + " to get the certificate from the authority";
  }
  const auto late = balancers_showing(list, false, {BalancerState::kUp, BalancerState::kUnknown});
  return late.empty() ? "" : shown(late) + " to show the certificate";
}

int await_shared_certificate(Cluster& cluster, Answer<BalancerList> list, Duration patience) {
  if (std::ranges::none_of(list->items, &contract::BalancerView::enrolled)) {
    print_warning("no load balancer is enrolled yet; patronusctl balancer setup does that on its machine");
    patience = {};
  }
  const auto end = std::chrono::steady_clock::now() + patience;
  std::string told;
  for (std::string awaited = awaited_of_balancers(*list); patience > Duration{} && !awaited.empty();
       awaited = awaited_of_balancers(*list)) {
    if (list->acme && list->acme->due && !list->acme->error.empty()) {
      throw Stop{kError, "no certificate was obtained: " + list->acme->error + "\nThe next attempt is at " +
                             shown(list->acme->retry_at) + ", or when you run this command again."};
    }
    if (std::chrono::steady_clock::now() >= end) {
      throw Stop{kDegraded, "still waiting for " + awaited +
                                "; the load balancers go on by themselves, and patronusctl doctor says what "
                                "is wrong"};
    }
    if (std::exchange(told, awaited) != awaited && cluster.format() == Format::kTable) {
      print_line("waiting for " + awaited);
      flush_output();
    }
    std::this_thread::sleep_for(kCertificatePollPause);
    // A reload of HAProxy may cost a request, and another node may lag.
    auto next = attempt(cluster, to(contract::kListBalancers));
    if (is_success(next) && next->revision >= list->revision) list = std::move(next);
  }
  print_shared_certificate(cluster, list);
  if (patience == Duration{} || !list->acme || list->acme->error.empty()) return kOk;
  throw Stop{kDegraded,
             "the certificate is not for " + shown(list->uncovered_names) +
                 ". The load balancers try again by themselves. If you don't need a name, remove it "
                 "with patronusctl balancer unset --name NAME"};
}

int set_shared_certificate(Cluster& cluster, const ChainGiven& given) {
  const Duration patience = certificate_patience(given.wait);
  std::string chain = content_of(read_small_file(given.chain));
  std::string key = content_of(read_small_file(given.key));
  const auto has_key = [](const std::string& pem) {
    return pem.find("PRIVATE KEY-----") != std::string::npos;
  };
  if (has_key(chain) && !has_key(key)) std::swap(chain, key);
  const tls::Served served = or_stop(tls::check_served(chain, key, wall_now_ms() / 1000));
  if (served.key.size() > limits::kSharedKeyBytesMax || served.chain.size() > limits::kSharedChainBytesMax)
    throw Stop{kError, "the key or the chain is too large: RSA keys may have 4,096 bits, and chains 11 KiB"};
  const auto certificates = or_stop(tls::parse_certificates(served.chain));
  const tls::CertificateInfo first = tls::describe(certificates.front().get());
  if (certificates.size() == 1 && first.issuer != first.subject)
    print_warning(
        "the chain lacks the certificate of its issuer, which many clients need; of certbot's files, use "
        "fullchain.pem");
  const auto before = attempt(cluster, to(contract::kListBalancers));
  auto list =
      call(cluster, to(contract::kPutSharedCertificate).with({served.chain, served.key}).repeatable());
  if (before->acme) print_warning("the load balancers don't use ACME any more");
  return await_shared_certificate(cluster, std::move(list), patience);
}

// --yes is no agreement, since scripts pass it to every command.
void agree_to_acme_terms(const Cluster& cluster, contract::AcmeWanted& wanted) {
  if (wanted.agree_terms) return;
  const std::string terms =
      wanted.directory == kLetsEncrypt
          ? "the terms of service of Let's Encrypt (https://letsencrypt.org/repository/)"
          : "the terms of service of the authority at " + wanted.directory;
  if (cluster.format() != Format::kTable || ::isatty(STDIN_FILENO) != 1)
    throw Stop{kUsage, "add --agree-terms if you accept " + terms};
  if (!person_agrees("accept " + terms)) throw Stop{kError};
  wanted.agree_terms = true;
}

// Lines such as NAME=VALUE, as in a file for a shell or for systemd. No message quotes a line, which may be
// secret.
std::vector<std::string> read_dns_settings(const std::string& file) {
  std::vector<std::string> settings;
  std::istringstream lines(
      plain_text(content_of(read_input(file, limits::kAccountBodyBytesMax), "", kUsage)));
  size_t number = 0;
  for (std::string text; std::getline(lines, text);) {
    ++number;
    std::string_view line = trimmed(text);
    if (line.empty() || line.starts_with('#')) continue;
    if (line.starts_with("export ")) line.remove_prefix(line.find(' '));
    const size_t sign = line.find('=');
    std::string_view value = sign == std::string_view::npos ? "" : trimmed(line.substr(sign + 1));
    const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
    const bool is_clear = is_quoted ? value.size() >= 2 && value.back() == value.front()
                                    : value.find(" #") == std::string_view::npos;
    if (sign == std::string_view::npos || !is_clear) {
      throw Stop{kUsage, "line " + shown(number) + " of '" + file +
                             "' is invalid: expected NAME=VALUE on one line, without a comment after it"};
    }
    if (is_quoted) value = value.substr(1, value.size() - 2);
    settings.push_back(std::string(trimmed(line.substr(0, sign))).append("=").append(value));
  }
  return settings;
}

int use_acme(Cluster& cluster, const AcmeGiven& given) {
  const Duration patience = certificate_patience(given.wait);
  contract::AcmeWanted wanted = given.wanted;
  if (!given.ca_file.empty()) {
    wanted.ca = content_of(read_small_file(given.ca_file));
    or_stop(tls::parse_certificates(*wanted.ca), "--acme-ca '" + given.ca_file + "' ");
  }
  if (given.uses_http) wanted.dns_provider = "";
  if (!given.dns_file.empty()) wanted.dns_settings = read_dns_settings(given.dns_file);
  if (!given.eab_key_file.empty())
    wanted.eab_key =
        trimmed(plain_text(content_of(read_input(given.eab_key_file, limits::kAcmeUrlBytesMax), "", kUsage)));
  const auto present = call(cluster, to(contract::kListBalancers));
  if (!present->acme && wanted.email.empty())
    throw Stop{kUsage, "the load balancers don't use ACME yet, so --email ADDRESS is required"};
  if (!present->acme && wanted.directory.empty()) wanted.directory = kLetsEncrypt;
  if (!wanted.directory.empty() && (!present->acme || wanted.directory != present->acme->directory))
    agree_to_acme_terms(cluster, wanted);
  return await_shared_certificate(cluster, call(cluster, to(contract::kPutAcme).with(wanted).repeatable()),
                                  patience);
}

int show_shared_certificate(Cluster& cluster) {
  return print_shared_certificate(cluster, diagnose(cluster, to(contract::kListBalancers)));
}

int unset_shared_certificate(Cluster& cluster, const bool& dry_run) {
  const auto present = call(cluster, to(contract::kListBalancers));
  if (!present->certificate && !present->acme) throw Stop{kError, "the load balancers share no certificate"};
  const std::string step = std::string("delete the load balancers' shared certificate") +
                           (present->acme ? " and turn ACME off" : "") +
                           "; clients then need the cluster's authority";
  if (dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kError;
  call(cluster, to(contract::kDeleteSharedCertificate));
  return print_done(cluster, "deleted", "each load balancer shows its own certificate again");
}

}  // namespace

void add_balancer_certificate_commands(const Verb& top) {
  const Verb certificate =
      top.group("balancer")
          .group("certificate", "The HTTPS certificate that all enrolled load balancers present to clients.");
  constexpr const char* kAboutWait = "how long to wait until the load balancers show it; 0: not at all";

  auto& acme = top.keep<AcmeGiven>();
  certificate.add(
      "acme",
      "Lets the load balancers obtain a certificate for their host names from Let's Encrypt or another "
      "authority, and renew it. Without --dns, the names must lead to their port 80. What you leave out "
      "stays as it is.",
      {use_acme, acme},
      {{"--email", acme.wanted.email, "the email address of the ACME account; required the first time"},
       {"--directory", acme.wanted.directory, "URL of the authority's ACME directory [Let's Encrypt's]"},
       {"--acme-ca", acme.ca_file, "the CA file that verifies the ACME server [the system's CAs]"},
       Option("--dns", acme.wanted.dns_provider,
              "prove the names by DNS-01, with this DNS provider of lego, such as route53; see lego dnshelp"),
       Option("--dns-settings", acme.dns_file,
              "a file with the provider's credentials, as lines of NAME=VALUE")
           .needs("--dns"),
       Option("--dns-resolver", acme.wanted.dns_resolvers,
              "a name server that sees the public zone; may be repeated [those of each load balancer]")
           .repeated()
           .needs("--dns"),
       Option("--http", acme.uses_http, "prove the names by HTTP-01 again").excludes("--dns"),
       {"--eab-kid", acme.wanted.eab_kid, "the key id, if the authority requires external account binding"},
       Option("--eab-key-file", acme.eab_key_file, "a file with the HMAC key of that binding")
           .needs("--eab-kid"),
       {"--agree-terms", acme.wanted.agree_terms, "you accept the authority's terms of service"},
       {"--renew", acme.wanted.renew, "renew the certificate now, even if it doesn't expire soon"},
       Option("--wait", acme.wait, kAboutWait).with_default()});

  auto& files = top.keep<ChainGiven>();
  certificate.add("set", "Gives all load balancers a certificate of your own, and turns ACME off.",
                  {set_shared_certificate, files},
                  {{"CHAIN", files.chain, "file of the certificate and its issuers, such as fullchain.pem"},
                   {"KEY", files.key, "file of its private key, such as privkey.pem"},
                   Option("--wait", files.wait, kAboutWait).with_default()});

  certificate.add_diagnostic(
      "show", "Shows the shared certificate, which load balancers use it, and how it is renewed.",
      show_shared_certificate);

  auto& dry_run = top.keep<bool>();
  certificate.add("unset",
                  "Deletes the shared certificate and turns ACME off. Each load balancer then uses its own "
                  "certificate, which the cluster signs.",
                  {unset_shared_certificate, dry_run},
                  {{"--dry-run", dry_run, "says what would be deleted"}});
}

}  // namespace patronus::ctl
