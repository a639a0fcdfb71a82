// The node's side of the messages to the backup supervisor (io/services/backups/offsite/mailbox.h).
// CertificateReloader checks it once a second on a thread of libuv's pool.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "io/protocols/tls/file_changes.h"
#include "io/services/backups/offsite/mailbox.h"

namespace patronus::uv {

class BackupMailbox {
 public:
  explicit BackupMailbox(const std::string& database) : directory_(backup::mailbox_of(database)) {}

  // The next look() writes the requests. A later call replaces an earlier one.
  void ask(const backup::Requests& requests);
  // Runs on a thread of the pool. Writes new requests, and returns the report if it has changed.
  std::optional<backup::Report> look();

 private:
  std::string directory_;
  std::mutex mutex_;
  std::optional<backup::Requests> to_write_;
  std::string last_;
};

// Adapts a mailbox to the interface that CertificateReloader needs.
struct BackupWatch {
  std::shared_ptr<BackupMailbox> mailbox;
  std::optional<backup::Report> look(int64_t, tls::AskedBy) const { return mailbox->look(); }
};

}  // namespace patronus::uv
