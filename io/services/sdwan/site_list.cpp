#include "io/services/sdwan/site_list.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/base/work.h"
#include "io/base/natural_order.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/contract/sdwan/maintenance_windows.h"
#include "io/contract/sdwan/sites.h"
#include "io/node/operations/objects.h"
#include "io/protocols/sheets/cells.h"
#include "io/services/sdwan/probes/site_health.h"
#include "io/services/sdwan/site_json.h"

namespace patronus::api {
namespace {

std::string searchable(std::string_view text) { return is_ascii(text) ? ascii_lower(text) : folded(text); }

class SiteFilter {
 public:
  SiteFilter(const Tables& tables, const http::Request& request, int64_t now_wall_ms)
      : tables_(tables),
        now_wall_ms_(now_wall_ms),
        tag_(request.param("tag")),
        status_(request.param("status")) {
    if (const std::string* text = request.param("find")) part_of_name_ = searchable(sheets::cleaned(*text));
    if (const std::string* text = request.param("address")) address_ = ascii_lower(sheets::cleaned(*text));
    if (tag_ != nullptr) cleaned_tag_ = sheets::cleaned(*tag_);
    network_ = Network::parse(address_);
  }

  bool takes(const Site& site) const {
    return (tag_ == nullptr || has_tag(site.fields.details.tags)) &&
           (part_of_name_.empty() || searchable(site.fields.name).contains(part_of_name_)) &&
           (address_.empty() || has_address(site.fields)) && (status_ == nullptr || has_status(site));
  }

 private:
  bool has_tag(const std::vector<std::string>& tags) const {
    return std::ranges::contains(tags, *tag_) || std::ranges::contains(tags, cleaned_tag_);
  }

  bool has_status(const Site& site) const {
    return *status_ == "maintenance" ? sdwan::is_in_maintenance(site.fields.details, now_wall_ms_)
                                     : sdwan::health_of(tables_, site).status == *status_;
  }

  // A whole IP address or network is compared as such, so 10.0.0.1 doesn't find 10.0.0.12.
  bool has_address(const SiteContent& site) const {
    const auto is_on = [&](const SiteEndpoint& line) {
      if (!network_) return ascii_lower(line.address).contains(address_);
      std::string_view host = std::string_view(line.address).substr(0, line.address.rfind(':'));
      if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
      const std::optional<Network> own = Network::parse_address(host);
      return own && network_->masked().contains(*own);
    };
    const auto is_behind = [&](const Network& own) { return network_ && own.overlaps(network_->masked()); };
    return std::ranges::any_of(site.endpoints, is_on) ||
           std::ranges::any_of(site.details.networks, is_behind);
  }

  const Tables& tables_;
  int64_t now_wall_ms_;
  const std::string* tag_;
  const std::string* status_;
  std::string cleaned_tag_;
  std::string part_of_name_;
  std::string address_;
  std::optional<Network> network_;
};

std::optional<Problem> check_list_parameters(const http::Request& request) {
  for (const auto& [name, choices] : {std::pair("status", contract::kSiteStatusFilter.choices),
                                      std::pair("sort", contract::kSiteOrder.choices)}) {
    const std::string* value = request.param(name);
    if (value != nullptr && !std::ranges::contains(list_items(choices), *value)) {
      return Problem::bad_request(
          "bad_parameter",
          std::string(name) + " must be one of " + std::string(choices) + ", not " + sheets::shown(*value));
    }
  }
  return std::nullopt;
}

// Returns the estimated work to filter or sort one site. Non-ASCII names take longer.
Work work_to_list(const Site& site) {
  const std::string& name = site.fields.name;
  return (2 + site.fields.endpoints.size()) * limits::kRedisFindWork + (is_ascii(name) ? 0 : 4 * name.size());
}

}  // namespace

Step list_sites(SdwanService& node, const http::Request& request, const ReadResult& read, Now now) {
  if (std::optional<Problem> wrong = check_list_parameters(request)) return std::move(*wrong);
  const Tables& tables = node.state.tables();
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  const SiteFilter filter(tables, request, now_ms);
  const PageWanted paging = page_in(request);
  Pager<contract::SiteView> page(paging, read);
  if (const std::string* name = request.param("name")) {
    const Site* site = tables.site_by_name(*name);
    if (site != nullptr && filter.takes(*site)) (void)page.add(site->id, view_of(tables, *site, now_ms));
    return page.response();
  }
  if (const std::string* sort = request.param("sort"); sort == nullptr || *sort == "id") {
    for (auto at = tables.sites().upper_bound(paging.after); at != tables.sites().end(); ++at) {
      node.state.meter().add(work_to_list(at->second));
      if (filter.takes(at->second) && !page.add(at->first, view_of(tables, at->second, now_ms))) break;
    }
    return page.response();
  }
  // The cursor is a name.
  const std::string after = natural_key(paging.after);
  std::vector<std::pair<std::string, const Site*>> later;
  for (const auto& [id, site] : tables.sites()) {
    node.state.meter().add(work_to_list(site));
    if (!filter.takes(site)) continue;
    if (std::string key = natural_key(site.fields.name); key > after)
      later.emplace_back(std::move(key), &site);
  }
  std::ranges::partial_sort(later,
                            later.begin() + static_cast<ptrdiff_t>(std::min(later.size(), paging.limit + 1)));
  for (const auto& [key, site] : later) {
    if (!page.add(site->fields.name, view_of(tables, *site, now_ms))) break;
  }
  return page.response();
}

}  // namespace patronus::api
