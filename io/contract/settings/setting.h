// A setting is a member of Config or LiveSettings, whose initial value is the default, and a row beside it.
// The flag, the variable, the checks, the help, the manual's reference and the cluster's API follow from
// that.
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

// A member with its type and limits. The functions in `setting` make them.
struct SettingMember {
  std::string value = {};   // in a spelling that reads back the same
  std::string limits = {};  // for people; may be empty
  // Sets the member, or returns what is wrong and a remedy. May be null.
  std::function<std::string(const std::string& text)> read = nullptr;
  std::string if_unset = value;  // is read if no source has the setting
  bool is_path = false;
  bool may_be_empty = false;         // an empty text is a value of its own
  std::string_view depends_on = {};  // a setting that is read first; the two are valid only together
};

// PATRONUS_<name> in the environment and the file, --<name in lower case with dashes> as a flag.
struct Setting {
  std::string_view name;
  SettingMember member = {};
  std::string_view help = {};
  std::string default_text = member.if_unset.empty() ? member.value : member.if_unset;  // for people
  protocol::Version since = 0;  // of a live one: the version that the cluster needs to set it

  std::string variable() const { return "PATRONUS_" + std::string(name); }
  std::string flag() const;
};

// It refers to the members of the struct that has made it.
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
// For one that make_config() reads together with others, such as an address and its certificate.
[[nodiscard]] inline SettingMember shown(const std::string& value) { return {value}; }

// An empty text leaves the member as it is.
[[nodiscard]] SettingMember unless_empty(SettingMember member);
[[nodiscard]] SettingMember depending_on(std::string_view name, SettingMember member);

}  // namespace setting
}  // namespace patronus
