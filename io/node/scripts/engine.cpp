#include "io/node/scripts/engine.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "core/base/archive.h"
#include "core/base/hash.h"
#include "core/base/number_text.h"
#include "core/base/text.h"
#include "core/state/redis/reply_writer.h"
#include "io/node/scripts/digest.h"
#include "io/node/scripts/interpreter.h"
#include "io/node/scripts/known_keys.h"
#include "io/node/scripts/limits.h"
#include "io/node/scripts/transcript.h"
#include "io/protocols/resp/tokens.h"

namespace patronus::scripts {
namespace {

constexpr std::string_view kExists = "*1\r\n:1\r\n";
constexpr std::string_view kNoScript = "NOSCRIPT No matching script. Please use EVAL.";

// nullopt unless the reply is a string.
std::optional<std::string_view> text_of_reply(std::string_view reply) {
  const resp::Token token = resp::take_token(reply);
  if (token.type != '$') return std::nullopt;
  return token.text;
}

// The key in loaded_. It includes the caller, since the caller's permissions decide which scripts exist.
std::string loaded_name(const Job& job, const std::string& digest) {
  return digest + job.application + '/' + job.caller;
}

}  // namespace

void Engine::Task::refuse(std::string_view error) { redis::ReplyWriter(reply, unit.protocol).error(error); }

Engine::Engine(Channel& channel) : channel_(channel) {}
Engine::~Engine() = default;

void Engine::serve() {
  while (const std::optional<std::string> bytes = channel_.hear()) {
    const std::optional<ToProcess> message = deserialized<ToProcess>(*bytes);
    const Job* job = message ? std::get_if<Job>(&message->body) : nullptr;
    if (job == nullptr || !run(*job)) return;
  }
}

bool Engine::run(const Job& job) {
  if (job.forgets) loaded_.clear();
  KnownKeys known(job);
  for (const JobUnit& unit : job.units) {
    std::optional<Done> done = run_unit(job, unit, known);
    if (!done) return false;
    channel_.say(serialized(FromProcess{std::move(*done)}));
    drop_old_interpreters();
  }
  return true;
}

std::optional<Done> Engine::run_unit(const Job& job, const JobUnit& unit, KnownKeys& known) {
  while (true) {
    Transcript calls(job, unit, known, channel_, job.now.lease_ms >= defers_from_ms_);
    Task task{job, unit, calls};
    Done done;
    try {
      run_commands(task);
      done = calls.finish(std::move(task.reply));
    } catch (const Stop& stop) {
      done.is_void = true;
      redis::ReplyWriter(done.reply, unit.protocol).error(stop.error);
      known.forget_all();
      loaded_.clear();
      callers_.remove_if([&](const Caller& caller) { return caller.id == job.caller; });
    }
    if (calls.is_cut()) return std::nullopt;
    if (!calls.is_undone()) return done;
    defers_from_ms_ = job.now.lease_ms + limits::kLuaCautionMs;
  }
}

void Engine::run_commands(Task& task) {
  if (task.unit.is_transaction) {
    size_t count = 0;
    for (redis::Unpacker commands(task.unit.commands.view()); !commands.next().empty();) ++count;
    redis::ReplyWriter(task.reply, task.unit.protocol).array(count);
  }
  int64_t database = task.unit.database;  // of the client, which a script's SELECT doesn't change
  redis::Unpacker commands(task.unit.commands.view());
  for (redis::Words args = commands.next(); !args.empty(); args = commands.next()) {
    task.calls.use_database(database);
    const redis::CommandInfo* command = redis::find_command(args);
    if (command == nullptr || !command->has(redis::kRunsScripts)) {
      task.calls.use_protocol(task.unit.protocol);
      task.reply += task.calls.call(args, command);
      database = task.calls.database();
      if (command != nullptr && command->name == "script|flush") loaded_.clear();
    } else if (!command->takes(args.size())) {
      task.refuse(redis::wrong_word_count(command->name));
    } else if (command->name == "script|load") {
      load(task, args[2]);
    } else {
      evaluate(task, args, command->name);
    }
    if (task.reply.size() > limits::kRedisRequestBytesMax) throw Stop{kTooLarge};
    if (!task.unit.is_transaction) break;
  }
}

void Engine::evaluate(Task& task, redis::Words args, std::string_view command) {
  const bool has_digest = command.starts_with("evalsha");
  if (has_digest && args[1].size() != kDigestLength) return task.refuse(kNoScript);
  const std::optional<int64_t> count = exact_number(args[2]);
  const redis::Words rest = args.subspan(3);
  if (!count) return task.refuse(redis::kNoInteger);
  if (*count < 0) return task.refuse("ERR Number of keys can't be negative");
  const auto keys = static_cast<size_t>(*count);
  if (keys > rest.size()) return task.refuse("ERR Number of keys can't be greater than number of args");
  const std::string digest = has_digest ? ascii_lower(args[1]) : digest_of(args[1]);
  if (!(has_digest ? prepare_by_digest(task, digest) : prepare_by_text(task, digest, args[1]))) return;
  interpreter(task.job).run(
      {digest, rest.first(keys), rest.subspan(keys), command.ends_with("_ro"), task.unit.protocol},
      task.calls, task.reply);
}

void Engine::load(Task& task, std::string_view text) {
  const std::string digest = digest_of(text);
  if (!compile(task, digest, text)) return;
  const std::string_view kept = keep(task, digest, text);
  redis::ReplyWriter out(task.reply, task.unit.protocol);
  kept.starts_with('-') ? out.raw(kept) : out.text(digest);
}

bool Engine::compile(Task& task, const std::string& digest, std::string_view text) {
  const std::optional<std::string> error = interpreter(task.job).compile(digest, text);
  if (error) task.refuse(*error);
  return !error;
}

bool Engine::prepare_by_text(Task& task, const std::string& digest, std::string_view text) {
  const std::string_view found = exists(task, digest);
  if (found.starts_with('-')) {
    task.reply += found;
    return false;
  }
  if (!compile(task, digest, text)) return false;
  // Ignore a failure to store the script: a read-only caller may still run it.
  if (found != kExists) keep(task, digest, text);
  return true;
}

bool Engine::prepare_by_digest(Task& task, const std::string& digest) {
  std::string_view reply = exists(task, digest);
  if (reply == kExists) {
    if (interpreter(task.job).has(digest)) return true;
    reply = task.calls.ask({"@script", digest});
    if (const std::optional<std::string_view> text = text_of_reply(reply))
      return compile(task, digest, *text);
  }
  if (reply.starts_with('-')) {
    task.reply += reply;
  } else {
    task.refuse(kNoScript);
  }
  return false;
}

std::string_view Engine::exists(Task& task, const std::string& digest) {
  if (loaded_.contains(loaded_name(task.job, digest))) {
    task.calls.predict({"script", "exists", digest}, kExists);
    return kExists;
  }
  const std::string_view reply = task.calls.ask({"script", "exists", digest});
  if (reply == kExists) note_loaded(task, digest);
  return reply;
}

std::string_view Engine::keep(Task& task, const std::string& digest, std::string_view text) {
  const std::string_view reply = task.calls.ask({"@keep", digest, text});
  if (reply.starts_with('+')) note_loaded(task, digest);
  return reply;
}

void Engine::note_loaded(const Task& task, const std::string& digest) {
  if (loaded_.size() >= limits::kLuaDigestsMax) loaded_.clear();
  loaded_.insert(loaded_name(task.job, digest));
}

Interpreter& Engine::interpreter(const Job& job) {
  const auto found = std::ranges::find(callers_, job.caller, &Caller::id);
  if (found != callers_.end()) {
    callers_.splice(callers_.begin(), callers_, found);
  } else {
    const uint64_t seed = hash64(job.caller, static_cast<uint64_t>(job.now.wall_ms));
    callers_.push_front({job.caller, std::make_unique<Interpreter>(seed)});
  }
  return *callers_.front().interpreter;
}

void Engine::drop_old_interpreters() {
  size_t bytes = 0;
  for (const Caller& caller : callers_) bytes += caller.interpreter->bytes();
  while (callers_.size() > limits::kLuaInterpretersMax || bytes > limits::kLuaKeptBytesMax) {
    bytes -= callers_.back().interpreter->bytes();
    callers_.pop_back();
  }
}

}  // namespace patronus::scripts
