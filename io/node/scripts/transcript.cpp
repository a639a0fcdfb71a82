#include "io/node/scripts/transcript.h"

#include <array>
#include <optional>
#include <utility>
#include <variant>

#include "core/base/archive.h"
#include "core/base/work.h"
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

}  // namespace

Transcript::Transcript(const Job& job, const JobUnit& unit, KnownKeys& known, Channel& channel, bool defers)
    : job_(job),
      known_(known),
      channel_(channel),
      call_(known.overlay(), context_of(job, unit), reply_),
      defers_(defers) {}

std::string_view Transcript::call(redis::Words args, const redis::CommandInfo* command, bool is_unread) {
  note(args);
  if ((command == nullptr || known_.may_predict(args, *command)) && run_here(args)) {
    known_.tidy(args);
    flush_if_due();
  } else if (command != nullptr && is_unread && defers_ && unread_.size() < kUnreadCallsMax) {
    unread_.push_back(unsent_calls_ - 1);
    unsettled_.emplace_back();
    known_.forget_changed(args, *command);
    flush_if_due();
    return "+OK\r\n";
  } else if (command != nullptr) {
    run_at_leader(args, *command);
  } else {
    ask_leader();
  }
  chain(reply_);
  return reply_;
}

std::string_view Transcript::ask(std::initializer_list<std::string_view> args) {
  note({args.begin(), args.size()});
  ask_leader();
  chain(reply_);
  return reply_;
}

void Transcript::predict(std::initializer_list<std::string_view> args, std::string_view reply) {
  note({args.begin(), args.size()});
  chain(reply);
  flush_if_due();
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
  if (!unread_.empty()) ask_leader();
  if (reply.size() > limits::kRedisRequestBytesMax) throw Stop{kTooLarge};
  return {std::move(unsent_), hash_, std::move(reply)};
}

void Transcript::note(redis::Words args) {
  // Check the size before copying: many arguments may refer to the same large Lua string.
  const size_t left = limits::kRedisRequestBytesMax - bytes_;
  size_t size = 0;
  for (const std::string_view word : args) size += word.size();
  if (size > left) throw Stop{kTooLarge};
  const size_t start = unsent_.size();
  redis::pack(unsent_, args);
  if (unsent_.size() - start > left) throw Stop{kTooLarge};
  bytes_ += unsent_.size() - start;
  ++unsent_calls_;
}

bool Transcript::run_here(redis::Words args) {
  reply_.clear();
  // The leader counts the work of all calls together.
  call_.context.work_max = call_.work() + limits::kRedisWorkMax;
  try {
    call_.execute(args);
    return true;
  } catch (const redis::NeedsState&) {
    return false;
  } catch (const redis::TooMuchWork&) {
    throw Stop{redis::too_much_work()};
  }
}

void Transcript::run_at_leader(redis::Words args, const redis::CommandInfo& command) {
  const bool is_open = redis_database(job_.application, database()) == job_.open_space;
  Question request;
  if (is_open) known_.want(args, command, request);
  Answer answer = ask_leader(request);
  known_.forget_changed(args, command);
  if (is_open) known_.learn(command, request, answer);
  reply_ = std::move(answer.reply);
}

void Transcript::flush_if_due() {
  if (unsent_.size() >= limits::kScriptUntoldBytes || call_.work() - sent_work_ >= TurnBudget::of_turn())
    ask_leader();
}

void Transcript::ask_leader() { reply_ = ask_leader({}).reply; }

Answer Transcript::ask_leader(const Question& request) {
  sent_work_ = call_.work();
  unsent_calls_ = 0;
  const size_t unread = unread_.size();
  channel_.say(serialized(FromProcess{
      Question{std::exchange(unsent_, {}), request.wanted, request.key, std::exchange(unread_, {})}}));
  const std::optional<std::string> bytes = channel_.hear();
  std::optional<ToProcess> message = bytes ? deserialized<ToProcess>(*bytes) : std::nullopt;
  Answer* answer = message ? std::get_if<Answer>(&message->body) : nullptr;
  is_undone_ = answer != nullptr && answer->is_undone && unread > 0;
  if (is_undone_) throw Stop{"ERR the script begins again"};
  is_cut_ = answer == nullptr || answer->unread.size() != unread;
  if (is_cut_) throw Stop{"ERR the leader doesn't answer, so nothing was done"};
  const std::string_view reply = answer->reply;
  if (reply.starts_with('-') && reply.substr(1).starts_with(redis::too_much_work()))
    throw Stop{redis::too_much_work()};
  defers_ = defers_ && answer->takes_unread;
  settle(answer->unread);
  return std::move(*answer);
}

void Transcript::chain(std::string_view reply) {
  if (unsettled_.empty()) {
    hash_ = redis::with_reply(hash_, reply);
  } else {
    unsettled_.emplace_back(reply);
  }
}

void Transcript::settle(const std::vector<std::string>& unread) {
  auto next = unread.begin();
  for (const std::optional<std::string>& reply : unsettled_)
    hash_ = redis::with_reply(hash_, reply ? *reply : *next++);
  unsettled_.clear();
}

}  // namespace patronus::scripts
