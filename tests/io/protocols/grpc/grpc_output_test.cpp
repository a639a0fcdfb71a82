#include <gtest/gtest.h>

#include <cstddef>
#include <string>

#include "io/protocols/grpc/client.h"
#include "io/protocols/grpc/connection.h"

namespace patronus::grpc::grpc_output_test {
namespace {

TEST(GrpcOutput, TakesNoRoomForResponsesThatFlowControlHoldsBack) {
  constexpr size_t kResponseBytes = 200'000;
  Client client("node", false, 0);
  Connection connection;
  const CallId call = client.begin("/etcdserverpb.KV/Range", {});
  client.send(call, "", true);
  connection.feed(Instant{}, client.take_output());
  connection.send(call, std::string(kResponseBytes, 'v'));

  const std::string output = connection.take_output(2 * kResponseBytes);
  EXPECT_EQ(connection.unsent(call), kResponseBytes);
  EXPECT_FALSE(output.empty());
  EXPECT_LT(output.capacity(), 1'000U);
}

}  // namespace
}  // namespace patronus::grpc::grpc_output_test
