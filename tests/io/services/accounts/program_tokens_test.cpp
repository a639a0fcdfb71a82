// Tokens for programs: what is shown of them, when they end, and which ones can't be created.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/api_token.h"
#include "io/base/time_text.h"
#include "io/contract/limits.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::program_tokens_test {
namespace {

using namespace std::chrono_literals;
using test::ApiAnswer;

const std::string kViewer = R"("name":"x","role":"viewer")";

class ProgramTokens : public ::testing::Test {
 protected:
  ApiAnswer create(const std::string& fields, const std::string& headers = {}) {
    return api_.ask("POST /api/v1/tokens", "{" + fields + "}", headers);
  }
  static std::string with(const ApiAnswer& made) {
    return "Authorization: Bearer " + made.text("token") + "\r\n";
  }
  ApiAnswer who_has(const ApiAnswer& made) { return api_.ask("GET /api/v1/auth/me", "", with(made)); }
  int64_t wall_ms() { return (*api_.node).cluster_stamp(api_.node.now()).wall_ms; }

  test::ApiNode api_;
};

TEST_F(ProgramTokens, AreShownAsTheyWereCreatedUntilTheyAreRevoked) {
  const std::string fields =
      R"("name":"Bot \"1\" für 日本","role":"operator","namespaces":["b","a"],"redis_namespace":"c","etcd_namespace":"d")";
  const ApiAnswer made = create(fields + R"(,"expires_at":null)");
  ASSERT_EQ(made.status, 201) << made.body;
  const picojson::value listed = who_has(made).json().get("token");
  const std::string expected = "{" + fields +
                               R"(,"certificates":0,"hosts":null,"expires_at":null,"created_by":"u","id":")" +
                               made.text("id") + R"(","created_at":")" + rfc3339(wall_ms()) + "\"}";
  EXPECT_EQ(listed, (ApiAnswer{0, "", expected}.json()));
  picojson::object without_secret = made.json().get<picojson::object>();
  without_secret.erase("token");
  EXPECT_EQ(picojson::value(without_secret), listed);
  without_secret["last_used_at"] = picojson::value(rfc3339(wall_ms()));
  EXPECT_EQ(api_.ask("GET /api/v1/tokens").json().get("items"),
            picojson::value(picojson::array{picojson::value(without_secret)}));

  const std::string revoke = "DELETE /api/v1/tokens/" + made.text("id");
  EXPECT_EQ(api_.ask(revoke).status, 204);
  EXPECT_EQ(api_.ask("GET /api/v1/tokens").body, R"({"items":[]})");
  EXPECT_EQ(who_has(made).status, 401);
  EXPECT_EQ(api_.ask(revoke).text("code"), "not_found");
}

TEST_F(ProgramTokens, ExpireAtTheirTimeInAnyZoneAndEndTheirWatches) {
  for (const auto& [zone, minutes] :
       {std::pair("Z", 0), std::pair("+05:30", 330), std::pair("000-08:00", -480)}) {
    const int64_t end_ms = wall_ms() + 400;
    std::string end = rfc3339(end_ms + int64_t{minutes} * 60'000);
    end.replace(end.size() - 1, 1, zone);
    const ApiAnswer made = create(R"("name":"x","role":"operator","expires_at":")" + end + "\"");
    EXPECT_EQ(made.text("expires_at"), rfc3339(end_ms)) << made.body;
    const ConnId watch = api_.send("GET /api/v1/state/app/watch", "", with(made));
    EXPECT_EQ(api_.answer(watch).status, 200);
    api_.node.pass(399ms);
    EXPECT_EQ(who_has(made).status, 200);
    api_.node.pass(1ms);
    EXPECT_EQ(who_has(made).status, 401);
    {
      const test::MutantGuard guard("kTokenByLease");
      EXPECT_EQ(who_has(made).status, 200);
    }
    std::string sent;
    for (Duration passed{}; passed <= limits::kWatchProgressInterval; passed += 400ms) {
      api_.node.pass(400ms);
      sent += api_.output(watch);
    }
    EXPECT_TRUE(sent.ends_with("0\r\n\r\n")) << "the last chunk is missing: " << sent;
  }
}

TEST_F(ProgramTokens, HaveValidFields) {
  for (const std::string& wrong :
       std::vector<std::string>{R"("role":"viewer")", R"("name":"x")", R"("name":5,"role":"viewer")",
                                kViewer + R"(,"scope":"x")", kViewer + R"(,"namespaces":"x")"})
    EXPECT_EQ(create(wrong).text("code"), "bad_fields") << wrong;
  std::string names = "\"" + std::string(limits::kNamespaceBytesMax, 'n') + "\"";
  for (size_t i = 1; i < limits::kApiTokenNamespacesMax; ++i) names += R"(,"a")";
  const std::string longest = R"("role":"viewer","name":")" + std::string(limits::kApiTokenNameBytesMax, 'n');
  for (const std::string& wrong : std::vector<std::string>{
           R"("name":"","role":"viewer")", longest + "n\"", R"("name":"x","role":"boss")",
           kViewer + R"(,"namespaces":["_tokens"])", kViewer + R"(,"namespaces":[])",
           kViewer + R"(,"namespaces":[""])", kViewer + R"(,"namespaces":["a",)" + names + "]",
           kViewer + R"(,"expires_at":"tomorrow")",
           kViewer + R"(,"expires_at":")" + rfc3339(wall_ms()) + "\""})
    EXPECT_EQ(create(wrong).text("code"), "invalid_fields") << wrong;
  EXPECT_EQ(create(kViewer, "Idempotency-Key: x\r\n").text("code"), "bad_header");
  const ApiAnswer largest = create(longest + R"(","namespaces":[)" + names + "]");
  EXPECT_EQ(who_has(largest).json().get("token").get("namespaces").serialize(), "[" + names + "]");
}

TEST_F(ProgramTokens, AreLimitedInNumber) {
  BatchOp op{std::string(kApiTokenNamespace), {}, {}, {}};
  for (size_t i = 1; i < limits::kApiTokensMax; ++i) {
    op.then.push_back({StepKind::kPut, std::to_string(i), Blob(encode(ApiToken{})), ""});
    if (op.then.size() < 100 && i + 1 < limits::kApiTokensMax) continue;
    ASSERT_EQ(api_.node.write(op).value().outcome, Outcome::kOk);
    op.then.clear();
  }
  EXPECT_EQ(create(kViewer).status, 201);
  EXPECT_EQ(create(kViewer).text("code"), "too_many_tokens");
  EXPECT_EQ(api_.ask("DELETE /api/v1/tokens/1").status, 204);
  EXPECT_EQ(create(kViewer).status, 201);
}

}  // namespace
}  // namespace patronus::api::program_tokens_test
