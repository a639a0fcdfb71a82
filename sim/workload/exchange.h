// One HTTP request and its answer, over its own connection.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sim/workload/http_text.h"
#include "sim/world/events.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"

namespace patronus::sim {

// True if the node asks the client to refresh its token. That is allowed in worlds whose time may be
// corrected.
inline bool must_refresh(const Profile& profile, const HttpAnswer& answer) {
  const auto says = [&](std::string_view words) { return answer.body.find(words) != std::string::npos; };
  return profile.time_may_be_corrected() && answer.status == 401 &&
         (says("; refresh it") || says("with a key that has been rotated"));
}

class Talk;

class Exchange {
 public:
  // nullopt if there was no answer, for any reason.
  using Done = std::function<void(std::optional<HttpAnswer>)>;

  Exchange(HostId id, Events& events, Network& network) : id_(id), events_(events), network_(network) {}
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  bool idle() const { return !done_; }
  void ask(HostId node, std::string request, Duration timeout, Done done,
           ListenPort port = ListenPort::kHttp);
  // The same for a stream: passes on the response as it arrives, and calls `done` when the stream has ended.
  using Piece = std::function<void(const std::string& bytes)>;
  void follow(HostId node, std::string request, Duration timeout, Piece piece, Done done,
              ListenPort port = ListenPort::kHttp);
  // Sends more, after the node has answered something.
  void say(std::string bytes) { network_.write(id_, conn_, std::move(bytes)); }
  void pause_reading(bool pause) { network_.pause_reading(id_, conn_, pause); }
  // Ends the exchange as if its time was up.
  void stop() { finish(std::nullopt); }

  void dialled(ConnId conn);
  void received(ConnId conn, std::string bytes);
  void ended(ConnId conn);

 private:
  friend class Talk;
  void finish(std::optional<HttpAnswer> answer);

  HostId id_;
  Events& events_;
  Network& network_;
  std::string request_;
  std::string input_;
  Done done_;
  Piece piece_;
  ConnId conn_ = 0;
  ConnId next_conn_ = 1;
  std::map<ConnId, Talk*> talks_;
};

// A further connection of the same client, on which it says anything in any pieces, and hears all that comes
// back. It closes the connection when it is destroyed.
class Talk {
 public:
  // Says `text` as soon as the node has accepted the connection.
  Talk(Exchange& client, HostId node, std::string text, ListenPort listen_port = ListenPort::kHttp);
  ~Talk();
  Talk(const Talk&) = delete;
  Talk& operator=(const Talk&) = delete;

  void say(const std::string& text);

  bool is_open() const { return is_open_; }
  // The node has closed the connection, or refused it.
  bool has_ended() const { return has_ended_; }
  // What wasn't removed from it yet.
  std::string& heard() { return heard_; }

 private:
  friend class Exchange;
  void opened();

  Exchange& client_;
  ConnId conn_;
  std::string unsaid_;
  std::string heard_;
  bool is_open_ = false;
  bool has_ended_ = false;
};

}  // namespace patronus::sim
