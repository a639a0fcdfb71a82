#include "io/contract/settings/setting.h"

#include <charconv>
#include <optional>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "io/base/values/duration.h"
#include "io/base/values/size.h"
#include "io/base/values/switch.h"

namespace patronus {

std::string Setting::flag() const {
  std::string flag = "--";
  for (const char c : ascii_lower(name)) flag += c == '_' ? '-' : c;
  return flag;
}

namespace setting {
namespace {

// Makes a SettingMember::read function. If `parse` returns nullopt, that function returns `complaint`.
template <typename T>
auto reader(T& member, const auto& parse, const std::string& complaint) {
  return [&member, parse, complaint](const std::string& input) {
    const std::optional<T> value = parse(input);
    member = value.value_or(member);
    return value ? "" : complaint;
  };
}

template <typename T>
auto number_between(T min, T max) {
  return [min, max](const std::string& input) {
    T value = 0;
    const auto [end, error] = std::from_chars(input.data(), input.data() + input.size(), value);
    const bool is_number = error == std::errc() && end == input.data() + input.size();
    return is_number && value >= min && value <= max ? std::optional(value) : std::nullopt;
  };
}

SettingMember bounded_duration(Duration& member, const Bound& min, const Bound& max, bool may_be_zero) {
  const std::string range = min.text + " to " + max.text + (may_be_zero ? ", or 0 to disable" : "");
  const auto read = [=, &member](const std::string& input) -> std::string {
    const std::optional<Duration> value = parse_duration(input);
    if (!value) return "is not a valid duration; expected a value such as 5, 5s, 500ms, 1h30m or 7d";
    if ((*value < min.value || *value > max.value) && !(may_be_zero && *value == Duration{0}))
      return "is out of range; expected " + range;
    member = *value;
    return "";
  };
  // The help shows the default in hours, or else in seconds without a unit.
  const int64_t ms = in_ms(member);
  return {spell_duration(member), range, read,
          ms > 0 && ms % 3'600'000 == 0 ? std::to_string(ms / 3'600'000) + "h"
          : ms % 1'000 == 0             ? std::to_string(ms / 1'000)
                                        : format_duration(member)};
}

}  // namespace

SettingTable joined(std::initializer_list<SettingTable> parts) {
  SettingTable all;
  for (const SettingTable& part : parts) all.insert(all.end(), part.begin(), part.end());
  return all;
}

Bound bound(const std::string& text) { return {parse_duration(text).value(), text}; }

SettingMember duration(Duration& member, const Bound& min, const Bound& max) {
  return bounded_duration(member, min, max, false);
}

SettingMember duration(Duration& member, const std::string& min, const std::string& max) {
  return duration(member, bound(min), bound(max));
}

SettingMember duration_or_none(Duration& member, const std::string& min, const std::string& max) {
  return bounded_duration(member, bound(min), bound(max), true);
}

SettingMember size(size_t& member, size_t min, size_t max) {
  const std::string range = format_size(min) + " to " + format_size(max);
  const auto read = [=, &member](const std::string& input) -> std::string {
    const std::optional<uint64_t> bytes = parse_size(input);
    if (!bytes) return "is not a valid size; expected a value such as 64MiB";
    if (*bytes < min || *bytes > max) return "is out of range; expected " + range;
    member = *bytes;
    return "";
  };
  return {format_size(member), range, read};
}

SettingMember size_or_none(size_t& member, size_t min, size_t max) {
  SettingMember whole = size(member, min, max);
  if (member == 0) whole.value = whole.if_unset = "";
  return unless_empty(std::move(whole));
}

SettingMember number(size_t& member, size_t min, size_t max) {
  const std::string range = std::to_string(min) + " to " + std::to_string(max);
  return {std::to_string(member), range,
          reader(member, number_between(min, max), "must be a number from " + range + " (digits only)")};
}

SettingMember priority(uint8_t& member, uint8_t max) {
  const std::string range = "0 to " + std::to_string(max);
  return {std::to_string(member), range,
          reader(member, number_between<uint8_t>(0, max), "is not a valid priority; expected " + range)};
}

SettingMember on_or_off(bool& member) {
  return {member ? "on" : "off", "on or off",
          reader(member, &parse_switch, "is invalid; expected on or off")};
}

SettingMember either(bool& member, const std::string& if_false, const std::string& if_true) {
  const std::string both = if_false + " or " + if_true;
  const auto parse = [=](const std::string& input) {
    const std::string word = ascii_lower(input);
    return word == if_false || word == if_true ? std::optional(word == if_true) : std::nullopt;
  };
  return {member ? if_true : if_false, both, reader(member, parse, "is invalid; expected " + both)};
}

SettingMember text(std::string& member, const std::string& if_empty) {
  return {member.empty() ? if_empty : member, "", reader(member, std::identity(), ""), member};
}

SettingMember path(std::string& member) {
  SettingMember made = text(member);
  made.is_path = true;
  return made;
}

SettingMember identifier(std::string& member, bool (*is_valid)(const std::string&), const std::string& what,
                         const std::string& example) {
  const std::string range =
      "1 to " + std::to_string(limits::kNodeIdBytesMax) + " letters, digits, '.', '-' or '_'";
  const auto read = [=, &member](const std::string& input) {
    member = input;
    return is_valid(input) ? "" : "is not " + what + "; expected " + range + ", for example " + example;
  };
  return {member, range, read};
}

SettingMember unless_empty(SettingMember member) {
  member.read = [read = member.read](const std::string& input) { return input.empty() ? "" : read(input); };
  return member;
}

SettingMember depending_on(std::string_view name, SettingMember member) {
  member.depends_on = name;
  return member;
}

}  // namespace setting
}  // namespace patronus
