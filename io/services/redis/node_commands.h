// The table of the commands that a node answers by itself, and the catalog, which adds the core's commands.
// A container is a command whose first argument selects a subcommand: "client" contains "client|id".
//
// It is all in a header so that patronusctl can read the catalog without linking the Redis server.
#pragma once

#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <string_view>
#include <vector>

#include "core/state/redis/commands.h"
#include "io/services/redis/command_table.h"

namespace patronus::redis {

// In alphabetical order. A container is followed by its subcommands, in the order in which HELP lists them.
inline constexpr NodeCommand kNodeCommands[] = {
    {"auth", -2, Handling::kGreet, "Authenticates with the name and secret of an API token"},
    {"client", -2, answer_subcommand, "Inspects and manages client connections"},
    {"client|caching", 3, set_caching, "Enable or disable tracking for the next command.", "(YES|NO)"},
    {"client|getname", 2, get_client_name, "Return the name of this connection."},
    {"client|getredir", 2, get_redirect,
     "Return the ID of the connection that receives invalidation messages."},
    {"client|id", 2, get_client_id, "Return the ID of this connection, which is unique across the cluster."},
    {"client|info", 2, describe_own_connection, "Return information about this connection."},
    {"client|kill", -3, kill_clients,
     "Close the application's connections. Filters: ID, ADDR, LADDR, TYPE, USER, MAXAGE, SKIPME.",
     "<ip:port> | <filter> <value> [<filter> <value> ...]"},
    {"client|list", -2, list_clients, "List the application's connections on all nodes.",
     "[TYPE <type> | ID <id> [<id> ...]]"},
    {"client|no-evict", 3, set_client_switch, "Accepted, but has no effect.", "(ON|OFF)"},
    {"client|no-touch", 3, set_client_switch, "Set the T flag. Reads never affect eviction.", "(ON|OFF)"},
    {"client|reply", 3, set_replies, "Control whether replies are sent to this connection.", "(ON|OFF|SKIP)"},
    {"client|setinfo", 4, set_client_library, "Set the name or version of the client library.",
     "(LIB-NAME|LIB-VER) <value>"},
    {"client|setname", 3, set_client_name, "Set the name of this connection.", "<name>"},
    {"client|tracking", -3, set_tracking,
     "Receive invalidation messages for the keys that this client caches.",
     "(ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> ...] [OPTIN] [OPTOUT] [NOLOOP]"},
    {"client|trackinginfo", 2, describe_tracking, "Return the tracking options of this connection."},
    {"client|help", 2, answer_help, "Print this help."},
    {"command", -1, answer_command, "Returns details about all commands"},
    {"command|count", 2, count_commands, "Return the number of commands."},
    {"command|docs", -2, describe_commands,
     "Return summaries of the given commands, or of all commands by default.", "[<name> ...]"},
    {"command|info", -2, describe_commands,
     "Return details about the given commands, or about all commands by default.", "[<name> ...]"},
    {"command|list", 2, list_command_names, "Return the names of all commands."},
    {"command|help", 2, answer_help, "Print this help."},
    {"config", -2, answer_subcommand, "Returns settings or enables keyspace notifications"},
    {"config|get", -3, get_settings, "Return the settings that match the patterns.",
     "<pattern> [<pattern> ...]"},
    {"config|set", -4, refuse_setting,
     "Enable or disable keyspace notifications. Use patronusctl for all other settings.",
     "notify-keyspace-events <classes>"},
    {"config|help", 2, answer_help, "Print this help."},
    {"discard", 1, Handling::kDiscard, "Discards a transaction"},
    {"exec", 1, Handling::kExec, "Executes all commands in a transaction"},
    {"hello", -1, Handling::kGreet, "Selects the protocol version"},
    {"info", -1, answer_info, "Returns information about the node and the application"},
    {"latency", -2, answer_subcommand, "Reports the application's latency spikes"},
    {"latency|histogram", -2, get_latency_histograms,
     "Return no histograms, since latency-tracking is off. The node's metrics have one for each application.",
     "[<command> ...]"},
    {"latency|latest", 2, get_latest_latency, "Return the latest and the longest command of the slow log."},
    {"latency|help", 2, answer_help, "Print this help."},
    {"monitor", 1, Handling::kMonitor, "Streams the application's commands in real time", kReadsShared},
    {"multi", 1, Handling::kMulti, "Starts a transaction"},
    {"psubscribe", -2, Handling::kSubscribe, "Subscribes to channels that match patterns", kReadsShared},
    {"punsubscribe", -1, Handling::kUnsubscribe, "Unsubscribes from patterns"},
    {"quit", -1, Handling::kQuit, "Closes the connection"},
    {"readonly", 1, answer_read_mode, "Has no effect, since every node serves reads"},
    {"readwrite", 1, answer_read_mode, "Undoes READONLY"},
    {"reset", 1, Handling::kReset, "Resets the connection"},
    {"role", 1, answer_role, "Reports that this node accepts writes"},
    {"sentinel", -2, answer_subcommand, "Reports this node as the master to Sentinel clients"},
    {"sentinel|get-master-addr-by-name", 3, get_master_address,
     "Return the host and port of the node that clients should use.", "<name>"},
    {"sentinel|master", 3, show_master, "Show the state of the node that clients should use.", "<name>"},
    {"sentinel|masters", 2, list_masters, "List that node under the master names mymaster and patronus."},
    {"sentinel|myid", 2, get_run_id, "Return the run ID of this node."},
    {"sentinel|replicas", 3, list_replicas, "Return an empty list, since every node accepts writes.",
     "<name>"},
    {"sentinel|sentinels", 3, list_sentinels, "List the other nodes that act as Sentinels.", "<name>"},
    {"sentinel|slaves", 3, list_replicas, "Alias for REPLICAS.", "<name>"},
    {"sentinel|help", 2, answer_help, "Print this help."},
    {"slowlog", -2, answer_subcommand, "Lists or clears the application's slow log"},
    {"slowlog|get", -2, get_slow_entries,
     "Return the application's most recent slow commands from all nodes (default: 10; -1 returns all).",
     "[<count>]"},
    {"slowlog|len", 2, count_slow_entries, "Return the number of entries."},
    {"slowlog|reset", 2, reset_slow_entries, "Clear the slow log."},
    {"slowlog|help", 2, answer_help, "Print this help."},
    {"ssubscribe", -2, Handling::kSubscribe, "Subscribes to shard channels", kReadsShared},
    {"subscribe", -2, Handling::kSubscribe, "Subscribes to channels", kReadsShared},
    {"sunsubscribe", -1, Handling::kUnsubscribe, "Unsubscribes from shard channels"},
    {"unsubscribe", -1, Handling::kUnsubscribe, "Unsubscribes from channels"},
    {"unwatch", 1, Handling::kUnwatch, "Unwatches all watched keys"},
    {"wait", 3, answer_wait, "Returns the number of other nodes that hold every acknowledged write"},
    {"waitaof", 4, answer_waitaof,
     "Returns the number of nodes that have persisted every acknowledged write"},
    {"watch", -2, Handling::kWatch, "Makes the next transaction conditional on keys remaining unchanged",
     kReads, kAllKeys},
};

struct CatalogEntry {
  CommandInfo info;
  std::string_view group;
  std::vector<const CatalogEntry*> subcommands = {};
};

// Every command and subcommand that clients can send, by name.
[[nodiscard]] inline const std::map<std::string_view, CatalogEntry>& command_catalog() {
  // Copied at compile time, so the catalog refers to none of the node's handlers.
  static constexpr auto kNodeInfos = []() consteval {
    std::array<CommandInfo, std::size(kNodeCommands)> infos{};
    std::ranges::transform(kNodeCommands, infos.begin(), &NodeCommand::info);
    return infos;
  }();
  static const auto kCatalog = [] {
    std::map<std::string_view, CatalogEntry> catalog;
    const auto add = [&](const Family& family) {
      for (const CommandInfo& info : family.commands) {
        if (info.is_internal()) continue;
        CatalogEntry& entry = catalog[info.name] = {info, family.name};
        const std::string_view base_name = info.name.substr(0, info.name.find('|'));
        if (base_name == info.name) continue;
        // The core's containers have no rows, since they run nothing themselves.
        const CommandInfo implied{base_name, nullptr, -2, 0, kNoKeys, "A container for subcommands"};
        CatalogEntry& container = catalog.try_emplace(base_name, implied, family.name).first->second;
        container.subcommands.push_back(&entry);
        entry.group = container.group;
      }
    };
    add({"connection", kNodeInfos});
    std::ranges::for_each(families(), add);
    return catalog;
  }();
  return kCatalog;
}

}  // namespace patronus::redis
