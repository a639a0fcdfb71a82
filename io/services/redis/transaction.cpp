#include "io/services/redis/transaction.h"

#include <utility>

#include "core/base/number_text.h"
#include "core/state/redis/text.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {
namespace {

void reply_with(Task& task, std::string_view reply) { task = {.info = task.info, .reply = reply}; }

}  // namespace

std::optional<int64_t> selected_by(Words words) {
  const int64_t number =
      words.size() == 2 && is_word(words[0], "select") ? exact_number(words[1]).value_or(-1) : -1;
  return number >= 0 && number < limits::kRedisDatabases ? std::optional(number) : std::nullopt;
}

void Transaction::take(Task& task) {
  if (task.is(Handling::kMulti)) {
    if (std::exchange(is_open_, true)) return task.fail("ERR MULTI calls can not be nested");
    return reply_with(task, "OK");
  }
  const bool executes = task.is(Handling::kExec);
  if (!executes && !task.is(Handling::kDiscard)) {
    if (is_open_) queue(task);
    return;
  }
  if (!is_open_) return task.fail(executes ? "ERR EXEC without MULTI" : "ERR DISCARD without MULTI");
  Transaction ended = std::exchange(*this, {});
  if (!executes) {
    task.reply = "OK";
  } else if (ended.is_broken_) {
    task.error = "EXECABORT Transaction discarded because of previous errors.";
  } else {
    task.kind = kind_of(ended.flags_ | kReads);
    task.unit = {.commands = Blob(std::move(ended.commands_)), .is_transaction = true};
    task.selects = ended.database_;
    task.word_count = ended.word_count_;
    task.needs_node = ended.needs_node_;
  }
}

void Transaction::queue(Task& task) {
  if (task.is(Handling::kQuit) || task.is(Handling::kReset)) return;
  if (task.is(Handling::kWatch)) return task.fail("ERR WATCH inside MULTI is not allowed");
  if (task.own != nullptr && task.own->answer == nullptr && !task.is(Handling::kUnwatch))
    task.error = "ERR Command not allowed inside a transaction";
  if (task.error.empty() && !is_broken_) pack(commands_, task.read);
  if (commands_.size() > limits::kRedisRequestBytesMax)
    task.error = "ERR transaction exceeds the maximum size of " +
                 std::to_string(limits::kRedisRequestBytesMax) + " bytes";
  if (!task.error.empty()) {
    is_broken_ = true;
    commands_ = {};
    return task.fail(task.error);
  }
  ++queued_;
  word_count_ += task.read.size();
  lists_ = lists_ || task.lists();
  needs_node_ = needs_node_ || task.own != nullptr || lists_;
  flags_ |= task.info->flags;
  if (const std::optional<int64_t> selected = selected_by(task.read)) database_ = selected;
  reply_with(task, "QUEUED");
}

}  // namespace patronus::redis
