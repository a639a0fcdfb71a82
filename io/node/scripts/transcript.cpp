#include "io/node/scripts/transcript.h"

#include <array>
#include <optional>
#include <utility>
#include <variant>

#include "core/base/archive.h"
#include "core/state/redis/run.h"

namespace patronus::scripts {
namespace {

redis::Context context_of(const Job& job, const JobUnit& unit) {
  return {.application = job.application,
          .who = std::nullopt,
          .protocol = unit.protocol,
          .now = job.now,
          .is_in_log = true,
          .database = unit.database,
          .open_space = job.open_space,
          .version = job.version};
}

// Only the leader knows where a cursor of SCAN stands. Without known keys, an attempt would cost an
// exception.
bool needs_leader(const redis::CommandInfo& command, const redis::Overlay& known) {
  return command.name == "scan" ||
         (known.changes() == 0 && (command.has(redis::kReads) || command.has(redis::kWrites)));
}

bool may_change_keys(const redis::CommandInfo& command) {
  return command.has(redis::kWrites) && command.name != "publish" && command.name != "spublish";
}

}  // namespace

Transcript::Transcript(const Job& job, const JobUnit& unit, redis::Overlay& known, Channel& channel)
    : channel_(channel), call_(known, context_of(job, unit), reply_) {}

std::string_view Transcript::call(redis::Words words, const redis::CommandInfo* command) {
  note(words);
  if ((command != nullptr && needs_leader(*command, call_.keys)) || !run_here(words)) {
    ask_leader();
    if (command != nullptr && may_change_keys(*command)) call_.keys.roll_back({});
  }
  return chain_reply();
}

std::string_view Transcript::ask(std::initializer_list<std::string_view> words) {
  note({words.begin(), words.size()});
  ask_leader();
  return chain_reply();
}

void Transcript::predict(std::initializer_list<std::string_view> words, std::string_view reply) {
  note({words.begin(), words.size()});
  hash_ = redis::with_reply(hash_, reply);
}

void Transcript::use_protocol(int protocol) {
  if (protocol == call_.out.protocol()) return;
  call(std::array<std::string_view, 2>{"@protocol", protocol == 3 ? "3" : "2"}, nullptr);
}

void Transcript::use_database(int64_t number) {
  if (number == database()) return;
  const std::string text = std::to_string(number);
  call(std::array<std::string_view, 2>{"select", text}, nullptr);
}

Done Transcript::finish(std::string&& reply) {
  if (reply.size() > room()) throw Stop{kTooLarge};
  return {std::move(untold_), hash_, std::move(reply)};
}

void Transcript::note(redis::Words words) {
  // Many words may be one large string of Lua, so they are measured before they are copied.
  size_t size = 0;
  for (const std::string_view word : words) size += word.size();
  if (size > room()) throw Stop{kTooLarge};
  const size_t start = untold_.size();
  redis::pack(untold_, words);
  if (untold_.size() - start > room()) throw Stop{kTooLarge};
  bytes_ += untold_.size() - start;
}

bool Transcript::run_here(redis::Words words) {
  reply_.clear();
  try {
    call_.execute(words);
    return true;
  } catch (const redis::NeedsState&) {
    return false;
  } catch (const redis::TooMuchWork&) {
    throw Stop{redis::too_much_work()};
  }
}

void Transcript::ask_leader() {
  channel_.say(serialized(FromProcess{Question{std::exchange(untold_, {})}}));
  const std::optional<std::string> bytes = channel_.hear();
  std::optional<ToProcess> message = bytes ? deserialized<ToProcess>(*bytes) : std::nullopt;
  Answer* answer = message ? std::get_if<Answer>(&message->body) : nullptr;
  is_cut_ = answer == nullptr;
  if (is_cut_) throw Stop{"ERR the leader doesn't answer, so nothing was done"};
  reply_ = std::move(answer->reply);
  if (reply_.starts_with('-') && std::string_view(reply_).substr(1).starts_with(redis::too_much_work()))
    throw Stop{redis::too_much_work()};
}

std::string_view Transcript::chain_reply() {
  hash_ = redis::with_reply(hash_, reply_);
  return reply_;
}

}  // namespace patronus::scripts
