#include "io/services/redis/sentinel_port.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/redis/text.h"
#include "io/services/redis/node_info.h"
#include "io/services/redis/sentinel.h"

namespace patronus::redis {
namespace {

void answer_ping(const Asked& request) {
  const Words args = request.words;
  if (args.size() > 2) return request.out.error(wrong_word_count("ping"));
  if (!request.server.own.is_resp2_subscriber())
    return args.size() == 1 ? request.out.simple("PONG") : request.out.text(args[1]);
  request.out.array(2);
  request.out.text("pong");
  request.out.text(args.size() == 2 ? args[1] : "");
}

// This needs no login, so it reveals nothing about applications or the node's release.
void answer_sentinel_info(const Asked& request) {
  const Gateway& gateway = request.server.gateway;
  Fields masters{{"sentinel_masters", "0"}};
  if (const std::optional<Master> master = common_master(gateway, request.server.now)) {
    masters = {{"sentinel_masters", std::to_string(kMasterNames.size())}};
    const size_t sentinels = std::max<size_t>(gateway.store().kv().count(kSentinelAddressNamespace), 1);
    for (size_t number = 0; number < kMasterNames.size(); ++number) {
      masters.emplace_back("master" + std::to_string(number),
                           "name=" + std::string(kMasterNames[number]) + ",status=ok,address=" +
                               master->address.text() + ",slaves=0,sentinels=" + std::to_string(sentinels));
    }
  }
  const InfoSection sections[] = {{"Server",
                                   {{"redis_version", std::string(kRedisVersion)},
                                    {"redis_mode", "sentinel"},
                                    {"run_id", run_id(gateway, gateway.self())},
                                    {"tcp_port", std::to_string(request.server.address.port)}}},
                                  {"Sentinel", std::move(masters)}};
  reply_sections(request, sections);
}

void answer_sentinel_role(const Asked& request) {
  request.out.array(2);
  request.out.text("sentinel");
  request.out.array(kMasterNames.size());
  for (const std::string_view name : kMasterNames) request.out.text(name);
}

void answer_sentinel_client(const Asked& request) {
  constexpr auto kOffered = std::to_array<std::string_view>({"getname", "help", "id", "setinfo", "setname"});
  if (std::ranges::any_of(kOffered, [&](std::string_view name) { return is_word(request.words[1], name); }))
    return answer_subcommand(request);
  request.out.error(
      "ERR unknown subcommand: the Sentinel port supports only CLIENT GETNAME, ID, SETINFO and SETNAME");
}

// These differ from the commands of the Redis port.
constexpr NodeCommand kSentinelCommands[] = {
    {"client", -2, answer_sentinel_client},
    {"info", -1, answer_sentinel_info},
    {"ping", -1, answer_ping},
    {"role", 1, answer_sentinel_role},
};
constexpr auto kSharedCommands = std::to_array<std::string_view>(
    {"auth", "hello", "psubscribe", "punsubscribe", "quit", "reset", "sentinel", "subscribe", "unsubscribe"});

// Null if the port has no such command.
const NodeCommand* find_sentinel_command(std::string_view name) {
  for (const NodeCommand& command : kSentinelCommands) {
    if (is_word(name, command.info.name)) return &command;
  }
  const bool is_shared =
      std::ranges::any_of(kSharedCommands, [&](std::string_view each) { return is_word(name, each); });
  return is_shared ? find_node_command(name) : nullptr;
}

}  // namespace

void understand_as_sentinel(Words args, Connection& client, Task& task) {
  task.own = find_sentinel_command(args[0]);
  if (task.own == nullptr) {
    return task.fail(
        "ERR unknown command '" + std::string(args[0].substr(0, 128)) +
        "': this is the Sentinel port; SENTINEL GET-MASTER-ADDR-BY-NAME mymaster returns the address "
        "for other commands");
  }
  task.info = &task.own->info;
  if (!task.info->takes(args.size())) return task.fail(wrong_word_count(task.info->name));
  if (client.is_resp2_subscriber() && !task.suits_subscriber())
    return task.fail(not_for_subscribers(*task.info));
  client.client.last_command = task.info->name;
  task.read = args;
}

}  // namespace patronus::redis
