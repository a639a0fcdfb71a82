// The events of /ws/events. All readers share one list, so a slow one costs nothing. One that falls behind
// the list is told to connect again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>

#include "core/state/state_view.h"
#include "io/node/ports.h"
#include "io/node/streams/socket.h"
#include "io/node/streams/streams.h"
#include "io/services/web/event_finder.h"

namespace patronus {

// It must outlive its readers.
class Events {
 public:
  explicit Events(api::BundledService& bundled) : bundled_(bundled), finder_(&bundled) {}

  // Looks for new events every limits::kEventInterval, once there was a reader, and wakes the readers.
  void update(const StateView& store, Now now, Streams& streams);
  [[nodiscard]] Instant deadline() const { return next_; }

 private:
  friend class EventReader;
  void add_new(const StateView& store);

  const api::BundledService& bundled_;
  EventFinder finder_;
  std::deque<ClusterEvent> latest_;
  uint64_t first_ = 0;  // the number of latest_.front()
  Index forgotten_;     // events up to here may be missing
  Index searched_;
  bool has_news_ = false;  // the readers were not woken yet
  std::set<ConnId> readers_;
  Instant earliest_;                 // of the next search
  Instant next_ = Instant::never();  // when something new waits for that
};

class EventReader final : public MessageSource {
 public:
  // Begins with the first event after `seen`, or without it with the next one. If events after `seen` may be
  // missing, the client is first sent a `reset`.
  EventReader(ConnId conn, std::optional<Index> seen, bool is_admin, const StateView& store, Now now,
              Events& shared);
  ~EventReader() override { shared_.readers_.erase(conn_); }

  State send(websocket::Connection& to, size_t room) override;

 private:
  ConnId conn_;
  bool is_admin_;
  Events& shared_;
  uint64_t next_ = 0;  // the number of the next event
  Index seen_;
  std::string reset_;  // to be sent first
};

}  // namespace patronus
