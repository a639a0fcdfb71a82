#include "io/programs/patronusctl/migration/redis/move_check.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "core/state/accounts/api_token.h"
#include "io/base/values/size.h"
#include "io/contract/keys/namespaces.h"
#include "io/programs/patronusctl/base/counted.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/migration/common/quota_check.h"
#include "io/programs/patronusctl/migration/redis/command_usage.h"
#include "io/programs/patronusctl/migration/redis/info_text.h"
#include "io/programs/patronusctl/migration/redis/key_events.h"
#include "io/programs/patronusctl/migration/redis/source_survey.h"

namespace patronus::ctl::moving {
namespace {

std::string info_of(Side& server, const char* section) {
  const Reply reply = server.read_one({"INFO", section});
  return reply.is_error() ? "" : reply.text;
}

void check_server_version(Side& server, CheckReport& report) {
  const std::string info = info_of(server, "server");
  const std::string valkey = info_line(info, "valkey_version:");
  const std::string redis = info_line(info, "redis_version:");
  if (redis.empty()) return report.warning("server", server.name() + " does not report its version");
  const std::string facts = server.name() + " is " + (valkey.empty() ? "Redis " + redis : "Valkey " + valkey);
  const int64_t major = number_after(redis, "");
  if (major >= 6 && major <= 8) return report.ok("server", facts);
  report.warning("server", facts + ", but this check supports only Redis 6 to 8 and Valkey");
}

void check_source_features(Cluster& cluster, const MoveTarget& target, Side& server, CheckReport& report) {
  const std::string statistics = info_of(server, "commandstats");
  if (info_lines(statistics, "cmdstat_").empty()) {
    report.warning(
        "commands_unknown",
        server.name() + " does not report INFO commandstats, so command compatibility cannot be checked");
  } else {
    check_command_usage(statistics, report);
  }
  std::vector<std::string> libraries;
  const Reply functions = server.read_one({"FUNCTION", "LIST"});
  libraries.reserve(functions.items.size());
  for (const Reply& library : functions.items) libraries.push_back(library.field("library_name").text);
  if (!libraries.empty())
    report.warning("function_libraries",
                   "the source's function libraries will not be copied: " + shown(libraries));
  const std::string memory = info_of(server, "memory");
  const std::string policy = info_line(memory, "maxmemory_policy:");
  const auto space = attempt(cluster, to(contract::kGetNamespace, target.ns));
  if (number_after(memory, "\nmaxmemory:") > 0 && policy != "noeviction" && is_success(space) &&
      space->settings.eviction == Eviction::kNone) {
    report.warning("eviction", "the source evicts keys (" + policy + "), but namespace " + target.ns +
                                   " rejects writes when full; for a cache, run patronusctl " +
                                   (space->application.empty() ? "namespace set " + target.ns
                                                               : "app set " + space->application) +
                                   " --eviction " + (policy.starts_with("volatile") ? "expiring" : "oldest"));
  }
}

// Redis needs about as many bytes for a key as Patronus counts, or fewer.
void check_server_memory(Side& server, uint64_t added_bytes, CheckReport& report) {
  const std::string memory = info_of(server, "memory");
  if (memory.empty())
    return report.warning("quota_unknown", server.name() + " does not report its maxmemory setting");
  const int64_t limit = number_after(memory, "\nmaxmemory:");
  if (limit == 0) return report.ok("quota", server.name() + " has no maxmemory limit");
  const auto free_bytes =
      static_cast<uint64_t>(std::max<int64_t>(limit - number_after(memory, "\nused_memory:"), 0));
  const std::string facts = "the export adds at most about " + rounded_size(added_bytes) + ", and " +
                            server.name() + " has " + rounded_size(free_bytes) +
                            " free before reaching maxmemory";
  added_bytes > free_bytes ? report.problem("quota", facts) : report.ok("quota", facts);
}

std::string tally_text(const KeyTally& tally, const std::string& before, const std::string& after) {
  return before + counted(tally.count, "key") + after + ": " + tally.examples;
}

void check_keys(const SourceScan& scan, Copier& copier, CheckReport& report) {
  const size_t findings = report.findings.size();
  for (const Difference& refused : copier.report().differences)
    report.problem("database", "database " + shown(refused.database) + " can't be copied: " + refused.reason);
  if (scan.of_modules.count > 0)
    report.problem("module_types", tally_text(scan.of_modules, "cannot copy ", " with a module data type"));
  if (scan.refused.count > 0)
    report.problem("key_limits", tally_text(scan.refused, "the destination can't store ", ""));
  if (scan.unreadable.count > 0)
    report.problem("unreadable", tally_text(scan.unreadable, "the source refused to return ", ""));
  if (scan.with_field_expiry.count > 0 && !copier.context().to.has_field_expiry()) {
    report.problem("field_expiry", tally_text(scan.with_field_expiry,
                                              "the destination does not support HPEXPIRE, so the fields of ",
                                              " would never expire"));
  }
  if (scan.shortened.count > 0)
    report.warning("long_ttl", tally_text(scan.shortened, "the TTL of ", " will be capped at ten years"));
  if (scan.keys == 0) {
    report.warning("source_empty", copier.context().from.name() + " has no keys");
  } else if (report.findings.size() == findings) {
    report.ok("keys", "the destination can store every key");
  }
}

void check_destination_keys(const SourceScan& scan, Copier& copier, CheckReport& report) {
  const CopyOptions& options = copier.options();
  if (scan.existing.count + scan.extra.count == 0)
    return report.ok("destination", "the destination is empty");
  if (options.follows && !options.mirrors)
    return report.problem("destination", "--follow requires an empty destination or --mirror");
  if (scan.existing.count > 0) {
    report.warning("exists",
                   copier.context().replaces
                       ? tally_text(scan.existing, "the copy will overwrite ", "")
                       : tally_text(scan.existing,
                                    "without --replace, the destination keeps its existing value for ", ""));
  }
  if (scan.extra.count == 0) return;
  if (!options.mirrors)
    return report.warning("extra", tally_text(scan.extra, "without --mirror, the destination keeps ",
                                              " not present in the source"));
  if (const std::optional<std::string> refusal = copier.mirror_refusal(static_cast<int64_t>(scan.keys)))
    return report.problem("mirror", "--mirror will not delete any keys because " + *refusal);
  report.warning("extra", tally_text(scan.extra, "--mirror will delete ", " not present in the source"));
}

void check_following(Copier& copier, CheckReport& report) {
  try {
    for (Side* side : {&copier.context().from, &copier.context().to})
      (void)side->changes(copier.options().database);
    report.ok("follow", "both sides support the change tracking required by --follow");
  } catch (const Stop& refusal) {
    if (refusal.message.empty()) throw;
    report.problem("follow", refusal.message);
  }
}

// A check can't measure writes, so it scales the reads that it has timed. The source is read twice. Writing a
// key to the destination and comparing it costs several short reads, and so does a run of its elements.
uint64_t estimate_seconds(const SourceScan& scan) {
  constexpr double kReadsPerKey = 12;
  constexpr double kReadsPerElement = 1;
  constexpr double kMsPerMiB = 30;
  const double read_ms =
      static_cast<double>(scan.destination_ms) / static_cast<double>(std::max<uint64_t>(scan.keys, 500));
  const double ms = 2 * static_cast<double>(scan.source_ms) +
                    read_ms * (kReadsPerKey * static_cast<double>(scan.keys) +
                               kReadsPerElement * static_cast<double>(scan.elements)) +
                    kMsPerMiB * static_cast<double>(scan.bytes) / limits::kMiB;
  return static_cast<uint64_t>(ms / 1'000) + 1;
}

}  // namespace

CheckReport check_move(Cluster& cluster, const MoveTarget& target, Copier& copier, bool imports) {
  CopyContext& sides = copier.context();
  Side& server = imports ? sides.from : sides.to;
  CheckReport report;
  report.findings.push_back(target.finding);
  check_server_version(server, report);
  if (imports) check_source_features(cluster, target, server, report);
  check_key_events(sides.from, sides.to, sides.replaces, report);
  if (copier.options().follows) check_following(copier, report);
  Result<> usable = copier.check_servers();
  copier.find_databases();
  const SourceScan scan = scan_source(copier, imports);
  if (usable.ok()) usable = sides.from.check_current();
  if (!usable.ok()) report.problem("replication", usable.message());
  check_keys(scan, copier, report);
  check_destination_keys(scan, copier, report);
  // What --mirror frees in one database doesn't count for another, which may have a quota of its own.
  AddedBytes added;
  uint64_t all_added = 0;
  for (const auto& [database, bytes] : scan.added_bytes)
    all_added += added[redis_database(target.ns, database)] =
        static_cast<uint64_t>(std::max<int64_t>(bytes, 0));
  imports ? check_quotas(cluster, MovedProtocol::kRedis, added, report)
          : check_server_memory(server, all_added, report);
  report.keys = scan.keys;
  report.bytes = scan.bytes;
  report.estimated_seconds = estimate_seconds(scan);
  return report;
}

}  // namespace patronus::ctl::moving
