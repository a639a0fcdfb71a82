// Operations on the dashboard's tables: which succeed and which are refused, the same on every node.
#include "core/state/sdwan/tables.h"

#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/raft/configuration.h"
#include "core/state/store.h"
#include "tests/mutant_guard.h"

namespace patronus::tables_test {
namespace {

class TablesTest : public ::testing::Test {
 protected:
  WriteResult apply(TableOp op) {
    stamp_.wall_ms += 1'000;
    at_ = at_.next();
    return tables.apply(op, at_, stamp_);
  }
  static SiteFields fields(const std::string& name, std::vector<std::string> addresses = {}) {
    SiteFields site{name, {}, 1};
    for (std::string& address : addresses) site.endpoints.push_back({std::move(address), "lte", 5});
    return site;
  }
  static PolicyFields policy(const std::string& name, const std::string& from, const std::string& to) {
    PolicyFields policy;
    policy.name = name;
    policy.source_site = from;
    policy.destination_site = to;
    return policy;
  }
  Outcome put_site(const std::string& id, SiteFields site, bool create = true) {
    return apply(PutSiteOp{id, create, std::move(site), {}}).outcome;
  }
  void two_sites_and_a_policy() {
    ASSERT_EQ(put_site("a", fields("A", {"a:1", "a:2"})), Outcome::kOk);
    ASSERT_EQ(put_site("b", fields("B", {"b:1", "b:2"})), Outcome::kOk);
    ASSERT_EQ(apply(PutPolicyOp{"p", true, policy("P", "a", "b"), {}}).outcome, Outcome::kOk);
  }
  void judge(const PathKey& key, PathStatus status, uint32_t latency_us, uint8_t score) {
    VerdictsOp op;
    op.paths.push_back({key, status, latency_us, 0, 0, score});
    ASSERT_EQ(apply(op).number, 1U);
  }

  Tables tables;
  Index at_;
  Stamp stamp_{0, 1'000};
};

TEST_F(TablesTest, KeepNamesUnique) {
  EXPECT_EQ(put_site("a", fields("A")), Outcome::kOk);
  EXPECT_EQ(put_site("a", fields("X")), Outcome::kExists);
  EXPECT_EQ(put_site("b", fields("A")), Outcome::kNameTaken);
  EXPECT_EQ(put_site("b", fields("B")), Outcome::kOk);
  EXPECT_EQ(put_site("b", fields("A"), false), Outcome::kNameTaken);
  EXPECT_EQ(put_site("b", fields("B"), false), Outcome::kOk);
  EXPECT_EQ(put_site("a", fields("C"), false), Outcome::kOk);
  EXPECT_EQ(put_site("b", fields("A"), false), Outcome::kOk) << "a name that was given up is free";
  EXPECT_EQ(apply(DeleteSiteOp{"b", {}}).outcome, Outcome::kOk);
  EXPECT_EQ(put_site("d", fields("A")), Outcome::kOk);
  const test::MutantGuard guard("kIgnoreTakenName");
  EXPECT_EQ(put_site("e", fields("A")), Outcome::kOk);
}

TEST_F(TablesTest, RefuseInvalidIds) {
  EXPECT_EQ(put_site("a b", fields("A")), Outcome::kRefused);
  EXPECT_EQ(put_site("", fields("A")), Outcome::kRefused);
  EXPECT_EQ(put_site(std::string("a\0b", 3), fields("A")), Outcome::kRefused);
}

TEST_F(TablesTest, KeepTheKeyGenerationIfNoneIsGiven) {
  SiteFields site = fields("A");
  site.key_generation = 3;
  EXPECT_EQ(put_site("a", site), Outcome::kOk);
  site.key_generation = 0;
  EXPECT_EQ(put_site("a", site, false), Outcome::kOk);
  EXPECT_EQ(tables.site("a")->fields.key_generation, 3U);
  EXPECT_EQ(put_site("b", fields("B")), Outcome::kOk);
}

TEST_F(TablesTest, PathsFollowSitesAndPolicies) {
  two_sites_and_a_policy();
  EXPECT_EQ(tables.paths().size(), 4U);
  EXPECT_EQ(apply(DeleteSiteOp{"a", {}}).outcome, Outcome::kInUse);
  EXPECT_EQ(apply(DeleteSiteOp{"b", {}}).outcome, Outcome::kInUse);
  // A second policy between the same sites has the same paths.
  EXPECT_EQ(apply(PutPolicyOp{"q", true, policy("Q", "a", "b"), {}}).outcome, Outcome::kOk);
  EXPECT_EQ(tables.paths().size(), 4U);
  judge({"a", "a:1", "b", "b:1"}, PathStatus::kUp, 10, 90);
  judge({"a", "a:2", "b", "b:1"}, PathStatus::kUp, 10, 90);
  EXPECT_EQ(put_site("a", fields("A", {"a:1", "a:3"}), false), Outcome::kOk);
  EXPECT_EQ(tables.paths().size(), 4U);
  EXPECT_TRUE(tables.paths().at({"a", "a:1", "b", "b:1"})) << "what stays keeps its verdict";
  EXPECT_FALSE(tables.paths().at({"a", "a:3", "b", "b:1"}));
  EXPECT_FALSE(tables.paths().contains({"a", "a:2", "b", "b:1"}));
  EXPECT_EQ(apply(DeletePolicyOp{"p", {}}).outcome, Outcome::kOk);
  EXPECT_EQ(tables.paths().size(), 4U);
  EXPECT_EQ(apply(DeletePolicyOp{"q", {}}).outcome, Outcome::kOk);
  EXPECT_TRUE(tables.paths().empty());
  EXPECT_EQ(apply(DeleteSiteOp{"a", {}}).outcome, Outcome::kOk);
}

// Nobody probes the paths any more, so what was found would be shown for ever.
TEST_F(TablesTest, PathsOfDisabledPoliciesHaveNoVerdict) {
  two_sites_and_a_policy();
  const PathKey path{"a", "a:1", "b", "b:1"};
  const auto enable = [&](const std::string& id, bool enabled) {
    PolicyFields fields = policy(id == "p" ? "P" : "Q", "a", "b");
    fields.enabled = enabled;
    EXPECT_EQ(apply(PutPolicyOp{id, tables.policy(id) == nullptr, fields, {}}).outcome, Outcome::kOk);
  };
  enable("q", true);
  judge(path, PathStatus::kUp, 10, 90);
  enable("p", false);
  EXPECT_TRUE(tables.paths().at(path)) << "another policy needs it";
  enable("q", false);
  EXPECT_FALSE(tables.paths().at(path));
  VerdictsOp late;
  late.paths.push_back({path, PathStatus::kDown, 0, 0, 0, 0});
  EXPECT_EQ(apply(late).number, 0U) << "found before the policy was disabled";
  enable("p", true);
  judge(path, PathStatus::kUp, 10, 90);
  EXPECT_TRUE(tables.paths().at(path));
}

TEST_F(TablesTest, APolicyNamesExistingSites) {
  two_sites_and_a_policy();
  EXPECT_EQ(apply(PutPolicyOp{"q", true, policy("Q", "a", "c"), {}}).outcome, Outcome::kNoSuchSite);
  EXPECT_EQ(apply(PutPolicyOp{"q", true, policy("Q", "a", "a"), {}}).outcome, Outcome::kRefused);
  EXPECT_EQ(apply(PutPolicyOp{"q", true, policy("P", "b", "a"), {}}).outcome, Outcome::kNameTaken);
  // If a policy's direction is reversed, only the paths of the new direction remain.
  EXPECT_EQ(apply(PutPolicyOp{"p", false, policy("P", "b", "a"), {}}).outcome, Outcome::kOk);
  EXPECT_EQ(tables.paths().size(), 4U);
  EXPECT_EQ(tables.paths().begin()->first.source_site, "b");
}

TEST_F(TablesTest, PathsHaveALimit) {
  tables.follow(2);
  std::vector<std::string> all;
  for (size_t i = 0; i < limits::kSiteEndpointsMax; ++i) all.push_back("h:" + std::to_string(i + 1));
  constexpr size_t kEach = limits::kSiteEndpointsMax * limits::kSiteEndpointsMax;
  constexpr size_t kPolicies = limits::kPathsMax / kEach;
  for (size_t i = 0; i <= kPolicies + 1; ++i)
    ASSERT_EQ(put_site("s" + std::to_string(i), fields("S" + std::to_string(i), all)), Outcome::kOk);
  for (size_t i = 1; i <= kPolicies; ++i) {
    const std::string id = std::to_string(i);
    ASSERT_EQ(apply(PutPolicyOp{"p" + id, true, policy("P" + id, "s0", "s" + id), {}}).outcome, Outcome::kOk);
  }
  EXPECT_EQ(tables.paths().size(), limits::kPathsMax);
  const std::string last = "s" + std::to_string(kPolicies + 1);
  EXPECT_EQ(apply(PutPolicyOp{"more", true, policy("More", "s0", last), {}}).outcome, Outcome::kLimitReached);
  // A policy that adds no path still fits. The same applies to a site that gets more endpoints.
  EXPECT_EQ(apply(PutPolicyOp{"same", true, policy("Same", "s0", "s1"), {}}).outcome, Outcome::kOk);
  EXPECT_EQ(put_site("s1", fields("S1", {"h:1"}), false), Outcome::kOk);
  EXPECT_EQ(put_site("s1", fields("S1", all), false), Outcome::kOk);
}

TEST_F(TablesTest, ResultsCountOnlyForExistingEndpointsAndPaths) {
  two_sites_and_a_policy();
  const uint64_t version = tables.version();
  VerdictsOp op;
  op.endpoints = {{"a", "a:1", true, 500}, {"a", "gone:1", true, 1}, {"none", "a:1", true, 1}};
  EXPECT_EQ(apply(op).number, 1U);
  const EndpointState seen = *tables.endpoint("a", "a:1");
  EXPECT_TRUE(seen.reachable);
  EXPECT_EQ(seen.seen_wall_ms, 500);
  // Reporting the same status again changes nothing, and the time since when it holds stays.
  op.endpoints = {{"a", "a:1", true, 400}};
  EXPECT_EQ(apply(op).number, 1U);
  EXPECT_EQ(*tables.endpoint("a", "a:1"), seen);
  op.endpoints = {{"a", "a:1", false, 600}};
  EXPECT_EQ(apply(op).number, 1U);
  EXPECT_GT(tables.endpoint("a", "a:1")->since_wall_ms, seen.since_wall_ms);
  EXPECT_EQ(tables.version(), version) << "verdicts change no place to probe";
  EXPECT_EQ(put_site("a", fields("A", {"a:2"}), false), Outcome::kOk);
  EXPECT_EQ(tables.endpoint("a", "a:1"), nullptr);
}

TEST_F(TablesTest, AuditKeepsTheLatest) {
  AuditLog log;
  for (uint64_t i = 1; i <= limits::kAuditKept + 5; ++i)
    log.add({Index{i}, 1, "u", "site.create", std::string(1'000, 'x'), std::string(1'000, 'x')});
  EXPECT_EQ(log.records().size(), limits::kAuditKept);
  EXPECT_EQ(log.records().begin()->first, Index{6});
  EXPECT_EQ(log.records().rbegin()->second.object.size(), limits::kAuditObjectBytesMax);
}

UserRole role_of(std::string_view action) {
  if (action.starts_with("session.")) return UserRole::kViewer;
  return action.starts_with("site.") ? UserRole::kOperator : UserRole::kAdmin;
}

// Fills the audit log twice with `flood` records after a few administrative actions. Returns the number of
// records of each kind.
std::array<size_t, 3> kinds_after_flood(AuditLog& log, const std::string& flood) {
  uint64_t index = 0;
  const auto note = [&](const std::string& action) {
    log.add({Index{++index}, 1, "u", action, "o", "", role_of(action)});
  };
  for (const char* action : {"user.create", "node.remove", "session.open", "site.create"}) note(action);
  for (uint64_t i = 0; i < 2 * limits::kAuditKept; ++i) note(flood);
  std::array<size_t, 3> kinds{};
  for (const auto& [at, record] : log.records()) ++kinds.at(static_cast<size_t>(record.role) - 1);
  EXPECT_EQ(log.records().size(), limits::kAuditKept);
  return kinds;
}

TEST_F(TablesTest, NobodyPushesAdministratorsActionsOutOfTheAuditLog) {
  AuditLog log;
  EXPECT_EQ(kinds_after_flood(log, "session.open"), (std::array<size_t, 3>{limits::kAuditKept - 3, 1, 2}));
}

TEST_F(TablesTest, EachKindOfAuditRecordKeepsAThird) {
  AuditLog log;
  uint64_t index = 0;
  for (const char* action : {"user.update", "site.update", "session.open"}) {
    for (uint64_t i = 0; i < limits::kAuditKept; ++i)
      log.add({Index{++index}, 1, "u", action, "o", "", role_of(action)});
  }
  std::array<size_t, 3> kinds{};
  for (const auto& [at, record] : log.records()) ++kinds.at(static_cast<size_t>(record.role) - 1);
  for (const size_t kind : kinds) EXPECT_GE(kind, limits::kAuditKept / 3);
}

TEST_F(TablesTest, ChooseTheBestPathThatKeepsTheLimits) {
  two_sites_and_a_policy();
  const PathKey first{"a", "a:1", "b", "b:1"};
  const PathKey second{"a", "a:1", "b", "b:2"};
  const PathKey third{"a", "a:2", "b", "b:1"};
  EXPECT_EQ(selected_path(tables, tables.pair_by_key("p").value()), nullptr);
  judge(first, PathStatus::kUp, 20'000, 95);
  judge(second, PathStatus::kUp, 10'000, 80);
  judge(third, PathStatus::kDown, 1, 99);
  const auto best = [&] { return *selected_path(tables, tables.pair_by_key("p").value()); };
  EXPECT_EQ(best(), first);
  PolicyFields fields = policy("P", "a", "b");
  fields.prefer = PathPreference::kLatency;
  EXPECT_EQ(apply(PutPolicyOp{"p", false, fields, {}}).outcome, Outcome::kOk);
  EXPECT_EQ(best(), second);
  fields.max_latency_us = 5'000;
  EXPECT_EQ(apply(PutPolicyOp{"p", false, fields, {}}).outcome, Outcome::kOk);
  EXPECT_EQ(selected_path(tables, tables.pair_by_key("p").value()), nullptr);
  fields.max_latency_us.reset();
  fields.enabled = false;
  EXPECT_EQ(apply(PutPolicyOp{"p", false, fields, {}}).outcome, Outcome::kOk);
  EXPECT_EQ(selected_path(tables, tables.pair_by_key("p").value()), nullptr);
}

// Every successful operation is recorded in the audit log with its user.
TEST(TablesAudit, RecordsWhoDidWhat) {
  Store store;
  Stamp stamp{0, 1'000};
  uint64_t sequence = 0;
  const auto write = [&](WriteOp op, std::optional<IdempotencyKey> key = {}) {
    stamp.wall_ms += 1'000;
    ++sequence;
    const Command command{{Incarnation{1}, sequence, sequence}, std::move(key), std::move(op)};
    return store
        .apply({store.applied().next(), Term{1}, EntryKind::kCommand, stamp, Blob(encode_command(command))})
        .result;
  };
  const Configuration alone{{{1, 2}}, {{"a", Incarnation{1}, "", "", MemberState::kVoter}}};
  (void)store.apply({Index{1}, Term{1}, EntryKind::kConfiguration, stamp, Blob(encode_configuration(alone))});
  EXPECT_EQ(write(CreateUserOp{"u", "u@x", "U", UserRole::kAdmin, "p", true}).outcome, Outcome::kOk);
  const IdempotencyKey key{"u", "k", 1};
  EXPECT_EQ(write(TableOp{PutSiteOp{"a", true, {"A", {}, 1}, {}}}, key).outcome, Outcome::kOk);
  EXPECT_EQ(write(TableOp{PutSiteOp{"b", true, {"A", {}, 1}, {}}}, key).id, "a")
      << "the answer is the kept one";
  EXPECT_EQ(write(TableOp{PutSiteOp{"b", true, {"A", {}, 1}, {}}}).outcome, Outcome::kNameTaken);
  EXPECT_EQ(write(PutOp{"ns", "k", Blob("v"), "", {}}).outcome, Outcome::kOk);
  EXPECT_EQ(write(OpenSessionOp{"s", "u", 1, 7'200'000, 600'000'000, "::1", "x"}).outcome, Outcome::kOk);
  EXPECT_EQ(write(UpdateUserOp{"u", {}, "V", {}, {}, {}, {}}).outcome, Outcome::kOk);
  EXPECT_EQ(write(AccountOp{EndSessionsOp{"u", "", "s"}}).number, 0U) << "which leaves no record";
  std::vector<std::string> actions;
  std::vector<AuditRecord> records;
  for (const auto& [index, record] : store.audit()) {
    actions.push_back(record.action + " " + record.object);
    records.push_back(record);
  }
  EXPECT_EQ(actions,
            (std::vector<std::string>{"user.create u", "site.create a", "session.open s", "user.update u"}));
  EXPECT_EQ(records[2].user, "u");
  EXPECT_EQ(records[3].detail, "name");
}

}  // namespace
}  // namespace patronus::tables_test
