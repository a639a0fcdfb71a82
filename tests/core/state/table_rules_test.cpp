// The limits of each field of sites and policies, and what writes to the tables store and return.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::test::table_rules_test {
namespace {

using enum Outcome;
using Texts = std::vector<std::string>;

const PolicyFields kPolicy{"P", true, "a", "b", PathPreference::kScore, {}, {}, {}};
const PathKey kPath{"a", "h:1", "b", "h:1"};

void add_two_sites(RestartedState& state) {
  for (const char* id : {"a", "b"})
    state.write(TableOp{PutSiteOp{id, true, {id, {{"h:1", "lte", 0}}, 1}, {}}});
}

// The field that is named as invalid; empty if all are valid. The log must accept exactly the valid ones.
template <typename Op>
std::string invalid_field(const decltype(Op::fields)& fields) {
  const std::optional<FieldFault> fault = fault_of(fields);
  EXPECT_TRUE(!fault || !fault->reason.empty());
  RestartedState state;
  add_two_sites(state);
  const std::string command =
      encode_command({{Incarnation{1}, 9, 9}, {}, TableOp{Op{"id", true, fields, {}}}});
  const Applied applied = state.apply(EntryKind::kCommand, command);
  EXPECT_TRUE(applied.is_malformed ? fault.has_value() : applied.result.outcome == (fault ? kRefused : kOk));
  if (!fault) state.restart();
  return fault ? fault->field : "";
}
std::string site_with(std::vector<SiteEndpoint> endpoints) {
  return invalid_field<PutSiteOp>({"S", std::move(endpoints), 1});
}
template <typename Field, typename Value>
std::string policy_with(Field PolicyFields::* field, Value value) {
  PolicyFields fields = kPolicy;
  fields.*field = std::move(value);
  return invalid_field<PutPolicyOp>(fields);
}

TEST(TableFields, NamesArePrintableAndTrimmed) {
  const std::string longest(limits::kTableNameBytesMax, 'n');
  const auto expect = [](const Texts& names, const std::string& field) {
    for (const std::string& name : names) {
      EXPECT_EQ(invalid_field<PutSiteOp>({name, {}, 1}), field) << name;
      EXPECT_EQ(policy_with(&PolicyFields::name, name), field) << name;
    }
  };
  expect({longest, "x y", "!", "~", "Zürich 北"}, "");
  expect({longest + "n", "", " x", "x ", "a\x1f", "\x7f", "\n"}, "name");
}

TEST(TableFields, AnAddressIsAHostAndAPort) {
  const std::string host(limits::kEndpointAddressBytesMax - 2, 'h');
  for (const std::string& address :
       Texts{host + ":1", "h:65535", "[::1]:1", "[::ffff:1.2.3.4]:9", "a-Z_0.z9A:1", "[AB::ef]:10"})
    EXPECT_EQ(site_with({{address, "lte", 0}}), "") << address;
  for (const std::string& address :
       Texts{host + "h:1", "first:1", "h:65536", "h:0",      "h:01", "h:",      "h",
             ":1",         "h:1x",    "h:-1",    "h:100000", "[]:1", "[::g]:1", "::1:1",
             "a b:1",      "a/b:1",   "[::1:1",  "::1]:1",   "",     "[::1]"})
    EXPECT_EQ(site_with({{"first:1", "lte", 0}, {address, "lte", 0}}), "endpoints[1].address") << address;
}

TEST(TableFields, EndpointsAreLimitedAndDistinct) {
  std::vector<SiteEndpoint> endpoints;
  for (size_t i = 1; i <= limits::kSiteEndpointsMax; ++i)
    endpoints.push_back({"h:" + std::to_string(i), "lte", i});
  EXPECT_EQ(site_with(endpoints), "");
  endpoints[5] = {"h:2", "mpls", 99};
  EXPECT_EQ(site_with(endpoints), "endpoints[5].address") << "the address alone makes it a duplicate";
  endpoints[5].address = "other:1";
  endpoints.push_back({"more:1", "lte", 0});
  EXPECT_EQ(site_with(endpoints), "endpoints");

  const std::string longest(limits::kInterfaceTypeBytesMax, 't');
  EXPECT_EQ(site_with({{"h:1", longest, limits::kCostMicrosMax}, {"h:2", "A-z_0.9", 0}}), "");
  for (const std::string& type : Texts{longest + "t", "", "a b", "a/b"})
    EXPECT_EQ(site_with({{"h:1", type, 0}}), "endpoints[0].interface_type") << type;
  EXPECT_EQ(site_with({{"h:1", "lte", limits::kCostMicrosMax + 1}}), "endpoints[0].cost_per_gb");
  EXPECT_EQ(invalid_field<PutSiteOp>({"S", {}, 0}), "key_generation");
}

TEST(TableFields, APolicyHasTwoSitesAndThresholdsInRange) {
  EXPECT_EQ(policy_with(&PolicyFields::source_site, ""), "source_site");
  for (const char* site : {"", "a"})
    EXPECT_EQ(policy_with(&PolicyFields::destination_site, site), "destination_site");
  constexpr uint32_t kMax = limits::kThresholdUsMax;
  for (const auto& [us, is_valid] : {std::pair{0U, false}, {1U, true}, {kMax, true}, {kMax + 1, false}}) {
    EXPECT_EQ(policy_with(&PolicyFields::max_latency_us, us), is_valid ? "" : "max_latency_ms");
    EXPECT_EQ(policy_with(&PolicyFields::max_jitter_us, us), is_valid ? "" : "max_jitter_ms");
  }
  for (const uint32_t ppm : {0U, 1'000'000U}) EXPECT_EQ(policy_with(&PolicyFields::max_loss_ppm, ppm), "");
  EXPECT_EQ(policy_with(&PolicyFields::max_loss_ppm, 1'000'001U), "max_packet_loss_pct");
}

class TableRules : public WithAndWithoutRestarts {
 protected:
  TableRules() { add_two_sites(*this); }

  // Also checks that exactly the changes of sites and policies wake those who wait for them.
  WriteResult run(const TableOp& op) {
    pass(1'000);
    const uint64_t version = tables().version();
    WriteResult result = write(op);
    const bool is_change = result.outcome == kOk && !std::holds_alternative<VerdictsOp>(op);
    EXPECT_TRUE(restarts_after_each_entry || is_change == (tables().version() != version));
    return result;
  }
  [[nodiscard]] const Tables& tables() const { return store.tables(); }

  // Creates, changes and deletes the entity "id". `find` returns it.
  template <typename Put, typename Delete, typename Fields>
  void check_life(const Fields& first, const Fields& second, const auto& find) {
    EXPECT_EQ(run(Put{"id", false, first, {}}).outcome, kNotFound);
    const WriteResult made = run(Put{"id", true, first, {}});
    const Index created = store.applied();
    const int64_t created_ms = now.wall_ms;
    EXPECT_TRUE(made.created && made.id == "id" && made.record == (Record{{}, "", created, created, 1}));
    EXPECT_EQ(run(Put{"id", true, second, {}}).outcome, kExists);
    const WriteResult changed = run(Put{"id", false, second, created});
    const Record numbers{{}, "", created, store.applied(), 2};
    EXPECT_TRUE(!changed.created && changed.id == "id" && changed.record == numbers);
    for (const WriteResult& stale : {run(Put{"id", false, first, created}), run(Delete{"id", created})})
      EXPECT_TRUE(stale.outcome == kPreconditionFailed && stale.record == numbers);
    const auto& stored = *find();
    EXPECT_TRUE(stored.id == "id" && stored.fields == second && stored.created_wall_ms == created_ms);
    EXPECT_TRUE((Record{{}, "", stored.create_revision, stored.mod_revision, stored.version}) == numbers);
    EXPECT_EQ(run(Delete{"id", numbers.mod_revision}).id, "id");
    EXPECT_EQ(find(), nullptr);
    EXPECT_EQ(run(Delete{"id", {}}).outcome, kNotFound);
  }
};
INSTANTIATE_TEST_SUITE_P(Restarts, TableRules, testing::Bool());

TEST_P(TableRules, SitesAndPoliciesHaveWhatWasWritten) {
  const SiteFields site{"New", {{"h:2", "fiber", 7}, {"h:1", "lte", 9}}, 3};
  check_life<PutSiteOp, DeleteSiteOp>(SiteFields{"Old", {}, 1}, site, [&] {
    EXPECT_EQ(tables().site_by_name("Old"), nullptr);
    EXPECT_EQ(tables().endpoint_count(), tables().sites().size() == 3 ? 4U : 2U);
    return tables().site_by_name("New");
  });
  const PolicyFields policy{"Q", false, "b", "a", PathPreference::kCost, 1, 2, 3};
  check_life<PutPolicyOp, DeletePolicyOp>(kPolicy, policy, [&] { return tables().policy("id"); });
}

TEST_P(TableRules, AStatusCountsSinceTheFirstVerdictThatHadIt) {
  run(PutPolicyOp{"p", true, kPolicy, {}});
  VerdictsOp op{
      {{"a", "h:1", true, now.wall_ms}},
      {{kPath, PathStatus::kUp, 1, 2, 3, 4}, {{"a", "h:1", "b", "gone:1"}, PathStatus::kUp, 1, 1, 1, 1}}};
  const auto is_stored = [&](int64_t since_ms) {
    const EndpointVerdict& reported = op.endpoints[0];
    return *tables().endpoint("a", "h:1") ==
               EndpointState{reported.reachable, since_ms, reported.seen_wall_ms} &&
           tables().paths().size() == 1 && tables().paths().at(kPath) == PathState{op.paths[0], since_ms};
  };
  EXPECT_EQ(run(op).number, 2U);
  const int64_t first_ms = now.wall_ms;
  op.endpoints[0].seen_wall_ms = now.wall_ms;
  op.paths[0].latency_us = 9;
  run(op);
  EXPECT_TRUE(is_stored(first_ms));
  op.endpoints[0].reachable = false;
  op.paths[0].status = PathStatus::kDegraded;
  run(op);
  EXPECT_TRUE(is_stored(now.wall_ms));

  now.wall_ms -= 50'000;
  write(AccountOp{CorrectTimeOp{50'000}});
  op.endpoints[0].seen_wall_ms = now.wall_ms;
  EXPECT_TRUE(is_stored(now.wall_ms)) << "no time stays in the future";
}

TEST_P(TableRules, VerdictsEndWithTheirEndpointOrTheLastEnabledPolicy) {
  run(PutPolicyOp{"p", true, kPolicy, {}});
  const VerdictsOp verdicts{{{"a", "h:1", true, 1}, {"b", "h:1", true, 1}},
                            {{kPath, PathStatus::kUp, 1, 2, 3, 4}}};
  run(verdicts);
  for (const char* address : {"other:1", "h:1"})
    run(PutSiteOp{"b", false, {"b", {{address, "lte", 0}}, 1}, {}});
  EXPECT_TRUE(tables().endpoint("a", "h:1") && !tables().endpoint("b", "h:1") && !tables().paths().at(kPath));

  PolicyFields other = kPolicy;
  other.name = "Q";
  other.enabled = false;
  run(PutPolicyOp{"q", true, other, {}});
  EXPECT_EQ(run(verdicts).number, 3U);
  run(DeletePolicyOp{"p", {}});
  EXPECT_FALSE(tables().paths().at(kPath));
  run(DeletePolicyOp{"q", {}});
  run(DeleteSiteOp{"a", {}});
  EXPECT_EQ(tables().endpoint("a", "h:1"), nullptr);
}

}  // namespace
}  // namespace patronus::test::table_rules_test
