// Import and export of sites and policies as files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct ImportChange {
  std::string name = {};
  std::string action = {};
  std::vector<std::string> fields = {};
  std::optional<std::string> text = {};

  Object table() {
    return {{"name", name},
            {"action", action, one_of("create change")},
            {"fields", fields, "Those that change; empty for a new one."},
            {"text", text, kOptional, "Of a change: old and new values, and the policies that lose a path."}};
  }
};

struct ImportColumn {
  std::string heading = {};
  std::string meaning = {};
  std::vector<std::string> samples = {};

  Object table() {
    return {{"heading", heading},
            {"meaning", meaning, kOrNull, "The column as which it is read; null: it is ignored."},
            {"samples", samples, "Its first different values."}};
  }
};

struct TableImport {
  bool dry_run = false;
  uint64_t created = 0;
  uint64_t changed = 0;
  uint64_t unchanged = 0;
  uint64_t removals = 0;
  std::vector<ImportChange> changes = {};
  std::vector<std::string> notes = {};
  std::vector<ImportColumn> columns = {};

  Object table() {
    return {"Import",
            {{"dry_run", dry_run},
             {"created", created},
             {"changed", changed},
             {"unchanged", unchanged},
             {"removals", removals, kLater,
              "How many of the changes remove a line, a gateway, a network or a tag that a policy uses from "
              "a site, or a limit from a policy. They are listed first."},
             {"changes", changes, at_most(limits::kImportItemsShown), "The first ones."},
             {"notes", notes, "What was assumed or ignored."},
             {"columns", columns, kOptional, "Of a sheet, in a dry run."}}};
  }
};

// The body of an import is the file's bytes: CSV, JSON or .xlsx. Parameters: dry_run, columns, only_columns,
// and sheet (the name of a workbook's sheet); for sites also add (keep the lines that the file doesn't name)
// and default_port.
constexpr Route<TableImport> kImportSites{"/api/v1/sites/import", Method::kPost};
constexpr Route<> kExportSites{"/api/v1/sites/export"};
constexpr Route<TableImport> kImportPolicies{"/api/v1/policies/import", Method::kPost};
constexpr Route<> kExportPolicies{"/api/v1/policies/export"};

}  // namespace patronus::contract
