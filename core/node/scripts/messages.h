// What a leader and a process for scripts (io/node/scripts) say to each other. The leader sends a job. For
// each of its units in turn, the process asks any number of questions, each of which the leader answers, and
// then says that the unit is done.
//
// Jobs and answers bring copies of keys. The process runs the calls that need only those by itself, and tells
// of them with its next message. That is only a prediction: the leader runs every call again, and compares
// the replies. A write whose reply the script doesn't read can wait for the next question too.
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

// Of an encoded message, in either direction.
inline constexpr size_t kMessageBytesMax = 80 * limits::kMiB;
static_assert(kMessageBytesMax > limits::kStagedRequestBytesMax + limits::kMiB);
// Of the calls in one question whose replies the script hasn't read, and of each such reply.
inline constexpr size_t kUnreadCallsMax = 64;
inline constexpr size_t kUnreadReplyBytesMax = 4 * limits::kKiB;
// Redis users name the children of a key like this: "job:7:lock" is one of "job:7".
inline constexpr char kChildSeparator = ':';

struct KnownKey {
  std::string key;
  int64_t expires_lease_ms = 0;
  std::string dump = {};         // redis::dump_value(); empty: there is no such key
  bool is_head = false;          // the dump has the type, but not the content
  bool brings_children = false;  // all that it has are among the copies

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
  uint8_t protocol = 2;  // of the client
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
  std::string caller;  // the id of a token; scripts of different ones share nothing
  std::string application;
  Stamp now;
  // A prediction was wrong, so the process must not take for granted which scripts are loaded.
  bool forgets = false;
  std::string open_space = {};  // redis::Context::open_space, in which the keys are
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
  // One of those is an error or too large, or the calls were too much work at once. The leader has undone the
  // unit's calls, and the unit begins again.
  bool is_undone = false;
  bool takes_unread = true;  // false once the unit is too long to be undone in one turn

  void serialize(auto& ar) {
    ar(reply, kMessageBytesMax);
    ar(keys, limits::kRedisUnitsMax, 16);
    ar(unread, kUnreadCallsMax, 4, kUnreadReplyBytesMax);
    ar(is_undone);
    ar(takes_unread);
  }
};

// Which keys of the job's open space an answer should bring.
enum class Wanted : uint8_t {
  kNothing = 1,
  kKey,     // Question::key, if it is small
  kHeads,   // of that key and of those that follow it
  kValues,  // the same with their contents, where those are small
};

struct Question {
  static constexpr uint8_t kTag = 2;
  std::string calls;  // packed: those since the unit's last question
  Wanted wanted = Wanted::kNothing;
  std::string key = {};
  // The positions of those among the calls that the process has not run, and has assumed to succeed. They
  // ascend.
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
  bool is_void = false;       // it went beyond a limit: none of its calls counts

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
