// patronusctl backup restore: restores a lost cluster from its archive or its off-site copies. It also writes
// a state of the archive to a file, or restores it into the running cluster.
#include "core/base/result.h"
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <filesystem>
#include <memory>

#include "io/base/json/writer.h"
#include "io/base/random_word.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/backups/archive_commands.h"
#include "io/programs/patronusctl/backups/backup_local.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/services/backups/offsite/claim.h"
#include "io/services/backups/offsite/find_member.h"
#include "io/services/backups/offsite/restore_lost.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/directory/rebuild.h"

namespace patronus::ctl {
namespace {

struct RestoreLostGiven : LocalBackup {
  SourceGiven source;
  std::string at = "latest";
  std::optional<uint64_t> revision;
  std::string snapshot;
  bool into_cluster = false;
  std::string target;
  RestoreIntoCluster restore;
  std::vector<std::string> nodes;
  std::string founder;
  // The others are for a node's own restore; patronusd sets them.
  bool once = false;
  std::vector<std::string> peers;
  std::string peer_certificate;
  std::string peer_key;
  std::string peer_authority;
};

void print_restored(Format format, const backup::RestoredLost& restored, const ClusterId& cluster,
                    const std::string& directory) {
  const SnapshotSummary& summary = restored.summary;
  if (format == Format::kJson) {
    std::string text;
    json::Writer out(text);
    out.begin_object().field("lost_cluster_id", restored.lost.hex()).field("cluster_id", cluster.hex());
    out.field("node", restored.node).field("revision", restored.index.value);
    out.field("at", rfc3339(restored.wall_ms)).key("state_revision");
    if (restored.state)
      out.value(restored.state->value);
    else
      out.null();
    out.key("keys_at");
    if (restored.keys_ms)
      out.value(rfc3339(*restored.keys_ms));
    else
      out.null();
    out.field("users", uint64_t{summary.users}).field("sites", uint64_t{summary.sites});
    out.field("policies", uint64_t{summary.policies}).field("keys", uint64_t{summary.keys}).finish();
    print_line(text);
    return;
  }
  print_rows({{"cluster", restored.lost.hex() + " (lost)"},
              {restored.node.empty() ? "archive" : "database",
               (restored.node.empty() ? "" : "from node " + restored.node + ", ") + "revision " +
                   std::to_string(restored.index.value) + ", dated " + rfc3339(restored.wall_ms)},
              {"keys", restored.state ? std::to_string(summary.keys) + ", as of revision " +
                                            std::to_string(restored.state->value) + ", dated " +
                                            rfc3339(restored.keys_ms.value_or(0))
                                      : "none: no state backup found"},
              {"users", std::to_string(summary.users)},
              {"sites", std::to_string(summary.sites)},
              {"policies", std::to_string(summary.policies)}});
  print_line("start patronusd with PATRONUS_DATA_DIR=" + directory + " as the first node of new cluster " +
             cluster.hex() + ", then start the other nodes with empty data directories so that they join");
  print_line("all users must log in again; accounts and passwords are preserved");
}

// The nodes to ask whether their cluster still runs.
backup::MemberSearch read_others(const RestoreLostGiven& given) {
  backup::MemberSearch others;
  others.self = given.founder;
  others.addresses = given.peers;
  if (given.peer_certificate.empty()) return others;
  const tls::Credentials credentials = or_stop(tls::read_credentials({{"--peer-cert", given.peer_certificate},
                                                                      {"--peer-key", given.peer_key},
                                                                      {"--peer-ca", given.peer_authority},
                                                                      given.founder}));
  others.tls = or_stop(tls::Context::make(tls::Role::kPeer, credentials));
  return others;
}

std::string not_lost(const backup::FoundMember& member) {
  return "nothing was restored because cluster " + member.cluster.hex() + " is still running: node " +
         member.node + " at " + member.address + " is a member";
}

std::string unclear(const std::string& doubt) {
  return doubt +
         ", so its cluster may still be running; nothing was restored. If the cluster is lost, stop that "
         "node, remove it from PATRONUS_PEERS, or use patronusctl backup restore";
}

// Makes the node begin empty and join that cluster, and no other.
Result<> wait_for_cluster(const std::string& directory, const ClusterId& cluster) {
  TRY(drop_interrupted_restore(directory));
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  return write_rebuild_note(directory, RebuildNote{cluster});
}

// If nodes of several clusters run, the one that was restored is the right one.
const backup::FoundMember* living(const std::vector<backup::FoundMember>& members,
                                  const std::optional<backup::Claim>& claim) {
  const auto restored = std::find_if(members.begin(), members.end(), [&](const backup::FoundMember& member) {
    return claim && member.cluster == claim->cluster;
  });
  if (restored != members.end()) return &*restored;
  return members.empty() ? nullptr : &members.front();
}

// For a restore at a node's start. Returns false if this node must restore. If the restore was
// done before, or a cluster still runs, the node joins that cluster instead of bootstrapping a second one. If
// this node was interrupted before the end, it makes the same cluster as then: `cluster` is set to that.
bool join_instead(const RestoreLostGiven& given, const ClusterId& lost, backup::Objects& objects,
                  const backup::MemberSearch& others, const std::string& scratch, ClusterId& cluster) {
  const std::optional<backup::Claim> claim = or_stop(backup::read_claim(objects, lost, given.at, scratch));
  const backup::FoundMembers found = backup::find_members(others);
  const backup::FoundMember* member = living(found.members, claim);
  const bool was_interrupted = claim && was_restoring(given.data_directory, claim->cluster);
  if (claim && !was_interrupted && (member == nullptr || member->cluster == claim->cluster)) {
    or_stop(wait_for_cluster(given.data_directory, claim->cluster));
    print_warning(
        "this backup was already restored by node " + claim->node + " as cluster " + claim->cluster.hex() +
        "; this node will start empty and join that cluster. If that cluster is lost too, delete " +
        backup::claim_path(lost, given.at) + " at the target and this data directory, then restart the node");
    return true;
  }
  if (was_interrupted) cluster = claim->cluster;
  if (member == nullptr && found.doubt.empty()) return false;
  if (member == nullptr) throw Stop{kError, unclear(found.doubt)};
  // The claimed cluster was never bootstrapped. With the claim, a later restore would wait for it.
  if (was_interrupted) or_stop(backup::remove_claim(objects, lost, given.at));
  or_stop(wait_for_cluster(given.data_directory, member->cluster));
  print_warning(not_lost(*member) +
                "; this node will start empty and join that cluster. To restore anyway, stop all of its "
                "nodes, delete this data directory and restart this node");
  return true;
}

Result<backup::RestoredLost> restore_from_archive(ArchiveSource& source, const archive::Point& point,
                                                  const backup::RestoreLost& wanted) {
  // Not only after a replay, which may take long.
  if (const std::string name = data_in(wanted.directory);
      !name.empty() && !has_restore_note(wanted.directory))
    return Error::invalid(wanted.directory + " is not empty (" + name +
                          "); restore into an empty data directory");
  const std::string file = wanted.scratch + "/state.snapshot";
  const ReplayedState replayed = source.replay_to(file, point);
  source.warn_of_later_changes(replayed);
  SnapshotSummary restored = TRY(restore_snapshot(
      {file, wanted.directory, false, wanted.incarnation, wanted.cluster, wanted.before_writing}));
  const Index index = replayed.snapshot.index;
  return backup::RestoredLost{source.cluster(), "",      index, replayed.wall_ms, index,
                              replayed.wall_ms, restored};
}

int restore_to_file(const RestoreLostGiven& given, Format format) {
  ArchiveSource source(read_source(given.source), {given.source.secret_file});
  const ReplayedState replayed = source.replay_to(given.snapshot, read_point(given.at, given.revision));
  source.warn_of_later_changes(replayed);
  const std::string at = rfc3339(replayed.wall_ms);
  if (format != Format::kJson) {
    print_line("wrote " + given.snapshot + " with the state at revision " +
               std::to_string(replayed.snapshot.index.value) + ", dated " + at +
               "; the file is not encrypted, so store it securely");
    return kOk;
  }
  std::string text;
  json::Writer out(text);
  out.begin_object().field("file", given.snapshot).field("cluster_id", source.cluster().hex());
  out.field("revision", replayed.snapshot.index.value).field("at", at).finish();
  print_line(text);
  return kOk;
}

int restore_lost(const RestoreLostGiven& given, Format format) {
  backup::RestoreLost wanted;
  wanted.source = read_source(given.source);
  const archive::Point point = read_point(given.at, given.revision);
  wanted.at_ms = point.at_ms;
  for (const std::string& node : given.nodes) {
    if (!is_node_id(node)) throw Stop{kUsage, "--node " + node + " is not a valid node ID"};
  }
  if (!given.founder.empty() && !is_node_id(given.founder))
    throw Stop{kUsage, "--node-id " + given.founder + " is not a valid node ID"};
  // A node's own restore may be interrupted and repeated; what is left of it must not add up.
  const Scratch scratch = given.once ? Scratch::beside(given.data_directory, "restore") : Scratch();
  wanted.nodes = given.nodes;
  wanted.directory = given.data_directory;
  wanted.founder = given.founder;
  wanted.scratch = scratch.path();
  wanted.litestream = given.litestream;
  // A node repeats its restore at the next start. Nobody would notice that it used an older copy.
  wanted.needs_all = given.once;
  wanted.incarnation = Incarnation{random_word()};
  wanted.cluster = ClusterId{{random_word(), random_word()}};
  wanted.say = [](const std::string& line) { print_warning(line); };
  const std::unique_ptr<backup::Objects> objects = backup::open_objects(wanted.source.target);
  bool has_claimed = false;
  backup::MemberSearch others;
  if (given.once) {
    if (!objects || !wanted.source.cluster)
      throw Stop{kError,
                 "automatic restore requires a file, S3 or Azure target, or GCS with an HMAC key, in the "
                 "form <target>/<cluster id>; otherwise use patronusctl backup restore"};
    others = read_others(given);
    if (join_instead(given, *wanted.source.cluster, *objects, others, scratch.path(), wanted.cluster))
      return kOk;
    // Not earlier: what is interrupted before that, which takes longest, is done again at the next start.
    wanted.before_writing = [&]() -> Result<> {
      // After a power failure, nodes with intact disks may have started meanwhile.
      const backup::FoundMembers found = backup::find_members(others);
      if (!found.members.empty())
        return Error::failed(not_lost(found.members.front()) +
                             "; this node will join the cluster when it next starts");
      if (!found.doubt.empty()) return Error::temporary(unclear(found.doubt));
      has_claimed = true;
      return backup::write_claim(*objects, *wanted.source.cluster, given.at, {wanted.cluster, given.founder},
                                 scratch.path());
    };
  }
  std::optional<ArchiveSource> archive;
  if (point.revision || (objects && given.nodes.empty()))
    archive.emplace(wanted.source, SourceAccess{given.source.secret_file});
  const Result<backup::RestoredLost> restored = archive && archive->is_best_for(point)
                                                    ? restore_from_archive(*archive, point, wanted)
                                                    : backup::restore_lost(wanted);
  if (!restored.ok()) {
    if (has_claimed) (void)backup::remove_claim(*objects, *wanted.source.cluster, given.at);
    throw Stop{kError, restored.message()};
  }
  or_stop(give_with_parent(given.data_directory));
  print_restored(format, *restored, wanted.cluster, given.data_directory);
  return kOk;
}

int restore_backup(const Connection& connection, const RestoreLostGiven& given) {
  if (!given.into_cluster) {
    if (given.source.from.empty())
      throw Stop{
          kUsage,
          "--from is required unless you use --into-cluster to restore from the running cluster's archive"};
    return given.snapshot.empty() ? restore_lost(given, connection.format)
                                  : restore_to_file(given, connection.format);
  }
  const archive::Point point = read_point(given.at, given.revision);
  Cluster cluster(connection);
  or_stop(cluster.usable(), "", kUsage);
  RestoreIntoCluster restore = given.restore;
  restore.yes = connection.yes;
  return restore_archive_into_cluster(cluster, given.source, given.target, point, std::move(restore));
}

}  // namespace

void add_restore_lost_command(const Verb& backup) {
  auto& given = backup.keep<RestoreLostGiven>();
  const Verb verb = backup.add(
      "restore",
      "Restore the archive to a point in time or a revision. With --into-cluster, replace the keys of the "
      "running cluster or of selected namespaces. Otherwise, recover from the loss of all nodes: an empty "
      "data directory becomes the first node of a new cluster. This requires Litestream if the target has no "
      "archive.",
      {restore_backup, given},
      {{"--from", given.source.from, "the backup target to restore from, or <target>/<cluster id>"},
       cluster_option(given.source).needs("--from"),
       secret_file_option(given.source).needs("--from"),
       Option("--at", given.at, "restore to this time: RFC 3339, such as 2026-03-01T12:00:00Z, or latest")
           .with_default(),
       Option("--revision", given.revision, "restore to this revision, as listed by backup log")
           .excludes("--at"),
       {"--into-cluster", given.into_cluster,
        "restore into the running cluster; uses the cluster's own archive unless --from is given"},
       Option("--target", given.target,
              "name of the target to restore from; default: the working target with the longest history")
           .needs("--into-cluster")
           .excludes("--from"),
       Option("--dry-run", given.restore.dry_run, "show what would be done without making changes")
           .needs("--into-cluster"),
       Option("--keep-sessions", given.restore.keep_sessions, "keep users logged in").needs("--into-cluster"),
       Option("--other-cluster", given.restore.other_cluster, "accept an archive from a different cluster")
           .needs("--into-cluster"),
       Option("--snapshot", given.snapshot, "only write the state to this snapshot file")
           .excludes("--into-cluster"),
       Option("--node", given.nodes,
              "use this node's database backup instead of the archive; may be repeated. Required for GCS "
              "without an HMAC key")
           .repeated(),
       data_directory_option(given),
       Option("--node-id", given.founder,
              "ID of the node that will use the data directory [PATRONUS_NODE_ID]")
           .env("PATRONUS_NODE_ID"),
       litestream_option(given),
       // patronusd uses this flag for PATRONUS_RESTORE.
       Option("--once", given.once, "if this backup was already restored, join the resulting cluster instead")
           .under(""),
       Option("--peer", given.peers,
              "with --once: skip the restore if the node at this address belongs to a cluster")
           .repeated()
           .under(""),
       Option("--peer-cert", given.peer_certificate, "same as PATRONUS_PEER_CERT").under(""),
       Option("--peer-key", given.peer_key, "same as PATRONUS_PEER_KEY").under(""),
       Option("--peer-ca", given.peer_authority, "same as PATRONUS_PEER_CA").under("")});
  add_selection_options(verb, given.restore.selection);
}

}  // namespace patronus::ctl
