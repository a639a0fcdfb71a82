// Configurations that a node writes without a majority: the first one of a cluster, and those that the user
// of consensus forces. The user decides when that is safe.
#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/raft.h"

namespace patronus {

// One write contains the cluster's id, the term and the entry. So after a crash the node is in the old
// cluster or in the new one.
void Raft::bootstrap(Now now, const Configuration& configuration, RaftOutput& out) {
  const ClusterId former = hard_.cluster_id;
  PATRONUS_ASSERT(configuration.cluster_id && configuration.cluster_id != former,
                  "the cluster is another one");
  PATRONUS_ASSERT(configuration.is_voter(self_, incarnation_), "it is a member");
  PATRONUS_ASSERT(configuration.members.size() == 1 || (!former && log_.empty() && hard_.term == Term{}),
                  "only an empty node bootstraps a cluster together with others");
  hard_.cluster_id = configuration.cluster_id;
  hard_.term = std::max(hard_.term, log_.last_term()).next();
  hard_.voted_for.clear();
  const Index last_index = log_.last_index();
  const Stamp last = log_.last_stamp();
  const Stamp stamp{MUTANT(kLeaseFromZero) ? 0 : last.lease_ms,
                    std::max(last.wall_ms, std::clamp<int64_t>(now.wall.unix_ms, 0, limits::kStampMax))};
  const Entry entry{last_index.next(), hard_.term, EntryKind::kConfiguration, stamp,
                    Blob(encode_configuration(configuration))};
  write({&entry, 1}, true, out);
  clock_.log_changed(last.wall_ms, stamp.wall_ms, now.mono);
  std::string text = "bootstrapped cluster " + configuration.cluster_id.hex();
  if (former) {
    text +=
        " from entries up to " + std::to_string(last_index.value) + " of abandoned cluster " + former.hex();
  }
  out.notice(RaftNotice::kBootstrapped, std::move(text));
  // From here on the entry is an ordinary one. The election that follows commits it.
  campaign(now, LeaderCause::kStart, out);
}

// This node votes for itself in the new term, so no other node writes entries of that term.
void Raft::force_configuration(Now now, const Configuration& next, RaftOutput& out) {
  PATRONUS_ASSERT(!is_leader() && next.is_voter(self_, incarnation_), "this node doesn't lead, but may");
  hard_.term = hard_.term.next();
  hard_.voted_for = self_;
  const Entry entry{log_.last_index().next(), hard_.term, EntryKind::kConfiguration, log_.last_stamp(),
                    Blob(encode_configuration(next))};
  write({&entry, 1}, true, out);
  campaign(now, LeaderCause::kTimeout, out);
}

}  // namespace patronus
