// Limits of the files that are read as sheets.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kSheetTitleRowsMax = 100;  // rows that are searched for the header
inline constexpr size_t kSheetColumnsMax = 1'024;
inline constexpr size_t kSheetCellBytesMax = 1'024;
// Including empty rows; as many as a spreadsheet can have.
inline constexpr size_t kSheetRecordsMax = 1'048'576;

// A workbook is read in one turn of the event loop. These suffice for the largest import: 28,000 rows of ten
// cells.
inline constexpr size_t kWorkbookUnpackedBytesMax = 24 * kMiB;  // of all the parts that are read
inline constexpr size_t kWorkbookElementsMax = 1'000'000;       // of their XML
inline constexpr size_t kWorkbookAttributesMax = 1'500'000;
inline constexpr size_t kWorkbookDepthMax = 32;
inline constexpr size_t kWorkbookPartsMax = 4'096;
inline constexpr size_t kWorkbookSheetsMax = 64;
inline constexpr size_t kWorkbookStringsMax = 500'000;
// One shared string or one merged range can fill many cells.
inline constexpr size_t kWorkbookCellsMax = 1'000'000;
inline constexpr size_t kWorkbookTextBytesMax = 8 * kMiB;

}  // namespace patronus::limits
