#include "core/state/redis/run.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/mutant.h"
#include "core/state/audit/audit_ops.h"
#include "core/state/redis/deliveries.h"
#include "core/state/redis/holdings.h"
#include "core/state/redis/writes.h"

namespace patronus {
namespace redis {
namespace {

bool has_changed(Call& call, const Watched& watched) {
  const std::string ns = redis_database(call.context.application, watched.database);
  if (!call.permits(ns, Action::kRead)) return true;
  // What only the overlay has changed has no revision of its own yet.
  const Value value = call.find(ns, watched.key);
  return value ? value.item.view().mod_revision != watched.revision || !watched.revision
               : static_cast<bool>(watched.revision);
}

// Repeats the commands that the unit's scripts have called. Returns false if a reply differs from the
// leader's run.
bool repeat_calls(Call& call, const Unit& unit, std::string& reply) {
  uint64_t hash = 0;
  Unpacker commands(unit.commands.view());
  for (Words args = commands.next(); !args.empty(); args = commands.next()) {
    call.execute(args);
    hash = with_reply(hash, reply);
    reply.clear();
  }
  reply = unit.ran->reply.view();
  return hash == unit.ran->replies_hash || MUTANT(kTrustScripts);
}

void run_commands(Call& call, const Unit& unit) {
  if (unit.is_transaction) {
    size_t count = 0;
    for (Unpacker commands(unit.commands.view()); !commands.next().empty();) ++count;
    call.out.array(count);
  }
  Unpacker commands(unit.commands.view());
  for (Words args = commands.next(); !args.empty(); args = commands.next()) {
    call.execute(args);
    if (!unit.is_transaction) break;
  }
}

// Runs the units of an entry. Each is committed or refused by itself.
class EntryRun {
 public:
  EntryRun(const RedisOp& op, Transaction& keys)
      : op_(op), keys_(keys), changes_(&keys.keys()), written_(keys.keys().rewritten()) {}

  WriteResult run();

 private:
  // These return false if the changes don't fit.
  [[nodiscard]] bool commit_keys(Share share);
  [[nodiscard]] bool commit_system_keys(Share share);
  // The keys of the namespace that this log entry has written, and that still exist.
  [[nodiscard]] std::vector<KeyView> written_in(std::string_view ns) const;

  const RedisOp& op_;
  Transaction& keys_;
  Overlay changes_;
  std::vector<std::pair<std::string, Item>> written_;
  std::vector<std::string_view> grown_;  // namespaces of the unit that is committed
  WriteResult result_;
};

WriteResult EntryRun::run() {
  const Terms& terms = keys_.terms();
  Context context{
      op_.application, terms.caller, op_.protocol, {keys_.keys().lease_ms(), terms.wall_ms}, 0, true};
  context.version = terms.version;
  context.notes_reads = keys_.feed().follows(op_.application);
  result_.units.reserve(op_.units.size());
  written_.reserve(op_.units.size());
  EntryUnits units(op_, context, terms.at);
  while (std::optional<Ran> next = units.run_next(changes_)) {
    const Unit& unit = op_.units[result_.units.size()];
    Ran& ran = *next;
    const Work before_commit = keys_.keys().meter().done();
    const uint64_t change_before = keys_.feed().last();
    bool has_keys = false;
    for (size_t n = 0; n < changes_.changes(); ++n) has_keys |= !is_system_namespace(changes_.change(n).ns);
    // A script that has changed keys succeeds even if its text doesn't fit into the script cache.
    const Share own = ran.result.is_held ? Share::kUnlimited
                      : unit.waiter      ? Share::kLeased
                                         : Share::kOrdinary;
    // Pending entries may use a namespace's reserve, or consumers could not empty a stream that fills it.
    const Share of_keys = ran.adds            ? Share::kEdits
                          : is_delivery(unit) ? Share::kDeliveries
                                              : Share::kOrdinary;
    const bool fits = (!has_keys || commit_keys(of_keys)) && (commit_system_keys(own) || has_keys);
    if (fits) {
      pass_notifications(changes_, keys_);
    } else {
      ran.result = {.reply = {}, .work = ran.result.work, .is_over_quota = true};
      ReplyWriter(ran.result.reply, op_.protocol).error(kOutOfMemory);
    }
    changes_.roll_back({});
    Footprint& footprint = ran.result.footprint;
    footprint = {std::move(footprint.reads), context.notes_reads, change_before, keys_.feed().last()};
    ran.result.work.value += keys_.keys().meter().done() - before_commit;
    result_.units.push_back(std::move(ran.result));
  }
  return std::move(result_);
}

std::vector<KeyView> EntryRun::written_in(std::string_view ns) const {
  std::set<std::string_view> names;
  for (const auto& [space, item] : written_) {
    if (space == ns) names.insert(item.key());
  }
  std::vector<KeyView> found;
  for (const std::string_view name : names) {
    const std::optional<KeyView> entry = keys_.keys().find(ns, name);
    if (entry && entry->mod_revision == keys_.terms().at) found.push_back(*entry);
  }
  return found;
}

// A clearing can't be undone, so it comes last, and leaves the keys of this entry alone.
bool EntryRun::commit_keys(Share share) {
  grown_.clear();
  struct Cleared {
    size_t last_change = 0;  // that clears the namespace
    size_t keys_before = 0;  // when the unit began
  };
  std::map<std::string_view, Cleared> cleared;
  for (size_t i = 0; i < changes_.changes(); ++i) {
    if (!changes_.change(i).key.empty()) continue;
    const std::string_view ns = changes_.change(i).ns;
    cleared[ns] = {i, keys_.keys().count(ns)};
  }
  for (size_t i = 0; i < changes_.changes(); ++i) {
    const Overlay::Change change = changes_.change(i);
    if (is_system_namespace(change.ns)) continue;
    if (change.key.empty()) {
      if (cleared.at(change.ns).last_change != i) continue;
      keys_.keys().meter().add(written_.size() * limits::kLookedKeyWork);
      for (const KeyView& entry : written_in(change.ns)) keys_.remove(change.ns, entry.key);
      continue;
    }
    if (change.value && cleared.contains(change.ns)) {
      const std::optional<KeyView> old = keys_.keys().find(change.ns, change.key);
      if (old && old->mod_revision != keys_.terms().at) keys_.remove(change.ns, change.key);
    }
    write_change(change, keys_);
    if (change.value) written_.emplace_back(change.ns, change.value.item);
    if (!std::ranges::contains(grown_, change.ns)) grown_.push_back(change.ns);
  }
  if (keys_.commit(grown_, share)) return false;
  for (const auto& [ns, clearing] : cleared) {
    const std::vector<KeyView> later = written_in(ns);
    // Earlier versions don't count the keys that this entry has written.
    const bool is_exact = keys_.terms().version >= protocol::kExactAudit;
    note_flush(ns, is_exact ? clearing.keys_before : keys_.keys().count(ns) - later.size(),
               keys_.terms().version, result_);
    keys_.clear_earlier(ns, later);
  }
  if (!cleared.empty())
    std::erase_if(written_, [&](const auto& written) {
      return !keys_.keys().find(written.first, written.second.key());
    });
  return true;
}

bool EntryRun::commit_system_keys(Share share) {
  const Keys& state = keys_.keys();
  const size_t held_before = state.held_bytes(op_.application);
  std::string_view ns;
  for (size_t i = 0; i < changes_.changes(); ++i) {
    const Overlay::Change change = changes_.change(i);
    if (!is_system_namespace(change.ns)) continue;
    ns = change.ns;
    write_change(change, keys_);
  }
  if (ns.empty()) return true;
  const size_t held = state.held_bytes(op_.application);
  if (share != Share::kUnlimited && held > held_before &&
      held > state.held_bytes_max(op_.application).value_or(SIZE_MAX)) {
    keys_.roll_back();
    return false;
  }
  return !keys_.commit(ns, share);
}

}  // namespace

uint64_t with_reply(uint64_t hash, std::string_view reply) { return hash64(reply, hash); }

std::string_view too_much_work() {
  return "ERR this is too much at once, so nothing was done: a command, transaction or script can change "
         "about 100,000 elements or return 64 MiB; use smaller ranges, or a scan";
}

Ran run_unit(Overlay& keys, Context context, const Unit& unit, Index at) {
  Ran ran;
  if (unit.waiter && !is_holding(keys.state(), unit.waiter->holder)) {
    ran.result.lacks_holder = true;
    return ran;
  }
  context.database = unit.database;
  context.waiter = unit.waiter;
  context.may_wait = !unit.is_transaction && !unit.ran;
  if (unit.is_transaction) context.step_work = 0;
  if (unit.ran) {
    context.now = unit.ran->now;
    context.seed = unit.ran->seed;
  }
  const Overlay::Mark mark = keys.mark();
  std::string& reply = ran.result.reply;
  Call call(keys, context, reply);
  try {
    const auto is_broken = [&](const Watched& watched) { return has_changed(call, watched); };
    if (std::ranges::any_of(unit.watched, is_broken) && !MUTANT(kIgnoreWatched)) {
      call.out.null_array();
    } else if (unit.ran) {
      ran.is_outdated = !repeat_calls(call, unit, reply);
    } else {
      run_commands(call, unit);
      if (unit.waiter) ran.result.is_held = note_waiter(call, at);
    }
  } catch (const TooMuchWork&) {
    ran.is_too_much = ran.result.is_too_much = true;
    reply.clear();
    call.out.error(too_much_work());
  }
  if (ran.is_outdated || ran.is_too_much) keys.roll_back(mark);
  ran.result.wait = std::move(call.wait);
  ran.result.footprint.reads = std::move(call.reads);
  ran.scanned = std::move(call.scanned);
  ran.rest = std::move(call.rest);
  ran.work = call.work();
  ran.result.work.value = ran.work + (unit.ran ? unit.ran->took_us * kWorkPerMicrosecond : 0);
  ran.hits = call.hits();
  ran.misses = call.misses();
  ran.adds = call.adds();
  return ran;
}

void EntryUnits::open_first_space(const Keys& state) {
  std::string ns = redis_database(context_.application, op_.units.front().database);
  if (!namespace_fault(ns) && (!context_.who || state.registry().permits(*context_.who, Action::kWrite, ns)))
    open_space_ = std::move(ns);
}

std::optional<Ran> EntryUnits::run_next(Overlay& keys) {
  if (next_ == op_.units.size() || work_ >= limits::kRedisEntryWork) return std::nullopt;
  if (next_ == 0) open_first_space(keys.state());
  context_.open_space = open_space_;
  context_.seed = seed_of(at_, next_);
  if (op_.allowance > 0) context_.work_max = op_.allowance - work_;
  Ran ran = run_unit(keys, context_, op_.units[next_++], at_);
  if (ran.is_too_much && op_.allowance > 0) return std::nullopt;
  work_ += ran.work;
  if (ran.is_outdated) return std::nullopt;
  return ran;
}

void write_change(const Overlay::Change& change, Transaction& keys) {
  if (!change.value) {
    if (keys.keys().find(change.ns, change.key)) keys.remove(change.ns, change.key);
    return;
  }
  const KeyView content = change.value.item.view();
  if (content.is_collection()) keys.put_elements(CollectionHead::id_of(content.head), change.value.elements);
  keys.put(change.ns, content);
}

void pass_notifications(Overlay& changes, Transaction& keys) {
  if (keys.terms().news != nullptr) std::ranges::move(changes.news(), std::back_inserter(*keys.terms().news));
}

void note_flush(std::string_view ns, size_t keys, protocol::Version version, WriteResult& result) {
  if (keys == 0) return;
  result.id = ns;
  result.number += keys;
  if (version < protocol::kExactAudit) return;
  const auto known = std::ranges::find(result.flushed, ns, &FlushedNamespace::name);
  if (known == result.flushed.end()) return result.flushed.push_back({std::string(ns), keys});
  known->keys += keys;
}

void write_changes(Overlay& changes, Transaction& keys) {
  for (size_t i = 0; i < changes.changes(); ++i) write_change(changes.change(i), keys);
  pass_notifications(changes, keys);
}

}  // namespace redis

WriteResult run(const RedisOp& op, Transaction& keys) {
  if (namespace_fault(op.application) || op.has_scripts) return refused(Outcome::kRefused);
  return redis::EntryRun(op, keys).run();
}

}  // namespace patronus
