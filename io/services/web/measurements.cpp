#include "io/services/web/measurements.h"

#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/services/web/limits.h"

namespace patronus {
namespace {

std::string cluster_message(const Status& status, int64_t wall_ms) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("type", "cluster").field("timestamp", rfc3339(wall_ms));
  out.begin_object("metrics");
  json::text_or_null(out, "leader", status.leader);
  out.field("term", status.term.value)
      .field("revision", status.applied.value)
      .field("nodes", status.nodes.size())
      .field("nodes_healthy", status.nodes_healthy)
      .field("failure_tolerance", status.failure_tolerance)
      .field("state_bytes", status.state_bytes)
      .field("sessions", status.sessions);
  out.finish();
  return text;
}

}  // namespace

void Measurements::take(Now now, const Status& status, api::BundledService& bundled, Streams& streams) {
  next_ = now.mono + limits::kSampleInterval;
  ++number_;
  latest_.clear();
  latest_.push_back(cluster_message(status, now.wall.unix_ms));
  bundled.add_samples(now.wall, latest_);
  for (const ConnId conn : readers_) streams.wake(conn);
}

// If new samples arrive while a client still reads the previous ones, it gets the rest from the new ones.
MessageSource::State MeasurementReader::send(websocket::Connection& to, size_t room) {
  for (size_t sent = 0; next_ > 0 || number_ != shared_.number_;) {
    if (next_ == 0) number_ = shared_.number_;
    if (next_ < shared_.latest_.size()) {
      if (sent >= room) return State::kHasMore;
      to.send(shared_.latest_[next_]);
      sent += shared_.latest_[next_].size();
      ++next_;
    }
    if (next_ >= shared_.latest_.size()) next_ = 0;
  }
  return State::kSentAll;
}

}  // namespace patronus
