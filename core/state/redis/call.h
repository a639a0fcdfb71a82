// What a command works with: its words, the keys of its database, and its reply. One Call runs all commands
// of a unit, and counts their work together.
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

// The databases that a caller could use when its long write began.
struct FixedRights {
  std::vector<std::string> readable;
  std::vector<std::string> writable;
};

struct Context {
  std::string_view application;
  std::optional<Principal> who;  // nullopt: the system
  int protocol = 2;
  Stamp now;
  uint64_t seed = 0;
  bool is_in_log = false;  // the commands are an entry, or will be one
  int64_t database = 0;
  bool may_wait = false;
  std::optional<Waiter> waiter = {};
  // A namespace that the caller is known to have all rights to. An overlay without a state can use no other.
  std::string_view open_space = {};
  protocol::Version version = kSince2;  // of the cluster
  Work work_max = limits::kRedisWorkMax;
  const FixedRights* fixed_rights = nullptr;  // instead of `who`
  bool notes_reads = false;                   // in Call::reads
  // A reply that is more work may be left to Call::rest, in steps of about this work. 0: it must be complete.
  Work step_work = 0;
};

// A collection that a command has opened. It changes its own copy, and saves it.
struct Object {
  std::string_view key;
  ValueType type = ValueType::kHash;
  bool exists = false;
  CollectionHead head = {};  // the id is 0 for a new one
  Collection elements = {};
  int64_t expires_lease_ms = 0;
  LeaseId lease{};
  // The fields of a hash with times up to this one have expired, and only wait for their removal. 0: none
  // has.
  int64_t ended_ms = 0;

  [[nodiscard]] size_t size() const {
    return elements.size() - (ended_ms == 0 ? 0 : elements.ended_by(ended_ms));
  }
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] bool has_ended(std::string_view payload) const;
};

// Ranks from `first` to before `end`.
struct Ranks {
  size_t first = 0;
  size_t end = 0;

  // Both ends belong to it, and negative ones count from the end.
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

  // Checks the words and the caller's rights, and runs the command. It throws TooMuchWork or NeedsState, and
  // has done nothing then.
  void execute(Words args);
  [[nodiscard]] uint64_t work() const { return work_; }
  // How many keys the commands have looked up with and without success.
  [[nodiscard]] uint32_t hits() const { return hits_; }
  [[nodiscard]] uint32_t misses() const { return misses_; }
  // True if any command had the flag kAdds, or has called count_as_adding().
  [[nodiscard]] bool adds() const { return adds_; }
  void count_as_adding() { adds_ = true; }

  // The words. Those that read a number fail if it is none.
  [[nodiscard]] std::string_view operator[](size_t at) const { return words_[at]; }
  [[nodiscard]] size_t count() const { return words_.size(); }
  [[nodiscard]] Words from(size_t at) const { return words_.subspan(at); }
  [[nodiscard]] std::string_view name() const { return command_->name; }
  // False in earlier clusters and for their entries, which follow Redis 7.0.
  [[nodiscard]] bool is_redis_74() const { return context.version >= protocol::kRedis74; }
  // False beyond the last word, and for an option that the command lacks in the cluster's version.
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
  // Of the selected database, for a command that reads or writes.
  [[nodiscard]] const std::string& ns() const { return ns_; }

  [[nodiscard]] Value find(std::string_view key) { return find(ns_, key); }
  [[nodiscard]] Value find(std::string_view ns, std::string_view key);
  // These fail if the key has another type.
  [[nodiscard]] Object open(std::string_view key, ValueType type) { return open(key, type, find(key)); }
  [[nodiscard]] Object open(std::string_view key, ValueType type, Value value) const;
  // Its size for clients: a stream also has the rows of its consumer groups.
  [[nodiscard]] size_t length(const Object& object) const;
  // When the key expires or its lease ends, in lease time; 0: never.
  [[nodiscard]] int64_t end_of(const KeyView& entry) const;

  // They fail if the key or value can't be stored.
  void put(const KeyView& content, Collection elements = {}) { put(ns_, content, std::move(elements)); }
  void put(std::string_view ns, const KeyView& content, Collection elements);
  bool erase(std::string_view key);
  // Stores the collection, and tells subscribers if there is an event. An empty one is deleted, unless it is
  // a stream.
  void save(Object& object, std::string_view event);
  // For the commands that end in STORE: replaces whatever the key has, and returns the size.
  void replace(Object& object, std::string_view event);
  void notify(char group, std::string_view event, std::string_view key) { notify(ns_, group, event, key); }
  void notify(std::string_view ns, char group, std::string_view event, std::string_view key);

  void spend(uint64_t work, size_t bytes = 0);
  // The command will change so many elements. If that is too much work, it ends at once.
  void expect_changes(size_t elements);
  // True if the end of the reply, which is about so much work, should be left to `rest`.
  [[nodiscard]] bool replies_in_steps(Work estimate) const {
    return context.step_work > 0 && estimate > context.step_work && estimate <= context.work_max;
  }
  // Replies that count their work.
  void text(std::string_view bytes);
  void text_or_null(const std::optional<std::string_view>& bytes) { bytes ? text(*bytes) : out.null(); }
  void number(size_t count) { out.number(static_cast<int64_t>(count)); }
  [[nodiscard]] size_t random_below(size_t bound);

  // For blocking commands. False if all elements are due to clients that have waited longer.
  [[nodiscard]] bool has_turn(const Object& object) { return has_turn(object.key, object.size()); }
  // The same if there is something for so many of the clients in this queue.
  [[nodiscard]] bool has_turn(std::string_view queue, size_t clients);
  // Like open(), but one that has waited already passes over keys of other types.
  [[nodiscard]] Object open_to_pop(std::string_view key, ValueType type);
  // There is nothing to pop.
  void wait_for(Words queues, int64_t timeout_ms);

  Overlay& keys;
  Context context;
  ReplyWriter out;
  std::optional<Wait> wait;
  std::optional<ScanPlace> scanned;
  ReplyStep rest;                // null if the reply is complete
  std::string give_back;         // packed: what undoes a blocking pop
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

// Fails if it is larger than a value may be.
void check_size(size_t bytes);

}  // namespace patronus::redis
