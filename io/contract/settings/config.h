// The node's configuration. Precedence: flag, environment, file, default. An error is one line with the
// variable, the value and a remedy.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/base/values/address.h"
#include "io/base/values/limits.h"
#include "io/contract/settings/live_settings.h"

namespace patronus {

// A file and the variable that names it, for error messages.
struct PathSetting {
  std::string variable;
  std::string path;
};

// PEM files. `authority` is empty if the other end needs no certificate.
struct TlsPaths {
  PathSetting certificate;
  PathSetting key;
  PathSetting authority;
};

// Restores a lost cluster from an off-site copy if this node's data directory is empty.
struct RestoreSetting {
  std::string at;    // "latest" or a time (RFC 3339)
  std::string from;  // <target>/<cluster id>
  NodeId node;       // the node that restores
};

// The settings of one node, with their rows (setting.h). Those that can change while it runs are in `live`.
struct Config {
  NodeId node_id;
  bool is_replica = false;
  std::string zone;                     // empty if it isn't set
  std::optional<Address> listen_https;  // uses https_tls
  std::optional<TlsPaths> https_tls;
  std::optional<Address> listen_public;  // the same without /metrics
  std::optional<Address> listen_plain;
  std::optional<Address> listen_redis;     // uses https_tls, unless it is a loopback address
  std::optional<Address> listen_sentinel;  // like listen_redis
  size_t redis_own_port = 0;               // instead of the one that `live` switches on; 0: that one
  bool redis_reads_stale = false;
  // Uses https_tls if there is one. On a loopback address clients may also do without.
  std::optional<Address> listen_etcd;
  // The node's settings name an address or say off, so `live` doesn't switch that listener.
  bool has_own_redis_address = false;
  bool has_own_etcd_address = false;
  bool needs_no_password = false;  // no setting: only patronusd --dev --no-password sets it
  size_t http_connections = limits::kHttpConnectionsDefault;
  size_t redis_connections = limits::kRedisConnectionsDefault;
  size_t etcd_connections = limits::kGrpcConnectionsDefault;
  size_t http_streams = limits::kHttpStreamsDefault;
  size_t etcd_streams = limits::kGrpcStreamsDefault;
  Address peer_address;
  std::optional<TlsPaths> peer_tls;           // without it nodes use plain text, on loopback only
  std::optional<PathSetting> revocations;     // revocation lists, signed by peer_tls's authority
  std::optional<PathSetting> node_authority;  // signs certificates for nodes that join with a token
  // The host:port where clients reach this node; HTTPS if it is enabled.
  std::string advertised_api;
  std::string advertised_peer;  // host:port where other nodes reach this node
  // Decoded, the newest last. There are several while the secret is being replaced.
  std::vector<std::string> cluster_secrets;
  std::vector<PeerAddress> peers;  // without this node
  // Instead of `peers`: every address of this name is a node's. One may be this node's own.
  std::optional<Address> peers_name;
  // Nodes needed to bootstrap. 0: only join, unless the data directory has a note to bootstrap.
  size_t founding_nodes = 1;
  // No address in `peers` is known to be this node's own, but one may be, under a name that only DNS
  // resolves. The node finds out when it dials that address and reaches itself. Then one node fewer is needed
  // to bootstrap the cluster.
  bool may_be_listed = false;
  uint8_t leader_priority = 0;
  protocol::Version protocol_max = protocol::kNewest;
  bool auto_join = true;  // admit empty nodes that connect
  std::string data_dir = "/data/raft";
  bool allows_unsafe_storage = false;
  std::string database_path;  // empty if there is no database
  Duration database_check_interval = limits::kDatabaseCheckInterval;
  std::string backup_targets;  // the archiver parses them, so that a mistake doesn't stop the node
  std::optional<RestoreSetting> restore;
  Duration checkpoint_interval = limits::kCheckpointInterval;
  size_t log_retained_bytes = limits::kLogRetainedBytesMax;
  std::vector<std::string> setting_files;  // that the settings were read from
  size_t memory_limit = 0;                 // 0: that of the control group or the machine
  Duration request_timeout = std::chrono::seconds(10);
  Duration drain_grace = std::chrono::seconds(3);
  std::string web_directory;  // the dashboard's files; empty for those in the program
  std::string ctl_command;    // how operators run patronusctl, for the commands that the dashboard shows
  OwnSettings live;

  // In the order of the help.
  SettingTable table() {
    return setting::joined({identity_rows(), client_rows(), live.values.listener_rows(), peer_rows(),
                            storage_rows(), live.values.failover_rows(), live.values.election_rows(),
                            request_rows(), live.values.service_rows(), dashboard_rows()});
  }

 private:
  std::string other_nodes() const;
  std::string secret_sizes() const;

  SettingTable identity_rows() {
    // "." and ".." would change paths of the API and of backups.
    const auto is_id = [](const std::string& id) { return is_node_id(id) && id != "." && id != ".."; };
    return {
        {"NODE_ID", setting::identifier(node_id, is_id, "a valid node ID", "dashboard1"),
         "name of this node in the cluster (not its address)", "host name"},
        {"ROLE", setting::unless_empty(setting::either(is_replica, "voter", "replica")),
         "voter or replica. A replica serves clients and forwards their writes, but never votes and always "
         "starts empty"},
        {"ZONE",
         setting::unless_empty(setting::identifier(zone, is_node_id, "a valid zone name", "eu-west-1a")),
         "failure domain of this node (region, data centre or rack), such as eu-west-1a"},
    };
  }

  SettingTable client_rows() {
    const auto port = [](const std::optional<Address>& at) {
      return setting::shown(at ? at->text() : "off");
    };
    const auto count = [](size_t& member) {
      return setting::unless_empty(setting::number(member, limits::kClientLimitMin, limits::kClientLimitMax));
    };
    return {
        {"NODE_ADDR", setting::shown(listen_https ? listen_https->text() : ""),
         "listen address for HTTPS; requires PATRONUS_TLS_CERT", "0.0.0.0:8443"},
        {"TLS_CERT", setting::shown(https_tls ? https_tls->certificate.path : ""),
         "path to the HTTPS certificate, as created by patronusctl tls issue"},
        {"TLS_KEY", setting::shown(https_tls ? https_tls->key.path : ""),
         "path to the private key for the HTTPS certificate"},
        {"PUBLIC_ADDR", port(listen_public),
         "additional listen address for HTTPS that doesn't serve /metrics, for a load balancer that can't "
         "block that path"},
        {"LISTEN_PLAIN", port(listen_plain),
         "additional listen address for plain HTTP; must be a loopback address, such as 127.0.0.1:8081"},
        {"REDIS_ADDR", port(listen_redis),
         "listen address for Redis clients, such as 0.0.0.0:6379. Uses TLS with the HTTPS certificate, "
         "except on a loopback address"},
        {"REDIS_OWN_PORT", setting::unless_empty(setting::number(redis_own_port, 0, UINT16_MAX)),
         "port that this node listens on with PATRONUS_REDIS_LISTENER, leaving the cluster's Redis port free "
         "for a load balancer on the same host; 0 uses the cluster's Redis port"},
        {"REDIS_READS", setting::either(redis_reads_stale, "linearizable", "stale"),
         "consistency of Redis reads: linearizable reads see all earlier writes; stale reads are served "
         "locally and may miss recent writes"},
        {"SENTINEL_ADDR", port(listen_sentinel),
         "listen address for Redis Sentinel clients, such as 0.0.0.0:26379. Uses TLS with the HTTPS "
         "certificate, except on a loopback address"},
        {"ETCD_ADDR", port(listen_etcd),
         "listen address for etcd gRPC clients, such as 0.0.0.0:2379. Uses TLS with the HTTPS certificate; a "
         "loopback address also accepts clients without TLS"},
        {"HTTP_CONNECTIONS", count(http_connections),
         "maximum number of HTTP client connections on this node"},
        {"REDIS_CONNECTIONS", count(redis_connections),
         "maximum number of Redis client connections on this node"},
        {"ETCD_CONNECTIONS", count(etcd_connections),
         "maximum number of etcd gRPC client connections on this node"},
        {"HTTP_STREAMS", count(http_streams),
         "maximum number of event streams and WebSockets on this node; a single user or token can use up to "
         "half"},
        {"ETCD_STREAMS", count(etcd_streams),
         "maximum number of gRPC watch streams on this node; a single user or token can use up to half"},
        {"ADVERTISE_ADDR", setting::shown(advertised_api),
         "host:port to advertise to clients; a wildcard such as 0.0.0.0 is replaced with the host name",
         "the HTTPS or plain HTTP address"},
    };
  }

  SettingTable peer_rows() {
    return {
        {"PEER_ADDR", setting::shown(peer_address.text()),
         "listen address for peer traffic; defaults to 127.0.0.1:7443 without TLS", "0.0.0.0:7443"},
        {"PEER_CA", setting::shown(peer_tls ? peer_tls->authority.path : ""),
         "path to the CA certificate used to verify peers; enables TLS between nodes"},
        {"PEER_CERT", setting::shown(peer_tls ? peer_tls->certificate.path : ""),
         "path to the certificate that this node presents to its peers", "PATRONUS_TLS_CERT"},
        {"PEER_KEY", setting::shown(peer_tls ? peer_tls->key.path : ""),
         "path to the private key for the peer certificate", "PATRONUS_TLS_KEY"},
        {"TLS_CRL", setting::shown(revocations ? revocations->path : ""),
         "path to the peer CA's certificate revocation list. Nodes with a revoked certificate are rejected. "
         "Clients can download the list from /pki/ca.crl"},
        {"NODE_CA", setting::shown(node_authority ? node_authority->path : ""),
         "path to the CA (node-ca.pem) that signs certificates for nodes joining with a token. Required on "
         "only one node, because the cluster stores it"},
        {"PEERS", setting::shown(other_nodes()),
         "cluster nodes, as id=host:port,... or host:port,..., or as dns:name:port with a name that resolves "
         "to the node addresses",
         "none"},
        {"FOUNDING_NODES", setting::shown(std::to_string(founding_nodes)),
         "number of empty nodes required to bootstrap a cluster; must be set if PATRONUS_PEERS is a dns: "
         "name. With 0, this node only joins an existing cluster",
         "all peers plus this node"},
        {"LEADER_PRIORITY", setting::priority(leader_priority, limits::kLeaderPriorityMax),
         "leader priority, from 0 to 100. Leadership eventually moves to a healthy node with a higher "
         "priority; equal priorities mean no preference"},
        {"AUTO_JOIN", setting::on_or_off(auto_join),
         "whether to automatically add empty nodes to the cluster when they connect to this node"},
        {"PROTOCOL_MAX", setting::shown(std::to_string(protocol_max)),
         "maximum cluster version, which keeps an upgrade reversible; similar to patronusctl upgrade hold",
         "the latest"},
        {"CLUSTER_SECRET", setting::shown(secret_sizes()),
         "secret shared by all nodes: 32 random bytes in hex or base64url. Prefer passing a file in "
         "PATRONUS_CLUSTER_SECRET_FILE. During rotation, specify both secrets",
         ""},
    };
  }

  SettingTable storage_rows() {
    const RestoreSetting wanted = restore.value_or(RestoreSetting{});
    const std::optional<int64_t> restore_ms = parse_time(wanted.at);
    return {
        {"DATA_DIR", setting::path(data_dir), "data directory for the node's log and checkpoints"},
        {"ALLOW_UNSAFE_STORAGE", setting::on_or_off(allows_unsafe_storage),
         "allow a new cluster in a data directory on tmpfs or a network file system, and don't warn about "
         "the file system"},
        {"DB_PATH", setting::shown(database_path.empty() ? "off" : database_path),
         "path to the SQLite database that mirrors the dashboard tables for Litestream and other readers; "
         "off disables it",
         "/data/dashboard.db, or dashboard.db in PATRONUS_DATA_DIR if that is set"},
        {"DB_CHECK_INTERVAL", setting::duration(database_check_interval, "1s", "86400s"),
         "interval between full integrity checks of the SQLite database; its header and size are checked "
         "every second"},
        {"BACKUP_TARGETS", setting::text(backup_targets),
         "backup targets for this node in addition to those from patronusctl backup set: URLs such as "
         "s3://bucket/prefix, separated by commas or spaces. off: none, and no warning if the cluster has no "
         "backups"},
        {"RESTORE", setting::shown(restore_ms ? rfc3339(*restore_ms) : wanted.at),
         "restore a lost cluster from backup if the data directory is empty: latest, or an RFC 3339 "
         "timestamp"},
        {"RESTORE_FROM", setting::shown(wanted.from),
         "backup location for PATRONUS_RESTORE: <target>/<cluster id>"},
        {"RESTORE_NODE", setting::shown(wanted.node),
         "node that performs the restore; the other nodes start empty and join it",
         "the lowest ID among PATRONUS_PEERS and this node"},
        {"CHECKPOINT_INTERVAL",
         setting::duration(checkpoint_interval, format_duration(limits::kCheckpointIntervalMin), "600s"),
         "maximum time between a change and the next state checkpoint"},
        {"LOG_RETENTION",
         setting::size(log_retained_bytes, limits::kLogRetainedBytesMin, limits::kLogRetainedBytesMax),
         "amount of log to retain for offline nodes; a node that falls further behind receives a full copy "
         "of the state"},
        {"MEMORY_LIMIT",
         setting::size_or_none(memory_limit, limits::kMemoryLimitMin, limits::kMemoryLimitMax),
         "memory limit for the node, including its script processes; the node shrinks its caches and "
         "throttles busy applications to stay within the limit",
         "the cgroup limit or total system memory"},
    };
  }

  SettingTable request_rows() {
    return {
        {"REQUEST_TIMEOUT", setting::duration(request_timeout, "10ms", "5m"),
         "request timeout; requests that take longer fail with status 503 or 504"},
        {"DRAIN_GRACE", setting::duration(drain_grace, "0", "5m"),
         "time to keep serving after a shutdown request, so that load balancers can detect that the node is "
         "stopping"},
    };
  }

  SettingTable dashboard_rows() {
    return {
        {"CTL_COMMAND", setting::text(ctl_command, "patronusctl"),
         "command used to run patronusctl in this installation; the dashboard uses it in the commands it "
         "displays"},
        {"WEB_DIR", setting::path(web_directory),
         "serve the dashboard files from this directory, so that they can be edited without rebuilding"},
    };
  }
};

// The rows with the defaults, for the help and the manual.
[[nodiscard]] const SettingTable& settings();
// The variable and the value of each of them. A setting that has no value has an empty one. The cluster
// secret isn't shown.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> understood_settings(Config config);

// The configured values, by the setting's name (such as ELECTION_TIMEOUT).
struct Sources {
  std::map<std::string, std::string, std::less<>> flags;
  std::map<std::string, std::string, std::less<>> environment;  // includes values from _FILE variables
  std::map<std::string, std::string, std::less<>> file;
  std::map<std::string, std::string, std::less<>> file_lines;  // where each of these stands: "path:line"
  std::vector<std::string> paths;                              // of all files that were read
  std::string host_name;
  // Addresses of this machine's interfaces that other machines can reach.
  std::vector<std::string> own_addresses;
};

struct LoadedConfig {
  Config config;
  std::vector<std::string> errors;  // one line each; empty if the configuration is valid
  std::vector<std::string> warnings;
};
[[nodiscard]] LoadedConfig make_config(const Sources& sources);

// Decodes cluster secrets from hex or base64url, separated by white space or commas. Empty if one is invalid,
// or if there are too many.
[[nodiscard]] std::vector<std::string> parse_cluster_secrets(std::string_view text);
// For a restore, which may need more secrets than a node takes.
[[nodiscard]] std::vector<std::string> parse_cluster_secrets(std::string_view text, size_t count_max);
// The last of them, which is the newest if it was appended. Nullopt if the text is invalid.
[[nodiscard]] std::optional<std::string> parse_cluster_secret(std::string_view text);
// Encodes a cluster secret in hex.
[[nodiscard]] std::string format_cluster_secret(std::string_view bytes);

// Reads PATRONUS_X variables, and PATRONUS_X_FILE variables, which name a file that contains the value (a
// line end at its end is removed). Unknown variables with this prefix go to `unknown`. They aren't errors,
// since others add some too, such as Kubernetes for its services.
void read_environment(const char* const* environment, Sources& sources, std::vector<std::string>& errors,
                      std::vector<std::string>& unknown);

// Reads lines PATRONUS_X=value, with or without quotes and "export". Skips blank lines and lines that begin
// with #. Unknown names are errors.
void read_config_file(const std::string& path, Sources& sources, std::vector<std::string>& errors);

}  // namespace patronus
