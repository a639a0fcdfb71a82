// patronusctl node fork: turns copied data directories into a cluster of their own.
#include <unistd.h>

#include <optional>
#include <string>

#include "core/base/result.h"
#include "io/base/json/writer.h"
#include "io/base/random_word.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/limits.h"
#include "io/storage/archive/target.h"
#include "io/storage/directory/fork.h"

namespace patronus::ctl {
namespace {

struct ForkOptions {
  std::string directory;
  std::string secret_file;
  std::string join;
};

int print_fork_json(const ForkOptions& args, const ClusterId& cluster) {
  std::string text;
  json::Writer out(text);
  out.begin_object().field("cluster_id", cluster.hex()).field("data_dir", args.directory);
  if (args.join.empty()) out.field("secret_file", args.secret_file);
  out.finish();
  print_line(text);
  return kOk;
}

int fork_first(Printer printer, const ForkOptions& args) {
  RestoreOptions options;
  options.directory = args.directory;
  options.incarnation = Incarnation{random_word()};
  options.cluster = ClusterId{{random_word(), random_word()}};
  or_stop(write_file(args.secret_file, new_cluster_secret() + "\n", kPrivate, IfThere::kRefuse));
  printer.for_people("reading " + args.directory);
  const Result<SnapshotSummary> forked = fork_directory(options);
  if (!forked.ok()) {
    ::unlink(args.secret_file.c_str());
    throw Stop{kError, forked.message()};
  }
  or_stop(give_with_parent(args.directory));
  if (printer.is_json()) return print_fork_json(args, options.cluster);
  const auto& summary = *forked;
  print_line(args.directory + " is now the first node of the new cluster " + options.cluster.hex() +
             ", with " + std::to_string(summary.keys) + " keys, " + std::to_string(summary.users) +
             " users and " + std::to_string(summary.sites) +
             " sites. Sessions and tokens were revoked; passwords are unchanged.");
  print_line("1. On each of the other copies, run: patronusctl node fork --data-dir DIR --join " +
             options.cluster.hex());
  print_line("2. Configure all of these nodes with the secret in " + args.secret_file +
             " (PATRONUS_CLUSTER_SECRET_FILE), their own addresses (PATRONUS_PEERS), certificates from a "
             "different CA, and their own backup target.");
  print_line(
      "3. Delete their dashboard database (PATRONUS_DB_PATH) and, where present, the original cluster's CA "
      "(PATRONUS_NODE_CA).");
  print_line(
      "4. On copied load balancers, disable haproxy, patronus-agent, patronus-keepalived and "
      "patronus-balancer.timer, and delete patronus, patronus.cfg and certs in /etc/haproxy. Then start the "
      "nodes.");
  return kOk;
}

int fork_other(Printer printer, const ForkOptions& args, const ClusterId& cluster) {
  or_stop(join_fork(args.directory, cluster));
  or_stop(give_with_parent(args.directory));
  if (printer.is_json()) return print_fork_json(args, cluster);
  print_line(args.directory + " is now empty; its node will only join cluster " + cluster.hex());
  return kOk;
}

int fork_copy(const Connection& connection, const ForkOptions& args) {
  if (args.join.empty() && args.secret_file.empty())
    throw Stop{kUsage, "specify --new-secret-file FILE for the first copy, or --join CLUSTER for the others"};
  const std::optional<ClusterId> cluster = backup::parse_cluster_id(args.join);
  if (!args.join.empty() && !cluster)
    throw Stop{kUsage,
               "invalid --join: expected the cluster id (32 hexadecimal digits) printed when the first copy "
               "was forked"};
  if (!may_go_on(connection, "permanently detach " + args.directory + " from its cluster")) return kUsage;
  return cluster ? fork_other(connection.printer, args, *cluster) : fork_first(connection.printer, args);
}

}  // namespace

void add_fork_command(const Verb& top) {
  auto& args = top.keep<ForkOptions>();
  top.group("node").add(
      "fork",
      "Turn copied data directories into a separate cluster with a new id and secret, for example for "
      "staging. Run it on each copy while its node is stopped.",
      {fork_copy, args},
      {Option("--data-dir", args.directory, "copied data directory, which is modified in place").required(),
       {"--new-secret-file", args.secret_file, "for the first copy: where to write the new cluster's secret"},
       Option("--join", args.join, "for the other copies: the new cluster's id; their data is deleted")
           .excludes("--new-secret-file")});
}

}  // namespace patronus::ctl
