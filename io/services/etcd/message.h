// Reads requests in either encoding: protobuf for gRPC, or its JSON mapping. JSON is read as tolerantly as by
// etcd: names in snake_case or camelCase, 64-bit numbers as numbers or texts, bytes in base64 or as a list of
// numbers, enumerators by name or number. A missing field has its default, and unknown ones are ignored.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/base/json/value.h"
#include "io/protocols/grpc/protobuf.h"
#include "io/services/etcd/errors.h"

namespace patronus::etcd {

enum class Encoding : uint8_t { kJson, kProtobuf };

// As in etcd's rpc.proto.
struct Field {
  uint32_t number = 0;
  std::string_view name;
};

// A call that is no stream has one message of JSON, and what follows it is ignored.
enum class Call : uint8_t { kSingle, kStream };
// At least one: an empty body is an empty message.
Result<std::vector<picojson::value>, Error> parse_messages(std::string_view body, Call call);

class Message {
 public:
  using Names = std::initializer_list<std::string_view>;

  // Both must outlive this. `fault` gets the first mistake; then the fields that are wrong have their
  // default.
  Message(const picojson::value& value, std::string& fault);
  Message(std::string_view protobuf, std::string& fault);

  [[nodiscard]] bool has(Field field) const;
  [[nodiscard]] std::string bytes(Field field) const;
  [[nodiscard]] std::string text(Field field) const;
  [[nodiscard]] int64_t integer(Field field) const;
  [[nodiscard]] bool boolean(Field field) const;
  // The position of the enumerator in `names`. They are numbered from 0.
  [[nodiscard]] size_t choice(Field field, Names names) const;
  // Without numbers that have no name.
  [[nodiscard]] std::vector<size_t> choices(Field field, Names names) const;
  [[nodiscard]] std::optional<Message> message(Field field) const;
  [[nodiscard]] std::vector<Message> messages(Field field) const;

 private:
  // Null if the field is missing or null, or in the other encoding.
  [[nodiscard]] const picojson::value* find(std::string_view name) const;
  [[nodiscard]] const grpc::Fields::One* find(Field field, grpc::Fields::Kind kind) const;
  [[nodiscard]] const picojson::array* list(std::string_view name) const;
  [[nodiscard]] size_t enumerator(std::string_view name, const picojson::value& value, Names names) const;
  [[nodiscard]] std::vector<uint64_t> numbers(Field field) const;
  void wrong(std::string_view name, std::string_view wanted) const;

  // One of these two is empty.
  const picojson::object* object_ = nullptr;
  grpc::Fields fields_;
  std::string* fault_;
};

}  // namespace patronus::etcd
