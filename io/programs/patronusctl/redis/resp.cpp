#include "io/programs/patronusctl/redis/resp.h"

#include <optional>

#include "core/base/number_text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

const Reply kNoReply;

[[noreturn]] void refuse_reply() {
  throw Stop{kError, "the answer is not in the Redis protocol; check the port, and use rediss:// for TLS"};
}

}  // namespace

void append_command(std::string& out, const Command& command) {
  out.append("*").append(std::to_string(command.size())).append("\r\n");
  for (const std::string& word : command)
    out.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
}

const Reply& Reply::at(size_t position) const { return position < items.size() ? items[position] : kNoReply; }

const Reply& Reply::field(std::string_view name) const {
  for (size_t i = 0; i + 1 < items.size(); i += 2) {
    if (items[i].text == name) return items[i + 1];
  }
  return kNoReply;
}

void ReplyReader::fill() {
  buffer_.erase(0, std::exchange(at_, 0));
  fill_(buffer_);
}

std::string ReplyReader::take(size_t size) {
  while (buffer_.size() - at_ < size + 2) fill();
  if (buffer_.compare(at_ + size, 2, "\r\n") != 0) refuse_reply();
  return buffer_.substr(std::exchange(at_, at_ + size + 2), size);
}

std::string ReplyReader::take_line() {
  while (buffer_.find("\r\n", at_) == std::string::npos) {
    if (buffer_.size() - at_ > limits::kMiB) refuse_reply();
    fill();
  }
  return take(buffer_.find("\r\n", at_) - at_);
}

Reply ReplyReader::read(size_t depth) {
  const std::string line = take_line();
  if (line.empty() || depth > limits::kMoveReplyDepthMax) refuse_reply();
  if (line[0] == '+') return {Reply::Kind::kText, line.substr(1)};
  if (line[0] == '-') return {Reply::Kind::kError, line.substr(1)};
  const std::optional<int64_t> number = exact_number(line.substr(1));
  if (!number) refuse_reply();
  if (line[0] == ':') return {.kind = Reply::Kind::kNumber, .number = *number};
  if (line[0] != '$' && line[0] != '*') refuse_reply();
  if (*number < 0) return {};
  if (line[0] == '$') return {Reply::Kind::kText, take(static_cast<size_t>(*number))};
  Reply array{Reply::Kind::kArray};
  for (int64_t i = 0; i < *number; ++i) array.items.push_back(read(depth + 1));
  return array;
}

}  // namespace patronus::ctl::moving
