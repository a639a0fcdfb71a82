// Sends notifications (records.h defines the terms). The leader delivers each target's outbox and sends the
// heartbeats. A node that has lost quorum reports that itself. The class does no I/O of its own, and is idle
// while there is no target.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "io/base/web_request.h"
#include "io/node/operations/view.h"
#include "io/services/notifications/backlog.h"
#include "io/services/notifications/outage_watch.h"
#include "io/services/notifications/records.h"

namespace patronus::notify {

class Notifier {
 public:
  explicit Notifier(const api::View& node) : node_(node), outages_(node) {}

  void add_duty(api::Duties& duties);
  // Call step() at this time at the latest.
  [[nodiscard]] Instant deadline() const { return channels_.empty() ? Instant::never() : next_step_; }
  // Returns what the node must write. `leads`: this node is the leader, and has applied all that is
  // committed.
  [[nodiscard]] std::vector<BatchOp> step(bool leads, Now now);
  // Handles the response to a delivery. Returns false if the notifier didn't make the request.
  bool take(const WebAnswer& answer, Now now);

 private:
  enum class Purpose : uint8_t { kOutbox, kBeat, kOutage };
  struct Delivery {
    uint64_t ticket = 0;
    Purpose purpose = Purpose::kOutbox;
    size_t count = 0;  // the number of notifications in the request
  };
  // The in-memory delivery state of one target. At most one request is in flight for each target.
  struct Channel {
    Target target;
    std::optional<Delivery> delivery = {};
    std::optional<std::string> result = {};  // the last delivery's error until it is stored; empty: success
    Duration retry_delay{};
    Instant next_try = {};
    Instant next_beat = {};
    Index outbox = {};     // the revision of the Progress key to which the members below refer
    size_t delivered = 0;  // how many notifications of that outbox are delivered
    Instant next_write = {};
    // Since when new notifications have waited to enter the outbox.
    std::optional<Instant> waiting_since = {};
    uint64_t settled = 0;  // the last happenings_version_ that had nothing new to send
  };

  void follow_targets();
  const Happenings& happenings();
  void report_outage(Channel& channel, const Outage& outage, Now now);
  void lead(Channel& channel, Now now);
  void store_result(Channel& channel, const Stored<Progress>& progress, Now now);
  void refill_outbox(Channel& channel, const Stored<Progress>& progress, Now now);
  void beat(Channel& channel, const Progress& progress, Now now);
  void send(Channel& channel, Purpose purpose, std::span<const Notification> notifications, Now now);
  void finish(Channel& channel, std::string failure, Now now);

  const api::View& node_;
  OutageWatch outages_;
  std::map<Index, Channel> channels_;  // by the revision that created the target
  Happenings happenings_;
  std::vector<Index> happenings_revisions_;  // the revisions of the keys that happenings_ was read from
  uint64_t happenings_version_ = 0;
  std::vector<BatchOp> writes_;
  uint64_t requests_ = 0;
  Instant next_step_;
};

}  // namespace patronus::notify
