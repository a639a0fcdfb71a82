// The history of findings and alarms.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/contract/fields.h"
#include "io/contract/route.h"

namespace patronus::contract {

// The numbers of these two are stored.
enum class EventSeverity : uint8_t { kWarning, kCritical };
enum class SubjectKind : uint8_t {
  kCluster,
  kNode,
  kBalancer,
  kApplication,
  kNamespace,
  kExport,
  kNetwork,
  kSite,
  kPolicy
};

// What a finding is about.
struct EventSubject {
  SubjectKind kind = SubjectKind::kCluster;
  std::string id = {};
  std::string name = {};
  std::string endpoint = {};

  [[nodiscard]] bool is_of_network() const { return kind >= SubjectKind::kNetwork; }

  Object table() {
    return {"EventSubject",
            {{"kind", kind, one_of("cluster node balancer application namespace export network site policy"),
              "network, site and policy are used for alarms."},
             {"id", id, kOrNull, "null for the cluster and the network."},
             {"name", name, kOrNull,
              "The subject's name when the event started. Differs from the ID only for sites and policies."},
             {"endpoint", endpoint, kOptional, "The address of the site's uplink."}}};
  }
};

struct Acknowledgement {
  std::string user = {};
  std::string name = {};
  Time at = {};

  Object table() {
    return {{"user", user, "The ID of the user or token."},
            {"name", name, "The user's email address or the token's name."},
            {"at", at}};
  }
};

struct ClusterEvent {
  std::string id = {};
  std::string code = {};
  EventSubject subject = {};
  EventSeverity severity = EventSeverity::kWarning;
  std::string text = {};
  std::string remedy = {};
  std::string command = {};
  bool is_last_resort = false;
  Time began_at = {};
  Time ended_at = {};
  uint64_t flaps = 0;
  bool in_maintenance = false;
  std::optional<Acknowledgement> acknowledged = {};

  [[nodiscard]] bool is_open() const { return ended_at.unix_ms == 0; }

  Object table() {
    return {
        "ClusterEvent",
        {{"id", id, "A stable ID that is also included in notifications."},
         {"code", code, "The code of the finding or alarm, for example silent or site_down."},
         {"subject", subject},
         {"severity", severity, one_of("warning critical"),
          "The highest severity that the event has reached."},
         {"text", text, "Description of the problem when the event started or when its severity increased."},
         {"remedy", remedy, "The suggested fix. Ends with the command, if there is one."},
         {"command", command, kOrNull},
         {"last_resort", is_last_resort, kOptional,
          "The command is destructive; try the other steps in the remedy first. Omitted if false."},
         {"began_at", began_at},
         {"ended_at", ended_at, kOrNull, "null while the event is open."},
         {"flaps", flaps, "Number of times the problem cleared and recurred."},
         {"in_maintenance", in_maintenance,
          "Whether the affected site is in maintenance or the affected node is drained."},
         {"acknowledged", acknowledged, "null if the event has not been acknowledged."}}};
  }
};

constexpr Route<Page<ClusterEvent>> kListEvents{"/api/v1/cluster/events"};
constexpr Route<ClusterEvent> kGetEvent{"/api/v1/cluster/events/{id}"};
constexpr Route<ClusterEvent> kAcknowledgeEvent{"/api/v1/cluster/events/{id}/acknowledge", Method::kPost};

}  // namespace patronus::contract
