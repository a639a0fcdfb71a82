// A setting is a member of Config or LiveSettings, whose initial value is the default, plus a row (Setting)
// in that struct's table. The flag, the environment variable, the validation, the help, the manual's
// reference and the cluster's API are all generated from the row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/protocol.h"
#include "core/base/time.h"

namespace patronus {

// Formats and parses one member. The functions in namespace `setting` create one for each type of value.
struct SettingMember {
  std::string value = {};   // the current value, in a form that `read` accepts
  std::string limits = {};  // the allowed values, for the help; may be empty
  // Parses `text` into the member. Returns an error message, or "" on success. May be null.
  std::function<std::string(const std::string& text)> read = nullptr;
  std::string if_unset = value;  // passed to `read` if no flag, variable or file has the setting
  bool is_path = false;
  bool may_be_empty = false;         // an empty text is a valid value, and doesn't mean "unset"
  std::string_view depends_on = {};  // a setting that is read first; the two are valid only together
};

// PATRONUS_<name> in the environment and the file, --<name in lower case with dashes> as a flag.
struct Setting {
  std::string_view name;
  SettingMember member = {};
  std::string_view help = {};
  std::string default_text = member.if_unset.empty() ? member.value : member.if_unset;  // for people
  protocol::Version since = 0;  // for a live setting: the lowest cluster version that can set it

  std::string variable() const { return "PATRONUS_" + std::string(name); }
  std::string flag() const;
};

// A table holds references into the struct that created it, and must not outlive that struct.
using SettingTable = std::vector<Setting>;

namespace setting {

[[nodiscard]] SettingTable joined(std::initializer_list<SettingTable> parts);

// A limit of a duration, and what messages call it.
struct Bound {
  Duration value;
  std::string text;
};
[[nodiscard]] Bound bound(const std::string& text);
[[nodiscard]] SettingMember duration(Duration& member, const Bound& min, const Bound& max);
[[nodiscard]] SettingMember duration(Duration& member, const std::string& min, const std::string& max);
[[nodiscard]] SettingMember duration_or_none(Duration& member, const std::string& min,
                                             const std::string& max);
[[nodiscard]] SettingMember size(size_t& member, size_t min, size_t max);
// The member is 0 while it is not set.
[[nodiscard]] SettingMember size_or_none(size_t& member, size_t min, size_t max);
[[nodiscard]] SettingMember number(size_t& member, size_t min, size_t max);
[[nodiscard]] SettingMember priority(uint8_t& member, uint8_t max);
[[nodiscard]] SettingMember on_or_off(bool& member);
[[nodiscard]] SettingMember either(bool& member, const std::string& if_false, const std::string& if_true);
// `if_empty` is shown for an empty member.
[[nodiscard]] SettingMember text(std::string& member, const std::string& if_empty = {});
[[nodiscard]] SettingMember path(std::string& member);
[[nodiscard]] SettingMember identifier(std::string& member, bool (*is_valid)(const std::string&),
                                       const std::string& what, const std::string& example);
// A setting without a parser, which make_config() reads together with others, such as an address and its
// certificate.
[[nodiscard]] inline SettingMember shown(const std::string& value) { return {value}; }

// An empty text leaves the member as it is.
[[nodiscard]] SettingMember unless_empty(SettingMember member);
[[nodiscard]] SettingMember depending_on(std::string_view name, SettingMember member);

}  // namespace setting
}  // namespace patronus
