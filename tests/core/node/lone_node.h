// A cluster of one node that leads and whose disk writes at once: for tests of what follows from applied
// entries.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/node/boot.h"
#include "core/node/node.h"

namespace patronus::test {

class LoneNode {
 public:
  static constexpr ClusterId kCluster{{1, 2}};

  // Starts with these entries after its bootstrap. They are on disk and belong to its first term.
  explicit LoneNode(std::vector<Entry> entries = {}, protocol::Version protocol = protocol::kNewest,
                    bool has_database = false)
      : LoneNode(boot(std::move(entries), protocol, has_database)) {}
  // The entries of a cluster whose upgrade from the previous release is held.
  static std::vector<Entry> held_at_previous() {
    std::vector<WriteOp> ops{RaiseVersionOp{protocol::kPrevious}, hold_version(true)};
    std::vector<Entry> entries;
    for (const WriteOp& op : ops) {
      const uint64_t number = entries.size() + 1;
      entries.push_back({{},
                         {},
                         EntryKind::kCommand,
                         {},
                         Blob(encode_command({{Incarnation{7}, number, number}, {}, op, {}}))});
    }
    return entries;
  }
  // With a checkpoint store that is written at once, and a log that is compacted down to `tail_entries`.
  static Boot with_checkpoint(size_t tail_entries) {
    Boot one = boot({}, protocol::kNewest, false);
    one.pace = {1, std::chrono::seconds(1)};
    one.retention.tail_entries = tail_entries;
    return one;
  }
  explicit LoneNode(Boot&& boot) : node_(std::move(boot), "test", now()) {
    Effects effects;
    node_.start(now(), effects);
    take(std::move(effects));
    while (!node_.raft().is_leader()) pass(node_.deadline() - mono_);
    settle();
  }

  Node& operator*() { return node_; }
  Now now() const { return {mono_, WallTime{1'700'000'000'000 + mono_.ns / 1'000'000 + wall_ahead_ms}}; }
  int64_t wall_ahead_ms = 0;  // error of the wall clock

  void pass(Duration time) {
    mono_ = mono_ + std::max(time, Duration{0});
    step(Wake{});
  }
  // Returns the result of a write once it is applied.
  std::optional<WriteResult> write(WriteOp op) {
    ClientWrite event;
    event.op = std::move(op);
    const std::optional<Answer> answer = ask(std::move(event));
    return answer ? std::optional(std::get<WriteResult>(*answer)) : std::nullopt;
  }
  // The same for any request of a client.
  template <typename Request>
  std::optional<Answer> ask(Request request) {
    request.request = RequestId{++requests_};
    request.deadline = mono_ + std::chrono::seconds(10);
    step(std::move(request));
    settle();
    return std::exchange(answer_, std::nullopt);
  }
  // For a test that routes events and effects itself.
  void send(Event&& event) {
    step(std::move(event));
    settle();
  }
  std::function<void(const Effect& effect)> on_effect;
  bool holds_writes = false;  // writes don't finish
  // Reports the state of the dashboard's database. Pieces for it are taken at once, unless holds_pieces is
  // set.
  void report(DatabaseState state, uint64_t opening = 0, std::string reason = {}) {
    step(DatabaseReport{state, opening, std::move(reason)});
  }
  bool holds_pieces = false;
  size_t pieces = 0;
  void damage_checkpoint() { step(CheckpointDamaged{"a bit has turned over"}); }
  // Pieces of checkpoints are taken at once, unless holds_checkpoints is set.
  bool holds_checkpoints = false;
  void take_checkpoint() { step(CheckpointTaken{}); }
  std::vector<Checkpoint> checkpoints;
  std::vector<std::string> checkpoint_faults;
  // The node's reason, if it has stopped.
  const std::optional<std::string>& stopped() const { return stopped_; }

 private:
  static Boot boot(std::vector<Entry> entries, protocol::Version protocol, bool has_database) {
    Boot boot;
    boot.has_database = has_database;
    boot.protocol = protocol;
    boot.id = "a";
    boot.incarnation = Incarnation{7};
    boot.election_timeout = std::chrono::milliseconds(500);
    boot.heartbeat_interval = std::chrono::milliseconds(100);
    boot.seed = 1;
    boot.hard.term = Term{1};
    boot.hard.cluster_id = kCluster;
    const Configuration alone{kCluster, {{"a", Incarnation{7}, "a:7443", "a:8443", MemberState::kVoter}}};
    boot.entries.push_back(
        {Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(alone))});
    for (Entry& entry : entries) {
      entry.index = boot.entries.back().index.next();
      entry.term = Term{1};
      boot.entries.push_back(std::move(entry));
    }
    return boot;
  }
  void step(Event&& event) {
    Effects effects;
    node_.step(now(), std::move(event), effects);
    take(std::move(effects));
  }
  void take(Effects&& effects) {
    std::optional<PersistId> written;
    std::optional<uint64_t> projected;
    for (Effect& effect : effects) {
      if (on_effect) on_effect(effect);
      if (const auto* piece = std::get_if<Project>(&effect)) projected = piece->opening;
      if (const auto* persist = std::get_if<Persist>(&effect)) written = persist->id;
      // The node's own writes, such as the steps of a long one, have no request.
      if (const auto* reply = std::get_if<Reply>(&effect); reply != nullptr && reply->request.value != 0)
        answer_ = reply->answer;
      if (const auto* stop = std::get_if<Stop>(&effect)) stopped_ = stop->reason;
    }
    const bool takes = std::any_of(effects.begin(), effects.end(), [](const Effect& effect) {
      return std::holds_alternative<Checkpoint>(effect);
    });
    for (Effect& effect : effects) {
      if (auto* piece = std::get_if<Checkpoint>(&effect)) checkpoints.push_back(std::move(*piece));
      const auto* notice = std::get_if<Notice>(&effect);
      if (notice != nullptr && notice->kind == NoticeKind::kCheckpointFault)
        checkpoint_faults.push_back(notice->text);
    }
    if (takes && !holds_checkpoints) step(CheckpointTaken{});
    if (written && !stopped_ && !holds_writes) step(WriteDone{*written, Duration{}});
    if (projected) ++pieces;
    if (projected && !holds_pieces) step(Projected{*projected});
  }
  void settle() {
    while (!stopped_ && node_.store().applied() < node_.raft().commit()) step(Wake{});
    // The turns that pay for a large entry, in which the next large write waits.
    for (Work paid = 0; paid < limits::kRedisWorkMax && !stopped_ && node_.deadline() == Instant{};
         paid += limits::kTurnWork)
      step(Wake{});
    if (!stopped_ && node_.store().applied() < node_.raft().commit()) settle();
  }

  Instant mono_{1'000'000'000};
  Node node_;
  uint64_t requests_ = 0;
  std::optional<Answer> answer_;
  std::optional<std::string> stopped_;
};

}  // namespace patronus::test
