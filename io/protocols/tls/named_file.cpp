#include "io/protocols/tls/named_file.h"

#include "io/base/limits.h"
#include "io/base/small_file.h"

namespace patronus::tls {

Result<std::string> read_file(const NamedFile& file, std::string_view remedy) {
  Result<std::string> read = read_text_file(file.path, limits::kTlsFileBytesMax);
  if (read.ok()) return read;
  return Error::invalid(file.text() + " can't be read: " + read.message() + std::string(remedy));
}

}  // namespace patronus::tls
