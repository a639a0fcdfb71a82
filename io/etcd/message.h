// Reads requests in protobuf's JSON mapping, as tolerantly as etcd: names in snake_case or camelCase, 64-bit
// numbers as numbers or texts, bytes in base64 or as a list of numbers, enumerators by name or number. A
// missing field has its default, and unknown ones are ignored.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "io/etcd/errors.h"
#include "io/json/value.h"

namespace patronus::etcd {

// A call that is no stream has one message, and what follows it is ignored.
enum class Call : uint8_t { kSingle, kStream };
// At least one: an empty body is an empty message.
[[nodiscard]] std::variant<std::vector<picojson::value>, Error> parse_messages(std::string_view body,
                                                                               Call call);

class Message {
 public:
  // Both must outlive this. `fault` gets the first mistake; then the fields that are wrong have their
  // default.
  Message(const picojson::value& value, std::string& fault);

  [[nodiscard]] bool has(std::string_view name) const { return find(name) != nullptr; }
  [[nodiscard]] std::string bytes(std::string_view name) const;
  [[nodiscard]] std::string text(std::string_view name) const;
  [[nodiscard]] int64_t integer(std::string_view name) const;
  [[nodiscard]] bool boolean(std::string_view name) const;
  // The position of the enumerator in `names`. They are numbered from 0.
  [[nodiscard]] size_t choice(std::string_view name, std::initializer_list<std::string_view> names) const;
  // Without numbers that have no name.
  [[nodiscard]] std::vector<size_t> choices(std::string_view name,
                                            std::initializer_list<std::string_view> names) const;
  [[nodiscard]] std::optional<Message> message(std::string_view name) const;
  [[nodiscard]] std::vector<Message> messages(std::string_view name) const;

 private:
  // Null if the field is missing or null.
  [[nodiscard]] const picojson::value* find(std::string_view name) const;
  [[nodiscard]] const picojson::array* list(std::string_view name) const;
  [[nodiscard]] size_t enumerator(std::string_view name, const picojson::value& value,
                                  std::initializer_list<std::string_view> names) const;
  void wrong(std::string_view name, std::string_view wanted) const;

  const picojson::object* object_ = nullptr;
  std::string& fault_;
};

}  // namespace patronus::etcd
