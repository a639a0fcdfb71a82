// Sites of the SD-WAN, with the endpoints that probes reach.
//
// A form can send its fields as people have typed them. The node reads these texts like the cells of a file
// (site_texts.h), and an error names the field:
//
//   cost_per_gb            "$0.15", "0,15 €"; "" and "unknown" are like null
//   latitude, longitude    "46,95°", "33.9 S"; "" is like null
//   interface_type         "Dark Fiber" is stored as Dark-Fiber, "4G/LTE" as 4G-LTE
//   networks               one text or a list: "10.1.0.0/24; 10.2.0.0 255.255.0.0"
//   tags and their kin     one text or a list: "europe, hub"
//   days, start            "Sunday", "mon-fri", "daily"; "2:00", "2am"
//   time_zone              in any case; an error suggests the name that was probably meant
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/sdwan/limits.h"
#include "io/contract/route.h"
#include "io/contract/sdwan/limits.h"

namespace patronus::contract {

inline constexpr Schema kSiteStatusFilter = one_of("active degraded inactive maintenance");
inline constexpr Schema kSiteOrder = one_of("id name");

struct LineView {
  std::string address = {};
  std::string interface_type = {};
  double cost_per_gb = 0;
  bool cost_unknown = false;
  std::optional<bool> reachable = {};
  std::string gateway = {};
  std::string interface = {};

  Object table() {
    return {{"address", address,
             "The UDP host:port of the site's probe responder, or auto@DEVICE for an uplink without a fixed "
             "address."},
            {"interface_type", interface_type},
            {"cost_per_gb", cost_per_gb, "0 if unknown."},
            {"cost_unknown", cost_unknown, kOptional, "Present only if true."},
            {"reachable", reachable, "null if not probed yet."},
            {"gateway", gateway, kOptional, "The next hop on this uplink, used by the site agent."},
            {"interface", interface, kOptional, "The uplink's network interface on the site's host."}};
  }
};

struct MaintenanceView {
  Time from = {};
  Time until = {};
  std::string reason = {};
  Object table() { return {{"from", from}, {"until", until}, {"reason", reason}}; }
};

// In requests and responses.
struct RecurringMaintenance {
  std::vector<std::string> days = {};
  uint64_t week = 0;
  std::string start = {};
  uint64_t minutes = 0;
  std::string time_zone = {};
  std::string reason = {};

  Object table() {
    return {
        "RecurringMaintenance",
        {{"days", days, at_most(7), "The days on which a window starts: mon, tue, wed, thu, fri, sat, sun."},
         {"week", week, defaulted(integer(0, 5)),
          "0: every week. 1 to 4: only the first to fourth occurrence of the day in each month. 5: the last "
          "occurrence."},
         {"start", start, text(16), "The time of day, such as 02:00."},
         {"minutes", minutes, integer(1, limits::kRecurrenceMinutesMax), "Duration of each window."},
         {"time_zone", time_zone, text(limits::kTimeZoneBytesMax),
          "A time zone, such as Europe/Zurich or UTC."},
         {"reason", reason, defaulted(text(limits::kTableNameBytesMax))}}};
  }
};

struct SiteView {
  std::string id = {};
  std::string name = {};
  std::string status = {};
  std::vector<LineView> endpoints = {};
  std::vector<std::string> tags = {};
  std::optional<double> latitude = {};
  std::optional<double> longitude = {};
  std::optional<MaintenanceView> maintenance = {};
  Time last_seen = {};
  uint64_t key_generation = 0;
  Time created_at = {};
  Index create_revision = {};
  Index mod_revision = {};
  uint64_t version = 0;
  std::vector<std::string> networks = {};
  std::optional<RecurringMaintenance> recurring_maintenance = {};
  bool in_maintenance = false;
  std::optional<MaintenanceView> next_maintenance = {};
  std::string maintenance_problem = {};

  Object table() {
    return {"Site",
            {{"id", id},
             {"name", name},
             {"status", status, one_of("active degraded inactive")},
             {"endpoints", endpoints},
             {"tags", tags, kLater},
             {"latitude", latitude},
             {"longitude", longitude},
             {"maintenance", maintenance, kLater, "The site raises no alarms during this window."},
             {"recurring_maintenance", recurring_maintenance, kOptional},
             {"in_maintenance", in_maintenance, kOptional,
              "Present only during a one-off or recurring maintenance window."},
             {"next_maintenance", next_maintenance, kOptional,
              "The current or next recurring window. Present only if recurring_maintenance is set."},
             {"maintenance_problem", maintenance_problem, kOptional,
              "The reason this node can't apply recurring_maintenance."},
             {"networks", networks, kOptional, "The networks behind the site, such as 10.1.0.0/24."},
             {"last_seen", last_seen, kOrNull},
             {"key_generation", key_generation},
             {"created_at", created_at},
             {"create_revision", create_revision},
             {"mod_revision", mod_revision},
             {"version", version}}};
  }
};

struct WantedLine {
  std::string address = {};
  std::string interface_type = {};
  std::optional<std::optional<double>> cost_per_gb = {};
  bool cost_unknown = false;
  std::optional<std::string> gateway = {};
  std::optional<std::string> interface = {};

  Object table() {
    return {{"address", address, text(limits::kEndpointAddressBytesMax),
             "The UDP host:port of the site's probe responder, or auto@DEVICE for an uplink without a fixed "
             "address."},
            {"interface_type", interface_type, text(limits::kInterfaceTypeBytesMax)},
            {"cost_per_gb", cost_per_gb, kOptional,
             "null or omitted means unknown, except that an existing cost of 0 is kept if omitted. Also "
             "accepts a string such as $0.15."},
            {"cost_unknown", cost_unknown, kOptional, "Ignored if cost_per_gb is greater than 0."},
            {"gateway", gateway, kOptional,
             "An IP address. This field and interface are unchanged if omitted; an empty string clears the "
             "value."},
            {"interface", interface, kOptional, "A Linux network interface name, such as eth1."}};
  }
};

struct WantedMaintenance {
  std::optional<Time> from = {};
  Time until = {};
  std::string reason = {};

  Object table() {
    return {{"from", from, kOptional, "Defaults to the current time."},
            {"until", until},
            {"reason", reason, defaulted(text(limits::kTableNameBytesMax))}};
  }
};

// The node reads it with the reader of files (services/sdwan/site_json.h).
struct WantedSite {
  std::string name = {};
  std::vector<WantedLine> endpoints = {};
  std::optional<std::vector<std::string>> tags = {};
  std::optional<std::optional<double>> latitude = {};
  std::optional<std::optional<double>> longitude = {};
  std::optional<std::optional<WantedMaintenance>> maintenance = {};
  uint64_t key_generation = 0;
  std::optional<std::vector<std::string>> networks = {};
  std::optional<std::optional<RecurringMaintenance>> recurring_maintenance = {};

  Object table() {
    return {"SiteFields",
            {{"name", name, text(limits::kTableNameBytesMax)},
             {"endpoints", endpoints, at_most(limits::kSiteEndpointsMax)},
             {"tags", tags, optional(at_most(limits::kSiteTagsMax)),
              "This field and the next five are unchanged if omitted; null clears the value."},
             {"latitude", latitude, kOptional},
             {"longitude", longitude, kOptional},
             {"maintenance", maintenance, kOptional},
             {"recurring_maintenance", recurring_maintenance, kOptional},
             {"networks", networks, kOptional,
              "The networks behind the site, such as 10.1.0.0/24 or 2001:db8:1::/48."},
             {"key_generation", key_generation, optional(integer(1, 1'000'000'000)),
              "Generation of the key that authenticates the site's responder. Unchanged if omitted."}}};
  }
};

// The node reads it like a site.
struct SitesChange {
  std::vector<std::string> sites = {};
  std::vector<std::string> add_tags = {};
  std::vector<std::string> remove_tags = {};
  std::optional<std::optional<WantedMaintenance>> maintenance = {};
  std::optional<std::optional<RecurringMaintenance>> recurring_maintenance = {};

  Object table() {
    return {{"sites", sites, at_most(limits::kSitesMax), "Site IDs or names."},
            {"add_tags", add_tags, optional(at_most(limits::kSiteTagsMax))},
            {"remove_tags", remove_tags, optional(at_most(limits::kSiteTagsMax))},
            {"maintenance", maintenance, kOptional,
             "This field and recurring_maintenance are unchanged if omitted; null cancels the maintenance."},
            {"recurring_maintenance", recurring_maintenance, kOptional}};
  }
};

struct ChangedSites {
  uint64_t changed = 0;
  uint64_t unchanged = 0;
  Object table() { return {{"changed", changed}, {"unchanged", unchanged}}; }
};

struct ProbeKey {
  std::string site = {};
  uint64_t key_generation = 0;
  std::string key = {};

  Object table() {
    return {{"site", site}, {"key_generation", key_generation}, {"key", key, "Base64url-encoded."}};
  }
};

struct LineProbeTraffic {
  std::string address = {};
  bool is_metered = false;
  uint64_t bytes_per_month = 0;
  std::optional<double> cost_per_month = {};

  Object table() {
    return {{"address", address},
            {"is_metered", is_metered,
             "Whether the uplink is metered. A metered uplink is probed less often while it is idle."},
            {"bytes_per_month", bytes_per_month,
             "Estimated traffic in both directions over 30 days, based on the currently selected paths."},
            {"cost_per_month", cost_per_month, "null if the uplink's cost is unknown."}};
  }
};

// Its parameters: find (a part of the name), tag, status, address, and sort=name.
constexpr Route<Page<SiteView>> kListSites{"/api/v1/sites"};
constexpr Route<ChangedSites, SitesChange> kChangeSites{"/api/v1/sites/change", Method::kPost};
constexpr Route<SiteView, WantedSite> kCreateSite{kListSites.path, Method::kPost};
constexpr Route<SiteView> kGetSite{"/api/v1/sites/{id}"};
constexpr Route<SiteView, WantedSite> kPutSite{kGetSite.path, Method::kPut};
constexpr Route<> kDeleteSite{kGetSite.path, Method::kDelete};
constexpr Route<ProbeKey> kGetProbeKey{"/api/v1/sites/{id}/probe-key"};
constexpr Route<List<LineProbeTraffic>> kGetProbeTraffic{"/api/v1/sites/{id}/probe-traffic"};

}  // namespace patronus::contract
