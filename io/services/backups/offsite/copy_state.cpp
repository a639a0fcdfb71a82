#include "io/services/backups/offsite/copy_state.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "core/base/result.h"
#include "core/node/limits.h"
#include "io/base/time_text.h"
#include "io/services/backups/offsite/node_state.h"
#include "io/storage/archive/coverage.h"

namespace patronus::backup {
namespace {

constexpr auto kArchivePoll = std::chrono::milliseconds(500);

class StateCopying {
 public:
  StateCopying(const StateWish& wish, const std::vector<StateTarget>& targets)
      : wish_(wish), targets_(targets), puts_(targets.size()) {
    for (size_t i = 0; i < targets.size(); ++i) {
      puts_[i].target = targets[i].name;
      if (targets[i].objects) lacking_.push_back(i);
    }
  }

  std::vector<StatePut> run() && {
    const Result<std::optional<NodeState>> found =
        last_checkpoint(wish_.data_directory, wish_.database.cluster, wish_.from);
    if (!found.ok()) {
      fail(found.message());
    } else if (const auto& checkpoint = *found) {
      skip_archived(*checkpoint);
      if (!lacking_.empty() && !wish_.known.empty()) skip_unchanged(*checkpoint);
      if (!lacking_.empty()) copy();
    }
    return std::move(puts_);
  }

 private:
  void fail(const std::string& error) {
    for (const size_t i : lacking_) puts_[i].fault = error;
  }

  // Until when the node had the keys of this checkpoint. An idle node has them long after its last entry. Its
  // database shows a later entry after kProjectionHeartbeat at most.
  int64_t keys_ms(const NodeState& state) const {
    if (state.index < wish_.database.applied) return state.wall_ms;
    return std::max(state.wall_ms, begun_ms_ - in_ms(limits::kProjectionHeartbeat));
  }

  void skip_archived(const NodeState& checkpoint) {
    const auto deadline = std::chrono::steady_clock::now() + wish_.archive_patience;
    std::erase_if(lacking_, [&](size_t i) {
      if (await_archive(targets_[i], checkpoint.index, deadline) < checkpoint.index) return false;
      puts_[i].revision = checkpoint.index.value;
      puts_[i].keys_ms = keys_ms(checkpoint);
      return true;
    });
  }

  // The target must still have the copy: it may have been deleted, or the archive has stood in for it.
  void skip_unchanged(const NodeState& checkpoint) {
    if (keys_of_checkpoint(wish_.data_directory) != wish_.known) return;
    std::erase_if(lacking_, [&](size_t i) {
      Objects& objects = *targets_[i].objects;
      LatestState latest = read_latest(objects, wish_.database.cluster, wish_.database.node);
      if (latest.keys != wish_.known) return false;
      const Result<std::vector<StateObject>> listed =
          list_states(objects, wish_.database.cluster, wish_.database.node);
      const auto* states = listed.if_ok();
      if (states == nullptr || std::none_of(states->begin(), states->end(),
                                            [&](const StateObject& one) { return one.name == latest.name; }))
        return false;
      latest.keys_ms = keys_ms(checkpoint);
      record(i, checkpoint.index, latest);
      return true;
    });
  }

  void copy() {
    const Result<NodeState> written = write_state(wish_.data_directory, wish_.database.cluster, wish_.file);
    if (!written.ok()) return fail(written.message());
    const auto& state = *written;
    for (const size_t i : lacking_) {
      const Result<StateObject> stored = put_state(*targets_[i].objects, wish_.database.cluster,
                                                   wish_.database.node, state.id, wish_.file, wish_.place);
      if (!stored.ok()) {
        puts_[i].fault = stored.message();
        continue;
      }
      puts_[i].is_copied = true;
      record(i, state.index, {stored->name, state.keys, keys_ms(state)});
    }
  }

  void record(size_t i, Index index, const LatestState& latest) {
    StatePut& put = puts_[i];
    put.fault =
        write_latest(*targets_[i].objects, wish_.database.cluster, wish_.database.node, latest).message();
    if (!put.fault.empty()) return;
    put.revision = index.value;
    put.keys = latest.keys;
    put.keys_ms = latest.keys_ms;
  }

  const StateWish& wish_;
  const std::vector<StateTarget>& targets_;
  const int64_t begun_ms_ = wall_now_ms();
  std::vector<StatePut> puts_;
  std::vector<size_t> lacking_;  // positions of the targets that may need a copy
};

}  // namespace

StateTarget open_state_target(const Target& target, const ClusterId& cluster) {
  StateTarget opened{target.name, open_objects(target), {}};
  // If the target can't be listed, the attempt to copy reports the error.
  opened.archived = [objects = opened.objects.get(), cluster] {
    if (objects == nullptr) return Index{};
    const Result<Index> found = archived_through(*objects, cluster);
    return found.ok() ? *found : Index{};
  };
  return opened;
}

Index await_archive(const StateTarget& target, Index wanted, std::chrono::steady_clock::time_point deadline) {
  while (true) {
    const Index archived = target.archived();
    if (!archived || archived >= wanted || std::chrono::steady_clock::now() >= deadline) return archived;
    std::this_thread::sleep_for(kArchivePoll);
  }
}

std::vector<StatePut> copy_state(const StateWish& wish, const std::vector<StateTarget>& targets) {
  return StateCopying(wish, targets).run();
}

}  // namespace patronus::backup
