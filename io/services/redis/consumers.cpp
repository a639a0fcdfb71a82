// Clients that consume a stream in a group. Blocked consumers have places in the cluster's queue of their
// group, as blocked pops have in that of their key (waits.cpp).
//
// Many consumers poll instead. A poll that finds nothing changes nothing, so it is answered as a read,
// without a log entry. For the same reason, a consumer with a short timeout doesn't join the queue.
#include "io/services/redis/consumers.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/state/redis/consumer_group.h"
#include "core/state/redis/deliveries.h"
#include "core/state/redis/holdings.h"
#include "core/state/redis/run.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/waits.h"

namespace patronus::redis {
namespace {

std::optional<int64_t> timeout_of_group_read(const Task& task) {
  Unpacker commands(task.unit.commands.view());
  const GroupRead read = GroupRead::of(commands.next());
  return read.error.empty() ? read.timeout_ms : std::nullopt;
}

}  // namespace

bool reads_group(const Task& task) { return task.info->name == "xreadgroup"; }

bool may_wait(const Task& task) {
  if (!task.blocks()) return false;
  if (reads_group(task)) return timeout_of_group_read(task).has_value();
  if (task.kind != TaskKind::kRead) return true;
  Unpacker commands(task.unit.commands.view());
  return std::ranges::any_of(commands.next(), [](std::string_view word) { return is_word(word, "block"); });
}

bool takes_place(const Task& task) {
  if (!task.blocks() || !reads_group(task)) return task.blocks();
  const std::optional<int64_t> timeout_ms = timeout_of_group_read(task);
  return timeout_ms && (*timeout_ms == 0 || *timeout_ms > limits::kRedisBriefWaitMs);
}

std::optional<Ran> run_as_read(const Gateway& gateway, const Connection& client, const Unit& unit, Now now) {
  Overlay keys(&gateway.store().kv());
  Context context = context_of(gateway, client, now);
  context.work_max = limits::kRedisPollWork;
  Ran ran = run_unit(keys, context, unit);
  if (ran.is_too_much || keys.changes() > 0) return std::nullopt;
  return ran;
}

bool is_idle_poll(const Gateway& gateway, const Connection& client, Now now) {
  const Task& task = client.group.front();
  return client.group.size() == 1 && task.kind == TaskKind::kWrite &&
         (reads_group(task) || task.info->name == "xautoclaim") && !takes_place(task) &&
         run_as_read(gateway, client, task.unit, now).has_value();
}

void Waits::enlist_consumer(ConnId conn, Connection& client) {
  Blocked& blocked = *client.blocked;
  Unpacker commands(blocked.task.unit.commands.view());
  const GroupRead read = GroupRead::of(commands.next());
  blocked.keys.assign(read.keys.begin(), read.keys.end());
  blocked.group = read.group;
  blocked.count = read.count;
  for (const std::string& key : blocked.keys)
    interests_[{client.session.ns(), key}].groups[*blocked.group].blocked.emplace(blocked.ticket, conn);
}

// Chooses the blocked consumers that retry now, because it is their turn. The others keep waiting, unless a
// client of another node has held up the queue for too long.
void Waits::choose_consumers(const KeyName& name, const std::string& group, Consumers& waiting,
                             size_t entries, std::vector<std::pair<ConnId, bool>>& chosen, Now now) {
  const std::optional<Stall> stall = std::exchange(waiting.stall, std::nullopt);
  if (entries == 0) return;
  const size_t served_max = std::min(entries, limits::kRedisWaitersSeen);
  const std::vector<Waiter> first =
      first_waiters(gateway_.store().kv(), name.first, queue_of_group(name.second, group), served_max);
  const size_t chosen_before = chosen.size();
  size_t taken = first.size();  // places, and consumers without one that have their turn
  for (const auto& [ticket, conn] : waiting.blocked) {
    gateway_.meter().add(limits::kRedisFindWork);
    const Connection& client = clients_.at(conn);
    const std::optional<Waiter>& waiter = client.blocked->task.unit.waiter;
    const auto position = waiter ? std::ranges::find(first, *waiter) : first.end();
    const size_t ahead = position != first.end() ? static_cast<size_t>(position - first.begin()) : taken++;
    const bool has_turn = ahead < consumers_served(entries, client.blocked->count);
    if (has_turn && !client.is_busy) chosen.emplace_back(conn, false);
    if (has_turn || client.is_busy || !waiter) continue;
    const Stall later{now.mono + limits::kRedisOvertaking, first.empty() ? Waiter{} : first.front()};
    const bool is_stalled = stall && stall->first == later.first;
    const bool overtakes = is_stalled && stall->until <= now.mono;
    waiting.stall = is_stalled && !overtakes ? *stall : later;
    if (overtakes && chosen.size() == chosen_before) chosen.emplace_back(conn, true);
    return;
  }
}

void Waits::offer_to_consumers(const KeyName& name, Now now) {
  const auto interest = interests_.find(name);
  if (interest == interests_.end() || interest->second.groups.empty()) return;
  // A long write may delete the stream and create it again, so the consumers wait for its end.
  if (gateway_.store().kv().is_held(name.first)) {
    stalls_.insert_or_assign(name, Stall{now.mono + limits::kRedisOvertaking, {}});
    return;
  }
  const Value value = Overlay(&gateway_.store().kv()).find(name.first, name.second);
  const bool is_stream = value && value.item.view().type == ValueType::kStream;
  std::vector<ConnId> ended;
  std::vector<std::pair<ConnId, bool>> chosen;  // and whether each overtakes
  for (auto& [group, waiting] : interest->second.groups) {
    gateway_.meter().add(limits::kRedisChangeWork);
    const auto entries = is_stream ? ConsumerGroup::undelivered(value.elements, group) : std::nullopt;
    choose_consumers(name, group, waiting, entries.value_or(0), chosen, now);
    if (waiting.stall) {
      Instant& until = stalls_.try_emplace(name, *waiting.stall).first->second.until;
      until = std::min(until, waiting.stall->until);
    }
    if (entries) continue;
    // A command that is in flight gets the error from its own log entry.
    for (const auto& [ticket, conn] : waiting.blocked) {
      if (!clients_.at(conn).is_busy) ended.push_back(conn);
    }
  }
  for (const ConnId conn : ended) {
    gateway_.meter().add(limits::kRedisChangeWork);
    Connection& client = clients_.at(conn);
    client.blocked->reply.clear();
    ReplyWriter out(client.blocked->reply, client.session.protocol);
    out.error(value && !is_stream ? std::string(kWrongType)
                                  : no_group_to_read(name.second, *client.blocked->group));
    give_up(conn, client);
  }
  for (const auto& [conn, overtakes] : chosen) try_again_(conn, overtakes, now);
}

}  // namespace patronus::redis
