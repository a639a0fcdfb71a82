// All streams of a node's HTTP connections and gRPC calls. Each has a budget: it gets no turn while its
// client has too much to read. A client that reads nothing at all is disconnected like any other
// (http::Limits::write_timeout).
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/work.h"
#include "io/base/limits.h"
#include "io/base/shares.h"
#include "io/node/clients/turn.h"
#include "io/node/ports.h"
#include "io/node/streams/stream.h"
#include "io/protocols/http/outlet.h"

namespace patronus {

class Streams {
 public:
  struct Owner {
    Shares* shares = nullptr;  // of which the user takes one; they outlive the stream
    std::string user;
    std::string application;  // applications take turns
  };

  // `touch` is called with each connection that has new output, and `missed` if one of its watches has missed
  // changes.
  Streams(WorkMeter& meter, std::function<void(ConnId)> touch,
          std::function<void(ConnId, Now)> missed = nullptr)
      : meter_(meter), touch_(std::move(touch)), missed_(std::move(missed)) {}

  [[nodiscard]] size_t size() const { return places_.size(); }
  // The outlet has sent the beginning of a response with http::Response::streams. It must live until
  // remove(), which does nothing if the stream has ended before.
  void add(ConnId conn, http::Outlet& outlet, std::unique_ptr<Stream> stream, Owner owner);
  void remove(ConnId conn);

  // Returns false if the bytes are not for a stream.
  [[nodiscard]] bool received(ConnId conn, std::string_view bytes, Now now);
  // The client has read something.
  void written(ConnId conn);
  // Gives the stream a turn in the next serve().
  void wake(ConnId conn);
  // Gives a turn to all streams that need one. Once `drains` was true, all of them end.
  void serve(Now now, bool drains);
  // Gives one stream its turn for a drain, at once.
  void drain(ConnId conn, Now now) { (void)take_turn(conn, now, true); }
  [[nodiscard]] Instant deadline() const;

 private:
  struct Place {
    http::Outlet* outlet = nullptr;
    std::unique_ptr<Stream> stream;
    Owner owner;
    size_t share = 0;
    bool is_woken = false;
    Instant due = Instant::never();  // as in due_
    bool waits_for_reader = false;
  };

  // Returns how many bytes the stream has produced.
  size_t take_turn(ConnId conn, Now now, bool drains);
  void schedule(ConnId conn, Place& place, Instant due);

  WorkMeter& meter_;
  TurnBudget budget_{meter_};
  std::function<void(ConnId)> touch_;
  std::function<void(ConnId, Now)> missed_;
  // Ordered, because simulations are repeatable.
  std::map<ConnId, Place> places_;
  RoundRobin<ConnId> woken_;
  std::set<std::pair<Instant, ConnId>> due_;
  bool drains_ = false;
};

}  // namespace patronus
