// Sends a Query to all nodes and replicas over the peer links, bypassing Raft, and collects their reports.
//
// A round is one such broadcast with its responses. Each application has one round in flight at a time, and
// equal queries that wait share the next round. So a client that polls without pause costs each other node
// one report per round trip.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/base/types.h"
#include "io/node/activity/query.h"
#include "io/node/activity/report.h"

namespace patronus::activity {

class Gatherer {
 public:
  class Host {
   public:
    virtual ~Host() = default;
    [[nodiscard]] virtual const NodeId& self() const = 0;
    // The other nodes and replicas.
    [[nodiscard]] virtual std::vector<NodeId> others() const = 0;
    // Sends the bytes to the node, directly or through a node that forwards them. False if there is no link.
    [[nodiscard]] virtual bool send(const NodeId& to, std::string_view bytes) = 0;
    [[nodiscard]] virtual Report report(const Query& query, const NodeId& asker, Now now) = 0;
    // How much of the current activity period has elapsed.
    [[nodiscard]] virtual Duration in_period(Instant now) const = 0;
    [[nodiscard]] virtual uint64_t random_word() = 0;
  };
  // Receives the result of a query. The callback must not call ask().
  using Done = std::function<void(const std::shared_ptr<const Gathered>&)>;

  // `host` must outlive this object.
  explicit Gatherer(Host& host) : host_(host) {}

  // Calls `done` with the reports, possibly before it returns. If too many queries are waiting, it returns
  // false and never calls `done`.
  [[nodiscard]] bool ask(Query&& query, Done&& done, Now now);
  // True if these bytes from another node are for received().
  [[nodiscard]] static bool is_own(std::string_view bytes);
  void received(const NodeId& link, std::string_view bytes, Now now);
  void lost_link(const NodeId& node, Now now);
  // Finishes the rounds that have timed out.
  void serve(Now now);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Round {
    Query query;
    std::vector<Done> waiters = {};
    uint64_t ticket = 0;
    Instant deadline = {};
    std::set<NodeId> awaited = {};
    Gathered result = {};
  };
  using Queue = std::deque<Round>;  // the first round is in flight

  void begin(Round& round, Now now);
  // Finishes the application's first round if no report is outstanding, and starts the next round.
  void advance(const std::string& application, Now now);

  Host& host_;
  std::map<std::string, Queue> rounds_;  // by application
  // Nodes that missed a round's deadline, and when to query each again. No round waits for such a node until
  // it has responded, so a hung node delays only one round.
  std::map<NodeId, Instant> late_;
  uint64_t last_ticket_ = 0;
};

}  // namespace patronus::activity
