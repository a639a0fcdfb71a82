// What applications do, added up over all nodes: requests, clients and slow commands. Each node counts in its
// memory, so its part begins anew when it starts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/route.h"

namespace patronus::contract {

// Of one period.
struct ActivityFigures {
  uint64_t requests = 0;
  double requests_per_second = 0;
  uint64_t errors = 0;
  std::optional<double> latency_p50_ms = {};
  std::optional<double> latency_p99_ms = {};
  std::optional<double> latency_max_ms = {};
  double work_percent = 0;
  uint64_t hits = 0;
  uint64_t misses = 0;
  uint64_t evictions = 0;
  uint64_t slow = 0;
  uint64_t largest_bytes = 0;
  uint64_t connections = 0;

  Object table() {
    return {
        "ActivityFigures",
        {{"requests", requests, "Redis commands, etcd calls and HTTP requests for keys, leases and locks."},
         {"requests_per_second", requests_per_second},
         {"errors", errors, "Rejected or failed requests. A missing key does not count as an error."},
         {"latency_p50_ms", latency_p50_ms,
          "Estimated from a histogram, excluding blocking requests. null if there were no requests."},
         {"latency_p99_ms", latency_p99_ms},
         {"latency_max_ms", latency_max_ms},
         {"work_percent", work_percent,
          "The application's share of the total load from all applications, from 0 to 100."},
         {"hits", hits, "Redis and HTTP reads that found the key."},
         {"misses", misses},
         {"evictions", evictions, "Keys evicted to stay within a quota."},
         {"slow", slow, "Requests recorded in the slow command log."},
         {"largest_bytes", largest_bytes, "Size of the largest request or response."},
         {"connections", connections, "Open connections at the end of the period."}}};
  }
};

struct ActivityRow : ActivityFigures {
  std::string name = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return {"ActivityRow", {{"name", name}}, &table_of<ActivityFigures>()}; }
};

// Which nodes a response covers.
struct Gathered {
  std::vector<NodeId> nodes = {};
  std::vector<NodeId> missing_nodes = {};

  Object table() {
    return {"Gathered",
            {{"nodes", nodes, "The nodes and replicas whose data is included."},
             {"missing_nodes", missing_nodes,
              "Nodes that did not respond because they are down or unreachable."}}};
  }
};

struct ActivitySummary : Gathered {
  uint64_t window_seconds = 0;
  std::vector<ActivityRow> items = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {
        "ActivitySummary",
        {{"window_seconds", window_seconds,
          "Approximate length of the most recent time window that the figures cover."},
         {"items", items, "Applications with requests or connections in the window, highest load first."}},
        &table_of<Gathered>()};
  }
};

struct ActivityBucket : ActivityFigures {
  Time time = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"ActivityBucket", {{"time", time, "Start of the period."}}, &table_of<ActivityFigures>()};
  }
};

struct CommandActivity {
  std::string protocol = {};
  std::string command = {};
  uint64_t calls = 0;
  uint64_t errors = 0;
  double total_ms = 0;

  Object table() {
    return {"CommandActivity",
            {{"protocol", protocol, one_of("http redis etcd")},
             {"command", command, "A Redis command, or the name of an operation."},
             {"calls", calls},
             {"errors", errors},
             {"total_ms", total_ms, "Total latency of all calls."}}};
  }
};

struct BusyKey {
  std::string ns = {};
  std::string key = {};
  uint64_t requests = 0;

  Object table() {
    return {"BusyKey",
            {{"namespace", ns},
             {"key", key,
              "The first 128 bytes of the key. Backslashes and bytes that are not printable UTF-8 are "
              "escaped as \\xHH."},
             {"requests", requests, "Requests in the last one to two minutes, estimated by sampling."}}};
  }
};

struct ApplicationActivity : Gathered {
  std::string name = {};
  uint64_t window_seconds = 0;
  ActivityFigures recent = {};
  uint64_t bucket_seconds = 0;
  std::vector<ActivityBucket> buckets = {};
  std::vector<CommandActivity> commands = {};
  std::vector<BusyKey> busiest_keys = {};
  bool keys_hidden = false;

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"ApplicationActivity",
            {{"name", name},
             {"window_seconds", window_seconds},
             {"recent", recent, "The same figures as in the summary of all applications."},
             {"bucket_seconds", bucket_seconds},
             {"buckets", buckets,
              "The last 15 minutes without gaps, oldest first. The last bucket is incomplete."},
             {"commands", commands, "Commands since each node started, most frequent first."},
             {"busiest_keys", busiest_keys, "Includes only keys that the caller is allowed to read."},
             {"keys_hidden", keys_hidden,
              "True if keys were omitted because the caller is not allowed to read them."}},
            &table_of<Gathered>()};
  }
};

struct ConnectedClient {
  uint64_t id = 0;
  NodeId node = {};
  std::string protocol = {};
  std::string address = {};
  std::string name = {};
  std::string library = {};
  uint64_t age_seconds = 0;
  uint64_t idle_seconds = 0;
  std::string last_command = {};
  uint64_t requests = 0;

  Object table() {
    return {"ConnectedClient",
            {{"id", id, "Unique across all nodes. Matches the ID shown by CLIENT LIST."},
             {"node", node},
             {"protocol", protocol, one_of("http redis etcd")},
             {"address", address,
              "The client's address, even behind a trusted proxy. Includes the port if known."},
             {"name", name, "The name set with CLIENT SETNAME. Empty if not set."},
             {"library", library, "The library set with CLIENT SETINFO. Empty if unknown."},
             {"age_seconds", age_seconds},
             {"idle_seconds", idle_seconds},
             {"last_command", last_command, "The most recent command, without its arguments."},
             {"requests", requests}}};
  }
};

struct ClientSource {
  std::string address = {};
  uint64_t connections = 0;

  Object table() {
    return {"ClientSource",
            {{"address", address, "The client address, without the port."}, {"connections", connections}}};
  }
};

struct ApplicationClients : Gathered {
  uint64_t total = 0;
  std::vector<ClientSource> sources = {};
  std::vector<ConnectedClient> items = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"ApplicationClients",
            {{"total", total, "Total number of connections, including those beyond the limit."},
             {"sources", sources, "The 20 addresses with the most connections."},
             {"items", items, "Connections, oldest first, up to the number given by the limit parameter."}},
            &table_of<Gathered>()};
  }
};

struct SlowCommand {
  Time time = {};
  NodeId node = {};
  std::string protocol = {};
  std::string command = {};
  std::optional<std::vector<std::string>> arguments = {};
  std::string ns = {};
  double duration_ms = 0;
  double work_ms = 0;
  uint64_t bytes = 0;
  std::string address = {};
  std::string client_name = {};

  Object table() {
    return {"SlowCommand",
            {{"time", time},
             {"node", node},
             {"protocol", protocol, one_of("http redis etcd")},
             {"command", command},
             {"arguments", arguments,
              "Truncated, and escaped in the same way as key names. null if the caller is not allowed to "
              "read the namespace."},
             {"namespace", ns},
             {"duration_ms", duration_ms, "How long the client waited."},
             {"work_ms", work_ms, "CPU time used, estimated from work counters."},
             {"bytes", bytes, "Size of the request or the response, whichever is larger."},
             {"address", address},
             {"client_name", client_name}}};
  }
};

struct SlowCommands : Gathered {
  std::vector<SlowCommand> items = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return {"SlowCommands", {{"items", items, "Newest first."}}, &table_of<Gathered>()}; }
};

constexpr Route<ActivitySummary> kGetActivity{"/api/v1/activity"};
constexpr Route<ApplicationActivity> kGetApplicationActivity{"/api/v1/applications/{name}/activity"};
// Takes ?limit=, from 1 to 1000; the default is 200.
constexpr Route<ApplicationClients> kGetApplicationClients{"/api/v1/applications/{name}/clients"};
constexpr Route<SlowCommands> kGetSlowCommands{"/api/v1/applications/{name}/slow"};

}  // namespace patronus::contract
