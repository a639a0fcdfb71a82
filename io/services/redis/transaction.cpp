#include "io/services/redis/transaction.h"

#include <utility>

#include "core/base/number_text.h"
#include "core/state/redis/text.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {
namespace {

Task with_reply(const CommandInfo* info, std::string_view reply) { return {.info = info, .reply = reply}; }

}  // namespace

std::optional<int64_t> selected_by(Words words) {
  const int64_t number =
      words.size() == 2 && is_word(words[0], "select") ? exact_number(words[1]).value_or(-1) : -1;
  return number >= 0 && number < limits::kRedisDatabases ? std::optional(number) : std::nullopt;
}

Task Transaction::take(Task&& task) {
  if (task.is(Handling::kMulti)) {
    if (std::exchange(is_open_, true)) return Task::failed(task.info, "ERR MULTI calls can not be nested");
    return with_reply(task.info, "OK");
  }
  const bool executes = task.is(Handling::kExec);
  if (!executes && !task.is(Handling::kDiscard)) return is_open_ ? queue(std::move(task)) : std::move(task);
  if (!is_open_)
    return Task::failed(task.info, executes ? "ERR EXEC without MULTI" : "ERR DISCARD without MULTI");
  Transaction ended = std::exchange(*this, {});
  if (!executes) {
    task.reply = "OK";
  } else if (ended.is_broken_) {
    task.error = "EXECABORT Transaction discarded because of previous errors.";
  } else {
    task.kind = kind_of(ended.flags_ | kReads);
    task.unit = {.commands = Blob(std::move(ended.commands_)), .is_transaction = true};
    task.selects = ended.database_;
  }
  return std::move(task);
}

Task Transaction::queue(Task&& task) {
  if (task.is(Handling::kQuit) || task.is(Handling::kReset)) return std::move(task);
  if (task.is(Handling::kWatch)) return Task::failed(task.info, "ERR WATCH inside MULTI is not allowed");
  if (task.own != nullptr && task.own->answer == nullptr && !task.is(Handling::kUnwatch))
    task.error = "ERR Command not allowed inside a transaction";
  if (task.error.empty() && !is_broken_) pack(commands_, task.words);
  if (commands_.size() > limits::kRedisCommandBytesMax)
    task.error = "ERR a transaction has at most " + std::to_string(limits::kRedisCommandBytesMax) + " bytes";
  if (!task.error.empty()) {
    is_broken_ = true;
    commands_ = {};
    return Task::failed(task.info, task.error);
  }
  ++queued_;
  flags_ |= task.info->flags;
  if (const std::optional<int64_t> selected = selected_by(views_of(task.words))) database_ = selected;
  return with_reply(task.info, "QUEUED");
}

}  // namespace patronus::redis
