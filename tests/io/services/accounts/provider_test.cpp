// Single sign-on, against a provider that can be wrong in each way. tests/e2e/accounts/test_company_login.py
// has a real one.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "io/protocols/auth/limits.h"
#include "io/protocols/oidc/admission.h"
#include "io/services/accounts/provider.h"
#include "io/services/accounts/provider_secret.h"
#include "tests/io/services/accounts/fake_provider.h"

namespace patronus::api::provider_test {
namespace {

using sim::model::with;
using test::ApiAnswer;
using test::FakeProvider;
using test::Json;
using test::parsed_json;
using test::ProviderKey;

constexpr const char* kFinish = "POST /api/v1/auth/sso/login";

ServiceOptions with_public_url() {
  ServiceOptions options;
  options.settings.values.public_url = "https://dashboard.example.org";
  return options;
}

class Sso : public ::testing::Test {
 protected:
  Sso() { EXPECT_EQ(set(FakeProvider::kSettings).status, 200); }

  ApiAnswer set(const std::string& body) { return api_.ask("PATCH /api/v1/auth/sso", body); }
  void tell(const std::string& claims) {
    const Json changes = parsed_json(claims);
    for (const auto& [name, value] : changes.get<picojson::object>())
      idp_.person = with(idp_.person, {{name, value}});
  }
  // The user's role, or why the login is refused.
  std::string role() {
    const ApiAnswer answer = idp_.log_in();
    return answer.status == 200 ? answer.json().get("user").get("role").to_str() : answer.text("detail");
  }
  ApiAnswer log_out(const std::string& form) {
    return api_.ask("POST /api/v1/auth/sso/logout", form,
                    "Content-Type: application/x-www-form-urlencoded\r\n");
  }
  std::string failed_checks() {
    const Json result = api_.ask("POST /api/v1/auth/sso/test").json();
    std::string failed;
    for (const Json& check : sim::model::list_of(result, "checks"))
      failed += check.get("result").to_str() == "failed" ? check.get("detail").to_str() : "";
    return failed;
  }
  [[nodiscard]] const Accounts& accounts() const { return (*api_.node).store().accounts(); }
  [[nodiscard]] std::string ann() const {
    return accounts().user_of_provider(FakeProvider::kIssuer, "1")->id;
  }

  test::ApiNode api_{with_public_url()};
  FakeProvider idp_{api_};
};

TEST_F(Sso, AWrongTokenOpensNoSessionAndCreatesNoAccount) {
  const Json right = idp_.person;
  for (const auto& [claims, reason] :
       {std::pair(R"({"iss":"https://idp.example.org/"})", "has the unexpected issuer"),
        {R"({"iss":"accounts.google.com"})", "has the unexpected issuer"},
        {R"({"aud":"other"})", "has an audience that does not match"},
        {R"({"aud":["patronus","other"]})", "has an audience that does not match"},
        {R"({"azp":"other"})", "has an audience that does not match"},
        {R"({"nonce":"other"})", "has a nonce that does not match this login"},
        {R"({"nonce":null})", "has a nonce that does not match this login"},
        {R"({"exp":1699999000})", "has expired"},
        {R"({"exp":null})", "is missing the iat or exp claim"},
        {R"({"nbf":1800000000})", "is not valid yet"},
        {R"({"sub":""})", "is missing the sub claim"}}) {
    idp_.person = right;
    tell(claims);
    EXPECT_TRUE(role().starts_with(std::string("the provider's ID token ") + reason)) << claims << role();
  }
  idp_.person = right;
  for (const std::string algorithm : {"none", "HS256", "RS256"}) {
    idp_.algorithm = algorithm;
    EXPECT_NE(role().find(algorithm == "RS256" ? "not signed with any" : "uses the unsupported algorithm"),
              std::string::npos)
        << role();
  }
  idp_.algorithm = "";
  idp_.signer = ProviderKey("first", false);
  EXPECT_EQ(role(), "the provider's ID token is not signed with any of the provider's published keys");
  EXPECT_EQ(accounts().user_count(), 1U);
  EXPECT_EQ(accounts().session_count(), 1U);
}

TEST_F(Sso, ANewKeyWorksAtOnceAndAWithdrawnOneEnds) {
  EXPECT_EQ(role(), "viewer");
  const ProviderKey former = std::exchange(idp_.signer, ProviderKey("second", true));
  idp_.published = {ProviderKey("weak", true, 1'024), idp_.signer};
  EXPECT_EQ(role(), "viewer");
  for (const ProviderKey& key : {former, idp_.published.front()}) {
    idp_.signer = key;
    EXPECT_EQ(idp_.log_in().outcome(), "401 login_failed");
  }
}

TEST_F(Sso, AnAnswerWorksOnceInTheBrowserThatBeganAndNotTooLate) {
  const FakeProvider::Return other = idp_.visit();
  const FakeProvider::Return back = idp_.visit();
  EXPECT_EQ(api_.ask(kFinish, back.body).outcome(), "401 login_failed");
  EXPECT_EQ(api_.ask(kFinish, back.body, other.cookie).outcome(), "401 login_failed");
  EXPECT_EQ(api_.ask(kFinish, back.body, back.cookie + "Sec-Fetch-Site: same-site\r\n").outcome(),
            "403 cross_origin");
  // The code is that of another attempt, so the verifier doesn't fit.
  EXPECT_EQ(api_.ask(kFinish, other.body, other.cookie).outcome(), "401 login_failed");
  const std::string mixed_up =
      with(parsed_json(back.body), {{"iss", "https://other.example.org"}}).serialize();
  EXPECT_EQ(api_.ask(kFinish, mixed_up, back.cookie).outcome(), "401 login_failed");
  const ConnId first = api_.send(kFinish, back.body, back.cookie);
  const ConnId second = api_.send(kFinish, back.body, back.cookie);
  EXPECT_EQ(api_.answer(first).status, 200);
  EXPECT_EQ(api_.answer(second).text("detail"), "this login has expired or was already completed");
  EXPECT_EQ(accounts().user_count(), 2U);
  api_.write(EndSessionsOp{ann(), "", ""});
  EXPECT_EQ(api_.ask(kFinish, back.body, back.cookie).outcome(), "401 login_failed");

  const FakeProvider::Return late = idp_.visit();
  api_.pass(std::chrono::minutes(31));
  EXPECT_EQ(api_.ask(kFinish, late.body, late.cookie).text("detail"),
            "this login has expired or was started in another browser");
}

TEST_F(Sso, AnAccountIsKnownByItsSubjectAndCantTakeAnAddress) {
  const std::string taken = "another user already has the email address ";
  tell(R"({"email":"U@example.org","groups":["it"]})");
  EXPECT_TRUE(role().starts_with(taken + "u@example.org"));
  EXPECT_EQ(accounts().user_count(), 1U);
  tell(R"({"email":"ann@example.org"})");
  EXPECT_EQ(role(), "admin");
  tell(R"({"email":"married@example.org"})");
  EXPECT_EQ(role(), "admin");
  EXPECT_EQ(accounts().user(ann())->email, "married@example.org");
  tell(R"({"sub":"2"})");
  EXPECT_TRUE(role().starts_with(taken));
  tell(R"({"email":"ceo@example.org","email_verified":"false"})");
  EXPECT_EQ(role(), "the provider has not verified the email address ceo@example.org");
  EXPECT_EQ(accounts().user_count(), 2U);
}

TEST_F(Sso, GroupsGiveTheRoleAtEachLogin) {
  tell(R"({"groups":["guests"]})");
  EXPECT_EQ(role(),
            "ann@example.org is not allowed to access this site; none of the groups 'guests' grants a role");
  EXPECT_EQ(accounts().user_count(), 1U);
  tell(R"({"groups":["staff","it"]})");
  EXPECT_EQ(role(), "admin");
  tell(R"({"groups":"staff"})");
  EXPECT_EQ(role(), "viewer");
  tell(R"({"groups":[]})");
  EXPECT_EQ(idp_.log_in().outcome(), "403 not_admitted");
  EXPECT_TRUE(accounts().sessions_of(ann()).empty());

  EXPECT_EQ(set(R"({"domains":["@Example.org"]})").status, 200);
  EXPECT_EQ(role(), "member");
  EXPECT_EQ(api_.ask("PUT /api/v1/users/" + ann(), R"({"role":"operator"})").status, 200);
  EXPECT_EQ(role(), "operator");
  tell(R"({"email_verified":null})");
  EXPECT_EQ(idp_.log_in().outcome(), "403 not_admitted");
  EXPECT_EQ(set(R"({"admit_all":true})").status, 200);
  EXPECT_EQ(role(), "operator");
  EXPECT_EQ(api_.ask("PUT /api/v1/users/" + ann(), R"({"disabled":true})").status, 200);
  EXPECT_EQ(role(), "the user is disabled");
}

TEST_F(Sso, CopiedGroupsFollowTheProvider) {
  EXPECT_EQ(set(R"({"copied_groups":["/shop team"]})").status, 422);
  EXPECT_EQ(set(R"({"copied_groups":["/shop team=shop","staff"]})").status, 200);
  EXPECT_EQ(api_.ask("POST /api/v1/groups", R"({"name":"shop","users":["u"]})").status, 201);
  tell(R"({"groups":["staff","/shop team","other"]})");
  EXPECT_EQ(idp_.log_in().json().get("user").get("groups").serialize(), R"(["shop","staff"])");
  tell(R"({"groups":["staff","shop"]})");
  EXPECT_EQ(idp_.log_in().json().get("user").get("groups").serialize(), R"(["staff"])");
  EXPECT_EQ(api_.ask("GET /api/v1/groups/shop").json().get("users").serialize(), R"(["u"])");
}

TEST_F(Sso, WhatTheTokenLacksComesFromUserinfoOfTheSameSubject) {
  tell(R"({"groups":null,"email":null})");
  idp_.userinfo = parsed_json(R"({"sub":"2","email":"ann@example.org","groups":["it"]})");
  EXPECT_EQ(role(), "the provider's userinfo response is not valid JSON for this user");
  idp_.userinfo = with(idp_.userinfo, {{"sub", "1"}});
  EXPECT_EQ(role(), "admin");
}

TEST_F(Sso, EntraIsUnderstood) {
  tell(R"({"email":null,"email_verified":null,"preferred_username":"ann@corp.example"})");
  EXPECT_EQ(role(), "viewer");
  EXPECT_EQ(set(R"({"admit_all":true})").status, 200);
  tell(R"({"groups":null,"_claim_names":{"groups":"src1"},"roles":["it"]})");
  EXPECT_TRUE(role().starts_with("the account belongs to too many groups")) << role();
  EXPECT_EQ(set(R"({"groups_claim":"roles"})").status, 200);
  EXPECT_EQ(role(), "admin");
  idp_.metadata = with(idp_.metadata, {{"issuer", "https://login.microsoftonline.com/{tenantid}/v2.0"}});
  EXPECT_TRUE(failed_checks().starts_with("this is Entra's multi-tenant issuer"));
}

TEST_F(Sso, AtGoogleOnlyHdProvesADomain) {
  oidc::Settings settings;
  settings.domains = {"example.org"};
  const oidc::Provider google{std::string(oidc::kGoogle), "", "", "", "", {}};
  EXPECT_TRUE(!oidc::admit(settings, google, idp_.person).ok());
  EXPECT_TRUE(oidc::admit(settings, google, with(idp_.person, {{"hd", "example.org"}})).ok());
}

TEST_F(Sso, ALogoutEndsTheSessionsThatItNames) {
  const auto session_in = [&](const std::string& sid) {
    tell(R"({"sid":")" + sid + "\"}");
    return idp_.log_in();
  };
  const ApiAnswer laptop = session_in("laptop");
  const ApiAnswer device = api_.ask("POST /api/v1/auth/devices");
  api_.ask("POST /api/v1/auth/devices/confirm", R"({"code":")" + device.text("code") + "\"}",
           "Authorization: Bearer " + laptop.text("access_token") + "\r\n");
  EXPECT_EQ(
      api_.ask("POST /api/v1/auth/devices/login", R"({"secret":")" + device.text("secret") + "\"}").status,
      200);
  const std::string phone = session_in("phone").text("session_id");
  session_in("tablet");

  const std::string id_token = "logout_token=" + idp_.signer.sign(idp_.claims_with(idp_.person));
  for (const std::string& wrong :
       {std::string("a=1"), id_token, idp_.logout_form(R"({"sub":"1","aud":"other"})"),
        idp_.logout_form("{}"), idp_.logout_form(R"({"sub":"1","nonce":"n"})"),
        idp_.logout_form(R"({"sub":"1"})") + "A",
        idp_.logout_form(R"({"sub":"1","exp":null,"iat":1699990000})")})
    EXPECT_EQ(log_out(wrong).outcome(), "400 invalid_logout") << wrong;
  EXPECT_EQ(accounts().sessions_of(ann()).size(), 4U);
  EXPECT_EQ(log_out(idp_.logout_form(R"({"sub":"1","sid":"laptop"})")).status, 200);
  EXPECT_EQ(log_out(idp_.logout_form(R"({"sid":"tablet"})")).status, 200);
  ASSERT_EQ(accounts().sessions_of(ann()).size(), 1U);
  EXPECT_TRUE(accounts().session(phone));
  EXPECT_EQ(log_out(idp_.logout_form(R"({"sub":"1","exp":null})")).status, 200);
  EXPECT_EQ(accounts().session_count(), 1U);
}

TEST_F(Sso, ARepeatedLogoutTokenEndsNoLaterSession) {
  idp_.log_in();
  const std::string form = idp_.logout_form(R"({"sub":"1"})");
  EXPECT_EQ(log_out(form).status, 200);
  const std::string later = idp_.log_in().text("session_id");
  EXPECT_EQ(log_out(form).status, 200);
  EXPECT_TRUE(accounts().session(later));
}

TEST_F(Sso, InventedCodesAreLimitedWhateverTheProviderAnswers) {
  api_.web = [provider = api_.web](const WebRequest& request) {
    return request.url.ends_with("/token") ? WebAnswer{0, 400, R"({"error":"unauthorized_client"})"}
                                           : provider(request);
  };
  for (uint32_t tries = 0; tries < limits::kLoginFailuresPerAddress; ++tries)
    ASSERT_NE(idp_.log_in().status, 429);
  EXPECT_EQ(idp_.log_in().status, 429);
}

TEST_F(Sso, UnusualClaimsAreUnderstood) {
  tell(R"({"email_verified":"True"})");
  EXPECT_EQ(role(), "viewer");
  EXPECT_EQ(oidc::text_claim(oidc::object_in(R"({"sub":"1","number":18446744073709551616})"), "sub"), "1");
}

TEST_F(Sso, AUsernameFollowsOnlyTheFirstVerifiedAddress) {
  const auto username = [&] { return idp_.log_in().json().get("user").get("username").to_str(); };
  tell(R"({"preferred_username":"root"})");
  EXPECT_EQ(username(), "ann");
  tell(R"({"email":"bo@example.org"})");
  EXPECT_EQ(username(), "ann");
  idp_.userinfo = parsed_json(R"({"sub":"2"})");
  tell(R"({"sub":"2","email":"cy@example.org","email_verified":null})");
  EXPECT_TRUE(username().starts_with("cy-")) << username();
}

TEST_F(Sso, TheProviderReportsASecondFactorForOneLogin) {
  tell(R"({"amr":["pwd","otp"]})");
  const std::string first = idp_.log_in().text("session_id");
  tell(R"({"amr":["pwd"]})");
  const std::string second = idp_.log_in().text("session_id");
  EXPECT_TRUE(accounts().user(ann())->has_shown_factor(first));
  EXPECT_FALSE(accounts().user(ann())->has_shown_factor(second));
}

TEST_F(Sso, AUserWhomTheProviderTurnsAwayLosesPersonalTokens) {
  idp_.log_in();
  api_.write(AddPersonalTokenOp{ann(), {"id", "git", {}, 0, limits::kStampMax}});
  tell(R"({"groups":["former staff"]})");
  EXPECT_EQ(idp_.log_in().status, 403);
  EXPECT_EQ(accounts().user_of_personal_token("id"), nullptr);
}

TEST_F(Sso, APersonalTokenNeedsARecentLoginAndEndsWithTheProvider) {
  EXPECT_EQ(set(R"({"max_age_seconds":120})").status, 200);
  api_.ask("POST /api/v1/applications", R"({"name":"wiki","hosts":[{"host":"wiki.example"}]})");
  const std::string secret =
      api_.ask("POST /api/v1/auth/personal-tokens", R"({"name":"git","applications":["wiki"]})",
               "Authorization: Bearer " + idp_.log_in().text("access_token") + "\r\n")
          .text("token");
  const auto check = [&] {
    return api_
        .ask("GET /api/v1/auth/check?client=192.0.2.1", "",
             "X-Forwarded-Host: wiki.example\r\nX-Forwarded-Uri: /\r\nAuthorization: Bearer " + secret +
                 "\r\n")
        .status;
  };
  EXPECT_EQ(check(), 200);
  api_.pass(std::chrono::seconds(130));
  EXPECT_EQ(check(), 401);
  api_.token = api_.token_of("u", "s", "admin");
  const std::string session = idp_.log_in().text("session_id");
  EXPECT_EQ(check(), 200);
  EXPECT_EQ(api_.ask("DELETE /api/v1/auth/sso").status, 204);
  EXPECT_FALSE(accounts().session(session));
  EXPECT_TRUE(accounts().user(ann())->access.tokens.empty());
  EXPECT_TRUE(accounts().session("s"));
}

TEST_F(Sso, WhileTheProviderIsDownSessionsLastUntilTheirMaximumAge) {
  EXPECT_EQ(set(R"({"max_age_seconds":900})").status, 200);
  const std::string session = idp_.log_in().text("session_id");
  idp_.is_down = true;
  api_.pass(std::chrono::minutes(11));
  EXPECT_TRUE(accounts().session(session));
  EXPECT_EQ(api_.ask("POST /api/v1/auth/sso/begin").outcome(), "409 provider_failed");
  EXPECT_EQ(
      api_.ask("POST /api/v1/auth/login", R"({"email":"u@example.org","password":"correct horse battery"})")
          .status,
      200);
  api_.pass(std::chrono::minutes(5));
  EXPECT_FALSE(accounts().session(session));
}

TEST_F(Sso, ItsUsersGetNoPasswordAndDontReplaceTheLastLocalAdministrator) {
  tell(R"({"groups":["it"]})");
  EXPECT_EQ(api_.ask("PATCH /api/v1/cluster/config", R"({"second_factor_roles":"viewer"})").status, 200);
  const std::string own = "Authorization: Bearer " + idp_.log_in().text("access_token") + "\r\n";
  EXPECT_EQ(api_.ask("POST /api/v1/auth/login", R"({"email":"ann@example.org","password":""})").status, 401);
  EXPECT_EQ(api_.ask("PUT /api/v1/users/" + ann(), R"({"password":"seven grey herons"})").outcome(),
            "409 provider_account");
  EXPECT_EQ(api_.ask("POST /api/v1/users/" + ann() + "/invitation").outcome(), "409 provider_account");
  EXPECT_EQ(api_.ask("POST /api/v1/auth/passkeys/options", "", own).outcome(), "409 provider_account");
  EXPECT_EQ(api_.ask("DELETE /api/v1/users/u", "", own).outcome(), "409 last_admin");
  tell(R"({"groups":["staff"]})");
  EXPECT_EQ(idp_.log_in().json().get("user").get("lacks_factor").to_str(), "false");
}

TEST_F(Sso, TheSecretIsNeitherShownNorStoredNorSentToAnotherIssuer) {
  const Store& store = (*api_.node).store();
  EXPECT_EQ(store.get(kConfigNamespace, kProviderKey)->value.find("top secret"), std::string::npos);
  EXPECT_EQ((api_.ask("GET /api/v1/auth/sso").body + api_.ask("GET /api/v1/audit").body).find("top secret"),
            std::string::npos);
  for (const char* wrong :
       {R"({"issuer":"https://other.example.org"})", R"({"proxy":"http://a:b@proxy"})",
        R"({"issuer":"http://idp.example.org","client_secret":"s"})", R"({"ca":"text"})",
        R"({"admin_groups":[],"viewer_groups":null})", R"({"domains":["*.example.org"]})"})
    EXPECT_EQ(set(wrong).outcome(), "422 invalid_fields") << wrong;
  EXPECT_EQ(
      set(R"({"issuer":" https://idp.example.org/.well-known/openid-configuration\n","proxy":"proxy:3128"})")
          .status,
      200);
  EXPECT_EQ(role(), "viewer");
  EXPECT_EQ(idp_.requests.back().proxy, "proxy:3128");
}

TEST_F(Sso, TheSecretOutlivesTheClusterSecret) {
  const Store& store = (*api_.node).store();
  api_.crypto.replace(sim::sim_secrets({"secret", "next"}, 2), store);
  const auto store_record = [&](const SecretRecord& record) {
    EXPECT_TRUE(api_.node.write(
        BatchOp{"_config", {}, {{StepKind::kPut, "secret", Blob(serialized(record)), ""}}, {}}));
    api_.crypto.follow(store);
  };
  store_record(api_.crypto.switched_to(api_.crypto.fingerprints().back(), {}).value());
  api_.write(api_.services().accounts.logins.next_key());
  EXPECT_EQ(api_.ask("POST /api/v1/cluster/secret/retire").outcome(), "409 still_in_use");
  EXPECT_TRUE(api_.node.write(rewrapped_client_secret(store, api_.crypto).value()));
  EXPECT_EQ(api_.ask("POST /api/v1/cluster/secret/retire").status, 200);
  EXPECT_EQ(role(), "viewer");
}

TEST_F(Sso, TheTestNamesWhatIsWrong) {
  EXPECT_EQ(failed_checks(), "");
  EXPECT_EQ(set(R"({"client_secret":"mistyped"})").status, 200);
  EXPECT_NE(failed_checks().find("check the client id and secret"), std::string::npos);
  const Json right = idp_.metadata;
  idp_.metadata = with(right, {{"token_endpoint", "http://127.0.0.1/token"}});
  EXPECT_NE(failed_checks().find("token_endpoint"), std::string::npos);
  idp_.metadata = with(right, {{"issuer", "https://idp.example.org/realms/a"}});
  EXPECT_TRUE(
      failed_checks().starts_with("the provider reports its issuer as 'https://idp.example.org/realms/a'"));
  idp_.metadata = right;
  idp_.published.clear();
  EXPECT_NE(failed_checks().find("contains no ECDSA, Ed25519 or RSA"), std::string::npos);
}

TEST_F(Sso, NoOtherLetterPassesForOneOfTheDomain) {
  EXPECT_EQ(set(R"({"domains":["initek.example\u00a0"]})").status, 200);
  for (const std::string domain :
       {"\u0130nitek.example", "I\u0307nitek.example", "inite\u212A.example", "initek.example\u00A0"}) {
    tell(R"({"groups":[],"email":"a@)" + domain + "\"}");
    EXPECT_EQ(idp_.log_in().outcome(), "403 not_admitted") << domain;
  }
  tell(R"({"email":"a@INITEK.example"})");
  EXPECT_EQ(role(), "member");
}

TEST_F(Sso, UserinfoVouchesForItsOwnAddressAndMayObject) {
  const auto verified = [](const std::string& own, const std::string& more) {
    oidc::Claims claims = parsed_json(R"({"sub":"1",)" + own + "}");
    EXPECT_TRUE(oidc::add_userinfo(claims, parsed_json(R"({"sub":"1",)" + more + "}")));
    return claims.get("email_verified").to_str();
  };
  EXPECT_EQ(verified(R"("email":"a@b","email_verified":null)", R"("email":"a@b","email_verified":false)"),
            "false");
  EXPECT_EQ(verified(R"("email":"a@b")", R"("email":"A@b","email_verified":false)"), "false");
  EXPECT_EQ(verified(R"("email":"a@b","email_verified":true)", R"("email_verified":false)"), "false");
  EXPECT_EQ(verified(R"("email":"a@b","email_verified":false)", R"("email":"a@b","email_verified":true)"),
            "false");
  EXPECT_EQ(verified(R"("email":"a@b")", R"("email":"A@b","email_verified":true)"), "true");
  EXPECT_EQ(verified(R"("email":"a@b")", R"("email":"c@b","email_verified":true)"), "null");
  EXPECT_EQ(verified(R"("email_verified":true)", R"("email":"c@b")"), "null");
}

TEST_F(Sso, ALoginWhoseAddressIsTakenEndsTheEarlierSessions) {
  tell(R"({"groups":["it"]})");
  EXPECT_EQ(role(), "admin");
  tell(R"({"groups":["staff"],"email":"u@example.org"})");
  EXPECT_EQ(idp_.log_in().outcome(), "403 not_admitted");
  EXPECT_TRUE(accounts().sessions_of(ann()).empty());
}

TEST_F(Sso, UsersLeaveAGroupThatIsNoLongerCopied) {
  const auto size_of = [&](const char* group) {
    return (*api_.node).store().registry().group(group)->users.size();
  };
  EXPECT_EQ(api_.ask("POST /api/v1/groups", R"({"name":"a","users":["u"]})").status, 201);
  EXPECT_EQ(set(R"({"copied_groups":["staff=a","staff=b"]})").status, 200);
  EXPECT_EQ(role(), "viewer");
  EXPECT_EQ(set(R"({"copied_groups":["staff=b"]})").status, 200);
  EXPECT_EQ(size_of("a"), 1U) << "the local user stays";
  EXPECT_EQ(size_of("b"), 1U);
  EXPECT_EQ(api_.ask("DELETE /api/v1/auth/sso").status, 204);
  EXPECT_EQ(size_of("b"), 0U);
}

TEST_F(Sso, ACompleteTokenNeedsNoUserinfo) {
  idp_.userinfo_answer = WebAnswer{0, 401, ""};
  EXPECT_EQ(set(R"({"email_claim":"upn"})").status, 200);
  tell(R"({"email":null,"email_verified":null,"upn":"Ann@corp.example"})");
  ASSERT_EQ(role(), "viewer");
  EXPECT_EQ(accounts().user(ann())->email, "ann@corp.example");
  tell(R"({"groups":null})");
  EXPECT_EQ(idp_.log_in().outcome(), "409 provider_failed");
  EXPECT_TRUE(accounts().sessions_of(ann()).empty());
}

TEST_F(Sso, UserinfoMayBeSignedAndHaveRolesAsKeys) {
  tell(R"({"groups":null})");
  const Json claims = parsed_json(R"({"sub":"1","groups":{"staff":{"7":"example.org"},"it":false}})");
  idp_.userinfo_answer = WebAnswer{0, 200, idp_.signer.sign(claims)};
  EXPECT_EQ(role(), "viewer");
  for (const std::string& wrong :
       {idp_.signer.sign(with(claims, {{"aud", "other"}})), ProviderKey("first", false).sign(claims)}) {
    idp_.userinfo_answer->body = wrong;
    EXPECT_EQ(idp_.log_in().outcome(), "401 login_failed");
  }
}

TEST_F(Sso, AProviderThatNamesItselfInAnswersAlwaysDoes) {
  idp_.metadata = with(idp_.metadata, {{"authorization_response_iss_parameter_supported", true}});
  EXPECT_EQ(role(), "the response is missing the iss parameter, which this provider always sends");
}

}  // namespace
}  // namespace patronus::api::provider_test
