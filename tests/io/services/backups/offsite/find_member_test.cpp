// A node restores a cluster by itself only if no peer belongs to one.
#include "io/services/backups/offsite/find_member.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>
#include <thread>
#include <vector>

#include "io/node/peers/session.h"

namespace patronus::backup::find_member_test {
namespace {

const ClusterId kCluster{{7, 8}};

// A node that answers one hello.
class OtherNode {
 public:
  OtherNode(const ClusterId& cluster, bool rebuilds, const NodeId& id = "n2") {
    self_.id = id;
    self_.incarnation = Incarnation{5};
    self_.cluster_id = cluster;
    self_.rebuilds = rebuilds;
    listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in place{};
    place.sin_family = AF_INET;
    place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(place);
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&place), size), 0);
    EXPECT_EQ(::listen(listener_, 1), 0);
    EXPECT_EQ(::getsockname(listener_, reinterpret_cast<sockaddr*>(&place), &size), 0);
    address_ = "127.0.0.1:" + std::to_string(ntohs(place.sin_port));
    thread_ = std::thread([this] { answer(); });
  }
  ~OtherNode() {
    ::shutdown(listener_, SHUT_RDWR);  // ends accept() if nobody has connected
    thread_.join();
    ::close(listener_);
  }
  OtherNode(const OtherNode&) = delete;
  OtherNode& operator=(const OtherNode&) = delete;

  const std::string& address() const { return address_; }

 private:
  void answer() {
    const int conn = ::accept(listener_, nullptr, nullptr);
    if (conn < 0) return;
    peer::Session session(peer::Side::kAcceptor, self_, NodeId{}, Instant{});
    std::array<char, 4096> bytes{};
    for (ssize_t n = 0; (n = ::recv(conn, bytes.data(), bytes.size(), 0)) > 0;) {
      session.feed({bytes.data(), static_cast<size_t>(n)});
      const std::string output = session.take_output();
      EXPECT_EQ(::send(conn, output.data(), output.size(), MSG_NOSIGNAL),
                static_cast<ssize_t>(output.size()));
    }
    // The cluster must not dial this visitor, or admit it.
    EXPECT_TRUE(!session.established() || session.peer().peer_address.empty());
    ::close(conn);
  }

  PeerIdentity self_;
  int listener_ = -1;
  std::string address_;
  std::thread thread_;
};

std::vector<FoundMember> found_at(const std::vector<std::string>& addresses) {
  const FoundMembers found = find_members({"n1", addresses, nullptr});
  EXPECT_EQ(found.doubt, "");
  return found.members;
}

TEST(FindMember, FindsANodeThatBelongsToACluster) {
  const OtherNode empty(ClusterId{}, false);
  const OtherNode member(kCluster, false);
  // Nothing listens on port 1.
  const std::vector<FoundMember> found = found_at({"127.0.0.1:1", empty.address(), member.address()});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found.front().node, "n2");
  EXPECT_EQ(found.front().address, member.address());
  EXPECT_EQ(found.front().cluster, kCluster);
}

TEST(FindMember, NodesWithoutDataAreNoCluster) {
  const OtherNode empty(ClusterId{}, false);
  const OtherNode waits(kCluster, true);
  EXPECT_TRUE(found_at({empty.address(), waits.address()}).empty());
  EXPECT_TRUE(found_at({}).empty());
  EXPECT_TRUE(found_at({"no-such-node.invalid:1"}).empty());
}

// It may belong to a cluster that still runs. If another node does for sure, this one doesn't matter.
TEST(FindMember, ANodeThatCannotBeIdentifiedIsADoubt) {
  const OtherNode namesake(kCluster, false, "n1");
  const OtherNode member(kCluster, false);
  const FoundMembers found = find_members({"n1", {namesake.address(), member.address()}, nullptr});
  EXPECT_NE(found.doubt.find(namesake.address()), std::string::npos) << found.doubt;
  EXPECT_EQ(found.members.size(), 1U);
}

}  // namespace
}  // namespace patronus::backup::find_member_test
