// The records of notifications, stored as keys of kNotificationNamespace.
//
// A target is a receiver, such as a webhook or a mail server. An alert is one occurrence of a problem, and a
// notification says that an alert has fired, was raised to critical, or was resolved (an all-clear). Each
// target has a Progress record, whose outbox holds the next notifications to deliver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/archive.h"
#include "core/state/kv/key_ops.h"
#include "core/state/state_view.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/cluster/notifications.h"
#include "io/protocols/auth/cluster_secrets.h"

namespace patronus::notify {

using Kind = contract::NotifyKind;

// The decoding limits are generous, so that a later release can write larger records.
inline constexpr size_t kStoredBytesMax = 65'536;
inline constexpr size_t kStoredItemsMax = 4'096;

// Each of the first three is followed by a target's name.
inline constexpr std::string_view kTargetPrefix = "target.";
inline constexpr std::string_view kProgressPrefix = "progress.";
inline constexpr std::string_view kHealthPrefix = "health.";
inline constexpr std::string_view kPauseKey = "pause";
inline constexpr std::string_view kQuietKey = "quiet";
inline constexpr std::string_view kOutagesKey = "outages";

// The secrets of a target.
struct Access {
  std::string url = {};  // without a login
  std::string user = {};
  std::string password = {};
  std::string token = {};  // for a webhook the key of its signature, otherwise a bearer token

  void serialize(auto& ar) {
    for (std::string* text : {&url, &user, &password, &token}) ar(*text, kStoredBytesMax);
  }
};

struct Target {
  Kind kind = Kind::kWebhook;
  std::string host = {};
  std::string wrapped_access = {};
  std::string authority = {};
  std::string sender = {};
  std::vector<std::string> recipients = {};
  std::string cluster = {};  // the id of the only cluster that may notify this target
  int64_t created_ms = 0;
  // These three aren't serialized; they come from the record's key.
  std::string name = {};
  Index created = {};
  Index revision = {};

  void serialize(auto& ar) {
    ar(kind, Kind::kHeartbeat);
    for (std::string* text : {&host, &wrapped_access, &authority, &sender, &cluster})
      ar(*text, kStoredBytesMax);
    ar(recipients, kStoredItemsMax, 4, kStoredBytesMax);
    ar(created_ms);
  }
};

// One occurrence of a problem, as a target knows it.
struct Alert {
  std::string key = {};  // unique in the cluster; the ids of its notifications begin with it
  std::string event = {};
  std::string code = {};
  std::string subject = {};
  bool is_critical = false;
  int64_t began_ms = 0;

  void serialize(auto& ar) {
    for (std::string* text : {&key, &event, &code, &subject}) ar(*text, kStoredBytesMax);
    ar(is_critical);
    ar(began_ms);
  }
  friend bool operator==(const Alert&, const Alert&) = default;
};

// kRaised: a warning has become critical.
enum class Change : uint8_t { kFiring = 1, kRaised, kResolved };

struct Notification {
  Alert alert = {};
  Change change = Change::kFiring;
  std::string text = {};
  std::string remedy = {};
  std::string command = {};
  bool is_last_resort = false;
  int64_t ended_ms = 0;  // only with kResolved

  [[nodiscard]] bool is_resolved() const { return change == Change::kResolved; }
  [[nodiscard]] std::string id() const;

  void serialize(auto& ar) {
    ar(alert);
    ar(change, Change::kResolved);
    for (std::string* field : {&text, &remedy, &command}) ar(*field, kStoredBytesMax);
    ar(is_last_resort);
    ar(ended_ms);
  }
  friend bool operator==(const Notification&, const Notification&) = default;
};

// How far a target has been notified. The leader stores the outbox before it sends anything, so the next
// leader repeats exactly the same notifications. The other members describe the target's state once the
// outbox is delivered.
struct Progress {
  uint64_t ended_through = 0;  // the sequence number of the last event end that was handled
  Index outages_through = {};
  std::vector<Alert> firing = {};
  std::vector<Notification> outbox = {};

  void serialize(auto& ar) {
    ar(ended_through);
    ar(outages_through);
    ar(firing, kStoredItemsMax, 1);
    ar(outbox, kStoredItemsMax, 1);
  }
  friend bool operator==(const Progress&, const Progress&) = default;
};

// The delivery status of a target. The times are Unix milliseconds, or 0 for never.
struct TargetHealth {
  int64_t delivered_ms = 0;
  int64_t failing_since_ms = 0;
  int64_t error_ms = 0;
  std::string error = {};

  void serialize(auto& ar) {
    for (int64_t* time : {&delivered_ms, &failing_since_ms, &error_ms}) ar(*time);
    ar(error, kStoredBytesMax);
  }
};

// A pause of notifications. kPauseKey holds the current pause. kQuietKey holds the latest pause even after it
// is over, because targets aren't notified of events that began and ended within it.
struct QuietTime {
  int64_t since_ms = 0;
  int64_t until_ms = 0;
  std::string by = {};

  [[nodiscard]] bool covers(int64_t began_ms, int64_t ended_ms) const {
    return began_ms >= since_ms && ended_ms <= until_ms;
  }
  void serialize(auto& ar) {
    ar(since_ms);
    ar(until_ms);
    ar(by, kStoredBytesMax);
  }
};

// A time in which a node, or the whole cluster, had no majority. It is recorded when it is over.
struct Outage {
  uint64_t number = 0;  // the highest recorded or skipped number plus 1, so all nodes agree on it
  Index recorded = {};  // the applied index when the outage was recorded
  std::string event = {};
  std::string code = {};
  std::string text = {};
  int64_t began_ms = 0;
  int64_t ended_ms = 0;
  std::vector<std::string> told = {};  // the targets that were notified of the outage's beginning

  void serialize(auto& ar) {
    ar(number);
    ar(recorded);
    for (std::string* field : {&event, &code, &text}) ar(*field, kStoredBytesMax);
    ar(began_ms);
    ar(ended_ms);
    ar(told, kStoredItemsMax, 4, kStoredBytesMax);
  }
};
struct Outages {
  std::vector<Outage> all = {};
  // A node that was cut off may have used a number, and been lost before it could record that. So a number
  // is skipped whenever a silent node is back or removed.
  uint64_t skipped = 0;      // the last skipped number
  uint64_t skipped_for = 0;  // the sequence number at which that node's "silent" event ended

  void serialize(auto& ar) {
    ar(all, kStoredItemsMax, 1);
    ar(skipped);
    ar(skipped_for);
  }
};

template <typename Record>
struct Stored : Record {
  Index revision = {};  // 0: there is no such key, and the record has its defaults

  [[nodiscard]] const Record& record() const { return *this; }
};

template <typename Record>
[[nodiscard]] Stored<Record> stored(const StateView& state, std::string_view prefix,
                                    std::string_view name = {}) {
  const std::optional<KeyView> key = state.get(kNotificationNamespace, std::string(prefix).append(name));
  if (!key) return {};
  return {deserialized<Record>(key->value).value_or(Record{}), key->mod_revision};
}

// Builds a batch on the keys of notifications.
class Batch {
 public:
  // Makes the batch conditional on the key's revision. With revision 0, the key must not exist.
  Batch& unchanged(std::string_view prefix, std::string_view name, Index revision);
  template <typename Record>
  Batch& put(std::string_view prefix, std::string_view name, const Record& record) {
    op_.then.push_back({StepKind::kPut, std::string(prefix).append(name), Blob(serialized(record)), ""});
    return *this;
  }
  Batch& remove(std::string_view prefix, std::string_view name = {});
  [[nodiscard]] BatchOp take() { return std::move(op_); }

 private:
  BatchOp op_{std::string(kNotificationNamespace), {}, {}, std::nullopt};
};

// Returns all targets, sorted by name.
[[nodiscard]] std::vector<Target> targets_in(const StateView& state);
[[nodiscard]] std::string cluster_of(const StateView& state);
// Returns the write by which a restored or recovered cluster takes over the targets of its predecessors, or
// nullopt if there are none. A fork has no predecessors.
[[nodiscard]] std::optional<BatchOp> adopted_targets(const StateView& state);
[[nodiscard]] bool is_paused(const StateView& state, int64_t now_ms);

[[nodiscard]] std::string wrapped(const Access& access, const std::string& name, auth::Crypto& crypto);
// Decrypts the target's secrets. Returns nullopt if this node's cluster secrets can't decrypt them.
[[nodiscard]] std::optional<Access> access_to(const Target& target, auth::Crypto& crypto);
// A write that encrypts the targets' secrets with the active cluster secret; nullopt if they are already.
[[nodiscard]] std::optional<BatchOp> rewrapped_targets(const StateView& state, auth::ClusterSecrets& secrets);

// Adds the failing and unconfirmed targets to `status`, from which the findings are derived.
void add_to_status(contract::ClusterStatus& status, const StateView& state, int64_t now_ms);

}  // namespace patronus::notify
