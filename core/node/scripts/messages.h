// The messages between a leader and a script process (io/node/scripts). A unit is one script or transaction,
// and a job is a batch of units. A call is a Redis command that a script runs. The leader sends a Job. For
// each unit in turn, the process sends any number of Questions with calls, gets an Answer to each, and then
// sends Done.
//
// Jobs and answers carry copies of keys. The process runs calls that need only these keys locally, and
// reports them in its next message. That is only a prediction: the leader runs every call again, and compares
// the replies. A write whose reply the script doesn't read (an unread call) is also deferred to the next
// question.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/raft/entry.h"

namespace patronus::scripts {

// The largest encoded message, in either direction.
inline constexpr size_t kMessageBytesMax = 80 * limits::kMiB;
static_assert(kMessageBytesMax > limits::kStagedRequestBytesMax + limits::kMiB);
// The most unread calls in one question, and the largest reply to such a call.
inline constexpr size_t kUnreadCallsMax = 64;
inline constexpr size_t kUnreadReplyBytesMax = 4 * limits::kKiB;
// Redis users name the children of a key like this: "job:7:lock" is one of "job:7".
inline constexpr char kChildSeparator = ':';

struct KnownKey {
  std::string key;
  int64_t expires_lease_ms = 0;
  std::string dump = {};         // redis::dump_value(); empty: there is no such key
  bool is_head = false;          // the dump has the type, but not the content
  bool brings_children = false;  // all of the key's children are among the copies

  void serialize(auto& ar) {
    ar(key, limits::kWideKeyBytesMax);
    ar(expires_lease_ms);
    ar(dump, kMessageBytesMax);
    ar(is_head);
    ar(brings_children);
  }
};

// A script, SCRIPT LOAD, or a transaction that has such commands among others.
struct JobUnit {
  uint8_t protocol = 2;  // the client's RESP version
  uint8_t database = 0;
  bool is_transaction = false;
  Blob commands;  // packed

  void serialize(auto& ar) {
    ar(protocol);
    ar(database);
    ar(is_transaction);
    ar(commands, limits::kRedisRequestBytesMax);
  }
};

struct Job {
  static constexpr uint8_t kTag = 0;
  std::string caller;  // the id of a token; scripts of different callers share nothing
  std::string application;
  Stamp now;
  // A prediction was wrong, so the process must forget which scripts it believes to be loaded.
  bool forgets = false;
  std::string open_space = {};  // the namespace of `keys` (redis::Context::open_space)
  std::vector<KnownKey> keys = {};
  std::vector<JobUnit> units = {};
  protocol::Version version = protocol::kPrevious;  // of the cluster

  void serialize(auto& ar) {
    ar(caller, limits::kAccountIdBytesMax);
    ar(application, limits::kNamespaceBytesMax);
    ar(now);
    ar(forgets);
    ar(open_space, limits::kNamespaceBytesMax);
    ar(keys, limits::kRedisUnitsMax, 16);
    ar(units, limits::kScriptsAtOnceMax, 7);
    ar(version);
  }
};

// The reply to the last call of a question.
struct Answer {
  static constexpr uint8_t kTag = 1;
  std::string reply;
  std::vector<KnownKey> keys = {};       // as they are after that call, in ascending order
  std::vector<std::string> unread = {};  // the replies of Question::unread
  // The leader has undone the unit's calls, and the process must run the unit again: an unread reply was an
  // error or too large, or the calls were too much work at once.
  bool is_undone = false;
  // False once the unit is too long to undo in one turn. The process must then send no more unread calls.
  bool takes_unread = true;

  void serialize(auto& ar) {
    ar(reply, kMessageBytesMax);
    ar(keys, limits::kRedisUnitsMax, 16);
    ar(unread, kUnreadCallsMax, 4, kUnreadReplyBytesMax);
    ar(is_undone);
    ar(takes_unread);
  }
};

// Which keys of Job::open_space the answer should carry.
enum class Wanted : uint8_t {
  kNothing = 1,
  kKey,     // Question::key, if it is small
  kHeads,   // type and expiry of Question::key and of the keys that follow it
  kValues,  // like kHeads, plus the values that are small
};

struct Question {
  static constexpr uint8_t kTag = 2;
  std::string calls;  // packed: those since the unit's last question
  Wanted wanted = Wanted::kNothing;
  std::string key = {};
  // The positions in `calls` of the unread calls, in ascending order. The process has not run them, and
  // assumes that they succeed.
  std::vector<uint32_t> unread = {};

  void serialize(auto& ar) {
    ar(calls, kMessageBytesMax);
    ar(wanted, Wanted::kValues);
    ar(key, limits::kWideKeyBytesMax);
    ar(unread, kUnreadCallsMax, 4);
  }
};

struct Done {
  static constexpr uint8_t kTag = 3;
  std::string calls;          // packed: those since the unit's last question
  uint64_t replies_hash = 0;  // redis::with_reply() of all its calls
  std::string reply;          // for the client
  bool is_void = false;       // the script exceeded a limit, so none of its calls takes effect

  void serialize(auto& ar) {
    ar(calls, kMessageBytesMax);
    ar(replies_hash);
    ar(reply, kMessageBytesMax);
    ar(is_void);
  }
};

template <typename... Kinds>
struct OneOf {
  std::variant<Kinds...> body;

  void serialize(auto& ar) { ar(body); }
};
using ToProcess = OneOf<Job, Answer>;
using FromProcess = OneOf<Question, Done>;

}  // namespace patronus::scripts
