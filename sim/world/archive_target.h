// The backup target that the nodes of a world share. It fails, is away, is slow, lists late, and damages
// merged segments.
//
// A job runs at once, on the objects that are there when it begins. Its writes and removals then reach the
// target one after the other, as the time of each operation passes, and only while its process lives.
// Encrypted objects are random, so nothing here may depend on their content.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/storage/archive/tasks.h"
#include "sim/world/events.h"
#include "sim/world/memory_objects.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class ArchiveTarget {
 public:
  struct Operation {
    Instant begins;
    Instant takes_effect;
    std::string name;
    std::optional<std::string> bytes;  // nullopt: a removal
  };
  struct Finished {
    archive::JobResult result;
    Instant at;
  };
  // Called after a job has run, with the operations that will change the target.
  using Observer = std::function<void(const archive::Job&, const std::vector<Operation>&)>;

  ArchiveTarget(const ArchiveProfile& profile, Events& events, Tape& tape, Observer observer);

  // An operation begins only if `lives` returns true then.
  [[nodiscard]] Finished run(HostId host, const archive::Job& job, archive::Machine& machine,
                             const std::function<bool()>& lives);
  void heal() { is_healed_ = true; }
  bool is_healed() const { return is_healed_; }

  // All that has reached the target, listed or not.
  MemoryObjects& objects() { return objects_; }
  // How often each thing happened.
  void report(std::map<std::string, uint64_t>& counts) const;

 private:
  class Connection;

  bool is_away(HostId host);
  void take(const Operation& operation);

  const ArchiveProfile& profile_;
  Events& events_;
  Track& tape_;
  Observer observer_;
  MemoryObjects objects_;
  std::map<std::string, Instant> listed_from_;
  std::map<HostId, Instant> away_until_;
  Instant away_for_all_until_;
  bool is_healed_ = false;
  std::map<std::string, uint64_t> counts_;
};

}  // namespace patronus::sim
