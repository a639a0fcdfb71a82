// Reads, writes and compares networks as the C library does.
#include "core/base/network.h"

#include <arpa/inet.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/random.h"

namespace patronus::network_test {
namespace {

std::string reread(const std::string& text) {
  const std::optional<Network> network = Network::parse(text);
  return network ? network->text() : "invalid";
}

TEST(NetworkValue, HasOneText) {
  EXPECT_EQ(reread("10.1.0.0/16"), "10.1.0.0/16");
  EXPECT_EQ(reread("192.0.2.1"), "192.0.2.1/32");
  EXPECT_EQ(reread("::/0"), "::/0");
  EXPECT_EQ(reread("2001:0DB8:0:0:1:0:0:0/96"), "2001:db8:0:0:1::/96");
  EXPECT_EQ(reread("1:0:0:2:0:0:3:4"), "1::2:0:0:3:4/128");
  EXPECT_EQ(reread("1::3:4:5:6:7:8"), "1:0:3:4:5:6:7:8/128");
  EXPECT_EQ(reread("::ffff:192.0.2.1"), "::ffff:c000:201/128");
  for (const char* text :
       {"", "/8", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "10.0.0.0/8/8", "::/129", " ::"})
    EXPECT_EQ(reread(text), "invalid") << text;
}

TEST(NetworkValue, AcceptsTheAddressesThatTheSystemAccepts) {
  const std::array<std::string, 16> parts{":",  ":",  "::", "1:",  "0:",      "ab:",    "FFFF", "12345",
                                          "1.", "0.", "7",  "256", "1.2.3.4", "1:2:3:", "01",   "-"};
  Random random(1);
  int valid = 0;
  for (int i = 0; i < 100'000; ++i) {
    std::string text;
    for (uint64_t left = random.below(7); left > 0; --left) text += parts.at(random.below(parts.size()));
    std::array<uint8_t, 16> bytes{};
    const int family = text.contains(':') ? AF_INET6 : AF_INET;
    const std::optional<Network> address = Network::parse_address(text);
    ASSERT_EQ(address.has_value(), inet_pton(family, text.c_str(), bytes.data()) == 1) << text;
    if (!address) continue;
    ++valid;
    ASSERT_EQ(address->bytes, bytes) << text;
    ASSERT_EQ(Network::parse(address->text()), address) << text;
  }
  EXPECT_GT(valid, 1'000);
}

TEST(NetworkValue, ContainsLongerPrefixesOfItsFamily) {
  const auto of = [](const char* text) { return Network::parse(text).value(); };
  EXPECT_EQ(of("10.1.255.3/17").masked(), of("10.1.128.0/17"));
  EXPECT_TRUE(of("10.1.128.0/17").contains(of("10.1.255.0/24")));
  EXPECT_FALSE(of("10.1.128.0/17").contains(of("10.1.127.0/24")));
  EXPECT_FALSE(of("10.0.0.0/16").contains(of("10.0.0.0/8")));
  EXPECT_TRUE(of("10.0.0.0/16").overlaps(of("10.0.0.0/8")));
  EXPECT_FALSE(of("0.0.0.0/0").overlaps(of("::/0")));
}

}  // namespace
}  // namespace patronus::network_test
