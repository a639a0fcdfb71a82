// What clients of locks may rely on, judged by what they were told:
// - A lock never has two holders. A client counts as the holder from the answer that says so until its lease
//   may end, or until it begins to release the lock.
// - Each holder of a lock has a higher fencing token than all before it.
// - Once somebody writes with a token, or was told that he has it, no write with a lower one is accepted.
// - If nothing is wrong, a client that waits is told soon that it is its turn, without asking again.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/state/kv/keys.h"
#include "sim/world/host.h"
#include "sim/world/profile.h"

namespace patronus::sim {

class LockChecker {
 public:
  // `keys` returns the keys according to the committed log.
  LockChecker(const Profile& profile, std::function<const Keys&()> keys)
      : profile_(profile), keys_(std::move(keys)) {}

  struct Hold {
    std::string lease;
    uint64_t token = 0;
    Instant until;  // the client knows that its lease lasts so long, at least
  };
  // The client was told at `now` that it holds the lock, or still holds it.
  void holds(const std::string& lock, uint32_t client, const Hold& hold, Instant now);
  // The client doesn't count on the lock any more.
  void leaves(const std::string& lock, uint32_t client) { locks_[lock].holders.erase(client); }

  // The highest token of which any client has been told.
  uint64_t newest(const std::string& lock) { return locks_[lock].newest.token; }
  // A write with this token was accepted. `newest` is what newest() returned before it was sent.
  void wrote(const std::string& lock, uint64_t token, uint64_t revision, uint64_t newest);

  // The client has sent a request to this node that waits for the lock.
  void waits(const std::string& lock, uint32_t client, const std::string& lease, HostId node, Instant now);
  void waits_no_more(uint32_t client) { waiting_.erase(client); }

  // From now on nothing is wrong, so clients must be told in time.
  void expect_the_best(Instant now);
  // Call it after each step of a node.
  void after_step(const Host& host, Instant now);
  // How long it may take until a client is told that it is its turn, once the lock was released or its
  // holder's lease has ended.
  Duration handover_max() const;
  // How often a client that waited got its turn while nothing was wrong.
  uint64_t handovers() const { return handovers_; }

 private:
  struct Lock {
    std::map<uint32_t, Hold> holders;  // as far as they know, by client
    Hold newest;
    std::map<uint64_t, uint64_t> written;  // the token of each write, by revision
  };
  struct Waiting {
    std::string lock;
    std::string lease;
    HostId node = 0;
    std::optional<Instant> first_since;  // the client could have the lock since then
  };

  bool is_first(const Waiting& waiting) const;
  void leases_end_in_time(const Host& host) const;

  const Profile& profile_;
  std::function<const Keys&()> keys_;
  std::map<std::string, Lock> locks_;
  std::map<uint32_t, Waiting> waiting_;  // by client
  bool is_fair_ = false;
  uint64_t released_ = 0;  // Keys::released() at the last look
  uint64_t handovers_ = 0;
};

}  // namespace patronus::sim
