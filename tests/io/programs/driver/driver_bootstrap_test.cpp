// The driver must tell the core which nodes are present before it tells it that all addresses are known.
// Otherwise nodes behind a DNS name could bootstrap without one of those present.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "io/node/peers/limits.h"
#include "io/node/peers/session.h"
#include "io/programs/driver/driver.h"
#include "io/protocols/auth/openssl_crypto.h"

#include "io/base/limits.h"
#include "tests/io/node/idle_ports.h"

namespace patronus::driver_bootstrap_test {
namespace {

using namespace std::chrono_literals;

// Node a, empty. Its cluster is bootstrapped by three nodes behind a DNS name. The others answer when the
// test lets them.
class Founder : private test::IdlePorts {
 public:
  Founder() {
    DriverOptions options;
    options.boot.id = "a";
    options.boot.incarnation = Incarnation{7};
    options.boot.peer_address = "10.0.0.1:7443";
    options.boot.election_timeout = 1s;
    options.boot.heartbeat_interval = 100ms;
    options.boot.founding_nodes = 3;
    options.boot.founding_by_name = true;
    options.boot.seed = 1;
    options.peers_name = Address{"nodes.test", 7443};
    options.request_timeout = 1s;
    options.secrets.push_back(
        {"", std::make_unique<auth::OpensslCrypto>("a cluster secret of enough bytes")});
    driver_ = std::make_unique<Driver>(std::move(options), static_cast<Ports&>(*this));
    driver_->start();
    keep_up();
  }

  void leads_to(std::vector<std::string> addresses) {
    run(limits::kNameIntervalMax);
    driver_->looked_up({std::move(addresses), ""});
    run(0s);
  }
  // The node `id` answers the greeting that was sent to this address.
  void answers(const std::string& address, const NodeId& id, ClusterId cluster = {}) {
    const ConnId conn = dialled_.at(address);
    driver_->dialled(conn);
    peer::Session other(peer::Side::kAcceptor, {id, Incarnation{7}, cluster, address, id + ":8443", "0.1.0"},
                        "", now_.mono);
    other.feed(output_[conn]);
    driver_->received(conn, other.take_output());
    driver_->flush();
    keep_up();
  }
  void loses(const std::string& address) {
    driver_->ended(dialled_.at(address), LinkEnd::kReset);
    driver_->flush();
    keep_up();
  }
  bool founded() const { return driver_->node().raft().hard_state().cluster_id != ClusterId{}; }
  // The node has closed a link, which it does as the first step of a bootstrap.
  bool asks_again(const std::string& address) {
    const ConnId conn = dialled_.at(address);
    does_what_is_due();
    return closed_.contains(conn);
  }
  size_t members() const { return driver_->node().raft().log().configuration().members.size(); }

 private:
  void run(Duration time) {
    now_.mono = now_.mono + time;
    driver_->wake();
    driver_->flush();
    keep_up();
  }
  // Wakes the driver as long as it asks to be woken at once.
  void does_what_is_due() {
    for (int i = 0; i < 10 && wake_at_ <= now_.mono; ++i) run(0s);
  }
  void keep_up() {
    while (std::exchange(writes_, false)) {
      driver_->log_written(1ms);
      driver_->flush();
    }
  }

  Now now() override { return now_; }
  void dial(ConnId conn, const std::string& address, size_t) override { dialled_[address] = conn; }
  void wake_at(Instant at) override { wake_at_ = at; }
  void close(ConnId conn) override { closed_.insert(conn); }
  size_t write(ConnId conn, std::string&& bytes) override {
    output_[conn] += bytes;
    return bytes.size();
  }
  void write_log(wal::Write&&) override { writes_ = true; }

  Now now_{Instant{1'000'000'000}, WallTime{1'700'000'000'000}};
  Instant wake_at_;
  bool writes_ = false;
  std::map<std::string, ConnId> dialled_;  // the latest connection for each address
  std::map<ConnId, std::string> output_;
  std::set<ConnId> closed_;
  std::unique_ptr<Driver> driver_;
};

TEST(DriverBootstraps, WithTheNodesOfTheDnsName) {
  Founder a;
  a.leads_to({"10.0.0.2:7443", "10.0.0.3:7443"});
  a.answers("10.0.0.2:7443", "b");
  EXPECT_FALSE(a.founded());
  a.answers("10.0.0.3:7443", "c");
  EXPECT_FALSE(a.founded());
  EXPECT_TRUE(a.asks_again("10.0.0.2:7443"));
  a.answers("10.0.0.2:7443", "b");
  EXPECT_FALSE(a.founded());
  a.answers("10.0.0.3:7443", "c");
  ASSERT_TRUE(a.founded());
  EXPECT_EQ(a.members(), 3U);
}

// Scenario 48, seed 39313.
TEST(DriverBootstraps, NothingIfANodeHasJoinedAClusterSinceItsHello) {
  Founder a;
  a.leads_to({"10.0.0.2:7443", "10.0.0.3:7443"});
  a.answers("10.0.0.2:7443", "b");
  a.answers("10.0.0.3:7443", "c");
  ASSERT_TRUE(a.asks_again("10.0.0.2:7443"));
  a.answers("10.0.0.3:7443", "c");
  a.answers("10.0.0.2:7443", "b", ClusterId{{7, 8}});
  EXPECT_FALSE(a.founded());
}

// The last address turns out to belong to a node that is one too many.
TEST(DriverBootstraps, NothingIfTheLastNodeToAnswerIsOneTooMany) {
  Founder a;
  a.leads_to({"10.0.0.2:7443", "10.0.0.3:7443", "10.0.0.4:7443"});
  a.answers("10.0.0.2:7443", "b");
  a.answers("10.0.0.3:7443", "c");
  EXPECT_FALSE(a.founded() || a.asks_again("10.0.0.2:7443")) << "nobody has answered at the third address";
  a.answers("10.0.0.4:7443", "d");
  EXPECT_FALSE(a.founded() || a.asks_again("10.0.0.2:7443"))
      << "which three of the four are meant is not known";
}

TEST(DriverBootstraps, NothingIfOneNodeTooManyIsUnreachableForAMoment) {
  Founder a;
  a.leads_to({"10.0.0.2:7443", "10.0.0.3:7443", "10.0.0.4:7443"});
  a.answers("10.0.0.2:7443", "b");
  a.answers("10.0.0.3:7443", "c");
  a.answers("10.0.0.4:7443", "d");
  a.loses("10.0.0.4:7443");
  EXPECT_FALSE(a.founded() || a.asks_again("10.0.0.2:7443"));
}

}  // namespace
}  // namespace patronus::driver_bootstrap_test
