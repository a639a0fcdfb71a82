// The fields of users, the last administrator, and requests that are repeated or overtaken by a change.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/contract/limits.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::users_api_test {
namespace {

using test::ApiNode;

constexpr const char* kCreate = "POST /api/v1/users";
constexpr const char* kFields =
    R"({"email":"a@example.org","name":"N","role":"viewer","password":"seven grey herons wait"})";

std::string fields_with(const std::string& field, const picojson::value& value) {
  picojson::value body = test::parsed_json(kFields);
  body.get<picojson::object>()[field] = value;
  return body.serialize();
}
std::string email_of(size_t bytes) { return std::string(bytes - 12, 'e') + "@example.org"; }

TEST(UserFields, AreShownAsTheyWereSentUpToTheirLimits) {
  ApiNode api;
  for (const auto& [field, value] : {std::pair("email", email_of(limits::kEmailBytesMax)),
                                     {"name", std::string(limits::kUserNameBytesMax, 'n')},
                                     {"name", R"(Zoë "Z" O'Neill \ 李小龍)"}}) {
    const std::string body = fields_with(field, picojson::value(value));
    const test::ApiAnswer created = api.ask(kCreate, body);
    EXPECT_EQ(created.text(field), value);
    const std::string path = " /api/v1/users/" + created.text("id");
    api.node.pass(std::chrono::milliseconds(50));
    const test::ApiAnswer changed = api.ask("PUT" + path, body);
    EXPECT_EQ(changed.text(field), value);
    EXPECT_EQ(changed.text("created_at"), created.text("created_at"));
    EXPECT_EQ(api.ask("DELETE" + path).status, 204);
  }
}

TEST(UserFields, AreRefusedIfTheyAreWrongAndThenChangeNothing) {
  ApiNode api;
  const std::string change = "PUT /api/v1/users/" + api.ask(kCreate, kFields).text("id");
  const std::string users = api.ask("GET /api/v1/users").body;
  const picojson::value records = api.ask("GET /api/v1/audit").json().get("items");
  const auto expect = [&](int status, const std::string& body, const std::string& headers = {}) {
    EXPECT_EQ(api.ask(kCreate, body, headers).status, status) << body;
    EXPECT_EQ(api.ask(change, body, headers).status, status) << body;
  };
  const auto expect_invalid = [&](const char* field, const std::vector<std::string>& values) {
    for (const std::string& value : values) expect(422, fields_with(field, picojson::value(value)));
  };
  expect_invalid("email", {email_of(limits::kEmailBytesMax + 1), "", "nobody", "@example.org", "nobody@",
                           "no body@example.org", "no@body@example.org"});
  expect_invalid("name", {"", std::string(limits::kUserNameBytesMax + 1, 'n')});
  expect_invalid("role", {"", "root", "Admin"});
  expect_invalid("password", {"too short"});
  expect(400, fields_with("email", picojson::value(7.0)));
  expect(400, fields_with("mail", picojson::value("b@example.org")));
  expect(400, R"({"email":)");
  expect(415, kFields, "Content-Type: text/plain\r\n");
  expect(413, fields_with("name", picojson::value(std::string(limits::kAccountBodyBytesMax, 'n'))));
  EXPECT_EQ(api.ask(kCreate, R"({"email":"b@example.org","name":"N","role":"viewer"})").status, 400);
  EXPECT_EQ(api.ask("GET /api/v1/users").body, users);
  EXPECT_EQ(api.ask("GET /api/v1/audit").json().get("items"), records);
}

TEST(LastAdministrator, MayChangeAnythingButItsRights) {
  ApiNode api;
  const std::string other = "PUT /api/v1/users/" + api.ask(kCreate, kFields).text("id");
  for (const char* change : {R"({"role":"admin"})", R"({"role":"viewer"})", R"({"role":"admin"})",
                             R"({"disabled":true})", R"({"disabled":false})", R"({"disabled":true})"})
    EXPECT_EQ(api.ask(other, change).status, 200) << change;
  for (const char* change : {R"({"role":"operator"})", R"({"role":"viewer"})", R"({"disabled":true})"})
    EXPECT_EQ(api.ask("PUT /api/v1/users/u", change).outcome(), "409 last_admin") << change;
  EXPECT_EQ(api.ask("DELETE /api/v1/users/u").outcome(), "409 last_admin");
  EXPECT_EQ(api.ask("PUT /api/v1/users/u", R"({"name":"Root","role":"admin","disabled":false})").status, 200);
}

// The second request has another id for the user, and must still get the first response.
TEST(RepeatedRequests, CreateOneUser) {
  ApiNode api;
  const auto create = [&] { return api.ask(kCreate, kFields, "Idempotency-Key: k\r\n"); };
  const test::ApiAnswer first = create();
  EXPECT_EQ(first.status, 201);
  EXPECT_EQ(create().body, first.body);
  const test::MutantGuard mutant("kForgetKeyedAnswers");
  EXPECT_EQ(create().outcome(), "409 email_taken");
}

// The statuses that a request of the user "u" gets if `change` is applied after any of its steps.
std::set<int> statuses_when_overtaken(const std::string& line, const std::string& body,
                                      const AccountOp& change) {
  std::set<int> statuses;
  for (int turns = 0; turns < 10; ++turns) {
    ApiNode api;
    api.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kAdmin, "stored", false});
    const ConnId conn = api.send(line, body);
    for (int turn = 0; turn < turns; ++turn) {
      if (api.one_turn().contains(conn)) return statuses;
    }
    api.write(change);
    statuses.insert(api.answer().status);
  }
  return statuses;
}

TEST(OvertakenRequests, AnAdministratorWhoIsDemotedCreatesNoUser) {
  const UpdateUserOp demotion{"u", {}, {}, UserRole::kViewer, {}, {}, {}};
  EXPECT_EQ(statuses_when_overtaken(kCreate, kFields, demotion), std::set{403});
}

TEST(OvertakenRequests, ALoginFailsOnceItsPasswordOrUserIsGone) {
  const std::string login = R"({"email":"u@example.org","password":"correct horse battery"})";
  for (const AccountOp& change : std::vector<AccountOp>{
           SetPasswordOp{"u", "another", 1, "s"}, UpdateUserOp{"u", {}, {}, {}, {}, "another", {}},
           UpdateUserOp{"u", {}, {}, {}, true, {}, {}}, DeleteUserOp{"u", {}}})
    EXPECT_EQ(statuses_when_overtaken("POST /api/v1/auth/login", login, change), std::set{401});
}

// 422: the node checks the current password after the other change. 412: before it.
TEST(OvertakenRequests, OfTwoNewPasswordsOnlyTheFirstCounts) {
  const std::string body =
      R"({"current_password":"correct horse battery","new_password":"nine quick red foxes"})";
  EXPECT_EQ(statuses_when_overtaken("POST /api/v1/auth/change-password", body,
                                    SetPasswordOp{"u", "another", 1, "s"}),
            (std::set{412, 422}));
}

}  // namespace
}  // namespace patronus::api::users_api_test
