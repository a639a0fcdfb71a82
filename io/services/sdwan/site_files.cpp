// Files of sites. A sheet has a row for each endpoint, and rows with the same name are one site.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/base/text.h"
#include "io/contract/codec.h"
#include "io/contract/limits.h"
#include "io/node/operations/tables.h"
#include "io/services/sdwan/file_reading.h"
#include "io/services/sdwan/site_json.h"
#include "io/services/sdwan/table_files.h"

namespace patronus::api {
namespace site_sheet {
namespace {

enum : uint8_t { kName, kAddress, kInterface, kCost, kTags, kLatitude, kLongitude };
constexpr sheets::Column kColumns[] = {{"name", true, "site sitename"},
                                       {"address", true, "endpoint"},
                                       {"interface_type", true, "interface"},
                                       {"cost_per_gb", false, "cost costgb", true},
                                       {"tags", false, "tag"},
                                       {"latitude", false, "lat", true},
                                       {"longitude", false, "lon lng long", true}};
// The address in the row of a site without endpoints. An empty one is a mistake, such as a sum below the
// rows.
constexpr std::string_view kNoAddress = "none";

std::vector<std::string> tags_in(const std::string& cell) {
  std::string text = sheets::text_in(cell);
  std::ranges::replace(text, ';', ',');
  std::ranges::replace(text, '\n', ',');
  std::vector<std::string> tags;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find(',', at), text.size());
    std::string tag(trimmed(std::string_view(text).substr(at, end - at)));
    const bool is_wanted = tags.size() <= limits::kSiteTagsMax && !tag.empty();
    if (is_wanted && std::ranges::count(tags, tag) == 0) tags.push_back(std::move(tag));
    at = end + 1;
  }
  return tags;
}

class Reader {
 public:
  Reader(const sheets::Sheet& sheet, SheetErrors& errors, ImportSitesOp& op)
      : sheet_(sheet),
        errors_(errors),
        op_(op),
        costs_(sheet, kCost, "", true),
        degrees_(sheet, kLatitude, "\u00B0", false) {}

  void read() {
    op_.has_costs = sheet_.has_column[kCost];
    for (const sheets::SheetRow& row : sheet_.rows) {
      if (errors_.count() < limits::kImportErrorsMax) add(row);
    }
  }

 private:
  // The site as this row alone describes it.
  SiteContent content_of(const sheets::SheetRow& row) {
    SiteContent content{{sheets::text_in(row.cells[kName]), {}, 1}, {tags_in(row.cells[kTags]), {}, {}}};
    const std::string address = sheets::text_in(row.cells[kAddress]);
    const auto cost = errors_.number(row, kCost, costs_,
                                     {kMicros, 0, static_cast<double>(limits::kCostMicrosMax) / kMicros});
    if (address.empty()) {
      errors_.add(row.number, kAddress, "is empty; write host:port, or none for a site without endpoints");
    } else if (ascii_lower(address) != kNoAddress) {
      content.endpoints.push_back({address, sheets::text_in(row.cells[kInterface]),
                                   cost ? static_cast<uint64_t>(*cost) : SiteEndpoint::kUnknownCost});
    }
    const size_t known = errors_.count();
    const auto latitude = errors_.number(row, kLatitude, degrees_, {kMicros, -90, 90});
    const auto longitude = errors_.number(row, kLongitude, degrees_, {kMicros, -180, 180});
    if (latitude && longitude) content.details.coordinates = Coordinates{*latitude, *longitude};
    if (latitude.has_value() != longitude.has_value() && errors_.count() == known)
      errors_.add(row.number, latitude ? kLongitude : kLatitude, "is empty; give both coordinates or none");
    return content;
  }

  void add(const sheets::SheetRow& row) {
    const size_t known = errors_.count();
    const SiteContent content = content_of(row);
    if (const std::optional<FieldFault> fault = fault_of(content)) {
      const std::string column = fault->field.substr(fault->field.rfind('.') + 1);
      const auto at = std::ranges::find(kColumns, column, &sheets::Column::name);
      const std::string cell = at == std::end(kColumns) ? "" : row.cells[static_cast<size_t>(at - kColumns)];
      errors_.add(row.number, column, (cell.empty() ? "" : sheets::shown(cell) + " ") + fault->reason);
    }
    if (errors_.count() > known) return;
    const auto [at, is_new] = places_.try_emplace(content.name, op_.rows.size());
    if (is_new) {
      DetailsChange& details = op_.rows.emplace_back(ImportedSite{{content.name, {}, 0}}).details;
      if (sheet_.has_column[kTags]) details.tags.emplace();
      if (sheet_.has_column[kLatitude] || sheet_.has_column[kLongitude]) details.coordinates.emplace();
    }
    merge(row.number, content, op_.rows[at->second]);
  }

  // Tags and coordinates may stand in one row of a site, or be the same in several.
  void merge(size_t row, const SiteContent& content, ImportedSite& site) {
    const std::string earlier = "an earlier row of the site " + sheets::shown(content.name);
    if (!content.details.tags.empty()) {
      if (site.details.tags->empty()) site.details.tags = content.details.tags;
      if (!std::ranges::is_permutation(*site.details.tags, content.details.tags))
        errors_.add(row, kTags, "differs from " + earlier);
    }
    if (content.details.coordinates) {
      if (!*site.details.coordinates) *site.details.coordinates = content.details.coordinates;
      if (*site.details.coordinates != content.details.coordinates)
        errors_.add(row, kLatitude, "the coordinates differ from " + earlier);
    }
    std::vector<SiteEndpoint>& endpoints = site.fields.endpoints;
    for (const SiteEndpoint& endpoint : content.endpoints) {
      if (std::ranges::count(endpoints, endpoint.address, &SiteEndpoint::address) > 0) {
        errors_.add(row, kAddress, "is also in " + earlier);
      } else if (endpoints.size() == limits::kSiteEndpointsMax) {
        errors_.add(row, kAddress, "a site has at most " + std::to_string(endpoints.size()) + " endpoints");
      } else {
        endpoints.push_back(endpoint);
      }
    }
  }

  const sheets::Sheet& sheet_;
  SheetErrors& errors_;
  ImportSitesOp& op_;
  sheets::NumberColumn costs_;
  sheets::NumberColumn degrees_;
  std::map<std::string, size_t> places_;  // in op_.rows, by name
};

void add_rows(sheets::SheetWriter& out, const SiteContent& site) {
  std::vector<std::string> cells(std::size(kColumns));
  cells[kName] = sheets::text_cell(site.name);
  for (const std::string& tag : site.details.tags) cells[kTags] += (cells[kTags].empty() ? "" : ", ") + tag;
  cells[kTags] = sheets::text_cell(cells[kTags]);
  if (site.details.coordinates) {
    cells[kLatitude] = sheets::number_cell(site.details.coordinates->latitude, 6);
    cells[kLongitude] = sheets::number_cell(site.details.coordinates->longitude, 6);
  }
  cells[kAddress] = kNoAddress;
  if (site.endpoints.empty()) out.add_row(cells);
  for (const SiteEndpoint& endpoint : site.endpoints) {
    cells[kAddress] = sheets::address_cell(endpoint.address);
    cells[kInterface] = sheets::text_cell(endpoint.interface_type);
    cells[kCost] =
        !endpoint.has_cost() ? "" : sheets::number_cell(static_cast<int64_t>(endpoint.cost_per_gb_micros), 6);
    out.add_row(cells);
  }
}

contract::WantedSite exported(const contract::SiteView& view) {
  contract::WantedSite site{
      view.name, {}, view.tags, std::make_optional(view.latitude), std::make_optional(view.longitude)};
  for (const contract::LineView& line : view.endpoints)
    site.endpoints.push_back({line.address, line.interface_type, line.cost_per_gb, line.cost_unknown});
  return site;
}

}  // namespace
}  // namespace site_sheet

TableFile<ImportSitesOp> read_sites_file(std::string_view bytes) {
  TableFile<ImportSitesOp> file;
  std::set<std::string> names;
  std::set<bool> costs;
  const auto read_item = [&](json::Fields& in) {
    const size_t known = in.errors().size();
    const ImportedSite& site = file.op.rows.emplace_back(read_site_fields(in, &costs));
    if (in.errors().size() == known) judge_site(in, site);
    const picojson::value* generation = in.optional_value("key_generation");
    if (in.optional_value("maintenance") != nullptr || (generation != nullptr && generation->to_str() != "1"))
      file.notes = {"maintenance and key_generation are not imported"};
    if (!site.name().empty() && !names.insert(site.name()).second) in.error("name", "is there twice");
  };
  const auto read_rows = [&](const sheets::Sheet& sheet, SheetErrors& errors) {
    site_sheet::Reader(sheet, errors, file.op).read();
  };
  read_file(bytes,
            {"sites", limits::kSitesMax, site_sheet::kColumns, limits::kEndpointsMax + limits::kSitesMax,
             read_item, read_rows},
            file.errors, file.notes);
  if (costs == std::set{false}) file.op.has_costs = false;
  if (costs.size() > 1)
    file.notes.emplace_back("some endpoints have no cost_per_gb, so their cost is unknown");
  return file;
}

std::string sites_file(const Tables& tables, bool as_json) {
  if (!as_json) {
    sheets::SheetWriter out(site_sheet::kColumns);
    for (const Site* site : sorted_by_name(tables.sites())) site_sheet::add_rows(out, site->fields);
    return std::move(out).finish();
  }
  // A line for each site, for diff and grep.
  std::string text = "{\"sites\":[";
  for (const Site* site : sorted_by_name(tables.sites())) {
    text += text.ends_with('[') ? "\n" : ",\n";
    text += contract::to_json(site_sheet::exported(view_of(tables, *site)));
  }
  return text + "\n]}\n";
}

}  // namespace patronus::api
