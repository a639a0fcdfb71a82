// The history of findings, in the committed log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "core/state/state_view.h"

namespace patronus::sim {

class EventChecker {
 public:
  // No problem has two open events, an id is used once, and what has ended stays so.
  void after_commit(const StateView& state);
  // The text of an open event that must end once all faults are healed; empty if there is none.
  [[nodiscard]] const std::string& must_end() const { return must_end_; }
  [[nodiscard]] size_t events() const { return known_.size(); }

 private:
  struct Known {
    uint64_t number = 0;
    uint64_t ended = 0;
  };
  std::map<std::string, Known> known_;  // by id
  uint64_t sequence_ = 0;
  std::string must_end_;
};

}  // namespace patronus::sim
