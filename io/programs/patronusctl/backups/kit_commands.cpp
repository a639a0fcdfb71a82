// patronusctl backup kit and backup drill: write the one file to keep, and prove that it restores the
// cluster.
#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "io/base/random_word.h"
#include "io/base/unicode.h"
#include "io/base/values/duration.h"
#include "io/contract/backups/kit.h"
#include "io/contract/settings/secrets.h"
#include "io/programs/patronusctl/backups/kit_file.h"
#include "io/programs/patronusctl/backups/kit_sources.h"
#include "io/programs/patronusctl/backups/restore_pipeline.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/storage/checkpoint/transfer_files.h"

namespace patronus::ctl {
namespace {

struct KitOptions {
  std::string file;
  std::string authority;
  std::string secret_file;
  bool is_plain = false;
  std::string unpacked;
  std::string cluster;
  std::string target;
};

contract::KitContent content_of_kit(const recovery::Kit& kit) {
  contract::KitContent content{kit.fingerprint, std::vector<std::string>(kit.secrets.size())};
  std::ranges::transform(kit.secrets, content.secrets.begin(), &recovery::fingerprint_of);
  return content;
}

int unpack_kit(const KitOptions& options, Printer printer) {
  const recovery::Kit kit = read_kit(options.file);
  // A kit is renewed before `secret switch`, so either of its last two secrets may be the active secret.
  unpack_authority(options.unpacked, kit.authority,
                   {kit.secrets.end() - (kit.secrets.size() > 1 ? 2 : 1), kit.secrets.end()});
  Rows files{{below(options.unpacked, kSecretFile), "latest cluster secrets, for the nodes"}};
  for (const recovery::KitFile& file : kit.authority)
    files.emplace_back(below(options.unpacked, file.name), "certificate authority file");
  const auto write = [&](const char* name, const std::string& content, const char* what) {
    files.emplace_back(below(options.unpacked, name), what);
    or_stop(write_file(files.back().first, content, kPrivate, IfThere::kRefuse));
  };
  write("all-secrets", secret_lines(kit.secrets) + "\n",
        "all secrets, for backup restore --cluster-secret-file");
  std::string variables;
  for (const recovery::KitTarget& target : kit.targets) {
    const std::string prefix = "export " + backup::variable_of(or_stop(backup::parse_target(target.url)));
    variables += "# " + target.url + "\n";
    if (!target.credentials.key.empty())
      variables += prefix + "ACCESS_KEY_ID=" + shell_quoted(target.credentials.key) + "\n";
    if (!target.credentials.secret.empty())
      variables += prefix + "SECRET_ACCESS_KEY=" + shell_quoted(target.credentials.secret) + "\n";
  }
  write("targets.sh", variables, "targets and access keys, as shell variables");
  report(files, printer);
  return kOk;
}

// Refuses to overwrite the kit of another cluster: it may hold the only copy of that cluster's secrets.
void check_earlier_kit(Cluster& cluster, const KitOptions& options, const contract::KitStatus& needs,
                       const recovery::Kit& earlier) {
  const contract::SecretStatus known = call(cluster, to(contract::kGetSecrets)).result;
  const auto is_known = [&](const std::string& name) {
    return name == known.active || name == known.previous || std::ranges::contains(known.retired, name);
  };
  if (earlier.cluster != needs.cluster_id && std::ranges::none_of(content_of_kit(earlier).secrets, is_known))
    throw Stop{kConflict, "'" + options.file + "' is the recovery kit for a different cluster (" +
                              earlier.cluster + "); specify another file"};
}

int make_kit(const Connection& connection, const KitOptions& options) {
  if (!options.unpacked.empty()) return unpack_kit(options, connection.printer);
  if (options.file == "-") throw Stop{kUsage, "specify a file name for the recovery kit"};
  Cluster cluster(connection);
  or_stop(cluster.usable(), "", kUsage);
  const contract::KitStatus needs = call(cluster, to(contract::kGetKit)).result;
  if (needs.targets.empty())
    throw Stop{kConflict, "the cluster has no backups yet; enable them with patronusctl backup set TARGET"};
  KitSources sources{options.authority, options.secret_file, {}};
  std::string passphrase;
  // An empty file, such as mktemp creates, is not an earlier kit. Reading at most 0 bytes fails for any other
  // file.
  if (is_there(options.file) && !read_input(options.file, 0).ok()) {
    sources.earlier = read_kit(options.file, &passphrase);
    check_earlier_kit(cluster, options, needs, sources.earlier);
  }
  Rows notes{{"file", options.file + (options.is_plain ? ", NOT encrypted" : ", encrypted")},
             {"cluster", needs.cluster_id}};
  const recovery::Kit kit = gather_kit(cluster, needs, sources, notes);
  if (passphrase.empty() && !options.is_plain) passphrase = read_new_passphrase();
  write_kit(options.file, kit, options.is_plain ? "" : passphrase);
  const auto recorded = attempt(cluster, to(contract::kRecordKit).with(content_of_kit(kit)).once());
  if (!is_success(recorded)) {
    print_warning("wrote '" + options.file + "', but the cluster did not record it; run this command again");
    return explain(recorded);
  }
  return cluster.printer().result(recorded.body, [&] {
    print_rows(notes);
    print_line("");
    print_line(std::string("Keep this file") + (options.is_plain ? "" : " and its passphrase") +
               " outside the cluster. Test it with: patronusctl backup drill " + shell_quoted(options.file));
  });
}

struct DrillResult {
  BODY();
  std::string FIELD(target);
  bool FIELD(ok);
  std::string FIELD(detail);
  std::string FIELD(cluster_id, contract::kOrNull);
  Index FIELD(revision, contract::kOrNull);
  contract::Time FIELD(at, contract::kOrNull);
  uint64_t FIELD(age_ms);
  uint64_t FIELD(restore_ms);
  uint64_t FIELD(keys);
  uint64_t FIELD(users);
};

struct DrillReport {
  BODY();
  std::vector<DrillResult> FIELD(items);
  bool FIELD(recorded);
};

void drill_target(const recovery::Kit& kit, const recovery::KitTarget& target, const KitOptions& options,
                  DrillResult& result) {
  const auto began = std::chrono::steady_clock::now();
  const int64_t began_ms = wall_now_ms();
  const Scratch scratch;
  const std::string directory = scratch.path() + "/data";
  RestorePipeline pipeline(kit, {.cluster = options.cluster,
                                 .target = or_stop(backup::parse_target(target.url)).name,
                                 .is_copy = true});
  const RestoreReport restored = pipeline.install(pipeline.plan(scratch.path()), {.directory = directory});
  const SnapshotSummary& written = restored.summary;
  result.restore_ms = static_cast<uint64_t>(in_ms(std::chrono::steady_clock::now() - began));
  result.cluster_id = restored.lost_cluster_id;
  result.revision = restored.revision;
  result.at = restored.at;
  result.age_ms = static_cast<uint64_t>(std::max<int64_t>(0, began_ms - restored.at.unix_ms));
  const SnapshotSummary read = or_stop(check_snapshot(transfer_paths(directory).arrived));
  result.keys = read.keys;
  result.users = read.users;
  if (read.keys != written.keys || read.users != written.users)
    throw Stop{kError, "the restored data directory differs from what was written"};
  const archive::Verification verified = pipeline.verify();
  result.ok = verified.ok;
  result.detail = verified.detail;
}

void print_drill(const DrillResult& result) {
  if (result.cluster_id.empty())
    return print_rows({{"target", result.target}, {"result", "FAILED: " + result.detail}});
  const auto spelled = [](uint64_t ms) {
    return spell_duration(std::chrono::milliseconds(ms < 10'000 ? ms : ms / 1000 * 1000));
  };
  print_rows({{"target", result.target},
              {"cluster", result.cluster_id},
              {"restored", "revision " + shown(result.revision) + " (keys: " + shown(result.keys) +
                               ", users: " + shown(result.users) + ") in " + spelled(result.restore_ms)},
              {"data age", spelled(result.age_ms) + ": the last archived change was at " + shown(result.at)},
              {"result", (result.ok ? "ok, " : "FAILED: ") + result.detail}});
}

// Whether the drill tested the backups of the running cluster. A failed drill may have no cluster id to
// compare, so then --cluster or the kit decides.
bool is_drilled(const contract::KitStatus& running, const recovery::Kit& kit, const KitOptions& options,
                const DrillReport& report) {
  if (running.cluster_id.empty()) return false;
  if (std::ranges::contains(report.items, running.cluster_id, &DrillResult::cluster_id)) return true;
  if (std::ranges::all_of(report.items, &DrillResult::ok)) return false;
  if (!options.cluster.empty()) return options.cluster == running.cluster_id;
  return kit.cluster == running.cluster_id || kit.fingerprint == running.fingerprint;
}

// Records the drill in the cluster, if the user is logged in to the cluster that was tested. Returns
// kDegraded if the cluster reports that the kit is outdated.
int record_drill(const Connection& connection, const recovery::Kit& kit, const KitOptions& options,
                 DrillReport& report) {
  contract::KitContent content = content_of_kit(kit);
  content.restore_ms = std::ranges::min(report.items, {}, &DrillResult::restore_ms).restore_ms;
  if (const auto failed = std::ranges::find(report.items, false, &DrillResult::ok);
      failed != report.items.end()) {
    // for_terminal() may expand a byte to six bytes (\uXXXX).
    content.failure =
        for_terminal((or_stop(backup::parse_target(failed->target)).name + ": " + failed->detail)
                         .substr(0, contract::kDrillFailureBytesMax / 6));
  } else if (report.items.size() < kit.targets.size()) {
    print_warning("this drill is not recorded for the checklist, because it did not test all targets");
    return kOk;
  }
  Cluster cluster(connection);
  if (cluster.usable().ok() && !cluster.token().empty() &&
      is_drilled(attempt(cluster, to(contract::kGetKit)).result, kit, options, report)) {
    const auto answer = attempt(cluster, to(contract::kRecordDrill).with(content).once());
    report.recorded = is_success(answer);
    if (answer.status == 409) {
      print_warning(problem_of(answer).detail + "; renew it with patronusctl backup kit FILE");
      return kDegraded;
    }
  }
  if (!report.recorded) {
    print_warning("to record this drill for the checklist, run as an administrator: patronusctl api POST " +
                  std::string(contract::kRecordDrill.path) + " --body " +
                  shell_quoted(contract::to_json(content)));
  }
  return kOk;
}

int drill(const Connection& connection, const KitOptions& options) {
  const recovery::Kit kit = read_kit(options.file);
  DrillReport report;
  for (const recovery::KitTarget& target : targets_of(kit, options.target)) {
    DrillResult& result = report.items.emplace_back(DrillResult{target.url});
    try {
      drill_target(kit, target, options, result);
    } catch (const Stop& stop) {
      if (stop.code == kUsage) throw;
      result.detail = stop.message;
    }
    if (connection.printer.is_json()) continue;
    if (report.items.size() > 1) print_line("");
    print_drill(result);
    flush_output();
  }
  const int code = record_drill(connection, kit, options, report);
  connection.printer.for_programs(contract::to_json(report));
  return std::ranges::all_of(report.items, &DrillResult::ok) ? code : kError;
}

}  // namespace

void add_kit_commands(const Verb& backup) {
  auto& options = backup.keep<KitOptions>();
  backup.add(
      "kit",
      "Write the recovery kit, a single file for restoring the cluster if all nodes are lost. It contains "
      "the targets and their access keys, the cluster secrets and the certificate authority. Run this "
      "command as root on a node. Prompts for the passphrase unless PATRONUS_KIT_PASSPHRASE is set.",
      {make_kit, options},
      {{"FILE", options.file, "output file; an existing kit is renewed and keeps its secrets and passphrase"},
       {"--no-passphrase", options.is_plain,
        "do not encrypt the kit; use this if you keep it in encrypted storage"},
       {"--authority", options.authority, "certificate authority directory [~/patronus-authority]"},
       {"--cluster-secret-file", options.secret_file,
        "file containing cluster secrets, one per line [PATRONUS_CLUSTER_SECRET, or the local node's "
        "secrets]"},
       Option("--unpack", options.unpacked, "extract FILE into this directory instead of writing a kit")
           .excludes("--no-passphrase --authority --cluster-secret-file")});
  backup.add(
      "drill",
      "Restore the cluster from a recovery kit into a temporary directory, read everything back, and "
      "report the restore time and data age. Does not start a node or write to the targets. If you "
      "are logged in, the cluster records the result. Exits "
      "with code 3 if the kit works but is outdated.",
      {drill, options},
      {{"KIT", options.file, "recovery kit file created by backup kit"},
       {"--target", options.target, "test only the target with this name"},
       {"--cluster", options.cluster, "cluster ID, if the kit's cluster was restored more than once"}});
}

}  // namespace patronus::ctl
