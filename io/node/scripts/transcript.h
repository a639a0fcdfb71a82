// The calls of one unit. Those that need only known keys run here; the leader is asked for the others.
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

// Thrown if a unit can't go on. None of its calls counts.
struct Stop {
  std::string_view error;
};

class Transcript {
 public:
  // With `defers`, writes whose replies aren't read may wait for the next question.
  Transcript(const Job& job, const JobUnit& unit, KnownKeys& known, Channel& channel, bool defers);

  // These return the reply, which is valid until the next call, or throw Stop.
  // For a call that `is_unread`, it may only say that the call has succeeded.
  std::string_view call(redis::Words args, const redis::CommandInfo* command, bool is_unread = false);
  std::string_view ask(std::initializer_list<std::string_view> args);
  // A call whose reply is taken for granted.
  void predict(std::initializer_list<std::string_view> args, std::string_view reply);

  // They make a call if the value differs.
  void use_protocol(int protocol);
  void use_database(int64_t database);
  [[nodiscard]] int64_t database() const { return call_.context.database; }

  [[nodiscard]] protocol::Version version() const { return job_.version; }  // of the cluster

  // The leader has gone, or has sent something else than an answer.
  [[nodiscard]] bool is_cut() const { return is_cut_; }
  // A deferred call has not succeeded. The unit must run again, without deferring any.
  [[nodiscard]] bool is_undone() const { return is_undone_; }
  [[nodiscard]] Done finish(std::string&& reply);

 private:
  void note(redis::Words args);
  [[nodiscard]] bool run_here(redis::Words args);
  void run_at_leader(redis::Words args, const redis::CommandInfo& command);
  // The leader runs the calls of one message in one turn, so it must get them in time.
  void tell_if_due();
  // Sends the calls that the leader doesn't have yet.
  [[nodiscard]] Answer ask_leader(const Question& request);
  void ask_leader();
  void chain(std::string_view reply);
  // Chains the replies that have waited for these.
  void settle(const std::vector<std::string>& unread);

  const Job& job_;
  KnownKeys& known_;
  Channel& channel_;
  std::string reply_;
  redis::Call call_;
  std::string untold_;  // packed
  uint32_t untold_calls_ = 0;
  std::vector<uint32_t> unread_;  // Question::unread
  // The replies from the first deferred call on, which the hash lacks so far; nullopt for each deferred one.
  std::vector<std::optional<std::string>> unsettled_;
  bool defers_;
  bool is_undone_ = false;
  uint64_t told_work_ = 0;  // of call_
  size_t bytes_ = 0;
  uint64_t hash_ = 0;
  bool is_cut_ = false;
};

}  // namespace patronus::scripts
