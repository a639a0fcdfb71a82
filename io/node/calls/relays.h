// Requests that one node passes on to another (io/node/operations/relay.h): those that this node waits for,
// and those that it answers for others.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/base/types.h"
#include "io/base/limits.h"
#include "io/base/shares.h"
#include "io/node/operations/access.h"
#include "io/node/ports.h"

namespace patronus {

class Relays {
 public:
  // At the node that the client has asked. Returns false if the client waits for too many already.
  [[nodiscard]] bool begin(uint64_t ticket, const NodeId& to, const std::string& client, size_t bytes,
                           Instant now, Instant deadline);
  // Returns false if this node doesn't wait for that response, or not from that node.
  [[nodiscard]] bool end(uint64_t ticket, const NodeId& from);
  // Requests that won't be answered, and which node should have.
  struct Ended {
    uint64_t ticket = 0;
    NodeId node;
  };
  [[nodiscard]] std::vector<Ended> take_late(Instant now);
  [[nodiscard]] std::vector<Ended> take_lost(const NodeId& node);
  Instant deadline() const;
  // The nodes that have owed an answer since then or longer.
  [[nodiscard]] std::set<NodeId> asked_until(Instant at) const;

  // At the node that answers.
  struct Asker {
    NodeId node;
    uint64_t ticket = 0;
    std::optional<Caller> caller;  // whom that node has identified
  };
  // Returns a number that stands for a client's connection, or nullopt if there are too many requests.
  [[nodiscard]] std::optional<ConnId> admit(Asker&& asker);
  // Null for a client's own connection.
  const Asker* asker(ConnId conn) const;
  [[nodiscard]] Asker take_asker(ConnId conn);

 private:
  struct Waiting {
    NodeId to;
    std::string client;
    size_t share = 0;
    Instant since;
    Instant deadline;
  };
  template <typename Condition>
  std::vector<Ended> take_if(Condition condition);

  std::map<uint64_t, Waiting> waiting_;  // by ticket
  WriteShares shares_{limits::kRelaysBytesMax};
  std::map<ConnId, Asker> askers_;
  ConnId next_conn_ = ConnId{1} << 63;  // the driver never gets there
};

}  // namespace patronus
