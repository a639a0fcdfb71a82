#include "io/etcd/message.h"

#include <algorithm>
#include <cstddef>

#include "core/base/number_text.h"
#include "io/base/text.h"
#include "io/etcd/limits.h"
#include "io/json/base64.h"
#include "io/json/json.h"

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

std::variant<std::vector<picojson::value>, Error> parse_messages(std::string_view body, Call call) {
  std::vector<picojson::value> messages;
  std::string_view rest = trimmed(body).empty() ? "{}" : json::without_mark(body);
  do {
    if (messages.size() == limits::kEtcdMessagesMax) {
      return Error{Code::kInvalidArgument,
                   "a request has at most " + std::to_string(limits::kEtcdMessagesMax) + " messages"};
    }
    const size_t begin = body.size() - std::min(rest.size(), body.size());
    std::variant<picojson::value, json::Error> parsed = json::take_value(rest);
    if (const auto* error = std::get_if<json::Error>(&parsed))
      return Error{Code::kInvalidArgument,
                   error->reason + " at byte " + std::to_string(begin + error->offset)};
    messages.push_back(std::get<picojson::value>(std::move(parsed)));
  } while (call == Call::kStream && !rest.empty());
  return messages;
}

Message::Message(const picojson::value& value, std::string& fault) : fault_(fault) {
  if (value.is<picojson::object>()) {
    object_ = &value.get<picojson::object>();
  } else if (!value.is<picojson::null>() && fault_.empty()) {
    fault_ = "a message is a JSON object";
  }
}

const picojson::value* Message::find(std::string_view name) const {
  if (object_ == nullptr) return nullptr;
  auto at = object_->find(camel_case(name));
  if (at == object_->end()) at = object_->find(std::string(name));
  return at == object_->end() || at->second.is<picojson::null>() ? nullptr : &at->second;
}

void Message::wrong(std::string_view name, std::string_view wanted) const {
  if (fault_.empty()) fault_ = std::string(name) + " is not " + std::string(wanted);
}

std::string Message::bytes(std::string_view name) const {
  const picojson::value* value = find(name);
  std::optional<std::string> decoded = value != nullptr && value->is<picojson::array>()
                                           ? bytes_of_numbers(value->get<picojson::array>())
                                           : json::base64_decode_lines(text(name));
  if (!decoded) wrong(name, "base64");
  return std::move(decoded).value_or("");
}

std::string Message::text(std::string_view name) const {
  const picojson::value* value = find(name);
  if (value == nullptr) return {};
  if (value->is<std::string>()) return value->get<std::string>();
  wrong(name, "a text");
  return {};
}

int64_t Message::integer(std::string_view name) const {
  const picojson::value* value = find(name);
  if (value == nullptr) return 0;
  if (value->is<int64_t>()) return value->get<int64_t>();
  const std::optional<int64_t> number =
      value->is<std::string>() ? number_in_text(value->get<std::string>()) : std::nullopt;
  if (!number) wrong(name, "a whole number of 64 bits");
  return number.value_or(0);
}

bool Message::boolean(std::string_view name) const {
  const picojson::value* value = find(name);
  if (value == nullptr) return false;
  if (value->is<bool>()) return value->get<bool>();
  wrong(name, "true or false");
  return false;
}

size_t Message::enumerator(std::string_view name, const picojson::value& value,
                           std::initializer_list<std::string_view> names) const {
  if (value.is<std::string>()) {
    const auto at = std::find(names.begin(), names.end(), value.get<std::string>());
    if (at != names.end()) return static_cast<size_t>(at - names.begin());
  } else if (value.is<int64_t>()) {
    const int64_t number = value.get<int64_t>();
    if (number >= 0 && number < static_cast<int64_t>(names.size())) return static_cast<size_t>(number);
  }
  wrong(name, "a known choice");
  return 0;
}

size_t Message::choice(std::string_view name, std::initializer_list<std::string_view> names) const {
  const picojson::value* value = find(name);
  return value == nullptr ? 0 : enumerator(name, *value, names);
}

std::vector<size_t> Message::choices(std::string_view name,
                                     std::initializer_list<std::string_view> names) const {
  std::vector<size_t> found;
  if (const picojson::array* all = list(name)) {
    for (const picojson::value& one : *all) {
      const bool is_unknown = one.is<int64_t>() && static_cast<uint64_t>(one.get<int64_t>()) >= names.size();
      if (!is_unknown) found.push_back(enumerator(name, one, names));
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

std::optional<Message> Message::message(std::string_view name) const {
  const picojson::value* value = find(name);
  return value == nullptr ? std::nullopt : std::optional<Message>(std::in_place, *value, fault_);
}

std::vector<Message> Message::messages(std::string_view name) const {
  std::vector<Message> found;
  if (const picojson::array* all = list(name)) {
    for (const picojson::value& one : *all) found.emplace_back(one, fault_);
  }
  return found;
}

}  // namespace patronus::etcd
