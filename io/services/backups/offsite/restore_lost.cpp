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

  std::variant<RestoredLost, std::string> run() {
    if (Fault fault = find_cluster()) return std::move(*fault);
    if (Fault fault = find_nodes()) return std::move(*fault);
    for (const NodeId& node : nodes_) {
      const Fault fault = look_at(node);
      if (fault && is_unread_) return unread("node " + node, *fault);
      if (fault) wanted_.say(node + " is passed over: " + *fault);
    }
    if (!best_)
      return "nothing of cluster " + cluster_.hex() + " can be restored from " + target_.url() +
             (wanted_.at_ms ? " as of " + rfc3339(*wanted_.at_ms) : "");
    return found();
  }

 private:
  // Uses the cluster that the caller named, or the only one at the target.
  Fault find_cluster() {
    if (wanted_.source.cluster) {
      cluster_ = *wanted_.source.cluster;
      return std::nullopt;
    }
    if (!objects_) return target_.url() + " can't be listed; say which cluster: --cluster ID";
    std::variant<Listing, std::string> listed = objects_->list("");
    if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
    std::vector<std::string> there;
    for (const std::string& folder : std::get<Listing>(listed).folders) {
      if (parse_cluster_id(folder)) there.push_back(folder);
    }
    if (there.empty()) return "no cluster has a backup at " + target_.url();
    if (there.size() > 1) {
      std::string names;
      for (const std::string& one : there) names += (names.empty() ? "" : ", ") + one;
      return "several clusters have backups at " + target_.url() + "; say which: --cluster ID, of " + names;
    }
    cluster_ = *parse_cluster_id(there.front());
    return std::nullopt;
  }

  Fault find_nodes() {
    nodes_ = wanted_.nodes;
    if (!nodes_.empty()) return std::nullopt;
    if (!objects_)
      return target_.url() + " can't be listed; name the nodes whose backups are there: --node ID";
    std::variant<Listing, std::string> listed = objects_->list(cluster_.hex());
    if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
    for (const std::string& folder : std::get<Listing>(listed).folders) {
      if (is_node_id(folder)) nodes_.push_back(folder);
    }
    if (nodes_.empty()) return "cluster " + cluster_.hex() + " has no backup at " + target_.url();
    return std::nullopt;
  }

  static std::string unread(const std::string& what, const std::string& fault) {
    return "the copy of " + what + " can't be read, and may be the latest: " + fault +
           "; to use the other copies, run patronusctl backup restore";
  }

  // Restores the node's database, and keeps it if its index is the highest so far. Returns why the node's
  // copy can't be used. Sets is_unread_ if this must end the restore.
  Fault look_at(const NodeId& node) {
    Shipped shipped;
    shipped.program = wanted_.litestream;
    shipped.target = target_;
    shipped.path = node_path(cluster_, node);
    shipped.scratch = wanted_.scratch;
    shipped.progress = wanted_.say;
    const BestCopy copy = restore_best(shipped, {wanted_.at_ms, ""});
    if (!copy.unread.empty() && (wanted_.needs_all || copy.path.empty())) {
      is_unread_ = wanted_.needs_all;
      return copy.unread.front();
    }
    if (copy.path.empty() && !copy.damaged.empty()) return copy.damaged.front();
    if (copy.path.empty()) return wanted_.at_ms ? "it has no backup from so early" : "it has no backup";
    for (const std::vector<std::string>* lines : {&copy.unread, &copy.damaged}) {
      for (const std::string& line : *lines)
        wanted_.say("a part of the copy of " + node + " is passed over: " + line);
    }
    const DatabaseMeta& found = copy.meta;
    if (found.cluster != cluster_) return "its database is of cluster " + found.cluster.hex();
    wanted_.say(node + " has entry " + std::to_string(found.applied.value) + ", of " +
                rfc3339(found.stamp.wall_ms));
    if (best_ && best_->meta.applied >= found.applied) return std::nullopt;
    const std::string kept = wanted_.scratch + "/best.db";
    if (std::rename(copy.path.c_str(), kept.c_str()) != 0) return error_text("create", kept);
    best_ = Best{node, found, kept};
    return std::nullopt;
  }

  std::variant<DatabaseContent, std::string> read_best() const {
    std::variant<DatabaseView, std::string> opened = DatabaseView::open(best_->path, true);
    if (auto* failed = std::get_if<std::string>(&opened)) return std::move(*failed);
    DatabaseContent content{
        best_->meta.cluster, best_->meta.applied, best_->meta.term, best_->meta.stamp, {}};
    Fault fault = std::get<DatabaseView>(opened).state_rows(
        [&](std::string_view key, std::string_view value) { content.rows.emplace_back(key, value); });
    if (fault) return std::move(*fault);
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
  std::variant<std::optional<FetchedState>, std::string> fetch_state(const std::string& to_file) {
    if (!objects_) return std::optional<FetchedState>();
    Fault last_fault;
    std::vector<StateObject> all;
    for (const NodeId& node : nodes_) {
      std::variant<std::vector<StateObject>, std::string> listed = list_states(*objects_, cluster_, node);
      if (auto* failed = std::get_if<std::string>(&listed)) {
        if (wanted_.needs_all) return unread("node " + node + "'s state", *failed);
        wanted_.say(*failed);
        last_fault = std::move(*failed);
        continue;
      }
      for (StateObject& one : std::get<std::vector<StateObject>>(listed)) {
        if (!wanted_.at_ms || one.index <= best_->meta.applied) all.push_back(std::move(one));
      }
    }
    std::stable_sort(all.begin(), all.end(),
                     [](const StateObject& a, const StateObject& b) { return a.index > b.index; });
    for (const StateObject& one : all) {
      Fault fault;
      if (const std::optional<StateFetchError> missed = get_state(*objects_, one, to_file)) {
        fault = missed->text;
        if (!missed->is_damage && wanted_.needs_all) return unread("the state " + one.name, *fault);
        if (!missed->is_damage) last_fault = fault;
      } else {
        std::variant<SnapshotSummary, std::string> checked = check_snapshot(to_file);
        if (auto* failed = std::get_if<std::string>(&checked)) {
          fault = std::move(*failed);
        } else if (std::get<SnapshotSummary>(checked).cluster != cluster_) {
          fault = "it is of another cluster";
        } else {
          return FetchedState{one.index, keys_ms_of(one, std::get<SnapshotSummary>(checked).wall_ms)};
        }
      }
      wanted_.say("the copy of the state " + one.name + " is passed over: " + *fault);
    }
    if (last_fault) return "no copy of the state can be fetched: " + *last_fault;
    return std::optional<FetchedState>();
  }

  std::variant<RestoredLost, std::string> found() {
    std::variant<DatabaseContent, std::string> database = read_best();
    if (auto* failed = std::get_if<std::string>(&database)) return std::move(*failed);
    RestoreOptions options;
    options.directory = wanted_.directory;
    options.incarnation = wanted_.incarnation;
    options.cluster = wanted_.cluster;
    options.before_writing = wanted_.before_writing;
    const std::string state_file = wanted_.scratch + "/state.snapshot";
    std::variant<std::optional<FetchedState>, std::string> fetched = fetch_state(state_file);
    if (auto* failed = std::get_if<std::string>(&fetched)) return std::move(*failed);
    const auto& state = std::get<std::optional<FetchedState>>(fetched);
    if (state) options.file = state_file;
    if (!state) wanted_.say("there is no copy of the state, so all keys of namespaces are lost");
    // A snapshot also contains everything that the database has, so a newer one is used alone.
    std::variant<SnapshotSummary, std::string> restored =
        state && state->index > best_->meta.applied
            ? restore_snapshot(options)
            : restore_database(std::move(std::get<DatabaseContent>(database)),
                               wanted_.founder.empty() ? best_->node : wanted_.founder, options);
    if (auto* failed = std::get_if<std::string>(&restored)) return std::move(*failed);
    const auto& summary = std::get<SnapshotSummary>(restored);
    const std::optional<int64_t> keys_ms =
        state ? std::optional(std::min(state->keys_ms, summary.wall_ms)) : std::nullopt;
    if (const Fault warning = keys_ms ? old_keys_warning(*keys_ms, summary.wall_ms) : std::nullopt)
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
  return "OLD KEYS: the keys of namespaces are " +
         spell_duration(std::chrono::seconds((rest_ms - keys_ms) / 1'000)) +
         " older than users and sites: they are as of " + rfc3339(keys_ms) +
         ", and later changes to keys are lost. Before you start the node, look for a newer copy at another "
         "target, or for a snapshot file";
}

std::variant<RestoredLost, std::string> restore_lost(const RestoreLost& wanted) {
  return Restoring(wanted).run();
}

}  // namespace patronus::backup
