// Plays the leader for a process for scripts: it repeats the calls on keys of its own, and compares the
// replies.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/node/scripts/key_copies.h"
#include "core/node/scripts/messages.h"
#include "core/state/redis/run.h"
#include "core/state/redis/scans.h"
#include "sim/world/script_process.h"

namespace patronus::scripts {

using Command = std::vector<std::string_view>;

class ScriptLeader {
 public:
  // Returns the reply of each unit.
  std::vector<std::string> run_job(std::vector<JobUnit> units) {
    Job job{caller,      application, {lease_ms, 2'000}, std::exchange(forgets, false),
            application, {},          std::move(units)};
    job.version = version;
    std::set<std::string_view> named;
    for (const JobUnit& unit : job.units) {
      if (copies_declared) copy_declared_keys(keys_, unit, named, job);
    }
    for (const std::string& key : known) {
      const redis::Value value = keys_.find(application, key);
      job.keys.push_back(
          {key, value ? value.item.expires_lease_ms() : 0, value ? redis::dump_value(value) : ""});
    }
    questions = heads = values = 0;
    most_work = 0;
    tell(ToProcess{job});
    std::vector<std::string> replies;
    replies.reserve(job.units.size());
    for (const JobUnit& unit : job.units) replies.push_back(follow(job, unit));
    return replies;
  }
  JobUnit unit(const std::vector<Command>& commands) const {
    std::string packed;
    for (const Command& command : commands) redis::pack(packed, command);
    return {protocol, 0, commands.size() > 1, Blob(std::move(packed))};
  }
  std::string run(const Command& command) { return run_job({unit({command})}).at(0); }
  std::string transaction(const std::vector<Command>& commands) { return run_job({unit(commands)}).at(0); }
  std::string eval(std::string_view script) { return run({"EVAL", script, "0"}); }

  std::string caller = "token";
  std::string application = "app";
  protocol::Version version = protocol::kNewest;
  uint8_t protocol = 2;
  bool forgets = false;
  bool copies_declared = false;
  int64_t lease_ms = 1'000;
  std::vector<std::string> known;  // keys that go with a job
  size_t questions = 0;            // of the last job
  size_t heads = 0;                // that its answers have brought
  size_t values = 0;
  uint64_t most_work = 0;  // of the calls in one of its messages
  bool was_void = false;
  size_t restarts = 0;  // of all units

 private:
  void tell(const ToProcess& message) {
    for (const std::string& said : process_.tell(serialized(message)))
      said_.push_back(deserialized<FromProcess>(said).value());
  }
  std::string follow(const Job& job, const JobUnit& unit) {
    const redis::Overlay::Mark mark = keys_.mark();
    std::string reply;
    uint64_t hash = 0;
    redis::Call call(keys_, {application, std::nullopt, unit.protocol, job.now, 0, true}, reply);
    const auto repeat = [&](std::string_view packed, const Question& request = {}) {
      Answer answer;
      size_t position = 0;
      const uint64_t work_before = call.work();
      redis::Unpacker calls(packed);
      for (redis::Words args = calls.next(); !args.empty(); args = calls.next()) {
        std::string placed;
        size_t looks = 0;
        redis::pack_with_place(placed, args, cursors_, application, state_, history_, looks);
        reply.clear();
        call.execute(redis::Unpacker(placed).next());
        if (call.scanned) cursors_.remember(*std::exchange(call.scanned, std::nullopt));
        hash = redis::with_reply(hash, reply);
        if (!copy_unread_reply(request, position++, reply, answer)) answer.is_undone = true;
      }
      most_work = std::max(most_work, call.work() - work_before);
      return answer;
    };
    while (true) {
      const FromProcess message = said_.at(0);
      said_.erase(said_.begin());
      if (const auto* request = std::get_if<Question>(&message.body)) {
        ++questions;
        Answer answer = repeat(request->calls, *request);
        if (answer.is_undone) {
          ++restarts;
          keys_.roll_back(mark);
          tell(ToProcess{std::move(answer)});
          return follow(job, unit);
        }
        answer.reply = reply;
        answer.keys = copy_wanted_keys(keys_, application, *request);
        for (const KnownKey& key : answer.keys) ++(key.is_head ? heads : values);
        tell(ToProcess{std::move(answer)});
        continue;
      }
      const Done& done = std::get<Done>(message.body);
      repeat(done.calls);
      was_void = done.is_void;
      const bool is_wrong = !was_void && hash != done.replies_hash;
      if (was_void || is_wrong) keys_.roll_back(mark);
      return is_wrong ? "mispredicted" : done.reply;
    }
  }

  Keys state_;
  ChangeLog history_;
  redis::ScanCursors cursors_;
  redis::Overlay keys_{&state_};
  sim::ScriptProcess process_;
  std::vector<FromProcess> said_;
};

inline std::string bulk(std::string_view text) {
  return "$" + std::to_string(text.size()) + "\r\n" + std::string(text) + "\r\n";
}

// Pairs of a script and its reply.
using ScriptCases = std::initializer_list<std::pair<std::string_view, std::string>>;

inline void expect_replies(ScriptLeader& leader, ScriptCases cases) {
  for (const auto& [script, reply] : cases) EXPECT_EQ(leader.eval(script), reply) << script;
}

// Here the second is a part of the error.
inline void expect_errors(ScriptLeader& leader, ScriptCases cases) {
  for (const auto& [script, part] : cases) {
    const std::string reply = leader.eval(script);
    EXPECT_TRUE(reply.starts_with('-') && reply.contains(part)) << script << " gave " << reply;
  }
}

}  // namespace patronus::scripts
