#include "io/services/redis/session.h"

#include <algorithm>

#include "core/base/number_text.h"
#include "core/state/redis/text.h"
#include "io/contract/cluster/upgrade.h"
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

Result<> read_hello_options(const std::vector<std::string>& words, Greeting& greeting) {
  for (size_t i = 2; i < words.size(); ++i) {
    const size_t more = words.size() - 1 - i;
    if (is_word(words[i], "auth") && more >= 2) {
      greeting.credentials = {words[i + 1], words[i + 2]};
      i += 2;
    } else if (is_word(words[i], "setname") && more >= 1) {
      greeting.client_name = words[++i];
      if (!is_client_name(words[i])) return Error::invalid(std::string(kBadClientName));
    } else {
      return Error::invalid("ERR Syntax error in HELLO option '" + words[i] + "'");
    }
  }
  return {};
}

}  // namespace

void get_client_id(const Asked& asked) { asked.out.number(static_cast<int64_t>(asked.session.id)); }

void set_client_name(const Asked& asked) {
  if (!is_client_name(asked.words[2])) return asked.out.error(kBadClientName);
  asked.session.name = asked.words[2];
  asked.out.ok();
}

void get_client_name(const Asked& asked) {
  asked.session.name.empty() ? asked.out.null() : asked.out.text(asked.session.name);
}

void set_client_library(const Asked& asked) {
  const std::string attribute(asked.words[2].substr(0, limits::kRedisLibraryBytesMax));
  const bool is_name = is_word(attribute, "lib-name");
  if (!is_name && !is_word(attribute, "lib-ver"))
    return asked.out.error("ERR Unrecognized option '" + attribute + "'");
  const std::string text(asked.words[3].substr(0, limits::kRedisLibraryBytesMax));
  if (!is_client_name(text))
    return asked.out.error("ERR " + attribute + " cannot contain spaces, newlines or special characters.");
  std::string& library = asked.session.library;
  const size_t blank = std::min(library.find(' '), library.size());
  is_name ? library.replace(0, blank, text) : library.replace(blank, std::string::npos, " " + text);
  asked.out.ok();
}

// CLIENT NO-TOUCH, and CLIENT NO-EVICT, which has no effect.
void set_client_switch(const Asked& asked) {
  const bool is_on = is_word(asked.words[2], "on");
  if (!is_on && !is_word(asked.words[2], "off")) return asked.out.error(kSyntaxError);
  if (is_word(asked.words[1], "no-touch")) asked.session.is_no_touch = is_on;
  asked.out.ok();
}

void describe_own_connection(const Asked& asked) {
  const ServerView& server = asked.server;
  asked.out.prose(describe_client(server.own, server.address, server.now.mono, server.gateway.meter()));
}

void set_replies(const Asked& asked) {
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

void answer_read_mode(const Asked& asked) {
  asked.session.is_read_only = is_word(asked.words[0], "readonly");
  asked.out.ok();
}

std::optional<std::string> obstacle(const Gateway& gateway, const Session& session, const CommandInfo& info,
                                    int64_t database, Now now) {
  if (!session.is_known()) return std::string(kNoAuthentication);
  const protocol::Version version = gateway.store().version();
  if (version < std::max(info.since, protocol::kPrevious)) {
    // This node may not have applied the upgrade yet.
    if (!gateway.vouches(now)) return std::string(kNoLeader);
    if (version < protocol::kPrevious) return "LOADING " + contract::version_too_old(version);
    return "ERR not every node supports this command yet; finish upgrading all nodes first";
  }
  const ScriptService scripts = info.has(kRunsScripts) ? gateway.script_service() : ScriptService::kOn;
  if (scripts == ScriptService::kOff) return "ERR scripting is disabled by the cluster setting redis_scripts";
  if (scripts == ScriptService::kRefused)
    return "ERR scripting is disabled because node " + gateway.self() +
           " lacks seccomp; see patronusctl doctor";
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

bool refuse_unless_writer(const Asked& asked, std::string_view command) {
  const CommandInfo as_write{command, nullptr, 0, kWrites, kNoKeys, {}};
  const std::optional<std::string> refusal =
      obstacle(asked.server.gateway, asked.session, as_write, 0, asked.server.now);
  if (refusal) asked.out.error(*refusal);
  return refusal.has_value();
}

Result<Greeting> read_greeting(bool is_auth, const std::vector<std::string>& words) {
  Greeting greeting;
  if (is_auth) {
    if (words.size() > 3) return Error::invalid(std::string(kSyntaxError));
    greeting.credentials = {words.size() == 3 ? words[1] : "default", words.back()};
    return greeting;
  }
  if (words.size() == 1) return greeting;
  const std::optional<int64_t> version = exact_number(words[1]);
  if (!version) return Error::invalid("ERR Protocol version is not an integer or out of range");
  if (*version < 2 || *version > 3) return Error::invalid("NOPROTO unsupported protocol version");
  greeting.protocol = static_cast<int>(*version);
  TRY(read_hello_options(words, greeting));
  return greeting;
}

void answer_hello(const Greeting& greeting, Connection& client) {
  Session& session = client.session;
  session.protocol = greeting.protocol.value_or(session.protocol);
  ReplyWriter out = client.out();
  if (greeting.client_name) session.name = *greeting.client_name;
  out.map(client.is_at_sentinel_port ? 6 : 7);
  // Some clients read them by their position.
  for (const std::string_view text : {"server", "redis", "version"}) out.text(text);
  out.text(kRedisVersion);
  out.text("proto");
  out.number(session.protocol);
  out.text("id");
  out.number(static_cast<int64_t>(session.id));
  out.text("mode");
  out.text(client.is_at_sentinel_port ? "sentinel" : "standalone");
  if (!client.is_at_sentinel_port) {
    out.text("role");
    out.text("master");
  }
  out.text("modules");
  out.array(0);
}

}  // namespace patronus::redis
