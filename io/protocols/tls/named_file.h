// Reads a file that a setting names.
#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace patronus::tls {

// A file and the variable that names it, for error messages.
struct NamedFile {
  std::string variable;  // such as "PATRONUS_TLS_CERT"
  std::string path;

  // The beginning of an error message: "PATRONUS_TLS_CERT='/etc/…'".
  std::string text() const { return variable + "='" + path + "'"; }
};

// Reads at most kTlsFileBytesMax bytes. Never blocks, even if the path is a pipe. The error has the variable,
// the path and `remedy`.
Result<std::string> read_file(const NamedFile& file, std::string_view remedy);

}  // namespace patronus::tls
