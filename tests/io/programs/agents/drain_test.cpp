// What a planned move of the virtual address waits for, and what it passes on.
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "io/programs/agents/balancer/held_connections.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"

namespace patronus::ctl::balancer::drain_test {
namespace {

constexpr size_t kTcpBytes = 24;

std::string bytes_of(const std::string& hex) {
  std::string bytes;
  for (size_t at = 0; at < hex.size(); at += 2)
    bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  return bytes;
}

// `packet` is a SYN with a valid checksum.
void check_syn(const std::string& packet, const std::string& to, const std::string& other) {
  const Network address = Network::parse(to).value_or(Network{});
  const size_t tcp = packet.size() - kTcpBytes;
  std::string captured = packet + std::string(2, '\0');
  captured.replace(tcp + 16, 2, "xx");
  EXPECT_EQ(syn_to_send_again(captured, address), packet);
  EXPECT_EQ(syn_to_send_again(packet, Network::parse(other).value_or(Network{})), std::nullopt);
  for (size_t size = 0; size < packet.size(); ++size)
    EXPECT_EQ(syn_to_send_again(packet.substr(0, size), address), std::nullopt);
  captured[tcp + 13] = 0x12;  // SYN and ACK
  EXPECT_EQ(syn_to_send_again(captured, address), std::nullopt);
}

TEST(PlannedMove, PassesOnOnlySynPacketsForTheAddressAndCompletesTheirChecksum) {
  check_syn(bytes_of("4500002c0001400040060000c0000201c0000264"
                     "d43101bbfedcba98000000006002faf0896d0000020405b4"),
            "192.0.2.100", "192.0.2.1");
  check_syn(bytes_of("600000000018064020010db800000000000000000000000120010db8000000000000000000000064"
                     "d43101bbfedcba98000000006002faf0b1fc0000020405b4"),
            "2001:db8::64", "2001:db8::1");
}

TEST(PlannedMove, WaitsForRecentRequestsButNotForStreams) {
  const auto with = [](const std::string& fields) {
    return has_recent_requests(
        "0x1: proto=tcpv4 src=192.0.2.1:5 " + fields +
        " calls=2\n"
        "0x2: proto=sockpair src=unix:1 fe=GLOBAL be=<NONE> srv=<none> age=0s calls=1\n");
  };
  EXPECT_TRUE(with("fe=https be=patronus srv=a age=0s"));
  EXPECT_TRUE(with("fe=https be=applications srv=upstream age=1s"));
  EXPECT_FALSE(with("fe=https be=patronus srv=a age=1m1s"));
  EXPECT_FALSE(with("fe=https be=patronus_ws srv=a age=0s"));
  EXPECT_FALSE(with("fe=redis_clients be=redis srv=a age=0s"));
  EXPECT_TRUE(has_recent_requests("")) << "without a list, all requests get their time";
}

}  // namespace
}  // namespace patronus::ctl::balancer::drain_test
