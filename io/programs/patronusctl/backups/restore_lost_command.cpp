// patronusctl backup restore: passes a backup through the pipeline, into a data directory, a snapshot file or
// the running cluster.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <filesystem>
#include <memory>

#include "io/base/json/writer.h"
#include "io/base/random_word.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/backups/archive_commands.h"
#include "io/programs/patronusctl/backups/backup_local.h"
#include "io/programs/patronusctl/backups/restore_pipeline.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/services/backups/offsite/claim.h"
#include "io/services/backups/offsite/find_member.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/directory/rebuild.h"

namespace patronus::ctl {
namespace {

struct RestoreLostGiven : LocalBackup {
  RestoreRequest request;
  std::string snapshot;
  bool into_cluster = false;
  RestoreIntoCluster restore;
  std::string founder;
  // The others are for a node's own restore; patronusd sets them.
  bool once = false;
  std::vector<std::string> peers;
  std::string peer_certificate;
  std::string peer_key;
  std::string peer_authority;
};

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
int join_instead(const std::string& directory, const ClusterId& cluster, const std::string& reason,
                 const std::string& remedy) {
  or_stop(drop_interrupted_restore(directory));
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  or_stop(write_rebuild_note(directory, RebuildNote{cluster}));
  print_warning(reason + "; this node will start empty and join that cluster. " + remedy +
                " and this data directory, then restart this node");
  return kOk;
}

int print_restored(RestoreReport report, const std::string& directory, Printer printer) {
  report.print(printer);
  printer.for_people([&] { report.print_next_step(directory); });
  return kOk;
}

// For PATRONUS_RESTORE. If the restore was done before, or a cluster still runs, the node joins that cluster
// instead of bootstrapping a second one. If this node was interrupted, it creates the same cluster as then.
int restore_once(const RestoreLostGiven& given, RestoreRequest request, Printer printer) {
  const std::string& directory = given.data_directory;
  const backup::Source source = or_stop(backup::parse_source(request.from));
  const std::unique_ptr<backup::Objects> objects =
      backup::open_objects(source.target, {.outlasts_outages = true});
  if (!objects || !source.cluster)
    throw Stop{kError,
               "automatic restore requires a file, S3 or Azure target, or GCS with an HMAC key, in the "
               "form <target>/<cluster id>; otherwise use patronusctl backup restore"};
  const std::string path = backup::claim_path(*source.cluster, request.at);
  const std::optional<backup::Claim> claim = or_stop(backup::read_claim(*objects, path));
  const backup::MemberSearch others = read_others(given);
  const backup::FoundMembers found = backup::find_members(others);
  const bool was_interrupted = claim && was_restoring(directory, claim->cluster);
  if (claim && !was_interrupted &&
      (found.members.empty() ||
       std::ranges::contains(found.members, claim->cluster, &backup::FoundMember::cluster)))
    return join_instead(
        directory, claim->cluster,
        "this backup was already restored by node " + claim->node + " as cluster " + claim->cluster.hex(),
        "If that cluster is lost too, set PATRONUS_RESTORE=latest to restore its last state, delete " +
            backup::claim_path(*source.cluster, "latest") + " at the target");
  if (!found.members.empty()) {
    // The claimed cluster was never bootstrapped. With the claim, a later restore would wait for it.
    if (was_interrupted) or_stop(objects->remove(path));
    return join_instead(directory, found.members.front().cluster, not_lost(found.members.front()),
                        "To restore anyway, stop all of its nodes, delete their data");
  }
  if (!found.doubt.empty()) throw Stop{kError, unclear(found.doubt)};

  request.issues_tokens = false;
  RestorePipeline pipeline(kit_for(request), request);
  // With the claim of another time, the operator is trying a better one. Without, the setting may be left
  // over from the restore that created the successor.
  if (pipeline.has_successor() && !or_stop(backup::has_claims(*objects, *source.cluster)))
    throw Stop{kConflict,
               "nothing was restored: a later cluster continues this one, and its writes would be lost. Set "
               "PATRONUS_RESTORE=latest, or use patronusctl backup restore"};
  // The restore may be interrupted and repeated; what is left of it must not add up.
  const Scratch scratch = Scratch::beside(directory, "restore");
  const ClusterId cluster = was_interrupted ? claim->cluster : ClusterId{{random_word(), random_word()}};
  // Not earlier: what is interrupted before that, which takes longest, is done again at the next start.
  const auto claim_restore = [&]() -> Result<> {
    // After a power failure, nodes with intact disks may have started meanwhile.
    const backup::FoundMembers again = backup::find_members(others);
    if (!again.members.empty())
      return Error::failed(not_lost(again.members.front()) +
                           "; this node will join the cluster when it next starts");
    if (!again.doubt.empty()) return Error::temporary(unclear(again.doubt));
    return backup::write_claim(*objects, path, {cluster, given.founder});
  };
  return print_restored(
      pipeline.install(pipeline.plan(scratch.path()),
                       {.directory = directory, .cluster = cluster, .before_writing = claim_restore}),
      directory, printer);
}

int restore_to_file(const std::string& file, const RestoreRequest& request, Printer printer) {
  const FetchedState state = RestorePipeline(kit_for(request), request).fetch(file, Scratch().path());
  const std::string at = rfc3339(state.origin.wall_ms);
  std::string text;
  json::Writer out(text);
  out.begin_object().field("file", file).field("cluster_id", state.cluster.hex());
  out.field("revision", state.origin.index.value).field("at", at).finish();
  printer.result(text, "wrote " + file + " with the state of cluster " + state.cluster.hex() +
                           " at revision " + std::to_string(state.origin.index.value) + ", dated " + at +
                           "; the file is not encrypted, so store it securely");
  return kOk;
}

int restore_backup(const Connection& connection, const RestoreLostGiven& given) {
  RestoreRequest request = given.request;
  request.litestream = given.litestream;
  for (const std::string& node : request.nodes) {
    if (!is_node_id(node)) throw Stop{kUsage, "--node " + node + " is not a valid node ID"};
  }
  if (given.into_cluster) {
    (void)request.point();
    Cluster cluster(connection);
    or_stop(cluster.usable(), "", kUsage);
    RestoreIntoCluster restore = given.restore;
    restore.yes = connection.yes;
    return restore_archive_into_cluster(cluster, request, std::move(restore));
  }
  if (request.from.empty())
    throw Stop{
        kUsage,
        "--from is required unless you use --into-cluster to restore from the running cluster's archive"};
  if (!given.snapshot.empty()) return restore_to_file(given.snapshot, request, connection.printer);
  if (given.once) return restore_once(given, request, connection.printer);
  require_empty(given.data_directory);
  RestorePipeline pipeline(kit_for(request), request);
  const Scratch scratch;
  return print_restored(pipeline.install(pipeline.plan(scratch.path()), {.directory = given.data_directory}),
                        given.data_directory, connection.printer);
}

}  // namespace

void add_restore_lost_command(const Verb& backup) {
  auto& given = backup.keep<RestoreLostGiven>();
  RestoreRequest& request = given.request;
  const Verb verb = backup.add(
      "restore",
      "Restore the archive to a point in time or a revision. With --into-cluster, replace the keys of the "
      "running cluster or of selected namespaces. Otherwise, recover from the loss of all nodes: an empty "
      "data directory becomes the first node of a new cluster, and later revocations stay in effect.",
      {restore_backup, given},
      {{"--from", request.from, "a recovery kit file, a backup target, or <target>/<cluster id>"},
       request.option("--cluster").needs("--from"),
       request.option("--cluster-secret-file").needs("--from"),
       request.option("--target"),
       request.option("--at"),
       request.option("--revision"),
       {"--into-cluster", given.into_cluster,
        "restore into the running cluster; uses the cluster's own archive unless --from is given"},
       Option("--dry-run", given.restore.dry_run, "show what would be done without making changes")
           .needs("--into-cluster"),
       Option("--keep-sessions", given.restore.keep_sessions, "keep users logged in").needs("--into-cluster"),
       Option("--other-cluster", given.restore.other_cluster, "accept an archive from a different cluster")
           .needs("--into-cluster"),
       Option("--snapshot", given.snapshot, "only write the state to this snapshot file")
           .excludes("--into-cluster"),
       request.option("--keep-credentials").excludes("--into-cluster --snapshot"),
       request.option("--copy").excludes("--into-cluster --snapshot"),
       request.option("--allow-partial").needs("--from"),
       Option("--node", request.nodes,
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
