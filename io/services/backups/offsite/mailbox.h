// Messages between a node and its backup supervisor (patronusctl backup run): two small files in a directory
// beside the database. The supervisor writes a report about the backup; the node writes requests. Files are
// replaced atomically, limited in size and parsed strictly: a damaged file counts as missing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/types.h"
#include "io/base/backup_requests.h"
#include "io/services/backups/offsite/shipping.h"

namespace patronus::backup {

struct TargetReport {
  std::string name;
  std::string url;
  std::string generation;              // Litestream's generation; empty if there is none yet
  std::optional<LogPosition> replica;  // the target has this generation's WAL up to here
  int64_t covered_ms = 0;              // Unix time up to which the target has everything; 0 if unknown
  // Release 0.4.0 reads no report without these three fields, or without Report::state_kept_ms.
  uint64_t state_revision = 0;
  int64_t state_ms = 0;
  std::string state_fault = {};

  contract::Object table();
  friend bool operator==(const TargetReport&, const TargetReport&) = default;
};

// Result of verifying the copy at one target.
struct VerifyReport {
  std::string target;
  bool ok = false;
  int64_t at_ms = 0;
  uint64_t revision = 0;  // index of the copy
  uint64_t rows = 0;      // in all tables of the copy
  std::string detail;     // for the operator: what was compared, or the error

  contract::Object table();
  friend bool operator==(const VerifyReport&, const VerifyReport&) = default;
};

struct Report {
  std::string node;
  std::string cluster;  // 32 hexadecimal digits; empty if it was never known
  int64_t at_ms = 0;
  bool runs = false;   // whether Litestream runs
  std::string detail;  // an error, or what the supervisor waits for; empty if all is well
  LogPosition shadow;
  std::vector<TargetReport> targets;
  // The latest result for each target; empty before the first verification.
  std::vector<VerifyReport> verified;
  int64_t state_kept_ms = 0;
  // The last completed requests.
  uint64_t now_done = 0;
  int64_t now_ms = 0;     // every target has everything up to this Unix time
  std::string now_fault;  // why `backup now` failed; empty on success
  uint64_t verify_done = 0;

  contract::Object table();
  friend bool operator==(const Report&, const Report&) = default;
};

// The directory beside this database, and the files in it.
[[nodiscard]] std::string mailbox_of(const std::string& database);
[[nodiscard]] std::string report_path(const std::string& mailbox);
[[nodiscard]] std::string requests_path(const std::string& mailbox);

// JSON of at most kBackupReportBytesMax bytes. Long texts are truncated.
[[nodiscard]] std::string encode(const Report& report);
[[nodiscard]] std::string encode(const Requests& requests);
// Nullopt if the text isn't valid.
[[nodiscard]] std::optional<Report> decode_report(std::string_view text);
[[nodiscard]] std::optional<Requests> decode_requests(std::string_view text);

// The output of the supervisor's child process.
[[nodiscard]] std::string encode(const std::vector<VerifyReport>& verified);
[[nodiscard]] std::optional<std::vector<VerifyReport>> decode_verified(std::string_view text);

}  // namespace patronus::backup
