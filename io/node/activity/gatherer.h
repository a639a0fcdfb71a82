// Asks all nodes and replicas a Query, over the links between nodes and past the core, and collects their
// reports. One question about each application is under way at a time, and equal ones that wait share the
// next round. So a client that asks without pause costs the other nodes one report for each round trip.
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
    // Sends the bytes to that node, or to one that passes them on. False if there is no link.
    [[nodiscard]] virtual bool send(const NodeId& to, std::string_view bytes) = 0;
    [[nodiscard]] virtual Report report(const Query& query, const NodeId& asker, Now now) = 0;
    [[nodiscard]] virtual Duration in_period(Instant now) const = 0;
    [[nodiscard]] virtual uint64_t random_word() = 0;
  };
  // It must not ask again before it returns.
  using Done = std::function<void(const std::shared_ptr<const Gathered>&)>;

  // The host must outlive it.
  explicit Gatherer(Host& host) : host_(host) {}

  // `done` follows, perhaps at once. Returns false instead if too many questions wait.
  [[nodiscard]] bool ask(Query&& query, Done&& done, Now now);
  // True if these bytes from another node are for received().
  [[nodiscard]] static bool is_own(std::string_view bytes);
  void received(const NodeId& link, std::string_view bytes, Now now);
  void lost_link(const NodeId& node, Now now);
  // Ends the rounds whose time is over.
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
  using Queue = std::deque<Round>;  // the first is under way

  void begin(Round& round, Now now);
  // Ends the application's first round if it awaits nobody, and begins the next.
  void advance(const std::string& application, Now now);

  Host& host_;
  std::map<std::string, Queue> rounds_;  // by application
  // Nodes that have let a round wait in vain, and when to ask them again. No round waits for such a node
  // until it has responded, so a node that hangs delays only the first one.
  std::map<NodeId, Instant> late_;
  uint64_t last_ticket_ = 0;
};

}  // namespace patronus::activity
