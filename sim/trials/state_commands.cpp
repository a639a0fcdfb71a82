// Trials about commands in the log: each field may be as long or large as its limit, and no more, and older
// versions never get what they don't know. They need neither nodes nor time.
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/state/command.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

namespace {

class CommandTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return quick({{"commands fit the log", true, 120, [this] { commands_fit_the_log(); }}});
  }

 private:
  void commands_fit_the_log();

  void try_command(const Command& command, bool fits, const std::string& what) const;
  void try_write(const WriteOp& op, bool fits, const std::string& what) const {
    try_command({{Incarnation{1}, 1, 1}, {}, op}, fits, what);
  }
  // This field of the operation, which belongs to this group, may have so many bytes.
  template <typename Group, typename Op, typename Field>
  void try_text(Op op, Field Op::* field, size_t most) const {
    op.*field = std::string(most, 'x');
    const std::string what = "a text of " + std::to_string(most) + " bytes in an operation";
    try_write(WriteOp{Group{op}}, true, what);
    op.*field = std::string(most + 1, 'x');
    try_write(WriteOp{Group{op}}, false, "more than " + what);
  }
  // The first value is refused, and the second one accepted.
  template <typename Group, typename Op, typename Field, typename Value>
  void try_edge(Op op, Field Op::* field, Value wrong, Value right, const std::string& what) const {
    op.*field = wrong;
    try_write(WriteOp{Group{op}}, false, what + " beyond its limit");
    op.*field = right;
    try_write(WriteOp{Group{op}}, true, what + " at its limit");
  }
  void try_envelopes() const;
  void try_keys() const;
  void try_batches() const;
  void try_users() const;
  void try_sessions() const;
  void try_members() const;
  void try_restores() const;
  void try_verdicts() const;
  void try_versions() const;
};

}  // namespace

std::unique_ptr<Trials> command_trials(Examination& shared) {
  return std::make_unique<CommandTrials>(shared);
}

void CommandTrials::try_command(const Command& command, bool fits, const std::string& what) const {
  const std::string bytes = encode_command(command);
  const std::optional<Command> read = decode_command(bytes);
  if (read.has_value() != fits || (fits && *read != command))
    fail(what + " of kind " + std::to_string(command.op.index()) +
         (fits ? " is not read as it was written" : " is accepted"));
  if (!fits) return;
  const auto* member = std::get_if<MemberOp>(&command.op);
  const std::optional<MemberOp> change = decode_membership(bytes);
  if (change.has_value() != (member != nullptr) || (change && *change != *member))
    fail(what + " is taken for another change of members");
  // A command is read as a whole or not at all.
  if (decode_command(bytes + '\0') || decode_command(std::string_view(bytes).substr(0, bytes.size() - 1)))
    fail(what + " is accepted with another length");
}

void CommandTrials::try_envelopes() const {
  const WriteOp op = MemberOp{RemoveNodeOp{"n1", true}};
  const Command plain{{Incarnation{7}, 9, 8}, {}, op};
  const auto try_field = [&](size_t most, const auto& change) {
    for (const bool fits : {true, false}) {
      Command command = plain;
      change(command, std::string(fits ? most : most + 1, 'x'));
      try_command(command, fits, "a command with a text of " + std::to_string(most) + " bytes, or one more,");
    }
  };
  try_field(limits::kRequestIdBytesMax,
            [](Command& one, const std::string& text) { one.x_request_id = text; });
  try_field(limits::kAccountIdBytesMax, [](Command& one, const std::string& text) {
    one.authority = Authority{text, "u", UserRole::kAdmin};
  });
  try_field(limits::kAccountIdBytesMax, [](Command& one, const std::string& text) {
    one.authority = Authority{"", text, UserRole::kViewer};
  });
  try_field(limits::kIdempotencyKeyBytesMax, [](Command& one, const std::string& text) {
    one.idempotency = IdempotencyKey{text, "k", UINT64_MAX};
  });
  try_field(limits::kIdempotencyKeyBytesMax,
            [](Command& one, const std::string& text) { one.idempotency = IdempotencyKey{"", text, 1}; });
  for (const uint8_t role : {uint8_t{0}, uint8_t{4}}) {
    Command command = plain;
    command.authority = Authority{"s", "u", static_cast<UserRole>(role)};
    try_command(command, false, "an unknown role");
  }
  for (const Origin& origin :
       {Origin{Incarnation{}, 1, 1}, Origin{Incarnation{1}, 0, 0}, Origin{Incarnation{1}, 1, 2}})
    try_command({origin, {}, op}, false, "an impossible origin");
}

void CommandTrials::try_keys() const {
  using namespace limits;
  const PutOp put{"ns", "key", Blob("value"), "type", Index{3}, 0};
  try_text<PutOp>(put, &PutOp::ns, kNamespaceBytesMax);
  try_text<PutOp>(put, &PutOp::key, kKeyBytesMax);
  try_text<PutOp>(put, &PutOp::content_type, kContentTypeBytesMax);
  constexpr int64_t kLongestLife = kKeyTtlSecondsMax * 1'000;
  try_edge<PutOp>(put, &PutOp::ttl_ms, kLongestLife + 1, kLongestLife, "the life of a key");
  try_edge<PutOp>(put, &PutOp::ttl_ms, int64_t{-1}, int64_t{1}, "the life of a key");
  const DeleteOp deletion{"ns", "key", Index{}};
  try_text<DeleteOp>(deletion, &DeleteOp::ns, kNamespaceBytesMax);
  try_text<DeleteOp>(deletion, &DeleteOp::key, kKeyBytesMax);
}

void CommandTrials::try_batches() const {
  using namespace limits;
  const Compare compare{"key", CompareTarget::kValue, CompareRelation::kGreater, 7, Blob("value")};
  const BatchStep step{StepKind::kPut, "key", Blob("value"), "type", 0};
  const BatchOp batch{"ns", {compare}, {step}, {{step, step}}};
  try_text<BatchOp>(batch, &BatchOp::ns, kNamespaceBytesMax);
  const auto try_change = [&](bool fits, const auto& change) {
    BatchOp op = batch;
    change(op);
    try_write(op, fits, fits ? "a batch at its limits" : "a batch beyond its limits");
  };
  for (const size_t more : {size_t{0}, size_t{1}}) {
    const bool fits = more == 0;
    try_change(fits, [&](BatchOp& op) { op.compare.resize(kBatchOpsMax + more, compare); });
    try_change(fits, [&](BatchOp& op) { op.then.resize(kBatchOpsMax + more, step); });
    try_change(fits, [&](BatchOp& op) { op.otherwise->resize(kBatchOpsMax + more, step); });
    try_change(fits, [&](BatchOp& op) { op.compare[0].key.assign(kKeyBytesMax + more, 'x'); });
    try_change(fits, [&](BatchOp& op) { op.then[0].key.assign(kKeyBytesMax + more, 'x'); });
    try_change(fits, [&](BatchOp& op) { op.then[0].end.assign(kKeyBytesMax + more, 'x'); });
    try_change(fits, [&](BatchOp& op) { op.branches.resize(kBatchOpsMax + more, {{compare}, {step}, {}}); });
    try_change(fits, [&](BatchOp& op) { op.then[0].content_type.assign(kContentTypeBytesMax + more, 'x'); });
    try_change(fits, [&](BatchOp& op) {
      op.otherwise->back().ttl_ms = kKeyTtlSecondsMax * 1'000 + static_cast<int64_t>(more);
    });
  }
  try_change(true, [](BatchOp& op) { op.otherwise.reset(); });
  for (const uint8_t kind : {uint8_t{0}, uint8_t{6}}) {
    try_change(false, [&](BatchOp& op) { op.then[0].kind = static_cast<StepKind>(kind); });
    try_change(false,
               [&](BatchOp& op) { op.compare[0].target = static_cast<CompareTarget>(kind == 0 ? 0 : 8); });
    try_change(false, [&](BatchOp& op) { op.compare[0].relation = static_cast<CompareRelation>(kind); });
  }
}

void CommandTrials::try_users() const {
  using namespace limits;
  const CreateUserOp create{"u", "e", "n", UserRole::kOperator, "p", true};
  try_text<AccountOp>(create, &CreateUserOp::id, kAccountIdBytesMax);
  try_text<AccountOp>(create, &CreateUserOp::email, kEmailBytesMax);
  try_text<AccountOp>(create, &CreateUserOp::name, kUserNameBytesMax);
  try_text<AccountOp>(create, &CreateUserOp::password, kStoredPasswordBytesMax);
  for (const uint8_t role : {uint8_t{0}, uint8_t{4}})
    try_edge<AccountOp>(create, &CreateUserOp::role, static_cast<UserRole>(role), UserRole::kAdmin, "a role");
  const UpdateUserOp update{"u", {}, {}, {}, {}, {}, Index{5}};
  try_text<AccountOp>(update, &UpdateUserOp::id, kAccountIdBytesMax);
  try_text<AccountOp>(update, &UpdateUserOp::email, kEmailBytesMax);
  try_text<AccountOp>(update, &UpdateUserOp::name, kUserNameBytesMax);
  try_text<AccountOp>(update, &UpdateUserOp::password, kStoredPasswordBytesMax);
  for (const bool is_disabled : {true, false})
    try_write(AccountOp{UpdateUserOp{"u", "", "", UserRole::kViewer, is_disabled, "", {}}}, true, "a change");
  try_text<AccountOp>(DeleteUserOp{"u", Index{}}, &DeleteUserOp::id, kAccountIdBytesMax);
  const SetPasswordOp set{"u", "p", 3, "s"};
  try_text<AccountOp>(set, &SetPasswordOp::user_id, kAccountIdBytesMax);
  try_text<AccountOp>(set, &SetPasswordOp::password, kStoredPasswordBytesMax);
  try_text<AccountOp>(set, &SetPasswordOp::keep_session, kAccountIdBytesMax);
  const AddSigningKeyOp key{"k", "open", "wrapped", "old"};
  try_text<AccountOp>(key, &AddSigningKeyOp::id, kAccountIdBytesMax);
  try_text<AccountOp>(key, &AddSigningKeyOp::public_key, kPublicKeyBytesMax);
  try_text<AccountOp>(key, &AddSigningKeyOp::wrapped_private_key, kWrappedKeyBytesMax);
  try_text<AccountOp>(key, &AddSigningKeyOp::expected_active, kAccountIdBytesMax);
}

void CommandTrials::try_sessions() const {
  using namespace limits;
  const OpenSessionOp open{"s", "u", 1, 2, 3, "::1", "browser"};
  try_text<AccountOp>(open, &OpenSessionOp::id, kAccountIdBytesMax);
  try_text<AccountOp>(open, &OpenSessionOp::user_id, kAccountIdBytesMax);
  try_text<AccountOp>(open, &OpenSessionOp::address, kSessionAddressBytesMax);
  try_text<AccountOp>(open, &OpenSessionOp::agent, kSessionAgentBytesMax);
  for (const auto time : {&OpenSessionOp::idle_ms, &OpenSessionOp::life_ms}) {
    try_edge<AccountOp>(open, time, int64_t{0}, int64_t{1}, "the length of a session");
    try_edge<AccountOp>(open, time, kStampMax + 1, kStampMax, "the length of a session");
  }
  const RefreshSessionOp refresh{"s", 2, 3};
  try_text<AccountOp>(refresh, &RefreshSessionOp::id, kAccountIdBytesMax);
  const auto presented = &RefreshSessionOp::presented_lease_ms;
  try_edge<AccountOp>(refresh, presented, int64_t{-1}, int64_t{0}, "the time of a refresh");
  try_edge<AccountOp>(refresh, presented, kStampMax + 1, kStampMax, "the time of a refresh");
  const EndSessionsOp end{"u", "s", "t"};
  try_text<AccountOp>(end, &EndSessionsOp::user_id, kAccountIdBytesMax);
  try_text<AccountOp>(end, &EndSessionsOp::id, kAccountIdBytesMax);
  try_text<AccountOp>(end, &EndSessionsOp::but_not, kAccountIdBytesMax);
  using Sessions = std::vector<std::string>;
  try_edge<AccountOp>(TouchSessionsOp{}, &TouchSessionsOp::ids, Sessions(kTouchesPerEntryMax + 1, "s"),
                      Sessions(kTouchesPerEntryMax, "s"), "the number of sessions in use");
  const auto back = &CorrectTimeOp::set_back_ms;
  try_edge<AccountOp>(CorrectTimeOp{}, back, int64_t{0}, int64_t{1}, "a correction of the time");
  try_edge<AccountOp>(CorrectTimeOp{}, back, kStampMax + 1, kStampMax, "a correction of the time");
}

void CommandTrials::try_members() const {
  using namespace limits;
  const AdmitNodeOp admit{"n", Incarnation{1}, "peer", "api", "by", Incarnation{2}};
  try_text<MemberOp>(admit, &AdmitNodeOp::id, kNodeIdBytesMax);
  try_text<MemberOp>(admit, &AdmitNodeOp::peer_address, kAddressBytesMax);
  try_text<MemberOp>(admit, &AdmitNodeOp::api_address, kAddressBytesMax);
  try_text<MemberOp>(admit, &AdmitNodeOp::admitted_by, kAdmittedByBytesMax);
  try_text<MemberOp>(RemoveNodeOp{"n", false}, &RemoveNodeOp::id, kNodeIdBytesMax);
  try_text<MemberOp>(ReinitNodeOp{"n"}, &ReinitNodeOp::id, kNodeIdBytesMax);
  for (const std::string id : {"", "a b"})
    try_write(MemberOp{RemoveNodeOp{id, false}}, false, "a node that can't be");
}

void CommandTrials::try_restores() const {
  using namespace limits;
  try_text<RestoreOp>(BeginRestoreOp{"r", Index{1}, 2, {{3, 4}}, 5}, &BeginRestoreOp::id, kRestoreIdBytesMax);
  try_text<RestoreOp>(StageRowsOp{"r", 1, Blob("rows")}, &StageRowsOp::id, kRestoreIdBytesMax);
  for (const bool ends_sessions : {true, false}) {
    const FinishRestoreOp finish_op{"r", 1, 2, ends_sessions};
    try_text<RestoreOp>(finish_op, &FinishRestoreOp::id, kRestoreIdBytesMax);
    try_text<RestoreOp>(DropStagedOp{"r", ends_sessions}, &DropStagedOp::id, kRestoreIdBytesMax);
  }
  try_write(RestoreOp{DropStagedOp{}}, false, "a restore without a name");
}

void CommandTrials::try_verdicts() const {
  using namespace limits;
  const EndpointVerdict endpoint{"site", "host:1", true, INT64_MAX};
  const PathVerdict path{{"from", "host:1", "to", "host:2"}, PathStatus::kDegraded, 1, 2, 1'000'000, 100};
  const auto try_change = [&](bool fits, const auto& change) {
    VerdictsOp op{{endpoint}, {path}};
    change(op);
    try_write(TableOp{op}, fits, fits ? "a verdict at its limits" : "a verdict beyond its limits");
  };
  for (const size_t more : {size_t{0}, size_t{1}}) {
    const bool fits = more == 0;
    const std::string id(kTableIdBytesMax + more, 'x');
    const std::string address(kEndpointAddressBytesMax + more, 'x');
    try_change(fits, [&](VerdictsOp& op) { op.endpoints[0].site = id; });
    try_change(fits, [&](VerdictsOp& op) { op.endpoints[0].address = address; });
    try_change(fits, [&](VerdictsOp& op) { op.paths[0].key.source_site = id; });
    try_change(fits, [&](VerdictsOp& op) { op.paths[0].key.source_endpoint = address; });
    try_change(fits, [&](VerdictsOp& op) { op.paths[0].key.destination_site = id; });
    try_change(fits, [&](VerdictsOp& op) { op.paths[0].key.destination_endpoint = address; });
    try_change(fits, [&](VerdictsOp& op) { op.endpoints.resize(kVerdictsPerEntryMax + more, endpoint); });
    try_change(fits, [&](VerdictsOp& op) { op.paths.resize(kVerdictsPerEntryMax + more, path); });
  }
  try_change(false, [](VerdictsOp& op) { op.paths[0].loss_ppm = 1'000'001; });
  try_change(false, [](VerdictsOp& op) { op.paths[0].score = 101; });
  for (const uint8_t status : {uint8_t{0}, uint8_t{4}})
    try_change(false, [&](VerdictsOp& op) { op.paths[0].status = static_cast<PathStatus>(status); });
}

// A node of an earlier version must never get a command that it doesn't know.
void CommandTrials::try_versions() const {
  const BatchStep step{StepKind::kPut, "key", {}, "", 0};
  const std::pair<WriteOp, protocol::Version> writes[] = {
      {PutOp{"ns", "key", {}, "", {}, 0}, protocol::kOldest},
      {BatchOp{"ns", {}, {step}, {}}, protocol::kOldest},
      {AccountOp{ExpireSessionsOp{}}, protocol::kOldest},
      {AccountOp{CorrectTimeOp{1}}, protocol::kOldest},
      {MemberOp{ReinitNodeOp{"n"}}, protocol::kOldest},
      {TableOp{DeleteSiteOp{"s", {}}}, protocol::kOldest},
      {MemberOp{ReinitNodeOp{"n", Incarnation{2}}}, protocol::kComparison},
      {RaiseVersionOp{}, protocol::kNewest}};
  for (const auto& [op, version] : writes) {
    const std::string bytes = encode_command({{Incarnation{1}, 1, 1}, {}, op});
    try_write(op, true, "a write");
    if (protocol_of_command(bytes) != version)
      fail("a command of kind " + std::to_string(op.index()) + " is written for the protocol " +
           std::to_string(protocol_of_command(bytes)) + ", not " + std::to_string(version));
  }
  for (const AccountOp& op : {AccountOp(CorrectTimeOp{1}), AccountOp(ExpireSessionsOp{})}) {
    if (corrects_time(encode_command({{Incarnation{1}, 1, 1}, {}, op})) != corrects_time(WriteOp(op)))
      fail("a correction of the time is not known as one");
  }
}

void CommandTrials::commands_fit_the_log() {
  try_envelopes();
  try_keys();
  try_batches();
  try_users();
  try_sessions();
  try_members();
  try_restores();
  try_verdicts();
  try_versions();
}

}  // namespace patronus::sim
