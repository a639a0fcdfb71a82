// How the driver accepts clients, and reacts to those that take too much: it reports a shortage in the node's
// health. And what it tells and accepts from the other nodes for their clients.
#include <utility>

#include "core/base/limits.h"
#include "io/base/limits.h"

#include "io/node/operations/no_password.h"
#include "io/programs/driver/driver.h"
#include "io/services/cluster/records/node_keys.h"

namespace patronus {
namespace {

std::string holder_of(const ConnectionTable::Shortage& shortage, const StateView& state) {
  const std::string& name = shortage.application;
  if (name.empty()) return "an unauthenticated client at " + shortage.address;
  if (const ApiToken* token = state.api_token(name)) return "API token " + token->name;
  return (state.accounts().user(name) != nullptr ? "user " : "application ") + name;
}

}  // namespace

ConnId Driver::accepted(ListenPort listen_port, const Remote& remote) {
  now_ = ports_.now();
  if (listen_port == ListenPort::kPeer && !boot_is_durable_) return 0;
  const ConnId conn = next_conn_++;
  if (listen_port == ListenPort::kPeer) return links_.accept(conn, now_.mono, remote.ip) ? conn : 0;
  if (listen_port == ListenPort::kRedis) {
    redis_.accept(conn, services_.accounts.needs_no_password ? api::without_password(remote) : remote, now_);
  } else if (listen_port == ListenPort::kSentinel) {
    redis_.accept_at_sentinel_port(conn, remote, now_);
  } else if (listen_port == ListenPort::kEtcd) {
    etcd_.accept(conn, services_.accounts.needs_no_password ? api::without_password(remote) : remote, now_);
  } else {
    http_.accept(conn, remote, now_);
  }
  return conn;
}

void Driver::serve_at(ListenPort listen_port, const Address& address) {
  if (listen_port == ListenPort::kRedis) redis_.set_address(address);
  services_.cluster.redis_address = redis_.address();
  if (listen_port == ListenPort::kEtcd)
    services_.cluster.etcd_address = address.port == 0 ? "" : address.text();
  services_.duties.repeat_soon();
}

// Shown in /health/ready?verbose; the node stays ready.
void Driver::follow_shortage() {
  std::string shortage;
  if (const ConnectionTable::Shortage* latest = clients_.shortage(now_.mono))
    shortage = latest->limit + std::string(kBeforeClientName) + holder_of(*latest, node_.store());
  if (process_.max_fds > 0 && process_.open_fds + limits::kDescriptorsSpare > process_.max_fds) {
    shortage = std::to_string(static_cast<uint64_t>(process_.open_fds)) + " of " +
               std::to_string(static_cast<uint64_t>(process_.max_fds)) +
               " file descriptors are in use; raise the limit (ulimit -n, LimitNOFILE=)";
  }
  if (shortage == shortage_) return;
  shortage_ = shortage;
  report(ComponentReport{"clients", shortage.empty(), shortage});
}

void Driver::set_process_figures(const ProcessFigures& figures) {
  now_ = ports_.now();
  process_ = figures;
  gateway_.set_confines_scripts(figures.confines_scripts);
  if (figures.disk) report(DiskFree{static_cast<size_t>(figures.disk->free_bytes)});
  follow_memory(true);
  follow_shortage();
}

void Driver::script_said(uint64_t process, std::string&& message) {
  now_ = ports_.now();
  step(ScriptSaid{process, std::move(message)});
}

void Driver::scripts_ended(uint64_t process, std::string why) {
  now_ = ports_.now();
  step(ScriptsEnded{process, std::move(why)});
}

bool Driver::takes_part(const PeerIdentity& peer) const {
  return peer.is_replica ? node_.store().replicas().find(peer.id, peer.incarnation) != nullptr
                         : node_.raft().is_member(peer.id, peer.incarnation);
}

void Driver::on_peer_message(const PeerIdentity& from, Message&& message) {
  if (const auto* failure = std::get_if<LoginFailed>(&message.body)) {
    if (!takes_part(from)) return;
    services_.accounts.logins.failed_elsewhere(*failure, now_);
    // Replicas have no links to each other, and a guesser must not get more attempts with each of them.
    if (!from.is_replica || !node_.raft().is_leader()) return;
    for (const auto& [id, replica] : node_.store().replicas().all()) {
      if (id != from.id) links_.send(id, message);
    }
  } else if (const auto* report = std::get_if<NodeReport>(&message.body)) {
    if (!takes_part(from)) return;
    services_.cluster.reports.heard(from.id, report->json, now_.mono);
    services_.backups.archiver.hear(report->json);
  } else {
    step(PeerMessage{from.id, from.incarnation, std::move(message), from.is_replica});
  }
}

void Driver::on_relayed(const PeerIdentity& from, std::string_view bytes) {
  if (!takes_part(from)) return;
  if (activity::Gatherer::is_own(bytes)) return activity_.gatherer().received(from.id, bytes, now_);
  dispatcher_.relayed(from.id, bytes, now_);
}

bool Driver::is_revoked(const NodeId& id, const std::string& key) const {
  return api::is_revoked_key(node_.store(), node_.raft().log().configuration(), id, key);
}

void Driver::follow_deny_list() {
  const std::pair version{node_.store().kv().count(kJoinNamespace), node_.store().members().version()};
  if (std::exchange(deny_list_version_, version) != version) links_.refuse_revoked(now_.mono);
}

bool Driver::send_to_all(MessageBody&& body) {
  if (!boot_is_durable_) return false;
  const Message message{node_.raft().hard_state().cluster_id, node_.raft().term(), std::move(body)};
  for (const Member& member : node_.raft().log().configuration().members) {
    if (member.id != services_.view.self) links_.send(member.id, message);
  }
  for (const auto& [id, replica] : node_.store().replicas().all()) links_.send(id, message);
  return true;
}

void Driver::share_login_failure(LoginFailed&& failure) { send_to_all(std::move(failure)); }

}  // namespace patronus
