#include <cstdint>
#include <string>
#include <string_view>

#include "bench/load/protocol.h"

namespace patronus::bench {
namespace {

constexpr std::size_t kLengthSize = 4;
constexpr std::size_t kFrameBytesMax = 16U << 20U;

// Jute, ZooKeeper's serialization: integers are big endian, and a length precedes strings and buffers.
void append_integer(std::uint64_t number, std::size_t bytes, std::string& out) {
  for (std::size_t i = bytes; i-- > 0;) out += static_cast<char>((number >> (8 * i)) & 255U);
}

void append_int(std::int32_t number, std::string& out) {
  append_integer(static_cast<std::uint32_t>(number), 4, out);
}

void append_long(std::int64_t number, std::string& out) {
  append_integer(static_cast<std::uint64_t>(number), 8, out);
}

void append_buffer(std::string_view bytes, std::string& out) {
  append_int(static_cast<std::int32_t>(bytes.size()), out);
  out += bytes;
}

void append_frame(std::string_view message, std::string& out) { append_buffer(message, out); }

// The integer at this offset. Returns -1 if the message ends before it.
std::int32_t int_at(std::string_view message, std::size_t at) {
  if (message.size() < at + 4) return -1;
  std::uint32_t number = 0;
  for (const char byte : message.substr(at, 4)) number = number << 8U | static_cast<unsigned char>(byte);
  return static_cast<std::int32_t>(number);
}

// One session per connection. A write is `setData`, or `create` if the node doesn't exist yet. A read is
// `getData` at the connected server, which may return an old value unless `sync` precedes it.
class ZooKeeperProtocol final : public Protocol {
 public:
  ZooKeeperProtocol(const Values& values, bool syncs) : values_(values), syncs_(syncs) {}

  void connected(std::string& out) override {
    in_.clear();
    at_ = 0;
    has_session_ = false;
    std::string message;
    append_int(0, message);   // version of the protocol
    append_long(0, message);  // last seen transaction
    append_int(kSessionTimeoutMs, message);
    append_long(0, message);  // a new session
    append_buffer(std::string(16, '\0'), message);
    message += '\0';  // no read-only server
    append_frame(message, out);
  }

  void request(const Operation& operation, std::string& out) override {
    if (has_session_) {
      in_.clear();
      at_ = 0;
    }
    operation_ = operation;
    path_ = "/";
    append_key(operation.key, path_);
    if (operation.kind == Kind::kWrite) return send(Code::kSetData, out);
    if (syncs_) send(Code::kSync, out);
    send(Code::kGetData, out);
  }

  Progress consume(std::string_view bytes, std::string& out, Reply& reply) override {
    in_ += bytes;
    while (in_.size() - at_ >= kLengthSize) {
      const std::int32_t length = int_at(in_, at_);
      if (length < 0 || static_cast<std::size_t>(length) > kFrameBytesMax) return broken(reply);
      const auto size = static_cast<std::size_t>(length);
      if (in_.size() - at_ < kLengthSize + size) break;
      const std::string_view message = std::string_view(in_).substr(at_ + kLengthSize, size);
      at_ += kLengthSize + size;
      const Progress progress = has_session_ ? judge(message, out, reply) : open_session(message, reply);
      if (progress != Progress::kMore) return progress;
    }
    return Progress::kMore;
  }

 private:
  enum class Code : std::int32_t { kCreate = 1, kGetData = 4, kSetData = 5, kSync = 9 };

  static constexpr std::int32_t kSessionTimeoutMs = 30'000;
  static constexpr std::int32_t kNoNode = -101;
  static constexpr std::int32_t kNodeExists = -110;
  static constexpr std::size_t kReplyHeaderSize = 16;
  static constexpr std::size_t kStatSize = 68;
  static constexpr std::size_t kDataLengthInStat = 52;

  static Progress broken(Reply& reply) {
    reply = {false, "broken response", {}};
    return Progress::kDoneAndClose;
  }

  void send(Code code, std::string& out) {
    std::string message;
    append_int(++sent_, message);
    append_int(static_cast<std::int32_t>(code), message);
    append_buffer(path_, message);
    if (code == Code::kGetData) message += '\0';  // no watch
    if (code == Code::kSetData || code == Code::kCreate) {
      std::string value;
      values_.append(operation_.write, value);
      append_buffer(value, message);
    }
    if (code == Code::kSetData) append_int(-1, message);  // whatever the version is
    if (code == Code::kCreate) {
      append_int(1, message);   // one entry of the access control list
      append_int(31, message);  // all permissions
      append_buffer("world", message);
      append_buffer("anyone", message);
      append_int(0, message);  // a persistent node
    }
    append_frame(message, out);
    code_ = code;
  }

  Progress open_session(std::string_view message, Reply& reply) {
    constexpr std::size_t kTimeout = 4;
    if (int_at(message, kTimeout) <= 0) {
      reply = {false, "no session", {}};
      return Progress::kDoneAndClose;
    }
    has_session_ = true;
    return Progress::kMore;
  }

  // Replies come in the order of the requests.
  Progress judge(std::string_view message, std::string& out, Reply& reply) {
    if (message.size() < kReplyHeaderSize) return broken(reply);
    const std::int32_t number = int_at(message, 0);
    const std::int32_t error = int_at(message, 12);
    const bool is_sync = syncs_ && code_ == Code::kGetData && number == sent_ - 1;
    if (number != sent_ && !is_sync) return broken(reply);
    if (is_sync && error == 0) return Progress::kMore;
    if (code_ == Code::kSetData && error == kNoNode) {
      send(Code::kCreate, out);
      return Progress::kMore;
    }
    if (code_ == Code::kCreate && error == kNodeExists) {  // another client was faster
      send(Code::kSetData, out);
      return Progress::kMore;
    }
    if (error != 0) {
      reply = {false, error == kNoNode ? "miss" : "zookeeper " + std::to_string(error), {}};
      return is_sync ? Progress::kDoneAndClose : Progress::kDone;  // the reply to getData is still to come
    }
    judge_body(message.substr(kReplyHeaderSize), reply);
    return Progress::kDone;
  }

  void judge_body(std::string_view body, Reply& reply) const {
    reply = {true, {}, {}};
    const auto size = static_cast<std::int32_t>(values_.size());
    if (code_ == Code::kCreate) {
      if (!body.ends_with(path_)) reply = {false, "reply without the path", {}};
    } else if (code_ == Code::kSetData) {
      if (body.size() != kStatSize || int_at(body, kDataLengthInStat) != size)
        reply = {false, "reply without the size", {}};
    } else if (int_at(body, 0) != size || body.size() != kLengthSize + values_.size() + kStatSize) {
      reply = {false, "value of another size", {}};
    } else {
      reply.value = body.substr(kLengthSize, values_.size());
    }
  }

  const Values& values_;
  bool syncs_;
  bool has_session_ = false;
  Operation operation_;
  std::string path_;
  Code code_ = Code::kSetData;  // of the last request
  std::int32_t sent_ = 0;       // its number
  std::string in_;
  std::size_t at_ = 0;  // the end of the last complete message
};

}  // namespace

std::unique_ptr<Protocol> make_zookeeper(const Values& values, bool syncs) {
  return std::make_unique<ZooKeeperProtocol>(values, syncs);
}

}  // namespace patronus::bench
