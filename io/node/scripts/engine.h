// Runs the Lua jobs that a leader sends (core/node/scripts/messages.h). A job is a batch of units from one
// caller, and a unit is one EVAL or SCRIPT LOAD, or a MULTI transaction that contains such commands. The
// engine uses no socket or file, and no clock unless a script calls os.clock().
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/node/scripts/messages.h"
#include "core/state/redis/commands.h"
#include "io/node/scripts/channel.h"

namespace patronus::scripts {

class Interpreter;
class KnownKeys;
class Transcript;

class Engine {
 public:
  explicit Engine(Channel& channel);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // Runs jobs until the channel ends, or brings a message that is malformed or out of turn.
  void serve();

 private:
  struct Caller {
    std::string id;
    std::unique_ptr<Interpreter> interpreter;
  };
  // The unit that is running, and its reply so far.
  struct Task {
    const Job& job;
    const JobUnit& unit;
    Transcript& calls;
    std::string reply = {};

    void refuse(std::string_view error);
  };

  // False if the channel has ended.
  [[nodiscard]] bool run(const Job& job);
  // nullopt if the channel has ended.
  [[nodiscard]] std::optional<Done> run_unit(const Job& job, const JobUnit& unit, KnownKeys& known);
  void run_commands(Task& task);
  void evaluate(Task& task, redis::Words args, std::string_view command);
  void load(Task& task, std::string_view text);
  // These return false after they have written an error.
  [[nodiscard]] bool compile(Task& task, const std::string& digest, std::string_view text);
  [[nodiscard]] bool prepare_by_text(Task& task, const std::string& digest, std::string_view text);
  [[nodiscard]] bool prepare_by_digest(Task& task, const std::string& digest);
  // These ask whether the leader has the script, or make it store the script. They return the RESP reply.
  std::string_view exists(Task& task, const std::string& digest);
  std::string_view keep(Task& task, const std::string& digest, std::string_view text);
  void note_loaded(const Task& task, const std::string& digest);

  Interpreter& interpreter(const Job& job);
  void drop_old_interpreters();

  Channel& channel_;
  std::list<Caller> callers_;     // the most recently used first
  std::set<std::string> loaded_;  // digests that were seen to exist, with their applications and callers

  int64_t defers_from_ms_ = 0;  // no call is deferred before this lease time
};

}  // namespace patronus::scripts
