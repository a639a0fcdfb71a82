// Serves the connections of etcd's gRPC clients: reading, writing, closing, and what they may take of the
// node. Their calls are requests to the HTTP server, so gRPC and JSON have the same handlers, rights and
// limits.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "io/api/services.h"
#include "io/clients/client_room.h"
#include "io/clients/turn.h"
#include "io/etcd/rpc/served_call.h"
#include "io/grpc/connection.h"
#include "io/grpc/limits.h"
#include "io/http/server/http_server.h"
#include "io/limits.h"
#include "io/ports.h"

namespace patronus::etcd {

struct ServerOptions {
  std::string address = {};  // under which clients reach the listener; empty if there is none
  size_t connections = limits::kGrpcConnectionsMax;
  size_t input_bytes = limits::kGrpcHeldInputMax;
  size_t output_bytes = limits::kGrpcHeldOutputMax;
};

class Server {
 public:
  // Both must outlive the server.
  Server(ServerOptions options, api::Services& services, HttpServer& http);

  // A client connected. If there is no room, another client is disconnected.
  void accept(ConnId conn, const Remote& remote, Now now);
  [[nodiscard]] bool owns(ConnId conn) const { return conns_.contains(conn); }
  void received(ConnId conn, std::string_view bytes, Now now);
  // A client that sends no more can't take responses either, since HTTP/2 needs it to permit them.
  void close(ConnId conn);
  void ended(ConnId conn);
  void written(ConnId conn, size_t bytes, Now now);

  // Before HttpServer::flush(): begins calls that have waited, and acts on times and on a drain.
  void prepare(Now now);
  // After it: writes.
  void flush(Now now);
  [[nodiscard]] Instant deadline() const;

  // The process will end: accepts no more connections, and sends all clients away.
  void close_listener(Now now);
  // Takes no more calls either.
  void refuse_calls();
  [[nodiscard]] bool may_end() const;

  [[nodiscard]] const std::string& address() const { return options_.address; }
  // As HttpServer::shortage().
  [[nodiscard]] std::string shortage(Now now) const;
  [[nodiscard]] size_t held_bytes() const { return input_ + output_; }

 private:
  struct Conn final : ServedCall::Owner {
    Conn(Server& own_server, ConnId own_id, Remote other_end, Instant now)
        : server(own_server), id(own_id), from(std::move(other_end)), progress(now) {}

    grpc::Connection& grpc() override { return connection; }
    [[nodiscard]] const Remote& remote() const override { return from; }
    void touch() override;
    void schedule(grpc::CallId call) override;

    Server& server;
    ConnId id;
    Remote from;
    grpc::Connection connection;
    std::map<grpc::CallId, ServedCall> calls;
    std::set<grpc::CallId> scheduled;
    Instant progress;  // when it was accepted, or began to have unwritten bytes, or read some
    Instant farewell = Instant::never();  // when it takes no more calls, once it was sent away
    size_t unwritten = 0;                 // bytes given to the port that are not sent yet
    size_t input = 0;                     // held, when last counted
    size_t output = 0;
    bool is_touched = false;  // it is in touched_
    bool is_queued = false;   // it is in queue_
    bool is_paused = false;
  };

  void follow_events(Conn& one, Now now);
  void begin_call(Conn& one, grpc::CallId id, Now now);
  void advance_calls(Now now);
  void flush_one(Conn& one, Now now);
  void recount(Conn& one);
  void scan(Now now);
  void send_away(Conn& one, Now now);
  void free_memory(size_t Conn::* held, size_t total, std::string_view what, Now now);
  void disconnect(ConnId conn, std::string_view why, Now now);

  ServerOptions options_;
  api::Services& services_;
  HttpServer& http_;
  std::map<ConnId, std::unique_ptr<Conn>> conns_;
  ClientRoom room_;
  std::vector<ConnId> touched_;
  std::deque<ConnId> queue_;  // they have scheduled calls, and take turns
  TurnBudget for_calls_{services_.gateway.meter()};
  size_t input_ = 0;
  size_t output_ = 0;
  Instant next_scan_;
  Instant leader_expected_;  // until then, streams that need one go on
  bool drains_ = false;
  bool is_closed_ = false;
  std::string shortage_;
  Instant shortage_at_;
};

}  // namespace patronus::etcd
