// patronusctl snapshot: creates, lists, inspects and restores snapshots.
#include "io/programs/patronusctl/client/commands.h"

#include <fcntl.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "io/base/json/writer.h"
#include "io/base/time_text.h"
#include "io/contract/backups/snapshots.h"
#include "io/contract/cluster/nodes.h"
#include "io/programs/patronusctl/backups/restore_command.h"
#include "io/programs/patronusctl/backups/restore_pipeline.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/storage/directory/restore.h"
#include "io/storage/file.h"

namespace patronus::ctl {
namespace {

constexpr std::string_view kStandardStream = "-";

struct SnapshotGiven {
  std::string file;
  std::string name;  // of the file, as the user gave it
  std::string directory;
  RestoreRequest request;
  bool into_cluster = false;
  bool other_cluster = false;
  bool dry_run = false;
  SelectionGiven selection;
};

void print_summary(Printer printer, const SnapshotSummary& summary, const std::string& file,
                   const std::string& restore_json = "") {
  if (printer.is_json()) {
    std::string text;
    json::Writer out(text);
    out.begin_object().field("file", file).field("cluster_id", summary.cluster.hex());
    out.field("revision", summary.snapshot.index.value).field("term", summary.term.value);
    out.field("bytes", summary.snapshot.bytes).field("hash", to_hex(summary.snapshot.hash));
    out.field("keys", uint64_t{summary.keys}).field("users", uint64_t{summary.users});
    out.field("sessions", uint64_t{summary.sessions});
    if (!restore_json.empty()) out.key("restore").raw(restore_json);
    out.finish();
    print_line(text);
    return;
  }
  print_rows({{"file", file},
              {"cluster", summary.cluster.hex()},
              {"revision", std::to_string(summary.snapshot.index.value)},
              {"keys", std::to_string(summary.keys)},
              {"users", std::to_string(summary.users)},
              {"sessions", std::to_string(summary.sessions)},
              {"bytes", std::to_string(summary.snapshot.bytes)},
              {"hash", to_hex(summary.snapshot.hash)}});
}

// Downloads all parts of a snapshot from the node that has it.
void fetch(Cluster& cluster, const std::string& node, const std::string& address, const std::string& id,
           uint64_t bytes, File& file) {
  ProgressTimer progress;
  for (uint64_t at = 0; at < bytes;) {
    const HttpReply part = successful(cluster.ask_about(
        node, address, to(contract::kReadSnapshot, id).query("offset", std::to_string(at))));
    if (part.body.empty() || part.body.size() > bytes - at)
      throw Stop{kError, "the node returned an invalid snapshot chunk"};
    or_stop(file.write_at(at, part.body));
    at += part.body.size();
    if (progress.is_due()) print_warning("downloaded " + shown(at) + " of " + shown(bytes) + " bytes");
  }
  or_stop(file.sync_data());
}

// By way of a file, so that nothing is written unless the snapshot is whole and sound.
int save_to_output(Cluster& cluster) {
  if (::isatty(STDOUT_FILENO) == 1)
    throw Stop{kUsage, "cannot write a binary snapshot to a terminal; redirect the output or specify a file"};
  const Scratch scratch;
  const std::string path = scratch.path() + "/snapshot";
  download_snapshot(cluster, path);
  std::cout << std::ifstream(path, std::ios::binary).rdbuf();
  return kOk;
}

int save(Cluster& cluster, const SnapshotGiven& given) {
  if (given.file == kStandardStream) return save_to_output(cluster);
  if (is_there(given.file)) throw Stop{kUsage, given.file + " already exists; specify another file"};
  const std::string unfinished = given.file + ".part";
  try {
    const SnapshotSummary saved = download_snapshot(cluster, unfinished);
    if (std::rename(unfinished.c_str(), given.file.c_str()) != 0)
      throw Stop{kError, file_error("create", given.file).message};
    print_summary(cluster.printer(), saved, given.file);
  } catch (const Stop&) {
    ::unlink(unfinished.c_str());
    throw;
  }
  return kOk;
}

// Calls `act`, with a copy of the standard input if that is the file.
int with_file(SnapshotGiven given, const std::function<int(const SnapshotGiven&)>& act) {
  given.name = given.file;
  if (given.file != kStandardStream) return act(given);
  const Scratch scratch;
  given.file = scratch.path() + "/standard-input";
  std::ofstream copy(given.file, std::ios::binary);
  if ((copy << std::cin.rdbuf()).flush()) return act(given);
  throw Stop{kError, "standard input is empty or could not be copied to " + scratch.path()};
}

int list_snapshots(Cluster& cluster) {
  const auto reply = call(cluster, to(contract::kListSnapshots));
  return cluster.printer().result(reply.body, [&] {
    Table rows;
    for (const contract::KeptSnapshot& one : reply->items)
      rows.push_back({one.id, shown(one.revision), shown(one.bytes), rfc3339(one.made_ms)});
    print_line("snapshots on node " + std::string(reply.header("x-patronus-node")));
    print_table({"SNAPSHOT", "REVISION", "BYTES", "CREATED"}, rows);
  });
}

int show_snapshot(const SnapshotGiven& given, Printer printer) {
  return with_file(given, [&](const SnapshotGiven& read) {
    print_summary(printer, or_stop(check_snapshot(read.file)), read.name);
    return kOk;
  });
}

int restore(Printer printer, const SnapshotGiven& given) {
  require_empty(given.directory);
  RestorePipeline pipeline(given.file, given.request);
  RestoreReport report = pipeline.install(pipeline.plan(Scratch().path()), {.directory = given.directory});
  print_summary(printer, report.summary, given.name, contract::to_json(report));
  printer.for_people([&] {
    report.print_credentials();
    report.print_next_step(given.directory);
  });
  return kOk;
}

int restore_anywhere(const Connection& connection, const SnapshotGiven& given) {
  if (!given.into_cluster) {
    if (given.directory.empty())
      throw Stop{kUsage, "specify where to restore: --into-cluster or --data-dir DIRECTORY"};
    return with_file(given, [&](const SnapshotGiven& read) { return restore(connection.printer, read); });
  }
  Cluster cluster(connection);
  or_stop(cluster.usable(), "", kUsage);
  return with_file(given, [&](const SnapshotGiven& read) {
    return restore_into_cluster(cluster, {read.file, read.request.keeps_sessions, read.other_cluster,
                                          read.dry_run, connection.yes, read.selection});
  });
}

}  // namespace

SnapshotSummary download_snapshot(Cluster& cluster, const std::string& path, const StateLook& look) {
  auto request = to(contract::kMakeSnapshot).repeatable();
  request.patience = kSnapshotAnswer;
  const auto made = call(cluster, request);
  const std::string node(made.header("x-patronus-node"));
  const std::string address = call(cluster, to(contract::kGetNode, node)).result.address;
  File file = or_stop(File::open(path, O_RDWR | O_CREAT | O_TRUNC));
  fetch(cluster, node, address, made->id, made->bytes, file);
  return or_stop(check_snapshot(path, look));
}

void add_snapshot_commands(const Verb& top) {
  auto& given = top.keep<SnapshotGiven>();
  const Verb snapshot =
      top.group("snapshot", "Save the full cluster state to a file, or restore it from one.");
  snapshot.add("save",
               "Save a snapshot of all acknowledged writes to a file and check that it can be restored.",
               {save, given}, {{"FILE", given.file, "output file; - for standard output"}});
  snapshot.add("list", "List the snapshots stored on the responding node.", list_snapshots);
  snapshot.add("status", "Check a snapshot file and summarise its contents.", {show_snapshot, given},
               {{"FILE", given.file, "snapshot file; - for standard input"}});
  const Verb restore_verb = snapshot.add(
      "restore",
      "Restore a snapshot. With --into-cluster, atomically replace the keys of the running cluster or of "
      "selected namespaces. With --data-dir, an empty data directory becomes the first node of a new "
      "cluster.",
      {restore_anywhere, given},
      {{"FILE", given.file, "snapshot file; - for standard input"},
       {"--into-cluster", given.into_cluster, "restore into the running cluster"},
       Option("--data-dir", given.directory, "the node's PATRONUS_DATA_DIR, which must be empty")
           .excludes("--into-cluster"),
       Option("--other-cluster", given.other_cluster, "accept a snapshot from a different cluster")
           .needs("--into-cluster"),
       Option("--dry-run", given.dry_run, "show what would be done without making changes")
           .needs("--into-cluster"),
       {"--keep-sessions", given.request.keeps_sessions,
        "keep users logged in; with --data-dir, this also restores sessions that ended after the snapshot"}});
  for (const char* name : {"--cluster-secret-file", "--target", "--keep-credentials", "--copy"})
    restore_verb.with({given.request.option(name).needs("--data-dir")});
  add_selection_options(restore_verb, given.selection);
}

}  // namespace patronus::ctl
