// Reads certificates again when their files change. Reading blocks, so call it from a thread that may block.
// Use it from one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "io/protocols/tls/context.h"
#include "io/protocols/tls/file_changes.h"

namespace patronus::tls {

class CertificateWatch {
 public:
  // The result of a check; nullopt if nothing has changed.
  struct Found {
    std::shared_ptr<const Context> fresh;  // use it for new connections
    std::string line;                      // to log
    bool is_error = false;
  };

  CertificateWatch(Role role, CredentialFiles files);

  // Reads the files for the first time. The error is one line with the variable, the path and a remedy.
  Result<std::shared_ptr<const Context>> load();

  // Checks whether the files have changed; `now` is in Unix seconds. Bad files are reported once, and only if
  // they are still bad at the next check (FileChanges). A certificate that has expired or isn't valid yet is
  // bad too.
  [[nodiscard]] std::optional<Found> look(int64_t now, AskedBy asked = AskedBy::kTimer);

 private:
  Result<std::shared_ptr<const Context>> read(std::optional<int64_t> now) const;

  Role role_;
  CredentialFiles files_;
  FileChanges changes_;
};

}  // namespace patronus::tls
