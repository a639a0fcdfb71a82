// Client tracking: records which keys clients have read, and sends invalidation messages when those keys
// change.
#include <algorithm>

#include "core/base/mutant.h"
#include "core/base/number_text.h"
#include "io/services/redis/tracker.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kInvalidationChannel = "__redis__:invalidate";

// The tracked keys and the backlog each get at most half of one cache's memory.
size_t within_budget(size_t limit, const Gateway& gateway) {
  return std::clamp(gateway.cache_bytes_max() / 2, limits::kTrackingBytesMin, limit);
}

size_t backlog_bytes_of(std::string_view name) { return name.size() + limits::kTrackingOverheadBytes; }

// The keys that scripts declare as arguments. Redis 7.0 tracks these instead of the keys that a script reads,
// so clients may rely on that.
std::vector<KeyRead> declared_keys(const Unit& unit) {
  std::vector<KeyRead> all;
  Unpacker commands(unit.commands.view());
  for (Words args = commands.next(); !args.empty(); args = commands.next()) {
    const CommandInfo* info = find_command(args);
    if (info == nullptr || !info->has(kRunsScripts) || args.size() <= 3) continue;
    const int64_t count = std::clamp<int64_t>(exact_number(args[2]).value_or(0), 0, std::ssize(args) - 3);
    for (const std::string_view key : args.subspan(3, static_cast<size_t>(count))) {
      if (!key_fault(key)) all.push_back({unit.database, std::string(key)});
    }
  }
  return all;
}

}  // namespace

bool Tracker::Listener::skips(const Change& change) const {
  const auto own = own_changes.lower_bound(change.number);
  return change.is_requested && own != own_changes.end() && own->second < change.number;
}

void Tracker::note_reply(Connection& client, const Task& task, const Footprint& footprint, Now now) {
  const Tracking& tracking = client.session.tracking;
  Listener& listener = listeners_.at(tracking.listener);
  if (footprint.last_change > footprint.change_before) {
    listener.last_own_change = footprint.last_change;
    auto& own = listener.own_changes;
    own.erase(own.begin(), own.upper_bound(groups_.at(listener.group).last_served));
    if (tracking.mode.skips_own_writes) own.emplace(footprint.last_change, footprint.change_before);
  }
  if (!task.is_tracked) return;
  const bool is_read = task.kind == TaskKind::kRead;
  const bool is_script = task.kind == TaskKind::kScript;
  // A long write doesn't list its reads, which may be millions.
  if (!is_read && !footprint.is_known) {
    if (is_script || task.unit.is_transaction) invalidate(listener, {}, now);
    return;
  }
  const uint64_t seen = is_read ? feed().last() : footprint.change_before;
  for (const KeyRead& read : footprint.reads) remember(tracking.listener, read, seen, now);
  if (!is_script || footprint.reads.empty()) return;
  for (const KeyRead& read : declared_keys(task.unit)) remember(tracking.listener, read, seen, now);
}

void Tracker::remember(uint64_t number, const KeyRead& read, uint64_t seen, Now now) {
  gateway_.meter().add(limits::kRedisChangeWork + work_of_bytes(read.key.size()));
  Listener& listener = listeners_.at(number);
  Group& group = groups_.at(listener.group);
  listener.databases.set(read.database);
  // If the reply to a write comes in a later turn than its entry, the key may have changed in between.
  if (seen < group.last_served) return invalidate(listener, {read.key}, now);
  const size_t before = group.keys.bytes();
  const size_t others = key_bytes_ - before;
  group.keys.add(TrackedKeys::name_of(read.database, read.key), number, seen);
  // Fair share: an application may use at most as much memory as remains free for the others. An application
  // above that share shrinks with each read.
  const size_t target = before - std::min(before, group.keys.bytes() - before);
  const size_t bytes_max = within_budget(limits::kTrackedKeysBytesMax, gateway_);
  while (2 * group.keys.bytes() + others > bytes_max && group.keys.bytes() > target) {
    gateway_.meter().add(limits::kRedisChangeWork);
    const TrackedKeys::Read victim = group.keys.next_victim();
    if (const auto reader = listeners_.find(victim->first.second); reader != listeners_.end())
      invalidate(reader->second, {TrackedKeys::key_of(victim->first.first)}, now);
    group.keys.erase(victim);
  }
  key_bytes_ = others + group.keys.bytes();
}

void Tracker::note_subscriber(Connection& client) {
  if (std::exchange(client.session.tracking.has_missed, false)) write(client, true, {});
}

bool Tracker::holds_back(const Connection& client) const {
  if (!client.session.tracking.is_on()) return false;
  const Listener& listener = listeners_.at(client.session.tracking.listener);
  const std::deque<Change>& backlog = groups_.at(listener.group).backlog;
  return listener.last_own_change > (backlog.empty() ? last_taken_ : backlog.front().number - 1);
}

void Tracker::note_changes(std::span<const KeyFeed::Change> changes, Now now) {
  last_taken_ = feed().last();
  for (const KeyFeed::Change& change : changes) {
    if (MUTANT(kForgetInvalidation) && gateway_.leader() != gateway_.self()) continue;
    const auto [begin, end] = databases_.equal_range(change.ns);
    for (auto at = begin; at != end; ++at) {
      const auto& [first, database] = at->second;
      Group& group = groups_.at(first);
      if (!std::exchange(group.is_queued, true)) due_.push_back(first);
      std::string name = change.item ? TrackedKeys::name_of(database, change.item.key()) : "";
      gateway_.meter().add(limits::kLookedKeyWork + work_of_bytes(name.size()));
      group.backlog_bytes += backlog_bytes_of(name);
      backlog_bytes_ += backlog_bytes_of(name);
      group.backlog.push_back({change.number, std::move(name), change.is_requested, now.mono});
      const bool is_full =
          group.backlog_bytes + backlog_bytes_ > within_budget(limits::kTrackingBacklogBytesMax, gateway_);
      if (!change.item || is_full) collapse(group);
    }
  }
}

void Tracker::collapse(Group& group) {
  group.last_served = std::max(group.last_served, group.backlog.back().number);
  group.backlog.resize(1);
  group.backlog.front().name.clear();
  backlog_bytes_ -= std::exchange(group.backlog_bytes, backlog_bytes_of(""));
  backlog_bytes_ += group.backlog_bytes;
}

void Tracker::serve(Now now) {
  if (!listeners_.empty() && now.mono >= next_check_) check_listeners(now);
  budget_.renew();
  if ((due_.empty() && retired_.empty()) || budget_.is_spent()) return;
  const TurnBudget::Piece piece(budget_);
  free_retired();
  woken_ = 0;
  while (!due_.empty() && !budget_.is_spent()) {
    std::string first = std::move(due_.front());
    due_.pop_front();
    Group& group = groups_.at(first);
    serve_group(group, now);
    group.is_queued = !group.backlog.empty();
    if (group.is_queued) due_.push_back(std::move(first));
    // The server writes to their sockets in this turn, so the next turns pay for that.
    gateway_.meter().add(std::exchange(woken_, 0) * limits::kSocketWork);
  }
}

Instant Tracker::deadline() const {
  if (!due_.empty() || !retired_.empty()) return Instant{};
  return listeners_.empty() ? Instant::never() : next_check_;
}

void Tracker::serve_group(Group& group, Now now) {
  if (now.mono - group.backlog.front().queued_at > limits::kTrackingDelayMax) collapse(group);
  std::map<std::string_view, Batch> batches;
  auto change = group.backlog.begin();
  for (; change != group.backlog.end() && !budget_.is_spent(); ++change) {
    if (change->name.empty()) {
      retire_keys(group);
      for (const uint64_t number : group.listeners) invalidate(listeners_.at(number), {}, now);
    } else if (notify_readers(group, *change, now)) {
      const std::string_view key = TrackedKeys::key_of(change->name);
      group.prefixes.for_each_match(
          key, gateway_.meter(), [&](std::string_view prefix, const auto& listeners) {
            gateway_.meter().add(limits::kRedisFindWork +
                                 listeners.size() * (limits::kRedisVisitWork + work_of_bytes(key.size())));
            batches[prefix].listeners = &listeners;
            batches[prefix].changes.push_back(&*change);
          });
    } else {
      break;
    }
    group.last_served = std::max(group.last_served, change->number);
    group.backlog_bytes -= backlog_bytes_of(change->name);
    backlog_bytes_ -= backlog_bytes_of(change->name);
  }
  for (auto& [prefix, batch] : batches) notify_batch(batch, now);
  group.backlog.erase(group.backlog.begin(), change);
}

bool Tracker::notify_readers(Group& group, const Change& change, Now now) {
  gateway_.meter().add(limits::kRedisFindWork + work_of_bytes(change.name.size()));
  for (auto read = group.keys.first_of(change.name);
       read != group.keys.end() && read->first.first == change.name;) {
    gateway_.meter().add(limits::kRedisFindWork);
    const auto reader = listeners_.find(read->first.second);
    const bool exists = reader != listeners_.end();
    // After its own write the client may cache the value that it has written, so its read stays.
    if (exists && (change.number <= read->second || reader->second.skips(change))) {
      ++read;
      continue;
    }
    if (exists) invalidate(reader->second, {TrackedKeys::key_of(change.name)}, now);
    key_bytes_ -= group.keys.bytes();
    read = group.keys.erase(read);
    key_bytes_ += group.keys.bytes();
    // Check the budget here, since any number of removed listeners may have read the key.
    if (!exists && budget_.is_spent()) return false;
  }
  return true;
}

void Tracker::notify_batch(Batch& batch, Now now) {
  const auto key_of = [](const Change* change) { return TrackedKeys::key_of(change->name); };
  std::ranges::sort(batch.changes, {}, key_of);
  Keys keys;
  for (const uint64_t number : *batch.listeners) {
    Listener& listener = listeners_.at(number);
    if (listener.is_remote() || !keeps_rights(listener, now)) continue;
    keys.clear();
    for (const Change* change : batch.changes) {
      const bool may_read = listener.databases[static_cast<size_t>(TrackedKeys::database_of(change->name))];
      const bool is_repeated = !keys.empty() && keys.back() == key_of(change);
      if (may_read && !is_repeated && change->number > listener.since && !listener.skips(*change))
        keys.push_back(key_of(change));
    }
    if (!keys.empty()) invalidate(listener, keys, now);
  }
}

void Tracker::invalidate(Listener& listener, const Keys& keys, Now now) {
  gateway_.meter().add(limits::kRedisDeliveryWork);
  if (listener.is_remote() || !keeps_rights(listener, now)) return;
  Connection& client = *listener.client;
  const uint64_t redirect = client.session.tracking.mode.redirect;
  if (listener.is_proxy || redirect == 0) return write(client, listener.is_proxy, keys);
  Connection* target =
      find_target(redirect, client.place.application, listener.group, listener.databases, now);
  target != nullptr ? write(*target, true, keys) : break_redirect(client);
}

void Tracker::write(Connection& to, bool is_redirected, const Keys& keys) {
  Tracking& tracking = to.session.tracking;
  if (to.closes || to.is_killed || to.is_overrun) return;
  const bool has_pushes = to.session.protocol > 2;
  if (!has_pushes && (!is_redirected || to.subscriptions.empty())) {
    tracking.has_missed = tracking.has_missed || is_redirected;
    return;
  }
  const size_t before = to.output.size();
  ReplyWriter out = to.out();
  out.push(has_pushes ? 2 : 3);
  if (!has_pushes) out.text("message");
  out.text(has_pushes ? "invalidate" : kInvalidationChannel);
  keys.empty() ? out.null() : out.array(keys.size());
  for (const std::string_view key : keys) out.text(key);
  // Replies don't count, since a single one may be larger than the limit.
  tracking.unread_bytes =
      std::min(tracking.unread_bytes, before + to.place.output) + to.output.size() - before;
  to.is_overrun = tracking.unread_bytes > limits::kRedisSubscriberBytesMax;
  woken_ += to.is_touched ? 0U : 1U;
  touch_(to);
}

void Tracker::free_retired() {
  // Half of the turn is left for invalidations.
  for (Work work = 0; !retired_.empty() && work <= TurnBudget::of_turn() / 2;
       work += limits::kLookedKeyWork) {
    gateway_.meter().add(limits::kLookedKeyWork);
    retired_.back().erase(retired_.back().begin());
    if (retired_.back().empty()) retired_.pop_back();
  }
}

}  // namespace patronus::redis
