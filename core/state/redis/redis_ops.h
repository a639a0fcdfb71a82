// Commands of Redis clients as they are in the log. README.md says how they run.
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

// Appends a command to packed ones: the number of its words, then the size and the bytes of each.
template <typename All = std::initializer_list<std::string_view>>
void pack(std::string& packed, const All& args) {
  Writer out(packed);
  out.varint(args.size());
  for (const std::string_view word : args) {
    out.varint(word.size());
    out.raw(word);
  }
}

// Reads packed commands, up to the first that is malformed. The words point into the bytes.
class Unpacker {
 public:
  explicit Unpacker(std::string_view packed) : in_(packed) {}

  // Empty at the end. Valid until the next call.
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

// A client that waits if there is nothing to pop (holdings.h).
struct Waiter {
  uint64_t holder = 0;
  uint64_t ticket = 0;
  bool overtakes = false;  // those before it have not taken the element in time

  void serialize(auto& ar) {
    ar(holder);
    ar(ticket);
    ar(overtakes);
  }
  friend bool operator==(const Waiter&, const Waiter&) = default;
};

// What the leader has found when it ran scripts. The commands take effect if they get the same replies again.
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

// What is done completely or not at all: a command, or a transaction.
struct Unit {
  uint8_t database = 0;
  Blob commands = {};  // packed; with `ran`, those that its scripts have called
  bool is_transaction = false;
  std::vector<Watched> watched = {};
  std::optional<Waiter> waiter = {};
  std::optional<ScriptRun> ran = {};

  // An upper bound of its encoding.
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
  uint32_t clients = 0;  // of this node

  void serialize(auto& ar) {
    ar(application, limits::kNamespaceBytesMax);
    ar(kind, ChannelKind::kShard);
    ar(name, limits::kRedisChannelBytesMax);
    ar(clients);
  }
  friend bool operator==(const Subscription&, const Subscription&) = default;
};

}  // namespace redis

// Units of one client, in order. The entry stops before one whose scripts saw something else, or once it has
// done enough work; the client's node then sends the rest again.
struct RedisOp {
  static constexpr uint8_t kTag = 13;
  std::string application;  // the namespace of its database 0
  // The leader doesn't append this, but runs the scripts and appends what they did (core/node/scripts).
  bool has_scripts = false;
  uint8_t protocol = 2;  // of the replies
  std::vector<redis::Unit> units = {};
  uint64_t request_hash = 0;  // of the encoded command that had the scripts
  // The entry stops before a unit with which it would do more work than this. So a leader knows what it
  // admits. 0: any unit may do as much as limits::kRedisWorkMax.
  uint32_t allowance = 0;
  // If it isn't 0, the only unit lacks its commands and its script's reply. They are the bytes of the staged
  // request with this id (core/state/long_writes).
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

// A node renews what it holds for its clients (holdings.h), and changes it.
struct RedisHolderOp {
  static constexpr uint8_t kTag = 14;
  uint64_t holder = 0;
  bool begins = false;  // otherwise the result is kNoSuchLease if the holder has ended
  std::vector<redis::Subscription> subscriptions = {};
  // Tickets of clients that wait no more. What was popped for those that have left returns.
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
