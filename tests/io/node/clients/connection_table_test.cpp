#include "io/node/clients/connection_table.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string>

#include "tests/io/node/idle_ports.h"

namespace patronus::connection_table_test {
namespace {

using enum ConnectionTable::Protocol;

class Connections : public testing::Test, private ClientServer {
 protected:
  // Returns 0 if the connection is refused. Without an application it stays a stranger's.
  ConnId connect(const std::string& application, ConnectionTable::Protocol protocol = kRedis) {
    ConnectionTable::Place& slot = table.add(++last_, protocol, *this, {"10.0.0.9"});
    open[last_] = &slot;
    if (!application.empty() && !table.claim(slot, application)) ended(last_);
    table.enforce();
    return open.contains(last_) ? last_ : 0;
  }
  void flood(const std::string& application, ConnectionTable::Protocol protocol = kRedis) {
    for (int i = 0; i < 100; ++i) connect(application, protocol);
  }
  [[nodiscard]] auto count(const std::string& application) const {
    return std::ranges::count_if(open,
                                 [&](const auto& entry) { return entry.second->application == application; });
  }
  std::string shortage() {
    const ConnectionTable::Shortage* latest = table.shortage(static_cast<Ports&>(ports).now().mono);
    return latest == nullptr ? "" : latest->limit + ": " + latest->application;
  }

  test::IdlePorts ports;
  Metrics metrics;
  ConnectionTable table{{.http = {32, 100, 100}, .redis = {32, 100, 100}, .connections = 48}, ports, metrics};
  std::map<ConnId, ConnectionTable::Place*> open;
  std::set<ConnId> busy;
  std::set<ConnId> reconsidered;

 private:
  void accept(ConnId, const Remote&, Now) override {}
  void received(ConnId, std::string_view, Now) override {}
  void end_of_input(ConnId, Now) override {}
  void written(ConnId, size_t, Now) override {}
  void ended(ConnId conn) override { table.remove(*open.extract(conn).mapped()); }
  [[nodiscard]] bool is_busy(ConnId conn) const override { return busy.contains(conn); }
  void reconsider(ConnId conn) override { reconsidered.insert(conn); }

  ConnId last_ = 0;
};

TEST_F(Connections, AnApplicationTakesWhatIsLeftAndGivesItBack) {
  const ConnId subscriber = connect("quiet");
  const ConnId waiting = *busy.insert(connect("greedy")).first;
  flood("greedy");
  EXPECT_EQ(count("greedy"), 31);
  EXPECT_EQ(connect("greedy"), 0U);
  EXPECT_EQ(shortage(),
            "all 32 connections for Redis clients are in use (PATRONUS_REDIS_CONNECTIONS): greedy");
  flood("quiet");
  EXPECT_EQ(count("quiet"), 16);
  EXPECT_EQ(metrics.redis_connections, 32U);
  EXPECT_TRUE(open.contains(subscriber) && open.contains(waiting));
}

TEST_F(Connections, AnApplicationsOwnLimitIsForRedisAndGrpcTogether) {
  table.limit_applications(
      [](std::string_view name) { return name == "leaky" ? std::optional<uint64_t>(3) : std::nullopt; });
  EXPECT_NE(connect("leaky", kGrpc), 0U);
  flood("leaky");
  EXPECT_EQ(count("leaky"), 3);
  EXPECT_TRUE(shortage().ends_with("--connections-max N): leaky"));
  EXPECT_NE(connect("leaky", kHttp), 0U);
  EXPECT_NE(connect("other"), 0U);
}

TEST_F(Connections, StrangersAtTheSameAddressPushNoApplicationOut) {
  flood("shop");
  flood("");
  EXPECT_EQ(count("shop"), 32);
  EXPECT_EQ(count(""), 2);
  EXPECT_NE(connect("other"), 0U);
}

TEST_F(Connections, ProtocolsShareTheFilesOfTheProcess) {
  flood("greedy", kGrpc);
  EXPECT_EQ(count("greedy"), 48);
  EXPECT_TRUE(shortage().ends_with("LimitNOFILE=): greedy"));
  flood("quiet");
  EXPECT_EQ(count("quiet"), 24);
}

TEST_F(Connections, AnUnusedConnectionOfHttpMakesWayForItsOwnApplication) {
  flood("shop", kHttp);
  EXPECT_NE(connect("shop", kHttp), 0U);
  for (const auto& [conn, slot] : open) busy.insert(conn);
  EXPECT_EQ(connect("shop", kHttp), 0U);
}

TEST_F(Connections, MemoryCountsForTheApplicationOrTheClientBehindAProxy) {
  const ConnId quiet = connect("quiet");
  table.set_input(*open[quiet], 45);
  for (int i = 0; i < 3; ++i) table.set_input(*open[connect("greedy")], 20);
  table.enforce();
  EXPECT_EQ(count("greedy"), 2);
  const ConnId lent = connect("quiet");
  table.count_for(*open[lent], "192.0.2.66", false);
  table.set_input(*open[lent], 50);
  table.enforce();
  EXPECT_TRUE(open.contains(quiet) && !open.contains(lent));
  EXPECT_EQ(table.held_bytes(), 85U);
}

TEST_F(Connections, TwoWithMuchInputAreReadAtATimeOfEachApplication) {
  const Instant now = Instant{} + std::chrono::seconds(5);
  const auto may_read = [&](ConnId conn, Instant at) { return table.may_read(*open[conn], now, at); };
  for (const char* application : {"a", "a", "a", "a", "b"}) connect(application);
  for (const auto& [conn, slot] : open) table.set_input(*slot, limits::kLargeInputBytes + 1);
  for (const ConnId conn : {1U, 2U, 3U, 4U, 5U})
    EXPECT_EQ(may_read(conn, now), conn < 3 || conn == 5) << conn;
  table.set_input(*open[1], 0);
  EXPECT_TRUE(may_read(1, now));
  EXPECT_TRUE(reconsidered.contains(3));
  EXPECT_TRUE(may_read(3, now));
  EXPECT_FALSE(may_read(4, now));
  EXPECT_TRUE(may_read(4, now + limits::kLargeInputSilence)) << "the others send nothing";
}

TEST_F(Connections, SmallerInputsTakeTurnsWhenMemoryIsShort) {
  const Instant now = Instant{} + std::chrono::seconds(5);
  for (int i = 0; i < 3; ++i) connect("a");
  for (const auto& [conn, slot] : open) table.set_input(*slot, limits::kMiB);
  const auto read = [&] {
    return std::ranges::count_if(open,
                                 [&](const auto& entry) { return table.may_read(*entry.second, now, now); });
  };
  EXPECT_EQ(read(), 3);
  table.follow_budget(8 * limits::kMiB, 0, now);
  EXPECT_EQ(read(), 2);
}

}  // namespace
}  // namespace patronus::connection_table_test
