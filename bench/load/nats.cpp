#include <charconv>
#include <cstdint>
#include <random>
#include <string>
#include <string_view>

#include "bench/load/protocol.h"

namespace patronus::bench {
namespace {

// What the server calls the bucket "bench".
constexpr std::string_view kStream = "KV_bench";
constexpr std::string_view kSubject = "$KV.bench.";

// Removes the last word of a line and returns it.
std::string_view take_last_word(std::string_view& line) {
  const auto space = line.rfind(' ');
  const std::string_view word = space == std::string_view::npos ? line : line.substr(space + 1);
  line = space == std::string_view::npos ? std::string_view{} : line.substr(0, space);
  return word;
}

bool parse_number(std::string_view text, std::size_t& out) {
  const auto result = std::from_chars(text.data(), text.data() + text.size(), out);
  return result.ec == std::errc{} && result.ptr == text.data() + text.size();
}

std::string random_name() {
  std::random_device device;
  return std::to_string(device()) + "-" + std::to_string(device());
}

// A JetStream key-value bucket. The stream's leader serves reads, or any replica, which may return an old
// value.
class NatsProtocol final : public Protocol {
 public:
  NatsProtocol(const Values& values, bool direct)
      : values_(values), direct_(direct), inbox_("_INBOX." + random_name() + ".") {}

  void connected(std::string& out) override {
    in_.clear();
    out +=
        "CONNECT {\"verbose\":false,\"pedantic\":false,\"lang\":\"patronus-load\",\"version\":\"1\","
        "\"protocol\":1,\"headers\":true,\"no_responders\":true}\r\nSUB ";
    out += inbox_;
    out += "* 1\r\n";
  }

  void request(const Operation& operation, std::string& out) override {
    operation_ = operation;
    awaited_ = inbox_ + std::to_string(++requests_);
    std::string key(kSubject);
    append_key(operation.key, key);
    std::string body;
    if (operation.kind == Kind::kWrite) {
      values_.append(operation.write, body);
    } else if (direct_) {
      key = "$JS.API.DIRECT.GET." + std::string(kStream) + "." + key;
    } else {
      body = "{\"last_by_subj\":\"" + key + "\"}";
      key = "$JS.API.STREAM.MSG.GET." + std::string(kStream);
    }
    out += "PUB " + key + " " + awaited_ + " " + std::to_string(body.size()) + "\r\n";
    out += body;
    out += "\r\n";
  }

  Progress consume(std::string_view bytes, std::string& out, Reply& reply) override {
    in_ += bytes;
    while (true) {
      const auto end = in_.find("\r\n");
      if (end == std::string::npos) return Progress::kMore;
      const std::string_view line = std::string_view(in_).substr(0, end);
      if (line.starts_with("MSG ") || line.starts_with("HMSG ")) {
        const Progress progress = take_message(line, reply);
        if (progress != Progress::kMore || !message_taken_) return progress;
        continue;
      }
      if (line.starts_with("-ERR")) {
        reply = {false, "nats error", {}};
        return Progress::kDoneAndClose;
      }
      if (line == "PING") out += "PONG\r\n";
      in_.erase(0, end + 2);
    }
  }

 private:
  // Reads the message that follows this line, if all of it is there.
  Progress take_message(std::string_view line, Reply& reply) {
    const std::size_t start = line.size() + 2;
    const bool has_headers = line.starts_with('H');
    std::size_t size = 0;
    std::size_t headers = 0;
    message_taken_ = false;
    if (!parse_number(take_last_word(line), size) ||
        (has_headers && !parse_number(take_last_word(line), headers)) || headers > size) {
      reply = {false, "broken response", {}};
      return Progress::kDoneAndClose;
    }
    if (in_.size() < start + size + 2) return Progress::kMore;
    message_taken_ = true;
    const bool awaited = line.find(" " + awaited_ + " ") != std::string_view::npos;
    const std::string head = in_.substr(start, headers);
    body_ = in_.substr(start + headers, size - headers);
    in_.erase(0, start + size + 2);
    if (!awaited) return Progress::kMore;
    judge(head, reply);
    return Progress::kDone;
  }

  void judge(std::string_view head, Reply& reply) {
    constexpr std::string_view kStatus = "NATS/1.0 ";  // only if there is a status, which is never a success
    reply = {true, {}, {}};
    if (head.starts_with(kStatus)) {
      fail(head.substr(kStatus.size()), reply);
    } else if (const auto code = body_.find("\"error\":{\"code\":");
               !is_value() && code != std::string::npos) {
      fail(std::string_view(body_).substr(code + 16), reply);
    } else if (operation_.kind == Kind::kWrite) {
      if (!body_.starts_with("{\"stream\":\"" + std::string(kStream)) ||
          body_.find("\"seq\":") == std::string::npos)
        reply = {false, "reply without a sequence", {}};
    } else {
      judge_value(reply);
    }
  }

  // True if the body is a stored value and not JSON.
  bool is_value() const { return operation_.kind == Kind::kRead && direct_; }

  static void fail(std::string_view code, Reply& reply) {
    const std::string number(code.substr(0, code.find_first_not_of("0123456789")));
    reply = {false, number == "404" ? "miss" : "nats " + number, {}};
  }

  void judge_value(Reply& reply) {
    std::size_t size = values_.size();
    std::string_view value = body_;
    if (!direct_) {
      constexpr std::string_view kData = "\"data\":\"";
      const auto at = body_.find(kData);
      value = at == std::string::npos ? std::string_view{} : value.substr(at + kData.size());
      value = value.substr(0, value.find('"'));
      size = (size + 2) / 3 * 4;
    }
    if (value.size() != size) {
      reply = {false, "value of another size", {}};
    } else if (operation_.want_value) {
      value_ = direct_ ? std::string(value) : decode_base64(value).value_or(std::string{});
      reply.value = value_;
    }
  }

  const Values& values_;
  bool direct_;
  std::string inbox_;
  std::uint64_t requests_ = 0;
  std::string awaited_;  // where the reply to the last request goes
  Operation operation_;
  bool message_taken_ = false;
  std::string in_;
  std::string body_;
  std::string value_;
};

}  // namespace

std::unique_ptr<Protocol> make_nats(const Values& values, bool direct) {
  return std::make_unique<NatsProtocol>(values, direct);
}

}  // namespace patronus::bench
