// The configuration with which a simulated machine starts its process.
#include <algorithm>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "sim/workload/http_text.h"
#include "sim/world/host.h"
#include "sim/world/sim_crypto.h"
#include "sim/world/sim_issuer.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

std::string address_of(HostId id) { return machine_name(id) + ":7443"; }

}  // namespace

OwnSettings Host::own_settings() const {
  OwnSettings own;
  own.values.election_timeout = profile_.election_timeout;
  own.values.heartbeat_interval = profile_.heartbeat_interval;
  own.values.session_idle = profile_.session_idle;
  own.values.public_url = "https://dashboard.sim.example";
  own.values.application_hosts = {std::string(kSimApplication)};
  if (!special_.trusted_proxies.empty()) own.texts.emplace("trusted_proxies", special_.trusted_proxies);
  return own;
}

std::string Host::zone() const {
  return profile_.zones == 0 ? "" : "z" + std::to_string(original_of(id_) % profile_.zones + 1);
}

void Host::reload() {
  run(process_, [this](Driver& driver) {
    driver.reload(own_settings(), sim_secrets(special_.secrets, fresh_word()));
    driver.note_reload({});
  });
}

DriverOptions Host::options_of(const wal::Recovered& recovered, Store&& state) {
  DriverOptions options;
  options.boot.id = name_;
  options.boot.incarnation = recovered.incarnation;
  options.boot.peer_address = address_of(id_);
  options.boot.api_address = machine_name(id_) + ":" + std::to_string(api_port_);
  options.boot.election_timeout = profile_.election_timeout;
  options.boot.heartbeat_interval = profile_.heartbeat_interval;
  options.boot.paper_elections = profile_.paper_elections;
  options.boot.leader_priority = profile_.leader_priorities.at(original_of(id_));
  const uint32_t configured = profile_.nodes + (founded_() && !profile_.has_replicas ? profile_.extras : 0);
  options.boot.leave_grace = profile_.leave_grace;
  options.boot.founding_nodes = special_.is_replica ? 0 : configured;
  options.boot.rebuilds = disk_.note().has_value();
  options.boot.lost_cluster = disk_.note().value_or(ClusterId{});
  if (recovered.hard.cluster_id && forces_new_cluster_ == recovered.hard.cluster_id)
    forces_new_cluster_.reset();
  options.boot.forces_new_cluster = forces_new_cluster_;
  // The previous release can't join a cluster whose log it can't decode, so nobody installs it on an empty
  // disk.
  const bool joins = founded_() && !recovered.hard.cluster_id;
  if (profile_.versions && !is_upgraded_ && !joins && !tape_.chance(500))
    options.boot.protocol = protocol::kPrevious;
  options.boot.comparison_interval = profile_.comparison_interval;
  newest_version_ = std::max(newest_version_, options.boot.protocol);
  options.boot.has_database = profile_.databases;
  options.boot.seed = fresh_word();
  options.boot.hard = recovered.hard;
  options.boot.committed = disk_.noted_commit();
  options.boot.state = std::move(state);
  options.boot.persist_bytes_max = std::min(limits::kPersistBytesMax, profile_.segment_bytes / 4);
  options.boot.pace = profile_.checkpoint_pace;
  options.boot.epoch_interval = profile_.epoch_interval;
  options.boot.retention = profile_.log_retention;
  options.boot.responses = profile_.responses;
  const size_t cached_max = CEILING(kCachedLogBytes, limits::kLogTailBytes);
  options.boot.stored = recovered.extents.stored_before(options.boot.state.applied(), cached_max);
  for (const Entry& entry : recovered.entries) {
    if (options.boot.stored.empty() || entry.index > options.boot.stored.last())
      options.boot.entries.push_back(entry);
  }
  options.version = "sim";
  options.redis.version = options.version;
  if (profile_.generates) options.etcd_address = name_of_host(id_) + ":2379";
  if (profile_.by_name) options.peers_name = name_of_nodes();
  options.boot.founding_by_name = profile_.by_name;
  for (HostId peer = 0; peer < configured && !profile_.by_name; ++peer) {
    const HostId machine = special_.cloned_peers.contains(peer) ? kFirstClone + peer : peer;
    if (peer != original_of(id_)) options.peers.push_back({name_of_host(peer), address_of(machine)});
  }
  options.log_position = recovered.position;
  options.log_segments = recovered.segments;
  options.log_extents = recovered.extents;
  options.segment_bytes = profile_.segment_bytes;
  options.request_timeout = profile_.request_timeout;
  options.settings = own_settings();
  options.secrets = sim_secrets(special_.secrets, fresh_word());
  options.zone = zone();
  options.archive.targets = api::kNoBackupTargets;
  if (archive_ != nullptr) {
    const std::string interval = std::to_string(in_ms(profile_.archive.sync_interval));
    options.archive = {"file:///backups?sync-interval=" + interval + "ms", profile_.archive.pace};
  }
  options.boot.is_replica = special_.is_replica;
  options.boot.auto_join = special_.auto_join;
  options.joins = {special_.authority, std::make_shared<SimIssuer>()};
  if (profile_.joins && id_ == 0 && !special_.authority)
    options.joins.authority =
        api::NodeAuthority{"authority", "its key", "roots", std::string(auth::kPinBytes, 'p'), 1LL << 40};
  options.boot.log_reserve = log_reserve(profile_.segment_bytes);
  return options;
}

}  // namespace patronus::sim
