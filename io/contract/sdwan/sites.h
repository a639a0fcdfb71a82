// Sites of the SD-WAN, with the endpoints that probes reach.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct LineView {
  std::string address = {};
  std::string interface_type = {};
  double cost_per_gb = 0;
  // Clients send back what they have read, and nodes of earlier releases refuse this field.
  bool cost_unknown = false;
  std::optional<bool> reachable = {};

  Object table() {
    return {{"address", address, "host:port of the site's probe responder, UDP."},
            {"interface_type", interface_type},
            {"cost_per_gb", cost_per_gb, "0 if it is unknown."},
            {"cost_unknown", cost_unknown, kOptional, "Present only if it is true."},
            {"reachable", reachable, "null: not probed yet."}};
  }
};

struct MaintenanceView {
  Time from = {};
  Time until = {};
  std::string reason = {};
  Object table() { return {{"from", from}, {"until", until}, {"reason", reason}}; }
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

  Object table() {
    return {"Site",
            {{"id", id},
             {"name", name},
             {"status", status, one_of("active degraded inactive")},
             {"endpoints", endpoints},
             {"tags", tags},
             {"latitude", latitude},
             {"longitude", longitude},
             {"maintenance", maintenance, "While it lasts, the site raises no alarms."},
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

  Object table() {
    return {{"address", address, text(limits::kEndpointAddressBytesMax),
             "host:port of the site's probe responder, UDP."},
            {"interface_type", interface_type, text(limits::kInterfaceTypeBytesMax)},
            {"cost_per_gb", cost_per_gb, kOptional,
             "null or missing: unknown. If it is missing, a cost of 0 stays."},
            {"cost_unknown", cost_unknown, kOptional, "Ignored if cost_per_gb is above 0."}};
  }
};

struct WantedMaintenance {
  std::optional<Time> from = {};
  Time until = {};
  std::string reason = {};

  Object table() {
    return {{"from", from, kOptional, "Without it: now."},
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

  Object table() {
    return {
        "SiteFields",
        {{"name", name, text(limits::kTableNameBytesMax)},
         {"endpoints", endpoints, at_most(limits::kSiteEndpointsMax)},
         {"tags", tags, optional(at_most(limits::kSiteTagsMax)),
          "If it is missing, it stays as it is, like the next three. null removes those."},
         {"latitude", latitude, kOptional},
         {"longitude", longitude, kOptional},
         {"maintenance", maintenance, kOptional},
         {"key_generation", key_generation, optional(integer(1, 1'000'000'000)),
          "Of the key with which the site's responder proves itself. If it is missing, it stays as it is."}}};
  }
};

struct ProbeKey {
  std::string site = {};
  uint64_t key_generation = 0;
  std::string key = {};

  Object table() {
    return {{"site", site}, {"key_generation", key_generation}, {"key", key, "In base64url."}};
  }
};

constexpr Route<Page<SiteView>> kListSites{"/api/v1/sites"};
constexpr Route<SiteView, WantedSite> kCreateSite{kListSites.path, Method::kPost};
constexpr Route<SiteView> kGetSite{"/api/v1/sites/{id}"};
constexpr Route<SiteView, WantedSite> kPutSite{kGetSite.path, Method::kPut};
constexpr Route<> kDeleteSite{kGetSite.path, Method::kDelete};
constexpr Route<ProbeKey> kGetProbeKey{"/api/v1/sites/{id}/probe-key"};

}  // namespace patronus::contract
