// Checks that a restore into the running cluster gives the state that its snapshot holds.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/state/store.h"
#include "sim/workload/history.h"
#include "sim/world/host.h"

namespace patronus::sim {

class RestoreChecker {
 public:
  explicit RestoreChecker(const std::vector<std::unique_ptr<Host>>& hosts) : hosts_(hosts) {}

  // Call it when the last entry that was applied to `state` has finished a restore. From this entry on, the
  // keys, sites and policies are exactly those of the snapshot. Of a selection it checks only those
  // namespaces; the model and the histories of clients show that the others are untouched.
  void check(const Store& state, Instant now);
  // Adds the restores to what clients did with a key. They see each as one write of every key, at the time of
  // its commit.
  void add_to(std::vector<Op>& history, uint32_t key) const;

  // True if a restore replaced the keys at this revision.
  bool was_restored_at(uint64_t revision) const { return restores_.contains(revision); }
  size_t count() const { return restores_.size(); }

 private:
  struct Restored {
    Instant when;
    bool replaces_clients_keys = true;
    std::map<std::string, uint64_t> values;  // of the clients' keys
  };

  const std::vector<std::unique_ptr<Host>>& hosts_;
  std::map<uint64_t, Restored> restores_;  // by revision
};

}  // namespace patronus::sim
