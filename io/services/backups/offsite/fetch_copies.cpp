#include "io/services/backups/offsite/fetch_copies.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>

#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/services/backups/offsite/best_copy.h"
#include "io/services/backups/offsite/database_view.h"
#include "io/services/backups/offsite/states.h"
#include "io/storage/directory/restore.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

struct Best {
  NodeId node;
  DatabaseMeta meta;
  std::string path;
};

struct WholeCopy {
  Index index;
  int64_t keys_ms = 0;  // the cluster had its keys until at least this time
};

class CopyFetcher {
 public:
  CopyFetcher(Objects* objects, const CopyRequest& request)
      : wanted_(request), target_(request.target), objects_(objects), cluster_(request.cluster) {}

  Result<StateOrigin> run() {
    TRY(find_nodes());
    for (const NodeId& node : nodes_) {
      const Result<> done = look_at(node);
      if (!done.ok() && is_unread_) return unread("node " + node, done.message());
      if (!done.ok()) wanted_.say("skipped node " + node + ": " + done.message());
    }
    if (!best_)
      return Error::failed("no backup of cluster " + cluster_.hex() + " can be restored from " +
                           target_.url() + (wanted_.at_ms ? " as of " + rfc3339(*wanted_.at_ms) : ""));
    return found();
  }

 private:
  Result<> find_nodes() {
    nodes_ = wanted_.nodes;
    if (!nodes_.empty()) return {};
    if (!objects_)
      return Error::failed(target_.url() +
                           " can't be listed; specify the nodes that have backups there with --node ID");
    Listing listed = TRY(objects_->list(cluster_.hex()));
    for (const std::string& folder : listed.folders) {
      if (is_node_id(folder)) nodes_.push_back(folder);
    }
    if (nodes_.empty())
      return Error::not_found("cluster " + cluster_.hex() + " has no backup at " + target_.url());
    return {};
  }

  static Error unread(const std::string& what, const std::string& fault) {
    return Error::failed("the backup of " + what + " can't be read and may be the most recent: " + fault +
                         "; to use the other backups, restore with --allow-partial");
  }

  // Restores the node's database, and keeps it if its index is the highest so far. Returns why the node's
  // copy can't be used. Sets is_unread_ if this must end the restore.
  Result<> look_at(const NodeId& node) {
    Shipped shipped;
    shipped.program = wanted_.litestream;
    shipped.target = target_;
    shipped.path = node_path(cluster_, node);
    shipped.scratch = wanted_.scratch;
    shipped.progress = wanted_.say;
    const BestCopy copy = restore_best(shipped, {wanted_.at_ms, ""});
    if (!copy.unread.empty() && (wanted_.needs_all || copy.path.empty())) {
      is_unread_ = wanted_.needs_all;
      return Error::failed(copy.unread.front());
    }
    if (copy.path.empty() && !copy.damaged.empty()) return Error::corrupt(copy.damaged.front());
    if (copy.path.empty())
      return Error::not_found(wanted_.at_ms ? "no backup found at or before that time" : "no backup found");
    for (const std::vector<std::string>* lines : {&copy.unread, &copy.damaged}) {
      for (const std::string& line : *lines)
        wanted_.say("skipped part of the backup of " + node + ": " + line);
    }
    const DatabaseMeta& found = copy.meta;
    if (found.cluster != cluster_)
      return Error::failed("its database belongs to cluster " + found.cluster.hex());
    wanted_.say(node + " is backed up to entry " + std::to_string(found.applied.value) + ", written at " +
                rfc3339(found.stamp.wall_ms));
    if (best_ && best_->meta.applied >= found.applied) return {};
    const std::string kept = wanted_.scratch + "/best.db";
    if (std::rename(copy.path.c_str(), kept.c_str()) != 0) return file_error("create", kept);
    best_ = Best{node, found, kept};
    return {};
  }

  Result<DatabaseContent> read_best() const {
    DatabaseView opened = TRY(DatabaseView::open(best_->path, true));
    DatabaseContent content{
        best_->meta.cluster, best_->meta.applied, best_->meta.term, best_->meta.stamp, {}};
    TRY(opened.state_rows(
        [&](std::string_view key, std::string_view value) { content.rows.emplace_back(key, value); }));
    return content;
  }

  // A node doesn't copy keys again while they are unchanged, so they may be valid long after the snapshot.
  int64_t keys_ms_of(const StateObject& state, int64_t copied_ms) const {
    for (const NodeId& node : nodes_) {
      if (!state.name.starts_with(node_path(cluster_, node) + "/")) continue;
      const LatestState latest = read_latest(*objects_, cluster_, node);
      if (latest.name == state.name) return std::max(copied_ms, latest.keys_ms);
    }
    return copied_ms;
  }

  // Fetches the latest intact snapshot of any node. For a restore to a point in time, it must not be newer
  // than the database. Empty if there is none. A target that can't be read is an error: without a snapshot,
  // all keys would be lost.
  Result<std::optional<WholeCopy>> fetch_state(const std::string& to_file) {
    if (!objects_) return std::optional<WholeCopy>();
    Result<> last_fault;
    std::vector<StateObject> all;
    for (const NodeId& node : nodes_) {
      Result<std::vector<StateObject>> listed = list_states(*objects_, cluster_, node);
      if (!listed.ok()) {
        if (wanted_.needs_all) return unread("node " + node + "'s state", listed.message());
        wanted_.say(listed.message());
        last_fault = listed.error();
        continue;
      }
      for (StateObject& one : *listed) {
        if (!wanted_.at_ms || one.index <= best_->meta.applied) all.push_back(std::move(one));
      }
    }
    std::ranges::stable_sort(all, std::greater(), &StateObject::index);
    for (const StateObject& one : all) {
      Result<> done = get_state(*objects_, one, to_file);
      if (!done.ok()) {
        const bool is_damage = done.is(ErrorKind::kCorrupt);
        if (!is_damage && wanted_.needs_all) return unread("state " + one.name, done.message());
        if (!is_damage) last_fault = done;
      } else {
        Result<SnapshotSummary> checked = check_snapshot(to_file);
        if (!checked.ok()) {
          done = checked.error();
        } else if (checked->cluster != cluster_) {
          done = Error::invalid("it belongs to a different cluster");
        } else {
          return WholeCopy{one.index, keys_ms_of(one, checked->wall_ms)};
        }
      }
      wanted_.say("skipped state backup " + one.name + ": " + done.message());
    }
    TRY(last_fault.prefixed("can't fetch any state backup: "));
    return std::optional<WholeCopy>();
  }

  Result<StateOrigin> found() {
    const std::string copy_file = wanted_.scratch + "/whole-copy.snapshot";
    const std::optional<WholeCopy> copy = TRY(fetch_state(copy_file));
    StateOrigin origin{best_->meta.applied, best_->meta.stamp.wall_ms, {}, 0, best_->node};
    if (copy && copy->index > origin.index) {
      origin.index = copy->index;
      origin.wall_ms = copy->keys_ms;
    }
    if (copy) {
      origin.keys_index = copy->index;
      origin.keys_ms = std::min(copy->keys_ms, origin.wall_ms);
    }
    const int64_t lag_ms = origin.wall_ms - origin.keys_ms;
    if (wanted_.needs_keys && lag_ms > in_ms(limits::kRestoredKeysLagMax))
      return Error::failed(
          (copy ? "the keys at " + target_.url() + " are " +
                      spell_duration(std::chrono::seconds(lag_ms / 1'000)) + " older than the users and sites"
                : "Litestream's copies at " + target_.url() + " have users and sites, but no keys") +
          ". Look for an archive or a snapshot, or restore with --allow-partial");
    TRY(write_merged_snapshot(TRY(read_best()), copy ? copy_file : "", best_->node, wanted_.file));
    return origin;
  }

  const CopyRequest& wanted_;
  Target target_;
  Objects* objects_;
  ClusterId cluster_;
  std::vector<NodeId> nodes_;
  std::optional<Best> best_;
  bool is_unread_ = false;
};

}  // namespace

Result<StateOrigin> fetch_copies(Objects* objects, const CopyRequest& request) {
  return CopyFetcher(objects, request).run();
}

}  // namespace patronus::backup
