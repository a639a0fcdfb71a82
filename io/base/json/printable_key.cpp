#include "io/base/json/printable_key.h"

#include <algorithm>

#include "core/base/text.h"
#include "io/base/json/utf8.h"

namespace patronus {

std::string printable_key(std::string_view key) {
  std::string text;
  size_t at = 0;
  while (at < std::min(key.size(), kPrintedKeyBytesMax)) {
    const auto byte = static_cast<unsigned char>(key[at]);
    const size_t length = json::utf8_sequence(key, at);
    if (length == 0 || byte < ' ' || byte == 0x7f || byte == '\\') {
      text += "\\x" + hex_encoded(key.substr(at, 1));
      ++at;
    } else {
      text += key.substr(at, length);
      at += length;
    }
  }
  return at < key.size() ? text + "..." : text;
}

}  // namespace patronus
