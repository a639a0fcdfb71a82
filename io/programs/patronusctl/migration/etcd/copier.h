// Copies keys and leases from one side to the other, then compares both sides.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "io/programs/patronusctl/migration/common/differences.h"
#include "io/programs/patronusctl/migration/etcd/contents.h"
#include "io/programs/patronusctl/migration/etcd/side.h"

namespace patronus::ctl::etcd_move {

struct CopyReport {
  BODY();
  bool FIELD_AS("finished", is_finished);
  uint64_t FIELD_AS("source_revision", revision);  // of the source
  size_t FIELD(copied);
  size_t FIELD(unchanged);  // keys that the destination already had
  size_t FIELD(expired);    // keys that expired during the copy
  size_t FIELD(verified);
  size_t FIELD_AS("other_keys", others);  // keys that only the destination has
  size_t FIELD(deleted);
  size_t FIELD(leases);
  std::vector<Difference> FIELD(differences);
  std::vector<std::string> FIELD(restart);  // descriptions of the clients to restart
  // `restart` is derived from these. Candidates are keys that hold or wait for a lock or an election.
  size_t candidates = 0;
  bool has_kubernetes = false;
};

// Throws Stop; the report then has what was done.
void copy_keys(Side& source, Side& destination, const MoveOptions& options, CopyReport& report);

}  // namespace patronus::ctl::etcd_move
