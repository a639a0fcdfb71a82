// A node whose gRPC server has clients in the same thread.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <list>
#include <optional>
#include <regex>
#include <string>
#include <utility>

#include "io/protocols/grpc/client.h"
#include "io/services/etcd/rpc/server.h"
#include "sim/workload/grpc_call.h"
#include "tests/io/services/api_node.h"

namespace patronus::test {

class GrpcNode : public ::testing::Test {
 protected:
  struct Peer {
    // With the authority that Go's client 3.5.0 sends.
    Peer(ConnId id, uint32_t window) : conn(id), client("#initially=[a:1;b:1]", false, window) {}
    ConnId conn;
    grpc::Client client;
    bool reads = true;
  };
  using Call = sim::GrpcCall;

  explicit GrpcNode(const ClientLimits& clients = {})
      : api({}, true, protocol::kNewest, clients),
        server(api.services().view.gateway, api.services().view.ports, api.table(), api.dispatcher(),
               api.http_server()) {}

  Peer& connect(const Remote& remote = {"192.0.2.7"}, uint32_t window = INT32_MAX) {
    Peer& peer = peers_.emplace_back(1'000'000 + peers_.size(), window);
    server.accept(peer.conn, remote, api.node.now());
    return peer;
  }
  // Until nobody has anything more to say.
  void work() {
    for (int quiet = 0; quiet < 2;) quiet = turn() ? 0 : quiet + 1;
  }
  bool turn() {
    bool has_moved = false;
    for (Peer& peer : peers_) {
      const std::string said = peer.client.take_output();
      has_moved = has_moved || !said.empty();
      if (!said.empty() && server.owns(peer.conn)) server.received(peer.conn, said, api.node.now());
    }
    server.prepare(api.node.now());
    api.work();
    server.flush(api.node.now());
    for (Peer& peer : peers_) {
      const std::string heard = peer.reads ? api.take_sent(peer.conn) : "";
      has_moved = has_moved || !heard.empty();
      EXPECT_TRUE(peer.client.feed(heard));
    }
    return has_moved || server.deadline() == Instant{} || api.dispatcher().deadline() == Instant{};
  }
  void pass(Duration time) {
    constexpr auto kStep = std::chrono::milliseconds(200);
    for (; time > Duration{0}; time -= kStep) api.node.pass(kStep);
    work();
  }

  Call begin(Peer& peer, const std::string& path) { return {peer.client, path, {{"token", api.token}}}; }
  Call send(Peer& peer, const std::string& path, const std::string& json) {
    Call call = begin(peer, path);
    call.send(json, path != "/v3/watch");
    work();
    return call;
  }
  std::string ask(Peer& peer, const std::string& path, const std::string& json) {
    Call call = send(peer, path, json);
    return said(call);
  }
  // The messages so far without headers and revisions, then the error if there is one.
  static std::string said(Call& call) {
    static const std::regex kVaries(
        R"re("header":\{[^}]*\},?|"(create_revision|mod_revision|rev)":"\d+",?)re");
    std::string text;
    while (const std::optional<std::string> message = call.take_message())
      text += std::regex_replace(std::regex_replace(*message, kVaries, ""), std::regex(",\\}"), "}");
    const grpc::Status status = call.status().value_or(grpc::Status{});
    if (status.code != grpc::Code::kOk)
      text += std::to_string(static_cast<int>(status.code)) + " " + status.text;
    return text;
  }

  Index put(const std::string& key, size_t bytes = 0) {
    return api.node.write(PutOp{"etcd", key, Blob(std::string(bytes, 'v')), "", {}})
        .value_or(WriteResult{})
        .revision;
  }

  ApiNode api;
  etcd::Server server;

 private:
  std::list<Peer> peers_;
};

}  // namespace patronus::test
