// write-logs FOLDER records random logs there, with what this program computes for each entry. Its input is
// packed Redis commands (tests/e2e/releases/make_logs.py).
#include <deque>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "tests/core/formats/recorded_log.h"
#include "tests/core/state/agent_life.h"
#include "tests/core/state/state_life.h"
#include "tests/core/state/table_life.h"

namespace patronus::formats {
namespace {

struct Plan {
  std::string name;
  std::vector<RecordedLog::LowLimit> low_limits;
  size_t entries = 0;
  size_t entries_per_version = 0;  // before the newest
};

// Mixes the random operations of the unit tests with Redis commands.
class Recorder {
 public:
  Recorder(const Plan& plan, std::deque<std::string>& commands)
      : plan_(plan),
        commands_(commands),
        log_{plan.low_limits, {}},
        limited_(plan.low_limits),
        life_(hash64(plan.name)),
        table_life_(hash64(plan.name)) {}

  RecordedLog record() && {
    while (log_.steps.size() < plan_.entries) {
      live();
      const size_t due = protocol::kOldest + (log_.steps.size() / plan_.entries_per_version);
      if (store().version() < std::min<size_t>(due, protocol::kNewest))
        write(RaiseVersionOp{static_cast<protocol::Version>(store().version() + 1)});
      if (pick(3) == 0) write_tables();
      for (uint64_t i = pick(5); i > 0; --i) write_redis();
      step_long_write();
    }
    return std::move(log_);
  }

 private:
  Store& store() { return limited_.store; }
  uint64_t pick(uint64_t bound) { return life_.pick(bound); }

  void add(const Entry& entry) {
    const uint32_t digest = digest_of(store().apply(entry));
    log_.steps.push_back({entry, store().hash(), digest});
  }
  // No leader appends a command that the cluster's version lacks. Now and then one is a duplicate.
  void write(WriteOp op, std::optional<IdempotencyKey> key = {}) {
    if (pick(40) > 0) ++sequence_;
    const Incarnation node = store().members().configuration().members.front().incarnation;
    const bool raises = std::holds_alternative<RaiseVersionOp>(op);
    std::string bytes = encode_command({{node, sequence_, sequence_ - 1}, std::move(key), std::move(op)});
    if (raises || protocol_of_command(bytes) <= store().version())
      add({store().applied().next(), term_, EntryKind::kCommand, stamp_, Blob(std::move(bytes))});
  }

  void live() {
    const Entry entry = life_.next(store());
    term_ = entry.term;
    stamp_ = entry.stamp;
    if (entry.kind != EntryKind::kCommand) return add(entry);
    std::optional<Command> command = decode_command(entry.payload.view());
    if (command && !std::holds_alternative<RaiseVersionOp>(command->op))
      write(std::move(command->op), command->idempotency);
  }

  void write_tables() {
    if (const std::optional<Command> command = decode_command(table_life_.next(store()).payload.view()))
      write(command->op);
    write(test::random_agent_op(store().tables(), [&](uint64_t bound) { return pick(bound); }));
  }

  redis::Unit next_unit() {
    std::string packed;
    const uint64_t count = pick(8) == 0 ? 2 + pick(4) : 1;
    for (uint64_t i = 0; i < count; ++i) {
      packed += commands_.front();
      commands_.push_back(std::move(commands_.front()));
      commands_.pop_front();
    }
    return {0, Blob(std::move(packed)), count > 1};
  }
  // The other operations give ns0 quotas, and clear it.
  void write_redis() {
    if (store().version() < protocol::kCollections) return;
    RedisOp op{pick(5) == 0 ? "ns0" : "app", false, static_cast<uint8_t>(2 + pick(2)), {next_unit()}};
    if (store().version() >= protocol::kLongWrites && pick(6) == 0) {
      UnitPieces pieces(op.application, sequence_, op.units.front());
      while (!pieces.is_done()) write(pieces.next());
      pieces.name_in(op);
    } else {
      for (uint64_t i = pick(4); i > 0; --i) op.units.push_back(next_unit());
      if (store().version() >= protocol::kWorkAllowances && pick(6) == 0)
        op.allowance = static_cast<uint32_t>(1 + pick(2'000));
    }
    write(std::move(op));
    step_long_write();
  }

  // Other writes come between the steps.
  void step_long_write() {
    while (!store().long_writes().empty() && pick(10) > 0)
      write(LongStepOp{store().long_writes().front().revision});
  }

  const Plan& plan_;
  std::deque<std::string>& commands_;
  RecordedLog log_;
  LimitedStore limited_;
  state_life::Life life_;
  test::TableLife table_life_;
  Term term_;
  Stamp stamp_;
  uint64_t sequence_ = 1;
};

std::deque<std::string> read_commands() {
  const std::string input(std::istreambuf_iterator<char>(std::cin), {});
  std::deque<std::string> commands;
  redis::Unpacker unpacker(input);
  for (redis::Words args = unpacker.next(); !args.empty(); args = unpacker.next())
    redis::pack(commands.emplace_back(), args);
  return commands;
}

bool write_logs(const std::filesystem::path& folder) {
  const std::vector<RecordedLog::LowLimit> low{
      {"audit records", 20},      {"change log bytes", 8'000}, {"deleted at once", 2},
      {"element row bytes", 200}, {"history leaders", 4},      {"long step work", 400},
      {"long string bytes", 16},  {"removed nodes", 2},        {"responses bytes", 4'000},
      {"sessions bytes", 1'500},  {"state bytes", 40'000}};
  const std::vector<Plan> plans{{"random", {}, 1'500, 1},
                                {"random-low-limits", low, 1'000, 1},
                                {"random-rising", {}, 800, 600 / protocol::kNewest}};
  std::deque<std::string> commands = read_commands();
  std::filesystem::create_directories(folder);
  return !commands.empty() && std::ranges::all_of(plans, [&](const Plan& plan) {
    return write_log(folder / (plan.name + ".zst"), Recorder(plan, commands).record());
  });
}

}  // namespace
}  // namespace patronus::formats

int main(int count, char** arguments) {  // NOLINT(bugprone-exception-escape)
  if (count != 2) return 2;
  return patronus::formats::write_logs(arguments[1]) ? 0 : 1;
}
