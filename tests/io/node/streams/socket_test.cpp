#include "io/node/streams/socket.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "io/base/limits.h"
#include "io/node/limits.h"
#include "io/protocols/websocket/limits.h"
#include "sim/world/sim_crypto.h"
#include "tests/core/node/lone_node.h"
#include "tests/io/node/gateway/idle_core.h"

namespace patronus::socket_test {
namespace {

class Silent final : public MessageSource {
  State send(websocket::Connection&, size_t) override { return State::kSentAll; }
};

// The client doesn't answer the close either.
TEST(SocketStream, EndsAfterItWasClosedForTooManyPings) {
  test::LoneNode node;
  Now now = node.now();
  sim::SimCrypto crypto{"secret", 1};
  test::IdleCore core;
  Gateway gateway({}, *node, crypto, core);
  SocketStream socket(Permit(gateway, {}), std::make_unique<Silent>(), now);
  constexpr std::string_view kPing("\x89\x82\0\0\0\0hi", 8);
  std::string pings;
  for (size_t i = 0; i <= 2 * websocket::kPongsWaitingMax; ++i) pings += kPing;
  socket.received(pings, now);
  std::string out;
  EXPECT_EQ(socket.turn({now, limits::kStreamUnwrittenMax, false}, out), Stream::Next::kWait);
  EXPECT_EQ(socket.deadline(), now.mono + limits::kSocketClosePatience);
  now.mono = socket.deadline();
  EXPECT_EQ(socket.turn({now, limits::kStreamUnwrittenMax, false}, out), Stream::Next::kEnd);
}

}  // namespace
}  // namespace patronus::socket_test
