#include "io/contract/applications/rule_path.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "io/base/json/utf8.h"
#include "io/base/percent.h"
#include "io/base/unicode.h"

namespace patronus::api {

bool is_path_syntax(char c) {
  return static_cast<unsigned char>(c) < ' ' || c == 0x7f ||
         std::string_view("/\\;?#%").find(c) != std::string_view::npos;
}

std::optional<std::string> normalize_rule_path(std::string& path) {
  std::string typed = without_stray_spaces(path);
  if (typed.empty()) return "is empty; write / for all paths";
  if (typed.find("://") != std::string::npos) return "is a URL; write only its path, such as /admin";
  if (typed.ends_with("/**")) typed.pop_back();
  if (typed.ends_with("/*")) typed.pop_back();
  if (typed.find_first_of("*{}|^") != std::string::npos || typed.ends_with('$') ||
      typed.find("/:") != std::string::npos)
    return "is a pattern; write a path such as /admin, which also stands for all paths below it";
  std::string normal;
  for (size_t begin = 0; begin < typed.size();) {
    const size_t end = std::min(typed.find('/', begin), typed.size());
    const std::string_view raw = std::string_view(typed).substr(begin, end - begin);
    begin = end + 1;
    if (raw.empty()) continue;
    const std::string segment = percent_decoded(raw).value_or("%");
    const std::string loose = folded(segment);
    if (!json::is_valid_utf8(segment) || std::ranges::any_of(loose, is_path_syntax))
      return "has a character that applications read in different ways: \\ ; ? # %, a control character, or "
             "an encoded /; a rule is for a path without a query";
    if (loose.find_first_not_of(". ") == std::string::npos) return "has a segment such as '.' or '..'";
    normal += "/" + segment;
  }
  if (normal.size() > limits::kLoginPathBytesMax)
    return "is longer than " + std::to_string(limits::kLoginPathBytesMax) + " bytes";
  path = normal.empty() ? "/" : std::move(normal);
  return std::nullopt;
}

}  // namespace patronus::api
