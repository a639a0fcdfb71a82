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
  // All must outlive the server. `http` gets the clients that begin with HTTP/1.
  Server(Gateway& gateway, Ports& ports, ConnectionTable& table, Dispatcher& dispatcher, ClientServer& http);

  void accept(ConnId conn, const Remote& remote, Now now) override;
  void received(ConnId conn, std::string_view bytes, Now now) override;
  // A client that sends no more can't take responses either, since HTTP/2 needs it to permit them.
  void end_of_input(ConnId conn, Now) override { close(conn); }
  void written(ConnId conn, size_t bytes, Now now) override;
  void ended(ConnId conn) override;
  [[nodiscard]] bool is_busy(ConnId conn) const override { return !conns_.at(conn)->calls.empty(); }
  void reconsider(ConnId conn) override { conns_.at(conn)->touch(); }
  [[nodiscard]] bool owns(ConnId conn) const { return conns_.contains(conn); }

  // Before Dispatcher::serve(): begins calls that have waited, and acts on times and on a drain.
  void prepare(Now now);
  // After it: writes.
  void flush(Now now);
  [[nodiscard]] Instant deadline() const;

  // The process will end: accepts no more connections, and sends all clients away.
  void close_listener(Now now);
  // Takes no more calls either.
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
    std::string first_bytes;  // up to two, which tell the protocol. Nothing is sent before
    std::map<grpc::CallId, ServedCall> calls;
    std::set<grpc::CallId> scheduled;
    Instant progress;  // when it was accepted, or began to have unwritten bytes, or read some
    Instant farewell = Instant::never();  // when it takes no more calls, once it was sent away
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
  RoundRobin<ConnId> queue_;  // they have scheduled calls, and take turns
  TurnBudget for_calls_{gateway_.meter()};
  Instant next_scan_;
  Instant leader_expected_;  // until then, streams that need one go on
  bool drains_ = false;
  bool is_closed_ = false;
};

}  // namespace patronus::etcd
