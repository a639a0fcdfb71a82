#include "io/services/sdwan/ignored_columns.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/network.h"
#include "io/base/text.h"
#include "io/protocols/sheets/cells.h"
#include "io/services/sdwan/file_reading.h"

namespace patronus::api {
namespace {

// Shorter headings, such as "lat" and "cost", resemble too many unrelated words.
constexpr size_t kMisspeltLettersMin = 4;
constexpr size_t kPrefixLettersMin = 6;

// True if at most one letter is wrong, missing or extra, or two neighbours are swapped.
bool is_misspelling(std::string_view typed, std::string_view known) {
  if (known.size() < kMisspeltLettersMin) return false;
  for (; !typed.empty() && known.starts_with(typed.front()); known.remove_prefix(1)) typed.remove_prefix(1);
  for (; !typed.empty() && known.ends_with(typed.back()); known.remove_suffix(1)) typed.remove_suffix(1);
  if (typed.size() <= 1 && known.size() <= 1) return true;
  return typed.size() == 2 && known.size() == 2 && typed[0] == known[1] && typed[1] == known[0];
}

// For example "Netwroks", or "Cost per GB (CHF)".
bool resembles(const sheets::Heading& heading, const sheets::Column& column) {
  std::vector<std::string> names = list_items(column.aliases);
  std::erase(names.emplace_back(column.name), '_');
  const auto is_misspelt = [&](const std::string& name) { return is_misspelling(heading.essence, name); };
  const auto is_prefix = [&](const std::string& name) {
    return name.size() >= kPrefixLettersMin && heading.essence.starts_with(name);
  };
  return std::ranges::any_of(names, is_misspelt) || std::ranges::any_of(names, is_prefix) ||
         std::ranges::any_of(list_items(column.fallbacks), is_misspelt);
}

// True if the cell begins with an IP address or a network. An IPv4 address may have a port.
bool has_ip_address(const std::string& cell) {
  const std::string_view first = std::string_view(cell).substr(0, cell.find_first_of(" ,;\n"));
  return Network::parse(first) || Network::parse(first.substr(0, first.find(':')));
}

// Why an ignored column seems to be meant for a field; empty if it doesn't.
std::string sign_of_use(const sheets::Sheet& sheet, const sheets::Heading& heading,
                        std::span<const sheets::Column> columns) {
  if (heading.outranked != sheets::kNoColumn) {
    const sheets::Heading* rival = sheet.heading_of(heading.outranked);
    if (rival == nullptr || rival->is_confirmed) return "";
    return "it could be the " + std::string(columns[heading.outranked].name) + " column instead of " +
           sheets::shown(rival->text);
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    if (!sheet.has_column[i] && resembles(heading, columns[i]))
      return "its heading resembles " + std::string(columns[i].name);
  }
  const auto address = std::ranges::find_if(heading.samples, has_ip_address);
  return address == heading.samples.end() ? "" : "it contains addresses such as " + sheets::shown(*address);
}

}  // namespace

std::vector<sheets::Fault> check_ignored_columns(const sheets::Sheet& sheet,
                                                 std::span<const sheets::Column> columns) {
  std::vector<sheets::Fault> faults;
  for (size_t i = 0; i < sheet.headings.size(); ++i) {
    const sheets::Heading& heading = sheet.headings[i];
    if (heading.column != sheets::kNoColumn || heading.is_confirmed) continue;
    const std::string sign = sign_of_use(sheet, heading, columns);
    if (sign.empty()) continue;
    std::string reason =
        heading.text.empty()
            ? "column " + std::to_string(i + 1) + " has no heading, but " + sign + "; add a heading"
            : "column " + sheets::shown(heading.text) + " would be ignored, but " + sign +
                  "; map it to a field, or to ignore it, " + mapping_advice(heading.text, "none");
    faults.push_back({sheet.header_row, "", std::move(reason)});
  }
  return faults;
}

}  // namespace patronus::api
