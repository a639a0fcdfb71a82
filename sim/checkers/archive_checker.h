// Gives the nodes of a world their backup target, and checks what they archive there (sim/README.md).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/world/archive_target.h"
#include "sim/world/host.h"

namespace patronus::sim {

class ArchiveChecker {
 public:
  // It replays now and then until heal().
  ArchiveChecker(const Profile& profile, Events& events, Tape& tape,
                 const std::vector<std::unique_ptr<Host>>& hosts);

  ArchiveTarget& target() { return target_; }
  // Call it after each step of a node.
  void after_step(const Host& host);
  void heal();
  // Lets time pass until the archive has the leader's state, and restores that. The cluster must work.
  void demand_complete_archive();
  // Restores some revisions and times of each cluster.
  void at_end();
  void report(std::map<std::string, uint64_t>& counts) const;

 private:
  struct State {
    uint64_t hash = 0;
    Stamp stamp;
  };
  struct Cluster {
    ClusterId id;
    std::map<Index, State> states = {};         // that a node had after a step
    std::vector<archive::BaseName> bases = {};  // all that a job has tried to store
    Index promised_from = {};                   // retention may have removed earlier states
    Index uploaded = {};                        // the last entry that a job has tried to store
  };

  void after_job(const archive::Job& job, const std::vector<ArchiveTarget::Operation>& operations);
  void check_removals(Cluster& cluster, const archive::Job& job, const Stamp& now,
                      const std::vector<ArchiveTarget::Operation>& operations);
  void check_merge(const archive::Job& job, const archive::Merge& step,
                   const std::vector<ArchiveTarget::Operation>& operations);
  void demand_no_false_alarm(const Host& host);
  void check_need(const archive::Job& job, bool is_new);
  void replay_soon();
  static bool is_only_moment(const Cluster& cluster, Index revision);
  void replay_somewhere(const Cluster& cluster);
  // True if the names of the objects say that this revision can be restored.
  bool is_covered(const Cluster& cluster, Index revision);
  // Nullopt if the replay fails, which is a violation if it `must_succeed`.
  std::optional<archive::Replayed> restore(const Cluster& cluster, const archive::KeyRing& keys,
                                           const archive::Point& point, bool must_succeed);
  void demand_no_gap(const Cluster& cluster);
  std::vector<archive::BaseName> bases_of(const Cluster& cluster);
  const Host* leader() const;

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  const std::vector<std::unique_ptr<Host>>& hosts_;
  ArchiveTarget target_;
  std::map<std::string, Cluster> clusters_;  // by id
  std::map<HostId, Index> seen_;             // the last applied entry
  archive::KeyRing keys_;                    // all that a job has used
  Instant busy_at_;                          // the last fault of the target, or new content
  bool may_have_gaps_ = false;
  std::map<std::string, uint64_t> counts_;
};

}  // namespace patronus::sim
