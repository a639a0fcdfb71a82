// Sites as a sheet. It has a row for each endpoint, and rows with the same name are one site.
#pragma once

#include <string>
#include <vector>

#include "core/state/sdwan/table_ops.h"
#include "core/state/sdwan/tables.h"
#include "io/protocols/sheets/sheet.h"
#include "io/services/sdwan/file_reading.h"
#include "io/services/sdwan/site_json.h"

namespace patronus::api::site_sheet {

// Adds the sheet's sites to the operation, and returns notes on what was assumed.
[[nodiscard]] std::vector<std::string> read(const sheets::Sheet& sheet, SheetErrors& errors, LinesRead& lines,
                                            ImportSitesOp& op);

// Exports all sites as CSV. The routing columns appear only if a site uses them, so that earlier releases can
// import the file otherwise.
[[nodiscard]] std::string csv_of(const Tables& tables);

}  // namespace patronus::api::site_sheet
