#include "io/services/sdwan/file_reading.h"

#include <cmath>
#include <utility>
#include <variant>

#include "core/base/result.h"
#include "io/base/json/json.h"
#include "io/base/text.h"
#include "io/contract/limits.h"
#include "io/protocols/sheets/xlsx/workbook.h"

namespace patronus::api {
namespace {

json::FieldError error_of_file(const sheets::Fault& fault) { return {fault.place(), fault.reason}; }

// What the API says about an item besides its fields, so that its lists can be imported too.
void skip_read_only(json::Fields& in) {
  for (const char* name : {"id", "status", "last_seen", "selected_path", "compliance", "created_at",
                           "create_revision", "mod_revision", "version"})
    (void)in.optional_value(name);
}

void read_json_file(const std::string& text, const FileForm& form, std::vector<json::FieldError>& errors) {
  std::variant<picojson::value, json::Error> parsed = json::parse(
      text, {.bytes_max = text.size(), .depth_max = 6, .members_max = limits::kImportJsonMembersMax});
  if (const auto* error = std::get_if<json::Error>(&parsed)) {
    const auto line = std::ranges::count(std::string_view(text).substr(0, error->offset), '\n') + 1;
    errors.push_back({"line " + std::to_string(line) + ":", error->reason});
    return;
  }
  auto& whole = std::get<picojson::value>(parsed);
  if (whole.is<picojson::array>()) {
    picojson::value items(picojson::object_type, false);
    items.get<picojson::object>()[std::string(form.list)].swap(whole);
    whole.swap(items);
  }
  json::Fields in(whole);
  if (in.optional_value("cursor") != nullptr) in.error("cursor", "shows that this is only a page of a list");
  (void)in.optional_value("revision");
  in.required_objects(in.has("items") ? "items" : form.list, form.items_max, [&](json::Fields& item) {
    skip_read_only(item);
    form.read_item(item);
  });
  if (!in.finish()) errors = in.errors();
}

}  // namespace

void SheetErrors::add(size_t row, size_t column, std::string reason) {
  add(row, columns_[column].name, std::move(reason));
}

void SheetErrors::add(size_t row, std::string_view field, std::string reason) {
  const std::string column(field.substr(field.rfind('.') + 1));
  errors_.push_back(error_of_file({row, column, std::move(reason)}));
}

std::optional<int64_t> SheetErrors::number(const sheets::SheetRow& row, size_t column,
                                           const sheets::NumberColumn& numbers, const Range& range) {
  const std::string& cell = row.cells[column];
  if (sheets::cleaned(cell).empty()) return std::nullopt;
  Result<double> read = numbers.read(cell);
  const double* value = read.if_ok();
  if (value != nullptr && *value >= range.least && *value <= range.most)
    return std::llround(*value * range.factor);
  add(row.number, column,
      value == nullptr
          ? read.message()
          : sheets::shown(cell) + " is not between " + std::to_string(std::llround(range.least)) + " and " +
                std::to_string(std::llround(range.most)));
  return std::nullopt;
}

void read_file(std::string_view bytes, const FileForm& form, std::vector<json::FieldError>& errors,
               std::vector<std::string>& notes, const FileOptions& options) {
  std::variant<sheets::Sheet, sheets::Fault> read;
  if (sheets::may_be_workbook(bytes)) {
    WorkMeter unused;
    read = sheets::read_workbook(bytes, options.sheet, form.columns, form.rows_max,
                                 options.meter != nullptr ? *options.meter : unused);
  } else {
    const std::variant<sheets::FileText, sheets::Fault> decoded = sheets::text_of_file(bytes);
    if (const auto* fault = std::get_if<sheets::Fault>(&decoded))
      return errors.push_back(error_of_file(*fault));
    const auto& file = std::get<sheets::FileText>(decoded);
    const std::string_view text = trimmed(file.text);
    // A title of a sheet may begin with '[' too.
    const std::string_view in_list = text.starts_with('[') ? trimmed(text.substr(1)) : text;
    if (in_list.starts_with('{') || in_list == "]") return read_json_file(file.text, form, errors);
    read = sheets::read_sheet(file, form.columns, form.rows_max);
  }
  if (const auto* fault = std::get_if<sheets::Fault>(&read)) return errors.push_back(error_of_file(*fault));
  auto& sheet = std::get<sheets::Sheet>(read);
  SheetErrors found(form.columns, errors);
  form.read_rows(sheet, found);
  notes.insert(notes.begin(), sheet.notes.begin(), sheet.notes.end());
}

}  // namespace patronus::api
