#include "core/state/redis/slices.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/assert.h"
#include "core/base/number_text.h"
#include "core/state/kv/long_job.h"
#include "core/state/redis/stepped_writes.h"

namespace patronus::redis {
namespace {

struct Slicing {
  std::string_view name;
  size_t head;   // leading arguments that each slice repeats, without options
  size_t step;   // arguments per item, such as 2 for a key and its value
  bool adds_up;  // the reply is the sum of the slices' replies, not the last reply
};
constexpr std::array kSlicings = {
    Slicing{"del", 1, 1, true},    Slicing{"unlink", 1, 1, true},  Slicing{"mset", 1, 2, false},
    Slicing{"hset", 2, 2, true},   Slicing{"hmset", 2, 2, false},  Slicing{"hdel", 2, 1, true},
    Slicing{"sadd", 2, 1, true},   Slicing{"srem", 2, 1, true},    Slicing{"lpush", 2, 1, false},
    Slicing{"rpush", 2, 1, false}, Slicing{"lpushx", 2, 1, false}, Slicing{"rpushx", 2, 1, false},
    Slicing{"zadd", 2, 2, true},   Slicing{"zrem", 2, 1, true}};
constexpr std::array<std::string_view, 5> kSlicedZaddOptions = {"nx", "xx", "gt", "lt", "ch"};
// The estimated work for each argument of a slice.
constexpr Work kSlicedWordWork = 100;

// Half of a long write's step. Committing the changes takes the other half.
Work work_of_command_step() { return long_step_work() / 2 + 1; }

std::string_view packed_word(Reader& in) { return in.raw(in.varint()); }

const Slicing* slicing_of(std::string_view name) {
  const auto* found =
      std::ranges::find_if(kSlicings, [&](const Slicing& slicing) { return is_word(name, slicing.name); });
  return found == kSlicings.end() ? nullptr : found;
}

}  // namespace

bool Slices::suit(std::string_view packed) {
  Reader in(packed);
  return in.varint() > 0 && slicing_of(packed_word(in)) != nullptr;
}

bool Slices::can_step_first(std::string_view packed, protocol::Version version) {
  Reader in(packed);
  return in.varint() > 0 && can_step(packed_word(in), version);
}

void Slices::begin_command(std::string_view packed) {
  Reader in(packed.substr(at_));
  const uint64_t count = in.varint();
  const std::string_view name = packed_word(in);
  // A command with a single argument or pair needs no slices.
  const Slicing* rule = may_slice_ && count > 3 ? slicing_of(name) : nullptr;
  if (rule == nullptr) return;
  std::vector<std::string> head{std::string(name)};
  if (rule->head == 2) head.emplace_back(packed_word(in));
  while (rule->name == "zadd" && head.size() < count) {
    Reader after = in;
    const std::string_view word = packed_word(after);
    // INCR takes a single pair, and its reply is no count.
    if (is_word(word, "incr")) return;
    if (std::ranges::none_of(kSlicedZaddOptions,
                             [&](std::string_view option) { return is_word(word, option); }))
      break;
    if (head.size() == rule->head + kSlicedZaddOptions.size()) return;  // an option is repeated
    head.emplace_back(word);
    in = after;
  }
  // Run a malformed command whole, so that it reports its own error.
  if (!in.ok() || count == head.size() || (count - head.size()) % rule->step != 0) return;
  words_left_ = count - head.size();
  head_ = std::move(head);
  at_ = packed.size() - in.remaining();
  step_ = rule->step;
  adds_up_ = rule->adds_up;
  is_first_ = true;
  sum_ = 0;
}

Slices::Step Slices::run_whole(std::string_view packed, Call& call) {
  Unpacker commands(packed.substr(at_));
  const Words args = commands.next();
  at_ = args.empty() ? packed.size() : packed.size() - commands.remaining();
  if (args.empty()) return Step::kCommand;
  call.context.step_work = may_slice_ && can_step(args[0], call.context.version) ? work_of_command_step() : 0;
  call.execute(args);
  rest_ = std::exchange(call.rest, nullptr);
  has_stepped_ = has_stepped_ || rest_;
  return rest_ ? Step::kSlice : Step::kCommand;
}

Slices::Step Slices::resume(Call& call, const std::string& reply) {
  const size_t reply_at = reply.size();
  call.context.step_work = work_of_command_step();
  call.rest = std::move(rest_);
  call.execute(std::array<std::string_view, 1>{"@resume"});
  rest_ = std::exchange(call.rest, nullptr);
  if (reply.size() > reply_at && reply[reply_at] == '-') return Step::kBroken;
  return rest_ ? Step::kSlice : Step::kCommand;
}

Slices::Step Slices::run_next(std::string_view packed, Call& call, std::string& reply) {
  if (rest_) return resume(call, reply);
  if (words_left_ == 0) begin_command(packed);
  if (words_left_ == 0) return run_whole(packed, call);
  Reader in(packed.substr(at_));
  PATRONUS_INVARIANT(words_left_ % step_ == 0, "a slice never splits a pair of arguments");
  std::vector<std::string_view> args(head_.begin(), head_.end());
  for (Work work = 0; words_left_ > 0 && work < long_step_work() && in.ok(); words_left_ -= step_) {
    for (size_t i = 0; i < step_; ++i)
      work += kSlicedWordWork + work_of_bytes(args.emplace_back(packed_word(in)).size());
  }
  const size_t reply_at = reply.size();
  call.execute(args);
  const bool has_failed = reply[reply_at] == '-';
  if (has_failed && !is_first_) return Step::kBroken;
  if (has_failed) {
    call.spend(words_left_ / limits::kRedisVisitWork);
    for (; words_left_ > 0 && in.ok(); --words_left_) (void)packed_word(in);
  }
  at_ = in.ok() ? packed.size() - in.remaining() : packed.size();
  if (!in.ok()) words_left_ = 0;
  is_first_ = false;
  if (has_failed || (words_left_ == 0 && !adds_up_)) return Step::kCommand;
  const std::string_view number = std::string_view(reply).substr(reply_at + 1);
  if (adds_up_) sum_ += exact_number(number.substr(0, number.find('\r'))).value_or(0);
  reply.resize(reply_at);
  if (words_left_ > 0) return Step::kSlice;
  call.out.number(sum_);
  return Step::kCommand;
}

}  // namespace patronus::redis
