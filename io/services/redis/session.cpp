#include "io/services/redis/session.h"

#include <algorithm>
#include <utility>

#include "core/base/number_text.h"
#include "core/state/redis/text.h"
#include "io/node/version_one/redis_writes.h"
#include "io/services/redis/client_list.h"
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

// Redis 7.2 refuses what it can't use. It is left out here, since libraries expect no error.
void set_library(Session& session, std::string_view attribute, std::string_view text) {
  if (!is_client_name(text)) return;
  const std::string given(text.substr(0, limits::kRedisLibraryBytesMax));
  const size_t blank = std::min(session.library.find(' '), session.library.size());
  if (is_word(attribute, "lib-name")) session.library.replace(0, blank, given);
  if (is_word(attribute, "lib-ver")) session.library.replace(blank, std::string::npos, " " + given);
}

void set_replies(const Asked& asked) {
  if (asked.words.size() != 3) return asked.out.error(wrong_word_count("client|reply"));
  Replies& replies = asked.session.replies;
  if (is_word(asked.words[2], "on")) {
    replies = Replies::kOn;
  } else if (is_word(asked.words[2], "off")) {
    replies = Replies::kOff;
  } else if (!is_word(asked.words[2], "skip")) {
    return asked.out.error(kSyntaxError);
  } else if (replies != Replies::kOff) {
    replies = Replies::kSkipsTwo;  // this reply is the first
  }
  asked.out.ok();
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
  if (is_word(what, "info") && count == 2)
    return out.prose(describe_client(asked.server.own, asked.server.address, asked.server.now.mono,
                                     asked.server.gateway.meter()));
  if (is_word(what, "list")) return list_clients(asked);
  if (is_word(what, "kill")) return kill_clients(asked);
  if (is_word(what, "reply")) return set_replies(asked);
  if (answer_tracking(asked)) return;
  if (is_word(what, "getname") && count == 2)
    return session.name.empty() ? out.null() : out.text(session.name);
  if (is_word(what, "setname") && count == 3) {
    if (!is_client_name(words[2])) return out.error(kBadClientName);
    session.name = words[2];
    return out.ok();
  }
  if (is_word(what, "setinfo") && count == 4) {
    set_library(session, words[2], words[3]);
    return out.ok();
  }
  // Libraries send these. Nothing here depends on them.
  const bool is_ignored = (is_word(what, "no-evict") || is_word(what, "no-touch")) && count == 3;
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
  if (permission == Permission::kGiven) {
    if (info.since <= version_of_reads(gateway.store().version())) return std::nullopt;
    // This node may not have applied the upgrade yet.
    return std::string(gateway.vouches(now) ? kNeedsUpgrade : kNoLeader);
  }
  // There may be a grant that this node hasn't heard of.
  if (!gateway.vouches(now)) return std::string(kNoLeader);
  if (permission == Permission::kNeedsRole)
    return "NOPERM User " + session.user + " has no permissions to run the '" + std::string(info.name) +
           "' command";
  return std::string(info.has(kShared) ? "NOPERM No permissions to access a channel" : kNoRightToKey);
}

bool refuse_unless_writer(const Asked& asked, std::string_view command) {
  const CommandInfo as_write{command, nullptr, 0, kWrites, kNoKeys, {}};
  const std::optional<std::string> refusal =
      obstacle(asked.server.gateway, asked.session, as_write, 0, asked.server.now);
  if (refusal) asked.out.error(*refusal);
  return refusal.has_value();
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
