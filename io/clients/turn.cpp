#include "io/clients/turn.h"

#include <algorithm>
#include <utility>

namespace patronus {

void PostponedReads::add(const std::string& user, Read&& read) { by_user_[user].push_back(std::move(read)); }

std::optional<PostponedReads::Read> PostponedReads::take(const Store& store, Now now) {
  if (by_user_.empty()) return std::nullopt;
  auto at = by_user_.upper_bound(last_user_);
  if (at == by_user_.end()) at = by_user_.begin();
  last_user_ = at->first;
  Read read = std::move(at->second.front());
  at->second.pop_front();
  if (at->second.empty()) by_user_.erase(at);
  if (read.result.staleness) *read.result.staleness += now.mono - read.since;
  if (read.reads_state) {
    read.result.revision = store.applied();
    read.result.lease_ms = std::max(read.result.lease_ms, store.base().stamp.lease_ms);
  }
  return read;
}

}  // namespace patronus
