// The value of a key that is a string to Redis clients: a plain value, or a long string, which is stored in
// parts (core/state/kv/collections/long_string.h).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/protocol.h"
#include "core/state/kv/collections/long_string.h"
#include "core/state/redis/call.h"

namespace patronus::protocol {
// APPEND and SETRANGE store a large value in parts.
inline constexpr Version kEditedStrings = 5;
}  // namespace patronus::protocol

namespace patronus::redis {

// A command's private copy of a string, which it changes and then stores with save(). All methods count their
// work.
class StoredString {
 public:
  // These fail if the key has another type. A missing key has no bytes.
  StoredString(Call& c, std::string_view key) : StoredString(c, key, c.find(key)) {}
  StoredString(Call& c, std::string_view key, Value value);

  [[nodiscard]] bool exists() const { return static_cast<bool>(value_); }
  // The stored value. Use it only before grow() or write().
  [[nodiscard]] const Value& value() const { return value_; }
  [[nodiscard]] size_t size() const { return size_; }

  // All bytes, valid until the next call of a function that isn't const.
  [[nodiscard]] std::string_view text();
  // Bytes beyond the end are zeros.
  [[nodiscard]] std::string read(size_t offset, size_t count) const;
  // Like run_from(), for commands that look at many bytes without copying them.
  [[nodiscard]] StoredRun next_run(size_t offset) const;
  // Replies with the whole string, or with null if the key is missing.
  void reply() const;
  // Like reply(), but it must be the end of the command's reply, since it may write in steps (Call::rest).
  void end_reply() const;
  void end_reply(Ranks range) const;

  // Call it before write(). It pads the string with zeros to `size`. A plain value becomes a long string if
  // it then has more than `plain_max` bytes.
  void grow(size_t size, size_t plain_max);
  void write(size_t offset, std::string_view bytes);
  // Stores the string. The key keeps its expiry and lease, and a plain value keeps its content type.
  void save();

 private:
  [[nodiscard]] std::string_view plain() const;
  void reply(Ranks range) const;

  Call& c_;
  std::string_view key_;
  Value value_;
  size_t size_ = 0;
  bool is_long_ = false;
  std::optional<std::string> copy_;  // of a plain value that changes, or for text()
};

// The `plain_max` for StoredString::grow() in APPEND and SETRANGE.
[[nodiscard]] size_t plain_edited_max(const Call& c);
// The `plain_max` for StoredString::grow() in bitmap commands.
[[nodiscard]] size_t plain_bitmap_max();
// Fails the command if `bytes` exceeds the size limit of a string.
void check_string_size(const Call& c, size_t bytes);
// Stores `content`, as a long string if it is too large for a plain value.
void put_string(Call& c, const KeyView& content);
// Replaces the bytes of a string. The key keeps its expiry and lease, and a plain value keeps its content
// type.
void change_string(Call& c, std::string_view key, const Item& old, std::string_view bytes);

}  // namespace patronus::redis
