// Copies databases from one side to the other, then reads both again and compares them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/programs/patronusctl/keys/differences.h"
#include "io/programs/patronusctl/redis/side.h"

namespace patronus::ctl::moving {

struct CopyReport {
  size_t copied = 0;
  size_t verified = 0;   // equal on both sides, with those that are `unchanged`
  size_t unchanged = 0;  // the destination had them already
  size_t expired = 0;    // during the copy
  size_t shortened = 0;  // their time to live is longer than the destination's limit
  std::vector<Difference> differences;
  bool is_finished = false;

  contract::Object table() {
    return {{"finished", is_finished},   {"copied", copied},   {"verified", verified},
            {"unchanged", unchanged},    {"expired", expired}, {"shortened", shortened},
            {"differences", differences}};
  }
};

// Without `database`, all that have keys. If it throws Stop, the report has what was done.
void copy_databases(Side& from, Side& to, std::optional<int64_t> database, bool replaces, CopyReport& report);

}  // namespace patronus::ctl::moving
