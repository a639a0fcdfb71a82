// What the simulator's model leaves out of second factors: wrong and late proofs, limits, and who needs one.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "io/protocols/auth/one_time_codes.h"
#include "io/protocols/auth/tokens/recovery_token.h"
#include "io/protocols/auth/webauthn.h"
#include "sim/workload/authenticator.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::factors_test {
namespace {

using sim::Authenticator;
using sim::model::Json;
using sim::model::object;
using sim::model::with;
using test::ApiAnswer;

constexpr const char* kLogin = "POST /api/v1/auth/login";
constexpr const char* kPasskeyLogin = "POST /api/v1/auth/passkeys/login";

ServiceOptions at_the_dashboard() {
  ServiceOptions options;
  options.settings.values.public_url = Authenticator().origin;
  return options;
}

class SecondFactors : public ::testing::Test {
 protected:
  [[nodiscard]] std::string code(int64_t steps = 0) const {
    return auth::totp_code(secret_,
                           static_cast<uint64_t>(api_.node.now().wall.unix_ms / auth::kTotpStepMs + steps));
  }
  // Returns the recovery codes.
  Json add_app() {
    const ApiAnswer offer = api_.ask("POST /api/v1/auth/totp/secret");
    secret_ = sim::totp_key(offer.text("secret"));
    const Json body = object({{"challenge", offer.text("challenge")}, {"code", code(-1)}});
    return api_.ask("POST /api/v1/auth/totp", body.serialize()).json().get("recovery_codes");
  }
  ApiAnswer add_passkey(const Authenticator& key) {
    const std::string challenge = api_.ask("POST /api/v1/auth/passkeys/options").text("challenge");
    return api_.ask("POST /api/v1/auth/passkeys", key.create(challenge).serialize());
  }
  Json use(const Authenticator& key) {
    return key.use(api_.ask("POST /api/v1/auth/passkeys/challenge").text("challenge"), "u");
  }
  static std::string credentials(std::initializer_list<sim::model::Field> factor = {}) {
    return with(object({{"email", "u@example.org"}, {"password", "correct horse battery"}}), factor)
        .serialize();
  }
  ApiAnswer log_in(const std::string& typed) { return api_.ask(kLogin, credentials({{"code", typed}})); }
  // The statuses of a request that is sent twice at once.
  std::pair<int, int> twice(const std::string& line, const std::string& body) {
    const ConnId first = api_.send(line, body);
    const ConnId second = api_.send(line, body);
    const int status = api_.answer(first).status;
    return {status, api_.answer(second).status};
  }
  void pass(Duration time) {
    api_.pass(time);
    api_.token = api_.token_of("u", "s", "admin");
  }

  test::ApiNode api_{at_the_dashboard()};
  std::string secret_;
  const Authenticator key_{"a2V5"};
};

TEST(OneTimeCodes, AreThoseOfTheRfcs) {
  const std::string secret = "12345678901234567890";
  EXPECT_EQ(auth::totp_code(secret, 1), "287082");
  EXPECT_EQ(auth::totp_code(secret, 1'234'567'890 / 30), "005924");
  EXPECT_EQ(auth::totp_step(secret, " 005\u00a0924\n", 1'234'567'890'000), 1'234'567'890U / 30);
  EXPECT_EQ(auth::base32("foobar"), "MZXW6YTBOI");
  EXPECT_EQ(auth::recovery_code_hash("u", "0bi1 \u2013 8"), auth::recovery_code_hash("u", "OBII-B"));
  EXPECT_FALSE(auth::relying_party("https://192.0.2.1:8443"));
  EXPECT_EQ(auth::relying_party("https://a.example:8443/b")->origin, "https://a.example:8443");
}

TEST_F(SecondFactors, ACodeWorksOnceAndOnlyAroundItsTime) {
  const Json recovery = add_app();
  const ApiAnswer challenge = api_.ask(kLogin, credentials());
  EXPECT_EQ(challenge.outcome(), "401 second_factor_required");
  EXPECT_EQ(challenge.json().get("errors").get(0).get("field").to_str(), "code");
  EXPECT_EQ(api_.ask(kLogin, credentials({{"password", "wrong"}, {"code", code()}})).outcome(),
            "401 login_failed");
  EXPECT_EQ(log_in(code(-1)).text("detail"), "this code has already been used; wait for the next one");
  EXPECT_EQ(log_in(code(2)).status, 401);
  EXPECT_EQ(twice(kLogin, credentials({{"code", code()}})), std::pair(200, 401));
  EXPECT_EQ(twice(kLogin, credentials({{"code", recovery.get(0)}})), std::pair(200, 401));
  EXPECT_EQ(api_.ask("GET /api/v1/auth/factors").text("recovery_codes"), "9");
  const std::string late = code(1);
  pass(std::chrono::seconds(95));
  EXPECT_TRUE(log_in(late).text("detail").starts_with("the code is incorrect or has expired"));
}

TEST_F(SecondFactors, GuessesOfCodesCountForAllAddressesTogether) {
  const Json recovery = add_app();
  for (int i = 0; i < 10; ++i) {
    api_.remote.ip = "192.0.2." + std::to_string(10 + i);
    EXPECT_EQ(log_in(code(5 + i)).status, 401);
  }
  EXPECT_EQ(api_.failures.size(), 10U);
  pass(std::chrono::minutes(2));
  EXPECT_EQ(log_in(code()).outcome(), "429 too_many_failures");
  EXPECT_EQ(log_in(recovery.get(0).to_str()).status, 200);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(log_in("AAAA-AAAA-AAAA-AAAA").status, 401);
  EXPECT_EQ(log_in(recovery.get(1).to_str()).status, 429);
}

TEST_F(SecondFactors, APasskeyOfAnotherOriginOrSiteIsRefused) {
  EXPECT_EQ(add_passkey(key_).status, 201);
  for (const Authenticator& wrong :
       {Authenticator{key_.id, "https://dashboard.sim.example.evil.example"},
        Authenticator{key_.id, "https://app.dashboard.sim.example"},
        Authenticator{key_.id, key_.origin + ":8443"}, Authenticator{key_.id, key_.origin, "sim.example"},
        Authenticator{key_.id, key_.origin, key_.site, 0x04}}) {
    api_.remote.ip += "1";
    EXPECT_EQ(add_passkey(wrong).outcome(), "422 invalid_passkey") << wrong.origin;
    EXPECT_EQ(api_.ask(kPasskeyLogin, use(wrong).serialize()).outcome(), "401 login_failed") << wrong.origin;
    EXPECT_EQ(api_.ask(kLogin, credentials({{"passkey", use(wrong)}})).outcome(), "401 login_failed")
        << wrong.origin;
  }
  const std::string for_adding = api_.ask("POST /api/v1/auth/passkeys/options").text("challenge");
  for (const Json& wrong :
       {use(Authenticator{"b3RoZXI"}), with(use(key_), {{"signature", use(key_).get("signature")}}),
        with(use(key_), {{"user", "dg"}}), key_.use(for_adding, "u")})
    EXPECT_EQ(api_.ask(kPasskeyLogin, wrong.serialize()).outcome(), "401 login_failed");
  EXPECT_EQ(api_.ask(kPasskeyLogin, use(key_).serialize()).status, 200);
}

TEST_F(SecondFactors, APasskeyAnswersAChallengeOnceAndInTime) {
  EXPECT_EQ(add_passkey(key_).status, 201);
  EXPECT_EQ(add_passkey(key_).outcome(), "409 passkey_exists");
  EXPECT_EQ(twice(kPasskeyLogin, use(key_).serialize()), std::pair(200, 401));
  const Authenticator without_pin{key_.id, key_.origin, key_.site, 0x01};
  EXPECT_EQ(api_.ask(kPasskeyLogin, use(without_pin).serialize()).status, 401);
  EXPECT_EQ(twice(kLogin, credentials({{"passkey", use(without_pin)}})), std::pair(200, 401));
  const Json late = use(key_);
  pass(std::chrono::minutes(11));
  EXPECT_EQ(api_.ask(kPasskeyLogin, late.serialize()).text("detail"), "this attempt has expired; try again");
  const Authenticator counting{key_.id, key_.origin, key_.site, 0x05, 7};
  EXPECT_EQ(api_.ask(kPasskeyLogin, use(counting).serialize()).status, 200);
  EXPECT_EQ((*api_.node).store().accounts().user("u")->login.answered.size(), 1U);
  EXPECT_EQ(api_.ask(kPasskeyLogin, use(counting).serialize()).status, 401);
}

TEST_F(SecondFactors, AfterAResetAPasskeyLogsInAloneOnlyOnceItWasUsedWithTheNewPassword) {
  const Authenticator intruders{"b3RoZXI"};
  for (const Authenticator& key : {key_, intruders}) EXPECT_EQ(add_passkey(key).status, 201);
  EXPECT_EQ(api_.ask("PUT /api/v1/users/u", R"({"password":"seven grey herons"})").status, 200);
  api_.token.clear();
  EXPECT_EQ(api_.ask(kPasskeyLogin, use(key_).serialize()).outcome(), "401 login_failed");
  EXPECT_EQ(api_.ask(kLogin, credentials({{"password", "seven grey herons"}})).outcome(),
            "401 second_factor_required");
  EXPECT_EQ(api_.ask(kLogin, credentials({{"password", "seven grey herons"}, {"passkey", use(key_)}})).status,
            200);
  EXPECT_EQ(api_.ask(kPasskeyLogin, use(key_).serialize()).status, 200);
  EXPECT_EQ(api_.ask(kPasskeyLogin, use(intruders).serialize()).outcome(), "401 login_failed");
}

TEST_F(SecondFactors, ChangesNeedAFreshLoginAndAreAudited) {
  add_app();
  pass(std::chrono::minutes(8));
  const ApiAnswer device = api_.ask("POST /api/v1/auth/devices");
  EXPECT_EQ(api_.ask("POST /api/v1/auth/devices/confirm", object({{"code", device.text("code")}}).serialize())
                .status,
            200);
  const ApiAnswer confirmed =
      api_.ask("POST /api/v1/auth/devices/login", object({{"secret", device.text("secret")}}).serialize());
  pass(std::chrono::minutes(3));
  for (const std::string& token : {std::string(api_.token), confirmed.text("access_token")}) {
    api_.token = token;
    for (const char* line :
         {"DELETE /api/v1/auth/totp", "POST /api/v1/auth/totp/secret", "POST /api/v1/auth/recovery-codes",
          "POST /api/v1/auth/passkeys/options", "POST /api/v1/auth/totp", "POST /api/v1/auth/passkeys",
          "DELETE /api/v1/auth/passkeys/a2V5", "POST /api/v1/auth/devices/confirm",
          "DELETE /api/v1/users/u/factors"})
      EXPECT_EQ(api_.ask(line).outcome(), "403 fresh_login_required") << line;
  }
  const Accounts& accounts = (*api_.node).store().accounts();
  EXPECT_EQ(accounts.session(confirmed.text("session_id"))->expires_lease_ms,
            accounts.session("s")->expires_lease_ms);
  api_.token = log_in(code()).text("access_token");
  EXPECT_EQ(api_.ask("DELETE /api/v1/auth/totp").status, 204);
  EXPECT_EQ(
      api_.ask("GET /api/v1/audit?action=factor.remove").json().get("items").get(0).get("detail").to_str(),
      "totp");
  EXPECT_EQ(api_.ask(kLogin, credentials()).status, 200);
}

TEST_F(SecondFactors, ARoleThatNeedsOneCanOnlyAddOne) {
  const std::string program =
      "Authorization: Bearer " +
      api_.ask("POST /api/v1/tokens", R"({"name":"t","role":"admin"})").text("token") + "\r\n";
  const auto require = [&](const char* roles) {
    return api_.ask("PATCH /api/v1/cluster/config", object({{"second_factor_roles", roles}}).serialize(),
                    program);
  };
  EXPECT_EQ(require("admins").status, 422);
  EXPECT_EQ(require("operator").status, 200);
  EXPECT_EQ(api_.ask("GET /api/v1/users").status, 200);
  EXPECT_EQ(api_.ask("PATCH /api/v1/cluster/config", R"({"second_factor_roles":"admin"})").status, 422);
  const ConnId watch = api_.send("GET /api/v1/state/a/watch");
  EXPECT_EQ(api_.answer(watch).status, 200);
  EXPECT_EQ(api_.ask("PUT /api/v1/state/a/early", "1", program).status, 201);
  EXPECT_NE(api_.output(watch).find("early"), std::string::npos);
  EXPECT_EQ(require("Operator, Admin").text("second_factor_roles"), "operator,admin");
  EXPECT_EQ(api_.ask("PUT /api/v1/state/a/unseen", "1", program).status, 201);
  EXPECT_EQ(api_.output(watch).find("unseen"), std::string::npos);
  for (const char* line :
       {"GET /api/v1/users", "GET /api/v1/state/a/b", "GET /api/v1/auth/check", "POST /api/v1/ws/ticket",
        "POST /api/v1/auth/devices/confirm", "GET /api/v1/cluster/nodes"})
    EXPECT_EQ(api_.ask(line).outcome(), "403 second_factor_missing") << line;
  EXPECT_EQ(api_.ask("POST /v3/kv/range", R"({"key":"YQ=="})").status, 403);
  EXPECT_FALSE(api_.ask("GET /api/v1/cluster/status").json().contains("nodes"));
  EXPECT_EQ(api_.ask("GET /api/v1/users", "", program).status, 200);
  const ApiAnswer other = api_.ask(kLogin, credentials());
  EXPECT_EQ(other.json().get("user").get("lacks_factor").to_str(), "true");
  add_app();
  EXPECT_EQ(api_.ask("GET /api/v1/users").status, 200);
  EXPECT_EQ(api_.ask("GET /api/v1/users", "", "Authorization: Bearer " + other.text("access_token") + "\r\n")
                .status,
            401);
}

TEST_F(SecondFactors, TheClusterSecretRecoversTheLastAdministrator) {
  add_app();
  const std::string body =
      object({{"email", "u@example.org"},
              {"password", "seven grey herons"},
              {"mod_revision", (*api_.node).store().accounts().user("u")->mod_revision.value}})
          .serialize();
  const std::string token = auth::user_recovery_token(test::LoneNode::kCluster.hex(), body, api_.crypto);
  EXPECT_EQ(api_.ask("POST /api/v1/auth/recover", body, "Authorization: Recovery " + token + "\r\n").status,
            200);
  EXPECT_EQ(api_.ask(kLogin, credentials({{"password", "seven grey herons"}})).status, 200);
}

TEST_F(SecondFactors, AnAppOutlivesTheClusterSecret) {
  add_app();
  const Store& store = (*api_.node).store();
  api_.crypto.replace(sim::sim_secrets({"secret", "next"}, 2), store);
  const SecretRecord record = api_.crypto.switched_to(api_.crypto.fingerprints().back(), {}).value();
  EXPECT_TRUE(api_.node.write(
      BatchOp{"_config", {}, {{StepKind::kPut, "secret", Blob(serialized(record)), ""}}, {}}));
  api_.crypto.follow(store);
  api_.write(api_.services().accounts.logins.next_key());
  api_.crypto.replace(sim::sim_secrets({"next"}, 3), store);
  EXPECT_EQ(log_in(code()).status, 200);
}

TEST_F(SecondFactors, ADeviceCodeExpiresAndCantBeGuessed) {
  const ApiAnswer device = api_.ask("POST /api/v1/auth/devices", "", "User-Agent: patronusctl\r\n");
  const auto find = [&](const std::string& typed) {
    return api_.ask("POST /api/v1/auth/devices/find", object({{"code", typed}}).serialize());
  };
  const std::string secret = object({{"secret", device.text("secret")}}).serialize();
  EXPECT_EQ(find(" " + ascii_lower(device.text("code"))).text("user_agent"), "patronusctl");
  EXPECT_EQ(api_.ask("POST /api/v1/auth/devices/login", secret).status, 204);
  pass(std::chrono::minutes(11));
  EXPECT_EQ(api_.ask("POST /api/v1/auth/devices/login", secret).text("detail"), "the code has expired");
  api_.token = api_.ask(kLogin, credentials()).text("access_token");
  for (int i = 0; i < 10; ++i) EXPECT_EQ(find(device.text("code")).status, 404);
  EXPECT_EQ(find(device.text("code")).status, 429);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(api_.ask("POST /api/v1/auth/devices").status, 201);
  EXPECT_EQ(api_.ask("POST /api/v1/auth/devices").status, 429);
}

}  // namespace
}  // namespace patronus::api::factors_test
