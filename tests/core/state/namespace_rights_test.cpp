// Who may write a namespace or use a lease, as apply() decides it, and what the audit log says of it.
#include <gtest/gtest.h>

#include <string>

#include "tests/core/state/tenants.h"

namespace patronus::namespace_rights_test {
namespace {

using enum UserRole;

class NamespaceRights : public test::Tenants {
 protected:
  bool writes(const Authority& who, const std::string& ns) { return put(ns, "k", 1, 0, who) == Outcome::kOk; }
  bool reads(const Authority& who, const std::string& ns) {
    return store.registry().permits(store.principal(who.user, who.session.empty()).value(), Action::kRead,
                                    ns);
  }
  Outcome lease(const LeaseOp& op, const Authority& who) { return write(op, who).outcome; }
  Texts audited() const {
    Texts texts;
    for (const auto& [index, record] : store.audit()) {
      if (record.action == kKeysWritten) texts.push_back(record.user + " " + record.object);
    }
    return texts;
  }
};
INSTANTIATE_TEST_SUITE_P(Restarts, NamespaceRights, testing::Bool());

TEST_P(NamespaceRights, RolesCountOnlyWhereItIsNotPrivate) {
  set("closed", {.is_private = true});
  const auto rights = [&](const Authority& who) {
    std::string text;
    for (const std::string ns : {"open", "closed"})
      text += writes(who, ns) ? 'w' : reads(who, ns) ? 'r' : '-';
    return text;
  };
  EXPECT_EQ(rights(user("admin", kAdmin)), "ww");
  EXPECT_EQ(rights(user("operator", kOperator)), "w-");
  EXPECT_EQ(rights(user("viewer", kViewer)), "r-");
  EXPECT_EQ(rights(user("member", kMember)), "--");
  EXPECT_EQ(rights(token("any", kOperator)), "w-");
  EXPECT_EQ(rights(token("named", kOperator, {"closed"})), "-w");
  EXPECT_EQ(rights(token("reader", kViewer, {"closed"})), "-r");
  EXPECT_EQ(rights(token("elsewhere", kAdmin, {"open"})), "w-");
}

TEST_P(NamespaceRights, GrantsAddToTheRole) {
  const Authority in_group = user("a", kMember);
  const Authority reader = user("b", kOperator);
  const Authority program = token("b", kViewer, {"other"});
  const Authority nobody = user("c", kMember);
  put_system(kGroupNamespace, "team", serialized(Group{{"a"}}));
  set("shop", {.is_private = true,
               .grants = {{Grantee::kGroup, "team", Action::kWrite},
                          {Grantee::kUser, "b", Action::kRead},
                          {Grantee::kToken, "b", Action::kWrite}}});
  EXPECT_TRUE(writes(in_group, "shop"));
  EXPECT_TRUE(reads(reader, "shop"));
  EXPECT_FALSE(writes(reader, "shop")) << "nor by the grant to a token with the same id";
  EXPECT_TRUE(writes(program, "shop"));
  EXPECT_FALSE(reads(nobody, "shop"));
  EXPECT_FALSE(reads(in_group, "other"));
  put_system(kGroupNamespace, "team", serialized(Group{{"c"}}));
  EXPECT_FALSE(writes(in_group, "shop"));
  EXPECT_TRUE(writes(nobody, "shop"));
}

TEST_P(NamespaceRights, ATokenHasItsOwnRedisDatabases) {
  const Authority shop = token("t", kOperator, {}, "shop");
  for (const std::string ns : {"shop", "shop-1", "shop-15"}) EXPECT_TRUE(writes(shop, ns)) << ns;
  for (const std::string ns : {"redis", "shop-0", "shop-01", "shop-16", "shop-", "shop1", "shop--1"})
    EXPECT_FALSE(writes(shop, ns)) << ns;
}

TEST_P(NamespaceRights, EveryOperationIsChecked) {
  set("closed", {.is_private = true});
  const Authority who = user("operator", kOperator);
  const BatchStep step{StepKind::kPut, "k", {}, ""};
  const Compare fenced{"closed/lock", CompareTarget::kLock, CompareRelation::kEqual, 0, {}};
  for (const WriteOp& op : std::vector<WriteOp>{
           DeleteOp{"closed", "k", {}}, BatchOp{"closed", {}, {step}, {}}, EditOp{"closed", {{.key = "k"}}},
           ClearOp{"closed"}, LeaseOp{AcquireLockOp{"closed/lock", LeaseId{1}, 1'000}},
           LeaseOp{ReleaseLockOp{"closed/lock", FencingToken{1}}}, BatchOp{"open", {fenced}, {step}, {}},
           BatchOp{"open", {}, {}, {}, {{{fenced}, {}, {}}}}, DeleteOp{"_tokens", "k", {}}})
    EXPECT_EQ(write(op, who).outcome, Outcome::kForbidden) << op.index();
}

TEST_P(NamespaceRights, AMemberMayEndItsSessions) {
  Authority member = user("m", kMember);
  EXPECT_EQ(write(TableOp{DeleteSiteOp{"site", {}}}, member).outcome, Outcome::kForbidden);
  member.role = kViewer;
  EXPECT_EQ(store.check(member, now), Outcome::kForbidden);
  EXPECT_EQ(write(AccountOp{EndSessionsOp{"m", "", ""}}, member).number, 1U);
}

TEST_P(NamespaceRights, ALeaseNeedsItsCreatorsScope) {
  const Authority etcd = token("etcd", kOperator, {"etcd"});
  const Authority redis = token("redis", kOperator, {"redis"});
  const Authority both = token("both", kOperator, {"redis", "etcd"});
  const Authority person = user("operator", kOperator);
  ASSERT_EQ(lease(GrantLeaseOp{LeaseId{1}, 9'000}, etcd), Outcome::kOk);
  ASSERT_EQ(lease(GrantLeaseOp{LeaseId{2}, 9'000}, person), Outcome::kOk);
  EXPECT_EQ(lease(RenewLeaseOp{LeaseId{1}}, redis), Outcome::kOutOfScope);
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{1}}, redis), Outcome::kOutOfScope);
  EXPECT_EQ(lease(AcquireLockOp{"redis/lock", LeaseId{1}}, redis), Outcome::kOutOfScope) << "it would renew";
  EXPECT_EQ(lease(RenewLeaseOp{LeaseId{2}}, both), Outcome::kOutOfScope);
  EXPECT_EQ(lease(RenewLeaseOp{LeaseId{1}}, both), Outcome::kOk);
  EXPECT_EQ(lease(RenewLeaseOp{LeaseId{1}}, person), Outcome::kOk);
  set("etcd", {.is_private = true});
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{1}}, person), Outcome::kOutOfScope);
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{1}}, user("admin", kAdmin)), Outcome::kOk);
}

TEST_P(NamespaceRights, NobodyDeletesForeignKeysByEndingALease) {
  set("closed", {.is_private = true, .grants = {{Grantee::kUser, "owner", Action::kWrite}}});
  const Authority owner = user("owner", kOperator);
  const Authority other = user("other", kOperator);
  for (const uint64_t id : {1U, 2U, 3U}) lease(GrantLeaseOp{LeaseId{id}, 9'000}, owner);
  const auto attach = [&](const std::string& ns, uint64_t id) {
    write(BatchOp{ns, {}, {{StepKind::kPut, std::to_string(id), {}, "", 0, LeaseId{id}}}, {}}, owner);
  };
  for (const uint64_t id : {1U, 2U, 3U}) attach("a", id);
  attach("closed", 1);
  lease(AcquireLockOp{"a/lock", LeaseId{2}}, owner);
  lease(AcquireLockOp{"closed/lock", LeaseId{2}}, owner);
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{1}}, other), Outcome::kOutOfScope);
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{2}}, other), Outcome::kOutOfScope);
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{3}}, other), Outcome::kOk);
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{1}}, owner), Outcome::kOk);
}

TEST_P(NamespaceRights, AGrantIsEnoughForALeaseOfOnesOwn) {
  const Authority member = user("m", kMember);
  EXPECT_EQ(lease(GrantLeaseOp{LeaseId{1}, 9'000}, member), Outcome::kForbidden);
  set("shop", {.grants = {{Grantee::kUser, "m", Action::kWrite}}});
  EXPECT_EQ(lease(GrantLeaseOp{LeaseId{1}, 9'000}, member), Outcome::kOk);
  EXPECT_EQ(lease(RenewLeaseOp{LeaseId{1}}, user("operator", kOperator)), Outcome::kOutOfScope);
  EXPECT_EQ(lease(RenewLeaseOp{LeaseId{1}}, member), Outcome::kOk);
}

TEST_P(NamespaceRights, WritesOfPeopleAreAuditedOnceAMinute) {
  const Authority ada = user("ada", kOperator);
  const Authority bob = user("bob", kOperator);
  write(DeleteOp{"a", "missing", {}}, ada);
  writes(token("t", kOperator), "a");
  EXPECT_EQ(audited(), Texts{});
  writes(ada, "a");
  pass(59'999);
  writes(ada, "a");
  writes(ada, "b");
  write(DeleteOp{"a", "k", {}}, bob);
  EXPECT_EQ(audited(), (Texts{"ada a", "ada b", "bob a"}));
  pass(1);
  writes(ada, "a");
  writes(ada, "b");
  EXPECT_EQ(audited(), (Texts{"ada a", "ada b", "bob a", "ada a"}));
}

TEST_P(NamespaceRights, AnyWriterEndsALeaseOfVersionOneUnlessItHasPrivateKeys) {
  write(RaiseVersionOp{3});
  write(LeaseOp{GrantLeaseOp{LeaseId{1}, 9'000}});
  write(BatchOp{"other", {}, {{StepKind::kPut, "k", {}, "", 0, LeaseId{1}}}, {}});
  const Authority limited = token("t", kOperator, {"own"});
  set("other", {.is_private = true});
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{1}}, limited), Outcome::kOutOfScope);
  set("other", {});
  EXPECT_EQ(lease(EndLeaseOp{LeaseId{1}}, limited), Outcome::kOk);
}

}  // namespace
}  // namespace patronus::namespace_rights_test
