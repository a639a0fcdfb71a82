#include "io/programs/uv/backup_mailbox.h"

#include <utility>

#include "core/base/result.h"
#include "io/services/backups/offsite/limits.h"
#include "io/storage/file.h"

namespace patronus::uv {

void BackupMailbox::ask(const backup::Requests& requests) {
  const std::lock_guard lock(mutex_);
  to_write_ = requests;
}

std::optional<backup::Report> BackupMailbox::look() {
  std::optional<backup::Requests> asked;
  {
    const std::lock_guard lock(mutex_);
    asked = std::exchange(to_write_, std::nullopt);
  }
  if (asked && !replace_file(directory_, "requests.json", backup::encode(*asked)).ok()) {
    // The disk may be full for a moment: the next look tries it again.
    const std::lock_guard lock(mutex_);
    if (!to_write_) to_write_ = asked;
  }
  Result<std::optional<std::string>> read =
      read_if_there(backup::report_path(directory_), limits::kBackupReportBytesMax);
  auto* text = read.if_ok();
  if (text == nullptr || !*text || **text == last_) return std::nullopt;
  last_ = std::move(**text);
  return backup::decode_report(last_);
}

}  // namespace patronus::uv
