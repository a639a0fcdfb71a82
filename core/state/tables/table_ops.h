// Operations on the dashboard's tables, as they are in the log. The node that takes a request creates the
// ids. Times are the entries' stamps.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"

namespace patronus {

// Where a site can be reached: the address of its probe responder on one of its lines.
struct SiteEndpoint {
  std::string address;         // host:port, for UDP; unique within the site
  std::string interface_type;  // such as fiber or lte; the user chooses the name
  uint64_t cost_per_gb_micros = 0;

  void serialize(auto& ar) {
    ar(address, limits::kEndpointAddressBytesMax);
    ar(interface_type, limits::kInterfaceTypeBytesMax);
    ar(cost_per_gb_micros);
  }
  friend bool operator==(const SiteEndpoint&, const SiteEndpoint&) = default;
};
struct SiteFields {
  std::string name;  // unique among sites
  std::vector<SiteEndpoint> endpoints;
  uint32_t key_generation = 1;  // of the key with which its responder authenticates itself

  void serialize(auto& ar) {
    ar(name, limits::kTableNameBytesMax);
    ar(endpoints, limits::kSiteEndpointsMax, 16);
    ar(key_generation);
  }
  friend bool operator==(const SiteFields&, const SiteFields&) = default;
};

enum class PathPreference : uint8_t { kScore = 1, kLatency = 2, kLoss = 3, kCost = 4 };
// How traffic goes from one site to another. Each endpoint of the source with each endpoint of the
// destination is a path of the policy.
struct PolicyFields {
  std::string name;  // unique among policies
  bool enabled = true;
  std::string source_site;
  std::string destination_site;
  PathPreference prefer = PathPreference::kScore;
  std::optional<uint32_t> max_latency_us;
  std::optional<uint32_t> max_jitter_us;
  std::optional<uint32_t> max_loss_ppm;

  void serialize(auto& ar) {
    ar(name, limits::kTableNameBytesMax);
    ar(enabled);
    ar(source_site, limits::kTableIdBytesMax);
    ar(destination_site, limits::kTableIdBytesMax);
    ar(prefer, PathPreference::kCost);
    ar(max_latency_us);
    ar(max_jitter_us);
    ar(max_loss_ppm);
  }
  friend bool operator==(const PolicyFields&, const PolicyFields&) = default;
};

// Creates or changes a site or policy.
template <typename Fields, uint8_t kItsTag>
struct PutEntityOp {
  static constexpr uint8_t kTag = kItsTag;
  std::string id;
  bool create = false;  // true: the id must not exist; false: it must
  Fields fields;
  std::optional<Index> expected;  // mod_revision

  void serialize(auto& ar) {
    ar(id, limits::kTableIdBytesMax);
    ar(create);
    ar(fields);
    ar(expected);
  }
  friend bool operator==(const PutEntityOp&, const PutEntityOp&) = default;
};
template <typename Fields, uint8_t kItsTag>
struct DeleteEntityOp {
  static constexpr uint8_t kTag = kItsTag;
  std::string id;
  std::optional<Index> expected;

  void serialize(auto& ar) {
    ar(id, limits::kTableIdBytesMax);
    ar(expected);
  }
  friend bool operator==(const DeleteEntityOp&, const DeleteEntityOp&) = default;
};
using PutSiteOp = PutEntityOp<SiteFields, 0>;
using DeleteSiteOp = DeleteEntityOp<SiteFields, 1>;
using PutPolicyOp = PutEntityOp<PolicyFields, 2>;
using DeletePolicyOp = DeleteEntityOp<PolicyFields, 3>;

struct PathKey {
  std::string source_site;
  std::string source_endpoint;  // address
  std::string destination_site;
  std::string destination_endpoint;

  void serialize(auto& ar) {
    ar(source_site, limits::kTableIdBytesMax);
    ar(source_endpoint, limits::kEndpointAddressBytesMax);
    ar(destination_site, limits::kTableIdBytesMax);
    ar(destination_endpoint, limits::kEndpointAddressBytesMax);
  }
  friend auto operator<=>(const PathKey&, const PathKey&) = default;
};
// The name of a path's row (core/state/row_table.h).
[[nodiscard]] std::string row_name(const PathKey& key);
void read_name(std::string_view name, PathKey& key);

// Results of probes by the leader's SD-WAN engine. Results for endpoints and paths that no longer exist are
// ignored.
struct EndpointVerdict {
  std::string site;
  std::string address;
  bool reachable = false;
  int64_t seen_wall_ms = 0;  // time of its last response; 0: never

  void serialize(auto& ar) {
    ar(site, limits::kTableIdBytesMax);
    ar(address, limits::kEndpointAddressBytesMax);
    ar(reachable);
    ar(seen_wall_ms);
  }
  friend bool operator==(const EndpointVerdict&, const EndpointVerdict&) = default;
};
enum class PathStatus : uint8_t { kUp = 1, kDegraded = 2, kDown = 3 };
struct PathVerdict {
  PathKey key;
  PathStatus status = PathStatus::kDown;
  uint32_t latency_us = 0;
  uint32_t jitter_us = 0;
  uint32_t loss_ppm = 0;
  uint8_t score = 0;  // 0 to 100

  void serialize(auto& ar) {
    ar(key);
    ar(status, PathStatus::kDown);
    ar(latency_us);
    ar(jitter_us);
    ar(loss_ppm);
    ar(score);
    ar.check(loss_ppm <= 1'000'000 && score <= 100);
  }
  friend bool operator==(const PathVerdict&, const PathVerdict&) = default;
};
struct VerdictsOp {
  static constexpr uint8_t kTag = 4;
  std::vector<EndpointVerdict> endpoints;
  std::vector<PathVerdict> paths;

  void serialize(auto& ar) {
    ar(endpoints, limits::kVerdictsPerEntryMax, 17);
    ar(paths, limits::kVerdictsPerEntryMax, 30);
  }
  friend bool operator==(const VerdictsOp&, const VerdictsOp&) = default;
};

using TableOp = std::variant<PutSiteOp, DeleteSiteOp, PutPolicyOp, DeletePolicyOp, VerdictsOp>;

// Why these fields can't be a site's or policy's; nullopt if they can. This checks names, addresses and
// numbers. Conflicts with other sites and policies are checked when the entry is applied. `field` names the
// wrong field.
struct FieldFault {
  std::string field;
  std::string reason;
};
[[nodiscard]] std::optional<FieldFault> fault_of(const SiteFields& fields);
[[nodiscard]] std::optional<FieldFault> fault_of(const PolicyFields& fields);

// 16 hexadecimal digits.
[[nodiscard]] std::string path_id(const PathKey& key);

}  // namespace patronus
