#include "io/redis/session.h"

#include <algorithm>
#include <utility>

#include "core/base/number_text.h"
#include "io/base/text.h"
#include "io/redis/limits.h"
#include "io/redis/protocol/words.h"

namespace patronus::redis {
namespace {

// Clients choose what they use by the version. This is the one whose commands and errors nodes have.
constexpr std::string_view kRedisVersion = "7.0.0";

constexpr std::string_view kNoAuthentication = "NOAUTH Authentication required.";

bool is_client_name(std::string_view name) {
  return name.size() <= limits::kRedisNameBytesMax &&
         std::all_of(name.begin(), name.end(), [](char c) { return c >= '!' && c <= '~'; });
}
constexpr std::string_view kBadClientName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

std::string describe(const Session& session) {
  return "id=" + std::to_string(session.id) + " name=" + session.name +
         " db=" + std::to_string(session.database) + " user=" + session.user +
         " resp=" + std::to_string(session.protocol) + "\n";
}

void answer_client(const std::vector<std::string>& words, Session& session, ReplyWriter& out) {
  const std::string& what = words[1];
  const size_t count = words.size();
  if (is_word(what, "id") && count == 2) return out.number(static_cast<int64_t>(session.id));
  if (is_word(what, "info") && count == 2) return out.prose(describe(session));
  if (is_word(what, "getname") && count == 2)
    return session.name.empty() ? out.null() : out.text(session.name);
  if (is_word(what, "setname") && count == 3) {
    if (!is_client_name(words[2])) return out.error(kBadClientName);
    session.name = words[2];
    return out.ok();
  }
  // Libraries send these. Nothing here depends on them.
  const bool is_ignored = (is_word(what, "setinfo") && count == 4) ||
                          ((is_word(what, "no-evict") || is_word(what, "no-touch")) && count == 3);
  return is_ignored ? out.ok() : out.error(unknown_subcommand(words));
}

// The fields that clients read, and who answers.
void answer_info(const std::vector<std::string>& words, const Session& session, const ServerView& server,
                 ReplyWriter& out) {
  const Store& store = server.gateway.store();
  const std::string ns = session.ns();
  const bool may_read = server.gateway.authorize(session.caller, Action::kRead, ns) == Permission::kGiven;
  const std::string keys = std::to_string(may_read ? store.kv().count(ns) : 0);
  // Of the database, if it has a quota.
  const NamespaceSettings& settings = store.registry().settings(ns);
  const std::optional<size_t> quota = may_read ? store.registry().quota_of(settings) : std::nullopt;
  const size_t used = quota ? store.kv().space(ns).used_bytes() : store.bytes();
  const size_t most = quota.value_or(Room::of(0, store.quota(), protocol::kNewest).edits);
  const bool evicts = quota && settings.eviction == Eviction::kExpiring;
  const std::pair<std::string_view, std::string> sections[] = {
      {"Server", "redis_version:" + std::string(kRedisVersion) +
                     "\r\nredis_mode:standalone\r\npatronus_version:" + std::string(server.version) +
                     "\r\npatronus_node:" + server.gateway.self() +
                     "\r\npatronus_leader:" + server.gateway.leader() + "\r\n"},
      {"Clients", "connected_clients:" + std::to_string(server.clients) + "\r\n"},
      {"Memory", "used_memory:" + std::to_string(used) + "\r\nmaxmemory:" + std::to_string(most) +
                     "\r\nmaxmemory_policy:" + (evicts ? "volatile-ttl" : "noeviction") + "\r\n"},
      {"Persistence", "loading:0\r\n"},
      // Any node accepts any command.
      {"Replication", "role:master\r\nconnected_slaves:0\r\n"},
      {"Keyspace", "db" + std::to_string(session.database) + ":keys=" + keys + ",expires=0,avg_ttl=0\r\n"},
  };
  const auto wants = [&](std::string_view section) {
    return words.size() == 1 || std::any_of(words.begin() + 1, words.end(), [&](const std::string& word) {
             return is_word(word, lower_case(section)) || is_word(word, "all") || is_word(word, "default") ||
                    is_word(word, "everything");
           });
  };
  std::string text;
  for (const auto& [name, fields] : sections) {
    if (wants(name)) text += (text.empty() ? "# " : "\r\n# ") + std::string(name) + "\r\n" + fields;
  }
  out.prose(text);
}

std::optional<std::string> read_hello_options(const std::vector<std::string>& words, Greeting& greeting) {
  for (size_t i = 2; i < words.size(); ++i) {
    const size_t more = words.size() - 1 - i;
    if (is_word(words[i], "auth") && more >= 2) {
      greeting.credentials = {words[i + 1], words[i + 2]};
      i += 2;
    } else if (is_word(words[i], "setname") && more >= 1) {
      greeting.client_name = words[++i];
      if (!is_client_name(words[i])) return std::string(kBadClientName);
    } else {
      return "ERR Syntax error in HELLO option '" + words[i] + "'";
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> obstacle(Gateway& gateway, Session& session, const CommandInfo& info, Now now) {
  if (session.is_known() && !gateway.confirm(session.caller, now)) session.caller = {};
  if (info.command == Command::kAuth || info.command == Command::kHello || info.command == Command::kQuit)
    return std::nullopt;
  if (!session.is_known()) return std::string(kNoAuthentication);
  if (info.kind == CommandKind::kLocal) return std::nullopt;
  const auto action = info.kind == CommandKind::kWrite ? Action::kWrite : Action::kRead;
  const Permission permission = gateway.authorize(session.caller, action, session.ns());
  if (permission == Permission::kGiven) return std::nullopt;
  // There may be a grant that this node hasn't heard of.
  if (!gateway.vouches(now)) return std::string(kNoLeader);
  if (permission == Permission::kNeedsRole)
    return "NOPERM User " + session.user + " has no permissions to run the '" + std::string(info.name) +
           "' command";
  return "NOPERM No permissions to access a key";
}

std::variant<Greeting, std::string> read_greeting(Command command, const std::vector<std::string>& words) {
  Greeting greeting;
  if (command == Command::kAuth) {
    if (words.size() > 3) return std::string(kSyntaxError);
    greeting.credentials = {words.size() == 3 ? words[1] : "default", words.back()};
    return greeting;
  }
  if (words.size() == 1) return greeting;
  const std::optional<int64_t> version = exact_number(words[1]);
  if (!version) return "ERR Protocol version is not an integer or out of range";
  if (*version < 2 || *version > 3) return "NOPROTO unsupported protocol version";
  greeting.protocol = static_cast<int>(*version);
  if (auto error = read_hello_options(words, greeting)) return std::move(*error);
  return greeting;
}

void answer_hello(const Greeting& greeting, Session& session, ReplyWriter& out) {
  if (greeting.client_name) session.name = *greeting.client_name;
  out.map(7);
  for (const auto& [name, value] : {std::pair<std::string_view, std::string_view>{"server", "redis"},
                                    {"version", kRedisVersion},
                                    {"mode", "standalone"},
                                    {"role", "master"}}) {
    out.text(name);
    out.text(value);
  }
  out.text("proto");
  out.number(session.protocol);
  out.text("id");
  out.number(static_cast<int64_t>(session.id));
  out.text("modules");
  out.array(0);
}

void answer_local(const CommandInfo& info, const std::vector<std::string>& words, Session& session,
                  const ServerView& server, ReplyWriter& out) {
  switch (info.command) {
    case Command::kPing:
      if (words.size() > 2) return out.error(wrong_word_count(info.name));
      return words.size() == 1 ? out.simple("PONG") : out.text(words[1]);
    case Command::kEcho:
      return out.text(words[1]);
    case Command::kSelect: {
      const std::optional<int64_t> number = exact_number(words[1]);
      if (!number) return out.error(kNoInteger);
      if (*number < 0 || *number >= limits::kRedisDatabases) return out.error("ERR DB index is out of range");
      session.database = *number;
      return out.ok();
    }
    case Command::kTime: {
      const int64_t ms = server.gateway.cluster_stamp(server.now).wall_ms;
      out.array(2);
      out.text(std::to_string(ms / 1'000));
      return out.text(std::to_string(ms % 1'000 * 1'000));
    }
    case Command::kClient:
      return answer_client(words, session, out);
    case Command::kInfo:
      return answer_info(words, session, server, out);
    default:
      return answer_command(words, out);
  }
}

}  // namespace patronus::redis
