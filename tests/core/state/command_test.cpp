// Every encoded operation and result is decoded to the same value, and everything else is refused.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/message.h"
#include "core/state/command.h"
#include "tests/core/encodings.h"

namespace patronus::command_test {
namespace {

using namespace encodings;

Expected expected() { return coin() ? Expected(Index{number()}) : std::nullopt; }

int64_t ttl_ms() { return coin() ? *rc::gen::inRange<int64_t>(1, limits::kKeyTtlSecondsMax * 1000) : 0; }

LeaseId lease() { return coin() ? LeaseId{number()} : LeaseId{}; }

std::vector<BatchStep> steps() {
  std::vector<BatchStep> all(few());
  for (BatchStep& step : all) {
    step = {*rc::gen::element(StepKind::kPut, StepKind::kGet, StepKind::kDelete, StepKind::kDeletePrefix),
            text(),
            blob(),
            text(),
            ttl_ms(),
            lease()};
  }
  return all;
}

BatchOp batch() {
  BatchOp op{text().substr(0, limits::kNamespaceBytesMax), {}, steps(), std::nullopt};
  op.compare.resize(few());
  for (Compare& compare : op.compare) {
    compare = {text(), static_cast<CompareTarget>(*rc::gen::inRange(1, 6)),
               static_cast<CompareRelation>(*rc::gen::inRange(1, 5)), number(), blob()};
  }
  if (coin()) op.otherwise = steps();
  return op;
}

RestoreOp restore_op() {
  const std::string id = "r" + text().substr(0, limits::kRestoreIdBytesMax - 1);
  switch (*rc::gen::inRange(0, 4)) {
    case 0:
      return BeginRestoreOp{id, Index{number()}, number(), {{number(), number()}}, number()};
    case 1:
      return StageRowsOp{id, number(), blob()};
    case 2:
      return FinishRestoreOp{id, number(), number(), coin()};
    default:
      return DropStagedOp{id, coin()};
  }
}

std::string brief() { return text().substr(0, 32); }

PathKey path_key() { return {brief(), brief(), brief(), brief()}; }

std::optional<uint32_t> maybe_number() {
  return coin() ? std::optional(*rc::gen::arbitrary<uint32_t>()) : std::nullopt;
}

DetailsChange details_change() {
  DetailsChange change;
  if (coin()) change.tags = std::vector<std::string>(few(), "tag");
  if (coin()) change.coordinates = coin() ? std::optional(Coordinates{-1, 2}) : std::nullopt;
  if (coin()) change.maintenance = coin() ? std::optional(Maintenance{3, 4, brief()}) : std::nullopt;
  if (coin()) return change;
  if (coin())
    change.recurrence = coin() ? std::optional(Recurrence{1, 2, 3, 4, brief(), brief()}) : std::nullopt;
  if (coin()) change.networks = std::vector<Network>(few(), {coin(), {10}, 8});
  if (coin()) change.exits = {{brief(), brief(), {}}};
  return change;
}

TableOp table_op() {
  switch (*rc::gen::inRange(0, 9)) {
    case 7:
      return ChangeSitesOp{
          {brief()}, {brief()}, {}, details_change().maintenance, details_change().recurrence};
    case 8:
      return PutPolicyOp{
          brief(),
          coin(),
          {brief(), coin(), "", brief(), PathPreference::kCost, {}, {}, {}, brief(), {{coin(), {10}, 8}}, 7},
          expected(),
          {},
          coin(),
          coin()};
    case 5:
      return ImportSitesOp{
          brief(), {{{brief(), {{brief(), brief(), number()}}, 0}, details_change()}}, coin()};
    case 6:
      return ImportPoliciesOp{brief(),
                              {{brief(), brief(), brief(), coin(), {}, maybe_number(), {}, maybe_number()}}};
    case 0: {
      PutSiteOp op{brief(), coin(), {brief(), {}, *rc::gen::arbitrary<uint32_t>()}, expected()};
      op.details = details_change();
      op.fields.endpoints.resize(*rc::gen::inRange<size_t>(0, limits::kSiteEndpointsMax + 1));
      for (SiteEndpoint& endpoint : op.fields.endpoints) endpoint = {brief(), brief(), number()};
      return op;
    }
    case 1:
      return DeleteSiteOp{brief(), expected()};
    case 2:
      return PutPolicyOp{
          brief(),
          coin(),
          {brief(), coin(), brief(), brief(), static_cast<PathPreference>(*rc::gen::inRange(1, 5)),
           maybe_number(), maybe_number(), maybe_number()},
          expected()};
    case 3:
      return DeletePolicyOp{brief(), expected()};
    default: {
      VerdictsOp op;
      op.endpoints.resize(few());
      for (EndpointVerdict& verdict : op.endpoints)
        verdict = {brief(), brief(), coin(), *rc::gen::arbitrary<int64_t>()};
      op.paths.resize(few());
      for (PathVerdict& verdict : op.paths) {
        verdict = {path_key(),
                   static_cast<PathStatus>(*rc::gen::inRange(1, 4)),
                   *rc::gen::arbitrary<uint32_t>(),
                   *rc::gen::arbitrary<uint32_t>(),
                   *rc::gen::inRange<uint32_t>(0, 1'000'001),
                   static_cast<uint8_t>(*rc::gen::inRange(0, 101))};
      }
      return op;
    }
  }
}

LeaseOp lease_op() {
  const LeaseId id{number() | 1};
  switch (*rc::gen::inRange(0, 5)) {
    case 0:
      return GrantLeaseOp{id, ttl_ms() | 1};
    case 1:
      return RenewLeaseOp{id};
    case 2:
      return EndLeaseOp{id};
    case 3:
      return AcquireLockOp{brief(), id, ttl_ms(), coin()};
    default:
      return ReleaseLockOp{brief(), FencingToken{number()}, lease(), coin()};
  }
}

EditOp edit_op() {
  EditOp op{text().substr(0, limits::kNamespaceBytesMax), std::vector<Edit>(few())};
  for (Edit& edit : op.edits) {
    edit = {static_cast<EditKind>(*rc::gen::inRange(1, 6)),
            text(),
            blob(),
            *rc::gen::arbitrary<int64_t>(),
            static_cast<EditIf>(*rc::gen::inRange(1, 9)),
            static_cast<EditLife>(*rc::gen::inRange(1, 4)),
            ttl_ms(),
            coin()};
  }
  return op;
}

RedisOp redis_op() {
  RedisOp op{text().substr(0, limits::kNamespaceBytesMax), coin(), static_cast<uint8_t>(coin() ? 2 : 3),
             std::vector<redis::Unit>(few()), number()};
  for (redis::Unit& unit : op.units) {
    unit = {*rc::gen::inRange<uint8_t>(0, limits::kRedisDatabases), blob(), coin()};
    if (coin()) unit.watched = {{unit.database, text(), Index{number()}}};
    if (coin()) unit.waiter = {number(), number(), coin()};
    if (coin()) unit.ran = {{ttl_ms(), ttl_ms()}, number(), number(), blob()};
  }
  return op;
}

RedisHolderOp redis_holder_op() {
  RedisHolderOp op{number(), coin(), std::vector<redis::Subscription>(few()),
                   std::vector<uint64_t>(few(), number()), std::vector<uint64_t>(few(), number())};
  for (redis::Subscription& one : op.subscriptions) {
    one = {text().substr(0, limits::kNamespaceBytesMax),
           static_cast<redis::ChannelKind>(*rc::gen::inRange(1, 4)), text(), *rc::gen::arbitrary<uint32_t>()};
  }
  return op;
}

SiteAgentOp site_agent_op() {
  const AgentStatus status{brief(), brief(), static_cast<RoutingMode>(*rc::gen::inRange(1, 4)), brief()};
  const AppliedRoute applied{static_cast<RouteState>(*rc::gen::inRange(1, 8)), number(), brief()};
  return *rc::gen::element<SiteAgentOp>(
      InviteSitesOp{brief(), brief(), std::vector(few(), brief()), *rc::gen::inRange(0, 1'000'000)},
      WithdrawInvitationOp{brief()}, ClaimSiteOp{brief(), brief(), brief(), status}, RevokeAgentOp{brief()},
      AgentReportsOp{{{brief(), Index{number()}, status}},
                     {{brief(), Index{number()}, brief(), brief(), applied}}});
}

WriteOp write_op() {
  const std::string ns = text().substr(0, limits::kNamespaceBytesMax);
  switch (*rc::gen::inRange(0, 12)) {
    case 11:
      return RecordActionOp{brief(), "node." + brief(), brief(), brief()};
    case 10:
      return redis_holder_op();
    case 9:
      return redis_op();
    case 8:
      return edit_op();
    case 7:
      if (coin())
        return ImportEtcdOp{ns, number() % 1'000'000, {few(), {LeaseId{number() | 1}, ttl_ms() | 1}}};
      return lease_op();
    case 6:
      return coin() ? WriteOp(table_op()) : site_agent_op();
    case 5:
      return restore_op();
    case 3:
      return MemberOp{AdmitNodeOp{node_id(), Incarnation{number()}, text(), text(), text().substr(0, 200),
                                  Incarnation{number()}}};
    case 4:
      return coin() ? MemberOp{RemoveNodeOp{node_id(), coin()}} : MemberOp{ReinitNodeOp{node_id()}};
    case 0:
      return PutOp{ns, text(), blob(), text(), expected(), ttl_ms()};
    case 1:
      return DeleteOp{ns, text(), expected()};
    default:
      return batch();
  }
}

Command command() {
  Command c;
  const auto sequence = *rc::gen::inRange<uint64_t>(1, uint64_t{1} << 50);
  c.origin = {Incarnation{*rc::gen::inRange<uint64_t>(1, 1000)}, sequence,
              *rc::gen::inRange<uint64_t>(0, sequence + 1)};
  if (coin()) c.idempotency = IdempotencyKey{text(), text(), number()};
  c.op = write_op();
  if (coin()) c.x_request_id = "r-" + text();
  return c;
}

Record record() { return {blob(), text(), Index{number()}, Index{number()}, number(), ttl_ms(), lease()}; }

WriteResult result() {
  WriteResult r;
  r.outcome = static_cast<Outcome>(*rc::gen::inRange(1, 29));
  r.revision = Index{number()};
  r.record = record();
  r.created = coin();
  r.succeeded = coin();
  r.failed_compare = *rc::gen::arbitrary<uint32_t>();
  r.id = brief();
  r.number = *rc::gen::arbitrary<uint64_t>();
  r.steps.resize(few());
  for (StepResult& step : r.steps) {
    step = {static_cast<StepKind>(*rc::gen::inRange(1, 5)), text(), std::nullopt, number()};
    if (coin()) step.record = record();
  }
  return r;
}

RC_GTEST_PROP(CommandCodec, DecodesWhatItEncoded, ()) {
  const Command c = command();
  const std::string bytes = encode_command(c);
  RC_ASSERT(decode_command(bytes) == c);
  RC_ASSERT(decode_origin(bytes) == c.origin);
  const auto* member = std::get_if<MemberOp>(&c.op);
  RC_ASSERT(decode_membership(bytes) == (member == nullptr ? std::nullopt : std::optional(*member)));
}

RC_GTEST_PROP(CommandCodec, RefusesAllButTheWhole, ()) {
  refuses_all_but_the_whole(encode_command(command()), decode_command);
}

RC_GTEST_PROP(CommandCodec, SurvivesDamage, ()) {
  std::string bytes = encode_command(command());
  bytes[*rc::gen::inRange<size_t>(0, bytes.size())] = *rc::gen::arbitrary<char>();
  bool is_valid = false;
  if (const auto back = decode_command(bytes))
    RC_ASSERT(encode_command(*back, &is_valid) == bytes && is_valid);
}

RC_GTEST_PROP(CommandCodec, SurvivesAnyBytes, (std::string bytes)) {
  if (coin()) bytes.insert(0, 1, '\1');
  if (const auto back = decode_command(bytes)) RC_ASSERT(encode_command(*back) == bytes);
  (void)decode_origin(bytes);
}

TEST(CommandCodec, RefusesAnImpossibleOrigin) {
  const auto taken = [](Origin origin) {
    return decode_command(encode_command({origin, std::nullopt, DeleteOp{"n", "k", {}}})).has_value();
  };
  EXPECT_TRUE(taken({Incarnation{1}, 5, 5}));
  EXPECT_FALSE(taken({Incarnation{}, 5, 5}));
  EXPECT_FALSE(taken({Incarnation{1}, 0, 0}));
  EXPECT_FALSE(taken({Incarnation{1}, 5, 6})) << "a write waits for itself";
}

TEST(CommandCodec, RefusesWhatIsAboveTheLimits) {
  const auto taken = [](WriteOp op) {
    bool is_valid = false;
    const std::string bytes =
        encode_command({{Incarnation{1}, 1, 1}, std::nullopt, std::move(op)}, &is_valid);
    EXPECT_EQ(decode_command(bytes).has_value(), is_valid);
    return is_valid;
  };
  const auto x = [](size_t size) { return std::string(size, 'x'); };
  EXPECT_TRUE(taken(PutOp{x(limits::kNamespaceBytesMax),
                          x(limits::kWideKeyBytesMax),
                          Blob(x(limits::kWideValueBytesMax)),
                          x(limits::kContentTypeBytesMax),
                          {}}));
  EXPECT_FALSE(taken(PutOp{x(limits::kNamespaceBytesMax + 1), "k", {}, "", {}}));
  EXPECT_FALSE(taken(PutOp{"n", x(limits::kWideKeyBytesMax + 1), {}, "", {}}));
  EXPECT_FALSE(taken(PutOp{"n", "k", Blob(x(limits::kWideValueBytesMax + 1)), "", {}}));
  EXPECT_FALSE(taken(PutOp{"n", "k", {}, x(limits::kContentTypeBytesMax + 1), {}}));
  const auto version_for = [](WriteOp op) {
    return protocol_of_command(encode_command({{Incarnation{1}, 1, 1}, std::nullopt, std::move(op)}));
  };
  EXPECT_EQ(version_for(PutOp{"n", x(limits::kKeyBytesMax), Blob(x(limits::kValueBytesMax)), "", {}}), 1);
  EXPECT_EQ(version_for(PutOp{"n", x(limits::kKeyBytesMax + 1), {}, "", {}}), 2);
  EXPECT_EQ(version_for(PutOp{"n", "k", Blob(x(limits::kValueBytesMax + 1)), "", {}}), 2);
  EXPECT_EQ(version_for(BatchOp{std::string(kSettingsNamespace), {}, {}, {}}), 2);
  EXPECT_EQ(version_for(UpdateUserOp{"u", {}, {}, UserRole::kMember, {}, {}, {}}), 2);
  EXPECT_TRUE(taken(BatchOp{"n", {}, std::vector<BatchStep>(limits::kBatchOpsMax), {}}));
  EXPECT_TRUE(taken(BatchOp{"n", {}, std::vector<BatchStep>(limits::kWideBatchOpsMax), {}}));
  EXPECT_FALSE(taken(BatchOp{"n", {}, std::vector<BatchStep>(limits::kWideBatchOpsMax + 1), {}}));
  EXPECT_FALSE(taken(BatchOp{"n", std::vector<Compare>(limits::kWideBatchOpsMax + 1), {}, {}}));
}

// tests/fixtures pins the limits of sizes and enumerations, but not the conditions on numbers and ids.
TEST(CommandCodec, RefusesNumbersAndIdsOutOfRange) {
  constexpr int64_t kTtlMax = limits::kKeyTtlSecondsMax * 1000;
  constexpr int64_t kStampMax = limits::kStampMax;
  const auto expect_range = [](int64_t first, int64_t last, WriteOp (*op_with)(int64_t)) {
    for (const int64_t number : {first - 1, first, last, last + 1}) {
      const Command command{{Incarnation{1}, 1, 1}, std::nullopt, op_with(number)};
      const std::optional<Command> decoded = decode_command(encode_command(command));
      EXPECT_TRUE(number < first || number > last ? !decoded : decoded == command)
          << number << " in operation " << command.op.index();
    }
  };
  expect_range(0, kTtlMax, [](int64_t n) -> WriteOp { return PutOp{"n", "k", {}, "", {}, n}; });
  expect_range(0, kTtlMax,
               [](int64_t n) -> WriteOp { return BatchOp{"n", {}, {{StepKind::kPut, "k", {}, "", n}}, {}}; });
  expect_range(1, kStampMax, [](int64_t n) -> WriteOp { return OpenSessionOp{"s", "u", 1, n, 1, "", ""}; });
  expect_range(1, kStampMax, [](int64_t n) -> WriteOp { return OpenSessionOp{"s", "u", 1, 1, n, "", ""}; });
  expect_range(0, kStampMax, [](int64_t n) -> WriteOp { return RefreshSessionOp{"s", 1, n}; });
  expect_range(1, kStampMax, [](int64_t n) -> WriteOp { return CorrectTimeOp{n}; });
  expect_range(1, 4, [](int64_t n) -> WriteOp {
    return CreateUserOp{"u", "e", "", static_cast<UserRole>(n), "p", false};
  });
  expect_range(2, 3, [](int64_t n) -> WriteOp { return RedisOp{"r", false, static_cast<uint8_t>(n)}; });
  expect_range(0, 15,
               [](int64_t n) -> WriteOp { return RedisOp{"r", false, 2, {{static_cast<uint8_t>(n)}}}; });
  expect_range(0, 1'000'000, [](int64_t n) -> WriteOp {
    return VerdictsOp{{}, {{{}, PathStatus::kUp, 0, 0, static_cast<uint32_t>(n), 0}}};
  });
  expect_range(0, 100, [](int64_t n) -> WriteOp {
    return VerdictsOp{{}, {{{}, PathStatus::kUp, 0, 0, 0, static_cast<uint8_t>(n)}}};
  });
  for (const char* id : {"", "a b"})
    EXPECT_FALSE(decode_command(encode_command({{Incarnation{1}, 1, 1}, {}, RemoveNodeOp{id, false}})));
}

TEST(CommandCodec, RecognizesACorrectionOfTheTime) {
  for (const bool corrects : {true, false}) {
    const WriteOp op = corrects ? AccountOp{CorrectTimeOp{1}} : AccountOp{ExpireSessionsOp{}};
    EXPECT_EQ(corrects_time(op), corrects);
    EXPECT_EQ(corrects_time(encode_command({{Incarnation{1}, 1, 1}, {}, op})), corrects);
  }
}

// The first byte is the protocol version that the operation needs.
TEST(CommandCodec, BeginsWithTheVersionThatKnowsIt) {
  const Origin origin{Incarnation{1}, 1, 1};
  const std::pair<WriteOp, protocol::Version> writes[] = {
      {DeleteOp{"n", "k", {}}, 1},
      {MemberOp{ReinitNodeOp{"n"}}, 1},
      {MemberOp{ReinitNodeOp{"n", Incarnation{3}}}, 2},
      {RedisOp{"r"}, 2},
      {RedisHolderOp{1}, 2},
      {RedisOp{.application = "r", .units = {{}}, .staged = 1}, 3},
      {StagePieceOp{"r", 1, 1, 0, Blob("x")}, 3},
      {LongStepOp{}, 3},
      {RaiseVersionOp{2}, 2},
      {RaiseVersionOp{9}, 9}};
  for (const auto& [op, version] : writes) {
    std::string bytes = encode_command({origin, std::nullopt, op});
    EXPECT_EQ(protocol_of_command(bytes), version);
    EXPECT_EQ(decode_command(bytes).value().op, op);
    ++bytes[0];
    EXPECT_FALSE(decode_command(bytes)) << "each command has one encoding";
    bytes[0] = static_cast<char>(version - 1);
    EXPECT_FALSE(decode_command(bytes));
  }
  EXPECT_EQ(protocol_of_command("\x0b whatever follows"), 11);
}

TEST(CommandCodec, RefusesRestoresAboveTheLimits) {
  const auto taken = [](RestoreOp op) {
    bool is_valid = false;
    const std::string bytes =
        encode_command({{Incarnation{1}, 1, 1}, std::nullopt, std::move(op)}, &is_valid);
    EXPECT_EQ(decode_command(bytes).has_value(), is_valid);
    return is_valid;
  };
  const size_t piece_max = limits::kWideStagedPieceBytesMax + limits::kStagedPieceBytes;
  EXPECT_TRUE(
      taken(StageRowsOp{std::string(limits::kRestoreIdBytesMax, 'r'), 1, Blob(std::string(piece_max, 'x'))}));
  EXPECT_FALSE(taken(StageRowsOp{"r", 1, Blob(std::string(piece_max + 1, 'x'))}));
  EXPECT_FALSE(taken(DropStagedOp{std::string(limits::kRestoreIdBytesMax + 1, 'r'), false}));
  EXPECT_FALSE(taken(DropStagedOp{"", false}));
}

RC_GTEST_PROP(ResultCodec, DecodesWhatItEncoded, ()) {
  const WriteResult r = result();
  const std::string bytes = encode_result(r);
  RC_ASSERT(decode_result(bytes) == r);
  refuses_all_but_the_whole(bytes, decode_result);
}

TEST(ResultCodec, KeepsEachOutcomeAndTheLongestNames) {
  WriteResult r;
  r.steps = {{StepKind::kGet, std::string(limits::kKeyBytesMax, 'k'), std::nullopt, 0}};
  r.id = std::string(limits::kAccountIdBytesMax, 'i');
  for (uint8_t outcome = 1; outcome <= static_cast<uint8_t>(Outcome::kNoSuchSite); ++outcome) {
    r.outcome = static_cast<Outcome>(outcome);
    EXPECT_TRUE(decode_result(encode_result(r)) == r) << int{outcome};
  }
}

RC_GTEST_PROP(ResultCodec, SurvivesDamage, ()) {
  std::string bytes = encode_result(result());
  bytes[*rc::gen::inRange<size_t>(0, bytes.size())] = *rc::gen::arbitrary<char>();
  if (const auto back = decode_result(bytes)) RC_ASSERT(encode_result(*back) == bytes);
}

// These outcomes are decided by the waiting node and never in the log, so they can't be a stored response.
TEST(ResultCodec, RefusesOutcomesThatAreNeverInTheLog) {
  for (const Outcome outcome :
       {Outcome::kNoLeader, Outcome::kMaybeApplied, Outcome::kBusy, Outcome::kFull, Outcome::kTooOld}) {
    WriteResult r;
    r.outcome = outcome;
    EXPECT_FALSE(decode_result(encode_result(r)));
  }
}

TEST(Names, SayWhatIsWrongWithThem) {
  EXPECT_FALSE(namespace_fault("a.B-c_9"));
  EXPECT_FALSE(namespace_fault(std::string(limits::kNamespaceBytesMax, 'n')));
  for (const std::string& bad : {std::string(), std::string("_sys"), std::string("a/b"), std::string("a b"),
                                 std::string(limits::kNamespaceBytesMax + 1, 'n')}) {
    EXPECT_TRUE(namespace_fault(bad)) << bad;
  }
  EXPECT_FALSE(key_fault("a/b \xc3\xa4", 1));
  EXPECT_FALSE(key_fault(std::string(limits::kKeyBytesMax, 'k'), 1));
  for (const std::string& wide :
       {std::string("a\nb"), std::string("a\0b", 3), std::string("\x7f"),
        std::string(limits::kKeyBytesMax + 1, 'k'), std::string(limits::kWideKeyBytesMax, 'k')}) {
    EXPECT_TRUE(key_fault(wide, 1)) << wide;
    EXPECT_FALSE(key_fault(wide, 2)) << wide;
  }
  for (const std::string& bad : {std::string(), std::string(limits::kWideKeyBytesMax + 1, 'k')})
    EXPECT_TRUE(key_fault(bad, 1) && key_fault(bad, 2)) << bad;
}

}  // namespace
}  // namespace patronus::command_test
