#include "io/contract/settings/config.h"

#include <algorithm>
#include <charconv>

#include "core/base/text.h"
#include "io/base/time_text.h"
#include "io/base/values/path.h"
#include "io/base/values/switch.h"
#include "io/contract/settings/reading.h"

namespace patronus {
namespace {

// A replica deletes its data at each start. So it has a directory of its own, in case the setting names a
// member's.
void complete_replica(Reading& in, Config& config) {
  config.data_dir += "/replica";
  config.founding_nodes = 0;
  config.may_be_listed = false;
  if (config.peers.empty() && !config.peers_name)
    in.wrong("PEERS", in.text("PEERS", ""),
             "does not list any other nodes; a replica needs the addresses of the cluster's voters");
  if (config.restore)
    in.wrong("RESTORE", config.restore->at, "is not supported on a replica; remove the setting");
}

void read_protocol_max(Reading& in, Config& config) {
  const std::string text = in.text("PROTOCOL_MAX", std::to_string(config.protocol_max));
  protocol::Version version = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), version);
  if (error != std::errc() || end != text.data() + text.size() || version < protocol::kPrevious) {
    in.wrong("PROTOCOL_MAX", text,
             "is not a cluster version that this release can be held at; expected " +
                 std::to_string(protocol::kPrevious) + " or " + std::to_string(protocol::kNewest) +
                 ", or remove the setting");
  } else {
    config.protocol_max = std::min(version, protocol::kNewest);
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
    in.wrong("RESTORE", at,
             "is not a valid time; expected latest or an RFC 3339 timestamp such as 2026-03-01T12:00:00Z");
  if (restore.from.empty())
    in.wrong("RESTORE_FROM", "",
             "must be set when PATRONUS_RESTORE is set; expected <target>/<cluster id>, for example "
             "file:///var/backups/patronus/0123456789abcdef0123456789abcdef");
  const bool all_known =
      !config.peers_name && std::all_of(config.peers.begin(), config.peers.end(),
                                        [](const PeerAddress& peer) { return !peer.id.empty(); });
  if (restore.node.empty() && !all_known) {
    in.wrong("RESTORE_NODE", "",
             "must be set because PATRONUS_PEERS does not list all node IDs; specify the node that performs "
             "the restore (the others start empty and join it)");
  } else if (restore.node.empty()) {
    restore.node = config.node_id;
    for (const PeerAddress& peer : config.peers) restore.node = std::min(restore.node, peer.id);
  } else if (!is_node_id(restore.node)) {
    in.wrong("RESTORE_NODE", restore.node, "is not a valid node ID");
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
    in.warn("DB_PATH", text,
            "is treated as a file name because a file with that name exists; use ./" + text +
                " to keep the file, or delete it");
  } else if (is_on) {
    text = *is_on ? usual : "";
  }
  config.database_path = text;
  if (!text.empty() && text.back() == '/')
    in.wrong("DB_PATH", text, "is a directory; specify a file such as " + text + "dashboard.db, or use off");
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
        "starts with a quote, which would become part of the value; remove the quotes";
    if (setting.name == "CLUSTER_SECRET") {
      in.wrong_secret(setting.name, kWhy);
    } else {
      in.wrong(setting.name, text, kWhy);
    }
  }
  return any;
}

// The second table has the limits that follow from what the first has read.
void read_rows(Reading& in, Config& config) {
  for (const bool is_dependent : {false, true}) {
    for (const Setting& row : config.table()) {
      const SettingMember& member = row.member;
      if (!member.read || member.depends_on.empty() == is_dependent) continue;
      const std::string text =
          member.is_path ? in.path(row.name, member.if_unset) : in.text(row.name, member.if_unset);
      if (const std::string why = member.read(text); !why.empty()) in.wrong(row.name, text, why);
    }
  }
  if (config.data_dir.empty())
    in.wrong("DATA_DIR", "", "must not be empty; specify a directory such as /data/raft");
  for (const Setting& row : config.live.values.table()) {
    // Templates often leave a variable empty.
    if (in.given(row.name) && (!row.member.value.empty() || row.member.may_be_empty))
      config.live.texts.emplace(setting_name(row.name), row.member.value);
  }
}

}  // namespace

std::string Config::other_nodes() const {
  if (peers_name) return "dns:" + peers_name->text();
  return join(peers, ",", [](const PeerAddress& peer) {
    return peer.id.empty() ? peer.address : peer.id + "=" + peer.address;
  });
}

std::string Config::secret_sizes() const {
  const auto size = [](const std::string& secret) { return std::to_string(secret.size()); };
  return "(" + join(cluster_secrets, " and ", size) + " bytes, not shown)";
}

const SettingTable& settings() {
  static Config defaults;
  static const SettingTable kTable = defaults.table();
  return kTable;
}

std::vector<std::pair<std::string, std::string>> understood_settings(Config config) {
  std::vector<std::pair<std::string, std::string>> all;
  all.reserve(settings().size());
  for (const Setting& row : config.table()) all.emplace_back(row.variable(), row.member.value);
  return all;
}

LoadedConfig make_config(const Sources& sources) {
  LoadedConfig loaded;
  Reading in(sources, loaded);
  if (has_quoted_values(in)) return loaded;
  loaded.config.node_id = sources.host_name;
  loaded.config.setting_files = sources.paths;
  read_rows(in, loaded.config);
  read_listen_ports(in, loaded.config);
  read_peers(in, loaded.config);
  read_protocol_max(in, loaded.config);
  read_cluster_secret(in, loaded.config);
  read_database(in, loaded.config);
  read_restore(in, loaded.config);
  if (loaded.config.is_replica) complete_replica(in, loaded.config);
  return loaded;
}

}  // namespace patronus
