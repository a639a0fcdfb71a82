#include "io/contract/settings/understood.h"

#include <map>
#include <optional>
#include <string_view>

#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/base/values/size.h"

namespace patronus {
namespace {

std::string address_or_off(const std::optional<Address>& address) {
  return address ? address->text() : "off";
}

std::string with_commas(const std::vector<std::string>& items) {
  std::string text;
  for (const std::string& item : items) text += (text.empty() ? "" : ",") + item;
  return text;
}

std::string other_nodes(const Config& config) {
  if (config.peers_name) return "dns:" + config.peers_name->text();
  std::vector<std::string> items;
  items.reserve(config.peers.size());
  for (const PeerAddress& peer : config.peers)
    items.push_back(peer.id.empty() ? peer.address : peer.id + "=" + peer.address);
  return with_commas(items);
}

std::string secret_sizes(const Config& config) {
  std::string sizes;
  for (const std::string& secret : config.cluster_secrets)
    sizes += (sizes.empty() ? "" : " and ") + std::to_string(secret.size());
  return "(" + sizes + " bytes, not shown)";
}

}  // namespace

std::vector<std::pair<std::string, std::string>> understood_settings(const Config& config) {
  const TlsPaths https = config.https_tls.value_or(TlsPaths{});
  const TlsPaths peer = config.peer_tls.value_or(TlsPaths{});
  const RestoreSetting restore = config.restore.value_or(RestoreSetting{});
  const std::optional<int64_t> restore_ms = parse_time(restore.at);
  const SettingTexts live = texts_of(config.live.values);
  const std::map<std::string_view, std::string> values{
      {"NODE_ID", config.node_id},
      {"ROLE", config.is_replica ? "replica" : "voter"},
      {"ZONE", config.zone},
      {"NODE_ADDR", config.listen_https ? config.listen_https->text() : ""},
      {"TLS_CERT", https.certificate.path},
      {"TLS_KEY", https.key.path},
      {"LISTEN_PLAIN", address_or_off(config.listen_plain)},
      {"REDIS_ADDR", address_or_off(config.listen_redis)},
      {"REDIS_READS", config.redis_reads_stale ? "stale" : "linearizable"},
      {"ETCD_ADDR", address_or_off(config.listen_etcd)},
      {"HTTP_CONNECTIONS", std::to_string(config.http_connections)},
      {"REDIS_CONNECTIONS", std::to_string(config.redis_connections)},
      {"ETCD_CONNECTIONS", std::to_string(config.etcd_connections)},
      {"HTTP_STREAMS", std::to_string(config.http_streams)},
      {"ETCD_STREAMS", std::to_string(config.etcd_streams)},
      {"ADVERTISE_ADDR", config.advertised_api},
      {"PEER_ADDR", config.peer_address.text()},
      {"PEER_CA", peer.authority.path},
      {"PEER_CERT", peer.certificate.path},
      {"PEER_KEY", peer.key.path},
      {"TLS_CRL", config.revocations.value_or(PathSetting{}).path},
      {"NODE_CA", config.node_authority.value_or(PathSetting{}).path},
      {"PEERS", other_nodes(config)},
      {"FOUNDING_NODES", std::to_string(config.founding_nodes)},
      {"LEADER_PRIORITY", std::to_string(config.leader_priority)},
      {"AUTO_JOIN", config.auto_join ? "on" : "off"},
      {"PROTOCOL_MAX", std::to_string(config.protocol_max)},
      {"CLUSTER_SECRET", secret_sizes(config)},
      {"DATA_DIR", config.data_dir},
      {"DB_PATH", config.database_path.empty() ? "off" : config.database_path},
      {"DB_CHECK_INTERVAL", spell_duration(config.database_check_interval)},
      {"RESTORE", restore_ms ? rfc3339(*restore_ms) : restore.at},
      {"RESTORE_FROM", restore.from},
      {"RESTORE_NODE", restore.node},
      {"CHECKPOINT_INTERVAL", spell_duration(config.checkpoint_interval)},
      {"LOG_RETENTION", format_size(config.log_retained_bytes)},
      {"REQUEST_TIMEOUT", spell_duration(config.request_timeout)},
      {"DRAIN_GRACE", spell_duration(config.drain_grace)},
      {"CTL_COMMAND", config.ctl_command.empty() ? "patronusctl" : config.ctl_command},
      {"WEB_DIR", config.web_directory}};
  std::vector<std::pair<std::string, std::string>> all;
  all.reserve(values.size());
  for (const Setting& setting : settings()) {
    const auto is_live = live.find(setting_name(setting.name));
    all.emplace_back(setting.variable(), is_live != live.end() ? is_live->second : values.at(setting.name));
  }
  return all;
}

}  // namespace patronus
