// The connections of HTTP clients: reads their requests, gives them to the dispatcher, and writes the
// responses.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/result.h"
#include "io/node/calls/dispatcher.h"
#include "io/node/clients/connection_table.h"
#include "io/node/clients/turn.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/view.h"
#include "io/node/ports.h"
#include "io/protocols/http/connection.h"

namespace patronus {

class HttpServer final : public ClientServer {
 public:
  // All must outlive the server.
  HttpServer(api::View& node, ConnectionTable& table, Dispatcher& dispatcher);

  void accept(ConnId conn, const Remote& remote, Now now) override;
  void received(ConnId conn, std::string_view bytes, Now now) override;
  void end_of_input(ConnId conn, Now now) override;
  void written(ConnId conn, size_t bytes, Now now) override;
  void ended(ConnId conn) override;
  bool is_busy(ConnId conn) const override;
  void reconsider(ConnId conn) override { conns_.at(conn)->touch(); }
  bool owns(ConnId conn) const { return conns_.contains(conn); }

  // Before Dispatcher::serve(): begins requests that have waited, as many as fit into this turn.
  void prepare(Now now);
  // After it: writes out the answers since the last flush.
  void flush(Now now);
  // Checks the timeouts of the connections, every kHttpScanInterval.
  void wake(Now now);
  // Accepts no more connections and no more requests; pending ones are answered. A new connection may already
  // have sent its first request, so it is given kDrainFirstRequest from when it was accepted. Call this again
  // until may_end().
  void close_listener(Now now);
  // After close_listener(): true if no request is pending and no connection is that new.
  bool may_end() const;
  // True if requests wait for nothing but the next turn.
  bool needs_turn() const { return !touched_.empty() || !held_.empty(); }
  Instant deadline() const {
    return needs_turn() ? Instant{} : conns_.empty() ? Instant::never() : next_scan_;
  }

 private:
  struct Conn final : CallingClient {
    Conn(HttpServer& own_server, ConnectionTable::Place& own_place, Remote other_end, Now now);
    const Remote& remote() const override { return from; }
    bool claim(std::string_view application, Now) override { return server.table_.claim(place, application); }
    activity::Client& figures() override { return client; }
    void answer(http::Response&& response, const std::string& request_id, Now now) override;
    http::Outlet* outlet() override { return http.is_streaming() ? &http : nullptr; }
    void touch() override;
    bool has_left() const override { return input_ended; }

    HttpServer& server;
    ConnectionTable::Place& place;  // its output is what the port has not sent yet
    http::Connection http;
    Remote from;
    activity::Client client;
    Instant began;
    http::StreamId stream = {};  // of the latest request
    size_t request_bytes = 0;    // that are kept until it is answered
    bool asked = false;          // has sent a request
    Instant heard_at;
    bool paused = false;
    bool touched = false;      // is in touched_
    bool is_held = false;      // is in held_
    bool draining = false;     // accepts no more requests
    bool handling = false;     // a request is not answered yet
    bool input_ended = false;  // the client sends no more
    bool lent = false;         // belongs to a proxy, but counts for the client whose request it is sending
  };

  // room.cpp
  // Returns the maximum size of the request's body, or an answer that refuses the request before the body
  // arrives.
  Result<size_t, http::Response> judge_body(ConnId conn, const http::Request& head);
  std::optional<http::Response> refuse_before_body(const Conn& one, const api::Target& target,
                                                   const http::Request& head, const api::Origin& origin,
                                                   Now now);
  void count_for_client(Conn& one, const http::Request& head);
  void count_for_proxy(Conn& one);
  void note_balancer_certificate(const std::string& balancer, const http::Request& head, Now now);

  // Adds the headers that every answer has.
  void sign(http::Response& response, const std::string& request_id) const;
  http::Response refuse(const http::Refusal& refusal);
  void pace_reading(Conn& one, Now now);
  void flush_one(ConnId conn, Now now);
  // Handles the connection's next request, if it has one and may send it now.
  void settle(Conn& one, Now now);

  api::View& node_;
  Gateway& gateway_;
  Ports& ports_;
  ConnectionTable& table_;
  Dispatcher& dispatcher_;
  std::unordered_map<ConnId, std::unique_ptr<Conn>> conns_;
  std::vector<ConnId> touched_;
  TurnBudget for_requests_{gateway_.meter()};
  RoundRobin<ConnId> held_;  // their next request waits for a later turn
  Instant next_scan_;
  bool listener_is_closed_ = false;
  size_t new_conns_ = 0;  // counted by the last close_listener()
};

}  // namespace patronus
