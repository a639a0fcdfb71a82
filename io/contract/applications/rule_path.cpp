#include "io/contract/applications/rule_path.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/state/rights/limits.h"
#include "io/base/json/utf8.h"
#include "io/base/percent.h"
#include "io/base/unicode.h"

namespace patronus::api {

bool is_path_syntax(char c) {
  return static_cast<unsigned char>(c) < ' ' || c == 0x7f || std::string_view("/\\;?#%").contains(c);
}

std::optional<std::string> normalize_rule_path(std::string& path) {
  std::string typed = without_stray_spaces(path);
  if (typed.empty()) return "must not be empty; use / to match all paths";
  if (typed.contains("://")) return "must be a path such as /admin, not a URL";
  if (typed.ends_with("/**")) typed.pop_back();
  if (typed.ends_with("/*")) typed.pop_back();
  if (typed.find_first_of("*{}|^") != std::string::npos || typed.ends_with('$') || typed.contains("/:"))
    return "must not be a pattern; use a path such as /admin, which also matches all paths below it";
  std::string normal;
  for (size_t begin = 0; begin < typed.size();) {
    const size_t end = std::min(typed.find('/', begin), typed.size());
    const std::string_view raw = std::string_view(typed).substr(begin, end - begin);
    begin = end + 1;
    if (raw.empty()) continue;
    const std::string segment = percent_decoded(raw).value_or("%");
    const std::string loose = folded(segment);
    if (!json::is_valid_utf8(segment) || std::ranges::any_of(loose, is_path_syntax))
      return "contains a character that applications interpret inconsistently (\\ ; ? # %, a control "
             "character or an encoded /); rules match paths without a query string";
    if (loose.find_first_not_of(". ") == std::string::npos)
      return "must not contain segments such as '.' or '..'";
    normal += "/" + segment;
  }
  if (normal.size() > limits::kLoginPathBytesMax)
    return "must not be longer than " + std::to_string(limits::kLoginPathBytesMax) + " bytes";
  path = normal.empty() ? "/" : std::move(normal);
  return std::nullopt;
}

}  // namespace patronus::api
