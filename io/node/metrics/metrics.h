// This node's metrics, and their export as Prometheus text. Counting costs one addition; the text is built on
// request.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/contract/cluster/status.h"
#include "io/contract/limits.h"

namespace patronus {

// A histogram of durations with fixed bounds in seconds.
class DurationHistogram {
 public:
  static constexpr auto kBounds = limits::kLatencyBounds;

  void observe(Duration duration);
  const std::array<uint64_t, kBounds.size() + 1>& counts() const { return counts_; }
  uint64_t count() const { return count_; }
  double sum_seconds() const { return sum_seconds_; }

 private:
  std::array<uint64_t, kBounds.size() + 1> counts_{};
  uint64_t count_ = 0;
  double sum_seconds_ = 0;
};

// When a load balancer's certificate expires, as it says with clients' writes.
struct BalancerCertificate {
  int64_t end = 0;  // Unix seconds
  Instant said_at;
};

struct Metrics {
  // The keys come from fixed tables of routes and methods, so the map's size is limited.
  std::map<std::tuple<std::string_view, std::string_view, int>, DurationHistogram> requests;
  // The hosts of proxies that have sent checks without ?client=, and when they last did.
  std::map<std::string, Instant> outdated_proxies;
  DurationHistogram wal_fsync;
  DurationHistogram checkpoints;
  uint64_t wal_bytes = 0;
  uint64_t snapshot_bytes_sent = 0;
  uint64_t checkpoint_damage = 0;  // how often the checkpoint store proved corrupt when it was copied
  uint64_t http_connections = 0;
  uint64_t http_disconnected = 0;  // clients with the most connections or memory, disconnected to make room
  // By the command's name, and whether it was answered with an error.
  std::map<std::pair<std::string_view, bool>, uint64_t> redis_commands;
  // Of the commands that the node doesn't answer at once, and that don't block.
  uint64_t redis_timed_commands = 0;
  Duration redis_time{};
  uint64_t redis_connections = 0;
  uint64_t etcd_connections = 0;  // of gRPC
  // By the load balancer's address; at most limits::kBalancersMax.
  std::map<std::string, BalancerCertificate> balancer_certificates;
};

// By the template of a request's path: it comes from a load balancer or Prometheus.
[[nodiscard]] bool is_monitoring(std::string_view path);
// Its time says nothing about the node: it waits for others, hashes a password, or copies the state.
[[nodiscard]] bool waits_by_design(std::string_view path);

// Values of the process itself; zero if there is none, as in the simulator.
struct ProcessFigures {
  double cpu_seconds = 0;
  double resident_bytes = 0;
  uint64_t memory_bytes = 0;        // the limit: PATRONUS_MEMORY_LIMIT, the control group's, or the machine's
  uint64_t anonymous_bytes = 0;     // the resident memory that no file backs
  uint64_t script_bytes = 0;        // the same of the processes for scripts
  uint64_t verification_bytes = 0;  // that replays of the archive have claimed
  bool confines_scripts = true;
  bool is_address_space_limited = false;  // it can map a checkpoint store only for the default quota
  double open_fds = 0;
  double max_fds = 0;
  double start_time_seconds = 0;
  double log_lines_dropped = 0;
  std::vector<std::pair<std::string, double>> certificates_end;  // expiry times by name, in Unix seconds
  // The common name and the expiry of the first CA to expire in their chains.
  std::optional<std::pair<std::string, double>> authority_end;
  Index authority_step;  // these seven are as in contract::NodeReport
  std::string authority_problem;
  std::string lost_files;
  std::string rebuilt_files;
  std::vector<std::string> missing_files;
  std::optional<contract::Restarts> restarts;
  std::map<std::string, std::string> errors;
  std::optional<double> revocations_end;  // when the revocation list must be updated, in Unix seconds
  double tls_failures = 0;
  struct PeerKey {
    std::string name;  // see io/services/cluster/records/node_keys.h
    int64_t not_after = 0;
  };
  std::optional<PeerKey> peer_key;  // of the certificate that this node shows to other nodes
  struct Database {
    double bytes = 0;
    double transactions = 0;
    double rebuilt = 0;
  };
  std::optional<Database> database;  // the dashboard's database, if there is one
  struct Disk {
    double free_bytes = 0;  // available to this process
    double size_bytes = 0;
    std::string file_system = {};
  };
  std::optional<Disk> disk;  // the disk with the data directory
};

// The state of the off-site copies: the worst of all targets.
struct BackupFigures {
  int64_t covered_ms = 0;              // Unix time up to which the copy is complete; 0 if unknown
  std::optional<int64_t> lag_ms;       // the time since then
  std::optional<bool> ok;              // no copy has a problem; nullopt if nothing is copied
  std::optional<int64_t> keys_lag_ms;  // nullopt: a target has no keys
};

struct NamespaceFigures {
  std::string name;
  uint64_t keys = 0;
  uint64_t bytes = 0;                        // in its quota
  std::optional<uint64_t> quota_bytes = {};  // nullopt: only the cluster's
  uint64_t history_bytes = 0;
  bool evicts = false;
  uint64_t evicted = 0;  // keys, since this process started
};

// Returns text exposition format 0.0.4.
[[nodiscard]] std::string render_metrics(const Status& status, const Metrics& metrics,
                                         const ProcessFigures& process, const std::string& version,
                                         const BackupFigures& backup,
                                         const std::vector<NamespaceFigures>& namespaces = {});

}  // namespace patronus
