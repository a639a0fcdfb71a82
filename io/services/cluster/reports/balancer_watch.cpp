#include "io/services/cluster/reports/balancer_watch.h"

#include <algorithm>
#include <utility>

#include "io/contract/cluster/balancer_agent.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/cluster/records/acme_options.h"
#include "io/services/cluster/records/balancer_names.h"
#include "io/services/cluster/records/balancer_records.h"

namespace patronus::api {
namespace {

using contract::BalancerState;

constexpr size_t kShownIssuerBytesMax = 128;

uint64_t silence_ms(Instant since, Instant now) { return static_cast<uint64_t>(in_ms(now - since)); }

void add_front_records(contract::BalancerList& list, const StateView& state, int64_t wall_ms) {
  const FrontSettings settings = front_settings(state);
  list.host = settings.host;
  list.names = settings.names;
  list.virtual_address = settings.virtual_address;
  const FrontCertificate shared = front_certificate(state);
  if (const tls::ServedInfo& info = shared.info; !shared.chain.empty()) {
    list.certificate = {
        info.fingerprint, info.issuer, info.names, {info.not_before * 1000}, {info.not_after * 1000}};
    list.uncovered_names = names_not_covered(settings.host_names(), info.names);
  }
  if (const std::optional<StoredAcme>& acme = shared.acme) {
    list.acme = {acme->email,
                 acme->directory,
                 wall_ms >= acme->renew_at_ms,
                 acme->is_locked(wall_ms) ? acme->lock_holder : "",
                 acme->error,
                 {acme->retry_at_ms},
                 acme_dns_provider(state)};
  }
}

}  // namespace

bool BalancerWatch::follow(const StateView& state, Instant now) {
  if (std::exchange(applied_, state.applied()) == state.applied()) return false;
  const Index revision = revision_of_key(state, kJoinNamespace, kFrontSettingsKey);
  if (std::exchange(settings_revision_, revision) == revision) return false;
  changed_at_ = now;
  // Forget silent load balancers that aren't enrolled: `balancer remove` removes one by rewriting the
  // settings.
  std::erase_if(others_, [&](const auto& other) { return now - other.second > limits::kBalancerSilence; });
  std::map<std::string, Enrolled> before = std::exchange(enrolled_, {});
  for (const auto& [name, stored] : stored_balancers(state)) {
    const auto known = before.find(name);
    const bool is_same = known != before.end() && known->second.credential_hash == stored.credential_hash &&
                         known->second.address == stored.address;
    enrolled_.emplace(
        name, is_same ? std::move(known->second) : Enrolled{stored.credential_hash, stored.address, now});
  }
  return true;
}

void BalancerWatch::heard(const std::string& name, const std::string& source,
                          const contract::BalancerReport& report, bool shows_current, Instant now) {
  const auto found = enrolled_.find(name);
  if (found == enrolled_.end()) return;
  Enrolled& balancer = found->second;
  const bool comes_up = !balancer.heard_at || now - *balancer.heard_at > limits::kBalancerSilence;
  if (shows_current || comes_up || !report.certificate) balancer.current_at = now;
  balancer.heard_at = now;
  balancer.source = source;
  balancer.probes = report.probes;
  balancer.reported = {.haproxy_runs = report.haproxy_runs,
                       .ready_nodes = report.ready_nodes,
                       .holds_address = report.holds_address,
                       .redis_port = report.redis_port,
                       .version = agent_text(report.version, report.version.size()),
                       .error = agent_text(report.error, limits::kBalancerErrorBytesMax)};
  if (const std::optional<contract::CertificateView>& served = report.certificate) {
    balancer.reported.certificate = {agent_text(served->fingerprint, served->fingerprint.size()),
                                     agent_text(served->issuer, kShownIssuerBytesMax),
                                     {},
                                     served->not_before,
                                     served->not_after};
    balancer.reported.certificate_current = shows_current;
    balancer.reported.certificate_overdue = now - balancer.current_at > limits::kBalancerGrace;
  }
}

void BalancerWatch::checked_from(const std::string& address, const std::string& name, Instant now) {
  auto found = enrolled_.find(name);
  if (found == enrolled_.end()) {
    found = std::ranges::find_if(enrolled_, [&](const auto& entry) {
      return entry.second.address == address || entry.second.source == address;
    });
  }
  if (found != enrolled_.end()) {
    found->second.checked_at = now;
    return;
  }
  std::erase_if(others_, [&](const auto& other) { return now - other.second > limits::kBalancerSilence; });
  const std::pair key(name.empty() ? address : name, address);
  if (others_.size() < limits::kBalancersMax || others_.contains(key)) others_[key] = now;
}

BalancerReach BalancerWatch::reach(Instant now) const {
  std::vector<ProbingBalancer> all;
  for (const auto& [name, balancer] : enrolled_) {
    if (!balancer.probes || now - *balancer.heard_at > limits::kBalancerSilence ||
        balancer.reported.haproxy_runs != true)
      continue;
    all.push_back({name, balancer.address, balancer.reported.holds_address == true,
                   balancer.reported.ready_nodes > 0U, *balancer.probes});
  }
  return BalancerReach(std::move(all));
}

contract::BalancerList BalancerWatch::view(const StateView& state, Instant now, int64_t wall_ms) const {
  contract::BalancerList list{.revision = state.applied(), .at = {wall_ms}};
  add_front_records(list, state, wall_ms);
  list.settling = settings_revision_ != Index{} && now - changed_at_ < limits::kBalancerGrace;
  const BalancerReach probed = reach(now);
  if (!list.settling) list.address_reach = probed.of_virtual_address();
  for (const auto& [name, stored] : stored_balancers(state)) {
    contract::BalancerView& view = list.items.emplace_back();
    if (const auto known = enrolled_.find(name); known != enrolled_.end()) {
      const Enrolled& balancer = known->second;
      if (balancer.heard_at && now - *balancer.heard_at <= limits::kBalancerSilence) {
        view = balancer.reported;
        view.state = BalancerState::kUp;
      } else if (balancer.heard_at || now - balancer.since > limits::kBalancerGrace) {
        view.state = BalancerState::kDown;
      }
      if (balancer.heard_at) view.silent_ms = silence_ms(*balancer.heard_at, now);
      view.checks = balancer.checked_at && now - *balancer.checked_at <= limits::kBalancerCheckValid;
    }
    view.name = name;
    view.address = stored.address;
    view.node = stored.node;
    view.enrolled = true;
    view.reach = probed.of_balancer(name);
    view.without_vrrp = probed.without_vrrp(name);
    // The shared certificate may have changed since its last report.
    if (view.certificate && list.certificate)
      view.certificate_current = view.certificate->fingerprint == list.certificate->fingerprint;
  }
  for (const auto& [who, at] : others_) {
    if (now - at > limits::kUnenrolledBalancerKept) continue;
    const bool is_up = now - at <= limits::kBalancerSilence;
    list.items.push_back({.name = who.first,
                          .address = who.second,
                          .state = is_up ? BalancerState::kUp : BalancerState::kDown,
                          .silent_ms = silence_ms(at, now),
                          .checks = is_up});
  }
  return list;
}

}  // namespace patronus::api
