// A Call gives a command its arguments, the keys of its database, and a writer for its reply. A unit is a
// single command or a transaction. One Call runs all commands of a unit, and adds up their work, which is a
// deterministic measure of CPU time (core/base/work.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/random.h"
#include "core/raft/entry.h"
#include "core/state/redis/commands.h"
#include "core/state/redis/overlay.h"
#include "core/state/redis/reply_writer.h"
#include "core/state/redis/text.h"
#include "core/state/unit_result.h"

namespace patronus::redis {

// Ends the command with this error. What it has changed is undone.
[[noreturn]] void fail(std::string_view error);
// Thrown out of Call::execute() if the commands need more than Context::work_max.
struct TooMuchWork {};

inline constexpr std::string_view kWrongType =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr std::string_view kNoFloat = "ERR value is not a valid float";
inline constexpr std::string_view kNotPositive = "ERR value is out of range, must be positive";
inline constexpr std::string_view kNoSuchKey = "ERR no such key";

// The namespaces that a caller could read and write when its long write began.
struct FixedRights {
  std::vector<std::string> readable;
  std::vector<std::string> writable;
};

// Everything besides keys and arguments that the result of a command depends on.
struct Context {
  std::string_view application;
  std::optional<Principal> who;  // nullopt: the system
  int protocol = 2;
  Stamp now;
  uint64_t seed = 0;
  bool is_in_log = false;  // the commands run as a log entry, or will become one
  int64_t database = 0;
  bool may_wait = false;
  std::optional<Waiter> waiter = {};
  // A namespace that the caller may read and write, so its permission check is skipped. An overlay without a
  // state can use only this namespace.
  std::string_view open_space = {};
  protocol::Version version = kSince2;  // of the cluster
  Work work_max = limits::kRedisWorkMax;
  const FixedRights* fixed_rights = nullptr;  // if set, it replaces the permissions of `who`
  bool notes_reads = false;                   // record the keys that are read in Call::reads
  // A reply that needs more work than this may be written later, in steps of about this size (Call::rest). 0:
  // write it at once.
  Work step_work = 0;
};

// A collection that a command has opened. The command changes this private copy, and stores it with
// Call::save().
struct Object {
  std::string_view key;
  ValueType type = ValueType::kHash;
  bool exists = false;
  CollectionHead head = {};  // the id is 0 for a new collection
  Collection elements = {};
  int64_t expires_lease_ms = 0;
  LeaseId lease{};
  // Hash fields whose expiry time is at or before this time have expired, but are not removed yet. 0: there
  // are none.
  int64_t ended_ms = 0;

  [[nodiscard]] size_t size() const {
    return elements.size() - (ended_ms == 0 ? 0 : elements.ended_by(ended_ms));
  }
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] bool has_ended(std::string_view payload) const;
  // The tree whose ranks are the positions that clients see.
  [[nodiscard]] const Tree& ranked() const {
    return type == ValueType::kSortedSet ? elements.by_score : elements.rows;
  }
};

// A range [first, end) of positions in a collection.
struct Ranks {
  size_t first = 0;
  size_t end = 0;

  // Converts a Redis index range: `last` is inclusive, and negative indexes count from the end.
  [[nodiscard]] static Ranks between(int64_t first, int64_t last, size_t size);
  [[nodiscard]] size_t size() const { return end > first ? end - first : 0; }
};

// Where SCAN has stopped (scans.h).
struct ScanPlace {
  uint64_t cursor = 0;
  std::string after;
};

class Call;
// Writes the next part of a reply, and returns true if that was the last one. It has its own copy of the
// value, so later changes of the key don't affect it.
using ReplyStep = std::function<bool(Call& c)>;

class Call {
 public:
  // Replies are appended to `reply`.
  Call(Overlay& overlay, const Context& its_context, std::string& reply);

  // Checks the arguments and the caller's permissions, and runs the command. If it throws TooMuchWork or
  // NeedsState, it has changed nothing.
  void execute(Words args);
  [[nodiscard]] uint64_t work() const { return work_; }
  // How many keys the commands have looked up with and without success.
  [[nodiscard]] uint32_t hits() const { return hits_; }
  [[nodiscard]] uint32_t misses() const { return misses_; }
  // True if any command had the flag kAdds, or has called count_as_adding().
  [[nodiscard]] bool adds() const { return adds_; }
  void count_as_adding() { adds_ = true; }

  // The command's arguments; index 0 is its name. The methods that parse a number call fail() if it is
  // invalid.
  [[nodiscard]] std::string_view operator[](size_t at) const { return words_[at]; }
  [[nodiscard]] size_t count() const { return words_.size(); }
  [[nodiscard]] Words from(size_t at) const { return words_.subspan(at); }
  [[nodiscard]] std::string_view name() const { return command_->name; }
  // True if commands behave as in Redis 7.4. Earlier cluster versions and their log entries follow Redis 7.0.
  [[nodiscard]] bool is_redis_74() const { return context.version >= protocol::kRedis74; }
  // True if argument `at` is this option, in any case. False if there is no such argument, or if the command
  // lacks the option in the cluster's version.
  [[nodiscard]] bool is(size_t at, std::string_view word) const {
    return at < count() && is_word(words_[at], word) && command_->has_option(word, context.version);
  }
  [[nodiscard]] int64_t integer(size_t at, std::string_view error = kNoInteger) const;
  [[nodiscard]] size_t at_least(int64_t least, size_t at, std::string_view error) const;
  [[nodiscard]] double real(size_t at, std::string_view error = kNoFloat) const;
  [[nodiscard]] int64_t database(size_t at) const;

  // The namespace of a database. Fails unless the caller has the right.
  [[nodiscard]] std::string space(int64_t database, Action action) const;
  [[nodiscard]] bool permits(std::string_view ns, Action action) const;
  // The namespace of the selected database. It is set only for commands that read or write keys.
  [[nodiscard]] const std::string& ns() const { return ns_; }

  [[nodiscard]] Value find(std::string_view key) { return find(ns_, key); }
  [[nodiscard]] Value find(std::string_view ns, std::string_view key);
  // These fail if the key has another type.
  [[nodiscard]] Object open(std::string_view key, ValueType type) { return open(key, type, find(key)); }
  [[nodiscard]] Object open(std::string_view key, ValueType type, Value value) const;
  // The number of elements that clients see. It excludes the rows of a stream's consumer groups.
  [[nodiscard]] size_t length(const Object& object) const;
  // When the key expires or its lease ends, in lease time; 0: never.
  [[nodiscard]] int64_t end_of(const KeyView& entry) const;

  // They fail if the key or value can't be stored.
  void put(const KeyView& content, Collection elements = {}) { put(ns_, content, std::move(elements)); }
  void put(std::string_view ns, const KeyView& content, Collection elements);
  bool erase(std::string_view key);
  // Stores the collection, and publishes the keyspace event unless `event` is empty. An empty collection is
  // deleted, unless it is a stream.
  void save(Object& object, std::string_view event);
  // For the *STORE commands: replaces the key's value by the collection, and replies with its size.
  void replace(Object& object, std::string_view event);
  void notify(char group, std::string_view event, std::string_view key) { notify(ns_, group, event, key); }
  void notify(std::string_view ns, char group, std::string_view event, std::string_view key);

  // Counts work, plus the work of handling `bytes`. Throws TooMuchWork above Context::work_max.
  void spend(uint64_t work, size_t bytes = 0);
  // Announces that the command will change this many elements. Throws TooMuchWork early if that can't fit.
  void expect_changes(size_t elements);
  // True if the rest of the reply, whose work is about `estimate`, should be written in steps by `rest`.
  [[nodiscard]] bool replies_in_steps(Work estimate) const {
    return context.step_work > 0 && estimate > context.step_work && estimate <= context.work_max;
  }
  // Replies that count their work.
  void text(std::string_view bytes);
  void text_or_null(const std::optional<std::string_view>& bytes) { bytes ? text(*bytes) : out.null(); }
  void number(size_t count) { out.number(static_cast<int64_t>(count)); }
  [[nodiscard]] size_t random_below(size_t bound);

  // For blocking commands. False if the collection is empty, or all its elements are reserved for clients
  // that have waited longer.
  [[nodiscard]] bool has_turn(const Object& object) { return has_turn(object.key, object.size()); }
  // Like the overload above, for a named queue. `clients` is the number of waiting clients that can be
  // served.
  [[nodiscard]] bool has_turn(std::string_view queue, size_t clients);
  // Like open(), but a client that is already blocked treats a key of another type as empty instead of
  // failing.
  [[nodiscard]] Object open_to_pop(std::string_view key, ValueType type);
  // Call it if there is nothing to pop. It writes a null reply, and blocks the client on these queues if
  // blocking is allowed.
  void wait_for(Words queues, int64_t timeout_ms);

  Overlay& keys;
  Context context;
  ReplyWriter out;
  std::optional<Wait> wait;
  std::optional<ScanPlace> scanned;
  ReplyStep rest;                // null if the reply is complete
  std::string give_back;         // a packed command that undoes a blocking pop
  std::optional<Random> random;  // once a command has drawn a number
  std::vector<KeyRead> reads;    // Footprint::reads

 private:
  void run(Words args);
  // Object::ended_ms of this value.
  [[nodiscard]] int64_t ended_ms(const Value& value) const;
  void check_time_of_script(std::string_view ns, const Value& value) const;

  std::string& reply_;
  WorkMeter* meter_;  // null in a script's process
  Words words_;
  const CommandInfo* command_ = nullptr;
  std::string ns_;
  uint64_t work_ = 0;
  uint32_t hits_ = 0;
  uint32_t misses_ = 0;
  bool adds_ = false;
};

// These call fail() with Redis's errors for a value above `bytes_max`, and for a malformed subcommand.
[[noreturn]] void fail_too_large(size_t bytes_max);
[[noreturn]] void fail_subcommand(const Call& c, std::string_view command);

}  // namespace patronus::redis
