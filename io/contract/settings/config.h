// The node's configuration. Precedence: flag, environment, file, default. An error is one line with the
// variable, the value and a remedy.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "io/base/limits.h"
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

struct Config {
  NodeId node_id;
  bool is_replica = false;
  std::string zone;                     // empty if it isn't set
  std::optional<Address> listen_https;  // uses https_tls
  std::optional<TlsPaths> https_tls;
  std::optional<Address> listen_plain;
  std::optional<Address> listen_redis;  // uses https_tls, unless it is a loopback address
  bool redis_reads_stale = false;
  // Uses https_tls if there is one. On a loopback address clients may also do without.
  std::optional<Address> listen_etcd;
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
  std::string data_dir;
  std::string database_path;  // empty if there is no database
  Duration database_check_interval = limits::kDatabaseCheckInterval;
  std::optional<RestoreSetting> restore;
  Duration checkpoint_interval = limits::kCheckpointInterval;
  size_t log_retained_bytes = limits::kLogRetainedBytesMax;
  Duration request_timeout{};
  Duration drain_grace{};
  std::string web_directory;  // the dashboard's files; empty for those in the program
  std::string ctl_command;    // how operators run patronusctl, for the commands that the dashboard shows
  OwnSettings live;
};

// One setting: PATRONUS_<name> in the environment and the file, --<name in lower case with dashes> as a flag.
struct Setting {
  std::string_view name;
  std::string_view default_text;  // for the help; empty if there is none
  std::string_view help;

  std::string variable() const { return "PATRONUS_" + std::string(name); }
  std::string flag() const;
};

[[nodiscard]] const std::vector<Setting>& settings();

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
