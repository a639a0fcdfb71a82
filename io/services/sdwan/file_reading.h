// What the files of sites and of policies share (table_files.h).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/base/json/fields.h"
#include "io/protocols/sheets/cells.h"
#include "io/protocols/sheets/sheet.h"
#include "io/services/sdwan/table_files.h"

namespace patronus::api {

// Ends an error that a column mapping resolves. `field` may be none.
[[nodiscard]] std::string mapping_advice(std::string_view heading, std::string_view field);

// Collects the errors of a sheet.
class SheetErrors {
 public:
  SheetErrors(std::span<const sheets::Column> columns, std::vector<json::FieldError>& errors)
      : columns_(columns), errors_(errors) {}

  void add(size_t row, size_t column, std::string reason);
  // The column is the end of the fault's field.
  void add(size_t row, std::string_view field, std::string reason);
  [[nodiscard]] size_t count() const { return errors_.size(); }

  struct Range {
    double factor = 1;  // to the unit of the state
    double least = 0;   // in the unit of the file, like the next
    double most = 0;
  };
  // nullopt if the cell is empty or wrong.
  [[nodiscard]] std::optional<int64_t> number(const sheets::SheetRow& row, size_t column,
                                              const sheets::NumberColumn& numbers, const Range& range);

 private:
  std::span<const sheets::Column> columns_;
  std::vector<json::FieldError>& errors_;
};

struct FileForm {
  std::string_view list;  // the member of a JSON file that has the items
  size_t items_max = 0;
  std::span<const sheets::Column> columns;
  size_t rows_max = 0;
  std::function<void(json::Fields&)> read_item;
  std::function<void(const sheets::Sheet&, SheetErrors&)> read_rows;
  // Returns the columns with which to read the sheet again, if its headings need more than `columns`.
  std::function<std::span<const sheets::Column>(const sheets::Sheet&)> columns_for = {};
};
// Calls read_item() or read_rows().
void read_file(std::string_view bytes, const FileForm& form, const FileOptions& options, FileFindings& file);

template <typename Rows>
[[nodiscard]] auto sorted_by_name(const Rows& rows) {
  std::vector<const typename Rows::mapped_type*> sorted;
  sorted.reserve(rows.size());
  for (const auto& row : rows) sorted.push_back(&row.second);
  std::ranges::sort(sorted, [](const auto* a, const auto* b) { return a->fields.name < b->fields.name; });
  return sorted;
}

}  // namespace patronus::api
