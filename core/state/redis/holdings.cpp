#include "core/state/redis/holdings.h"

#include <algorithm>
#include <optional>

#include "core/base/archive.h"
#include "core/base/ceiling.h"
#include "core/base/hash.h"
#include "core/base/mutant.h"
#include "core/state/redis/run.h"
#include "core/state/redis/writes.h"
#include "core/state/system_data.h"

namespace patronus {
namespace redis {
namespace {

constexpr size_t kHolderBytes = 8;
constexpr char kHeldPieceMark = 'p';

// The value of a key in kHeldNamespace. `indexed` lists its keys in kIndexNamespace, and `give_back` is a
// packed command that undoes a pop.
struct Held {
  std::vector<std::string> indexed;
  std::string application = {};
  uint8_t database = 0;
  std::string give_back = {};

  void serialize(auto& ar) {
    ar(indexed, limits::kRedisWaitKeysMax, 4, limits::kWideKeyBytesMax);
    ar(application, limits::kNamespaceBytesMax);
    ar(database);
    ar(give_back, limits::kRedisCommandBytesMax);
  }
};

uint64_t number_of(std::string_view name) { return row_number(" " + std::string(name)).value_or(0); }

std::string held_key(uint64_t holder, uint64_t ticket) { return row_name(holder) + 'w' + row_name(ticket); }

std::string queue_of(std::string_view ns, std::string_view key) {
  const uint64_t hash = hash64(key, hash64(ns));
  return 'q' + row_name(hash) + row_name(hash64(key, hash));
}

std::string subscriptions_of(std::string_view application, ChannelKind kind, const std::string_view* name) {
  std::string key = 's' + std::string(application) + '\0' + static_cast<char>(kind);
  if (name != nullptr) Writer(key).bytes(*name);
  return key;
}

std::string_view owner_in(protocol::Version version, std::string_view application) {
  return version >= protocol::kCountedMemory ? application : std::string_view();
}

void put_own(Overlay& keys, std::string_view ns, std::string_view key, std::string_view value,
             std::string_view owner) {
  keys.put(ns, key, {Item(KeyView{key, value, owner})});
}

void put_own(Call& call, std::string_view ns, std::string_view key, std::string_view value) {
  put_own(call.keys, ns, key, value, owner_in(call.context.version, call.context.application));
}

// Stores the command that undoes a pop: in `held` itself, or if it is large, in chunks that `held` lists.
void hold_give_back(Call& call, std::string_view key, Held& held) {
  const std::string_view all = call.give_back;
  if (call.context.version < protocol::kLargeElements) {
    if (all.size() <= limits::kRedisCommandBytesMax) held.give_back = all;
    return;
  }
  const size_t chunk_bytes = std::max<size_t>(CEILING(kElementRowBytes, limits::kWideValueBytesMax),
                                              all.size() / limits::kRedisWaitKeysMax + 1);
  if (all.size() <= chunk_bytes) held.give_back = all;
  for (size_t offset = held.give_back.size(); offset < all.size(); offset += chunk_bytes) {
    held.indexed.push_back(kHeldPieceMark + std::string(key) + row_name(offset));
    put_own(call, kIndexNamespace, held.indexed.back(), all.substr(offset, chunk_bytes));
  }
}

// Removes the record with this key and its index keys, and returns it. `joins`: also reassemble the chunks of
// Held::give_back.
Held release(Overlay& keys, std::string_view key, bool joins = false) {
  const Value stored = keys.find(kHeldNamespace, key);
  if (!stored) return {};
  Held held = deserialized<Held>(stored.item.view().value).value_or(Held{});
  for (const std::string& indexed : held.indexed) {
    const Value chunk =
        joins && indexed.starts_with(kHeldPieceMark) ? keys.find(kIndexNamespace, indexed) : Value();
    if (chunk) held.give_back += chunk.item.view().value;
    keys.put(kIndexNamespace, indexed, {});
  }
  keys.put(kHeldNamespace, key, {});
  return held;
}

// True if elements would return to a database that a long write holds.
bool must_wait_to_return(std::string_view key, const Keys& keys) {
  const std::optional<KeyView> stored = keys.holds().empty() ? std::nullopt : keys.get(kHeldNamespace, key);
  const Held held = stored ? deserialized<Held>(stored->value).value_or(Held{}) : Held{};
  const bool has_chunks = !held.indexed.empty() && held.indexed.front().starts_with(kHeldPieceMark);
  return (has_chunks || !held.give_back.empty()) &&
         keys.is_held(redis_database(held.application, held.database));
}

// Removes a record, and undoes its pop if `gives_back`. That needs no quota check, since the elements never
// stopped counting. Returns the work.
uint64_t end_held(std::string_view key, bool gives_back, Transaction& changes) {
  Overlay keys(&changes.keys());
  Held held = release(keys, key, gives_back);
  Context context{held.application, std::nullopt, 2, {changes.keys().lease_ms(), changes.terms().wall_ms}};
  context.version = changes.terms().version;
  uint64_t work = (held.indexed.size() + 1) * limits::kRedisChangeWork;
  if (gives_back && !held.give_back.empty() && held.database < limits::kRedisDatabases &&
      !MUTANT(kLoseUndelivered))
    work += run_unit(keys, context, {held.database, Blob(std::move(held.give_back))}).work;
  for (size_t i = 0; i < keys.changes() && context.version >= protocol::kFlushedReturns; ++i) {
    const Overlay::Change change = keys.change(i);
    if (change.value && !is_system_namespace(change.ns)) changes.note_rewritten(change.ns, change.value.item);
  }
  write_changes(keys, changes);
  return work;
}

void subscribe(uint64_t holder, const Subscription& change, protocol::Version version, Overlay& keys) {
  const std::string_view name = change.name;
  const std::string subscription = subscriptions_of(change.application, change.kind, &name);
  const std::string key = row_name(holder) + subscription;
  if (change.clients == 0) {
    release(keys, key);
    return;
  }
  const Held held{{subscription + row_name(holder)}};
  const std::string_view owner = owner_in(version, change.application);
  put_own(keys, kHeldNamespace, key, serialized(held), owner);
  put_own(keys, kIndexNamespace, held.indexed.front(), row_name(change.clients), owner);
}

}  // namespace

bool is_holding(const Keys& keys, uint64_t holder) {
  return keys.get(kHoldersNamespace, row_name(holder)).has_value();
}

bool is_waiting(const Keys& keys, const Waiter& waiter) {
  return keys.get(kHeldNamespace, held_key(waiter.holder, waiter.ticket)).has_value();
}

std::vector<Waiter> first_waiters(const Keys& keys, std::string_view ns, std::string_view key,
                                  size_t count_max) {
  std::vector<Waiter> first;
  const std::string queue = queue_of(ns, key);
  const std::string end = end_of_prefix(queue);
  keys.for_each(kIndexNamespace, {queue, end}, limits::kRedisWaitersSeen, [&](const KeyView& entry) {
    Reader in(entry.value);
    const Waiter waiter{in.u64(), in.u64()};
    if (is_holding(keys, waiter.holder)) first.push_back(waiter);
    return first.size() < count_max;
  });
  return first;
}

bool note_waiter(Call& call, Index at) {
  const Waiter& waiter = *call.context.waiter;
  const std::string key = held_key(waiter.holder, waiter.ticket);
  if (call.wait && is_waiting(call.keys.state(), waiter)) return false;
  release(call.keys, key);
  Held held{{}, std::string(call.context.application), static_cast<uint8_t>(call.context.database)};
  if (call.wait) {
    std::string value;
    Writer(value).u64(waiter.holder);
    Writer(value).u64(waiter.ticket);
    for (const std::string& queue : call.wait->keys) {
      held.indexed.push_back(queue_of(call.ns(), queue) + row_name(at.value) + value);
      put_own(call, kIndexNamespace, held.indexed.back(), value);
    }
  } else {
    hold_give_back(call, key, held);
  }
  const bool holds_elements = !call.wait && !(held.give_back.empty() && held.indexed.empty());
  if (call.wait || holds_elements) put_own(call, kHeldNamespace, key, serialized(held));
  return holds_elements;
}

void for_each_subscription(Call& call, ChannelKind kind, const std::string_view* name,
                           const SubscriptionVisitor& visit) {
  const Keys& keys = call.keys.state();
  const std::string prefix = subscriptions_of(call.context.application, kind, name);
  const std::string end = end_of_prefix(prefix);
  const size_t name_at = subscriptions_of(call.context.application, kind, nullptr).size();
  keys.for_each(kIndexNamespace, {prefix, end}, SIZE_MAX, [&](const KeyView& entry) {
    call.spend(limits::kRedisFindWork);
    Reader in(entry.key.substr(name_at));
    const std::string_view found = in.bytes(limits::kRedisChannelBytesMax);
    if (is_holding(keys, number_of(in.raw(kHolderBytes)))) visit(found, number_of(entry.value));
    return true;
  });
}

size_t remove_holder(std::string_view key, size_t count_max, Transaction& keys) {
  size_t steps = 0;
  while (steps < count_max) {
    const auto& held = keys.keys().space(kHeldNamespace).items;
    const auto first = held.lower_bound(key);
    if (first == held.end() || !first->key().starts_with(key)) {
      keys.remove(kHoldersNamespace, key);
      return steps + 1;
    }
    if (must_wait_to_return(first->key(), keys.keys())) break;
    steps += end_held(std::string(first->key()), true, keys) / limits::kRedisChangeWork;
  }
  return count_max;
}

}  // namespace redis

// WriteResult::number is how many tickets of `op.left` were processed. The node sends the others again.
WriteResult run(const RedisHolderOp& op, Transaction& keys) {
  using namespace redis;
  WriteResult result;
  uint64_t work = 0;
  for (const uint64_t ticket : op.delivered) end_held(held_key(op.holder, ticket), false, keys);
  for (; result.number < op.left.size() && work < limits::kRedisEntryWork; ++result.number) {
    const std::string key = held_key(op.holder, op.left[result.number]);
    if (must_wait_to_return(key, keys.keys())) break;
    work += end_held(key, true, keys);
  }
  const std::string holder = row_name(op.holder);
  const bool lives =
      is_holding(keys.keys(), op.holder) || (op.begins && !keys.keys().find(kHoldersNamespace, holder));
  if (lives)
    keys.put(kHoldersNamespace,
             {.key = holder, .expires_lease_ms = keys.expiry_after(limits::kRedisHolderMs)});
  keys.commit();
  if (!lives) return refused(Outcome::kNoSuchLease);
  Overlay changes(&keys.keys());
  for (const Subscription& subscription : op.subscriptions)
    subscribe(op.holder, subscription, keys.terms().version, changes);
  write_changes(changes, keys);
  if (keys.commit(kHeldNamespace, Share::kOrdinary)) result.outcome = Outcome::kQuotaExceeded;
  return result;
}

}  // namespace patronus
