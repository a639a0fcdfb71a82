// The links of one node. The test plays the other ends of the streams.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/node/peers/links.h"
#include "tests/io/node/idle_ports.h"

namespace patronus::test {

inline constexpr ClusterId kCluster{{1, 2}};
inline constexpr ConnId kAccepted = 100;

inline PeerIdentity identity(const NodeId& id) {
  return {id, Incarnation{7}, kCluster, id + ":7443", id + ":8443", "0.1.0"};
}

class Links : private IdlePorts, private PeerLinks::Listener {
 public:
  explicit Links(const NodeId& self, std::vector<PeerAddress> peers = {},
                 std::optional<Address> name = std::nullopt)
      : self_(identity(self)),
        links_(std::move(peers), static_cast<Ports&>(*this), static_cast<PeerLinks::Listener&>(*this),
               std::move(name)) {}

  PeerLinks& operator*() { return links_; }
  PeerLinks* operator->() { return &links_; }

  std::map<ConnId, NodeId> proven;  // the node ids in the streams' certificates
  std::map<ConnId, std::string> output;
  std::vector<ConnId> closed;
  std::vector<std::string> lines;
  std::vector<NodeId> up;
  std::vector<NodeId> messages_from;
  std::vector<std::pair<NodeId, bool>> gone;  // and whether on purpose
  ConnId last_dialled = 0;
  std::vector<std::string> dialled;
  std::vector<size_t> attempts;     // for each of these dials
  std::vector<ConnId> dial_conns;   // the same
  std::vector<std::string> visits;  // +id: connected, -id: disconnected
  PeerIdentity latest_caller;
  std::vector<NodeId> lost;
  size_t look_ups = 0;
  std::string key;                     // of all certificates
  std::optional<std::string> revoked;  // a key
  ConnId next_conn = 1;

 private:
  void dial(ConnId conn, const std::string& address, size_t attempt) override {
    attempts.push_back(attempt);
    dial_conns.push_back(conn);
    last_dialled = conn;
    dialled.push_back(address);
  }
  void look_up(const Address&) override { ++look_ups; }
  size_t write(ConnId conn, std::string&& bytes) override {
    output[conn] += bytes;
    return bytes.size();
  }
  void close(ConnId conn) override { closed.push_back(conn); }
  std::optional<NodeId> proven_identity(ConnId conn) const override {
    const auto at = proven.find(conn);
    return at == proven.end() ? std::nullopt : std::optional(at->second);
  }
  std::string proven_key(ConnId) const override { return key; }
  bool is_revoked(const NodeId&, const std::string& one) const override { return one == revoked; }
  void log(const Notice& notice) override { lines.push_back(notice.text); }

  PeerIdentity own_identity() const override { return self_; }
  bool may_send_to(const PeerIdentity&, const Message&) const override { return true; }
  ConnId new_conn(ListenPort) override { return next_conn++; }
  void on_link_up(const PeerIdentity& peer) override { up.push_back(peer.id); }
  void on_link_lost(const NodeId& peer, LinkEnd) override { lost.push_back(peer); }
  void on_peer_gone(const NodeId& peer, bool on_purpose) override { gone.emplace_back(peer, on_purpose); }
  void on_joining_node(const PeerIdentity& joining_node) override {
    visits.push_back("+" + joining_node.id);
    latest_caller = joining_node;
  }
  void on_successor(const PeerIdentity& peer) override { visits.push_back("!" + peer.id); }
  void on_joining_node_left(const NodeId& joining_node) override { visits.push_back("-" + joining_node); }
  void on_peer_message(const PeerIdentity& from, Message&&) override { messages_from.push_back(from.id); }

  PeerIdentity self_;
  PeerLinks links_;
};

}  // namespace patronus::test
