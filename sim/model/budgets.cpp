// Quotas, eviction and the budgets of histories (deploy/docs/reference/namespaces.md).
#include <algorithm>
#include <tuple>

#include "sim/model/model.h"
#include "sim/model/ownership.h"
#include "sim/world/violation.h"

namespace patronus::sim::model {
namespace {

constexpr int64_t kItemBytes = 192;         // of a key or a change, besides its texts
constexpr int64_t kEndBytes = 64;           // for a TTL or a lease
constexpr int64_t kHeldBytesMax = 1'024;    // of a lock or a lease
constexpr int64_t kEvictedLastMs = 60'000;  // a key with at most this much time to live is evicted last

int64_t content_bytes(const auto& key) {
  return std::ssize(key.value) + std::ssize(key.type) + element_bytes(key);
}

int64_t key_bytes(const State& state, const std::string& space) {
  int64_t bytes = 0;
  for (const auto& [name, key] : state.spaces.at(space)) {
    bytes += kItemBytes + std::ssize(name) + content_bytes(key) +
             (key.expires_ms != 0 || key.lease != 0 ? kEndBytes : 0);
  }
  return bytes;
}

// The locks and leases that count in the namespace.
int64_t count_held(const State& state, const std::string& space) {
  return std::ranges::count_if(state.locks,
                               [&](const auto& lock) { return lock.first.starts_with(space + "/"); }) +
         std::ranges::count_if(state.leases, [&](const auto& lease) { return lease.second.home == space; });
}

int64_t sum_over(const Budget& budget, const auto& of_space) {
  int64_t sum = 0;
  for (const std::string& space : budget.spaces) sum += of_space(space);
  return sum;
}

int64_t key_bytes(const State& state, const Budget& budget) {
  return sum_over(budget, [&](const std::string& space) { return key_bytes(state, space); });
}

int64_t count_held(const State& state, const Budget& budget) {
  return sum_over(budget, [&](const std::string& space) { return count_held(state, space); });
}

int64_t held_bytes(const LogEntry& entry, const Budget& budget) {
  return sum_over(budget, [&](const std::string& space) {
    const auto ended = entry.ended_lock_bytes.find(space);
    return entry.usage.at(space).held_bytes + (ended == entry.ended_lock_bytes.end() ? 0 : ended->second);
  });
}

int64_t count_evicted(const LogEntry& entry, const Budget& budget) {
  return sum_over(budget, [&](const std::string& space) { return entry.evicted.at(space); });
}

// False if no key may go.
bool evict_one(Execution& run, const Budget& budget) {
  std::optional<std::tuple<bool, int64_t, std::string, std::string>> first;
  for (const std::string& space : budget.spaces) {
    const Json rule = run.state.setting(space, "eviction");
    if (rule == Json("none")) continue;
    for (const auto& [name, key] : run.state.spaces.at(space)) {
      const int64_t rank = rule != Json("oldest") ? key.expires_ms : key.lease == 0 ? key.modified : 0;
      const bool is_last =
          run.state.is_closed && key.expires_ms != 0 && key.expires_ms <= run.lease_ms + kEvictedLastMs;
      if (rank != 0 && key.modified != run.revision &&
          (!first || std::tie(is_last, rank, name, space) < *first))
        first = {is_last, rank, name, space};
    }
  }
  return first && run.erase(std::get<3>(*first), std::get<2>(*first));
}

// True if all that has grown in the budget has only got a TTL.
bool only_adds_ttls(const Execution& run, const State& before, const Budget& budget) {
  return std::ranges::all_of(budget.spaces, [&](const std::string& space) {
    return std::ranges::all_of(run.state.spaces.at(space), [&](const auto& entry) {
      const auto& [name, key] = entry;
      if (key.modified != run.revision) return true;
      const auto old = before.spaces.at(space).find(name);
      return old != before.spaces.at(space).end() && old->second.expires_ms == 0 && key.expires_ms != 0 &&
             content_bytes(key) <= content_bytes(old->second) + (old->second.lease != 0 ? kEndBytes : 0);
    });
  });
}

int64_t change_bytes(const Change& change) {
  const int64_t bytes = kItemBytes + std::ssize(change.key);
  if (!change.before) return bytes;
  const int64_t replaced = std::ssize(change.before->value);
  const bool stays = replaced > 512 && change.after && change.after->value == change.before->value;
  return bytes + std::ssize(change.before->type) + (stays ? 0 : replaced);
}

// The least and the most that a history counts. Some changes of its oldest revision may be left.
std::pair<int64_t, int64_t> history_bytes(const History& history, const std::string& space, int64_t oldest) {
  std::pair<int64_t, int64_t> bytes;
  for (auto at = history.changes.rbegin(); at != history.changes.rend() && at->revision >= oldest; ++at) {
    if (at->space != space) continue;
    if (at->revision > oldest) bytes.first += at->may_lack_before ? kItemBytes : change_bytes(*at);
    bytes.second += change_bytes(*at);
  }
  return bytes;
}

}  // namespace

void Model::evict_excess(const LogEntry& entry, Execution& run) {
  if (entry.usage.empty()) return;
  for (const Budget& budget : budgets_of(run.state, run.rules)) {
    const int64_t room = budget.quota - held_bytes(entry, budget);
    int64_t left = count_evicted(entry, budget);
    while (left > 0 && key_bytes(run.state, budget) > room && evict_one(run, budget)) --left;
  }
}

bool Model::make_room(const LogEntry& entry, Execution& run, const State& before, bool is_cluster_full) {
  if (entry.usage.empty()) return true;
  for (const Budget& budget : budgets_of(run.state, run.rules)) {
    const int64_t quota = budget.quota;
    const int64_t held = held_bytes(entry, budget);
    const auto bytes = [&] { return key_bytes(run.state, budget); };
    // A lock or a lease needs some room in the reserve, however large it is.
    if (count_held(run.state, budget) > count_held(before, budget) &&
        bytes() + held - (entry.lacked_quota ? 0 : kHeldBytesMax) >= quota + quota / 64)
      return false;
    const int64_t had = key_bytes(before, budget);
    if (bytes() <= had) continue;
    const bool has_lease =
        sum_over(budget, [&](const std::string& space) {
          return std::ranges::count_if(run.state.spaces.at(space), [&](const auto& stored) {
            return stored.second.modified == run.revision && stored.second.lease != 0;
          });
        }) > 0;
    const int64_t room = quota - held;
    const bool delivers =
        run.request.action == "redis XREADGROUP" || run.request.action == "redis XAUTOCLAIM";
    const int64_t reserve = (has_lease || delivers) && !entry.lacked_quota ? quota / 128 : 0;
    int64_t left = count_evicted(entry, budget);
    for (; bytes() > std::max(had, room + reserve); --left) {
      if (evict_one(run, budget)) continue;
      // A request with other effects may end the same way, and be refused.
      const bool is_expire = run.request.action == "redis EXPIRE" || run.request.action == "redis PEXPIRE";
      if (!run.state.is_closed || !only_adds_ttls(run, before, budget) || (entry.lacked_quota && !is_expire))
        return false;
      break;
    }
    while (left > 0 && (is_cluster_full || bytes() > std::max(had, room)) && evict_one(run, budget)) --left;
  }
  return true;
}

// A deletion in an entry that has filled half the budget doesn't keep the replaced value.
void Model::mark_losses(Execution& run) const {
  std::map<std::string, int64_t> bytes;
  for (const Change& change : run.done.changes) bytes[change.space] += change_bytes(change);
  for (Change& change : run.done.changes) {
    const Json own = state().setting(change.space, "history_bytes");
    const int64_t budget =
        !own.is<picojson::null>() ? whole_number(own.to_str()).value() : rules_.history_bytes;
    change.may_lack_before =
        change.before && !change.after && bytes[change.space] - change_bytes(change) > budget / 2;
  }
}

bool Model::may_lack_values(const Request& request, int64_t after) const {
  return std::ranges::any_of(history_.changes, [&, spaces = spaces_of(request)](const Change& change) {
    return change.may_lack_before && change.revision > after && spaces.contains(change.space);
  });
}

void Model::take_usage(const LogEntry& entry, State& next) const {
  const int64_t now = revision() + 1;
  for (auto [space, usage] : entry.usage) {
    const auto demand = [&, &name = space](bool holds, const char* what, int64_t number) {
      if (!holds)
        throw Violation("model", "at revision " + std::to_string(now) + ", the namespace " + name + " has " +
                                     what + std::to_string(number));
    };
    const int64_t held = count_held(next, space);
    demand(usage.bytes - usage.held_bytes == key_bytes(next, space),
           "other keys than the model's, whose bytes are ", key_bytes(next, space));
    // The locks of a lease that ends in a long write count until a step has removed them.
    const bool is_small_enough = usage.held_bytes <= held * kHeldBytesMax || entry.held.contains(space);
    demand(usage.held_bytes >= held * kItemBytes && is_small_enough,
           "a wrong size of its locks and leases: ", usage.held_bytes);
    const Usage& was = state().usage.at(space);
    const auto lacks_budget = [&, &name = space](const State& candidate) {
      const Json budget = candidate.setting(name, "history_bytes");
      return !budget.is<picojson::null>()
                 ? history_bytes(history_, name, was.stored).second > whole_number(budget.to_str()).value()
                 : entry.desired_history_bytes > rules_.history_bytes;
    };
    const bool ends =
        (entry.restored != 0 && !entry.restored_spaces) || history_.clearings.contains({space, now});
    const auto compaction = history_.compactions.find({space, now});
    const int64_t kept = compaction == history_.compactions.end() ? was.oldest : compaction->second;
    demand(
        ends ? usage.oldest == now
             : usage.oldest == kept || (usage.oldest > kept && (lacks_budget(state()) || lacks_budget(next))),
        "no reason for a history that begins at ", usage.oldest);
    usage.stored = usage.oldest == kept ? was.stored : usage.oldest;
    // The size of a history is checked once it has all changes of a long write.
    if (entry.halfway.contains(space)) {
      usage.history_bytes = was.history_bytes;
    } else if (usage != was) {
      const int64_t least = history_bytes(history_, space, usage.oldest).first;
      const int64_t most = history_bytes(history_, space, usage.stored).second;
      demand(usage.history_bytes >= least && usage.history_bytes <= most,
             "a wrong size of its history: ", usage.history_bytes);
    }
    next.usage.at(space) = usage;
  }
}

}  // namespace patronus::sim::model
