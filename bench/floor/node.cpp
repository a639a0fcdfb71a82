#include "bench/floor/node.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <span>
#include <utility>

#include "bench/floor/requests.h"
#include "bench/floor/system_call.h"

namespace patronus::floor {
namespace {

// Sockets block, but each client has only one request outstanding, so their buffers never fill.
void send_all(int fd, std::string_view bytes) { (void)::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL); }

}  // namespace

Node::Node(uint8_t id, int listener, const std::array<int, kNodes>& peers, const LogOptions& log)
    : id_(id), listener_(listener), epoll_(checked(::epoll_create1(0), "use epoll")), log_(log) {
  watch(listener_, EPOLLIN);
  watch(log_.done_fd(), EPOLLIN | EPOLLET);
  for (size_t node = 0; node < kNodes; ++node) {
    peers_[node].fd = peers[node];
    if (peers[node] >= 0) watch(peers[node], EPOLLIN);
  }
}

void Node::watch(int fd, uint32_t events) {
  const int on = 1;
  (void)::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  epoll_event event{events, {.fd = fd}};
  checked(::epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event), "use epoll");
}

void Node::run() {
  std::array<epoll_event, 512> events{};
  while (true) {
    const int count = std::max(0, ::epoll_wait(epoll_, events.data(), events.size(), -1));
    for (const epoll_event& event : std::span(events).first(static_cast<size_t>(count))) {
      const int fd = event.data.fd;
      const auto* peer = std::ranges::find(peers_, fd, &Peer::fd);
      if (peer != peers_.end()) {
        if (!read_peer(static_cast<uint8_t>(peer - peers_.data()))) return;
      } else if (fd == log_.done_fd()) {
        log_.end();
        on_log_done();
      } else if (fd == listener_) {
        accept_client();
      } else {
        read_client(fd);
      }
    }
    do {
      pass_on_requests();
      if (leads()) lead();
      send_to_peers();
    } while (write_log());
    answer_clients();
    pass_on_requests();
    if (leads()) lead();
    send_to_peers();
  }
}

void Node::accept_client() { watch(checked(::accept(listener_, nullptr, nullptr), "accept"), EPOLLIN); }

void Node::read_client(int fd) {
  const ssize_t count = ::recv(fd, buffer_.data(), buffer_.size(), 0);
  if (count <= 0) {
    // The number of this descriptor will be used again.
    const auto forget = [fd](Waiting& client) { client.fd = client.fd == fd ? -1 : client.fd; };
    std::ranges::for_each(writers_, forget);
    std::ranges::for_each(new_readers_, forget);
    std::ranges::for_each(asked_readers_, forget);
    incomplete_.erase(fd);
    ::close(fd);
    return;
  }
  std::string_view input(buffer_.data(), static_cast<size_t>(count));
  auto earlier = incomplete_.extract(fd);
  if (earlier) input = earlier.mapped().append(input);
  while (const std::optional<Request> request = first_request(input)) {
    if (request->kind == Request::Kind::kWrite) {
      new_values_ += request->value;
      ++new_writes_;
      writers_.push_back({fd, request->response});
    } else if (request->kind == Request::Kind::kRead) {
      new_readers_.push_back({fd, request->response});
    } else {
      send_all(fd, request->response);
    }
    input.remove_prefix(request->bytes);
  }
  if (!input.empty()) incomplete_.emplace(fd, input);
}

bool Node::read_peer(uint8_t from) {
  std::string& input = peers_[from].input;
  const ssize_t count = ::recv(peers_[from].fd, buffer_.data(), buffer_.size(), 0);
  if (count <= 0) return false;
  input.append(buffer_.data(), static_cast<size_t>(count));
  std::string_view rest = input;
  for (Header header; rest.size() >= sizeof header; rest.remove_prefix(sizeof header + header.bytes)) {
    std::memcpy(&header, rest.data(), sizeof header);
    if (rest.size() < sizeof header + header.bytes) break;
    on_message(from, header, rest.substr(sizeof header, header.bytes));
  }
  input.erase(0, input.size() - rest.size());
  return true;
}

void Node::on_message(uint8_t from, const Header& header, std::string_view bytes) {
  switch (header.kind) {
    case Kind::kForward:
    case Kind::kAppend:
      return append(header, bytes);
    case Kind::kDurable:
      peers_[from].durable = header.number;
      return;
    case Kind::kCommit:
      commit_ = header.number;
      return;
    case Kind::kMayRead:
      peers_[from].reads_after = round_ + 1;
      return;
    case Kind::kPing:
      return queue(from, {.kind = Kind::kPong, .number = header.number});
    case Kind::kPong:
      confirmed_round_ = std::max(confirmed_round_, header.number);
      return;
    case Kind::kRead:
      may_read_ = true;
      return;
  }
}

void Node::append(Header header, std::string_view bytes) {
  header.kind = Kind::kAppend;
  unwritten_ += bytes;
  peers_[header.origin].awaited = ++last_index_;
  if (header.origin == id_) own_writes_.push_back({last_index_, header.writes});
  for (size_t follower = 1; leads() && follower < kNodes; ++follower) queue(follower, header, bytes);
}

void Node::queue(size_t to, const Header& header, std::string_view bytes) {
  peers_[to].output.append(reinterpret_cast<const char*>(&header), sizeof header).append(bytes);
}

void Node::pass_on_requests() {
  if (new_writes_ > 0) {
    const Header header{Kind::kForward, id_, std::exchange(new_writes_, 0),
                        static_cast<uint32_t>(new_values_.size())};
    leads() ? append(header, new_values_) : queue(0, header, new_values_);
    new_values_.clear();
  }
  if (new_readers_.empty() || !asked_readers_.empty()) return;
  asked_readers_.swap(new_readers_);
  leads() ? on_message(id_, {.kind = Kind::kMayRead}, {}) : queue(0, {.kind = Kind::kMayRead});
}

void Node::lead() {
  std::array durable{peers_[0].durable, peers_[1].durable, peers_[2].durable};
  std::ranges::sort(durable);
  commit_ = durable[1];
  bool needs_round = false;
  for (size_t node = 0; node < kNodes; ++node) {
    Peer& peer = peers_[node];
    if (node != id_ && peer.told < std::min(peer.awaited, commit_)) {
      peer.told = commit_;
      queue(node, {.kind = Kind::kCommit, .number = commit_});
    }
    needs_round = needs_round || peer.reads_after > round_;
    if (peer.reads_after == 0 || peer.reads_after > confirmed_round_) continue;
    peer.reads_after = 0;
    node == id_ ? on_message(id_, {.kind = Kind::kRead}, {}) : queue(node, {.kind = Kind::kRead});
  }
  if (!needs_round || confirmed_round_ < round_) return;
  ++round_;
  for (size_t node = 1; node < kNodes; ++node) queue(node, {.kind = Kind::kPing, .number = round_});
}

void Node::send_to_peers() {
  for (Peer& peer : peers_) {
    if (!peer.output.empty()) send_all(peer.fd, peer.output);
    peer.output.clear();
  }
}

// Returns whether a batch has become durable at once.
bool Node::write_log() {
  if (writing_ != 0 || peers_[id_].durable == last_index_) return false;
  writing_ = last_index_;
  const bool is_done = log_.begin(unwritten_);
  unwritten_.clear();
  if (is_done) on_log_done();
  return is_done;
}

void Node::on_log_done() {
  peers_[id_].durable = std::exchange(writing_, 0);
  if (!leads()) queue(0, {.kind = Kind::kDurable, .number = peers_[id_].durable});
}

void Node::answer_clients() {
  for (; !own_writes_.empty() && own_writes_.front().index <= commit_; own_writes_.pop_front()) {
    for (size_t left = own_writes_.front().count; left > 0; --left, writers_.pop_front())
      send_all(writers_.front().fd, writers_.front().response);
  }
  if (!std::exchange(may_read_, false)) return;
  for (const Waiting& reader : asked_readers_) send_all(reader.fd, reader.response);
  asked_readers_.clear();
}

}  // namespace patronus::floor
