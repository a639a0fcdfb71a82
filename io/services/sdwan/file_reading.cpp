#include "io/services/sdwan/file_reading.h"

#include <cmath>
#include <sstream>
#include <utility>
#include <variant>

#include "core/base/result.h"
#include "io/base/json/json.h"
#include "io/base/text.h"
#include "io/contract/limits.h"
#include "io/contract/sdwan/limits.h"
#include "io/protocols/sheets/xlsx/workbook.h"
#include "io/services/sdwan/ignored_columns.h"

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
  if (in.optional_value("cursor") != nullptr)
    in.error("cursor", "indicates that the file contains only one page of a list");
  (void)in.optional_value("revision");
  in.required_objects(in.has("items") ? "items" : form.list, form.items_max, [&](json::Fields& item) {
    skip_read_only(item);
    form.read_item(item);
  });
  if (!in.finish()) errors = in.errors();
}

sheets::Choices choices_in(std::string_view text, std::span<const sheets::Column> columns,
                           std::vector<json::FieldError>& errors) {
  sheets::Choices choices;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    const size_t equals = line.rfind('=');
    const std::string meaning =
        equals == std::string::npos ? "" : ascii_lower(trimmed(std::string_view(line).substr(equals + 1)));
    const auto column = std::ranges::find(columns, meaning, &sheets::Column::name);
    if (column != columns.end() || meaning == "none") {
      choices.columns[sheets::heading_key(line.substr(0, equals))] =
          column == columns.end() ? sheets::kNoColumn : static_cast<size_t>(column - columns.begin());
    } else if (!trimmed(line).empty()) {
      std::string names;
      for (const sheets::Column& one : columns) names.append(one.name).append(", ");
      errors.push_back({"column mapping:", sheets::shown(line) +
                                               " must have the form HEADING=COLUMN, where COLUMN is one of " +
                                               names + "none"});
    }
  }
  return choices;
}

}  // namespace

std::string mapping_advice(std::string_view heading, std::string_view field) {
  return "use the column mapping '" + sheets::heading_key(heading) + "=" + std::string(field) + "'";
}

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
          : sheets::shown(cell) + " must be between " + std::to_string(std::llround(range.least)) + " and " +
                std::to_string(std::llround(range.most)));
  return std::nullopt;
}

void read_file(std::string_view bytes, const FileForm& form, const FileOptions& options, FileFindings& file) {
  const auto refuse = [&](const sheets::Fault& fault) { file.errors.push_back(error_of_file(fault)); };
  sheets::Choices chosen = choices_in(options.columns, form.columns, file.errors);
  chosen.is_preview = options.is_preview;
  if (!file.errors.empty()) return;
  std::variant<sheets::FileText, sheets::Fault> decoded;
  const bool is_workbook = sheets::may_be_workbook(bytes);
  if (!is_workbook) {
    decoded = sheets::text_of_file(bytes);
    if (const auto* fault = std::get_if<sheets::Fault>(&decoded)) return refuse(*fault);
    const std::string_view text = trimmed(std::get<sheets::FileText>(decoded).text);
    // A title of a sheet may begin with '[' too.
    const std::string_view in_list = text.starts_with('[') ? trimmed(text.substr(1)) : text;
    if (in_list.starts_with('{') || in_list == "]") {
      if (!chosen.columns.empty()) return refuse({0, "", "is JSON, so column mappings do not apply"});
      return read_json_file(std::get<sheets::FileText>(decoded).text, form, file.errors);
    }
  }
  WorkMeter unused;
  std::span<const sheets::Column> columns = form.columns;
  const auto read_sheet = [&] {
    return is_workbook
               ? sheets::read_workbook(bytes, options.sheet, columns, form.rows_max,
                                       options.meter != nullptr ? *options.meter : unused, chosen)
               : sheets::read_sheet(std::get<sheets::FileText>(decoded), columns, form.rows_max, chosen);
  };
  std::variant<sheets::Sheet, sheets::Fault> read = read_sheet();
  if (const auto* first = std::get_if<sheets::Sheet>(&read); first != nullptr && form.columns_for) {
    columns = form.columns_for(*first);
    if (columns.size() != form.columns.size()) read = read_sheet();
  }
  if (const auto* fault = std::get_if<sheets::Fault>(&read)) return refuse(*fault);
  auto& sheet = std::get<sheets::Sheet>(read);
  file.notes = std::move(sheet.notes);
  if (!options.is_preview) {
    for (const sheets::Fault& fault : check_ignored_columns(sheet, columns)) refuse(fault);
    SheetErrors errors(form.columns, file.errors);
    if (file.errors.empty()) form.read_rows(sheet, errors);
  }
  for (sheets::Heading& heading : sheet.headings) {
    if (heading.text.empty()) continue;
    if (!chosen.columns.empty()) chosen.columns.erase(sheets::heading_key(heading.text));
    const std::string_view meaning = heading.column == sheets::kNoColumn ? "" : columns[heading.column].name;
    if (!heading.is_confirmed) file.unconfirmed_headings.emplace(meaning, heading.text);
    file.columns.push_back({std::move(heading.text), std::string(meaning), std::move(heading.samples)});
  }
  for (const auto& [heading, column] : chosen.columns)
    refuse({sheet.header_row, "", "missing column heading " + sheets::shown(heading)});
}

}  // namespace patronus::api
