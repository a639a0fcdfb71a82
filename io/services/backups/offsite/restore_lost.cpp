#include "io/services/backups/offsite/restore_lost.h"

#include <algorithm>
#include <chrono>
#include <cstdio>

#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/services/backups/offsite/best_copy.h"
#include "io/services/backups/offsite/database_view.h"
#include "io/services/backups/offsite/states.h"
#include "io/storage/archive/objects.h"
#include "io/storage/file.h"

namespace patronus::backup {
namespace {

struct Best {
  NodeId node;
  DatabaseMeta meta;
  std::string path;
};

struct FetchedState {
  Index index;
  int64_t keys_ms = 0;  // the cluster had its keys until at least this time
};

class Restoring {
 public:
  explicit Restoring(const RestoreLost& wanted)
      : wanted_(wanted), target_(wanted.source.target), objects_(open_objects(wanted.source.target)) {}

  Result<RestoredLost> run() {
    TRY(find_cluster());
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
  // Uses the cluster that the caller named, or the only one at the target.
  Result<> find_cluster() {
    if (wanted_.source.cluster) {
      cluster_ = *wanted_.source.cluster;
      return {};
    }
    if (!objects_)
      return Error::failed(target_.url() + " can't be listed; specify the cluster with --cluster ID");
    Listing listed = TRY(objects_->list(""));
    std::vector<std::string> there;
    for (const std::string& folder : listed.folders) {
      if (parse_cluster_id(folder)) there.push_back(folder);
    }
    if (there.empty()) return Error::failed("no cluster backups found at " + target_.url());
    if (there.size() > 1) {
      std::string names;
      for (const std::string& one : there) names += (names.empty() ? "" : ", ") + one;
      return Error::failed("multiple clusters have backups at " + target_.url() +
                           "; select one with --cluster ID: " + names);
    }
    cluster_ = *parse_cluster_id(there.front());
    return {};
  }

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
                         "; to use the other backups, run patronusctl backup restore");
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
  Result<std::optional<FetchedState>> fetch_state(const std::string& to_file) {
    if (!objects_) return std::optional<FetchedState>();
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
    std::stable_sort(all.begin(), all.end(),
                     [](const StateObject& a, const StateObject& b) { return a.index > b.index; });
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
          return FetchedState{one.index, keys_ms_of(one, checked->wall_ms)};
        }
      }
      wanted_.say("skipped state backup " + one.name + ": " + done.message());
    }
    TRY(last_fault.prefixed("can't fetch any state backup: "));
    return std::optional<FetchedState>();
  }

  Result<RestoredLost> found() {
    DatabaseContent database = TRY(read_best());
    RestoreOptions options;
    options.directory = wanted_.directory;
    options.incarnation = wanted_.incarnation;
    options.cluster = wanted_.cluster;
    options.before_writing = wanted_.before_writing;
    const std::string state_file = wanted_.scratch + "/state.snapshot";
    const std::optional<FetchedState> state = TRY(fetch_state(state_file));
    if (state) options.file = state_file;
    if (!state) wanted_.say("no state backup was found, so the keys in all namespaces are lost");
    // A snapshot also contains everything that the database has, so a newer one is used alone.
    const SnapshotSummary summary =
        TRY(state && state->index > best_->meta.applied
                ? restore_snapshot(options)
                : restore_database(std::move(database),
                                   wanted_.founder.empty() ? best_->node : wanted_.founder, options));
    const std::optional<int64_t> keys_ms =
        state ? std::optional(std::min(state->keys_ms, summary.wall_ms)) : std::nullopt;
    if (const auto warning = keys_ms ? old_keys_warning(*keys_ms, summary.wall_ms) : std::nullopt)
      wanted_.say(*warning);
    return RestoredLost{cluster_,
                        best_->node,
                        std::max(best_->meta.applied, state ? state->index : Index{}),
                        summary.wall_ms,
                        state ? std::optional(state->index) : std::nullopt,
                        keys_ms,
                        summary};
  }

  const RestoreLost& wanted_;
  Target target_;
  std::unique_ptr<Objects> objects_;
  ClusterId cluster_;
  std::vector<NodeId> nodes_;
  std::optional<Best> best_;
  bool is_unread_ = false;
};

}  // namespace

std::optional<std::string> old_keys_warning(int64_t keys_ms, int64_t rest_ms) {
  if (rest_ms - keys_ms <= in_ms(limits::kRestoredKeysLagMax)) return std::nullopt;
  return "OLD KEYS: namespace keys are " + spell_duration(std::chrono::seconds((rest_ms - keys_ms) / 1'000)) +
         " older than users and sites: they date from " + rfc3339(keys_ms) +
         ", and later changes to keys are lost. Before starting the node, check for a newer backup at "
         "another target or for a snapshot file";
}

Result<RestoredLost> restore_lost(const RestoreLost& wanted) { return Restoring(wanted).run(); }

}  // namespace patronus::backup
