// Probes the links to all other members each second, and exchanges the results with them. So every member
// has the whole matrix, also of links that carry nothing until the next election.
#pragma once

#include <map>
#include <optional>

#include "core/node/context.h"
#include "core/node/links/link_matrix.h"
#include "core/node/links/link_meter.h"

namespace patronus {

class LinkProbes : public Duty {
 public:
  explicit LinkProbes(NodeContext& node) : Duty(node) {}

  void on_probe(Now now, const PeerMessage& event, LinkProbe&& probe, Effects& out);
  void on_response(Now now, const PeerMessage& event, const LinkProbeResponse& response);
  // Call this after a write to the log. `pace` is how long recent writes took.
  void synced(Now now, Duration pace);
  // Call this when this node gives up leadership because of slow links.
  void handed_over(Now now);

  void step(Now now, Effects& out);
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): Node calls each duty by its own type
  [[nodiscard]] Instant deadline() const { return is_active() ? next_probe_ : Instant::never(); }

  [[nodiscard]] LinkMatrix matrix(Now now) const;
  // When this member last responded to a probe; nullopt if it hasn't yet.
  [[nodiscard]] std::optional<Instant> last_response(const Member& member) const;
  // True if this member has given up leadership because of its links, within limits::kLinkHandoverPause.
  [[nodiscard]] bool has_handed_over(const NodeId& id, Now now) const;
  [[nodiscard]] bool has_any_handed_over(Now now) const;

 private:
  struct HeardRow {
    LinkRow row;
    Instant at;
    bool is_relayed = false;
  };

  [[nodiscard]] bool is_active() const;
  // How long a link may go without a response before it counts as down.
  [[nodiscard]] Duration silence() const;
  [[nodiscard]] LinkRow own_row(Instant now);
  void probe_soon();
  void send(const NodeId& to, MessageBody body, Effects& out) const;

  std::map<Incarnation, LinkMeter> meters_;
  std::map<NodeId, HeardRow> rows_;  // also this node's own
  std::map<NodeId, Instant> handover_pause_ends_;
  Instant probed_at_;
  Instant next_probe_;
  Duration sync_{};
  Instant synced_at_;
  std::optional<Instant> slow_sync_since_;
};

}  // namespace patronus
