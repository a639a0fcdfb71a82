#include "io/base/values/switch.h"

#include <string>

#include "core/base/text.h"
#include "io/base/text.h"

namespace patronus {

std::optional<bool> parse_switch(std::string_view text) {
  const std::string word = ascii_lower(trimmed(text));
  if (word == "on" || word == "true" || word == "yes" || word == "1") return true;
  if (word == "off" || word == "false" || word == "no" || word == "none" || word == "0") return false;
  return std::nullopt;
}

}  // namespace patronus
