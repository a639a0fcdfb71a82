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
#include "io/contract/fields.h"
#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/offsite/shipping.h"

namespace patronus::backup {

inline constexpr size_t kTextMax = 500;
inline constexpr size_t kUrlMax = 2 * limits::kBackupTargetBytesMax;

inline constexpr contract::Schema kWhole = contract::integer(0);
inline constexpr contract::Schema kName = contract::text(kTextMax);
// The writer may have replaced each invalid UTF-8 byte by three bytes.
inline constexpr contract::Schema kSentence = contract::text(3 * kTextMax);
inline constexpr contract::Schema kPerTarget = contract::at_most(limits::kBackupTargetsMax);

struct TargetReport {
  BODY();
  std::string FIELD(name, kName);
  std::string FIELD(url, contract::text(kUrlMax));
  std::string FIELD(generation, kName);  // Litestream's generation; empty if there is none yet
  // the target has this generation's WAL up to here
  std::optional<LogPosition> FIELD(replica, contract::kOptional);
  int64_t FIELD(covered_ms, kWhole);  // Unix time up to which the target has everything; 0 if unknown
  // Release 0.4.0 reads no report without these three fields, or without Report::state_kept_ms.
  uint64_t FIELD(state_revision, kWhole);
  int64_t FIELD(state_ms, kWhole);
  std::string FIELD(state_fault, kSentence);
  friend bool operator==(const TargetReport&, const TargetReport&) = default;
};

// Result of verifying the copy at one target.
struct VerifyReport {
  BODY();
  std::string FIELD(target, kName);
  bool FIELD(ok);
  int64_t FIELD(at_ms, kWhole);
  uint64_t FIELD(revision, kWhole);      // index of the copy
  uint64_t FIELD(rows, kWhole);          // in all tables of the copy
  std::string FIELD(detail, kSentence);  // for the operator: what was compared, or the error
  friend bool operator==(const VerifyReport&, const VerifyReport&) = default;
};

struct Report {
  BODY();
  std::string FIELD(node, kName);
  std::string FIELD(cluster, kName);  // 32 hexadecimal digits; empty if it was never known
  int64_t FIELD(at_ms, kWhole);
  bool FIELD(runs);                      // whether Litestream runs
  std::string FIELD(detail, kSentence);  // an error, or what the supervisor waits for; empty if all is well
  LogPosition FIELD(shadow);
  std::vector<TargetReport> FIELD(targets, kPerTarget);
  // The latest result for each target; empty before the first verification.
  std::vector<VerifyReport> FIELD(verified, kPerTarget);
  int64_t FIELD(state_kept_ms, kWhole);
  // The last completed requests.
  uint64_t FIELD(now_done, kWhole);
  int64_t FIELD(now_ms, kWhole);            // every target has everything up to this Unix time
  std::string FIELD(now_fault, kSentence);  // why `backup now` failed; empty on success
  uint64_t FIELD(verify_done, kWhole);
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
