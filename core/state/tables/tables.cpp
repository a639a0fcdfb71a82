#include "core/state/tables/tables.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/assert.h"
#include "core/base/limits.h"

namespace patronus {

WriteResult Tables::apply(const TableOp& op, Index at, const Stamp& stamp) {
  return std::visit([&](const auto& concrete) { return execute(concrete, at, stamp); }, op);
}

WriteResult Tables::execute(const PutSiteOp& op, Index at, const Stamp& stamp) {
  if (std::optional<WriteResult> refusal = sites_.put_obstacle(op)) return *refusal;
  const Site* found = site(op.id);
  SiteContent fields{op.fields,
                     op.details.applied_to(found == nullptr ? SiteDetails{} : found->fields.details)};
  if (found != nullptr && fields.key_generation == 0) fields.key_generation = found->fields.key_generation;
  if (fault_of(fields)) return refused(Outcome::kRefused);
  if (sites_.is_taken(fields.name, op.id)) return refused(Outcome::kNameTaken);
  const size_t endpoints_before = found == nullptr ? 0 : found->fields.endpoints.size();
  const size_t endpoints = endpoint_count_ - endpoints_before + fields.endpoints.size();
  const bool too_many =
      (found == nullptr && sites().size() >= limits::kSitesMax) || endpoints > limits::kEndpointsMax ||
      (found != nullptr && paths_with({{op.id, fields.endpoints.size()}}) > limits::kPathsMax);
  if (too_many) return refused(Outcome::kLimitReached);

  put_site(op.id, std::move(fields), at, stamp);
  rebuild_paths_of(op.id);
  return SiteTable::result_of(*site(op.id));
}

void Tables::put_site(const std::string& id, SiteContent content, Index at, const Stamp& stamp) {
  const Site* found = site(id);
  const std::vector<SiteEndpoint> before =
      found == nullptr ? std::vector<SiteEndpoint>() : found->fields.endpoints;
  endpoint_count_ = endpoint_count_ - before.size() + content.endpoints.size();
  sites_.put(id, std::move(content), at, stamp.wall_ms);
  drop_endpoint_states(id, before);
  ++version_;
}

WriteResult Tables::execute(const DeleteSiteOp& op, Index, const Stamp&) {
  if (std::optional<WriteResult> refusal = sites_.obstacle(op)) return *refusal;
  const auto names_it = [&](const auto& pair) {
    return pair.first.first == op.id || pair.first.second == op.id;
  };
  if (std::any_of(pairs_.begin(), pairs_.end(), names_it)) return refused(Outcome::kInUse);
  const std::vector<SiteEndpoint> before = site(op.id)->fields.endpoints;
  endpoint_count_ -= before.size();
  sites_.erase(op.id);
  drop_endpoint_states(op.id, before);
  ++version_;
  return done(op.id);
}

WriteResult Tables::execute(const PutPolicyOp& op, Index at, const Stamp& stamp) {
  if (std::optional<WriteResult> refusal = policies_.put_obstacle(op)) return *refusal;
  if (fault_of(op.fields)) return refused(Outcome::kRefused);
  const Site* source = site(op.fields.source_site);
  const Site* destination = site(op.fields.destination_site);
  if (source == nullptr || destination == nullptr) return refused(Outcome::kNoSuchSite);
  if (policies_.is_taken(op.fields.name, op.id)) return refused(Outcome::kNameTaken);
  const Policy* found = policy(op.id);
  if (found == nullptr && policies().size() >= limits::kPoliciesMax) return refused(Outcome::kLimitReached);
  const Pair pair = pair_of(op.fields);
  const size_t added =
      pairs_.contains(pair) ? 0 : source->fields.endpoints.size() * destination->fields.endpoints.size();
  if (paths_.size() + added > limits::kPathsMax) return refused(Outcome::kLimitReached);

  // The new pair is counted first: if it is the old one, its paths keep their verdicts.
  use(op.fields);
  put_counted_policy(op.id, op.fields, at, stamp);
  return PolicyTable::result_of(*policy(op.id));
}

void Tables::put_counted_policy(const std::string& id, const PolicyFields& fields, Index at,
                                const Stamp& stamp) {
  if (const Policy* before = policy(id)) release(before->fields);
  policies_.put(id, fields, at, stamp.wall_ms);
  rebuild_paths(pair_of(fields));
  ++version_;
}

WriteResult Tables::execute(const DeletePolicyOp& op, Index, const Stamp&) {
  if (std::optional<WriteResult> refusal = policies_.obstacle(op)) return *refusal;
  const PolicyFields fields = policy(op.id)->fields;
  policies_.erase(op.id);
  release(fields);
  ++version_;
  return done(op.id);
}

void Tables::select_paths(Index at, const Stamp& stamp) {
  selections_.erase_if([&](const auto& row) { return !policies_.contains(row.first); });
  for (const auto& [id, one] : policies()) {
    if (std::optional<Selection> next = next_selection(*this, one, selection(id), at, stamp))
      selections_.put(id, std::move(*next));
  }
}

// Wall time was set back. What was seen later than `stamp` counts as seen then.
void Tables::set_back(const Stamp& stamp) {
  for (const auto& [place, state] : endpoints_.rows()) {
    if (std::max(state.seen_wall_ms, state.since_wall_ms) <= stamp.wall_ms) continue;
    endpoints_.edit(place, [&](EndpointState& early) {
      early.seen_wall_ms = std::min(early.seen_wall_ms, stamp.wall_ms);
      early.since_wall_ms = std::min(early.since_wall_ms, stamp.wall_ms);
    });
  }
  for (const auto& [key, state] : paths_.rows()) {
    if (!state || state->since_wall_ms <= stamp.wall_ms) continue;
    paths_.edit(key, [&](std::optional<PathState>& early) { early->since_wall_ms = stamp.wall_ms; });
  }
  for (const auto& row : selections_.rows())
    selections_.edit(row.first, [&](Selection& early) { early.set_back(stamp.wall_ms); });
}

WriteResult Tables::execute(const VerdictsOp& op, Index, const Stamp& stamp) {
  WriteResult result;
  for (const EndpointVerdict& verdict : op.endpoints) {
    const EndpointKey place{verdict.site, verdict.address};
    if (!has_endpoint(place)) continue;
    const bool is_new = !endpoints_.contains(place);
    endpoints_.edit(place, [&](EndpointState& state) {
      if (is_new || state.reachable != verdict.reachable) state.since_wall_ms = stamp.wall_ms;
      state.reachable = verdict.reachable;
      state.seen_wall_ms = std::max(state.seen_wall_ms, verdict.seen_wall_ms);
    });
    ++result.number;
  }
  for (const PathVerdict& verdict : op.paths) {
    if (!paths_.contains(verdict.key) || !is_probed(verdict.key)) continue;
    paths_.edit(verdict.key, [&](std::optional<PathState>& state) {
      const bool is_change = !state || state->verdict.status != verdict.status;
      state = PathState{verdict, is_change ? stamp.wall_ms : state->since_wall_ms};
    });
    ++result.number;
  }
  return result;
}

void Tables::note(AuditRecord record) {
  record.object.resize(std::min(record.object.size(), limits::kAuditObjectBytesMax));
  record.detail.resize(std::min(record.detail.size(), limits::kAuditDetailBytesMax));
  audit_.add(std::move(record));
}

bool Tables::has_endpoint(const EndpointKey& place) const {
  const Site* of = site(place.first);
  return of != nullptr && std::any_of(of->fields.endpoints.begin(), of->fields.endpoints.end(),
                                      [&](const SiteEndpoint& one) { return one.address == place.second; });
}

void Tables::drop_endpoint_states(const std::string& site, const std::vector<SiteEndpoint>& before) {
  for (const SiteEndpoint& endpoint : before) {
    const EndpointKey place{site, endpoint.address};
    if (!has_endpoint(place)) endpoints_.erase(place);
  }
}

// How many paths there would be in all if these sites had so many endpoints.
size_t Tables::paths_with(const EndpointCounts& changed) const {
  size_t count = 0;
  for (const auto& [pair, use] : pairs_) {
    const auto endpoints = [&](const std::string& end) {
      const auto at = changed.find(end);
      return at != changed.end() ? at->second : site(end)->fields.endpoints.size();
    };
    count += endpoints(pair.first) * endpoints(pair.second);
  }
  return count;
}

void Tables::use(const PolicyFields& fields) {
  Use& use = pairs_[pair_of(fields)];
  ++use.policies;
  if (fields.enabled) ++use.enabled;
}

void Tables::release(const PolicyFields& fields) {
  const Pair pair = pair_of(fields);
  const auto at = pairs_.find(pair);
  PATRONUS_ASSERT(at != pairs_.end() && at->second.policies > 0, "a policy's pair is counted");
  if (fields.enabled) --at->second.enabled;
  if (--at->second.policies == 0) pairs_.erase(at);
  if (!is_probed(pair)) rebuild_paths(pair);
}

bool Tables::is_probed(const Pair& pair) const {
  const auto at = pairs_.find(pair);
  return at != pairs_.end() && at->second.enabled > 0;
}

void Tables::rebuild_paths_of(const std::string& id) {
  for (const auto& [pair, use] : pairs_) {
    if (pair.first == id || pair.second == id) rebuild_paths(pair);
  }
}

// A path that isn't probed any more has no verdict: nobody would notice when it changes.
void Tables::rebuild_paths(const Pair& pair) {
  const bool stays = is_probed(pair);
  std::set<PathKey> wanted;
  if (pairs_.contains(pair)) {
    for (const SiteEndpoint& from : site(pair.first)->fields.endpoints) {
      for (const SiteEndpoint& to : site(pair.second)->fields.endpoints)
        wanted.insert({pair.first, from.address, pair.second, to.address});
    }
  }
  auto at = paths().lower_bound(PathKey{pair.first, {}, {}, {}});
  while (at != paths().end() && at->first.source_site == pair.first) {
    const PathKey& key = (at++)->first;
    if (key.destination_site == pair.second && (!stays || !wanted.contains(key))) paths_.erase(key);
  }
  for (const PathKey& key : wanted) paths_.add_empty(key);
}

}  // namespace patronus
