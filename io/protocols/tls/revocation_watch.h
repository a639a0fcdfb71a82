// Reads the revocation lists again when their file changes. Reading blocks, so call it from a thread that may
// block. Use it from one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "io/protocols/tls/file_changes.h"
#include "io/protocols/tls/named_file.h"
#include "io/protocols/tls/revocation.h"

namespace patronus::tls {

struct RevocationFiles {
  NamedFile lists;
  NamedFile authority;  // must have signed the lists
};

class RevocationWatch {
 public:
  // The result of a check; nullopt if nothing has changed.
  struct Found {
    std::shared_ptr<const RevocationLists> fresh;  // use these lists from now on
    std::string line;                              // to log
    bool is_error = false;
    bool is_reminder = false;  // the lists in use have expired; no file was rejected
  };

  explicit RevocationWatch(RevocationFiles files);

  // Reads the lists for the first time. The error is one line with the variable, the path and a remedy. An
  // expired list is accepted: its revocations are still valid, and refusing to start wouldn't help anybody.
  Result<std::shared_ptr<const RevocationLists>> load();

  // Checks whether the files have changed; `now` is in Unix seconds. A bad file is reported once, and only if
  // it is still bad at the next check (FileChanges). A list with a lower number than the current one is bad
  // too, since an old copy would undo revocations. If the current lists have expired, that is reported once a
  // day.
  [[nodiscard]] std::optional<Found> look(int64_t now, AskedBy asked = AskedBy::kTimer);

 private:
  Result<std::shared_ptr<const RevocationLists>> read() const;
  std::optional<Found> remind(int64_t now);

  RevocationFiles files_;
  FileChanges changes_;
  std::shared_ptr<const RevocationLists> in_use_;
  std::optional<int64_t> reminded_at_;
};

}  // namespace patronus::tls
