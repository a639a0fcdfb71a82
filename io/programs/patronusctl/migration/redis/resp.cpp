#include "io/programs/patronusctl/migration/redis/resp.h"

#include "core/state/redis/reply_writer.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/migration/redis/limits.h"

namespace patronus::ctl::moving {
namespace {

const Reply kNoReply;

[[noreturn]] void refuse_reply() {
  throw Stop{kError,
             "the response is not valid Redis protocol data; check the port, and use rediss:// for TLS"};
}

}  // namespace

void append_command(std::string& out, const Command& command) {
  redis::ReplyWriter writer(out, 2);
  writer.array(command.size());
  for (const std::string& word : command) writer.text(word);
}

const Reply& Reply::at(size_t position) const { return position < items.size() ? items[position] : kNoReply; }

const Reply& Reply::field(std::string_view name) const {
  for (size_t i = 0; i + 1 < items.size(); i += 2) {
    if (items[i].text == name) return items[i + 1];
  }
  return kNoReply;
}

resp::Token ReplyReader::take() {
  while (true) {
    std::string_view rest = std::string_view(buffer_).substr(at_);
    const resp::Token token = resp::take_token(rest);
    at_ = buffer_.size() - rest.size();
    if (token.type != resp::Token::kIncomplete) return token;
    buffer_.erase(0, std::exchange(at_, 0));
    fill_(buffer_);
  }
}

Reply ReplyReader::read(size_t depth) {
  const resp::Token token = take();
  if (depth > limits::kMoveReplyDepthMax) refuse_reply();
  if (token.type == '+' || token.type == '$') return {Reply::Kind::kText, std::string(token.text)};
  if (token.type == '-') return {Reply::Kind::kError, std::string(token.text)};
  if (token.type == ':') return {.kind = Reply::Kind::kNumber, .number = token.number};
  if (token.type == resp::Token::kAbsent) return {};
  if (token.type != '*') refuse_reply();
  Reply array{Reply::Kind::kArray};
  for (int64_t i = 0; i < token.number; ++i) array.items.push_back(read(depth + 1));
  return array;
}

}  // namespace patronus::ctl::moving
