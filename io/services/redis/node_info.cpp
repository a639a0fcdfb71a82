// What a node tells Redis clients about itself: INFO, CONFIG, and the replies for those that ask a Sentinel.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/number_text.h"
#include "core/state/redis/text.h"
#include "io/services/redis/command_table.h"
#include "io/services/redis/limits.h"
#include "io/services/redis/sentinel.h"
#include "io/services/redis/session.h"

namespace patronus::redis {
namespace {

using Fields = std::vector<std::pair<std::string, std::string>>;

void reply_fields(const Fields& fields, ReplyWriter& out) {
  out.map(fields.size());
  for (const auto& [name, value] : fields) {
    out.text(name);
    out.text(value);
  }
}

bool may_read(const Asked& asked, std::string_view ns) {
  return asked.server.gateway.authorize(asked.session.caller, Action::kRead, ns) == Permission::kGiven;
}

size_t voters_of(const StateView& store) {
  return static_cast<size_t>(
      std::ranges::count(store.members().configuration().members, MemberState::kVoter, &Member::state));
}

std::string run_id(const Asked& asked) {
  const Gateway& gateway = asked.server.gateway;
  return (to_hex(hash64(gateway.self())) + gateway.cluster_id().hex()).substr(0, 40);
}

// Of the selected database, if it has a quota.
struct Memory {
  size_t used = 0;
  size_t most = 0;
  std::string policy;

  explicit Memory(const Asked& asked) {
    const StateView& store = asked.server.gateway.store();
    const std::string ns = asked.session.ns();
    const NamespaceSettings& settings = store.registry().settings(ns);
    const std::optional<size_t> quota =
        may_read(asked, ns) ? store.registry().quota_of(settings) : std::nullopt;
    used = quota ? store.kv().space(ns).used_bytes() : store.bytes();
    most = quota.value_or(Room::of(0, store.quota(), protocol::kNewest).edits);
    policy = !quota || settings.eviction == Eviction::kNone ? "noeviction"
             : settings.eviction == Eviction::kExpiring     ? "volatile-ttl"
                                                            : "allkeys-lru";
  }
};

std::string in_mebibytes(size_t bytes) {
  const std::string hundredths = std::to_string(100 + bytes * 100 / limits::kMiB % 100);
  return std::to_string(bytes / limits::kMiB) + '.' + hundredths.substr(1) + 'M';
}

// The mean time to live is that of a sample.
Fields keyspace_fields(const Asked& asked) {
  constexpr size_t kSamples = 16;
  const Keys& keys = asked.server.gateway.store().kv();
  Fields fields;
  for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
    const std::string ns = redis_database(asked.session.first_namespace, database);
    const Space& space = keys.space(ns);
    if (space.count() == 0 || !may_read(asked, ns)) continue;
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

Fields master_fields(const Asked& asked, std::string_view name) {
  const size_t voters = voters_of(asked.server.gateway.store());
  return {{"name", std::string(name)},
          {"ip", asked.server.address.host},
          {"port", std::to_string(asked.server.address.port)},
          {"runid", run_id(asked)},
          {"flags", "master"},
          {"role-reported", "master"},
          {"num-slaves", "0"},
          {"num-other-sentinels", std::to_string(std::max<size_t>(voters, 1) - 1)},
          {"quorum", std::to_string(voters / 2 + 1)}};
}

}  // namespace

void answer_info(const Asked& asked) {
  const ServerView& server = asked.server;
  const Memory memory(asked);
  const int64_t uptime_s = in_ms(server.uptime) / 1'000;
  const std::pair<std::string_view, Fields> sections[] = {
      {"Server",
       {{"redis_version", std::string(kRedisVersion)},
        {"redis_mode", "standalone"},
        {"arch_bits", std::to_string(8 * sizeof(size_t))},
        {"run_id", run_id(asked)},
        {"tcp_port", std::to_string(server.address.port)},
        {"uptime_in_seconds", std::to_string(uptime_s)},
        {"uptime_in_days", std::to_string(uptime_s / 86'400)},
        {"patronus_version", std::string(server.version)},
        {"patronus_node", server.gateway.self()},
        {"patronus_leader", server.gateway.leader()}}},
      {"Clients",
       {{"connected_clients", std::to_string(server.clients)},
        {"blocked_clients", std::to_string(server.blocked)}}},
      {"Memory",
       {{"used_memory", std::to_string(memory.used)},
        {"used_memory_human", in_mebibytes(memory.used)},
        {"maxmemory", std::to_string(memory.most)},
        {"maxmemory_human", in_mebibytes(memory.most)},
        {"maxmemory_policy", memory.policy}}},
      {"Persistence", {{"loading", server.gateway.vouches(server.now) ? "0" : "1"}}},
      // Any node accepts any command.
      {"Replication", {{"role", "master"}, {"connected_slaves", "0"}}},
      {"Cluster", {{"cluster_enabled", "0"}}},
      {"Keyspace", keyspace_fields(asked)},
  };
  std::string text;
  for (const auto& [section, fields] : sections) {
    const auto names_it = [own = lower_case(section)](std::string_view word) {
      return is_word(word, own) || is_word(word, "all") || is_word(word, "default") ||
             is_word(word, "everything");
    };
    if (asked.words.size() > 1 && std::ranges::none_of(asked.words.subspan(1), names_it)) continue;
    text.append(text.empty() ? "# " : "\r\n# ").append(section).append("\r\n");
    for (const auto& [name, value] : fields) text.append(name).append(":").append(value).append("\r\n");
  }
  asked.out.prose(text);
}

// To set notify-keyspace-events is a write, and doesn't come here.
void answer_config(const Asked& asked) {
  const Words words = asked.words;
  const bool gets = is_word(words[1], "get");
  if (!gets && !is_word(words[1], "set")) return asked.out.error(unknown_subcommand(words));
  if (words.size() < (gets ? 3U : 4U))
    return asked.out.error(wrong_word_count(gets ? "config|get" : "config|set"));
  if (!gets) {
    return asked.out.error(
        "ERR Unknown option or number of arguments for CONFIG SET - '" +
        std::string(words[2].substr(0, 128)) +
        "'; it sets only notify-keyspace-events. For memory and eviction, use patronusctl namespace set");
  }
  const Memory memory(asked);
  const std::optional<KeyView> events =
      asked.server.gateway.store().get(kKeyEventsNamespace, asked.session.first_namespace);
  Fields fields{{"appendfsync", "always"},
                {"appendonly", "yes"},
                {"cluster-enabled", "no"},
                {"databases", std::to_string(limits::kRedisDatabases)},
                {"lua-time-limit", std::to_string(in_ms(limits::kScriptTimeMax))},
                {"maxclients", std::to_string(asked.server.clients_max)},
                {"maxmemory", std::to_string(memory.most)},
                {"maxmemory-policy", memory.policy},
                {"notify-keyspace-events", std::string(events ? events->value : "")},
                {"port", std::to_string(asked.server.address.port)},
                {"proto-max-bulk-len", std::to_string(limits::kWideValueBytesMax)},
                {"save", ""},
                {"timeout", "0"}};
  std::erase_if(fields, [&](const auto& field) {
    return std::ranges::none_of(words.subspan(2),
                                [&](auto pattern) { return glob_matches(lower_case(pattern), field.first); });
  });
  reply_fields(fields, asked.out);
}

// A node that can't serve names no master, so that the client asks the next one.
void answer_sentinel(const Asked& asked) {
  const Words words = asked.words;
  ReplyWriter& out = asked.out;
  const auto asks = [&](std::string_view what, size_t count) {
    return is_word(words[1], what) && words.size() == count;
  };
  if (asks("masters", 2)) {
    out.array(asked.server.serves ? kMasterNames.size() : 0);
    for (const std::string_view name : kMasterNames) {
      if (asked.server.serves) reply_fields(master_fields(asked, name), out);
    }
  } else if (asks("master", 3)) {
    asked.server.serves ? reply_fields(master_fields(asked, words[2]), out) : out.error(kNoLeader);
  } else if (asks("get-master-addr-by-name", 3)) {
    if (words[2].size() <= limits::kRedisNameBytesMax) asked.session.master = words[2];
    if (!asked.server.serves) return out.null_array();
    out.array(2);
    out.text(asked.server.address.host);
    out.text(std::to_string(asked.server.address.port));
  } else if (asks("sentinels", 3)) {
    const std::map<NodeId, Address> others = other_sentinels(asked.server.gateway);
    out.array(others.size());
    for (const auto& [id, address] : others)
      reply_fields(
          {{"name", id}, {"ip", address.host}, {"port", std::to_string(address.port)}, {"flags", "sentinel"}},
          out);
  } else if (asks("replicas", 3) || asks("slaves", 3)) {
    out.array(0);
  } else {
    out.error(unknown_subcommand(words));
  }
}

void answer_role(const Asked& asked) {
  asked.out.array(3);
  asked.out.text("master");
  asked.out.number(static_cast<int64_t>(asked.server.gateway.store().applied().value));
  asked.out.array(0);
}

void answer_wait(const Asked& asked) {
  if (!exact_number(asked.words[1]) || !exact_number(asked.words[2])) return asked.out.error(kNoInteger);
  asked.out.number(static_cast<int64_t>(voters_of(asked.server.gateway.store()) / 2));
}

}  // namespace patronus::redis
