#include <charconv>
#include <string>
#include <string_view>

#include "bench/load/protocol.h"

namespace patronus::bench {
namespace {

void append_bulk(std::string_view bytes, std::string& out) {
  out += '$';
  out += std::to_string(bytes.size());
  out += "\r\n";
  out += bytes;
  out += "\r\n";
}

// The two commands of RESP that are measured.
class RedisProtocol final : public Protocol {
 public:
  RedisProtocol(const Values& values, bool waits_for_replica)
      : values_(values), waits_for_replica_(waits_for_replica) {}

  void connected(std::string&) override { in_.clear(); }

  void request(const Operation& operation, std::string& out) override {
    in_.clear();
    kind_ = operation.kind;
    const bool write = kind_ == Kind::kWrite;
    text_ = "bench/";
    append_key(operation.key, text_);
    out += write ? "*3\r\n" : "*2\r\n";
    append_bulk(write ? "SET" : "GET", out);
    append_bulk(text_, out);
    if (!write) return;
    text_.clear();
    values_.append(operation.write, text_);
    append_bulk(text_, out);
    if (waits_for_replica_) out += "WAITAOF 1 1 0\r\n";
  }

  Progress consume(std::string_view bytes, std::string&, Reply& reply) override {
    in_ += bytes;
    const auto end = in_.find("\r\n");
    if (end == std::string::npos) return Progress::kMore;
    const std::string_view line = std::string_view(in_).substr(0, end);
    const std::string_view rest = std::string_view(in_).substr(end + 2);
    if (line.starts_with('-')) {
      const std::string_view name = line.substr(1, line.find_first_not_of(kLetters, 1) - 1);
      reply = {false, "redis " + std::string(name), {}};
      return Progress::kDone;
    }
    if (kind_ == Kind::kWrite) {
      constexpr std::string_view kByOne = "*2\r\n:1\r\n:1\r\n";
      if (waits_for_replica_ && rest.size() < kByOne.size()) return Progress::kMore;
      const bool is_complete =
          waits_for_replica_ ? rest == kByOne || rest == "*2\r\n:1\r\n:2\r\n" : rest.empty();
      if (line != "+OK" || !is_complete) return broken(reply);
      reply = {true, {}, {}};
      return Progress::kDone;
    }
    return read_value(line, rest, reply);
  }

 private:
  static constexpr std::string_view kLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";

  static Progress broken(Reply& reply) {
    reply = {false, "broken response", {}};
    return Progress::kDoneAndClose;
  }

  Progress read_value(std::string_view line, std::string_view rest, Reply& reply) const {
    if (line == "$-1") {
      reply = {false, "miss", {}};
      return Progress::kDone;
    }
    std::size_t size = 0;
    const auto parsed = std::from_chars(line.data() + 1, line.data() + line.size(), size);
    if (!line.starts_with('$') || parsed.ec != std::errc{} || parsed.ptr != line.data() + line.size())
      return broken(reply);
    if (rest.size() < size + 2) return Progress::kMore;
    if (rest.substr(size) != "\r\n") return broken(reply);
    reply = {true, {}, rest.substr(0, size)};
    if (size != values_.size()) reply = {false, "value of another size", {}};
    return Progress::kDone;
  }

  const Values& values_;
  bool waits_for_replica_;
  Kind kind_ = Kind::kWrite;
  std::string text_;
  std::string in_;
};

}  // namespace

std::unique_ptr<Protocol> make_redis(const Values& values, bool waits_for_replica) {
  return std::make_unique<RedisProtocol>(values, waits_for_replica);
}

}  // namespace patronus::bench
