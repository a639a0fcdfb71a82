#include "io/services/etcd/message.h"

#include <algorithm>
#include <cstddef>

#include "core/base/number_text.h"
#include "io/base/json/base64.h"
#include "io/base/json/json.h"
#include "io/base/text.h"
#include "io/services/etcd/limits.h"

namespace patronus::etcd {
namespace {

// range_end is also called rangeEnd.
std::string camel_case(std::string_view name) {
  std::string text;
  bool is_next_capital = false;
  for (const char c : name) {
    if (c == '_') {
      is_next_capital = true;
      continue;
    }
    const bool is_lower = c >= 'a' && c <= 'z';
    text += is_next_capital && is_lower ? static_cast<char>(c - 'a' + 'A') : c;
    is_next_capital = false;
  }
  return text;
}

std::optional<std::string> bytes_of_numbers(const picojson::array& numbers) {
  std::string bytes;
  for (const picojson::value& number : numbers) {
    if (!number.is<int64_t>() || number.get<int64_t>() < 0 || number.get<int64_t>() > UINT8_MAX)
      return std::nullopt;
    bytes += static_cast<char>(number.get<int64_t>());
  }
  return bytes;
}

std::optional<int64_t> number_in_text(std::string_view text) {
  text = trimmed(text);
  return text == "-0" ? 0 : exact_number(text);
}

}  // namespace

Result<std::vector<picojson::value>, Error> parse_messages(std::string_view body, Call call) {
  std::vector<picojson::value> messages;
  std::string_view rest = trimmed(body).empty() ? "{}" : json::without_mark(body);
  do {
    if (messages.size() == limits::kEtcdMessagesMax) {
      return Error{Code::kInvalidArgument,
                   "a request can contain at most " + std::to_string(limits::kEtcdMessagesMax) + " messages"};
    }
    const size_t begin = body.size() - std::min(rest.size(), body.size());
    auto parsed = json::take_value(rest);
    if (const auto* error = parsed.if_error())
      return Error{Code::kInvalidArgument,
                   error->reason + " at byte " + std::to_string(begin + error->offset)};
    messages.push_back(*std::move(parsed));
  } while (call == Call::kStream && !rest.empty());
  return messages;
}

Message::Message(const picojson::value& value, std::string& fault) : fault_(&fault) {
  if (value.is<picojson::object>()) {
    object_ = &value.get<picojson::object>();
  } else if (!value.is<picojson::null>() && fault.empty()) {
    fault = "each message must be a JSON object";
  }
}

Message::Message(std::string_view protobuf, std::string& fault) : fault_(&fault) {
  if (std::optional<grpc::Fields> fields = grpc::Fields::parse(protobuf, limits::kEtcdFieldsMax)) {
    fields_ = std::move(*fields);
  } else if (fault.empty()) {
    fault = "the message is not valid protobuf, or has more than " + std::to_string(limits::kEtcdFieldsMax) +
            " fields";
  }
}

const picojson::value* Message::find(std::string_view name) const {
  if (object_ == nullptr) return nullptr;
  auto at = object_->find(camel_case(name));
  if (at == object_->end()) at = object_->find(std::string(name));
  return at == object_->end() || at->second.is<picojson::null>() ? nullptr : &at->second;
}

const grpc::Fields::One* Message::find(Field field, grpc::Fields::Kind kind) const {
  const grpc::Fields::One* one = fields_.find(field.number);
  if (one == nullptr || one->kind == kind) return one;
  wrong(field.name, "of the expected type");
  return nullptr;
}

void Message::wrong(std::string_view name, std::string_view wanted) const {
  if (fault_->empty()) *fault_ = std::string(name) + " is not " + std::string(wanted);
}

bool Message::has(Field field) const {
  return find(field.name) != nullptr || fields_.find(field.number) != nullptr;
}

std::string Message::bytes(Field field) const {
  if (object_ == nullptr) return text(field);
  const picojson::value* value = find(field.name);
  std::optional<std::string> decoded = value != nullptr && value->is<picojson::array>()
                                           ? bytes_of_numbers(value->get<picojson::array>())
                                           : json::base64_decode_lines(text(field));
  if (!decoded) wrong(field.name, "base64");
  return std::move(decoded).value_or("");
}

std::string Message::text(Field field) const {
  if (const auto* one = find(field, grpc::Fields::Kind::kBytes)) return std::string(one->bytes);
  const picojson::value* value = find(field.name);
  if (value == nullptr) return {};
  if (value->is<std::string>()) return value->get<std::string>();
  wrong(field.name, "a string");
  return {};
}

int64_t Message::integer(Field field) const {
  if (const auto* one = find(field, grpc::Fields::Kind::kInteger)) return static_cast<int64_t>(one->integer);
  const picojson::value* value = find(field.name);
  if (value == nullptr) return 0;
  if (value->is<int64_t>()) return value->get<int64_t>();
  const std::optional<int64_t> number =
      value->is<std::string>() ? number_in_text(value->get<std::string>()) : std::nullopt;
  if (!number) wrong(field.name, "a 64-bit integer");
  return number.value_or(0);
}

bool Message::boolean(Field field) const {
  if (const auto* one = find(field, grpc::Fields::Kind::kInteger)) return one->integer != 0;
  const picojson::value* value = find(field.name);
  if (value == nullptr) return false;
  if (value->is<bool>()) return value->get<bool>();
  wrong(field.name, "a boolean");
  return false;
}

size_t Message::enumerator(std::string_view name, const picojson::value& value, Names names) const {
  if (value.is<std::string>()) {
    const auto at = std::find(names.begin(), names.end(), value.get<std::string>());
    if (at != names.end()) return static_cast<size_t>(at - names.begin());
  } else if (value.is<int64_t>()) {
    const int64_t number = value.get<int64_t>();
    if (number >= 0 && number < static_cast<int64_t>(names.size())) return static_cast<size_t>(number);
  }
  wrong(name, "a valid enum value");
  return 0;
}

size_t Message::choice(Field field, Names names) const {
  if (object_ == nullptr) return enumerator(field.name, picojson::value(integer(field)), names);
  const picojson::value* value = find(field.name);
  return value == nullptr ? 0 : enumerator(field.name, *value, names);
}

// They may be packed or not.
std::vector<uint64_t> Message::numbers(Field field) const {
  std::vector<uint64_t> all;
  for (const grpc::Fields::One& one : fields_.all()) {
    if (one.number != field.number) continue;
    const auto some = one.kind == grpc::Fields::Kind::kInteger
                          ? std::vector{one.integer}
                          : grpc::Fields::unpack(one.bytes, limits::kEtcdFieldsMax);
    if (!some || all.size() > limits::kEtcdFieldsMax) {
      wrong(field.name, "a list within the length limit");
      break;
    }
    all.insert(all.end(), some->begin(), some->end());
  }
  return all;
}

std::vector<size_t> Message::choices(Field field, Names names) const {
  std::vector<size_t> found;
  for (const uint64_t number : numbers(field)) {
    if (number < names.size()) found.push_back(number);
  }
  if (const picojson::array* all = list(field.name)) {
    for (const picojson::value& one : *all) {
      const bool is_unknown = one.is<int64_t>() && static_cast<uint64_t>(one.get<int64_t>()) >= names.size();
      if (!is_unknown) found.push_back(enumerator(field.name, one, names));
    }
  }
  return found;
}

const picojson::array* Message::list(std::string_view name) const {
  const picojson::value* value = find(name);
  if (value == nullptr) return nullptr;
  if (value->is<picojson::array>()) return &value->get<picojson::array>();
  wrong(name, "a list");
  return nullptr;
}

std::optional<Message> Message::message(Field field) const {
  if (const auto* one = find(field, grpc::Fields::Kind::kBytes)) return Message(one->bytes, *fault_);
  const picojson::value* value = find(field.name);
  return value == nullptr ? std::nullopt : std::optional<Message>(std::in_place, *value, *fault_);
}

std::vector<Message> Message::messages(Field field) const {
  std::vector<Message> found;
  for (const grpc::Fields::One& one : fields_.all()) {
    if (one.number != field.number) continue;
    if (one.kind != grpc::Fields::Kind::kBytes) wrong(field.name, "of the expected type");
    found.emplace_back(one.bytes, *fault_);
  }
  if (const picojson::array* all = list(field.name)) {
    for (const picojson::value& one : *all) found.emplace_back(one, *fault_);
  }
  return found;
}

}  // namespace patronus::etcd
