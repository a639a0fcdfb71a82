#include "io/services/cluster/records/balancer_records.h"

#include <algorithm>
#include <utility>

#include "core/base/archive.h"
#include "io/base/json/base64.h"
#include "io/node/operations/rewrap.h"
#include "io/services/cluster/records/balancer_names.h"
#include "io/services/stored_records.h"

namespace patronus::api {
namespace {

constexpr std::string_view kCredentialHashKey = "the credential of load balancers";
static_assert(kCredentialHashKey.size() == auth::kMacBytes);
constexpr size_t kRevocationsForgottenAtOnce = 16;

struct RevokedBalancer {
  int64_t until_ms = 0;

  void serialize(auto& ar) { ar(until_ms); }
};

}  // namespace

std::map<std::string, StoredBalancer> stored_balancers(const StateView& state) {
  return stored_records<StoredBalancer>(state, kJoinNamespace, kBalancerPrefix);
}

std::string balancer_credential_hash(std::string_view credential, auth::Crypto& crypto) {
  return json::base64url_encode(crypto.keyed_mac(kCredentialHashKey, credential));
}

bool is_revoked_balancer(const StateView& state, const std::string& id) {
  return state.get(kJoinNamespace, std::string(kRevokedBalancerPrefix) + id).has_value();
}

void revoke_balancer_ids(const StateView& state, const std::vector<std::string>& ids, int64_t now_ms,
                         JoinChange& change) {
  const std::string prefix(kRevokedBalancerPrefix);
  std::vector<std::pair<int64_t, std::string>> earlier;
  for (const auto& [id, revoked] : stored_records<RevokedBalancer>(state, kJoinNamespace, prefix)) {
    if (!std::ranges::contains(ids, id)) earlier.emplace_back(revoked.until_ms, id);
  }
  std::ranges::sort(earlier);
  // Each load balancer has two ids. At the limit, the oldest revocations are dropped early, because removing
  // a load balancer must never fail.
  for (size_t i = 0; i < std::min(earlier.size(), kRevocationsForgottenAtOnce); ++i) {
    if (earlier[i].first <= now_ms || earlier.size() + ids.size() - i > 2 * limits::kRemovedBalancersMax)
      change.erase(prefix + earlier[i].second);
  }
  for (const std::string& id : ids)
    change.put(prefix + id, serialized(RevokedBalancer{now_ms + in_ms(limits::kRemovedBalancerKept)}));
}

std::vector<std::string> FrontSettings::all_names() const {
  std::vector<std::string> all = names;
  std::erase(all, host);
  if (!host.empty()) all.insert(all.begin(), host);
  return all;
}

std::vector<std::string> FrontSettings::host_names() const {
  std::vector<std::string> all = all_names();
  std::erase_if(all, [](const std::string& name) { return name.starts_with('*') || parse_ip(name); });
  return all;
}

FrontSettings front_settings(const StateView& state) {
  return stored_record<FrontSettings>(state, kJoinNamespace, kFrontSettingsKey).value_or(FrontSettings{});
}

void StoredAcme::start_afresh(int64_t renewal_ms) {
  renew_at_ms = renewal_ms;
  lock_holder.clear();
  lock_until_ms = 0;
  failures = 0;
  error.clear();
  retry_at_ms = 0;
}

FrontCertificate front_certificate(const StateView& state) {
  return stored_record<FrontCertificate>(state, kJoinNamespace, kFrontCertificateKey)
      .value_or(FrontCertificate{});
}

bool may_begin_acme(const StateView& state, const FrontCertificate& shared, int64_t now_ms) {
  if (!shared.acme || now_ms < shared.acme->retry_at_ms || shared.acme->is_locked(now_ms)) return false;
  return now_ms >= shared.acme->renew_at_ms ||
         !names_not_covered(front_settings(state).host_names(), shared.info.names).empty();
}

std::optional<BatchOp> rewrapped_shared_certificate(const StateView& state, auth::ClusterSecrets& secrets) {
  FrontCertificate shared = front_certificate(state);
  bool has_changed = !shared.chain.empty() && rewrap(shared.wrapped_key, kSharedKeyPlace, secrets);
  if (shared.acme && rewrap(shared.acme->wrapped_account_key, kAccountKeyPlace, secrets)) has_changed = true;
  if (!has_changed) return std::nullopt;
  return replacement_of(state, kJoinNamespace, kFrontCertificateKey, serialized(shared));
}

}  // namespace patronus::api
