#include "io/base/natural_order.h"

#include <algorithm>
#include <cstddef>

#include "core/base/text.h"
#include "io/base/unicode.h"

namespace patronus {

std::string natural_key(std::string_view name) {
  const std::string plain = is_ascii(name) ? ascii_lower(name) : folded(name);
  std::string key;
  for (size_t at = 0; at < plain.size();) {
    const size_t end = std::min(plain.find_first_not_of("0123456789", at), plain.size());
    if (end == at) {
      key += plain[at++];
      continue;
    }
    // A number is written with its length first, so that a shorter number comes before a longer one.
    const size_t first = std::min(plain.find_first_not_of('0', at), end);
    key.append(1, '0').append(1, static_cast<char>(std::min<size_t>(end - first, 254) + 1));
    key.append(plain, first, end - first);
    at = end;
  }
  return key.append(1, '\0').append(name);
}

}  // namespace patronus
