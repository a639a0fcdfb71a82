// What applications do, added up over all nodes: requests, clients and slow commands. Each node counts in its
// memory, so its counts are reset when it restarts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/cluster/experience.h"
#include "io/contract/route.h"

namespace patronus::contract {

// An application's statistics for one period of time.
struct ActivityFigures {
  BODY("ActivityFigures");
  uint64_t FIELD(requests, "Redis commands, etcd calls and HTTP requests for keys, leases and locks.");
  double FIELD(requests_per_second);
  uint64_t FIELD(errors, "Rejected or failed requests. A missing key does not count as an error.");
  std::optional<double> FIELD(
      latency_p50_ms,
      "Estimated from a histogram, excluding blocking requests. null if there were no requests.");
  std::optional<double> FIELD(latency_p99_ms);
  std::optional<double> FIELD(latency_max_ms);
  double FIELD(work_percent,
               "The application's share of the total load from all applications, from 0 to 100.");
  uint64_t FIELD(hits, "Redis and HTTP reads that found the key.");
  uint64_t FIELD(misses);
  uint64_t FIELD(evictions, "Keys evicted to stay within a quota.");
  uint64_t FIELD(slow, "Requests recorded in the slow command log.");
  uint64_t FIELD(largest_bytes, "Size of the largest request or response.");
  uint64_t FIELD(connections, "Open connections at the end of the period.");
};

struct ActivityRow : ActivityFigures {
  BODY("ActivityRow", extends<ActivityFigures>());
  std::string FIELD(name);
};

// Which nodes a response covers.
struct Gathered {
  BODY("Gathered");
  std::vector<NodeId> FIELD(nodes, "The nodes and replicas whose data is included.");
  std::vector<NodeId> FIELD(missing_nodes,
                            "Nodes that did not respond because they are down or unreachable.");
};

struct ActivitySummary : Gathered {
  BODY("ActivitySummary", extends<Gathered>());
  uint64_t FIELD(window_seconds, "Approximate length of the most recent time window that the figures cover.");
  std::vector<ActivityRow> FIELD(
      items, "Applications with requests or connections in the window, highest load first.");
};

struct ActivityBucket : ActivityFigures {
  BODY("ActivityBucket", extends<ActivityFigures>());
  Time FIELD(time, "Start of the period.");
};

struct CommandActivity {
  BODY("CommandActivity");
  std::string FIELD(protocol, one_of("http redis etcd"));
  std::string FIELD(command, "A Redis command, or the name of an operation.");
  uint64_t FIELD(calls);
  uint64_t FIELD(errors);
  double FIELD(total_ms, "Total latency of all calls.");
};

struct BusyKey {
  BODY("BusyKey");
  std::string FIELD_AS("namespace", ns);
  std::string FIELD(key,
                    "The first 128 bytes of the key. Backslashes and bytes that are not printable UTF-8 are "
                    "escaped as \\xHH.");
  uint64_t FIELD(requests, "Requests in the last one to two minutes, estimated by sampling.");
};

struct ApplicationActivity : Gathered {
  BODY("ApplicationActivity", extends<Gathered>());
  std::string FIELD(name);
  uint64_t FIELD(window_seconds);
  ActivityFigures FIELD(recent, "The same figures as in the summary of all applications.");
  std::optional<LatencySplit> FIELD(
      latency, kOptional, "Where the time of the requests in that window went. Omitted if there were none.");
  uint64_t FIELD(bucket_seconds);
  std::vector<ActivityBucket> FIELD(
      buckets, "The last 15 minutes without gaps, oldest first. The last bucket is incomplete.");
  std::vector<CommandActivity> FIELD(commands, "Commands since each node started, most frequent first.");
  std::vector<BusyKey> FIELD(busiest_keys, "Includes only keys that the caller is allowed to read.");
  bool FIELD(keys_hidden, "True if keys were omitted because the caller is not allowed to read them.");
};

struct ConnectedClient {
  BODY("ConnectedClient");
  uint64_t FIELD(id, "Unique across all nodes. Matches the ID shown by CLIENT LIST.");
  NodeId FIELD(node);
  std::string FIELD(protocol, one_of("http redis etcd"));
  std::string FIELD(address,
                    "The client's address, even behind a trusted proxy. Includes the port if known.");
  std::string FIELD(name, "The name set with CLIENT SETNAME. Empty if not set.");
  std::string FIELD(library, "The library set with CLIENT SETINFO. Empty if unknown.");
  uint64_t FIELD(age_seconds);
  uint64_t FIELD(idle_seconds);
  std::string FIELD(last_command, "The most recent command, without its arguments.");
  uint64_t FIELD(requests);
};

struct ClientSource {
  BODY("ClientSource");
  std::string FIELD(address, "The client address, without the port.");
  uint64_t FIELD(connections);
};

struct ApplicationClients : Gathered {
  BODY("ApplicationClients", extends<Gathered>());
  uint64_t FIELD(total, "Total number of connections, including those beyond the limit.");
  std::vector<ClientSource> FIELD(sources, "The 20 addresses with the most connections.");
  std::vector<ConnectedClient> FIELD(
      items, "Connections, oldest first, up to the number given by the limit parameter.");
};

struct SlowCommand {
  BODY("SlowCommand");
  Time FIELD(time);
  NodeId FIELD(node);
  std::string FIELD(protocol, one_of("http redis etcd"));
  std::string FIELD(command);
  std::optional<std::vector<std::string>> FIELD(
      arguments,
      "Truncated, and escaped in the same way as key names. null if the caller is not allowed to "
      "read the namespace.");
  std::string FIELD_AS("namespace", ns);
  double FIELD(duration_ms, "How long the client waited.");
  double FIELD(work_ms, "CPU time used, estimated from work counters.");
  uint64_t FIELD(bytes, "Size of the request or the response, whichever is larger.");
  std::string FIELD(address);
  std::string FIELD(client_name);
};

struct SlowCommands : Gathered {
  BODY("SlowCommands", extends<Gathered>());
  std::vector<SlowCommand> FIELD(items, "Newest first.");
};

struct RecentError {
  BODY("RecentError");
  std::string FIELD(application, "For a token without an application, its name with the prefix `token:`.");
  std::string FIELD(protocol, one_of("http redis etcd"));
  std::string FIELD(command, "A Redis command, or the name of an operation.");
  std::string FIELD(code, "The error's code, such as WRONGTYPE or quota_exceeded.");
  std::string FIELD(reason, "An explanation that contains no key, value or token. May be empty.");
  std::string FIELD(address, "The client's address, without the port. Empty if it had disconnected.");
  bool FIELD(unverified, "True if the client only gave the application's name, so it may be a stranger.");
  uint64_t FIELD(count);
  Time FIELD(last_at);
};

struct RecentErrors : Gathered {
  BODY("RecentErrors", extends<Gathered>());
  std::vector<RecentError> FIELD(
      items,
      "Errors that have occurred in the last 24 hours: the most recent first, and unverified ones last.");
};

constexpr Route<ActivitySummary> kGetActivity{"/api/v1/activity"};
// Takes ?application=.
constexpr Route<RecentErrors> kGetRecentErrors{"/api/v1/activity/errors"};
constexpr Route<ApplicationActivity> kGetApplicationActivity{"/api/v1/applications/{name}/activity"};
// Takes ?limit=, from 1 to 1000; the default is 200.
constexpr Route<ApplicationClients> kGetApplicationClients{"/api/v1/applications/{name}/clients"};
constexpr Route<SlowCommands> kGetSlowCommands{"/api/v1/applications/{name}/slow"};

}  // namespace patronus::contract
