// A PostgreSQL exporter that runs with --follow reports its progress in a key. The key always gets the same
// time to live, so its remaining TTL gives the report's age without comparing the clocks of two machines.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/contract/fields.h"

namespace patronus {

// The namespace of the reports, and of the exporters' locks and markers.
inline constexpr std::string_view kExportNamespace = "postgres-export";
inline constexpr std::string_view kExportRecordPrefix = "report.";
inline constexpr Duration kExportRecordLife = std::chrono::days(30);
inline constexpr Duration kExportRecordInterval = std::chrono::seconds(5);
// A report is overdue when its age exceeds the exporter's own interval by this much.
inline constexpr Duration kExportRecordPatience = std::chrono::minutes(2);

struct ExportRecord {
  BODY();
  std::string FIELD_OR(place, "-");  // such as "schema patronus of …"
  int64_t FIELD(revision);
  int64_t FIELD(interval_ms);
};

}  // namespace patronus
