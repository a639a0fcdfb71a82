// patronusctl redis import and export: copies between a running Redis and the cluster.
#include <algorithm>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/state/accounts/api_token.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/consequences.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/moving/target.h"
#include "io/programs/patronusctl/redis/cluster_side.h"
#include "io/programs/patronusctl/redis/copier.h"
#include "io/programs/patronusctl/redis/follower.h"
#include "io/programs/patronusctl/redis/key_events.h"
#include "io/programs/patronusctl/redis/move_check.h"
#include "io/programs/patronusctl/redis/server_side.h"

namespace patronus::ctl {
namespace moving {
namespace {

struct MoveGiven {
  std::string url;
  TargetOptions target;
  bool replaces = false;
  bool mirrors = false;
  bool follows = false;
  bool checks = false;
  TlsFiles tls;
};

std::string seconds_text(int64_t ms) {
  return std::to_string(ms / 1'000) + "." + std::to_string(ms % 1'000 / 100) + "s";
}

void print_report(const CopyReport& report, const MoveGiven& given) {
  print_differences(report.differences);
  if (report.copy_ms && report.cutover_ms)
    print_line("the copy took " + seconds_text(*report.copy_ms) + ", and the cut-over " +
               seconds_text(*report.cutover_ms));
  const std::string deleted = given.mirrors || given.follows ? shown(report.deleted) + " deleted, " : "";
  // An interrupted copy has compared only a part.
  const bool is_unknown = !report.is_finished && report.differences.empty();
  print_line("keys: " + shown(report.copied) + " copied, " + shown(report.unchanged) + " there already, " +
             deleted + shown(report.expired) + " expired meanwhile, " + shown(report.verified) +
             " verified; differences: " + (is_unknown ? "unknown" : shown(report.differences.size())));
}

RedisUrl checked_url(const MoveGiven& given) {
  RedisUrl url = or_stop(parse_redis_url(given.url), "", kUsage);
  if (!url.has_tls && !(given.tls.ca + given.tls.certificate).empty())
    throw Stop{kUsage, "certificates need a URL that begins with rediss://"};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  if (const char* password = std::getenv("REDISCLI_AUTH"); password != nullptr && url.password.empty())
    url.password = password;
  return url;
}

// Such a namespace has an application's other keys, such as those of its etcd clients.
void refuse_mirror_of_other_keys(Cluster& cluster, const MoveTarget& target) {
  const std::string owner = attempt(cluster, to(contract::kGetNamespace, target.ns))->application;
  if (owner.empty() || !target.is_doubtful()) return;
  throw Stop{kError, "--mirror would delete the keys of a namespace that belongs to " + owner + ", and " +
                         target.finding.message};
}

// Prints what helps after a finished copy, and throws Stop if it has left differences.
void judge_move(Cluster& cluster, const MoveGiven& given, const MoveTarget& target,
                const CopyReport& report) {
  std::vector<std::string> databases;
  for (int64_t number = 0; given.target.imports && number < limits::kRedisDatabases; ++number)
    databases.push_back(redis_database(target.ns, number));
  warn_if_open(cluster, databases);
  if (report.shortened > 0)
    print_warning("keys whose time to live was shortened to ten years: " + std::to_string(report.shortened));
  if (std::ranges::any_of(report.differences,
                          [](const Difference& found) { return found.reason.starts_with("OOM"); }))
    print_error("the destination is full; --check tells how much space the keys need");
  const bool is_strict = given.target.app || given.mirrors || given.follows;
  judge_differences(report.differences, "the source has changed during the copy; stop its writers",
                    is_strict);
  if (given.follows) print_error("cut over; start the programs with the destination's address");
}

int copy_and_report(Cluster& cluster, const MoveGiven& given, const MoveTarget& target, Copier& copier,
                    const std::optional<CutoverRequests>& requests) {
  std::optional<Stop> stop;
  std::optional<FollowTimes> times;
  try {
    if (requests) {
      times = follow(copier, *requests);
    } else {
      copier.run();
    }
    // Last, so that the copy's own writes notify nobody.
    copy_key_events(copier.context().from, copier.context().to, copier.context().replaces);
  } catch (Stop& thrown) {
    stop = std::move(thrown);
    if (!stop->message.empty()) print_error(stop->message);
  }
  CopyReport report = copier.report();
  if (stop && report.copied + report.deleted == 0 && report.differences.empty()) return stop->code;
  report.is_finished = !stop;
  if (times) {
    report.copy_ms = times->copy_ms;
    report.cutover_ms = times->cutover_ms;
  }
  cluster.format() == Format::kJson ? print_line(contract::to_json(report)) : print_report(report, given);
  flush_output();
  if (stop && given.follows)
    throw Stop{stop->code,
               "stopped without a cut-over, and deleted nothing more; check both sides before you begin "
               "again with --follow --mirror"};
  if (stop) throw Stop{stop->code, "the copy is not finished; the same command continues with the rest"};
  judge_move(cluster, given, target, report);
  return kOk;
}

int move_keys(Cluster& cluster, const Connection& connection, const MoveGiven& given) {
  const bool imports = given.target.imports;
  std::optional<CutoverRequests> requests;
  if (given.follows && !given.checks) requests.emplace();
  const RedisUrl url = checked_url(given);
  const MoveTarget target = resolve_target(cluster, given.target);
  if (imports && given.mirrors) refuse_mirror_of_other_keys(cluster, target);
  const std::unique_ptr<Side> theirs = server_side(url, given.tls, connection.request_timeout());
  const std::unique_ptr<Side> ours = cluster_side(cluster, target.ns, !imports);
  Copier copier(imports ? *theirs : *ours, imports ? *ours : *theirs,
                {url.database, given.replaces, given.mirrors, given.follows,
                 [&](const std::string& step) { return may_go_on(cluster, step); }});
  if (given.checks) return print_check(check_move(cluster, target, copier, imports), cluster.format());
  if (target.is_doubtful()) print_warning(target.finding.message);
  return copy_and_report(cluster, given, target, copier, requests);
}

}  // namespace
}  // namespace moving

void add_redis_commands(const Verb& top) {
  const Verb group = top.group("redis", "Moves keys between a running Redis and the cluster.");
  for (const bool imports : {true, false}) {
    auto& given = top.keep<moving::MoveGiven>();
    given.target = {MovedProtocol::kRedis, imports};
    group.add(
        imports ? "import" : "export",
        std::string(imports ? "Copies the keys of a Redis into the cluster"
                            : "Copies the cluster's keys to a Redis") +
            ", with their types and expiry, then compares both sides. Exit code 1 if something can't be "
            "copied, 6 if keys exist with other values or the source has changed. With --app, also 6 if the "
            "destination has keys that the source lacks.",
        {moving::move_keys, given},
        {{"URL", given.url,
          "redis://user:password@host:6379, or rediss:// for TLS; with /N only that database. The "
          "password may also be in REDISCLI_AUTH"},
         Option("--app", given.target.app, "the application whose Redis databases are copied")
             .type_name("NAME"),
         {"--namespace", given.target.ns,
          "instead of --app: the namespace of database 0; database N is NAME-N [redis]"},
         {"--check", given.checks,
          "changes nothing; reports whether the keys fit, what won't work, and what the other options would "
          "do"},
         {"--replace", given.replaces, "overwrites keys that exist at the destination"},
         {"--mirror", given.mirrors, "like --replace, and deletes keys that only the destination has"},
         {"--follow", given.follows,
          "copies while programs write to the source, until you ask for the cut-over with Enter or SIGUSR1; "
          "needs "
          "an empty destination or --mirror"},
         {"--redis-ca", given.tls.ca, "the CA file that verifies Redis's certificate [the system's CAs]"},
         {"--redis-cert", given.tls.certificate, "file of a client certificate, if Redis asks for one"},
         Option("--redis-key", given.tls.key, "file of the client certificate's private key")
             .needs("--redis-cert")});
  }
}

}  // namespace patronus::ctl
