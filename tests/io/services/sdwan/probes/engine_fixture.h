// Four sites, a leader, and the tables that receive its verdicts: for tests of the SD-WAN engine.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/io/services/sdwan/probes/probe_world.h"

namespace patronus::sdwan::test {

class EngineTest : public ::testing::Test {
 protected:
  EngineTest() {
    for (uint8_t i = 1; i <= 4; ++i) add_site("s" + std::to_string(i), {place(i).text()}, i);
    node_ = add_node(100);
    node_->leads = true;
  }
  void add_site(const std::string& id, const std::vector<std::string>& addresses, uint8_t responder_at) {
    SiteFields fields{"site " + id, {}, 1};
    for (const std::string& address : addresses) fields.endpoints.push_back({address, "fiber", 0});
    apply(PutSiteOp{id, true, fields, {}});
    sites_.push_back(std::make_unique<SiteAt>(world_, id, place(responder_at), probe_key(id, 1, crypto_)));
  }
  void add_policy(bool enabled = true) {
    apply(PutPolicyOp{"p", true, {"p", enabled, "s1", "s2", PathPreference::kScore, {}, {}, {}}, {}});
  }
  void apply(TableOp op) {
    ASSERT_EQ(tables_.apply(op, Index{++index_}, Stamp{1, world_.now().wall.unix_ms}).outcome, Outcome::kOk);
  }
  std::unique_ptr<NodeAt> add_node(uint8_t at, Duration interval = kInterval) {
    return std::make_unique<NodeAt>(world_, tables_, place(at), interval, at);
  }
  EndpointKey endpoint(uint8_t at) const { return {"s" + std::to_string(at), place(at).text()}; }
  PolicyPair pair() const { return tables_.pairs_of(*tables_.policy("p")).at(0); }
  PathKey path() const { return {"s1", place(1).text(), "s2", place(2).text()}; }
  std::optional<bool> held(uint8_t at) const {
    const EndpointState* state = tables_.endpoint(endpoint(at).first, endpoint(at).second);
    return state == nullptr ? std::nullopt : std::optional(state->reachable);
  }
  std::optional<PathStatus> path_held() const {
    const auto& state = tables_.paths().at(path());
    return state ? std::optional(state->verdict.status) : std::nullopt;
  }
  const Figures& figures() { return (**node_).figures(); }
  NodeAt& node() { return *node_; }

  static constexpr Duration kInterval = 1s;

  ProbeWorld world_;
  Tables tables_;
  uint64_t index_ = 0;
  sim::SimCrypto crypto_{"the cluster's secret", 5};
  std::vector<std::unique_ptr<SiteAt>> sites_;
  std::unique_ptr<NodeAt> node_;
};

inline bool is_from_node(const UdpAddress& from) { return from.ip.bytes[3] >= 100; }

}  // namespace patronus::sdwan::test
