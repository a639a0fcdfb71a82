#include "io/services/backups/offsite/find_member.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <string_view>

#include "core/base/result.h"
#include "io/base/limits.h"
#include "io/base/random_word.h"
#include "io/base/values/address.h"
#include "io/node/peers/session.h"
#include "io/protocols/tls/session.h"

namespace patronus::backup {
namespace {

using Clock = std::chrono::steady_clock;

// A connection that fails if the other end is silent for too long.
class Connection {
 public:
  explicit Connection(const addrinfo& place)
      : fd_(::socket(place.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
    if (fd_ < 0) return;
    const Clock::time_point until = Clock::now() + limits::kDialTimeout;
    if (::connect(fd_, place.ai_addr, place.ai_addrlen) == 0) {
      is_open_ = true;
    } else if (errno == EINPROGRESS && wait(POLLOUT, until)) {
      int error = 0;
      socklen_t size = sizeof(error);
      is_open_ = ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0;
    }
  }
  ~Connection() {
    if (fd_ >= 0) ::close(fd_);
  }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  bool is_open() const { return is_open_; }

  bool send(std::string_view bytes, Clock::time_point until) const {
    while (!bytes.empty()) {
      if (!wait(POLLOUT, until)) return false;
      const ssize_t n = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (n < 0 && !is_temporary(errno)) return false;
      if (n > 0) bytes.remove_prefix(static_cast<size_t>(n));
    }
    return true;
  }

  // Empty if the connection has ended; nullopt if nothing arrives in time.
  std::optional<std::string> receive(Clock::time_point until) const {
    std::array<char, 4096> bytes{};
    while (wait(POLLIN, until)) {
      const ssize_t n = ::recv(fd_, bytes.data(), bytes.size(), 0);
      if (n > 0) return std::string(bytes.data(), static_cast<size_t>(n));
      if (n == 0 || !is_temporary(errno)) return "";
    }
    return std::nullopt;
  }

 private:
  static bool is_temporary(int error) { return error == EINTR || error == EAGAIN; }

  bool wait(short events, Clock::time_point until) const {
    while (true) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now());
      if (left.count() <= 0) return false;
      pollfd one{fd_, events, 0};
      const int ready = ::poll(&one, 1, static_cast<int>(left.count()));
      if (ready > 0) return true;
      if (ready < 0 && errno != EINTR) return false;
    }
  }

  int fd_;
  bool is_open_ = false;
};

// Says hello like a node with an empty disk, but names no address. So nobody dials this node, and it is not
// admitted to the cluster by this. Nullopt if the other end closes the connection at once, as a proxy does
// for a node that doesn't run. The error says why the node can't be identified.
Result<std::optional<PeerIdentity>> meet(const Connection& connection, const MemberSearch& search) {
  PeerIdentity self;
  self.id = search.self;
  self.incarnation = Incarnation{random_word()};
  self.process = random_word();
  peer::Session session(peer::Side::kDialler, self, NodeId{}, Instant{});
  std::optional<tls::Session> secure;
  if (search.tls) secure.emplace(*search.tls, tls::Side::kDialler);
  const Clock::time_point until = Clock::now() + limits::kHandshakeTimeout;
  bool has_answered = false;
  while (true) {
    if (secure && secure->established() && session.output_bytes() > 0) secure->send(session.take_output());
    const bool is_sent = connection.send(secure ? secure->take_output() : session.take_output(), until);
    if (secure && !secure->failure().empty()) return Error::denied(secure->failure());
    if (!session.failure().empty()) return Error::denied(session.failure());
    if (session.established()) return session.peer();
    std::optional<std::string> bytes = is_sent ? connection.receive(until) : "";
    if (!bytes) return Error::temporary("is not responding");
    if (bytes->empty() && has_answered)
      return Error::failed("closed the connection before identifying itself");
    if (bytes->empty()) return std::nullopt;
    has_answered = true;
    if (secure) {
      secure->receive(*bytes);
      bytes = secure->take_plaintext();
    }
    session.feed(*bytes);
  }
}

void ask(const addrinfo& place, const std::string& address, const MemberSearch& search, FoundMembers& all) {
  const Connection connection(place);
  if (!connection.is_open()) return;
  const Result<std::optional<PeerIdentity>> met = meet(connection, search);
  if (!met.ok()) {
    all.doubt = "the node at " + address + " " + met.message();
    return;
  }
  const auto& peer = *met;
  // A node that rebuilds names the cluster that it waits for.
  if (peer && peer->cluster_id && !peer->rebuilds)
    all.members.push_back({peer->id, address, peer->cluster_id});
}

}  // namespace

FoundMembers find_members(const MemberSearch& search) {
  FoundMembers all;
  for (const std::string& text : search.addresses) {
    const std::optional<Address> address = parse_address(text);
    if (!address) {
      all.doubt = "'" + text + "' is not a valid node address";
      continue;
    }
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    const int error =
        ::getaddrinfo(address->host.c_str(), std::to_string(address->port).c_str(), &hints, &found);
    if (error == EAI_NONAME || error == EAI_NODATA) continue;
    if (error != 0) {
      all.doubt = "can't resolve node address " + text + " (" + ::gai_strerror(error) + ")";
      continue;
    }
    const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> places(found, &::freeaddrinfo);
    size_t left = limits::kNameAddressesMax;
    for (const addrinfo* place = places.get(); place != nullptr && left > 0; place = place->ai_next, --left)
      ask(*place, text, search, all);
  }
  return all;
}

}  // namespace patronus::backup
