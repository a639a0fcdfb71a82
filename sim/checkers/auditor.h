// Connects the reference model (sim/model) to the committed log. This is the only place in which the model
// learns anything from the production code.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "core/node/node.h"
#include "sim/model/model.h"
#include "sim/world/profile.h"

namespace patronus::sim {

class Auditor {
 public:
  explicit Auditor(const Profile& profile);

  model::Model& model() { return model_; }
  // The node is about to number this write. The number identifies its request in the log.
  void before_write(const Node& node, const ClientWrite& write);
  // `state` has just applied the entry, with this result, and has finished its long writes. `stepwise`
  // hasn't.
  void after_commit(const Entry& entry, const Applied& applied, const Store& state, const Store& stepwise,
                    Instant now);
  // From now on clients outside the model may change what it has.
  void stop() { is_on_ = false; }

 private:
  struct Numbered {
    std::string label;
    WriteOp op;
  };
  void describe_command(const Command& command, const WriteResult& result, model::LogEntry& to) const;

  void describe_namespaces(const Store& state, model::LogEntry& to);
  void describe_long_writes(const Store& stepwise, model::LogEntry& to);
  void describe_leases(const Entry& entry, const Applied& applied, const Store& state,
                       model::LogEntry& to) const;

  model::Model model_;
  std::map<std::string, int64_t> evicted_;         // from each namespace so far
  std::map<std::string, int64_t> held_key_bytes_;  // as long writes will leave them
  std::map<std::pair<Incarnation, uint64_t>, Numbered> numbered_;
  bool has_long_write_ = false;   // after the last entry
  uint64_t dropped_history_ = 0;  // up to the last entry
  bool is_on_;
};

}  // namespace patronus::sim
