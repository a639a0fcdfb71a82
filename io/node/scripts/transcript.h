// Records and runs the Redis calls of one unit (a script or a MULTI transaction). A call that needs only
// cached keys runs locally; other calls go to the leader. A write whose reply the script doesn't read may be
// deferred: it is assumed to succeed, and is sent with the next request to the leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/protocol.h"
#include "core/node/scripts/limits.h"
#include "core/node/scripts/messages.h"
#include "core/state/redis/call.h"
#include "io/node/scripts/channel.h"
#include "io/node/scripts/known_keys.h"

namespace patronus::scripts {

// Thrown to abort a unit. None of its calls takes effect.
struct Stop {
  std::string_view error;
};

class Transcript {
 public:
  // With `defers`, writes whose replies the script doesn't read may be deferred.
  Transcript(const Job& job, const JobUnit& unit, KnownKeys& known, Channel& channel, bool defers);

  // These return the RESP reply, which is valid until the next call, or throw Stop. If `is_unread` is set,
  // the reply may be a placeholder for success. ask() always goes to the leader.
  std::string_view call(redis::Words args, const redis::CommandInfo* command, bool is_unread = false);
  std::string_view ask(std::initializer_list<std::string_view> args);
  // Records a call and assumes that it has this reply.
  void predict(std::initializer_list<std::string_view> args, std::string_view reply);

  // These record a call that changes the RESP version or the database, if it differs.
  void use_protocol(int protocol);
  void use_database(int64_t database);
  [[nodiscard]] int64_t database() const { return call_.context.database; }

  [[nodiscard]] protocol::Version version() const { return job_.version; }  // of the cluster

  // True if the leader has disconnected or has sent an unexpected message.
  [[nodiscard]] bool is_cut() const { return is_cut_; }
  // True if a deferred call has failed. The unit must then run again without deferring calls.
  [[nodiscard]] bool is_undone() const { return is_undone_; }
  [[nodiscard]] Done finish(std::string&& reply);

 private:
  void note(redis::Words args);
  [[nodiscard]] bool run_here(redis::Words args);
  void run_at_leader(redis::Words args, const redis::CommandInfo& command);
  // Sends the recorded calls if they have grown large, since the leader must run one message's calls within
  // one turn of its event loop.
  void flush_if_due();
  // Sends the calls that the leader doesn't have yet.
  [[nodiscard]] Answer ask_leader(const Question& request);
  void ask_leader();
  // Adds a reply to the running hash of all replies.
  void chain(std::string_view reply);
  // Adds the replies in unsettled_ to the hash, now that the deferred calls' replies have arrived in
  // `unread`.
  void settle(const std::vector<std::string>& unread);

  const Job& job_;
  KnownKeys& known_;
  Channel& channel_;
  std::string reply_;
  redis::Call call_;
  std::string unsent_;  // packed calls that the leader doesn't have yet
  uint32_t unsent_calls_ = 0;
  std::vector<uint32_t> unread_;  // Question::unread
  // The replies from the first deferred call on, which the hash lacks so far; nullopt for each deferred one.
  std::vector<std::optional<std::string>> unsettled_;
  bool defers_;
  bool is_undone_ = false;
  uint64_t sent_work_ = 0;  // call_.work() at the last request to the leader
  size_t bytes_ = 0;
  uint64_t hash_ = 0;
  bool is_cut_ = false;
};

}  // namespace patronus::scripts
