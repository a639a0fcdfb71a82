// Nodes behind a DNS name or in a list of peers, and the network between them.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/io/node/peers/peer_links_fixture.h"

namespace patronus::named_peers {

using namespace std::chrono_literals;
using test::identity;
using test::Links;

// Node a. Other nodes answer at their addresses at once.
class Named {
 public:
  explicit Named(bool proves = true) : links("a", {}, Address{"nodes.test", 7443}), proves_(proves) {
    links->start(now);
  }
  Named(std::vector<PeerAddress> peers, bool proves) : links("a", std::move(peers)), proves_(proves) {
    links->start(now);
  }

  // Lets time pass. A dialled node answers; if there is none, the machine refuses.
  void run(Duration time, Duration step = 100ms) {
    for (const Instant end = now + time; now < end; now = now + step) turn();
  }
  // The same, but the node is woken only when it has asked for it.
  void run_by_deadlines(Duration time) {
    const Instant end = now + time;
    for (turn(); now < end; turn()) now = std::min(end, std::max(now + 1ms, links->deadline()));
  }
  // Another node connects and says hello.
  ConnId call(const PeerIdentity& caller) {
    const ConnId conn = links.next_conn++;
    if (proves_) links.proven[conn] = caller.id;
    EXPECT_TRUE(links->accept(conn, now));
    links->received(conn, peer::Session(peer::Side::kDialler, caller, "a", now).take_output(), now);
    return conn;
  }
  void lose(const NodeId& id, LinkEnd how = LinkEnd::kReset) {
    const ConnId conn = std::exchange(conns[id], 0);
    ASSERT_NE(conn, 0U);
    links->ended(conn, how, now);
  }
  size_t dials(const std::string& address) const {
    return static_cast<size_t>(std::count(links.dialled.begin(), links.dialled.end(), address));
  }
  bool is_closed(ConnId conn) const {
    return std::find(links.closed.begin(), links.closed.end(), conn) != links.closed.end();
  }

  Links links;
  Instant now{1'000'000'000};
  std::vector<std::string> records;
  bool resolves = true;
  std::map<std::string, NodeId> nodes;       // by address
  std::set<std::string> silent_places;       // these don't even refuse
  std::map<NodeId, ConnId> conns;            // the latest link to each node
  std::vector<ConnId> silent;                // dialled connections on which this node said nothing
  std::map<NodeId, PeerIdentity> processes;  // that answer instead of identity(id)
  std::vector<Instant> dial_times;

 private:
  void turn() {
    if (links.look_ups > answered_) {
      answered_ = links.look_ups;
      links->looked_up(resolves ? NameAnswer{records, ""} : NameAnswer{{}, "unknown node or service"}, now);
    }
    links->wake(now);
    while (met_ < links.dialled.size()) meet(met_++);
  }
  void meet(size_t dial) {
    const ConnId conn = links.dial_conns[dial];
    dial_times.push_back(now);
    const std::string address = links.dialled[dial];
    if (silent_places.contains(address)) return;
    const auto node = nodes.find(address);
    if (node == nodes.end()) {
      links->ended(conn, LinkEnd::kRefused, now);
      return;
    }
    if (proves_) links.proven[conn] = node->second;
    links->dialled(conn, now);
    if (links.output[conn].empty()) {
      silent.push_back(conn);
      return;
    }
    if (node->second != "a") conns[node->second] = conn;
    const PeerIdentity& process = processes.try_emplace(node->second, identity(node->second)).first->second;
    peer::Session answering(peer::Side::kAcceptor, process, "", now);
    answering.feed(links.output[conn]);
    links->received(conn, answering.take_output(), now);
  }

  bool proves_;
  size_t answered_ = 0;
  size_t met_ = 0;
};

// a at .1, b at .2, c at .3
struct Three : Named {
  explicit Three(bool proves = true) : Named(proves) {
    records = {"10.0.0.1:7443", "10.0.0.2:7443", "10.0.0.3:7443"};
    nodes = {{"10.0.0.1:7443", "a"}, {"10.0.0.2:7443", "b"}, {"10.0.0.3:7443", "c"}};
  }
};

}  // namespace patronus::named_peers
