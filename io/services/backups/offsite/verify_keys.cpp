#include "io/services/backups/offsite/verify_keys.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/result.h"
#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/services/backups/offsite/node_state.h"
#include "io/services/backups/offsite/state_check.h"

namespace patronus::backup {
namespace {

std::string span_text(int64_t ms) {
  return spell_duration(std::chrono::seconds(std::max<int64_t>(ms, 0) / 1'000));
}

Result<> fetch_and_check(const Verify& what, Objects& objects, const StateObject& state,
                         const ClusterId& cluster, StateCheck& check) {
  const Result<> read = read_state(objects, state, what.scratch + "/state.snapshot",
                                   [&](std::string_view piece) { return check.feed(piece); });
  const bool is_content = read.is(ErrorKind::kCorrupt) || read.is(ErrorKind::kUnsupported);
  TRY(read.prefixed(is_content ? "is corrupt: " : "can't be read: "));
  TRY(check.finish().prefixed("is corrupt: "));
  if (check.base().configuration->cluster_id != cluster)
    return Error::failed("belongs to a different cluster");
  return {};
}

// `node` is what the copy should contain.
KeysReport verify_copy(const Verify& what, const DatabaseMeta& database, const NodeState& node,
                       Objects& objects) {
  const LatestState latest = read_latest(objects, database.cluster, database.node);
  const Result<std::vector<StateObject>> listed = list_states(objects, database.cluster, database.node);
  if (!listed.ok()) return {false, "can't list the key backups: " + listed.message()};
  const auto& states = *listed;
  if (states.empty())
    return {false, "the keys have no backup, so a restore would lose them all; run patronusctl backup now"};
  StateCheck check;
  if (const auto failed = fetch_and_check(what, objects, states.front(), database.cluster, check).failure())
    return {false, "key backup " + states.front().name + " " + failed->message};
  const int64_t copied_ms = check.base().stamp.wall_ms;
  const std::string copy = "the key backup is at revision " + std::to_string(check.base().index.value) +
                           " and is " + span_text(wall_now_ms() - copied_ms) + " old";
  const int64_t keys_ms = std::max(copied_ms, latest.keys == check.keys() ? latest.keys_ms : 0);
  const int64_t behind_ms = node.wall_ms - keys_ms;
  if (behind_ms <= in_ms(what.state_interval + limits::kBackupKeysLagMax)) {
    const bool was_confirmed = keys_ms - copied_ms >= in_ms(what.state_interval);
    return {true, copy + (was_confirmed ? "; the keys were still unchanged " +
                                              span_text(wall_now_ms() - keys_ms) + " ago"
                                        : "")};
  }
  if (keys_of_checkpoint(what.data_directory) == check.keys())
    return {true, copy + "; the keys have not changed since"};
  return {false, copy + ": a restore would lose " + span_text(behind_ms) +
                     " of changes; run patronusctl backup status to check for failed backups"};
}

}  // namespace

KeysReport verify_keys(const Verify& what, const DatabaseMeta& database, const StateTarget& target) {
  if (!target.objects)
    return {true,
            "namespace keys were not checked: backup run does not copy them to Google Cloud without "
            "PATRONUS_GCS_ACCESS_KEY_ID and PATRONUS_GCS_SECRET_ACCESS_KEY"};
  const Result<std::optional<NodeState>> found = last_checkpoint(what.data_directory, database.cluster);
  const auto* checkpoint = found.if_ok();
  // Without the data directory, the database tells how far the node is.
  const NodeState node = checkpoint != nullptr && *checkpoint
                             ? **checkpoint
                             : NodeState{database.applied, database.stamp.wall_ms, "", ""};
  const Index archived =
      await_archive(target, node.index, std::chrono::steady_clock::now() + what.archive_patience);
  if (archived && archived >= node.index)
    return {true, "the keys are archived up to revision " + std::to_string(archived.value) +
                      "; the archive is verified by the nodes"};
  return verify_copy(what, database, node, *target.objects);
}

}  // namespace patronus::backup
