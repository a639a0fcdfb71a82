#include "io/contract/settings/config.h"

#include <algorithm>
#include <charconv>

#include "core/base/limits.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/base/values/limits.h"
#include "io/base/values/path.h"
#include "io/base/values/size.h"
#include "io/base/values/switch.h"
#include "io/contract/settings/reading.h"

namespace patronus {
namespace {

void read_identity(Reading& in, const Sources& sources, Config& config) {
  config.node_id = in.text("NODE_ID", sources.host_name);
  // "." and ".." would change paths of the API and of backups.
  if (!is_node_id(config.node_id) || config.node_id == "." || config.node_id == "..") {
    in.wrong("NODE_ID", config.node_id,
             "is not a node id; use 1 to " + std::to_string(limits::kNodeIdBytesMax) +
                 " letters, digits, '.', '-' or '_', for example dashboard1");
  }
  config.data_dir = in.path("DATA_DIR", "/data/raft");
  if (config.data_dir.empty()) in.wrong("DATA_DIR", "", "names no directory; use for example /data/raft");
  config.web_directory = in.path("WEB_DIR", "");
  config.ctl_command = in.text("CTL_COMMAND", "");
  config.zone = in.text("ZONE", "");
  if (!config.zone.empty() && !is_node_id(config.zone)) {
    in.wrong("ZONE", config.zone,
             "is not the name of a zone; use 1 to " + std::to_string(limits::kNodeIdBytesMax) +
                 " letters, digits, '.', '-' or '_', for example eu-west-1a");
  }
}

void read_role(Reading& in, Config& config) {
  const std::string role = ascii_lower(in.text("ROLE", "voter"));
  if (role != "voter" && role != "replica" && !role.empty())
    in.wrong("ROLE", in.text("ROLE", ""), "is neither; use voter or replica");
  config.is_replica = role == "replica";
}

// A replica deletes its data at each start. So it has a directory of its own, in case the setting names a
// member's.
void complete_replica(Reading& in, Config& config) {
  config.data_dir += "/replica";
  config.founding_nodes = 0;
  config.may_be_listed = false;
  if (config.peers.empty() && !config.peers_name)
    in.wrong("PEERS", in.text("PEERS", ""), "names no other node, but a replica needs the cluster's voters");
  if (config.restore) in.wrong("RESTORE", config.restore->at, "is not for a replica; leave it out there");
  if (config.protocol_max < protocol::kReplicas)
    in.wrong("PROTOCOL_MAX", in.text("PROTOCOL_MAX", ""), "knows no replicas; leave it out there");
}

void read_leader_priority(Reading& in, Config& config) {
  const std::string text = in.text("LEADER_PRIORITY", "0");
  unsigned priority = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), priority);
  if (text.empty() || error != std::errc() || end != text.data() + text.size() ||
      priority > limits::kLeaderPriorityMax) {
    in.wrong("LEADER_PRIORITY", text, "is not a priority; use 0 to 100");
    return;
  }
  config.leader_priority = static_cast<uint8_t>(priority);
}

void read_protocol_max(Reading& in, Config& config) {
  const std::string text = in.text("PROTOCOL_MAX", std::to_string(protocol::kNewest));
  protocol::Version version = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), version);
  if (error != std::errc() || end != text.data() + text.size() || version < protocol::kOldest) {
    in.wrong("PROTOCOL_MAX", text,
             "is not a version; use " + std::to_string(protocol::kOldest) + " to " +
                 std::to_string(protocol::kNewest));
  } else if (protocol::is_retired(version)) {
    in.warn(
        "PROTOCOL_MAX", text,
        "is a version of the first release, to which there is no way back; it holds nothing, so remove it");
  } else {
    config.protocol_max = std::min(version, protocol::kNewest);
  }
}

void read_auto_join(Reading& in, Config& config) {
  const std::string text = in.text("AUTO_JOIN", "on");
  const std::optional<bool> is_on = parse_switch(text);
  if (!is_on) in.wrong("AUTO_JOIN", text, "is neither; use on or off");
  config.auto_join = is_on.value_or(true);
}

void read_timing(Reading& in, Config& config) {
  const std::optional<Duration> grace = in.duration("DRAIN_GRACE", "3");
  config.drain_grace = grace.value_or(std::chrono::seconds(3));
  if (grace && *grace > std::chrono::minutes(5)) {
    in.wrong("DRAIN_GRACE", in.text("DRAIN_GRACE", "3"), "is out of range; use 0 to 5m");
  }
  const std::optional<Duration> request = in.duration("REQUEST_TIMEOUT", "10");
  if (!request) return;
  config.request_timeout = *request;
  if (*request < std::chrono::milliseconds(10) || *request > std::chrono::minutes(5)) {
    in.wrong("REQUEST_TIMEOUT", in.text("REQUEST_TIMEOUT", "10"), "is out of range; use 10ms to 5m");
  }
}

}  // namespace

std::string Setting::flag() const {
  std::string flag = "--";
  for (const char c : name) flag += c == '_' ? '-' : static_cast<char>(c - 'A' + 'a');
  return flag;
}

const std::vector<Setting>& settings() {
  static const std::vector<Setting> kSettings{
      {"NODE_ID", "host name", "this node's name; never its address"},
      {"ROLE", "voter",
       "replica: serves clients and forwards their writes, but never votes, and begins empty at each start"},
      {"ZONE", "", "the region, data centre or rack that may fail as a whole, such as eu-west-1a"},
      {"NODE_ADDR", "0.0.0.0:8443", "where HTTPS is served, once there is a certificate"},
      {"TLS_CERT", "", "file of the certificate for HTTPS, which patronusctl tls issue makes"},
      {"TLS_KEY", "", "file of its key"},
      {"LISTEN_PLAIN", "off",
       "where plain HTTP is served besides: a loopback address such as 127.0.0.1:8081"},
      {"REDIS_ADDR", "off",
       "where the Redis protocol is served, with the certificate of HTTPS: such as 0.0.0.0:6379; on a "
       "loopback address it "
       "is plain"},
      {"REDIS_READS", "linearizable",
       "linearizable: a Redis client reads what any other one wrote before; stale: it may miss the latest "
       "writes, but no "
       "node is asked"},
      {"ETCD_ADDR", "off",
       "where etcd's gRPC API is served, with the certificate of HTTPS: such as 0.0.0.0:2379; on a loopback "
       "address also without TLS"},
      {"HTTP_CONNECTIONS", "8192", "how many connections of HTTP clients this node takes"},
      {"REDIS_CONNECTIONS", "10000", "how many connections of Redis clients this node takes"},
      {"ETCD_CONNECTIONS", "10000", "how many connections of etcd's gRPC clients this node takes"},
      {"HTTP_STREAMS", "4096",
       "how many event streams and WebSockets this node serves; one user or token can have half"},
      {"ETCD_STREAMS", "32768",
       "how many gRPC streams of watches this node serves; one user or token can have half"},
      {"ADVERTISE_ADDR", "the address of HTTPS or plain HTTP",
       "host:port under which clients reach this node; the host's name stands for a wildcard"},
      {"PEER_ADDR", "0.0.0.0:7443", "where the other nodes reach this one; without TLS 127.0.0.1:7443"},
      {"PEER_CA", "", "file of the authority that other nodes' certificates must come from; turns TLS on"},
      {"PEER_CERT", "PATRONUS_TLS_CERT", "file of the certificate that other nodes are shown"},
      {"PEER_KEY", "PATRONUS_TLS_KEY", "file of its key"},
      {"TLS_CRL", "",
       "file of revoked certificates, signed by that authority: other nodes that show one are refused, and "
       "clients "
       "find the list at /pki/ca.crl"},
      {"NODE_CA", "",
       "file of the authority that signs certificates for nodes that join with a token: node-ca.pem; one "
       "node needs it, "
       "and the cluster keeps it"},
      {"PEERS", "none",
       "the nodes of the cluster: id=host:port,... or host:port,..., or dns:name:port, each of whose "
       "addresses "
       "is a node's"},
      {"FOUNDING_NODES", "all peers and itself",
       "how many nodes must be present and empty to found a cluster; needed with dns:; 0: this one only "
       "joins"},
      {"LEADER_PRIORITY", "0",
       "0 to 100: a healthy node with a higher one is handed leadership after a while; equal ones: no wish"},
      {"AUTO_JOIN", "on", "whether a node that starts empty and reaches this one is taken into the cluster"},
      {"PROTOCOL_MAX", "the newest",
       "the cluster's version doesn't rise above this, so an upgrade can be undone; like patronusctl upgrade "
       "hold"},
      {"CLUSTER_SECRET", "",
       "32 random bytes in hex or base64url; rather name their file in _FILE. Two, while it is being "
       "replaced"},
      {"DATA_DIR", "/data/raft", "where the log is kept"},
      {"DB_PATH", "/data/dashboard.db, or in PATRONUS_DATA_DIR if that is set",
       "the SQLite database that the dashboard's tables are copied to, for Litestream and other readers; "
       "off: none"},
      {"DB_CHECK_INTERVAL", "60",
       "how often all of that database is checked; header and size are each second"},
      {"RESTORE", "",
       "with an empty data directory, brings back a lost cluster from off site: latest, or a time (RFC "
       "3339)"},
      {"RESTORE_FROM", "", "whose backup that is: <target>/<cluster id>"},
      {"RESTORE_NODE", "the lowest id of PATRONUS_PEERS and this node",
       "which node does it; the others begin empty and join it"},
      {"CHECKPOINT_INTERVAL", "30",
       "the state is written to a checkpoint this long after it changed, or earlier"},
      {"LOG_RETENTION", "512MiB",
       "how much of the log is kept for nodes that are away; one that lacks more is given the whole state"},
      {"ELECTION_TIMEOUT", "5", "a leader silent for longer is replaced: 5, 5s, 500ms"},
      {"HEARTBEAT_INTERVAL", "1", "how often a leader is heard; at most a fifth of the election timeout"},
      {"REQUEST_TIMEOUT", "10", "after this a request that can't be decided is answered 503 or 504"},
      {"DRAIN_GRACE", "3",
       "how long a node that was told to stop still serves, so that balancers see it is leaving"},
      {"PROBE_INTERVAL", "1",
       "each endpoint and path of sites is probed this often: 1, 1s, 500ms; 0: never, nor are verdicts "
       "given"},
      {"SESSION_IDLE", "2h", "a login that is not used for so long ends"},
      {"SESSION_LIFE", "168h", "a login ends after this, used or not"},
      {"TRUSTED_PROXIES", "127.0.0.1, ::1",
       "balancers whose X-Forwarded-For is believed: addresses or CIDR blocks with commas"},
      {"PUBLIC_URL", "",
       "where browsers find the dashboard, such as https://dashboard.example.org; needed with "
       "PATRONUS_APP_HOSTS"},
      {"APP_HOSTS", "",
       "hosts of other applications whose users log in here, with commas: app.example.org, "
       "wiki.example.org:8443"},
      {"LOG_LEVEL", "info", "debug, info, warn or error"},
      {"CTL_COMMAND", "patronusctl",
       "how operators run patronusctl in this installation; the dashboard begins its commands with it"},
      {"WEB_DIR", "",
       "serves the dashboard's files from this directory instead, to change them without a build"},
  };
  return kSettings;
}

void read_storage(Reading& in, Config& config) {
  const std::optional<Duration> interval = in.duration("CHECKPOINT_INTERVAL", "30");
  config.checkpoint_interval = interval.value_or(limits::kCheckpointInterval);
  if (interval &&
      (*interval < limits::kCheckpointIntervalMin || *interval > limits::kCheckpointIntervalMax)) {
    in.wrong("CHECKPOINT_INTERVAL", in.text("CHECKPOINT_INTERVAL", "30"),
             "is out of range; use " + format_duration(limits::kCheckpointIntervalMin) + " to " +
                 format_duration(limits::kCheckpointIntervalMax));
  }
  const std::string text = in.text("LOG_RETENTION", format_size(limits::kLogRetainedBytesMax));
  const std::optional<uint64_t> bytes = parse_size(text);
  if (!bytes) {
    in.wrong("LOG_RETENTION", text, "is not a size; use for example 64MiB");
  } else if (*bytes < limits::kLogRetainedBytesMin || *bytes > limits::kLogRetainedBytesMax) {
    in.wrong("LOG_RETENTION", text,
             "is out of range; use " + format_size(limits::kLogRetainedBytesMin) + " to " +
                 format_size(limits::kLogRetainedBytesMax));
  } else {
    config.log_retained_bytes = *bytes;
  }
}

// If several nodes have the same settings, only one may restore, or each would bootstrap a cluster. The
// default is the node with the lowest id, which also bootstraps new clusters.
void read_restore(Reading& in, Config& config) {
  if (in.is_off("RESTORE")) return;
  std::string at = in.text("RESTORE", "");
  if (ascii_lower(at) == "latest") at = "latest";
  RestoreSetting restore{at, in.text("RESTORE_FROM", ""), in.text("RESTORE_NODE", "")};
  if (at != "latest" && !parse_time(at))
    in.wrong("RESTORE", at, "is no time; use latest, or RFC 3339 such as 2026-03-01T12:00:00Z");
  if (restore.from.empty())
    in.wrong("RESTORE_FROM", "",
             "names no backup, which PATRONUS_RESTORE needs; use <target>/<cluster id>, for example "
             "file:///var/backups/patronus/0123456789abcdef0123456789abcdef");
  const bool all_known =
      !config.peers_name && std::all_of(config.peers.begin(), config.peers.end(),
                                        [](const PeerAddress& peer) { return !peer.id.empty(); });
  if (restore.node.empty() && !all_known) {
    in.wrong("RESTORE_NODE", "",
             "names no node, and PATRONUS_PEERS has no ids to choose from; say which node restores: the "
             "others begin empty and join it");
  } else if (restore.node.empty()) {
    restore.node = config.node_id;
    for (const PeerAddress& peer : config.peers) restore.node = std::min(restore.node, peer.id);
  } else if (!is_node_id(restore.node)) {
    in.wrong("RESTORE_NODE", restore.node, "is no node's id");
  }
  // While that node restores, the others must not create a cluster of their own.
  if (!restore.node.empty() && restore.node != config.node_id) config.founding_nodes = 0;
  config.restore = std::move(restore);
}

void read_database(Reading& in, Config& config) {
  // If DATA_DIR is set, the database goes there too by default.
  const bool has_place = in.given("DATA_DIR").has_value();
  const std::string usual = has_place ? config.data_dir + "/dashboard.db" : "/data/dashboard.db";
  std::string text = in.path("DB_PATH", config.is_replica ? "off" : usual);
  if (const std::optional<bool> is_on = parse_switch(text); is_on && text != "off" && holds_data(text)) {
    in.warn(
        "DB_PATH", text,
        "is taken as a file's name, because this file exists; write ./" + text + " to keep it, or delete it");
  } else if (is_on) {
    text = *is_on ? usual : "";
  }
  config.database_path = text;
  if (!text.empty() && text.back() == '/')
    in.wrong("DB_PATH", text,
             "is a directory; name a file in it, such as " + text + "dashboard.db, or use off");
  const std::optional<Duration> interval = in.duration("DB_CHECK_INTERVAL", "60");
  config.database_check_interval = interval.value_or(limits::kDatabaseCheckInterval);
  if (interval &&
      (*interval < limits::kDatabaseCheckIntervalMin || *interval > limits::kDatabaseCheckIntervalMax)) {
    in.wrong("DB_CHECK_INTERVAL", in.text("DB_CHECK_INTERVAL", "60"),
             "is out of range; use " + format_duration(limits::kDatabaseCheckIntervalMin) + " to " +
                 format_duration(limits::kDatabaseCheckIntervalMax));
  }
}

// No valid value begins with a quote. Docker, for example, doesn't remove quotes from an env file. Without
// this check the node would create a directory whose name begins with a quote.
bool has_quoted_values(Reading& in) {
  bool any = false;
  for (const Setting& setting : settings()) {
    const std::string text = in.text(setting.name, "");
    if (!text.starts_with('"') && !text.starts_with('\'')) continue;
    any = true;
    constexpr const char* kWhy =
        "begins with a quote, which is a part of the value here; leave the quotes out";
    if (setting.name == "CLUSTER_SECRET") {
      in.wrong_secret(setting.name, kWhy);
    } else {
      in.wrong(setting.name, text, kWhy);
    }
  }
  return any;
}

LoadedConfig make_config(const Sources& sources) {
  LoadedConfig loaded;
  Reading in(sources, loaded);
  if (has_quoted_values(in)) return loaded;
  read_identity(in, sources, loaded.config);
  read_role(in, loaded.config);
  read_listen_ports(in, loaded.config);
  read_peers(in, loaded.config);
  read_leader_priority(in, loaded.config);
  read_auto_join(in, loaded.config);
  read_protocol_max(in, loaded.config);
  read_cluster_secret(in, loaded.config);
  read_storage(in, loaded.config);
  read_database(in, loaded.config);
  read_restore(in, loaded.config);
  read_timing(in, loaded.config);
  read_live_settings(in, loaded.config.live);
  if (loaded.config.is_replica) complete_replica(in, loaded.config);
  return loaded;
}

}  // namespace patronus
