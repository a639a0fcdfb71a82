#include "io/services/sdwan/probes/verdicts.h"

#include <algorithm>
#include <chrono>

#include "core/base/limits.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan {
namespace {

constexpr int64_t kSeenMs =
    std::chrono::duration_cast<std::chrono::milliseconds>(limits::kSeenGranularity).count();

bool is_there(const Tables& tables, const std::string& site, const std::string& address) {
  const Site* found = tables.site(site);
  return found != nullptr &&
         std::any_of(found->fields.endpoints.begin(), found->fields.endpoints.end(),
                     [&](const SiteEndpoint& endpoint) { return endpoint.address == address; });
}

// The state has this verdict already, or no longer has the target.
bool is_settled(const Tables& tables, const EndpointVerdict& verdict) {
  if (!is_there(tables, verdict.site, verdict.address)) return true;
  const EndpointState* state = tables.endpoint(verdict.site, verdict.address);
  return state != nullptr && state->reachable == verdict.reachable &&
         state->seen_wall_ms >= verdict.seen_wall_ms;
}

bool is_settled(const Tables& tables, const PathVerdict& verdict) {
  const auto path = tables.paths().find(verdict.key);
  return path == tables.paths().end() || (path->second && path->second->verdict == verdict);
}

uint32_t difference(uint32_t a, uint32_t b) { return std::max(a, b) - std::min(a, b); }

bool is_change_to_follow(const PathVerdict& held, const PathFigures& now) {
  const uint32_t latency = difference(held.latency_us, now.latency_us);
  return difference(held.score, now.score) >= limits::kScoreChangeFollowed ||
         difference(held.loss_ppm, now.loss_ppm) >= limits::kLossChangeFollowed ||
         (latency >= limits::kLatencyFollowedUs && latency >= held.latency_us / 10);
}

}  // namespace

// The score shows losses well, but it hardly shows latency until that is high. So check latency separately.
bool is_large_change(const PathVerdict& held, const PathFigures& now) {
  const uint32_t latency = difference(held.latency_us, now.latency_us);
  return difference(held.score, now.score) >= limits::kScoreChange ||
         (latency >= limits::kLatencyChangeUs && latency >= held.latency_us / 2);
}

bool VerdictKeeper::may_propose(const Tables& tables, Instant now) const {
  if (!proposed_at_) return true;
  const bool has_backlog =
      2 * (proposed_.endpoints.size() + proposed_.paths.size()) >= limits::kVerdictsPerEntryMax;
  if (now - *proposed_at_ < (has_backlog ? limits::kVerdictBacklogInterval : limits::kVerdictInterval))
    return false;
  if (now - *proposed_at_ >= limits::kVerdictRetry) return true;
  const auto settled = [&](const auto& verdict) { return is_settled(tables, verdict); };
  return std::all_of(proposed_.endpoints.begin(), proposed_.endpoints.end(), settled) &&
         std::all_of(proposed_.paths.begin(), proposed_.paths.end(), settled);
}

std::optional<VerdictsOp> VerdictKeeper::take(const Tables& tables,
                                              std::span<const EndpointFinding> endpoints,
                                              std::span<const PathFinding> paths, Instant now) {
  if (!may_propose(tables, now)) return std::nullopt;
  VerdictsOp op;
  for (const EndpointFinding& found : endpoints) {
    if (op.endpoints.size() == limits::kVerdictsPerEntryMax) break;
    if (!is_worth_it(tables, found)) continue;
    const EndpointState* held = tables.endpoint(found.key->first, found.key->second);
    const int64_t seen = std::max(found.seen_wall_ms, held == nullptr ? 0 : held->seen_wall_ms);
    op.endpoints.push_back({found.key->first, found.key->second, found.reachable, seen});
  }
  for (const PathFinding& found : paths) {
    if (op.paths.size() == limits::kVerdictsPerEntryMax) break;
    if (!is_worth_it(tables, found, now)) continue;
    op.paths.push_back({*found.key, found.status, found.figures.latency_us, found.figures.jitter_us,
                        found.figures.loss_ppm, found.figures.score});
  }
  for (auto* times : {&followed_until_, &changed_since_}) {
    if (times->size() > tables.paths().size())
      std::erase_if(*times, [&](const auto& path) { return !tables.paths().contains(path.first); });
  }
  if (op.endpoints.empty() && op.paths.empty()) return std::nullopt;
  proposed_ = op;
  proposed_at_ = now;
  return op;
}

void VerdictKeeper::rest() {
  followed_until_.clear();
  changed_since_.clear();
  proposed_ = {};
  proposed_at_.reset();
}

bool VerdictKeeper::is_worth_it(const Tables& tables, const EndpointFinding& found) const {
  if (!is_there(tables, found.key->first, found.key->second)) return false;
  const EndpointState* held = tables.endpoint(found.key->first, found.key->second);
  if (held == nullptr || held->reachable != found.reachable) return true;
  const auto paced_ms = static_cast<int64_t>(tables.endpoint_count() * 1'000 / limits::kSeenTimesPerSecond);
  return found.reachable && found.seen_wall_ms - held->seen_wall_ms >= std::max(kSeenMs, paced_ms);
}

// A large change is written at once, and for a while small ones too. After that, a small change must last.
bool VerdictKeeper::is_worth_it(const Tables& tables, const PathFinding& found, Instant now) {
  const auto path = tables.paths().find(*found.key);
  if (path == tables.paths().end()) return false;
  if (!path->second) return true;
  const PathVerdict& held = path->second->verdict;
  const bool has_turned = (held.status == PathStatus::kDown) != (found.status == PathStatus::kDown);
  if (!has_turned && !found.is_settled) return false;
  if (held.status != found.status || is_large_change(held, found.figures)) {
    followed_until_.insert_or_assign(*found.key, now + limits::kFiguresFollowed);
    changed_since_.erase(*found.key);
    return true;
  }
  const bool is_change = is_change_to_follow(held, found.figures);
  if (const auto followed = followed_until_.find(*found.key); followed != followed_until_.end()) {
    if (now < followed->second) return is_change;
    followed_until_.erase(followed);
  }
  // Policies may depend on a small difference too, so it is written if it lasts.
  if (is_change)
    return now - changed_since_.try_emplace(*found.key, now).first->second >= limits::kFiguresFollowed;
  changed_since_.erase(*found.key);
  return false;
}

}  // namespace patronus::sdwan
