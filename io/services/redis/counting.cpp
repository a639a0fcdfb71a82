#include "io/services/redis/counting.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/services/redis/error_kinds.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kUnknownName = "unknown";
constexpr std::string_view kConfigName = "config";

// The arguments for the slow log, without the command's name. For a transaction, it lists all its commands.
std::vector<std::string> slow_arguments(const Task& task) {
  // Omit the arguments of a command that the node answers itself, since they may contain a password. Also
  // omit a transaction with SELECT, whose later commands belong to another database.
  if (task.info == nullptr || task.selects || (task.own != nullptr && !task.unit.is_transaction)) return {};
  std::vector<std::string_view> all = views_of(task.words);
  Unpacker commands(task.unit.commands.view());
  for (Words args = commands.next(); !args.empty(); args = commands.next()) {
    if (!args[0].starts_with('@')) all.insert(all.end(), args.begin(), args.end());
  }
  // A subcommand is part of the name.
  const size_t of_name = task.unit.is_transaction ? 0 : !task.info->name.contains('|') ? 1 : 2;
  return activity::shortened(Words(all).subspan(std::min(of_name, all.size())), activity::kSlowArguments);
}

// For CLIENT REPLY. The confirmation of a subscription counts as a message, which the client always gets.
void drop_reply(Connection& connection, std::string_view command, size_t reply_at) {
  if (!command.ends_with("subscribe") || connection.output[reply_at] == '-')
    connection.output.resize(reply_at);
  Replies& replies = connection.session.replies;
  if (replies != Replies::kOff) replies = replies == Replies::kSkipsTwo ? Replies::kSkipsOne : Replies::kOn;
}

}  // namespace

void CommandCounter::count(Connection& connection, const Task& task, size_t reply_at, const Cost& cost) {
  const CommandInfo* info = task.info;
  const std::string_view name = info == nullptr       ? kUnknownName
                                : info->is_internal() ? kConfigName
                                                      : info->name;
  const bool has_failed = cost.sent_bytes == 0 && connection.output[reply_at] == '-';
  if (has_failed)
    note_error(connection, task, name, std::string_view(connection.output).substr(reply_at + 1));
  if (connection.session.replies != Replies::kOn) drop_reply(connection, name, reply_at);
  uint64_t*& of_node = command_counts_[name.data()][has_failed ? 1 : 0];
  if (of_node == nullptr) of_node = &metrics_.redis_commands[{name, has_failed}];
  ++*of_node;
  const bool is_timed = task.kind != TaskKind::kLocal && !task.blocks();
  if (is_timed) {
    ++metrics_.redis_timed_commands;
    metrics_.redis_time += now_.mono - task.began;
  }
  activity::Ledger* ledger = connection.client.ledger().get();
  if (ledger == nullptr) return;
  ++connection.client.requests;
  const activity::Served served{
      .protocol = activity::Protocol::kRedis,
      .command = name,
      .has_failed = has_failed,
      .latency = is_timed ? std::optional(now_.mono - task.began) : std::nullopt,
      .delays = connection.delays,
      .work = cost.work + limits::kRedisParsingWork + work_of_bytes(task.sent_bytes),
      .bytes_in = task.sent_bytes,
      .bytes_out = cost.sent_bytes + connection.output.size() - reply_at,
      .hits = cost.hits,
      .misses = cost.misses};
  ledger->count(served);
  connection.uncharged += served.work;
  if (served.is_slow()) note_slow(connection, task, served);
}

void CommandCounter::note_error(const Connection& connection, const Task& task, std::string_view name,
                                std::string_view reply) {
  const ErrorKind kind = kind_of_error(reply);
  const Session& session = connection.session;
  activity::Failure failure{activity::Protocol::kRedis, name, kind.code(), kind.reason,
                            connection.client.address.host};
  if (!connection.client.ledger()) {
    if (!session.lost_token.empty() && reply.starts_with(kNoAuthentication))
      activity_.count_refused_login({"the token's role has changed", session.lost_token}, failure, now_);
    return;
  }
  const bool is_script = task.info != nullptr && task.info->has(kRunsScripts);
  std::string command = is_script ? "" : unsupported_name(kind, reply);
  if (!command.empty() && task.info != nullptr) command = std::string(name) + "|" + command;
  if (!command.empty()) failure.command = command;
  if (is_script && kind.reason.empty()) failure.reason = "the script failed, or returned an error";
  connection.client.ledger()->errors.add(failure, now_);
}

void CommandCounter::note_slow(const Connection& connection, const Task& task,
                               const activity::Served& served) {
  activity::SlowEntry entry = activity_.new_slow_entry(now_);
  const bool is_shared = task.info != nullptr && task.info->has(kShared);
  entry.ns = is_shared ? connection.session.first_namespace : connection.session.ns();
  entry.arguments = slow_arguments(task);
  connection.client.ledger()->note_slow(served, std::move(entry), &connection.client);
}

}  // namespace patronus::redis
