#include "io/services/cluster/enrolment/shared_certificate.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/base/archive.h"
#include "core/base/types.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/node/operations/body.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/secret.h"
#include "io/services/cluster/enrolment/balancer_agents.h"
#include "io/services/cluster/enrolment/balancers.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/records/acme_options.h"
#include "io/services/cluster/records/balancer_names.h"
#include "io/services/cluster/service.h"

namespace patronus::api {
namespace {

static_assert(limits::kSharedKeyBytesMax <= limits::kWrappedPlainBytesMax);

using CertificatePlan = Checked<JoinResponder>;

Problem shared_key_locked() {
  return Problem::unavailable(
      "key_locked",
      "this node can't decrypt the key; its PATRONUS_CLUSTER_SECRET does not match the cluster secret");
}

Problem no_shared_certificate() {
  return Problem::not_found("no_shared_certificate", "the load balancers have no shared certificate");
}

// HAProxy selects the shared certificate by SNI, and clients don't send SNI for an IP address.
std::optional<Problem> check_host_is_name(const FrontSettings& settings) {
  if (!settings.host.empty() && !parse_ip(settings.host)) return std::nullopt;
  return Problem::conflict(
      "no_host",
      "a shared certificate requires a host name: set one with patronusctl balancer set "
      "--host NAME, or remove the certificate with patronusctl balancer certificate unset");
}

void store_front_certificate(const FrontCertificate& shared, JoinChange& change) {
  change.depend_on(kFrontCertificateKey);
  change.put(kFrontCertificateKey, serialized(shared));
}

JoinResponder balancer_list_responder(ClusterService& node) {
  return [&node](Now now) -> Step { return respond_with(known_balancers(node, now)); };
}

// Puts the chain and its key into `shared`, or returns why clients of `names` would refuse them.
std::optional<std::string> take_shared_chain(const ClusterService& node, const contract::ChainAndKey& pem,
                                             const std::vector<std::string>& names, FrontCertificate& shared,
                                             Now now) {
  auto checked = node.joins.issuer->check_served(pem.chain, pem.key, node.cluster_stamp(now).wall_ms / 1000);
  if (!checked.ok()) return checked.message();
  auto& served = *checked;
  if (served.key.size() > limits::kSharedKeyBytesMax || served.chain.size() > limits::kJoinRecordBytesMax)
    return "the key or chain is too large; RSA keys are limited to 4,096 bits";
  if (const auto missing = names_not_covered(names, served.info.names); !missing.empty())
    return "the certificate was issued for " + served.info.names.front() + " and does not cover " +
           missing.front();
  shared.chain = std::move(served.chain);
  shared.wrapped_key = node.crypto.wrap(served.key, kSharedKeyPlace);
  shared.info = std::move(served.info);
  auth::wipe(served.key);
  return std::nullopt;
}

std::optional<Problem> make_acme_account(const ClusterService& node, StoredAcme& acme) {
  std::optional<tls::AccountKey> made =
      node.joins.issuer ? node.joins.issuer->make_account_key() : std::nullopt;
  if (!made) return Problem::unavailable("no_account_key", "this node failed to generate a key; try again");
  acme.wrapped_account_key = node.crypto.wrap(made->key, kAccountKeyPlace);
  acme.thumbprint = std::move(made->thumbprint);
  auth::wipe(made->key);
  return std::nullopt;
}

// ---- Operators.

Step put_shared_certificate(ClusterService& node, Call& call, Now now) {
  if (!call.remote.secure)
    return Problem::forbidden("https_required", "private keys must be sent over HTTPS");
  contract::ChainAndKey pem;
  if (auto wrong = read_into(pem, call)) return std::move(*wrong);
  if (!node.joins.issuer) return no_node_authority();
  const auto plan = [&node, pem](JoinChange& change, Now at) -> CertificatePlan {
    const FrontSettings settings = front_settings(node.state);
    if (auto refusal = check_host_is_name(settings)) return std::move(*refusal);
    FrontCertificate shared;
    if (auto why = take_shared_chain(node, pem, {settings.host}, shared, at))
      return Problem::invalid("invalid_certificate", std::move(*why));
    store_front_certificate(shared, change);
    erase_acme_options(node.state, change);
    change.depend_on(kFrontSettingsKey);
    return balancer_list_responder(node);
  };
  return write_planned(node.state, call.caller, plan, now);
}

Step delete_shared_certificate(ClusterService& node, Call& call, Now now) {
  const auto plan = [&node](JoinChange& change, Now) -> CertificatePlan {
    if (!node.state.get(kJoinNamespace, kFrontCertificateKey)) return no_shared_certificate();
    change.erase(kFrontCertificateKey);
    erase_acme_options(node.state, change);
    return [](Now) -> Step { return no_content(); };
  };
  return write_planned(node.state, call.caller, plan, now);
}

// Agents pass the email address and the URL to the ACME client, so these must not contain characters that
// need quoting.
void check_acme_fields(json::Fields& in, contract::AcmeRequest& request) {
  check_acme_options(in, request);
  std::string& email = request.email = std::string(without_stray_spaces(request.email));
  if (email.starts_with("mailto:")) email.erase(0, email.find(':') + 1);
  if (!email.empty() && (std::ranges::count(email, '@') != 1 || email.find_first_of("@-.") == 0 ||
                         email.ends_with('@') || !is_alphanumeric(email, "@._+-")))
    in.error("email", "must be a valid email address, such as you@example.org");
  std::string& url = request.directory = std::string(without_stray_spaces(request.directory));
  if (!url.empty() &&
      (!url.starts_with("https://") || url.ends_with("//") || !is_alphanumeric(url, ":/._-~%[]")))
    in.error("directory", "must be a valid URL, such as https://acme.example.org/directory");
  if (!request.ca || request.ca->empty()) return;
  const std::string& ca = *request.ca = plain_text(*request.ca);
  if (!ca.contains("-----BEGIN CERTIFICATE-----") || ca.contains("PRIVATE KEY-----") ||
      ca.size() > limits::kSharedChainBytesMax)
    in.error("ca", "must contain PEM certificates and no private key");
}

// Repeating a request doesn't order another certificate, because CAs have rate limits.
CertificatePlan plan_acme(ClusterService& node, const contract::AcmeRequest& request, JoinChange& change,
                          Now now) {
  if (auto refusal = check_host_is_name(front_settings(node.state))) return std::move(*refusal);
  FrontCertificate shared = front_certificate(node.state);
  if (!shared.acme) {
    if (request.email.empty() || request.directory.empty())
      return Problem::conflict("no_acme", "ACME is not configured yet, so email and directory are required");
    shared.acme.emplace();
  }
  StoredAcme& acme = *shared.acme;
  const bool is_other_authority = !request.directory.empty() && request.directory != acme.directory;
  if (is_other_authority && !request.agree_terms)
    return Problem::conflict("terms_not_agreed",
                             "you must accept the CA's terms of service before it can issue certificates");
  if (acme.thumbprint.empty()) {
    if (auto refusal = make_acme_account(node, acme)) return std::move(*refusal);
  }
  const std::string ca = request.ca.value_or(is_other_authority ? "" : acme.ca);
  const std::optional<std::string> options =
      TRY(changed_acme_options(node.state, request, is_other_authority, node.crypto));
  const bool lacks_names =
      !names_not_covered(front_settings(node.state).host_names(), shared.info.names).empty();
  // Ends the backoff after failures, but doesn't cancel an order that may still succeed.
  if (is_other_authority || request.renew || options)
    acme.start_afresh(0);
  else if (!acme.is_locked(node.cluster_stamp(now).wall_ms) || ca != acme.ca || !acme.error.empty())
    acme.start_afresh(lacks_names ? 0 : acme.renew_at_ms);
  if (!request.email.empty()) acme.email = request.email;
  if (is_other_authority) acme.directory = request.directory;
  acme.ca = ca;
  store_front_certificate(shared, change);
  if (options) change.put(kAcmeOptionsKey, *options);
  change.depend_on(kFrontSettingsKey);
  return balancer_list_responder(node);
}

Step put_acme(ClusterService& node, Call& call, Now now) {
  contract::AcmeRequest request;
  if (auto wrong = read_into(request, call, [&](json::Fields& in) { check_acme_fields(in, request); }))
    return std::move(*wrong);
  return write_planned(
      node.state, call.caller,
      [&node, request](JoinChange& change, Now at) { return plan_acme(node, request, change, at); }, now);
}

// ---- Agents.

Step fetch_shared_certificate(ClusterService& node, Call& call, Now) {
  TRY(agent_of(node, call));
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  FrontCertificate shared = front_certificate(node.state);
  if (shared.chain.empty()) return no_shared_certificate();
  std::optional<std::string> key = node.crypto.unwrap(shared.wrapped_key, kSharedKeyPlace);
  if (!key) return shared_key_locked();
  return respond_with(contract::SharedCertificate{
      .fingerprint = shared.info.fingerprint, .chain = shared.chain, .key = std::move(*key)});
}

// Sets which names an order must keep if the validation of some names fails. A failure may be temporary, so
// the first attempts of an automatic renewal must keep all names of the current certificate.
void limit_omissions(const FrontCertificate& shared, const StoredAcme& acme, int64_t now_ms,
                     contract::AcmeTask& task) {
  const std::vector<std::string> missing = names_not_covered(task.names, shared.info.names);
  const bool is_due = now_ms >= acme.renew_at_ms;
  task.needed_names = is_due ? task.names : missing;
  if (acme.renew_at_ms == 0 || (is_due && acme.failures >= limits::kAcmeFailuresBeforeOmitting)) return;
  task.kept_names = task.names;
  std::erase_if(task.kept_names,
                [&](const std::string& name) { return std::ranges::contains(missing, name); });
}

CertificatePlan plan_acme_lock(ClusterService& node, const BalancerAgent& agent, JoinChange& change,
                               Now now) {
  if (auto refusal = check_still_enrolled(node, agent)) return std::move(*refusal);
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  FrontCertificate shared = front_certificate(node.state);
  if (!shared.acme) return Problem::conflict("acme_not_due", "ACME is not enabled for the load balancers");
  StoredAcme& acme = *shared.acme;
  if (acme.lock_holder != agent.name) {
    if (acme.is_locked(now_ms))
      return Problem::conflict("acme_locked",
                               "load balancer " + acme.lock_holder + " is already obtaining the certificate");
    if (!may_begin_acme(node.state, shared, now_ms))
      return Problem::conflict("acme_not_due", "no certificate is due to be issued or renewed");
    acme.lock_holder = agent.name;
    // Unlike a counter, the applied index doesn't restart when ACME is disabled and enabled again.
    acme.order = node.state.applied().value;
  }
  acme.lock_until_ms = now_ms + in_ms(limits::kAcmeLockLife);
  std::optional<std::string> key = node.crypto.unwrap(acme.wrapped_account_key, kAccountKeyPlace);
  if (!key) return shared_key_locked();
  store_front_certificate(shared, change);
  contract::AcmeTask task{.order = acme.order,
                          .lock_seconds = in_ms(limits::kAcmeLockLife) / 1000,
                          .directory = acme.directory,
                          .email = acme.email,
                          .ca = acme.ca,
                          .names = front_settings(node.state).host_names(),
                          .account_key = std::move(*key)};
  if (!add_acme_options(node.state, node.crypto, task)) return shared_key_locked();
  limit_omissions(shared, acme, now_ms, task);
  return [response = respond_with(task)](Now) -> Step { return response; };
}

Step lock_acme(ClusterService& node, Call& call, Now now) {
  auto agent = TRY(agent_of(node, call));
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  return write_planned(
      node.state, std::nullopt,
      [&node, who = std::move(agent)](JoinChange& change, Now at) {
        return plan_acme_lock(node, who, change, at);
      },
      now);
}

void note_acme_failure(StoredAcme& acme, const std::string& error, int64_t now_ms) {
  Duration pause = limits::kAcmeRetryMin;
  for (uint32_t i = 0; i < acme.failures && pause < limits::kAcmeRetryMax; ++i) pause *= 4;
  acme.retry_at_ms = now_ms + in_ms(std::min(pause, limits::kAcmeRetryMax));
  acme.error = agent_text("load balancer " + acme.lock_holder + ": " + error, limits::kAcmeErrorBytesMax);
  acme.lock_holder.clear();
  ++acme.failures;
}

// The result counts also after the lock has expired, unless another load balancer has taken it since.
CertificatePlan plan_acme_result(ClusterService& node, const BalancerAgent& agent,
                                 const contract::AcmeResult& result, JoinChange& change, Now now) {
  if (auto refusal = check_still_enrolled(node, agent)) return std::move(*refusal);
  FrontCertificate shared = front_certificate(node.state);
  if (!shared.acme || shared.acme->lock_holder != agent.name || shared.acme->order != result.order)
    return Problem::conflict(
        "acme_outdated", "this attempt is no longer active, or the settings have changed since it started");
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  StoredAcme& acme = *shared.acme;
  contract::AcmeTask task{.names = front_settings(node.state).host_names()};
  limit_omissions(shared, acme, now_ms, task);
  std::optional<std::string> unusable;
  if (result.error.empty() || !result.chain.empty()) {
    unusable = take_shared_chain(node, {result.chain, result.key},
                                 result.error.empty() ? task.names : task.kept_names, shared, now);
    if (!unusable) acme.renew_at_ms = now_ms + (shared.info.not_after * 1000 - now_ms) / 3 * 2;
  }
  if (!result.error.empty() || unusable)
    note_acme_failure(acme, unusable.value_or(result.error), now_ms);
  else
    acme.start_afresh(acme.renew_at_ms);
  store_front_certificate(shared, change);
  return [unusable](Now) -> Step {
    return unusable ? Step(Problem::invalid("invalid_certificate", *unusable)) : Step(no_content());
  };
}

Step finish_acme(ClusterService& node, Call& call, Now now) {
  auto agent = TRY(agent_of(node, call));
  contract::AcmeResult result;
  if (auto wrong = read_into(result, call)) return std::move(*wrong);
  if (!node.joins.issuer) return no_node_authority();
  return write_planned(
      node.state, std::nullopt,
      [&node, who = std::move(agent), result](JoinChange& change, Now at) {
        return plan_acme_result(node, who, result, change, at);
      },
      now);
}

const Operation kSharedCertificateOperations[] = {
    {.route = contract::kPutSharedCertificate,
     .id = "putSharedCertificate",
     .summary = "Set the certificate served by all load balancers and disable ACME",
     .description =
         "HTTPS only. The certificate must be valid for the host. The key is never returned to users.",
     .results = {{200, "The load balancers serve the certificate within seconds."}},
     .errors = {409},
     .handler = put_shared_certificate},
    {.route = contract::kDeleteSharedCertificate,
     .id = "deleteSharedCertificate",
     .summary = "Delete the shared certificate and disable ACME",
     .results = {{204, "Each load balancer reverts to serving its own certificate."}},
     .errors = {404},
     .handler = delete_shared_certificate},
    {.route = contract::kPutAcme,
     .id = "putAcme",
     .summary = "Configure the load balancers to obtain and renew their shared certificate through ACME",
     .results = {{200, "The current certificate remains in use until a new one is obtained."}},
     .errors = {409},
     .handler = put_acme},
    {.route = contract::kFetchSharedCertificate,
     .id = "fetchSharedCertificate",
     .summary = "Fetch the shared certificate and key as an enrolled load balancer",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .writes = false,
     .results = {{200, "The PEM-encoded certificate and key."}},
     .errors = {401, 403, 404},
     .handler = fetch_shared_certificate},
    {.route = contract::kLockAcme,
     .id = "lockAcme",
     .summary = "Acquire the lock that allows one enrolled load balancer to obtain a due certificate",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The lock was acquired."}},
     .errors = {401, 403, 409},
     .handler = lock_acme},
    {.route = contract::kFinishAcme,
     .id = "finishAcme",
     .summary = "Submit the certificate or error from the load balancer holding the lock",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .results = {{204, "The lock was released."}},
     .errors = {401, 403, 409},
     .handler = finish_acme},
};

}  // namespace

std::optional<Problem> follow_front_names(const StateView& state, const FrontSettings& desired,
                                          JoinChange& change) {
  FrontCertificate shared = front_certificate(state);
  const std::vector<std::string> names = desired.host_names();
  change.depend_on(kFrontCertificateKey);
  if (shared.chain.empty() && !shared.acme) return std::nullopt;
  if (auto refusal = check_host_is_name(desired)) return refusal;
  if (!shared.acme || names == front_settings(state).host_names()) return std::nullopt;
  shared.acme->start_afresh(names_not_covered(names, shared.info.names).empty() ? shared.acme->renew_at_ms
                                                                                : 0);
  change.put(kFrontCertificateKey, serialized(shared));
  return std::nullopt;
}

std::optional<Problem> replace_acme_keys(const ClusterService& node, JoinChange& change) {
  FrontCertificate shared = front_certificate(node.state);
  change.depend_on(kFrontCertificateKey);
  if (!shared.acme) return std::nullopt;
  if (auto refusal = make_acme_account(node, *shared.acme)) return refusal;
  shared.acme->start_afresh(0);
  change.put(kFrontCertificateKey, serialized(shared));
  return std::nullopt;
}

std::span<const Operation> shared_certificate_operations() { return kSharedCertificateOperations; }

}  // namespace patronus::api
