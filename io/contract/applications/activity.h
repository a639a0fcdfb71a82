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
         {"errors", errors, "Requests that were refused or failed. A missing key is no error."},
         {"latency_p50_ms", latency_p50_ms,
          "Estimated from a histogram, without requests that wait by design. null: there were none."},
         {"latency_p99_ms", latency_p99_ms},
         {"latency_max_ms", latency_max_ms},
         {"work_percent", work_percent, "Its part of the work of all applications, from 0 to 100."},
         {"hits", hits, "Reads by Redis or HTTP that found their key."},
         {"misses", misses},
         {"evictions", evictions, "Keys that were removed to stay within a quota."},
         {"slow", slow, "Requests that entered the list of slow commands."},
         {"largest_bytes", largest_bytes, "Of the largest request or response."},
         {"connections", connections, "At the end of the period."}}};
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
            {{"nodes", nodes, "The nodes and replicas whose part is included."},
             {"missing_nodes", missing_nodes,
              "Those that did not respond: they are down, cut off, or of an earlier release."}}};
  }
};

struct ActivitySummary : Gathered {
  uint64_t window_seconds = 0;
  std::vector<ActivityRow> items = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {
        "ActivitySummary",
        {{"window_seconds", window_seconds, "The figures are of about this many recent seconds."},
         {"items", items,
          "The applications with a request or a connection in that time, those with the most work first."}},
        &table_of<Gathered>()};
  }
};

struct ActivityBucket : ActivityFigures {
  Time time = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"ActivityBucket", {{"time", time, "When the period began."}}, &table_of<ActivityFigures>()};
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
             {"total_ms", total_ms, "The latencies of all calls together."}}};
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
              "Its first 128 bytes. A backslash or a byte that is not printable UTF-8 is written as \\xHH."},
             {"requests", requests, "In the last one or two minutes, estimated from a sample."}}};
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
             {"recent", recent, "As in the summary of all applications."},
             {"bucket_seconds", bucket_seconds},
             {"buckets", buckets, "The last 15 minutes without gaps, oldest first. The last is incomplete."},
             {"commands", commands, "Since each node started, the most frequent first."},
             {"busiest_keys", busiest_keys, "Only keys that the caller may read."},
             {"keys_hidden", keys_hidden, "Keys were left out, since the caller may not read them."}},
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
            {{"id", id, "Differs among all nodes. CLIENT LIST shows the same."},
             {"node", node},
             {"protocol", protocol, one_of("http redis etcd")},
             {"address", address, "The client's, also behind a trusted proxy. With the port if it is known."},
             {"name", name, "From CLIENT SETNAME. Empty if it has none."},
             {"library", library, "From CLIENT SETINFO. Empty if it is unknown."},
             {"age_seconds", age_seconds},
             {"idle_seconds", idle_seconds},
             {"last_command", last_command, "Without arguments."},
             {"requests", requests}}};
  }
};

struct ClientSource {
  std::string address = {};
  uint64_t connections = 0;

  Object table() {
    return {"ClientSource", {{"address", address, "Without a port."}, {"connections", connections}}};
  }
};

struct ApplicationClients : Gathered {
  uint64_t total = 0;
  std::vector<ClientSource> sources = {};
  std::vector<ConnectedClient> items = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"ApplicationClients",
            {{"total", total, "All connections, also those beyond the limit."},
             {"sources", sources, "The 20 addresses with the most connections."},
             {"items", items, "The oldest first, as many as the parameter limit says."}},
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
              "Shortened, and escaped like the names of keys. null: the caller may not read the namespace."},
             {"namespace", ns},
             {"duration_ms", duration_ms, "How long the client waited."},
             {"work_ms", work_ms, "The processor time that it took, estimated from counted work."},
             {"bytes", bytes, "Of the request or the response, whichever is larger."},
             {"address", address},
             {"client_name", client_name}}};
  }
};

struct SlowCommands : Gathered {
  std::vector<SlowCommand> items = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return {"SlowCommands", {{"items", items, "The latest first."}}, &table_of<Gathered>()}; }
};

constexpr Route<ActivitySummary> kGetActivity{"/api/v1/activity"};
constexpr Route<ApplicationActivity> kGetApplicationActivity{"/api/v1/applications/{name}/activity"};
// Takes ?limit=, from 1 to 1000; the default is 200.
constexpr Route<ApplicationClients> kGetApplicationClients{"/api/v1/applications/{name}/clients"};
constexpr Route<SlowCommands> kGetSlowCommands{"/api/v1/applications/{name}/slow"};

}  // namespace patronus::contract
