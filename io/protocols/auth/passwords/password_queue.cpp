#include "io/protocols/auth/passwords/password_queue.h"

#include <algorithm>
#include <iterator>
#include <string_view>

#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/secret.h"

namespace patronus::auth {
namespace {

// Copies the password and wipes the original, because moving a short string leaves its bytes behind.
// Passwords and hashes that are longer than allowed are truncated; they are still too long to match.
void take(PasswordJob& from, PasswordJob& into) {
  into.id = from.id;
  into.task = from.task;
  into.password = std::string_view(from.password).substr(0, limits::kPasswordBytesMax + 1);
  into.stored = std::string_view(from.stored).substr(0, limits::kPasswordHashBytesMax + 1);
  wipe(from.password);
}

}  // namespace

PasswordQueue::~PasswordQueue() {
  for (Lane& lane : lanes_) {
    for (auto& [place, job] : lane.jobs) wipe(job.password);
  }
}

uint64_t PasswordQueue::Lane::round_for(const PasswordJob& job) {
  // Addresses and users without a job after the current round start with the next round.
  std::erase_if(last_rounds, [this](const auto& one) { return one.second <= round; });
  const auto last = [this](const std::string& key) {
    const auto at = last_rounds.find(key);
    return at == last_rounds.end() ? round : at->second;
  };
  const uint64_t of_address = last("a" + job.address);
  return 1 + (job.user.empty() ? of_address : std::max(of_address, last("u" + job.user)));
}

std::optional<uint64_t> PasswordQueue::push(PasswordJob&& job, bool is_full) {
  const bool is_known = job.user.empty();
  Lane& lane = lanes_[is_known ? 0 : 1];
  const uint64_t round = lane.round_for(job);
  std::optional<uint64_t> dropped;
  if (is_full) {
    // A job of an unknown client makes room for one of a known client.
    const bool takes_from_strangers = is_known && !lanes_[1].jobs.empty();
    Lane& from = takes_from_strangers ? lanes_[1] : lane;
    const auto latest = from.jobs.empty() ? from.jobs.end() : std::prev(from.jobs.end());
    if (latest == from.jobs.end() || (!takes_from_strangers && latest->first.first <= round)) {
      wipe(job.password);
      return job.id;
    }
    dropped = latest->second.id;
    wipe(latest->second.password);
    from.jobs.erase(latest);
  }
  lane.last_rounds["a" + job.address] = round;
  if (!is_known) lane.last_rounds["u" + job.user] = round;
  take(job, lane.jobs[{round, next_++}]);
  return dropped;
}

bool PasswordQueue::pop(PasswordJob& into) {
  if (empty()) return false;
  if (lanes_[next_lane_].jobs.empty()) next_lane_ = 1 - next_lane_;
  Lane& lane = lanes_[next_lane_];
  next_lane_ = 1 - next_lane_;
  const auto first = lane.jobs.begin();
  lane.round = first->first.first;
  take(first->second, into);
  lane.jobs.erase(first);
  return true;
}

}  // namespace patronus::auth
