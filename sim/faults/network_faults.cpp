// Faults that end streams of the simulated network.
#include <algorithm>

#include "sim/world/network.h"

namespace patronus::sim {
namespace {

// After this time keep-alive detects a host without power.
constexpr Duration kSilentDeathNotice = std::chrono::seconds(5);

}  // namespace

bool Network::is_calm_since(Instant since) const {
  const bool frames = frame_faults_ && (profile_.frame_loss || profile_.duplication || profile_.reordering);
  return cut_.empty() && slow_.empty() && !refusing_ && !frames && broke_one_ <= since;
}

bool Network::reset_one() {
  std::vector<StreamId> candidates;
  for (const auto& [id, stream] : streams_) {
    if (stream.established && stream.ends[0].open && stream.ends[1].open) candidates.push_back(id);
  }
  if (candidates.empty()) return false;
  std::sort(candidates.begin(), candidates.end());
  broke_one_ = events_.now();
  break_stream(candidates[tape_.choose(static_cast<uint32_t>(candidates.size()))], LinkEnd::kReset);
  return true;
}

void Network::host_died(HostId host, bool told) {
  std::map<ConnId, std::pair<StreamId, int>> mine;
  for (const auto& [key, where] : by_conn_) {
    if (key.first == host) mine.emplace(key.second, where);
  }
  for (const auto& [conn, where] : mine) {
    const auto [id, side] = where;
    Stream* stream = find(id);
    if (stream == nullptr) continue;
    End& end = stream->ends[side];
    end.open = false;
    by_conn_.erase({end.host, end.conn});
    const int other = 1 - side;
    if (!stream->ends[other].open) {
      forget_if_done(id);
      continue;
    }
    const Duration wait = told ? latency(host, stream->ends[other].host) : kSilentDeathNotice;
    events_.after(wait, [this, ended = id, other] { end_side(ended, other, LinkEnd::kReset); });
  }
}

}  // namespace patronus::sim
