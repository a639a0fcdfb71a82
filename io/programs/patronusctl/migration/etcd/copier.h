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
  uint64_t revision = 0;  // of the source
  size_t copied = 0;
  size_t unchanged = 0;  // they were there already
  size_t expired = 0;    // their lease has ended meanwhile
  size_t verified = 0;
  size_t others = 0;  // keys that only the destination has
  size_t deleted = 0;
  size_t leases = 0;
  std::vector<Difference> differences;
  std::vector<std::string> restart;  // the clients that need it
  bool is_finished = false;
  // For that advice.
  size_t candidates = 0;
  bool has_kubernetes = false;

  contract::Object table() {
    return {{"finished", is_finished},    {"source_revision", revision}, {"copied", copied},
            {"unchanged", unchanged},     {"expired", expired},          {"verified", verified},
            {"other_keys", others},       {"deleted", deleted},          {"leases", leases},
            {"differences", differences}, {"restart", restart}};
  }
};

// Throws Stop; the report then has what was done.
void copy_keys(Side& source, Side& destination, const MoveOptions& options, CopyReport& report);

}  // namespace patronus::ctl::etcd_move
