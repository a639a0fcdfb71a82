// Requests and responses that nodes pass on to each other.
#include "io/node/operations/relay.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <utility>

#include "io/node/operations/operations.h"
#include "io/protocols/http/target.h"
#include "io/services/endpoints.h"

namespace patronus::relay_test {
namespace {

using api::RelayedRequest;
using api::RelayedResponse;

http::Request request(std::string method, std::string target) {
  http::Request one;
  one.method = http::method_of(method);
  one.method_name = std::move(method);
  one.target = std::move(target);
  EXPECT_FALSE(http::parse_target(one));
  return one;
}

TEST(Relay, ARequestKeepsItsCaller) {
  RelayedRequest sent{7, "trace-1", request("PUT", "/api/v1/snapshots/a%20b?offset=5&node=b"),
                      Caller{"u", "session", UserRole::kOperator}};
  sent.request.headers = {{"authorization", "Bearer secret"}, {"content-type", "text/plain"}};
  sent.request.body = std::string("\0x", 2);
  const std::string bytes = api::encode_relayed(sent);
  EXPECT_EQ(bytes.find("secret"), std::string::npos);
  const auto message = api::decode_relayed(bytes);
  ASSERT_TRUE(message);
  const auto& got = std::get<RelayedRequest>(*message);
  EXPECT_EQ(got.ticket, 7U);
  EXPECT_EQ(got.request.method, http::Method::kPut);
  EXPECT_EQ(got.request.segments.back(), "a b");
  EXPECT_EQ(*got.request.param("offset"), "5");
  EXPECT_EQ(*got.request.header("content-type"), "text/plain");
  EXPECT_EQ(*got.request.header("x-request-id"), "trace-1");
  EXPECT_EQ(got.request.body, sent.request.body);
  ASSERT_TRUE(got.caller);
  EXPECT_EQ(got.caller->user, "u");
  EXPECT_EQ(got.caller->session, "session");
  EXPECT_EQ(got.caller->role, UserRole::kOperator);
}

TEST(Relay, AnybodyMayAskForHealth) {
  const auto message =
      api::decode_relayed(api::encode_relayed(RelayedRequest{1, "", request("GET", "/health/ready"), {}}));
  ASSERT_TRUE(message);
  EXPECT_FALSE(std::get<RelayedRequest>(*message).caller);
}

RC_GTEST_PROP(Relay, AResponseIsUnchanged, (const std::string& body, const std::string& value)) {
  RelayedResponse sent{3, {}};
  sent.response.status = 404;
  sent.response.headers = {{"Content-Type", "text/plain"}, {"X-Any", value}};
  sent.response.body = body;
  const auto message = api::decode_relayed(api::encode_relayed(sent));
  RC_ASSERT(message.has_value());
  const auto& got = std::get<RelayedResponse>(*message);
  RC_ASSERT(got.ticket == 3U && got.response.status == 404 && got.response.body == body);
  RC_ASSERT(got.response.headers.size() == 2U && got.response.headers[1].value == value);
}

RC_GTEST_PROP(Relay, AnyBytesAreReadOrRefused, (const std::string& bytes)) {
  (void)api::decode_relayed(bytes);
  (void)api::decode_relayed("\1" + bytes);
  (void)api::decode_relayed("\2" + bytes);
}

TEST(Relay, TruncatedMessagesAreRefused) {
  const std::string bytes =
      api::encode_relayed(RelayedRequest{7, "t", request("GET", "/metrics"), Caller{"u", ""}});
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(api::decode_relayed(bytes.substr(0, size))) << size;
  EXPECT_FALSE(api::decode_relayed(bytes + "x"));
}

TEST(Relay, OnlyRoutesAboutOneNodeTakeItsName) {
  http::Request drain = request("POST", "/api/v1/admin/drain?node=b&node=c&other=1");
  EXPECT_EQ(api::take_node(*api::find(api::endpoints(), drain).operation, drain), "b");
  EXPECT_EQ(drain.query.size(), 1U);
  EXPECT_FALSE(api::take_node(*api::find(api::endpoints(), drain).operation, drain));
  http::Request sites = request("GET", "/api/v1/sites?node=b");
  EXPECT_FALSE(api::take_node(*api::find(api::endpoints(), sites).operation, sites));
  EXPECT_EQ(sites.query.size(), 1U) << "an unknown parameter is refused";
}

}  // namespace
}  // namespace patronus::relay_test
