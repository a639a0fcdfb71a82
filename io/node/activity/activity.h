// What applications do (README.md): this node's ledgers, its reports from them, and the way to ask all nodes.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/node/activity/gatherer.h"
#include "io/node/activity/ledger.h"
#include "io/node/gateway/caller.h"
#include "io/node/gateway/gateway.h"

namespace patronus::activity {

class Activity final : private Gatherer::Host {
 public:
  // PeerLinks::relay().
  using Relay = std::function<bool(const NodeId& to, std::string_view bytes)>;
  // The Redis server's part of a report. `ledger` is null if the application has none at this node.
  using RedisPart = std::function<void(const Query& query, const NodeId& asker, const Ledger* ledger,
                                       RedisReport& report, Now now)>;
  using Ledgers = std::map<std::string, std::shared_ptr<Ledger>, std::less<>>;

  // The gateway must outlive it. Without `relay` it reaches no other node.
  Activity(Gateway& gateway, Now now, Relay relay = nullptr);
  Activity(const Activity&) = delete;
  Activity& operator=(const Activity&) = delete;

  void set_redis_part(RedisPart part) { redis_part_ = std::move(part); }

  // Of the application of a program that was just identified.
  [[nodiscard]] std::shared_ptr<Ledger> ledger_of(const Caller& program);
  [[nodiscard]] const Ledgers& ledgers() const { return ledgers_; }
  // Differs from the ids of other nodes' connections, and fits a number of JavaScript.
  [[nodiscard]] uint64_t client_id(uint64_t conn) const { return id_prefix_ | (conn & UINT32_MAX); }
  // With its id and time.
  [[nodiscard]] SlowEntry new_slow_entry(Now now);

  [[nodiscard]] Gatherer& gatherer() { return gatherer_; }
  // Without asking other nodes.
  [[nodiscard]] Gathered own_part(const Query& query, Now now);

  // Ends periods and rounds. Call it at deadline().
  void serve(Now now);
  [[nodiscard]] Instant deadline() const;

 private:
  [[nodiscard]] const NodeId& self() const override { return gateway_.self(); }
  [[nodiscard]] std::vector<NodeId> others() const override;
  [[nodiscard]] bool send(const NodeId& to, std::string_view bytes) override;
  [[nodiscard]] Report report(const Query& query, const NodeId& asker, Now now) override;
  [[nodiscard]] Duration in_period(Instant now) const override;
  [[nodiscard]] uint64_t random_word() override { return gateway_.random_word(); }

  void end_periods(Instant now);
  // Brings the ledger up to date with the state, or replaces it if its application was removed.
  void follow_state(std::shared_ptr<Ledger>& ledger);
  [[nodiscard]] std::vector<SummaryRow> summary();
  void report_history(const Ledger* ledger, Report& report) const;
  void report_clients(const Ledger& ledger, size_t limit, Instant now, Report& report) const;
  void report_redis_counts(const Ledger& ledger, Instant now, Report& report) const;

  Gateway& gateway_;
  Relay relay_;
  RedisPart redis_part_;
  Gatherer gatherer_{*this};
  Ledgers ledgers_;
  std::deque<uint64_t> past_work_;  // of all applications in each period that has ended, the latest first
  Instant period_ends_;
  const uint64_t id_prefix_;
  uint64_t slow_entries_ = 0;
};

}  // namespace patronus::activity
