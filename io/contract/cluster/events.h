// The history of findings and alarms.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/contract/fields.h"
#include "io/contract/route.h"

namespace patronus::contract {

// The values of these two enums are stored, so don't renumber them.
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
  BODY("EventSubject");
  SubjectKind FIELD_OR(kind, SubjectKind::kCluster,
                       one_of("cluster node balancer application namespace export network site policy"),
                       "network, site and policy are used for alarms.");
  std::string FIELD(id, kOrNull, "null for the cluster and the network.");
  std::string FIELD(
      name, kOrNull,
      "The subject's name when the event started. Differs from the ID only for sites and policies.");
  std::string FIELD(endpoint, kOptional, "The address of the site's uplink.");

  [[nodiscard]] bool is_of_network() const { return kind >= SubjectKind::kNetwork; }
};

struct Acknowledgement {
  BODY();
  std::string FIELD(user, "The ID of the user or token.");
  std::string FIELD(name, "The user's email address or the token's name.");
  Time FIELD(at);
};

struct ClusterEvent {
  BODY("ClusterEvent");
  std::string FIELD(id, "A stable ID that is also included in notifications.");
  std::string FIELD(code, "The code of the finding or alarm, for example silent or site_down.");
  EventSubject FIELD(subject);
  EventSeverity FIELD_OR(severity, EventSeverity::kWarning, one_of("warning critical"),
                         "The highest severity that the event has reached.");
  std::string FIELD(text,
                    "Description of the problem when the event started or when its severity increased.");
  std::string FIELD(remedy, "The suggested fix. Ends with the command, if there is one.");
  std::string FIELD(command, kOrNull);
  bool FIELD_AS("last_resort", is_last_resort, kOptional,
                "The command is destructive; try the other steps in the remedy first. Omitted if false.");
  Time FIELD(began_at);
  Time FIELD(ended_at, kOrNull, "null while the event is open.");
  uint64_t FIELD(flaps, "Number of times the problem cleared and recurred.");
  bool FIELD(in_maintenance, "Whether the affected site is in maintenance or the affected node is drained.");
  std::optional<Acknowledgement> FIELD(acknowledged, "null if the event has not been acknowledged.");

  [[nodiscard]] bool is_open() const { return ended_at.unix_ms == 0; }
};

constexpr Route<Page<ClusterEvent>> kListEvents{"/api/v1/cluster/events"};
constexpr Route<ClusterEvent> kGetEvent{"/api/v1/cluster/events/{id}"};
constexpr Route<ClusterEvent> kAcknowledgeEvent{"/api/v1/cluster/events/{id}/acknowledge", Method::kPost};

}  // namespace patronus::contract
