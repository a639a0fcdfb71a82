#include "io/protocols/tls/named_file.h"

#include <system_error>
#include <variant>

#include "io/base/limits.h"
#include "io/base/small_file.h"

namespace patronus::tls {

std::string read_file(const NamedFile& file, std::string_view remedy, std::string& content) {
  std::variant<std::string, int> read = read_text_file(file.path, limits::kTlsFileBytesMax);
  if (const int* error = std::get_if<int>(&read)) {
    return file.text() + " can't be read: " + std::generic_category().message(*error) + std::string(remedy);
  }
  content = std::move(std::get<std::string>(read));
  return "";
}

}  // namespace patronus::tls
