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
  // `state` has just applied the entry, with this result.
  void after_commit(const Entry& entry, const Applied& applied, const Store& state, Instant now);
  // From now on clients outside the model may change what it has.
  void stop() { is_on_ = false; }

 private:
  struct Numbered {
    std::string label;
    WriteOp op;
  };
  void describe_command(const Command& command, const WriteResult& result, model::LogEntry& to) const;

  void describe_namespaces(const Store& state, model::LogEntry& to);

  model::Model model_;
  std::map<std::string, int64_t> evicted_;  // from each namespace so far
  std::map<std::pair<Incarnation, uint64_t>, Numbered> numbered_;
  bool is_on_;
};

}  // namespace patronus::sim
