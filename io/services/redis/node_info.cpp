#include "io/services/redis/node_info.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/hash.h"
#include "core/base/number_text.h"
#include "core/base/text.h"
#include "core/node/scripts/limits.h"
#include "core/state/redis/call.h"
#include "core/state/redis/text.h"
#include "io/node/activity/report.h"
#include "io/services/redis/command_table.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/memory_peaks.h"
#include "io/services/redis/session.h"

namespace patronus::redis {
namespace {

bool may_read(const Asked& request, std::string_view ns) {
  return request.server.gateway.authorize(request.session.caller, Action::kRead, ns) == Permission::kGiven;
}

// Memory statistics for the quota that applies to the selected database: its own, its application's, or the
// cluster's.
struct Memory {
  size_t used = 0;
  size_t peak = 0;
  size_t most = 0;
  std::string policy;

  explicit Memory(const Asked& request) {
    const StateView& store = request.server.gateway.store();
    const std::string ns = request.session.ns();
    const Budget budget = store.registry().budget_of(ns);
    const std::optional<size_t> quota = may_read(request, ns) ? budget.quota : std::nullopt;
    used = quota ? store.kv().used_bytes(budget) : store.bytes();
    peak = quota ? request.server.peaks.of_budget(store, budget) : request.server.peaks.of_cluster(store);
    most = quota.value_or(Room::of(0, store.quota(), protocol::kNewest).edits);
    policy = !quota || budget.eviction == Eviction::kNone ? "noeviction"
             : budget.eviction == Eviction::kExpiring     ? "volatile-ttl"
                                                          : "allkeys-lru";
  }
};

// The caller's connection limit on one node.
size_t clients_max(const Asked& request) {
  const Gateway& gateway = request.server.gateway;
  const Application* own =
      gateway.store().registry().application(gateway.application_of(request.session.caller.user));
  return std::min(request.server.clients_max,
                  own == nullptr ? SIZE_MAX : own->connections_max.value_or(SIZE_MAX));
}

std::string in_mebibytes(size_t bytes) {
  const std::string hundredths = std::to_string(100 + bytes * 100 / limits::kMiB % 100);
  return std::to_string(bytes / limits::kMiB) + '.' + hundredths.substr(1) + 'M';
}

// avg_ttl is estimated from a sample of the keys.
Fields keyspace_fields(const Asked& request) {
  constexpr size_t kSamples = 16;
  const Keys& keys = request.server.gateway.store().kv();
  Fields fields;
  for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
    const std::string ns = redis_database(request.session.first_namespace, database);
    const Space& space = keys.space(ns);
    if (space.count() == 0 || !may_read(request, ns)) continue;
    const size_t expiring = std::min(space.expiring.size(), space.count());
    const size_t samples = std::min(expiring, kSamples);
    int64_t mean_ms = 0;
    for (size_t i = 0; i < samples; ++i) {
      const int64_t end_ms =
          space.expiring.after((2 * i + 1) * space.expiring.size() / (2 * samples))->expires_lease_ms();
      mean_ms += std::max<int64_t>(end_ms - keys.lease_ms(), 0) / static_cast<int64_t>(samples);
    }
    fields.emplace_back("db" + std::to_string(database), "keys=" + std::to_string(space.count()) +
                                                             ",expires=" + std::to_string(expiring) +
                                                             ",avg_ttl=" + std::to_string(mean_ms));
  }
  return fields;
}

// The sum over the databases that the caller may read.
uint64_t sum_of_databases(const Asked& request,
                          const std::function<uint64_t(std::string_view ns)>& count_of) {
  uint64_t all = 0;
  for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
    const std::string ns = redis_database(request.session.first_namespace, database);
    if (const uint64_t count = count_of(ns); count > 0 && may_read(request, ns)) all += count;
  }
  return all;
}

Fields stats_fields(const Asked& request, const activity::Gathered& all,
                    const std::vector<activity::CommandCount>& commands) {
  const StateView& store = request.server.gateway.store();
  const uint64_t expired =
      sum_of_databases(request, [&](std::string_view ns) { return store.change_log().feed().expired(ns); });
  const uint64_t evicted =
      sum_of_databases(request, [&](std::string_view ns) { return store.kv().evicted(ns); });
  activity::CommandCount sum;
  for (const activity::CommandCount& command : commands) sum.add(command);
  return {{"total_connections_received", std::to_string(all.sum(&activity::RedisReport::accepted))},
          {"total_commands_processed", std::to_string(sum.calls)},
          {"instantaneous_ops_per_sec", std::to_string(all.sum(&activity::RedisReport::per_second))},
          {"total_net_input_bytes", std::to_string(sum.bytes_in)},
          {"total_net_output_bytes", std::to_string(sum.bytes_out)},
          {"rejected_connections", std::to_string(all.sum(&activity::RedisReport::refused))},
          {"expired_keys", std::to_string(expired)},
          {"evicted_keys", std::to_string(evicted)},
          {"keyspace_hits", std::to_string(sum.hits)},
          {"keyspace_misses", std::to_string(sum.misses)},
          {"tracking_total_keys", std::to_string(all.sum(&activity::RedisReport::tracked_keys))},
          {"tracking_total_items", std::to_string(all.sum(&activity::RedisReport::tracked_reads))},
          {"tracking_total_prefixes", std::to_string(all.sum(&activity::RedisReport::tracked_prefixes))},
          {"total_error_replies", std::to_string(sum.errors)},
          {"patronus_missing_nodes", std::to_string(all.missing.size())}};
}

// Nodes count rejected commands as failed, so rejected_calls is always 0.
Fields command_fields(const std::vector<activity::CommandCount>& commands) {
  Fields fields;
  for (const activity::CommandCount& counts : commands) {
    if (counts.command == "unknown") continue;
    const uint64_t hundredths = counts.latency_ns / 10 / std::max<uint64_t>(counts.calls, 1);
    fields.emplace_back("cmdstat_" + counts.command,
                        "calls=" + std::to_string(counts.calls) +
                            ",usec=" + std::to_string(counts.latency_ns / 1'000) +
                            ",usec_per_call=" + std::to_string(hundredths / 100) + "." +
                            std::to_string(100 + hundredths % 100).substr(1) +
                            ",rejected_calls=0,failed_calls=" + std::to_string(counts.errors));
  }
  return fields;
}

Fields error_fields(const activity::Gathered& all) {
  Fields fields;
  for (const activity::ErrorRow& row : all.errors())
    fields.emplace_back("errorstat_" + row.code, "count=" + std::to_string(row.count));
  return fields;
}

// `section` is in lower case.
bool wants_section(Words args, std::string_view section) {
  const bool is_default = section != "commandstats";
  if (args.size() == 1) return is_default;
  return std::ranges::any_of(args.subspan(1), [&](std::string_view word) {
    return is_word(word, section) || is_word(word, "all") || is_word(word, "everything") ||
           (is_default && is_word(word, "default"));
  });
}

// The minimum number of other nodes that have each acknowledged write on disk.
int64_t confirming_nodes(const Asked& request) {
  return static_cast<int64_t>(voters_of(request.server.gateway.store()) / 2);
}

// Replies with an error and returns true unless the last argument is a valid timeout.
bool refuse_bad_timeout(const Asked& request) {
  const std::optional<int64_t> timeout_ms = exact_number(request.words.back());
  if (timeout_ms >= 0) return false;
  request.out.error(timeout_ms ? "ERR timeout is negative" : "ERR timeout is not an integer or out of range");
  return true;
}

}  // namespace

void reply_fields(const Fields& fields, ReplyWriter& out) {
  out.map(fields.size());
  for (const auto& [name, value] : fields) {
    out.text(name);
    out.text(value);
  }
}

void reply_sections(const Asked& request, std::span<const InfoSection> sections) {
  std::string text;
  for (const auto& [section, fields] : sections) {
    if (!wants_section(request.words, ascii_lower(section))) continue;
    text.append(text.empty() ? "# " : "\r\n# ").append(section).append("\r\n");
    for (const auto& [name, value] : fields) text.append(name).append(":").append(value).append("\r\n");
  }
  request.out.prose(text);
}

size_t voters_of(const StateView& store) {
  return static_cast<size_t>(
      std::ranges::count(store.members().configuration().members, MemberState::kVoter, &Member::state));
}

std::string run_id(const Gateway& gateway, const NodeId& node) {
  return (to_hex(hash64(node)) + gateway.cluster_id().hex()).substr(0, 40);
}

void answer_info(const Asked& request) {
  const ServerView& server = request.server;
  const activity::Gathered none;
  const bool needs_nodes = wants_section(request.words, "clients") || wants_section(request.words, "stats") ||
                           wants_section(request.words, "commandstats") ||
                           wants_section(request.words, "errorstats");
  const activity::Gathered* all = needs_nodes ? server.ask_nodes({activity::Topic::kRedisInfo}) : &none;
  if (all == nullptr) return;
  const std::vector<activity::CommandCount> commands = all->commands();
  server.gateway.meter().add((1 + all->reports.size()) * commands.size() * limits::kRedisChangeWork);
  const Memory memory(request);
  const int64_t uptime_s = in_ms(server.uptime) / 1'000;
  const InfoSection sections[] = {
      {"Server",
       {{"redis_version", std::string(kRedisVersion)},
        {"redis_mode", "standalone"},
        {"arch_bits", std::to_string(8 * sizeof(size_t))},
        {"run_id", run_id(server.gateway, server.gateway.self())},
        {"tcp_port", std::to_string(server.address.port)},
        {"uptime_in_seconds", std::to_string(uptime_s)},
        {"uptime_in_days", std::to_string(uptime_s / 86'400)},
        {"patronus_version", std::string(server.version)},
        {"patronus_node", server.gateway.self()},
        {"patronus_leader", server.gateway.leader()}}},
      {"Clients",
       {{"connected_clients", std::to_string(all->sum(&activity::RedisReport::connected))},
        {"maxclients", std::to_string(clients_max(request))},
        {"blocked_clients", std::to_string(all->sum(&activity::RedisReport::blocked))},
        {"tracking_clients", std::to_string(all->sum(&activity::RedisReport::tracking))}}},
      {"Memory",
       {{"used_memory", std::to_string(memory.used)},
        {"used_memory_human", in_mebibytes(memory.used)},
        {"used_memory_peak", std::to_string(memory.peak)},
        {"used_memory_peak_human", in_mebibytes(memory.peak)},
        {"maxmemory", std::to_string(memory.most)},
        {"maxmemory_human", in_mebibytes(memory.most)},
        {"maxmemory_policy", memory.policy}}},
      // Nodes have none of Redis's files. redis-cli --stat needs these fields to tell that nothing is saved.
      {"Persistence",
       {{"rdb_bgsave_in_progress", "0"},
        {"aof_rewrite_in_progress", "0"},
        {"loading", server.gateway.vouches(server.now) ? "0" : "1"}}},
      {"Stats", stats_fields(request, *all, commands)},
      // Any node accepts any command.
      {"Replication", {{"role", "master"}, {"connected_slaves", "0"}}},
      {"Commandstats", command_fields(commands)},
      {"Errorstats", error_fields(*all)},
      {"Cluster", {{"cluster_enabled", "0"}}},
      {"Keyspace", keyspace_fields(request)},
  };
  reply_sections(request, sections);
}

void get_settings(const Asked& request) {
  const Words args = request.words;
  const Memory memory(request);
  const std::optional<KeyView> events =
      request.server.gateway.store().get(kKeyEventsNamespace, request.session.first_namespace);
  const Duration script_time =
      scripts::time_limit(request.server.gateway.store().registry(), request.session.first_namespace);
  Fields fields{{"appendfsync", "always"},
                {"appendonly", "yes"},
                {"cluster-enabled", "no"},
                {"databases", std::to_string(limits::kRedisDatabases)},
                {"latency-tracking", "no"},
                {"lua-time-limit", std::to_string(in_ms(script_time))},
                {"maxclients", std::to_string(clients_max(request))},
                {"maxmemory", std::to_string(memory.most)},
                {"maxmemory-policy", memory.policy},
                {"notify-keyspace-events", std::string(events ? events->value : "")},
                {"port", std::to_string(request.server.address.port)},
                {"proto-max-bulk-len", std::to_string(limits::kRedisValueBytesMax)},
                {"save", ""},
                {"slowlog-log-slower-than", std::to_string(limits::kSlowTime.count())},
                {"slowlog-max-len", std::to_string(limits::kSlowShown)},
                {"timeout", "0"}};
  std::erase_if(fields, [&](const auto& field) {
    return std::ranges::none_of(
        args.subspan(2), [&](auto pattern) { return glob_matches(ascii_lower(pattern), field.first); });
  });
  reply_fields(fields, request.out);
}

// CONFIG SET notify-keyspace-events is a write, and doesn't reach this handler.
void refuse_setting(const Asked& request) {
  request.out.error("ERR Unknown option or number of arguments for CONFIG SET - '" +
                    std::string(request.words[2].substr(0, 128)) +
                    "'; only notify-keyspace-events can be set. For memory and eviction settings, use "
                    "patronusctl app set or namespace set");
}

void answer_role(const Asked& request) {
  request.out.array(3);
  request.out.text("master");
  request.out.number(static_cast<int64_t>(request.server.gateway.store().applied().value));
  request.out.array(0);
}

void answer_wait(const Asked& request) {
  if (!exact_number(request.words[1])) return request.out.error(kNoInteger);
  if (!refuse_bad_timeout(request)) request.out.number(confirming_nodes(request));
}

// A node applies a write, and so confirms it, only once the write is on its own disk too.
void answer_waitaof(const Asked& request) {
  const std::optional<int64_t> local = exact_number(request.words[1]);
  if (!local) return request.out.error(kNoInteger);
  if (*local < 0 || *local > 1)
    return request.out.error("ERR value is out of range, value must between 0 and 1");
  if (exact_number(request.words[2]).value_or(-1) < 0) return request.out.error(kNotPositive);
  if (refuse_bad_timeout(request)) return;
  request.out.array(2);
  request.out.number(1);
  request.out.number(confirming_nodes(request));
}

}  // namespace patronus::redis
