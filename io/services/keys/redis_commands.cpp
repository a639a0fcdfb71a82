// Redis commands over HTTP, so that `patronusctl redis` needs neither the Redis port nor a token for it.
// Request and response bodies are in RESP2.
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/requests/charge.h"
#include "core/state/long_writes/staged_requests.h"
#include "core/state/redis/commands.h"
#include "core/state/redis/run.h"
#include "core/state/redis/text.h"
#include "io/contract/limits.h"
#include "io/node/operations/access.h"
#include "io/node/operations/call.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/resp/tokens.h"
#include "io/services/keys/key_json.h"
#include "io/services/keys/redis_extensions.h"

namespace patronus::api {
namespace {

constexpr std::string_view kRespType = "application/x-resp";

// Consumes a RESP array of strings from the front of `text`. Empty if it is malformed.
std::vector<std::string_view> take_resp_args(std::string_view& text) {
  std::vector<std::string_view> args;
  const resp::Token head = resp::take_token(text);
  if (std::cmp_greater(head.number, limits::kRedisCommandBytesMax)) return {};
  for (int64_t left = head.type == '*' ? head.number : 0; left > 0; --left) {
    const resp::Token word = resp::take_token(text);
    if (word.type != '$') return {};
    args.push_back(word.text);
  }
  return args;
}

// Excludes commands that need a connection, or that can access another database.
bool is_served_over_http(const redis::CommandInfo& command, bool writes) {
  if (command.is_internal() || (command.flags & (redis::kBlocks | redis::kShared | redis::kRunsScripts)) != 0)
    return false;
  if (command.name == "move" || command.name == "copy" || command.name == "flushall") return false;
  return writes ? command.has(redis::kWrites) : command.has(redis::kReads) && !command.has(redis::kWrites);
}

Problem too_many_commands() {
  return Problem::too_large("commands_too_large",
                            "a request is limited to " + std::to_string(limits::kRedisUnitsMax) +
                                " commands and " + std::to_string(limits::kRedisCommandBytesMax) +
                                " bytes in total; the byte limit for a single write is " +
                                std::to_string(limits::kRedisRequestBytesMax));
}

Checked<std::vector<redis::Unit>> units_in(const Call& call, bool writes) {
  const http::Request& request = call.request;
  if (std::optional<Problem> error = refuse_namespace(request)) return std::move(*error);
  const std::string* type = request.header("content-type");
  if (type == nullptr || *type != kRespType) {
    return Problem::unsupported_media_type("unsupported_media_type",
                                           "the body must be sent as " + std::string(kRespType));
  }
  std::vector<redis::Unit> units;
  size_t bytes = 0;
  std::string_view rest = request.body;
  do {
    const std::string which = "command " + std::to_string(units.size() + 1);
    std::vector<std::string_view> args = take_resp_args(rest);
    if (args.empty())
      return Problem::bad_request("malformed_commands", which + " is not a RESP array of strings");
    const bool is_extension = writes ? is_setting_key_events(args) : is_extended_read(args);
    if (is_extension && writes) args = {"@events", args.back()};
    const redis::CommandInfo* command = redis::find_command(args);
    if (!is_extension && (command == nullptr || !is_served_over_http(*command, writes))) {
      return Problem::invalid("invalid_command",
                              which + " is not allowed here: expected a non-blocking command that only " +
                                  (writes ? "writes" : "reads") + " keys in this namespace");
    }
    // Here SCAN takes a key position instead of a numeric cursor (core/state/redis/scans.h).
    if (!is_extension && command->name == "scan" && args.size() > 1 && args[1] == "0") args[1] = ">";
    std::string packed;
    redis::pack(packed, args);
    bytes += packed.size();
    const bool may_be_long = writes && units.empty() && rest.empty();
    if (units.size() == limits::kRedisUnitsMax ||
        bytes > (may_be_long ? limits::kRedisRequestBytesMax : limits::kRedisCommandBytesMax))
      return too_many_commands();
    units.push_back({.commands = Blob(std::move(packed))});
  } while (!rest.empty());
  return units;
}

http::Response resp_response(std::string replies) {
  http::Response response;
  response.headers.push_back({"Content-Type", std::string(kRespType)});
  response.body = std::move(replies);
  return response;
}

// The cursor in the reply is the key position itself, so the client can continue on any node.
void append_scan(std::string& replies, std::string_view reply, const redis::ScanPlace& position) {
  (void)resp::take_token(reply);  // the array's head
  (void)resp::take_token(reply);  // the cursor
  redis::ReplyWriter out(replies, 2);
  out.array(2);
  out.text(">" + position.after);
  out.raw(reply);
}

// A client can't request less than one element, so large strings and a single stream entry are exempt from
// the limit.
bool is_too_large_for_http(redis::Words args, std::string_view reply) {
  if (redis::is_word(args[0], "xinfo") || (redis::is_word(args[0], "xrange") && reply.starts_with("*1\r\n")))
    return false;
  size_t bytes = reply.size();
  while (bytes > limits::kHttpRedisReplyBytesMax) {
    const resp::Token token = resp::take_token(reply);
    if (token.type == resp::Token::kIncomplete || token.type == resp::Token::kMalformed) return true;
    if (token.text.size() > limits::kWideValueBytesMax) bytes -= token.text.size();
  }
  return false;
}

std::string read_units(const StateView& store, const redis::Context& context,
                       const std::vector<redis::Unit>& units) {
  redis::Overlay keys(&store.kv());
  std::string replies;
  uint64_t work = 0;
  for (const redis::Unit& unit : units) {
    if (work >= limits::kRedisEntryWork || replies.size() >= limits::kListBytesMax) break;
    redis::Unpacker unpacker(unit.commands.view());
    const redis::Words args = unpacker.next();
    if (const std::optional<uint64_t> spent = answer_extended_read(store, context, args, replies)) {
      store.meter().add(*spent);
      work += *spent;
      continue;
    }
    const redis::Ran outcome = redis::run_unit(keys, context, unit);
    work += outcome.work;
    if (outcome.is_too_much || is_too_large_for_http(args, outcome.result.reply)) {
      redis::ReplyWriter(replies, 2).error("TOOLARGE the reply is too large; request less data at a time");
    } else if (outcome.scanned) {
      append_scan(replies, outcome.result.reply, *outcome.scanned);
    } else {
      replies += outcome.result.reply;
    }
  }
  return replies;
}

Step read_by_commands(View& node, Call& call, Now) {
  auto units = TRY(units_in(call, false));
  auto respond = [&gateway = node.gateway, ns = call.request.path_param("namespace"), caller = *call.caller,
                  units = std::move(units)](const ReadResult& read, Now now) -> Step {
    const std::optional<Principal> who = gateway.store().principal(caller.user, caller.is_program());
    if (!who) return unauthorized("the session or token has expired or been revoked");
    const Stamp stamp{read.lease_ms, gateway.cluster_stamp(now).wall_ms};
    redis::Context context{ns, who, 2, stamp, read.revision.value + static_cast<uint64_t>(stamp.wall_ms)};
    context.version = gateway.store().version();
    return resp_response(read_units(gateway.store(), context, units));
  };
  return read_for(call.request, ReachedQuery{}, Consistency::kLinearizable, std::move(respond));
}

Problem not_staged() {
  return Problem::unavailable("busy", "timed out staging the command; no changes were made");
}

// The response must contain at least one reply. If the entry's work allowance was too small for that, the
// entry is submitted again with a larger allowance.
Step write_units(const Caller& caller, RedisOp op, int short_entries) {
  size_t arg_count = 0;
  size_t bytes = 0;
  for (const redis::Unit& unit : op.units) {
    arg_count += redis::Unpacker(unit.commands.view()).next().size();
    bytes += unit.bytes();
  }
  op.allowance = allowance_for(arg_count, bytes, short_entries);
  ClientWrite write = write_by(caller, op);
  auto go_on = [caller, short_entries, op = std::move(op)](const WriteResult& result, Now) mutable -> Step {
    if (result.outcome != Outcome::kOk) return write_problem(result);
    if (result.units.empty() && op.allowance > 0)
      return write_units(caller, std::move(op), short_entries + 1);
    std::string replies;
    for (const redis::UnitResult& unit : result.units) replies += unit.reply;
    return resp_response(std::move(replies));
  };
  return Write{std::move(write), std::move(go_on)};
}

// Stages the next chunk of a single large command, or runs the command after the last chunk.
Step write_in_chunks(const Caller& caller, RedisOp op, UnitPieces pieces) {
  if (pieces.is_done()) {
    pieces.name_in(op);
    return Write{write_by(caller, std::move(op)), [](const WriteResult& result, Now) -> Step {
                   if (result.outcome != Outcome::kOk) return write_problem(result);
                   if (result.units.empty()) return not_staged();
                   return resp_response(result.units.front().reply);
                 }};
  }
  ClientWrite write = write_by(caller, pieces.next());
  auto go_on = [caller, op = std::move(op), pieces = std::move(pieces)](const WriteResult& result,
                                                                        Now) mutable -> Step {
    // A staged chunk has no effect by itself.
    if (result.maybe_applied || result.outcome == Outcome::kNotFound) return not_staged();
    if (result.outcome != Outcome::kOk) return write_problem(result);
    return write_in_chunks(caller, std::move(op), std::move(pieces));
  };
  return Write{std::move(write), std::move(go_on)};
}

Step write_by_commands(View& node, Call& call, Now) {
  auto units = TRY(units_in(call, true));
  RedisOp op{.application = call.request.path_param("namespace"), .units = std::move(units)};
  if (op.units.front().commands.size() > limits::kRedisCommandBytesMax) {
    UnitPieces pieces(op.application, node.gateway.random_word() | 1U, op.units.front());
    return write_in_chunks(*call.caller, std::move(op), std::move(pieces));
  }
  return write_units(*call.caller, std::move(op), 0);
}

constexpr std::string_view kRespDescription =
    "The body contains up to 1,024 commands in the Redis protocol, each an array of strings. They run in "
    "order and independently of each other. The response may contain replies to only the first commands (at "
    "least one); resend the rest.";

const Operation kRedisCommandOperations[] = {
    {.route = contract::kReadByCommands,
     .id = "readByRedisCommands",
     .summary = "Run Redis commands that read keys",
     .description = kRespDescription,
     .need = Need::kViewer,
     .writes = false,
     .body = {.schema = kBytes, .media_type = kRespType, .is_large = true},
     .results = {{200, "The replies.", {}, kBytes, kRespType}},
     .errors = {422},
     .handler = read_by_commands},
    {.route = contract::kWriteByCommands,
     .id = "writeByRedisCommands",
     .summary = "Run Redis commands that modify keys",
     .description = kRespDescription,
     .need = Need::kOperator,
     .body = {.schema = kBytes, .media_type = kRespType, .is_large = true, .is_long = true},
     .results = {{200, "The replies.", {}, kBytes, kRespType}},
     .errors = {409, 422},
     .handler = write_by_commands},
};

}  // namespace

std::span<const Operation> redis_command_operations() { return kRedisCommandOperations; }

}  // namespace patronus::api
