// A client that creates, changes and deletes sites and policies during the faults. No other client does, and
// each write is repeated with its idempotency key until the result is known. So the planner always knows what
// the tables contain, and every linearizable read and every refusal must agree with that. The exception is a
// restore, which replaces the tables at a time that only the checkers know.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/state/tables/tables.h"
#include "sim/workload/any_node.h"
#include "sim/workload/exchange.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kPlannerHost = 3002;

class Planner {
 public:
  // `tables` returns the tables according to the committed log.
  Planner(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
          std::function<const Tables&()> tables);
  Planner(const Planner&) = delete;
  Planner& operator=(const Planner&) = delete;

  Exchange& exchange() { return exchange_; }
  void start();
  // A restore was committed. The request that is under way may have been applied before or after it.
  void restored() { restored_ = true; }
  // Starts no new writes.
  void finish() {
    finishing_ = true;
    any_node_.take_turns();
  }
  // True if the result of every write is known.
  bool idle() const { return !pending_ && exchange_.idle(); }
  uint64_t written() const { return written_; }
  uint64_t refused() const { return refused_; }
  uint64_t read() const { return read_; }

 private:
  struct Entity {
    std::string name;
    std::string detail;  // a site's endpoint, or a policy's source
    std::string other;   // a policy's destination
    uint64_t mod_revision = 0;
  };
  using Entities = std::map<std::string, Entity>;  // by id
  // A write whose result is not known yet.
  struct Pending {
    bool is_site = true;
    std::string method;
    std::string id;  // empty: it creates an entity
    Entity entity;
    std::string key;
    std::string expected_code;  // why it must be refused in the known state; empty: it must succeed
  };

  void rest();
  void act();
  void log_in();
  void begin_write();
  void look_again();
  Pending site_write();
  Pending policy_write();
  std::string refusal_of(const Pending& write) const;
  void send();
  void judge(const HttpAnswer& answer);
  void take(const HttpAnswer& answer);
  void read_one();
  [[noreturn]] void violate(const std::string& what) const;
  std::string some_id(const Entities& entities);
  std::string body_of(const Pending& write) const;

  const Profile& profile_;
  Events& events_;
  Track& tape_;
  AnyNode any_node_;
  Trace& trace_;
  Exchange exchange_;
  std::function<const Tables&()> tables_;
  bool restored_ = false;  // since the planner last knew the tables
  bool finishing_ = false;
  std::string token_;
  std::optional<Pending> pending_;
  Entities sites_;
  Entities policies_;
  uint64_t keys_ = 0;
  uint64_t written_ = 0;
  uint64_t refused_ = 0;
  uint64_t read_ = 0;
};

}  // namespace patronus::sim
