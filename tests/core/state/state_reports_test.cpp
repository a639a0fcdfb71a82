// What the state reports about the past, also after a restart: audit records, the last restore, former
// leaders and stored responses.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/raft/leader_record.h"
#include "core/state/restore/staged_rows.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::test::state_reports_test {
namespace {

using enum Outcome;
using enum UserRole;

const Authority kRoot{"root's", "root", kAdmin};

struct AuditCase {
  WriteOp op;
  std::string record{};  // action, object and detail; empty if the operation leaves none
  UserRole kind = kAdmin;
  std::string user{};  // of a command without an authority
};

OpenSessionOp login(const std::string& id) { return {id, "u", 2, 90'000'000, 90'000'000, "10.1.2.3", "x"}; }

std::vector<AuditCase> account_cases() {
  return {{CreateUserOp{"u", "u@x", "U", kOperator, "p", false}, "user.create|u|u@x, operator"},
          {CreateUserOp{"v", "u@x", "V", kOperator, "p", false}},  // the address is taken
          {UpdateUserOp{"u", "v@x", "N", kViewer, false, "q", {}},
           "user.update|u|email v@x, name, role viewer, enabled, password"},
          {login("a"), "session.open|a|from 10.1.2.3", kViewer, "u"},
          {RefreshSessionOp{"a", 1, limits::kStampMax}},
          {RefreshSessionOp{"a", 2, limits::kStampMax}},
          {TouchSessionsOp{{"a"}}},
          {ExpireSessionsOp{}},
          {RefreshSessionOp{"a", 1, limits::kStampMax},
           "session.stolen|a|an old refresh token was used, so the session was ended", kViewer},
          {EndSessionsOp{"u", "", ""}},  // there is no session
          {login("b"), "session.open|b|from 10.1.2.3", kViewer, "u"},
          {login("c"), "session.open|c|from 10.1.2.3", kViewer, "u"},
          {login("d"), "session.open|d|from 10.1.2.3", kViewer, "u"},
          {EndSessionsOp{"u", "b", ""}, "session.end|b|1 ended", kViewer, "u"},
          {EndSessionsOp{"u", "", ""}, "session.end||2 ended", kViewer, "u"},
          {SetPasswordOp{"u", "r", 2, ""}, "user.password|u|", kViewer, "u"},
          {UpdateUserOp{"u", {}, {}, kAdmin, true, {}, {}}, "user.update|u|role admin, disabled"},
          {DeleteUserOp{"u", {}}, "user.delete|u|"},
          {DeleteUserOp{"u", {}}},
          {AddSigningKeyOp{"k", "public", "wrapped", ""}, "key.rotate|k|"},
          {CorrectTimeOp{90'000}, "time.correct||set back by 90 s, to what most nodes' clocks show"}};
}

std::vector<AuditCase> other_cases() {
  const PolicyFields policy{"Way", true, "s1", "s2", PathPreference::kScore, {}, {}, {}};
  const ApiToken token{"bot", kOperator, {}, 1, 0, "root"};
  std::string rows;
  put_staged(rows, {"ns", "key", "", "value"});
  StagedSum sum;
  EXPECT_TRUE(sum.add(rows));
  return {{AdmitNodeOp{"n", Incarnation{4}, "there:1", "api", "boss", {}}, "node.admit|n|there:1, by boss"},
          {ReinitNodeOp{"n"}, "node.reinit|n|"},
          {RemoveNodeOp{"n", true}, "node.remove|n|by force"},
          {RemoveNodeOp{"n", true}},
          {PutSiteOp{"s1", true, {"Office", {}, 1}, {}}, "site.create|s1|Office", kOperator},
          {PutSiteOp{"s2", true, {"Office", {}, 1}, {}}},  // the name is taken
          {PutSiteOp{"s2", true, {"Plant", {}, 1}, {}}, "site.create|s2|Plant", kOperator},
          {PutSiteOp{"s2", false, {"Plant", {}, 1}, {}}, "site.update|s2|Plant", kOperator},
          {PutPolicyOp{"p", true, policy, {}}, "policy.create|p|Way", kOperator},
          {PutPolicyOp{"p", false, policy, {}}, "policy.update|p|Way", kOperator},
          {VerdictsOp{}},
          {DeleteSiteOp{"s1", {}}},  // it is in use
          {DeletePolicyOp{"p", {}}, "policy.delete|p|", kOperator},
          {DeleteSiteOp{"s1", {}}, "site.delete|s1|", kOperator},
          {PutOp{"ns", "key", {}, "", {}}},
          {DeleteOp{"ns", "key", {}}},
          {BatchOp{"ns", {}, {{StepKind::kPut, "key", {}, ""}}, {}}},
          {BatchOp{"_tokens", {}, {{StepKind::kPut, "t", Blob(encode(token)), ""}}, {}},
           "token.create|t|bot, operator"},
          {BatchOp{"_tokens", {}, {{StepKind::kDelete, "t", {}, ""}}, {}}, "token.revoke|t|"},
          {BeginRestoreOp{"r", Index{1}, 2, {{3, 4}}, 1}},
          {StageRowsOp{"r", 1, Blob(rows)}},
          {FinishRestoreOp{"r", 1, sum.hash, false}, "state.restore|r|1 rows"},
          {DropStagedOp{"r", false}}};
}

class StateReports : public WithAndWithoutRestarts {
 protected:
  StateReports() {
    write(CreateUserOp{"root", "root@x", "Root", kAdmin, "p", true});
    write(OpenSessionOp{kRoot.session, "root", 1, 900'000'000, 900'000'000, "", ""});
  }
  void TearDown() override { ceilings.set(nullptr); }

  void lower(Ceiling which, size_t limit) {
    low_[static_cast<size_t>(which)] = limit;
    ceilings.set(&low_);
  }
  void check_audit(const std::optional<Authority>& authority) {
    for (const std::vector<AuditCase>& cases : {account_cases(), other_cases()}) {
      for (const AuditCase& test_case : cases) {
        pass(1);
        write(test_case.op, authority);
        const AuditRecord& last = store.audit().rbegin()->second;
        const bool is_new = last.index == store.applied();
        EXPECT_EQ(is_new ? last.action + "|" + last.object + "|" + last.detail : "", test_case.record);
        EXPECT_TRUE(!is_new || (last.wall_ms == now.wall_ms && last.role == test_case.kind &&
                                last.user == (authority ? authority->user : test_case.user)))
            << test_case.record;
      }
    }
  }
  // True if a step of a restore has this outcome and number.
  bool step(const RestoreOp& op, Outcome outcome, uint64_t number) {
    pass(1);
    const WriteResult result = write(op, kRoot);
    return result.outcome == outcome && result.number == number;
  }
  [[nodiscard]] bool last_restore_is(const Restoration& expected) const {
    const auto fields = [](const Restoration& restoration) {
      const auto& [op, by, since, began, stepped, stage, first, next, rows, hash, revision, end, counts,
                   first_collection, began_lease_ms] = restoration;
      return std::tie(op, by, since, began, stepped, stage, first, next, rows, hash, revision, end, counts,
                      first_collection, began_lease_ms);
    };
    return fields(store.staging().last().value()) == fields(expected);
  }

 private:
  Ceilings low_{};
};
INSTANTIATE_TEST_SUITE_P(Restarts, StateReports, testing::Bool());

TEST_P(StateReports, EachActionOfAUserIsAudited) { check_audit(kRoot); }
TEST_P(StateReports, EachActionWithoutAUserIsAudited) { check_audit(std::nullopt); }

// The kind of each record must survive a restart, or logins would push out administrators' actions.
TEST_P(StateReports, AFullAuditLogDropsTheMostNumerousKind) {
  lower(Ceiling::kAuditRecords, 4);
  for (const char* id : {"a", "b", "c", "d", "e"}) write(OpenSessionOp{id, "root", 1, 1, 1, "", ""});
  std::string objects;
  for (const auto& [index, record] : store.audit()) objects += record.object + " ";
  EXPECT_EQ(objects, "root c d e ");
}

TEST_P(StateReports, ARestoreShowsItsProgress) {
  lower(Ceiling::kPiecesDropped, 2);
  write(PutOp{"ns", "1", Blob("v"), "", {}});
  write(PutOp{"ns", "2", Blob("v"), "", {}, 3'600'000});  // the restore takes its expiry away
  write(PutOp{"ns", "later", Blob("v"), "", {}});
  const BeginRestoreOp begin{"r", Index{7}, 8, {{3, 4}}, 3};
  EXPECT_TRUE(step(begin, kOk, 1));
  Restoration expected{
      begin, "root", store.applied(), now.wall_ms, now.lease_ms, RestoreStage::kStaging, 1, 1, 0, 0, {}, 0,
      {},    {}};
  EXPECT_TRUE(last_restore_is(expected));
  StagedSum sum;
  for (uint64_t number = 1; number <= 3; ++number) {
    std::string rows;
    put_staged(rows, {"ns", std::to_string(number), "", "v"});
    EXPECT_TRUE(sum.add(rows));
    EXPECT_TRUE(step(StageRowsOp{"r", number + 1, Blob(rows)}, kOutOfOrder, number));
    EXPECT_TRUE(step(StageRowsOp{"r", number, Blob(rows)}, kOk, number + 1));
    expected.stepped_lease_ms = now.lease_ms;
    expected.next_piece = number + 1;
    expected.rows = number;
    expected.hash = sum.hash;
    EXPECT_TRUE(step(StageRowsOp{"r", number, Blob(rows)}, kOk, number + 1) && step(begin, kOk, number + 1));
    EXPECT_TRUE(last_restore_is(expected)) << "what is repeated or too early is no progress";
  }
  EXPECT_TRUE(step(BeginRestoreOp{"other", Index{7}, 8, {}, 3}, kRestoreUnderWay, 4));
  EXPECT_TRUE(step(DropStagedOp{"r", true}, kRestoreUnderWay, 3));

  EXPECT_TRUE(step(FinishRestoreOp{"r", 3, sum.hash, false}, kOk, 0));
  expected.stage = RestoreStage::kDone;
  expected.revision = store.applied();
  expected.ended_wall_ms = now.wall_ms;
  expected.counts.put = 2;
  expected.counts.unchanged = expected.counts.deleted = 1;
  EXPECT_EQ(store.get("ns", "2")->expires_lease_ms, 0);
  EXPECT_TRUE(step(begin, kRestoreOver, 4) && step(StageRowsOp{"r", 1, {}}, kRestoreOver, 4));
  EXPECT_TRUE(step(FinishRestoreOp{"r", 3, sum.hash + 1, false}, kMismatch, 0));
  EXPECT_TRUE(step(DropStagedOp{"r", true}, kOk, 1));
  expected.first_piece = 3;
  EXPECT_TRUE(last_restore_is(expected));
  EXPECT_TRUE(step(BeginRestoreOp{"next", Index{7}, 8, {}, 3}, kRestoreLeft, 4));

  EXPECT_TRUE(step(BeginRestoreOp{"next", Index{7}, 8, {}, 3}, kOk, 1));
  EXPECT_TRUE(step(DropStagedOp{"next", false}, kOk, 0));
  EXPECT_TRUE(store.staging().last()->stage == RestoreStage::kAbandoned);
  EXPECT_EQ(store.staging().last()->ended_wall_ms, now.wall_ms);
}

TEST_P(StateReports, TheLatestLeadersAreListedAndAllAreCounted) {
  lower(Ceiling::kHistoryLeaders, 3);
  std::vector<LeaderChange> expected;
  for (uint8_t cause = 1; cause <= 6; ++cause) {
    pass(1);
    const LeaderRecord record{"n" + std::to_string(cause), static_cast<LeaderCause>(cause)};
    apply(EntryKind::kLeader, serialized(record));
    expected.insert(expected.begin(), {store.applied(), Term{1}, record.leader, record.cause, now});
    if (expected.size() > 3) expected.pop_back();
    EXPECT_TRUE(std::ranges::equal(store.history().changes, expected));
    EXPECT_EQ(store.history().total, cause);
  }
}

TEST_P(StateReports, AResponseIsStoredWholeForADay) {
  const BatchOp batch{
      "ns", {}, {{StepKind::kPut, "k", Blob("v"), "t", 60'000}, {StepKind::kGet, "k", {}, ""}}, {}};
  const WriteResult first = write(batch, {}, IdempotencyKey{"x", "xx", 1});
  const WriteResult second =
      write(OpenSessionOp{"s", "root", 1, 1, 1, "", ""}, {}, IdempotencyKey{"xx", "x", 1});
  pass(in_ms(limits::kKeyedWriteKept) - 1);
  EXPECT_TRUE(write(batch, {}, IdempotencyKey{"x", "xx", 1}) == first);
  EXPECT_TRUE(store.stored_response({"xx", "x", 1}) == second);
  EXPECT_EQ(store.responses().count(), 2U);
  pass(1);
  write(batch);
  EXPECT_EQ(store.responses().count(), 0U);
}

}  // namespace
}  // namespace patronus::test::state_reports_test
