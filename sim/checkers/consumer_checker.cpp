#include "sim/checkers/consumer_checker.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "core/state/redis/holdings.h"
#include "core/state/redis/values.h"
#include "sim/checkers/worker_checker.h"
#include "sim/workload/wire.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

// From the rows of the stream's only group (core/state/redis/consumer_group.h).
std::map<std::string, std::string> stored_pending_entries(const Keys& keys) {
  std::map<std::string, std::string> all;
  const std::optional<KeyView> stream = keys.find(kWorkerSpace, kWorkerStream);
  if (!stream) return all;
  const Tree& rows = keys.elements().of(CollectionHead::id_of(stream->head)).rows;
  const std::string prefix = "\xf1" + row_name(1) + "p";
  rows.for_each(rows.rank(prefix), SIZE_MAX, false, [&](const Tree::Entry& row) {
    all.emplace(redis::id_text(redis::id_in(row.key.substr(prefix.size()))), row.value.substr(16));
    return true;
  });
  return all;
}

}  // namespace

std::vector<std::string> delivered_ids(const model::Json& reply) {
  std::vector<std::string> ids;
  if (!reply.is<model::List>()) return ids;
  for (const model::Json& entry : reply.get(0).get(1).get<model::List>())
    ids.push_back(entry.get(0).to_str().substr(1));
  return ids;
}

bool ConsumerChecker::follow_unit(const redis::Unit& unit, const redis::UnitResult& result,
                                  const Keys& keys) {
  redis::Unpacker commands(unit.commands.view());
  const redis::Words args = commands.next();
  if (args.empty() || !args[0].starts_with('X')) return false;
  has_changed_ = true;
  std::string_view bytes = result.reply;
  const model::Json reply = take_redis_reply(bytes).value();
  if (args[0] == "XADD" && reply.to_str().starts_with('$')) undelivered_.push_back(reply.to_str().substr(1));
  if (args[0] == "XACK" && reply == model::to_json(1)) pending_.erase(std::string(args[3]));
  if (args[0] != "XREADGROUP") return true;
  follow_read(unit, std::string(args[3]), reply, keys);
  if (unit.waiter && result.wait) {
    const redis::Waiter waiter{unit.waiter->holder, unit.waiter->ticket};
    if (std::ranges::count(waiting_, waiter) == 0) waiting_.push_back(waiter);
  }
  return true;
}

void ConsumerChecker::follow_read(const redis::Unit& unit, const std::string& consumer,
                                  const model::Json& reply, const Keys& keys) {
  const std::vector<std::string> ids = delivered_ids(reply);
  if (unit.waiter && !ids.empty()) {
    std::erase_if(waiting_, [&](const auto& queued) { return !redis::is_holding(keys, queued.holder); });
    const auto position =
        std::ranges::find(waiting_, redis::Waiter{unit.waiter->holder, unit.waiter->ticket});
    woken_ += position != waiting_.end() ? 1U : 0U;
    if (position - waiting_.begin() >= std::ssize(undelivered_) && !unit.waiter->overtakes)
      throw Violation("group", consumer + " gets " + ids.front() + " although others have waited longer");
  }
  for (const std::string& id : ids) {
    if (undelivered_.empty() || undelivered_.front() != id)
      throw Violation("group",
                      consumer + " gets " + id + ", which is not the next entry that nobody has got");
    undelivered_.pop_front();
    pending_[id] = unreceived_[id] = consumer;
    ++delivered_;
  }
}

void ConsumerChecker::after_commit(const Keys& keys) {
  std::erase_if(waiting_, [&](const auto& queued) { return !redis::is_waiting(keys, queued); });
  if (std::exchange(has_changed_, false) && stored_pending_entries(keys) != pending_)
    throw Violation("group", "the pending entries are not those that were delivered and not acknowledged");
}

void ConsumerChecker::received(const std::string& consumer, const std::string& id) {
  const auto delivered = unreceived_.extract(id);
  if (delivered.empty() || delivered.mapped() != consumer)
    throw Violation("group", consumer + " receives " + id + ", which the log has not given to it");
}

void ConsumerChecker::report(std::map<std::string, uint64_t>& counts) const {
  counts["entry delivered"] = delivered_;
  counts["entry awaited"] = woken_;
  counts["entry pending without a reply"] = unreceived_.size();
}

}  // namespace patronus::sim
