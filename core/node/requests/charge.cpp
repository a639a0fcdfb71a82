#include "core/node/requests/charge.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/hash.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/state/redis/text.h"
#include "core/state/store.h"

namespace patronus {
namespace {

// Logged bytes cost more than copied bytes, because they are also replicated and written to disks.
constexpr size_t kLoggedBytesPerWork = 2;

// All ranges of a batch share one limit of keys.
Work work_of_batch(const BatchOp& batch) {
  size_t parts = 0;
  Work for_key_in_range = 0;
  const auto count_compares = [&](const std::vector<Compare>& all) {
    parts += all.size();
    for (const Compare& compare : all) {
      if (!compare.end.empty()) for_key_in_range = std::max(for_key_in_range, limits::kLookedKeyWork);
    }
  };
  const auto count_steps = [&](const std::vector<BatchStep>& all) {
    parts += all.size();
    for (const BatchStep& step : all) {
      if (step.end.empty() && step.kind != StepKind::kDeletePrefix) continue;
      const Work each = step.kind == StepKind::kGet ? limits::kLookedKeyWork : limits::kChangedKeyWork;
      for_key_in_range = std::max(for_key_in_range, each);
    }
  };
  count_compares(batch.compare);
  count_steps(batch.then);
  if (batch.otherwise) count_steps(*batch.otherwise);
  for (const BatchBranch& branch : batch.branches) {
    count_compares(branch.compare);
    count_steps(branch.then);
    count_steps(branch.otherwise);
  }
  return parts * limits::kChangedKeyWork + limits::kDeletePrefixKeysMax * for_key_in_range;
}

// Scripts are charged once the leader has run them.
Work work_of_commands(const RedisOp& op) {
  if (op.has_scripts) return op.units.size() * limits::kChangedKeyWork;
  return op.allowance > 0 ? op.allowance : limits::kRedisWorkMax;
}

bool only_deletes(const RedisOp& op) {
  constexpr std::array<std::string_view, 4> kDeletions{"del", "unlink", "flushdb", "flushall"};
  for (const redis::Unit& unit : op.units) {
    redis::Unpacker commands(unit.commands.view());
    for (redis::Words args = commands.next(); !args.empty(); args = commands.next()) {
      if (std::ranges::none_of(kDeletions, [&](auto name) { return redis::is_word(args.front(), name); }))
        return false;
    }
  }
  return op.staged == 0;
}

bool only_deletes(const BatchOp& op) {
  const auto deletes = [](const BatchStep& step) {
    return step.kind == StepKind::kDelete || step.kind == StepKind::kDeletePrefix;
  };
  return std::ranges::all_of(op.then, deletes) &&
         (!op.otherwise || std::ranges::all_of(*op.otherwise, deletes));
}

}  // namespace

bool is_remedy(std::string_view command) {
  const std::optional<Command> decoded = decode_command(command);
  if (!decoded) return false;
  const WriteOp& op = decoded->op;
  if (const auto* commands = std::get_if<RedisOp>(&op)) return only_deletes(*commands);
  if (const auto* batch = std::get_if<BatchOp>(&op)) return only_deletes(*batch);
  if (const auto* account = std::get_if<AccountOp>(&op))
    return std::holds_alternative<EndSessionsOp>(*account) || std::holds_alternative<DeleteUserOp>(*account);
  return std::holds_alternative<DeleteOp>(op) || std::holds_alternative<ClearOp>(op) ||
         std::holds_alternative<MemberOp>(op) ||
         std::get_if<RemoveApplicationOp>(std::get_if<ApplicationOp>(&op)) != nullptr;
}

Work expected_work(const WriteOp& op, size_t bytes) {
  const Work entry = limits::kRequestWork + bytes / kLoggedBytesPerWork;
  if (const auto* commands = std::get_if<RedisOp>(&op)) return entry + work_of_commands(*commands);
  if (std::holds_alternative<StagePieceOp>(op)) return entry;
  if (edits_named_rows(op)) return entry + limits::kChangedRowWork + bytes * limits::kParsedByteWork;
  const std::string* ns = namespace_of(op);
  if (ns == nullptr || is_system_namespace(*ns)) return 0;
  if (const auto* batch = std::get_if<BatchOp>(&op)) return entry + work_of_batch(*batch);
  if (const auto* imported = std::get_if<ImportEtcdOp>(&op))
    return entry + (1 + imported->leases.size()) * limits::kChangedKeyWork;
  return entry + limits::kChangedKeyWork;
}

Charge charge_of(const Command& command, size_t bytes, const Store& store) {
  if (std::get_if<StageRowsOp>(std::get_if<RestoreOp>(&command.op)) != nullptr)
    return {kRestoreAccount, limits::kRequestWork + bytes / kLoggedBytesPerWork};
  if (!command.authority) return {};
  return {hash64(store.registry().application_of(command.authority->user)), expected_work(command.op, bytes)};
}

uint32_t allowance_for(size_t arg_count, size_t bytes, int short_entries) {
  if (short_entries >= 2) return 0;
  Work work = limits::kRedisAllowanceMin + arg_count * limits::kRedisWordAllowance + 2 * work_of_bytes(bytes);
  work = short_entries == 0 ? CEILING(kFirstAllowance, work) : work + limits::kRedisSecondAllowance;
  return work < limits::kRedisWorkMax ? static_cast<uint32_t>(work) : 0;
}

bool fits_beside(Work in_flight, Work more) {
  return in_flight == 0 || in_flight + more <= CEILING(kAdmittedWork, limits::kAdmittedWorkMax) ||
         MUTANT(kAdmitEverything);
}

}  // namespace patronus
