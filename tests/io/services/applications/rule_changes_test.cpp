// A new or changed login rule admits nobody new, unless it says so.
#include "io/services/applications/rule_changes.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/services/applications/login_rules.h"
#include "tests/io/services/applications/wiki.h"

namespace patronus::api::rule_changes_test {
namespace {

using Words = std::vector<std::string>;

template <typename T>
T pick(const std::vector<T>& all) {
  return *rc::gen::resize(100, rc::gen::elementOf(all));
}

const Words kRulePaths{"/", "/", "/a", "/A", "/a/b", "/a/b/c", "/a.php", "/a.json", "/b", "/a.php/b"};
const Words kVisitedPaths{"/",  "/a", "/A",     "/%61",     "/a;x",     "/a/b",    "/a/B",   "/a/b/c/d",
                          "/b", "/c", "/a.php", "/a.php/b", "/a.php/a", "/a.json", "/a/b.x", "/i.php/a/b"};

LoginRule any_rule() {
  const Network wide = Network::parse("10.0.0.0/8").value();
  const Network narrow = Network::parse("10.1.0.0/16").value();
  LoginRule rule{pick(kRulePaths), pick<int>({0, 0, 0, 1}) == 1};
  rule.conditions.methods = pick<Words>({{}, {}, {"GET"}, {"GET", "POST"}});
  rule.conditions.networks = pick<std::vector<Network>>({{}, {}, {wide}, {narrow}});
  if (rule.is_public) return rule;
  rule.role = pick<UserRole>({UserRole::kMember, UserRole::kMember, UserRole::kOperator});
  rule.groups = pick<Words>({{}, {"x"}, {"y"}, {"x", "y"}});
  rule.conditions.needs_factor = pick<int>({0, 0, 1}) == 1;
  return rule;
}

RuleChange echo_of(const LoginRule& rule) {
  return {rule.path,
          rule.is_public,
          rule.role,
          rule.groups,
          rule.conditions.methods,
          rule.conditions.networks,
          rule.conditions.needs_factor};
}

struct Visitor {
  UserRole role;
  std::string group;
  bool has_factor;
  RequestFacts facts;
};

std::vector<Visitor> all_visitors() {
  std::vector<Visitor> all;
  for (const UserRole role : {UserRole::kMember, UserRole::kOperator}) {
    for (const char* group : {"x", "y", "z"}) {
      for (const char* method : {"GET", "POST", "PUT"}) {
        for (const char* client : {"10.1.0.1", "10.2.0.1", "11.0.0.1"}) {
          for (const bool has_factor : {false, true})
            all.push_back({role, group, has_factor, {{method}, Network::parse(client)}});
        }
      }
    }
  }
  return all;
}

bool admits(const std::vector<LoginRule>& rules, const std::string& path, const Visitor& visitor) {
  const PathRules applying = rules_for(rules, path, visitor.facts);
  std::map<std::string, bool> is_met;
  for (const LoginRule* rule : applying.required) {
    is_met[rule->path] |= meets_conditions(*rule, visitor.facts) && includes(visitor.role, rule->role) &&
                          (rule->groups.empty() || std::ranges::count(rule->groups, visitor.group) > 0) &&
                          (visitor.has_factor || !rule->conditions.needs_factor);
  }
  return applying.is_public ||
         std::ranges::all_of(is_met, [](const auto& condition) { return condition.second; });
}

RC_GTEST_PROP(AddedRules, NeverTurnARefusalIntoAccess, ()) {
  static const std::vector<Visitor> kVisitors = all_visitors();
  std::vector<LoginRule> present(pick<size_t>({0, 1, 2, 3, 4, 5}));
  std::ranges::generate(present, any_rule);
  std::ranges::stable_sort(present, {}, &LoginRule::path);

  // As `app rule add` sends it, with or without --also.
  RuleChange added = echo_of(any_rule());
  added.is_public = false;
  const auto sometimes_leave_out = [](auto&... fields) {
    ((pick<int>({0, 1, 1}) == 1 ? fields.reset() : void()), ...);
  };
  sometimes_leave_out(added.role, added.groups, added.methods, added.networks, added.needs_factor);
  const bool keeps_others = pick<int>({0, 0, 1}) == 1;
  std::vector<RuleChange> wishes;
  for (const LoginRule& rule : present) {
    if (keeps_others || rule.path != added.path) wishes.push_back(echo_of(rule));
  }
  wishes.push_back(added);

  const ChangedRules changed = change_rules(present, wishes);
  RC_PRE(!changed.widening);
  RC_ASSERT(changed.rules.size() == wishes.size());
  RC_LOG() << "added " << added.path << (keeps_others ? " too" : "") << " to";
  for (const LoginRule& rule : present) RC_LOG() << " " << rule.path << (rule.is_public ? " (public)" : "");
  for (const std::string& path : kVisitedPaths) {
    const auto is_new = [&](const Visitor& candidate) {
      return admits(changed.rules, path, candidate) && !admits(present, path, candidate);
    };
    if (std::ranges::any_of(kVisitors, is_new)) RC_FAIL("somebody new may open " + path);
  }
}

TEST(AddedRules, DoNotInheritAPublicRuleOfAnotherSpelling) {
  const std::vector<LoginRule> present{
      {"/"}, {.path = "/a", .groups = {"x"}}, {.path = "/a", .is_public = true}};
  std::vector<RuleChange> wishes{{"/a.php/b"}};
  for (const LoginRule& rule : present) wishes.push_back(echo_of(rule));
  EXPECT_TRUE(change_rules(present, wishes).widening);
}

class RuleChanges : public test::HostRulesTest {
 protected:
  RuleChanges() { set_rules(kForStaff); }
  test::ApiAnswer add_rule(const std::string& rule) {
    return as_admin("PUT /api/v1/applications/wiki",
                    R"({"hosts":[{"host":"wiki.example.org","rules":[)" + kForStaff + "," + rule + "]}]}");
  }
  std::string findings() { return as_admin("GET /api/v1/cluster/findings").body; }

  const std::string kForStaff = R"({"path":"/","groups":["staff"]})";
};

TEST_F(RuleChanges, ANetworkRuleKeepsTheEnclosingGroup) {
  EXPECT_EQ(add_rule(R"({"path":"/billing","networks":["10.0.0.0/8"]})").status, 200);
  EXPECT_EQ(open("/billing", cookie(), "?client=10.0.0.1").outcome(), "403 forbidden");
  join("staff");
  EXPECT_EQ(open("/billing", cookie(), "?client=10.0.0.1").status, 200);
  EXPECT_EQ(open("/billing", cookie(), "?client=11.0.0.1").outcome(), "403 network_not_permitted");
}

TEST_F(RuleChanges, AWiderRuleNeedsItsWordOnce) {
  for (const char* rule : {R"({"path":"/help","groups":[]})", R"({"path":"/help","groups":["guests"]})"})
    EXPECT_EQ(add_rule(rule).outcome(), "409 rule_widens") << rule;
  EXPECT_EQ(open("/help", cookie()).status, 403);
  EXPECT_EQ(add_rule(R"({"path":"/help","groups":[],"widen":true})").status, 200);
  EXPECT_EQ(open("/help", cookie()).status, 200);
  EXPECT_EQ(as_admin("PUT /api/v1/applications/wiki", as_admin("GET /api/v1/applications/wiki").body).status,
            200);
  EXPECT_EQ(findings().find("rule_wider"), std::string::npos);
}

TEST_F(RuleChanges, NarrowingTheEnclosingRuleLeavesAFinding) {
  set_rules(kForStaff + R"(,{"path":"/help"})");
  EXPECT_EQ(
      as_admin(
          "PUT /api/v1/applications/wiki",
          R"({"hosts":[{"host":"wiki.example.org","rules":[{"path":"/","role":"admin"},{"path":"/help"}]}]})")
          .status,
      200);
  EXPECT_NE(findings().find("rule_wider"), std::string::npos);
}

TEST_F(RuleChanges, OmittedHostsAndRulesStay) {
  for (const char* body : {R"({"quota_bytes":1000000})", R"({"hosts":[{"host":"wiki.example.org"}]})"}) {
    EXPECT_EQ(as_admin("PUT /api/v1/applications/wiki", body).status, 200);
    EXPECT_EQ(open("/", cookie()).outcome(), "403 forbidden") << body;
  }
}

TEST_F(RuleChanges, AGroupMustExistAndItsRulesEndWithIt) {
  EXPECT_EQ(add_rule(R"({"path":"/a","groups":["Staff"],"widen":true})").outcome(), "422 invalid_fields");
  EXPECT_EQ(as_admin("DELETE /api/v1/groups/staff").status, 204);
  join("staff");
  EXPECT_EQ(open("/", cookie()).outcome(), "403 forbidden");
  EXPECT_NE(findings().find("group_missing"), std::string::npos);
}

TEST_F(RuleChanges, ARuleForAScriptHidesNoRuleBehindIt) {
  set_rules(R"({"path":"/admin","role":"admin"},{"path":"/index.php"})");
  EXPECT_EQ(open("/index.php", cookie()).status, 200);
  EXPECT_EQ(open("/index.php/admin", cookie()).status, 403);
}

TEST(RestoredRules, KeepEachLaterRestrictionAndNoLaterWidening) {
  const LoginRule users{"/"};
  const LoginRule admins{.path = "/a", .role = UserRole::kAdmin};
  const LoginRule open{.path = "/b", .is_public = true};
  const LoginRule team{.path = "/a", .groups = {"team"}};
  using Rules = std::vector<LoginRule>;
  EXPECT_EQ(narrowed_rules({users, admins}, {users, open}, true), std::nullopt);
  EXPECT_EQ(narrowed_rules({users}, {users, admins, open}, false), (Rules{users, admins, {"/b"}}));
  EXPECT_EQ(narrowed_rules({users, open}, {users}, false), (Rules{users, {"/b"}}));
  EXPECT_EQ(narrowed_rules({users, admins}, {users, team}, true), (Rules{users, team}));
  EXPECT_EQ(narrowed_rules({users, admins}, {users, team}, false),
            (Rules{users, {.path = "/a", .groups = {std::string(kDeletedGroup)}}}));
}

}  // namespace
}  // namespace patronus::api::rule_changes_test
