// Commands of Redis clients as they are stored in the log. A unit is a command or a transaction, and runs
// atomically. README.md says how units run.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"
#include "core/raft/entry.h"

namespace patronus {
namespace redis {

// A command: its name, then its arguments.
using Words = std::span<const std::string_view>;

// Appends a command to `packed`: the number of arguments, then the size and bytes of each.
template <typename All = std::initializer_list<std::string_view>>
void pack(std::string& packed, const All& args) {
  Writer out(packed);
  out.varint(args.size());
  for (const std::string_view word : args) {
    out.varint(word.size());
    out.raw(word);
  }
}

// Reads packed commands, and stops at a malformed one. The arguments point into `packed`.
class Unpacker {
 public:
  explicit Unpacker(std::string_view packed) : in_(packed) {}

  // The next command; empty at the end. It is valid until the next call.
  Words next() {
    if (in_.remaining() == 0) return {};
    const uint64_t count = in_.varint();
    if (count > few_.size()) return read_many(count);
    for (size_t i = 0; i < count; ++i) few_[i] = word();
    return in_.ok() ? Words(few_.data(), count) : Words();
  }
  // How many bytes are left.
  [[nodiscard]] size_t remaining() const { return in_.remaining(); }

 private:
  std::string_view word() { return in_.raw(in_.varint()); }
  Words read_many(uint64_t count) {
    many_.clear();
    if (count > in_.remaining()) in_.fail();  // each word takes a byte at least
    while (many_.size() < count && in_.ok()) many_.push_back(word());
    return in_.ok() ? Words(many_) : Words();
  }

  Reader in_;
  std::array<std::string_view, 8> few_;  // most commands need no allocation
  std::vector<std::string_view> many_;
};

struct Watched {
  uint8_t database = 0;
  std::string key;
  Index revision;  // the key's mod_revision; 0: it didn't exist

  void serialize(auto& ar) {
    ar(database);
    ar(key, limits::kWideKeyBytesMax);
    ar(revision);
  }
  friend bool operator==(const Watched&, const Watched&) = default;
};

// Identifies a client that blocks if there is nothing to pop: its node's process, and a number from that
// process (holdings.h).
struct Waiter {
  uint64_t holder = 0;
  uint64_t ticket = 0;
  bool overtakes = false;  // it may skip the queue, since earlier waiters didn't pop in time

  void serialize(auto& ar) {
    ar(holder);
    ar(ticket);
    ar(overtakes);
  }
  friend bool operator==(const Waiter&, const Waiter&) = default;
};

// The outcome of running a unit's scripts on the leader. apply() repeats the scripts' commands, which take
// effect only if they give the same replies.
struct ScriptRun {
  Stamp now;
  uint64_t seed = 0;
  uint64_t replies_hash = 0;
  Blob reply;            // for the client
  uint32_t took_us = 0;  // on the leader, for the list of slow commands; 0: less than a millisecond

  void serialize(auto& ar) {
    ar(now);
    ar(seed);
    ar(replies_hash);
    ar(reply, limits::kRedisCommandBytesMax);
    ar.added(protocol::kActivity, took_us);
  }
  friend bool operator==(const ScriptRun&, const ScriptRun&) = default;
};

// A command or a transaction, which is applied completely or not at all.
struct Unit {
  uint8_t database = 0;
  Blob commands = {};  // packed; with `ran`, those that its scripts have called
  bool is_transaction = false;
  std::vector<Watched> watched = {};
  std::optional<Waiter> waiter = {};
  std::optional<ScriptRun> ran = {};

  // An upper bound of the encoded size.
  [[nodiscard]] size_t bytes() const {
    size_t all = 64 + commands.size() + (ran ? ran->reply.size() : 0);
    for (const Watched& watch : watched) all += 16 + watch.key.size();
    return all;
  }
  void serialize(auto& ar) {
    ar(database);
    ar.check(database < limits::kRedisDatabases);
    ar(commands, limits::kRedisCommandBytesMax);
    ar(is_transaction);
    ar(watched, limits::kRedisWatchedMax, 13);
    ar(waiter);
    ar(ran);
  }
  friend bool operator==(const Unit&, const Unit&) = default;
};

enum class ChannelKind : uint8_t { kChannel = 1, kPattern = 2, kShard = 3 };

struct Subscription {
  std::string application;
  ChannelKind kind = ChannelKind::kChannel;
  std::string name;
  uint32_t clients = 0;  // subscribers on this node; 0 ends the subscription

  void serialize(auto& ar) {
    ar(application, limits::kNamespaceBytesMax);
    ar(kind, ChannelKind::kShard);
    ar(name, limits::kRedisChannelBytesMax);
    ar(clients);
  }
  friend bool operator==(const Subscription&, const Subscription&) = default;
};

}  // namespace redis

// The units of one client, in order. Applying stops before a unit whose scripts saw outdated data, or at the
// entry's work limit. The client's node then sends the remaining units again.
struct RedisOp {
  static constexpr uint8_t kTag = 13;
  std::string application;  // the namespace of its database 0
  // The leader doesn't append this, but runs the scripts and appends what they did (core/node/scripts).
  bool has_scripts = false;
  uint8_t protocol = 2;  // of the replies
  std::vector<redis::Unit> units = {};
  uint64_t request_hash = 0;  // of the encoded command that had the scripts
  // Applying stops before a unit that would take the entry's work above this limit. So a leader knows an
  // entry's cost when it admits it. 0: each unit may use limits::kRedisWorkMax.
  uint32_t allowance = 0;
  // If it isn't 0, the only unit's commands and script reply are not in this entry. Earlier entries have
  // staged them under this id (core/state/long_writes).
  uint64_t staged = 0;
  uint32_t staged_reply_bytes = 0;
  uint64_t dropped = 0;  // a staged request that is needed no more, since its scripts have run

  void serialize_head(auto& ar) {
    ar(application, limits::kNamespaceBytesMax);
    ar(has_scripts);
  }
  void serialize(auto& ar) {
    serialize_head(ar);
    ar(protocol);
    ar.check(protocol == 2 || protocol == 3);
    ar(units, limits::kRedisUnitsMax, 12);
    ar(request_hash);
    ar.added(protocol::kWorkAllowances, allowance);
    if (ar.has(protocol::kWorkAllowances)) ar.check(allowance < limits::kRedisWorkMax);
    ar.added(protocol::kLongWrites, staged);
    ar.added(protocol::kLongWrites, staged_reply_bytes);
    ar.added(protocol::kLongWrites, dropped);
    if (staged != 0) ar.check(units.size() == 1 && !units.front().waiter);
    ar.needs(protocol::kCollections);
  }
  friend bool operator==(const RedisOp&, const RedisOp&) = default;
};

// A node renews the records that it holds for its clients (holdings.h), and updates them.
struct RedisHolderOp {
  static constexpr uint8_t kTag = 14;
  uint64_t holder = 0;
  bool begins = false;  // creates the holder; if false, an expired holder gives kNoSuchLease
  std::vector<redis::Subscription> subscriptions = {};
  // Tickets of clients that no longer wait. Elements that were popped for the clients in `left` are put back.
  std::vector<uint64_t> delivered = {};
  std::vector<uint64_t> left = {};

  void serialize(auto& ar) {
    ar(holder);
    ar(begins);
    ar(subscriptions, limits::kRedisUnitsMax, 13);
    ar(delivered, limits::kRedisUnitsMax, 8);
    ar(left, limits::kRedisUnitsMax, 8);
    ar.needs(protocol::kCollections);
  }
  friend bool operator==(const RedisHolderOp&, const RedisHolderOp&) = default;
};

}  // namespace patronus
