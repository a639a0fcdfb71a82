#include "sim/workload/exchange.h"

#include <utility>

namespace patronus::sim {

void Exchange::ask(HostId node, std::string request, Duration timeout, Done done, ListenPort port) {
  request_ = std::move(request);
  input_.clear();
  done_ = std::move(done);
  conn_ = next_conn_++;
  events_.after(timeout, [this, conn = conn_] {
    if (conn == conn_) finish(std::nullopt);
  });
  network_.dial(id_, conn_, node, port);
}

void Exchange::follow(HostId node, std::string request, Duration timeout, Piece piece, Done done,
                      ListenPort port) {
  ask(node, std::move(request), timeout, std::move(done), port);
  piece_ = std::move(piece);
}

void Exchange::dialled(ConnId conn) {
  if (const auto talk = talks_.find(conn); talk != talks_.end()) return talk->second->opened();
  if (conn == conn_) network_.write(id_, conn, std::move(request_));
}

void Exchange::received(ConnId conn, std::string bytes) {
  if (const auto talk = talks_.find(conn); talk != talks_.end()) talk->second->heard_ += bytes;
  if (conn != conn_) return;
  if (piece_) return Piece(piece_)(bytes);  // a copy, since it may call stop()
  input_ += bytes;
  if (std::optional<HttpAnswer> answer = take_answer(input_)) finish(std::move(answer));
}

void Exchange::ended(ConnId conn) {
  if (const auto talk = talks_.find(conn); talk != talks_.end()) talk->second->has_ended_ = true;
  if (conn == conn_) finish(std::nullopt);
}

void Exchange::finish(std::optional<HttpAnswer> answer) {
  network_.close(id_, conn_);
  conn_ = 0;
  piece_ = nullptr;
  if (done_) std::exchange(done_, nullptr)(std::move(answer));
}

Talk::Talk(Exchange& client, HostId node, std::string text, ListenPort listen_port)
    : client_(client), conn_(client.next_conn_++), unsaid_(std::move(text)) {
  client_.talks_.emplace(conn_, this);
  client_.network_.dial(client_.id_, conn_, node, listen_port);
}

Talk::~Talk() {
  client_.talks_.erase(conn_);
  client_.network_.close(client_.id_, conn_);
}

void Talk::opened() {
  is_open_ = true;
  say(std::exchange(unsaid_, {}));
}

void Talk::say(const std::string& text) {
  if (is_open_) {
    client_.network_.write(client_.id_, conn_, text);
  } else {
    unsaid_ += text;
  }
}

}  // namespace patronus::sim
