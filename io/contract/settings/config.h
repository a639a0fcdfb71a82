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
  std::string database_path;  // empty if there is no database
  Duration database_check_interval = limits::kDatabaseCheckInterval;
  std::string backup_targets;  // the archiver parses them, so that a mistake doesn't stop the node
  std::optional<RestoreSetting> restore;
  Duration checkpoint_interval = limits::kCheckpointInterval;
  size_t log_retained_bytes = limits::kLogRetainedBytesMax;
  size_t memory_limit = 0;  // 0: that of the control group or the machine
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
        {"NODE_ID", setting::identifier(node_id, is_id, "a node id", "dashboard1"),
         "this node's name in the cluster; not its address", "host name"},
        {"ROLE", setting::unless_empty(setting::either(is_replica, "voter", "replica")),
         "voter or replica. A replica serves clients and forwards their writes, but never votes, and is "
         "empty at each start"},
        {"ZONE",
         setting::unless_empty(setting::identifier(zone, is_node_id, "the name of a zone", "eu-west-1a")),
         "the region, data centre or rack that may fail as a whole, such as eu-west-1a"},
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
         "the address on which HTTPS is served; needs PATRONUS_TLS_CERT", "0.0.0.0:8443"},
        {"TLS_CERT", setting::shown(https_tls ? https_tls->certificate.path : ""),
         "file of the certificate for HTTPS, which patronusctl tls issue makes"},
        {"TLS_KEY", setting::shown(https_tls ? https_tls->key.path : ""),
         "file of that certificate's private key"},
        {"LISTEN_PLAIN", port(listen_plain),
         "an additional address for plain HTTP; it must be a loopback address such as 127.0.0.1:8081"},
        {"REDIS_ADDR", port(listen_redis),
         "the address for Redis clients, such as 0.0.0.0:6379. It uses TLS with the HTTPS certificate, "
         "except on a loopback address"},
        {"REDIS_OWN_PORT", setting::unless_empty(setting::number(redis_own_port, 0, UINT16_MAX)),
         "with PATRONUS_REDIS_LISTENER, this node listens on this port instead, so that a load balancer on "
         "the same machine can use the cluster's Redis port; 0: the node uses the cluster's Redis port"},
        {"REDIS_READS", setting::either(redis_reads_stale, "linearizable", "stale"),
         "linearizable: a Redis read sees every earlier write; stale: a read may miss the latest writes, but "
         "needs no other node"},
        {"SENTINEL_ADDR", port(listen_sentinel),
         "the address of a port that acts as a Redis Sentinel, such as 0.0.0.0:26379. It uses TLS with the "
         "HTTPS certificate, except on a loopback address"},
        {"ETCD_ADDR", port(listen_etcd),
         "the address for etcd's gRPC clients, such as 0.0.0.0:2379. It uses TLS with the HTTPS certificate; "
         "a loopback address also accepts clients without TLS"},
        {"HTTP_CONNECTIONS", count(http_connections),
         "how many connections of HTTP clients this node accepts"},
        {"REDIS_CONNECTIONS", count(redis_connections),
         "how many connections of Redis clients this node accepts"},
        {"ETCD_CONNECTIONS", count(etcd_connections),
         "how many connections of etcd's gRPC clients this node accepts"},
        {"HTTP_STREAMS", count(http_streams),
         "how many event streams and WebSockets this node serves; one user or token can have half"},
        {"ETCD_STREAMS", count(etcd_streams),
         "how many gRPC streams of watches this node serves; one user or token can have half"},
        {"ADVERTISE_ADDR", setting::shown(advertised_api),
         "the host:port at which clients reach this node; a wildcard such as 0.0.0.0 is replaced by the "
         "host's name",
         "the address of HTTPS or plain HTTP"},
    };
  }

  SettingTable peer_rows() {
    return {
        {"PEER_ADDR", setting::shown(peer_address.text()),
         "the address on which this node listens for the other nodes; without TLS, the default is "
         "127.0.0.1:7443",
         "0.0.0.0:7443"},
        {"PEER_CA", setting::shown(peer_tls ? peer_tls->authority.path : ""),
         "the CA file that verifies the other nodes' certificates; turns on TLS between the nodes"},
        {"PEER_CERT", setting::shown(peer_tls ? peer_tls->certificate.path : ""),
         "file of the certificate that this node presents to the other nodes", "PATRONUS_TLS_CERT"},
        {"PEER_KEY", setting::shown(peer_tls ? peer_tls->key.path : ""),
         "file of that certificate's private key", "PATRONUS_TLS_KEY"},
        {"TLS_CRL", setting::shown(revocations ? revocations->path : ""),
         "that CA's list of revoked certificates. A node with a revoked certificate is refused. Clients can "
         "get the list at /pki/ca.crl"},
        {"NODE_CA", setting::shown(node_authority ? node_authority->path : ""),
         "file of the authority that signs certificates for nodes that join with a token: node-ca.pem. Only "
         "one node needs it, since the cluster stores it"},
        {"PEERS", setting::shown(other_nodes()),
         "the nodes of the cluster: id=host:port,... or host:port,..., or dns:name:port, where the name "
         "resolves to the addresses of the nodes",
         "none"},
        {"FOUNDING_NODES", setting::shown(std::to_string(founding_nodes)),
         "how many nodes must be present and empty to found a cluster; needed if PATRONUS_PEERS is a dns: "
         "name; 0: this node only joins an existing cluster",
         "all peers and itself"},
        {"LEADER_PRIORITY", setting::priority(leader_priority, limits::kLeaderPriorityMax),
         "0 to 100. After a while, leadership moves to a healthy node with a higher priority; equal "
         "priorities mean no preference"},
        {"AUTO_JOIN", setting::on_or_off(auto_join),
         "whether an empty node that connects to this node is added to the cluster automatically"},
        {"PROTOCOL_MAX", setting::shown(std::to_string(protocol_max)),
         "the cluster's version doesn't rise above this, so an upgrade can be undone; like patronusctl "
         "upgrade hold",
         "the newest"},
        {"CLUSTER_SECRET", setting::shown(secret_sizes()),
         "the secret that all nodes share: 32 random bytes in hex or base64url. Prefer a file, named in "
         "PATRONUS_CLUSTER_SECRET_FILE. While the secret is being replaced, give both secrets",
         ""},
    };
  }

  SettingTable storage_rows() {
    const RestoreSetting wanted = restore.value_or(RestoreSetting{});
    const std::optional<int64_t> restore_ms = parse_time(wanted.at);
    return {
        {"DATA_DIR", setting::path(data_dir), "the directory for the node's data: its log and checkpoints"},
        {"DB_PATH", setting::shown(database_path.empty() ? "off" : database_path),
         "the SQLite database that the dashboard's tables are copied to, for Litestream and other readers; "
         "off: none",
         "/data/dashboard.db, or in PATRONUS_DATA_DIR if that is set"},
        {"DB_CHECK_INTERVAL", setting::duration(database_check_interval, "1s", "86400s"),
         "how often that whole database is checked for damage; its header and size are checked every second"},
        {"BACKUP_TARGETS", setting::text(backup_targets),
         "where this node archives the cluster, besides the targets of patronusctl backup set: URLs such as "
         "s3://bucket/prefix, separated by commas or blanks"},
        {"RESTORE", setting::shown(restore_ms ? rfc3339(*restore_ms) : wanted.at),
         "restores a lost cluster from its backup if the data directory is empty: latest, or a time (RFC "
         "3339)"},
        {"RESTORE_FROM", setting::shown(wanted.from),
         "the backup for PATRONUS_RESTORE: <target>/<cluster id>"},
        {"RESTORE_NODE", setting::shown(wanted.node),
         "the node that restores the backup; the other nodes start empty and join it",
         "the lowest id of PATRONUS_PEERS and this node"},
        {"CHECKPOINT_INTERVAL",
         setting::duration(checkpoint_interval, format_duration(limits::kCheckpointIntervalMin), "600s"),
         "the longest time between a change and the next checkpoint of the state"},
        {"LOG_RETENTION",
         setting::size(log_retained_bytes, limits::kLogRetainedBytesMin, limits::kLogRetainedBytesMax),
         "how much of the log is kept for nodes that are down; a node that has missed more gets the whole "
         "state"},
        {"MEMORY_LIMIT",
         setting::size_or_none(memory_limit, limits::kMemoryLimitMin, limits::kMemoryLimitMax),
         "how much memory the node may use, with its processes for scripts; it keeps less in caches and "
         "slows "
         "busy applications down to stay within it",
         "the limit of its control group, or the machine's memory"},
    };
  }

  SettingTable request_rows() {
    return {
        {"REQUEST_TIMEOUT", setting::duration(request_timeout, "10ms", "5m"),
         "a request that isn't finished after this time gets the response 503 or 504"},
        {"DRAIN_GRACE", setting::duration(drain_grace, "0", "5m"),
         "how long a node keeps serving after it is told to stop, so that load balancers notice that it is "
         "leaving"},
    };
  }

  SettingTable dashboard_rows() {
    return {
        {"CTL_COMMAND", setting::text(ctl_command, "patronusctl"),
         "how operators run patronusctl in this installation; the dashboard begins its commands with it"},
        {"WEB_DIR", setting::path(web_directory),
         "serves the dashboard's files from this directory instead, to change them without a build"},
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
