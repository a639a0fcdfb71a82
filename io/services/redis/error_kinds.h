// Describes an error reply for the application's list of errors. Replies can quote keys and values, and a
// script can return any text, so all that is shown comes from a table.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "core/base/text.h"
#include "core/state/redis/commands.h"

namespace patronus::redis {

struct ErrorKind {
  std::string_view prefix;  // of the reply
  std::string_view reason;

  [[nodiscard]] std::string_view code() const { return prefix.substr(0, prefix.find(' ')); }
};

inline constexpr ErrorKind kUnknownCommand{"ERR unknown command '", "unsupported command"};
inline constexpr ErrorKind kUnknownSubcommand{"ERR unknown subcommand '", "unsupported subcommand"};

inline constexpr auto kErrorKinds = std::to_array<ErrorKind>({
    kUnknownCommand,
    kUnknownSubcommand,
    {"ERR Unknown Redis command", "the script calls an unsupported command"},
    {"ERR Unknown option", "unsupported option"},
    {"ERR wrong number of arguments", "wrong number of arguments"},
    {"ERR syntax error", "syntax error"},
    {"ERR value is not", "an argument or the stored value is not a valid number"},
    {"ERR invalid expire time", "invalid expire time"},
    {"ERR no such key", "the key does not exist"},
    {"ERR DB index", "the database number is out of range"},
    {"ERR max number of clients", "too many connections"},
    {"ERR a command is limited", "the command is too large"},
    {"ERR transaction exceeds", "the transaction is too large"},
    {"ERR string exceeds", "the value is too large"},
    {"ERR this is too much", "too much work for one command"},
    {"ERR scripting is disabled", "scripting is disabled"},
    {"ERR Error compiling script", "the script has a syntax error"},
    {"ERR the script was ended", "the script exceeded its time limit"},
    {"ERR the script needs", "the script exceeded its memory limit"},
    {"WRONGTYPE ", "the key holds another type of value"},
    {"OOM the log", "a disk is full"},
    {"OOM ", "a quota is used up"},
    {"NOPERM ", "the token lacks permission"},
    {"NOAUTH ", "the token is no longer valid"},
    {"WRONGPASS ", "wrong user name or token"},
    {"NOSCRIPT ", "the script is not loaded; most clients then send it again"},
    {"NOGROUP ", "the stream or consumer group does not exist"},
    {"BUSYGROUP ", "the consumer group already exists"},
    {"BUSYKEY ", "the key already exists"},
    {"EXECABORT ", "an earlier command of the transaction failed"},
    {"CLUSTERDOWN ", "the cluster had no leader"},
    {"LOADING ", "the cluster was not ready"},
    {"TRYAGAIN ", "too many commands were in progress"},
    {"UNCERTAIN ", "the write was not confirmed in time"},
    {"UNBLOCKED ", "the stream or consumer group was deleted"},
    {"NOPROTO ", "unsupported protocol version"},
    {"INVALIDOBJ ", "the HyperLogLog is corrupt"},
});

// `reply` is without the leading '-'.
[[nodiscard]] inline ErrorKind kind_of_error(std::string_view reply) {
  const auto found = std::ranges::find_if(
      kErrorKinds, [&](const ErrorKind& kind) { return reply.starts_with(kind.prefix); });
  return found != kErrorKinds.end() ? *found : ErrorKind{"ERR", ""};
}

// Commands and subcommands of Redis, Valkey and their modules that nodes lack, besides those for which
// unknown_command() has an explanation.
inline constexpr std::string_view kOtherRedisNames =
    " bf.add bf.exists bf.madd bf.mexists bf.reserve capa cf.add cf.exists commandlog delex delifeq digest "
    "doctor ft._list "
    "ft.aggregate ft.create ft.info ft.search getkeys getkeysandflags graph hgetdel hgetex history hsetex "
    "json.arrappend "
    "json.del json.get json.merge json.mget json.set lolwut maint_notifications malloc-stats msetex pause "
    "purge reset "
    "resetstat rewrite stats ts.add ts.create ts.range unblock unpause vadd vsim xackdel xdelex ";

// The name of the unsupported command or subcommand that the reply is about. It is empty unless it is a known
// name, since a client that omits a subcommand has a key in its place.
[[nodiscard]] inline std::string unsupported_name(const ErrorKind& kind, std::string_view reply) {
  constexpr size_t kNameBytesMax = 24;
  if (kind.prefix != kUnknownCommand.prefix && kind.prefix != kUnknownSubcommand.prefix) return {};
  reply.remove_prefix(kind.prefix.size());
  const std::string name = ascii_lower(reply.substr(0, std::min(reply.find('\''), kNameBytesMax)));
  const bool is_known =
      is_left_out(name) || (!name.contains(' ') && kOtherRedisNames.contains(' ' + name + ' '));
  return is_known ? name : std::string();
}

}  // namespace patronus::redis
