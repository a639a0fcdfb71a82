// patronusctl snapshot: creates, lists, inspects and restores snapshots.
#include "io/programs/patronusctl/client/commands.h"

#include <fcntl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>

#include "io/base/json/writer.h"
#include "io/base/random_word.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/backups/restore_command.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/storage/file.h"
#include "io/storage/restore.h"

namespace patronus::ctl {
namespace {

constexpr std::string_view kStandardStream = "-";

struct SnapshotGiven {
  std::string file;
  std::string name;  // of the file, as the user gave it
  std::string directory;
  bool keep_sessions = false;
  bool into_cluster = false;
  bool other_cluster = false;
  bool dry_run = false;
};

void print_summary(Format format, const SnapshotSummary& summary, const std::string& file) {
  if (format == Format::kJson) {
    std::string text;
    json::Writer out(text);
    out.begin_object().field("file", file).field("cluster_id", summary.cluster.hex());
    out.field("revision", summary.snapshot.index.value).field("term", summary.term.value);
    out.field("bytes", summary.snapshot.bytes).field("hash", to_hex(summary.snapshot.hash));
    out.field("keys", uint64_t{summary.keys}).field("users", uint64_t{summary.users});
    out.field("sessions", uint64_t{summary.sessions}).finish();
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

// Prints a line every two seconds during a long download.
class Progress {
 public:
  void operator()(uint64_t got, uint64_t all) {
    const auto now = std::chrono::steady_clock::now();
    if (now - told_ < std::chrono::seconds(2)) return;
    told_ = now;
    print_warning("fetched " + std::to_string(got) + " of " + std::to_string(all) + " bytes");
  }

 private:
  std::chrono::steady_clock::time_point told_ = std::chrono::steady_clock::now();
};

// Downloads all parts of a snapshot from the node that has it.
int fetch(Cluster& cluster, const std::string& node, const std::string& address, const std::string& id,
          uint64_t bytes, File& file) {
  Progress progress;
  for (uint64_t at = 0; at < bytes;) {
    const HttpReply part =
        cluster.ask_about(node, address, get("/api/v1/snapshots/" + id + "?offset=" + std::to_string(at)));
    if (part.status != 200) return explain(part);
    if (part.body.empty() || part.body.size() > bytes - at) {
      print_error("the node gave a part of the snapshot that can't be one");
      return kError;
    }
    if (const auto failed = file.write_at(at, part.body)) {
      print_error(*failed);
      return kError;
    }
    at += part.body.size();
    progress(at, bytes);
  }
  if (const auto failed = file.sync_data()) {
    print_error(*failed);
    return kError;
  }
  return kOk;
}

// Has a node make a snapshot, and fetches and checks it. Returns an exit code if that fails.
std::variant<SnapshotSummary, int> download(Cluster& cluster, const std::string& path) {
  Question question;
  question.method = "POST";
  question.path = "/api/v1/snapshots";
  question.is_safe_to_repeat = true;
  question.patience = kSnapshotAnswer;
  const HttpReply made = cluster.ask(question);
  if (made.status != 201) return explain(made);
  const picojson::value info = json_of(made);
  const std::string node(made.header("x-patronus-node"));
  const HttpReply found = cluster.ask(get("/api/v1/cluster/nodes/" + node));
  if (found.status != 200) return explain(found);
  std::variant<File, std::string> opened = File::open(path, O_RDWR | O_CREAT | O_TRUNC);
  if (const auto* failed = std::get_if<std::string>(&opened)) {
    print_error(*failed);
    return kError;
  }
  const uint64_t bytes = std::strtoull(text_of(info, "bytes").c_str(), nullptr, 10);
  const int code = fetch(cluster, node, text_of(json_of(found), "address"), text_of(info, "id"), bytes,
                         std::get<File>(opened));
  if (code != kOk) return code;
  const std::variant<SnapshotSummary, std::string> checked = check_snapshot(path);
  if (const auto* fault = std::get_if<std::string>(&checked)) {
    print_error(*fault);
    return kError;
  }
  return std::get<SnapshotSummary>(checked);
}

// By way of a file, so that nothing is written unless the snapshot is whole and sound.
int save_to_output(Cluster& cluster) {
  if (::isatty(STDOUT_FILENO) == 1) {
    print_error("a snapshot is no text; redirect the output, or name a file");
    return kUsage;
  }
  const Scratch scratch;
  if (scratch.path().empty()) {
    print_error(scratch.fault());
    return kError;
  }
  const std::string path = scratch.path() + "/snapshot";
  const std::variant<SnapshotSummary, int> saved = download(cluster, path);
  if (const int* code = std::get_if<int>(&saved)) return *code;
  std::cout << std::ifstream(path, std::ios::binary).rdbuf();
  return kOk;
}

int save(Cluster& cluster, const SnapshotGiven& given) {
  if (given.file == kStandardStream) return save_to_output(cluster);
  if (is_there(given.file)) {
    print_error(given.file + " is there already; name another file");
    return kUsage;
  }
  const std::string unfinished = given.file + ".part";
  std::variant<SnapshotSummary, int> saved = download(cluster, unfinished);
  if (std::holds_alternative<SnapshotSummary>(saved) &&
      std::rename(unfinished.c_str(), given.file.c_str()) != 0) {
    print_error(error_text("create", given.file));
    saved = kError;
  }
  if (const int* code = std::get_if<int>(&saved)) {
    ::unlink(unfinished.c_str());
    return *code;
  }
  print_summary(cluster.format(), std::get<SnapshotSummary>(saved), given.file);
  return kOk;
}

// Calls `act`, with a copy of the standard input if that is the file.
int with_file(SnapshotGiven given, const std::function<int(const SnapshotGiven&)>& act) {
  given.name = given.file;
  if (given.file != kStandardStream) return act(given);
  const Scratch scratch;
  if (scratch.path().empty()) {
    print_error(scratch.fault());
    return kError;
  }
  given.file = scratch.path() + "/standard-input";
  std::ofstream copy(given.file, std::ios::binary);
  if ((copy << std::cin.rdbuf()).flush()) return act(given);
  print_error("the standard input is empty, or can't be copied to " + scratch.path());
  return kError;
}

int list(Cluster& cluster) {
  const HttpReply reply = cluster.ask(get("/api/v1/snapshots"));
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  Table rows;
  const picojson::value body = json_of(reply);
  for (const picojson::value& one : array_of(body, "items")) {
    const picojson::value& made = one.get("made_ms");
    rows.push_back({text_of(one, "id"), text_of(one, "revision"), text_of(one, "bytes"),
                    made.is<int64_t>() ? rfc3339(made.get<int64_t>()) : "-"});
  }
  print_line("kept by node " + std::string(reply.header("x-patronus-node")));
  print_table({"SNAPSHOT", "REVISION", "BYTES", "MADE"}, rows);
  return kOk;
}

int show(Format format, const SnapshotGiven& given) {
  const std::variant<SnapshotSummary, std::string> checked = check_snapshot(given.file);
  if (const auto* fault = std::get_if<std::string>(&checked)) {
    print_error(*fault);
    return kError;
  }
  print_summary(format, std::get<SnapshotSummary>(checked), given.name);
  return kOk;
}

int restore(Format format, const SnapshotGiven& given) {
  RestoreOptions options;
  options.file = given.file;
  options.directory = given.directory;
  options.keep_sessions = given.keep_sessions;
  options.incarnation = Incarnation{random_word()};
  options.cluster = ClusterId{{random_word(), random_word()}};
  const std::variant<SnapshotSummary, std::string> restored = restore_snapshot(options);
  if (const auto* fault = std::get_if<std::string>(&restored)) {
    print_error(*fault);
    return kError;
  }
  if (const auto failed = give_with_parent(given.directory)) {
    print_error(*failed);
    return kError;
  }
  const auto& summary = std::get<SnapshotSummary>(restored);
  print_summary(format, summary, given.name);
  if (format == Format::kJson) return kOk;
  print_line("start patronusd with PATRONUS_DATA_DIR=" + given.directory + ": it founds cluster " +
             options.cluster.hex() +
             " alone; start the other nodes with empty data directories, and they join");
  if (!given.keep_sessions)
    print_line("nobody is logged in there; users and their passwords are as they were");
  return kOk;
}

}  // namespace

void add_snapshot_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<SnapshotGiven>();
  CLI::App* snapshot = app.add_subcommand("snapshot", "The whole state in a file, and a cluster out of one.");
  snapshot->require_subcommand(1);
  CLI::App* verb = snapshot->add_subcommand("save",
                                            "Has a node take a snapshot of all that is acknowledged, fetches "
                                            "it and checks that it can be restored.");
  verb->add_option("FILE", given->file, "where to write it; - for standard output")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return save(cluster, *given); });
  let_do(snapshot->add_subcommand("list", "The snapshots that the node that answers keeps."), connection, run,
         [](Cluster& cluster) { return list(cluster); });
  verb = snapshot->add_subcommand("status", "Reads a snapshot to its end and says what is in it.");
  verb->add_option("FILE", given->file, "the snapshot; - for standard input")->required();
  verb->callback([&connection, &run, given] {
    run = [&connection, given] {
      return with_file(*given, [&](const SnapshotGiven& read) { return show(connection.format, read); });
    };
  });
  verb = snapshot->add_subcommand("restore",
                                  "Makes the keys of the cluster that runs those of the snapshot, in one "
                                  "step; or makes an empty data directory the "
                                  "first node of a new cluster that has what the snapshot has.");
  verb->add_option("FILE", given->file, "the snapshot; - for standard input")->required();
  CLI::Option* into = verb->add_flag("--into-cluster", given->into_cluster, "the cluster that runs");
  verb->add_option("--data-dir", given->directory, "PATRONUS_DATA_DIR of the node; empty")->excludes(into);
  verb->add_flag("--other-cluster", given->other_cluster, "the snapshot may be another cluster's")
      ->needs(into);
  verb->add_flag("--dry-run", given->dry_run, "says what would be done, and does nothing")->needs(into);
  verb->add_flag(
      "--keep-sessions", given->keep_sessions,
      "who is logged in stays so; into an empty directory, also with sessions that were ended after the "
      "snapshot");
  verb->callback([&connection, &run, given] {
    run = [&connection, given] {
      if (!given->into_cluster && given->directory.empty()) {
        print_error("say where to: --into-cluster, or --data-dir DIRECTORY");
        return static_cast<int>(kUsage);
      }
      if (!given->into_cluster)
        return with_file(*given, [&](const SnapshotGiven& read) { return restore(connection.format, read); });
      Cluster cluster(connection);
      if (cluster.fault()) {
        print_error(*cluster.fault());
        return static_cast<int>(kUsage);
      }
      return with_file(*given, [&](const SnapshotGiven& read) {
        return restore_into_cluster(
            cluster, {read.file, read.keep_sessions, read.other_cluster, read.dry_run, connection.yes});
      });
    };
  });
}

}  // namespace patronus::ctl
