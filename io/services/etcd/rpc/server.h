// Serves the connections of etcd's gRPC clients: reading, writing and closing. Their calls go to the
// dispatcher, so gRPC and JSON have the same handlers, rights and limits.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "io/base/limits.h"
#include "io/node/calls/dispatcher.h"
#include "io/node/clients/connection_table.h"
#include "io/node/clients/turn.h"
#include "io/node/ports.h"
#include "io/protocols/grpc/connection.h"
#include "io/protocols/grpc/limits.h"
#include "io/services/etcd/rpc/served_call.h"

namespace patronus::etcd {

class Server final : public ClientServer {
 public:
  // All arguments must outlive the server. Connections that turn out to be HTTP/1 are handed over to `http`.
  Server(Gateway& gateway, Ports& ports, ConnectionTable& table, Dispatcher& dispatcher, ClientServer& http);

  void accept(ConnId conn, const Remote& remote, Now now) override;
  void received(ConnId conn, std::string_view bytes, Now now) override;
  // Closes a half-closed connection: without the client's flow control frames, HTTP/2 can't send responses
  // either.
  void end_of_input(ConnId conn, Now) override { close(conn); }
  void written(ConnId conn, size_t bytes, Now now) override;
  void ended(ConnId conn) override;
  [[nodiscard]] bool is_busy(ConnId conn) const override { return !conns_.at(conn)->calls.empty(); }
  void reconsider(ConnId conn) override { conns_.at(conn)->touch(); }
  [[nodiscard]] bool owns(ConnId conn) const { return conns_.contains(conn); }

  // Call it before Dispatcher::serve(). It starts queued calls, and handles timeouts and draining.
  void prepare(Now now);
  // Call it after Dispatcher::serve(). It writes pending output.
  void flush(Now now);
  [[nodiscard]] Instant deadline() const;

  // For shutdown: stops accepting connections, and asks all clients to disconnect.
  void close_listener(Now now);
  // Also refuses new calls on the open connections.
  void refuse_calls();
  [[nodiscard]] bool may_end() const;

 private:
  struct Conn final : ServedCall::Owner {
    Conn(Server& own_server, ConnectionTable::Place& own_place, Remote other_end, Instant now)
        : server(own_server),
          place(own_place),
          id(own_place.conn),
          from(std::move(other_end)),
          client(activity::Protocol::kEtcd, id, {from.ip, from.port}, now),
          progress(now) {}

    grpc::Connection& grpc() override { return connection; }
    [[nodiscard]] const Remote& remote() const override { return from; }
    [[nodiscard]] bool claim(std::string_view application, Now now) override;
    [[nodiscard]] activity::Client& figures() override { return client; }
    void touch() override;
    void schedule(grpc::CallId call) override;

    Server& server;
    ConnectionTable::Place& place;
    ConnId id;
    Remote from;
    activity::Client client;
    grpc::Connection connection;
    std::string first_bytes;  // up to two bytes, which identify the protocol; nothing is sent until then
    std::map<grpc::CallId, ServedCall> calls;
    std::set<grpc::CallId> scheduled;
    Instant progress;  // when the connection was accepted, or output last began to wait or was written
    Instant farewell = Instant::never();  // when new calls are refused, after the client was told to leave
    size_t unwritten = 0;                 // bytes given to the port that are not sent yet
    bool is_touched = false;              // it is in touched_
    bool is_queued = false;               // it is in queue_
    Instant heard_at;
    bool is_paused = false;
  };

  void pass_to_http(const Conn& peer, const std::string& bytes, Now now);
  void follow_events(Conn& peer, Now now);
  void begin_call(Conn& peer, grpc::CallId id, Now now);
  void advance_calls(Now now);
  void flush_one(Conn& peer, Now now);
  void recount(Conn& peer);
  void pace_reading(Conn& peer, Now now);
  void scan(Now now);
  void send_away(Conn& peer, Now now);
  void close(ConnId conn);

  Gateway& gateway_;
  Ports& ports_;
  ConnectionTable& table_;
  Dispatcher& dispatcher_;
  ClientServer& http_;
  std::map<ConnId, std::unique_ptr<Conn>> conns_;
  std::vector<ConnId> touched_;
  RoundRobin<ConnId> queue_;  // connections with scheduled calls
  TurnBudget for_calls_{gateway_.meter()};
  Instant next_scan_;
  Instant leader_expected_;  // until then, streams that require a leader stay open
  bool drains_ = false;
  bool is_closed_ = false;
};

}  // namespace patronus::etcd
