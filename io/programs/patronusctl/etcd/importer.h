// Copies the keys and leases of a running etcd into a namespace, then compares both sides.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/etcd/source.h"
#include "io/programs/patronusctl/keys/differences.h"

namespace patronus::ctl::from_etcd {

struct ImportWish {
  std::string ns = "etcd";
  std::string prefix;
  bool replaces = false;
};

struct ImportReport {
  uint64_t revision = 0;  // of the source
  size_t copied = 0;
  size_t unchanged = 0;  // they were there already
  size_t expired = 0;    // their lease has ended meanwhile, on either side
  size_t verified = 0;
  size_t others = 0;  // keys that only the namespace has
  size_t leases = 0;
  std::vector<Difference> mismatches;
  bool is_finished = false;

  contract::Object table() {
    return {{"finished", is_finished},  {"source_revision", revision},
            {"copied", copied},         {"unchanged", unchanged},
            {"expired", expired},       {"verified", verified},
            {"other_keys", others},     {"leases", leases},
            {"differences", mismatches}};
  }
};

// Throws Stop; the report then has what was done.
void import_keys(Source& source, Cluster& cluster, const ImportWish& wish, ImportReport& report);

}  // namespace patronus::ctl::from_etcd
