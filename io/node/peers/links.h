// The links to other nodes. Dials the configured addresses, or those behind a DNS name, and the members'
// addresses; redials with a delay that doubles. A node sends over the links that it dialled and receives over
// those that it accepted. There is one link to each node, even if several addresses lead to it, and none to
// this node itself.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/node/event.h"
#include "io/base/values/address.h"
#include "io/node/peers/complaints.h"
#include "io/node/peers/peer_name.h"
#include "io/node/peers/session.h"
#include "io/node/ports.h"

namespace patronus {

class PeerLinks {
 public:
  // Receives what happens on the links.
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual PeerIdentity own_identity() const = 0;
    virtual bool may_send_to(const PeerIdentity& peer, const Message& message) const = 0;
    virtual ConnId new_conn(ListenPort listen_port) = 0;
    virtual void on_link_up(const PeerIdentity& peer) = 0;
    virtual void on_link_lost(const NodeId& peer, LinkEnd how) = 0;
    // The peer's process has ended (see PeerGone in core/node/event.h).
    virtual void on_peer_gone(const NodeId& peer, bool on_purpose) = 0;
    // This node has dialled one that continues this node's lost cluster as a new cluster.
    virtual void on_successor(const PeerIdentity& peer) = 0;
    // Another node has connected; the last of its connections has ended.
    virtual void on_joining_node(const PeerIdentity& joining_node) = 0;
    virtual void on_joining_node_left(const NodeId& joining_node) = 0;
    virtual void on_peer_message(const PeerIdentity& from, Message&& message) = 0;
    // What the other node has passed to relay().
    virtual void on_relayed(const PeerIdentity&, std::string_view) {}
    // True if this key of the node's certificate (Ports::proven_key) is on the deny list.
    virtual bool is_revoked(const NodeId&, const std::string&) const { return false; }
    // True if a member has this id, so that no replica may.
    virtual bool is_members_id(const NodeId&) const { return false; }
    // True if a certificate for any node is enough to take part (PATRONUS_AUTO_JOIN).
    virtual bool admits_any_node() const { return true; }
    // A node that this node has dialled refuses it. The text says who and why.
    virtual void on_refused(peer::Refusal, const std::string&) {}
  };

  // `peers` lists the nodes; with `name`, the addresses behind that DNS name are dialled instead.
  PeerLinks(std::vector<PeerAddress> peers, Ports& ports, Listener& listener,
            std::optional<Address> name = std::nullopt);

  // The configured peers are only those to ask at a start, as in a file of patronusctl setup. A member that
  // the cluster knows at another address is then dialled at both in turn, without waiting.
  void treat_peers_as_seeds() { are_seeds_ = true; }
  void start(Instant now);
  // Nodes to reach besides the configured ones; links to other unconfigured nodes are closed. A node may be
  // listed with several addresses: all are tried, a configured one first.
  void set_targets(std::vector<PeerAddress> targets, Instant now);
  // The result of Ports::look_up().
  void looked_up(NameAnswer&& answer, Instant now);
  // For PeersSought in core/node/event.h: what the search for nodes waits for; whether a listed address is
  // this node's own; and another node that has this node's id.
  std::string sought(Instant now) const;
  bool lists_itself() const;
  std::string namesake(Instant now) const;
  // Another node connected, from this address if it is known. Returns false if there are too many
  // connections.
  bool accept(ConnId conn, Instant now, const std::string& from = "");
  bool owns(ConnId conn) const { return streams_.contains(conn); }

  void dialled(ConnId conn, Instant now);
  // How far the dial is, as a text for the log.
  void dial_progress(ConnId conn, const std::string& text);
  void received(ConnId conn, std::string_view bytes, Instant now);
  void ended(ConnId conn, LinkEnd how, Instant now);

  // Sends the message if there is a link to that node and the node may receive it; otherwise drops it.
  void send(const NodeId& to, const Message& message);
  // Sends bytes to that node's HTTP server. Returns false if there is no link, if that node's version doesn't
  // know such messages, or if so much is queued that they would delay those of consensus.
  [[nodiscard]] bool relay(const NodeId& to, std::string_view bytes);
  // Writes out what was queued since the last flush.
  void flush(Instant now);
  // Sends the last heartbeat of each link again, at once. It doesn't call the listener.
  void repeat_heartbeats();
  // Dials addresses that are due, and ends attempts that took too long.
  void wake(Instant now);
  Instant deadline() const;
  // Closes the link to that node, and every dial that may lead to it, and dials again. So everything heard
  // from then on was said after this call.
  void redial(const NodeId& peer, Instant now);
  void say_goodbye();
  // Closes the streams of nodes whose keys are on the deny list.
  void refuse_revoked(Instant now);

 private:
  enum class State : uint8_t { kIdle, kDialling, kOpen };
  enum class Origin : uint8_t { kListed, kTarget, kNamed };
  // Tells a node's processes apart: data directory, start, and a random number.
  using Process = std::tuple<uint64_t, uint64_t, uint64_t>;
  static Process process_of(const PeerIdentity& peer) {
    return {peer.incarnation.value, peer.boot, peer.process};
  }
  struct Slot {
    PeerAddress peer;
    Origin origin = Origin::kListed;
    std::vector<std::string> other_addresses;  // further addresses of the same node
    size_t next_place = 0;                     // for the next dial: 0 is peer.address, others follow
    bool is_outdated_seed = false;             // the cluster knows the node at the first of those
    Instant missed_since;                      // the address has not led to a node since then
    State state = State::kIdle;
    ConnId conn = 0;
    Instant at;  // idle: when to dial; dialling: when to give up
    Duration delay{};
    Complaint refused_it;            // why the node there was refused
    Complaint unreached;             // why no node was reached
    std::string progress;            // of the current or last dial
    size_t attempts = 0;             // dials since one last led to a node
    uint32_t namesakes = 0;          // how often in a row a node with this node's own id was met there
    NodeId announced;                // the peer reported by on_link_up()
    std::optional<Process> reached;  // the process that answered last; nullopt once a dial failed
    NodeId greeted;                  // the node that the certificate proves, once hello was sent
    // For an address without an id:
    NodeId seen;           // the node last met there
    Instant look_again;    // no dial before that while `seen` is linked by another address
    bool is_self = false;  // this node met itself there
    bool was_tried = false;
    // After a link has ended, the address is dialled at once to find out whether the peer's process has ended
    // too.
    NodeId lost;              // the peer of that link; empty once this is settled
    bool on_purpose = false;  // it had said goodbye
    bool refused = false;     // its machine refuses new connections
    uint32_t probes = 0;
  };
  struct Stream {
    peer::Session session;
    size_t slot;                         // kAccepted if this node didn't dial
    bool visits = false;                 // accepted, and the node was reported by on_joining_node()
    bool identified = false;             // the node's id matches its certificate, if there is one
    std::string from{};                  // address of an accepted stream, if known
    std::optional<Message> heartbeat{};  // the last one that was sent
    // For an accepted stream (links_callers.cpp):
    bool is_verified = false;  // the link to its node has led to the same process, so its messages count
    size_t held_bytes = 0;     // received before that
    std::optional<Process> rival{};  // another process that the link led to when this stream was open
  };
  static constexpr size_t kAccepted = SIZE_MAX;

  void add(PeerAddress peer, Origin origin, Instant now);
  void dial(Slot& slot, size_t index, Instant now);
  Slot* slot_of(const PeerAddress& peer);
  void drop_obsolete(const std::vector<PeerAddress>& targets, Instant now);
  // `but`: ignores the link of this slot.
  bool is_linked(const NodeId& id, const Slot* but = nullptr) const;
  bool is_met(const NodeId& id, const Slot& but) const;
  bool is_sought(const NodeId& id, const Slot& but) const;
  bool rests(const Slot& slot, Instant now) const;
  void rest(Slot& slot, const NodeId& met, Instant now);
  static const std::string& place_of(const Slot& slot);
  void refuse(ConnId conn, const Stream& stream, const std::string& failure, Instant now);
  // links_complaints.cpp
  void note_namesake(Slot* slot, const std::string& complaint, Instant now);
  void dial_namesakes(Instant now);
  void complain_unreached(Slot& slot, LinkEnd how, Instant now);
  void note_reached(Slot& slot);
  std::string listed_twice() const;
  // links_callers.cpp
  std::vector<ConnId> callers_named(const NodeId& id) const;
  [[nodiscard]] bool welcome(ConnId conn, Instant now);
  void verify(ConnId conn, Instant now);
  void hold(ConnId conn, size_t bytes);
  void deliver(Stream& stream);
  void refuse_duplicate(ConnId conn, const Slot& link, Instant now);
  [[nodiscard]] bool refuse_if_revoked(ConnId conn, Instant now);
  void report_caller(ConnId conn);
  void report_left(ConnId conn, const NodeId& id);
  // links_name.cpp
  void pursue_name(Instant now);
  void drop_unnamed(Instant now);
  bool is_settled(const Slot& slot, Instant now) const;
  void drop(ConnId conn, LinkEnd how, Instant now);
  void stop_probing(const NodeId& met, Instant now);
  void begin_probing(Slot& slot, const NodeId& lost, LinkEnd how, Instant now);
  void probe_ended(Slot& slot, LinkEnd how, Instant now);
  // Reports that the peer's process has ended, if that is certain.
  void report_gone(NodeId peer);
  bool announce(Slot& slot, const peer::Session& session, Instant now);
  // links_sending.cpp
  // Null if there is no link to that node.
  const Slot* open_slot(const NodeId& to) const;
  void write_out(ConnId conn, Stream& stream);
  bool proves(ConnId conn, const PeerIdentity& said) const;
  std::string failure_of(ConnId conn, Stream& stream) const;

  std::map<size_t, Slot> slots_;  // by creation order
  size_t next_slot_ = 0;
  Ports& ports_;
  Listener& listener_;
  std::map<ConnId, Stream> streams_;
  std::optional<PeerName> name_;
  Complaints unknown_nodes_;
  std::map<Process, Process> duplicates_;  // callers that were refused, and the process that had their id
  std::string namesake_;
  Instant namesake_at_;
  bool are_seeds_ = false;
  bool has_output_ = false;  // something was queued since the last flush
  bool proves_ = false;      // certificates identify the other end before any data is sent
};

}  // namespace patronus
