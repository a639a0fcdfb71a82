// Import and export of sites and policies as files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/limits.h"
#include "io/contract/route.h"
#include "io/contract/sdwan/limits.h"

namespace patronus::contract {

struct ImportChange {
  std::string name = {};
  std::string action = {};
  std::vector<std::string> fields = {};
  std::optional<std::string> text = {};

  Object table() {
    return {{"name", name},
            {"action", action, one_of("create change")},
            {"fields", fields, "The changed fields. Empty for a new item."},
            {"text", text, kOptional,
             "For a change: the old and new values, and the policies that lose a path."}};
  }
};

struct ImportColumn {
  std::string heading = {};
  std::string meaning = {};
  std::vector<std::string> samples = {};

  Object table() {
    return {{"heading", heading},
            {"meaning", meaning, kOrNull,
             "The field that the column is mapped to, or null if the column is ignored."},
            {"samples", samples, "The first few distinct values in the column."}};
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
              "Number of changes that remove an uplink, gateway, network or tag used by a policy from a "
              "site, or remove a limit from a policy. These changes are listed first."},
             {"changes", changes, at_most(limits::kImportItemsShown), "The first changes in the import."},
             {"notes", notes, "Notes about assumptions made and input ignored."},
             {"columns", columns, kOptional, "The columns of a spreadsheet. Returned in a dry run."}}};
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
