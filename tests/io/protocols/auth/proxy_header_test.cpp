#include "io/protocols/auth/proxy_header.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdint>
#include <string>

namespace patronus::auth::proxy_header_test {
namespace {

using namespace std::string_literals;
using Status = ProxyHeader::Status;

std::string big_endian(size_t number) {
  return {static_cast<char>(number / 256), static_cast<char>(number % 256)};
}

std::string header(char command, char family, const std::string& rest) {
  return "\r\n\r\n\0\r\nQUIT\n"s + command + family + big_endian(rest.size()) + rest;
}

TEST(ProxyHeader, NamesTheClientAsHaproxySendsIt) {
  const std::string bytes =
      "\r\n\r\n\0\r\nQUIT\n\x21\x11\x00\x0c\xc0\x00\x02\x07\x7f\x00\x00\x01\xde\x96\xa4\xc5PING\r\n"s;
  EXPECT_EQ(read_proxy_header(bytes), (ProxyHeader{Status::kComplete, 28, parse_ip("192.0.2.7"), 56'982}));
}

TEST(ProxyHeader, LeavesTheBytesOfClientsAlone) {
  for (const char* bytes :
       {"*", "PING", "\r\nPING", "\r\n\r\n*", "PRI * HTTP/2.0", "\x16\x03", "PROXY TCP4 "})
    EXPECT_EQ(read_proxy_header(bytes).status, Status::kAbsent) << bytes;
}

TEST(ProxyHeader, NamesNobodyForHealthChecksAndUnixSockets) {
  EXPECT_EQ(read_proxy_header(header(0x20, 0x11, std::string(12, 1))), (ProxyHeader{Status::kComplete, 28}));
  EXPECT_EQ(read_proxy_header(header(0x21, 0x31, std::string(216, 1))),
            (ProxyHeader{Status::kComplete, 232}));
}

TEST(ProxyHeader, RefusesOtherVersionsAndWrongLengths) {
  for (const std::string& bytes :
       {header(0x31, 0x11, std::string(12, 1)), header(0x22, 0x11, std::string(12, 1)),
        header(0x21, 0x11, std::string(11, 1)), header(0x21, 0x21, std::string(35, 1)),
        header(0x21, 0x11, std::string(kProxyHeaderBytesMax, 1)).substr(0, 16)})
    EXPECT_EQ(read_proxy_header(bytes).status, Status::kInvalid);
}

RC_GTEST_PROP(ProxyHeader, ReadsAnyAddressOnceAllOfTheHeaderHasArrived,
              (bool is_v4, uint16_t port, const std::string& extensions, const std::string& clients_bytes)) {
  const auto address = *rc::gen::container<std::string>(is_v4 ? 4 : 16, rc::gen::arbitrary<char>());
  const Network client = Network::from_bytes(address)->unmapped();
  RC_ASSERT(address.ends_with(client.address_bytes()));
  const std::string bytes =
      header(0x21, is_v4 ? 0x11 : 0x21,
             address + std::string(address.size(), 9) + big_endian(port) + "ab" + extensions);
  RC_PRE(bytes.size() <= kProxyHeaderBytesMax);
  for (size_t size = 0; size < bytes.size(); ++size)
    RC_ASSERT(read_proxy_header(bytes.substr(0, size)) == ProxyHeader{});
  RC_ASSERT(read_proxy_header(bytes + clients_bytes) ==
            (ProxyHeader{Status::kComplete, bytes.size(), client, port}));
}

RC_GTEST_PROP(ProxyHeader, MoreBytesNeverChangeADecisionAboutADamagedHeader, (const std::string& rest)) {
  std::string bytes =
      header(0x21, *rc::gen::element<char>(0x11, 0x21), rest) + std::string(kProxyHeaderBytesMax, 'x');
  bytes[*rc::gen::resize(100, rc::gen::inRange<size_t>(0, 17))] = *rc::gen::arbitrary<char>();
  const ProxyHeader decided = read_proxy_header(bytes.substr(0, kProxyHeaderBytesMax));
  RC_ASSERT(decided.status != Status::kIncomplete);
  for (size_t size = 0; size <= bytes.size(); ++size) {
    const ProxyHeader read = read_proxy_header(bytes.substr(0, size));
    RC_ASSERT(read.bytes <= size);
    RC_ASSERT(read.status == Status::kIncomplete || read == decided);
  }
}

}  // namespace
}  // namespace patronus::auth::proxy_header_test
