// A user's login. It ages by the stamps of entries, and ends by an entry.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/raft/entry.h"
#include "core/state/accounts/limits.h"

namespace patronus {

template <typename Text>
struct SessionOf {
  Text id;
  Text user_id;
  uint64_t generation = 1;  // of its refresh token
  // When this generation and the ones before it began, the latest first.
  std::array<int64_t, 4> began_lease_ms{};
  int64_t created_wall_ms = 0;
  int64_t expires_wall_ms = 0;  // as set when it was opened; later corrections of wall time don't change it
  int64_t idle_ms = 0;
  int64_t seen_lease_ms = 0;
  int64_t seen_wall_ms = 0;
  Text address;
  Text agent;
  int64_t expires_lease_ms = 0;  // what counts, because a wrong wall clock can't change it

  // Everything but the id.
  void serialize(auto& ar) {
    ar(user_id, limits::kAccountIdBytesMax);
    ar.short_number(generation);
    for (int64_t& began : began_lease_ms) ar.short_time(began);
    ar.short_time(created_wall_ms);
    ar.short_time(expires_wall_ms);
    ar.short_time(idle_ms);
    ar.short_time(seen_lease_ms);
    ar.short_time(seen_wall_ms);
    ar(address, limits::kSessionAddressBytesMax);
    ar(agent, limits::kSessionAgentBytesMax);
    ar.short_time(expires_lease_ms);
  }
};
using Session = SessionOf<std::string>;
// One in the state, without copies of its texts. Valid until the next entry is applied.
using SessionView = SessionOf<std::string_view>;

// True if the session's life is over at this time, even if it is in use. An entry removes it soon after.
template <typename Text>
[[nodiscard]] bool is_over(const SessionOf<Text>& session, const Stamp& now);

// When the session expires by lease time: unused for too long, or at the end of its life.
[[nodiscard]] int64_t lease_end(const Session& session);

// When a refresh token was presented, for RefreshSessionOp: the log judges by it whether the token was
// stolen. `known` is the session in the state of the node that takes the request, if it has one. `applied` is
// the lease time of the last entry applied there, and `clock` is the cluster's lease time as that node knows
// it.
//
// A leader that was cut off may have a later clock than the next leader. By `clock` alone, a delayed request
// could then look like a theft. So this returns `applied`, by which no delayed request does, or a time in the
// far future if this node knows that the token was stolen.
[[nodiscard]] int64_t presented_lease_ms(const std::optional<Session>& known, uint64_t generation,
                                         int64_t applied, int64_t clock);

}  // namespace patronus
