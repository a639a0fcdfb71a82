#include "io/services/redis/session.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/number_text.h"
#include "core/state/redis/text.h"
#include "io/services/redis/connection.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {
namespace {

bool is_client_name(std::string_view name) {
  return name.size() <= limits::kRedisNameBytesMax &&
         std::all_of(name.begin(), name.end(), [](char c) { return c >= '!' && c <= '~'; });
}
constexpr std::string_view kBadClientName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

// The fields of Redis 7.0, since some clients need them all. Buffers that nodes don't have are empty.
std::string describe(const Connection& one, const ServerView& server) {
  const Session& session = one.session;
  const auto count_of = [&](ChannelKind kind) {
    return std::ranges::count_if(one.subscriptions, [&](const auto& each) { return each.first == kind; });
  };
  server.gateway.meter().add(limits::kRedisParsingWork + one.subscriptions.size() * limits::kLookedKeyWork);
  const auto field = [](const char* name, auto number) {
    return std::string(" ") + name + "=" + std::to_string(number);
  };
  const char* const flags = one.blocked ? "b" : one.subscriptions.empty() ? "N" : "P";
  return "id=" + std::to_string(session.id) + " addr=" + one.from.text() + " laddr=" + server.address.text() +
         " fd=-1 name=" + session.name + field("age", in_ms(server.now.mono - one.accepted_at) / 1'000) +
         field("idle", in_ms(server.now.mono - one.heard_at) / 1'000) + " flags=" + flags +
         field("db", session.database) + field("sub", count_of(ChannelKind::kChannel)) +
         field("psub", count_of(ChannelKind::kPattern)) + field("ssub", one.shard_channels) +
         field("multi", one.transaction.queued()) + field("qbuf", one.reader.buffered_bytes()) +
         " qbuf-free=0 argv-mem=0" + field("multi-mem", one.transaction.bytes()) + " rbs=0 rbp=0" +
         field("obl", one.output.size()) + " oll=0" + field("omem", one.place.output) +
         field("tot-mem", one.place.input + one.place.output) +
         " events=r cmd=" + std::string(one.last_command) + " user=" + session.user + " redir=-1" +
         field("resp", session.protocol) + "\n";
}

void list_clients(const Asked& asked) {
  const Words filter = asked.words.subspan(2);
  const bool by_type = filter.size() == 2 && is_word(filter[0], "type");
  const bool by_id = filter.size() >= 2 && is_word(filter[0], "id");
  if (!filter.empty() && !by_type && !by_id) return asked.out.error(kSyntaxError);
  const std::set<std::string_view> ids(filter.begin(), filter.end());
  std::string all;
  for (const Connection* other : asked.server.connections()) {
    if (by_type && !is_word(filter[1], other->subscriptions.empty() ? "normal" : "pubsub")) continue;
    if (by_id && !ids.contains(std::to_string(other->session.id))) continue;
    if (other->session.caller.user == asked.session.caller.user) all += describe(*other, asked.server);
  }
  asked.out.prose(all);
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

void answer_client(const Asked& asked) {
  const Words words = asked.words;
  Session& session = asked.session;
  ReplyWriter& out = asked.out;
  const std::string_view what = words[1];
  const size_t count = words.size();
  if (is_word(what, "id") && count == 2) return out.number(static_cast<int64_t>(session.id));
  if (is_word(what, "info") && count == 2) return out.prose(describe(asked.server.own, asked.server));
  if (is_word(what, "list")) return list_clients(asked);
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

std::optional<std::string> obstacle(const Gateway& gateway, const Session& session, const CommandInfo& info,
                                    int64_t database, Now now) {
  if (!session.is_known()) return std::string(kNoAuthentication);
  if (info.has(kRunsScripts) && !gateway.runs_scripts())
    return "ERR scripts are turned off by the cluster's setting redis_scripts";
  if (!info.has(kReads) && !info.has(kWrites)) return std::nullopt;
  const Permission permission =
      gateway.authorize(session.caller, info.has(kWrites) ? Action::kWrite : Action::kRead,
                        redis_database(session.first_namespace, info.has(kShared) ? 0 : database));
  if (permission == Permission::kGiven) return std::nullopt;
  // There may be a grant that this node hasn't heard of.
  if (!gateway.vouches(now)) return std::string(kNoLeader);
  if (permission == Permission::kNeedsRole)
    return "NOPERM User " + session.user + " has no permissions to run the '" + std::string(info.name) +
           "' command";
  return std::string(info.has(kShared) ? "NOPERM No permissions to access a channel" : kNoRightToKey);
}

std::variant<Greeting, std::string> read_greeting(bool is_auth, const std::vector<std::string>& words) {
  Greeting greeting;
  if (is_auth) {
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
  // Some clients read them by their position.
  for (const std::string_view text : {"server", "redis", "version"}) out.text(text);
  out.text(kRedisVersion);
  out.text("proto");
  out.number(session.protocol);
  out.text("id");
  out.number(static_cast<int64_t>(session.id));
  for (const std::string_view text : {"mode", "standalone", "role", "master", "modules"}) out.text(text);
  out.array(0);
}

}  // namespace patronus::redis
