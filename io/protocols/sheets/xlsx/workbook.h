// Workbooks in the format .xlsx (ECMA-376), as Excel, LibreOffice and libraries save them.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "core/base/result.h"
#include "core/base/work.h"
#include "io/protocols/sheets/sheet.h"

namespace patronus::sheets {

// True for any zip archive; read_workbook() says what else it is.
[[nodiscard]] inline bool may_be_workbook(std::string_view bytes) { return bytes.starts_with("PK\x03\x04"); }

// Reads the sheet with this name. Without a name it reads the visible sheet whose header names the most
// columns. A formula is read as its saved result, and a merged cell is repeated in each of its rows.
Result<Sheet, Fault> read_workbook(std::string_view bytes, std::string_view sheet_name,
                                   std::span<const Column> columns, size_t rows_max, WorkMeter& meter,
                                   const Choices& choices = {});

}  // namespace patronus::sheets
