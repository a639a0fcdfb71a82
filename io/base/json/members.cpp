#include "io/base/json/members.h"

namespace patronus::json {

std::string text_of(const picojson::value& object, const std::string& member) {
  if (!object.is<picojson::object>() || !object.contains(member)) return "-";
  const picojson::value& value = object.get(member);
  return value.is<picojson::null>() ? "-" : value.to_str();
}

bool is_true(const picojson::value& object, const std::string& member) {
  return text_of(object, member) == "true";
}

const picojson::array& array_of(const picojson::value& object, const std::string& member) {
  static const picojson::array kNone;
  if (!object.is<picojson::object>()) return kNone;
  const picojson::value& value = object.get(member);
  return value.is<picojson::array>() ? value.get<picojson::array>() : kNone;
}

}  // namespace patronus::json
