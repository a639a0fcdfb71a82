// Commands of a later protocol version. Ignoring one would lose its effect. So this node neither acknowledges
// nor applies it, stays unready, and says which version it needs. Leaders append such a command only once
// every member knows it (upgrade.h), so this happens only after a downgrade, or if a node is faulty.
#pragma once

#include <optional>
#include <string>

#include "core/node/context.h"

namespace patronus {

class Undecodable : public Duty {
 public:
  explicit Undecodable(NodeContext& node) : Duty(node) {}

  // Removes the first such command from the message, and all entries after it. Those before it are accepted,
  // so that the leader knows how far this node is.
  void leave_out(AppendRequest& append);
  // True if the committed entry is such a command: the node is stuck there.
  [[nodiscard]] bool stops_at(const Entry& entry);
  // True if this node has met such a command.
  bool lacks_version() const { return first_.has_value(); }
  // Says which version this node needs; empty if it has met no such command.
  std::string needs_version() const;

 private:
  bool is_known(const Entry& entry) const;

  // The first such command, offered by a leader or committed.
  struct First {
    Index at;
    protocol::Version needs = 0;
  };
  std::optional<First> first_;
};

}  // namespace patronus
