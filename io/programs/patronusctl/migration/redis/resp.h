// Version 2 of the Redis protocol, as a client speaks it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/programs/patronusctl/base/stop.h"
#include "io/protocols/resp/tokens.h"

namespace patronus::ctl::moving {

using Command = std::vector<std::string>;
void append_command(std::string& out, const Command& command);

struct Reply {
  enum class Kind : uint8_t { kNull, kText, kNumber, kError, kArray };

  Kind kind = Kind::kNull;
  std::string text = {};
  int64_t number = 0;
  std::vector<Reply> items = {};

  [[nodiscard]] bool is_error() const { return kind == Kind::kError; }
  [[nodiscard]] bool is_null() const { return kind == Kind::kNull; }
  // These return a null reply if the item doesn't exist. field() is for an array of alternating names and
  // values.
  [[nodiscard]] const Reply& at(size_t position) const;
  [[nodiscard]] const Reply& field(std::string_view name) const;
};

class ReplyReader {
 public:
  // Appends at least one byte, or throws Stop.
  using Fill = std::function<void(std::string& buffer)>;

  explicit ReplyReader(Fill fill, std::string first = {})
      : fill_(std::move(fill)), buffer_(std::move(first)) {}

  // Reads the next reply. Throws Stop if the bytes are not valid RESP.
  [[nodiscard]] Reply next() { return read(0); }
  [[nodiscard]] bool has_bytes() const { return at_ < buffer_.size(); }

 private:
  Reply read(size_t depth);
  resp::Token take();

  Fill fill_;
  std::string buffer_;
  size_t at_ = 0;
};

}  // namespace patronus::ctl::moving
