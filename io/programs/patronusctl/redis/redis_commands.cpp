// patronusctl redis import and export: copies between a running Redis and the cluster.
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "core/state/accounts/api_token.h"
#include "core/state/kv/key_ops.h"
#include "io/base/unicode.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/consequences.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/redis/cluster_side.h"
#include "io/programs/patronusctl/redis/copier.h"
#include "io/programs/patronusctl/redis/server_side.h"

namespace patronus::ctl {
namespace moving {
namespace {

struct MoveGiven {
  std::string url;
  std::string application = "redis";
  bool imports = false;
  bool replaces = false;
  TlsFiles tls;
};

// Not a table, since a key may be wider than any terminal.
void print_report(const CopyReport& report) {
  for (const Difference& one : report.differences) {
    const std::string key = one.key.text || one.key.base64 ? ", key " + one.shown_key() : "";
    print_line(for_terminal("database " + shown(one.database) + key + ": " + one.reason));
  }
  print_line("keys: " + std::to_string(report.copied) + " copied, " + std::to_string(report.unchanged) +
             " there already, " + std::to_string(report.expired) + " expired meanwhile, " +
             std::to_string(report.verified) +
             " verified; differences: " + std::to_string(report.differences.size()));
}

int move_keys(Cluster& cluster, const Connection& connection, const MoveGiven& given) {
  const bool imports = given.imports;
  Result<RedisUrl> parsed = parse_redis_url(given.url);
  auto* url = parsed.if_ok();
  std::optional<std::string> fault = url == nullptr ? parsed.message() : namespace_fault(given.application);
  if (!fault && !url->has_tls && !(given.tls.ca + given.tls.certificate).empty())
    fault = "certificates need a URL that begins with rediss://";
  if (fault) throw Stop{kUsage, *fault};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  if (const char* password = std::getenv("REDISCLI_AUTH"); password != nullptr && url->password.empty())
    url->password = password;
  CopyReport report;
  std::optional<Stop> stop;
  try {
    const std::unique_ptr<Side> theirs = server_side(*url, given.tls, connection.request_timeout());
    const std::unique_ptr<Side> ours = cluster_side(cluster, given.application);
    copy_databases(imports ? *theirs : *ours, imports ? *ours : *theirs, url->database, given.replaces,
                   report);
  } catch (Stop& thrown) {
    stop = std::move(thrown);
    if (!stop->message.empty()) print_error(stop->message);
    if (report.copied == 0 && report.differences.empty()) return stop->code;
  }
  cluster.format() == Format::kJson ? print_line(contract::to_json(report)) : print_report(report);
  std::vector<std::string> databases;
  for (int64_t number = 0; imports && !stop && number < limits::kRedisDatabases; ++number)
    databases.push_back(redis_database(given.application, number));
  warn_if_open(cluster, databases);
  if (stop) throw Stop{stop->code, "the copy is not finished; the same command continues with the rest"};
  if (report.shortened > 0)
    print_warning("keys whose time to live was shortened to ten years: " + std::to_string(report.shortened));
  judge_differences(report.differences, "the source has changed during the copy; stop its writers");
  return kOk;
}

}  // namespace
}  // namespace moving

void add_redis_commands(const Verb& top) {
  const Verb group = top.group("redis", "Moves keys between a running Redis and the cluster.");
  for (const bool imports : {true, false}) {
    auto& given = top.keep<moving::MoveGiven>();
    given.imports = imports;
    group.add(
        imports ? "import" : "export",
        std::string(imports ? "Copies the keys of a Redis into the cluster"
                            : "Copies the cluster's keys to a Redis") +
            ", with their types and expiry, then compares both sides. Exit code 1 if something can't be "
            "copied, 6 if keys exist with other values or the source has changed.",
        {moving::move_keys, given},
        {{"URL", given.url,
          "redis://user:password@host:6379, or rediss:// for TLS; with /N only that database. The "
          "password may also be in REDISCLI_AUTH"},
         Option("--namespace", given.application, "the namespace of database 0; database N is NAME-N")
             .with_default(),
         {"--replace", given.replaces, "overwrites keys that exist at the destination"},
         {"--redis-ca", given.tls.ca, "the CA file that verifies Redis's certificate [the system's CAs]"},
         {"--redis-cert", given.tls.certificate, "file of a client certificate, if Redis asks for one"},
         Option("--redis-key", given.tls.key, "file of the client certificate's private key")
             .needs("--redis-cert")});
  }
}

}  // namespace patronus::ctl
