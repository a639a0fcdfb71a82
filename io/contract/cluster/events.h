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
              "The last three are those of alarms."},
             {"id", id, kOrNull, "null for the cluster and the network."},
             {"name", name, kOrNull, "When the event began. Only for sites and policies it isn't the id."},
             {"endpoint", endpoint, kOptional, "The address of a site's line."}}};
  }
};

struct Acknowledgement {
  std::string user = {};
  std::string name = {};
  Time at = {};

  Object table() {
    return {{"user", user, "The id of the user or token."},
            {"name", name, "The user's address, or the token's name."},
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
    return {"ClusterEvent",
            {{"id", id, "It never changes, and notifications carry it."},
             {"code", code, "That of the finding or alarm, for example silent or site_down."},
             {"subject", subject},
             {"severity", severity, one_of("warning critical"), "The highest that it has had."},
             {"text", text, "What was wrong when it began, or when its severity rose."},
             {"remedy", remedy, "What helps. It ends with the command if there is one."},
             {"command", command, kOrNull},
             {"last_resort", is_last_resort, kOptional,
              "The command gives something up: first try what the remedy says. Missing if it doesn't."},
             {"began_at", began_at},
             {"ended_at", ended_at, kOrNull, "null: the event is open."},
             {"flaps", flaps, "How often the problem went away and came back."},
             {"in_maintenance", in_maintenance, "Its site is in maintenance, or its node is drained."},
             {"acknowledged", acknowledged, "null: nobody has."}}};
  }
};

constexpr Route<Page<ClusterEvent>> kListEvents{"/api/v1/cluster/events"};
constexpr Route<ClusterEvent> kGetEvent{"/api/v1/cluster/events/{id}"};
constexpr Route<ClusterEvent> kAcknowledgeEvent{"/api/v1/cluster/events/{id}/acknowledge", Method::kPost};

}  // namespace patronus::contract
