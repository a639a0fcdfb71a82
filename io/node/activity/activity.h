// Usage statistics of applications (README.md).
//
// A Ledger has the counters of one application on this node, divided into periods of ten seconds. A Query
// asks for some of them, and a Report is one node's response. The Gatherer collects the reports of all nodes.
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
#include "io/node/activity/write_stats.h"
#include "io/node/gateway/caller.h"
#include "io/node/gateway/gateway.h"

namespace patronus::activity {

class Activity final : private Gatherer::Host {
 public:
  // Sends bytes to another node, as PeerLinks::relay() does. Returns false if there is no link.
  using Relay = std::function<bool(const NodeId& to, std::string_view bytes)>;
  // Fills the Redis section of a report. `ledger` is null if the application has no ledger on this node.
  using RedisPart = std::function<void(const Query& query, const NodeId& asker, const Ledger* ledger,
                                       RedisReport& report, Now now)>;
  using Ledgers = std::map<std::string, std::shared_ptr<Ledger>, std::less<>>;

  // `gateway` must outlive this object. Without `relay`, queries reach no other node.
  Activity(Gateway& gateway, Now now, Relay relay = nullptr);
  Activity(const Activity&) = delete;
  Activity& operator=(const Activity&) = delete;

  void set_redis_part(RedisPart part) { redis_part_ = std::move(part); }
  void set_log(std::function<void(std::string&& line)> log) { log_ = std::move(log); }

  // Finds or creates the ledger of the caller's application. The caller must be an API token that was just
  // identified.
  [[nodiscard]] std::shared_ptr<Ledger> ledger_of(const Caller& program);
  [[nodiscard]] const Ledgers& ledgers() const { return ledgers_; }
  // Counts a refused login for the application whose token or name it has used, if there is one. `failure`
  // needs no reason and no sender, and its command must be in a static table.
  void count_refused_login(const WrongCredentials& credentials, Failure failure, Now now);
  [[nodiscard]] WriteStats& writes() { return writes_; }
  [[nodiscard]] const WriteStats& writes() const { return writes_; }
  [[nodiscard]] contract::ClientExperience experience(Instant now) const;
  // A cluster-wide id for the connection. It has 53 bits, so JavaScript can represent it exactly.
  [[nodiscard]] uint64_t client_id(uint64_t conn) const { return id_prefix_ | (conn & UINT32_MAX); }
  // A slow log entry in which only the id and the time are set.
  [[nodiscard]] SlowEntry new_slow_entry(Now now);

  [[nodiscard]] Gatherer& gatherer() { return gatherer_; }
  // Runs the query on this node only, and lists all other nodes as missing.
  [[nodiscard]] Gathered own_part(const Query& query, Now now);

  // Closes the current period if it is over, and times out queries to other nodes. Call it at deadline().
  void serve(Now now);
  [[nodiscard]] Instant deadline() const;

 private:
  [[nodiscard]] const NodeId& self() const override { return gateway_.self(); }
  [[nodiscard]] std::vector<NodeId> others() const override;
  [[nodiscard]] bool send(const NodeId& to, std::string_view bytes) override;
  [[nodiscard]] Report report(const Query& query, const NodeId& asker, Now now) override;
  [[nodiscard]] Duration in_period(Instant now) const override;
  [[nodiscard]] uint64_t random_word() override { return gateway_.random_word(); }

  [[nodiscard]] std::shared_ptr<Ledger>& ledger_named(std::string_view application);
  void end_periods(Instant now);
  // Brings the ledger up to date with the state, or replaces it if its application was removed.
  void follow_state(std::shared_ptr<Ledger>& ledger);
  [[nodiscard]] std::vector<SummaryRow> summary();
  void report_history(const Ledger* ledger, Report& report) const;
  void report_diagnosis(const Ledger* ledger, const Query& query, Instant now, Report& report) const;
  void report_clients(const Ledger& ledger, size_t limit, Instant now, Report& report) const;
  void report_redis_counts(const Ledger& ledger, Instant now, Report& report) const;

  Gateway& gateway_;
  Relay relay_;
  RedisPart redis_part_;
  std::function<void(std::string&& line)> log_;
  WriteStats writes_{gateway_.store()};
  Gatherer gatherer_{*this};
  Ledgers ledgers_;
  std::deque<uint64_t> past_work_;  // the work of all applications in each past period, newest first
  Instant period_ends_;
  const uint64_t id_prefix_;
  uint64_t slow_entries_ = 0;
};

}  // namespace patronus::activity
