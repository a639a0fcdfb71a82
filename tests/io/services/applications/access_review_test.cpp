// Usernames, the reports of access, the removal of a user, and what the audit log says about all that.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/base/json/members.h"
#include "tests/io/services/applications/wiki.h"
#include "tests/mutant_guard.h"

namespace patronus::api::access_review_test {
namespace {

using test::ApiAnswer;
using Texts = std::vector<std::string>;

std::string text_of(const picojson::value& object, const std::string& member) {
  return object.get(member).is<std::string>() ? object.get(member).to_str() : "";
}

class AccessReview : public test::HostRulesTest {
 protected:
  ApiAnswer invite(const std::string& email, const std::string& rest = {}) {
    return as_admin("POST /api/v1/users/invitations",
                    R"({"name":"N","role":"member","email":")" + email + "\"" + rest + "}");
  }
  std::string username_of(const std::string& email) {
    return invite(email).json().get("user").get("username").to_str();
  }
  // Each page has one user or application.
  Texts report(const std::string& path) {
    Texts lines;
    std::string cursor;
    do {
      const picojson::value page =
          as_admin("GET /api/v1/" + path + "/access?limit=1" + (cursor.empty() ? "" : "&cursor=" + cursor))
              .json();
      for (const picojson::value& item : json::array_of(page, "items")) {
        std::string line = text_of(item, "holder") + " " + text_of(item, "access");
        for (const picojson::value& resource : json::array_of(item, "resources"))
          line += " " + resource.to_str();
        lines.push_back(line + ": " + text_of(item, "through") +
                        (text_of(item, "last_used_at").empty() ? "" : ", used"));
      }
      cursor = text_of(page, "cursor");
    } while (!cursor.empty());
    return lines;
  }
  std::string latest_record() {
    const picojson::value record = as_admin("GET /api/v1/audit?limit=1").json().get("items").get(0);
    return text_of(record, "user_name") + " " + text_of(record, "action") + ": " + text_of(record, "detail");
  }
};

TEST_F(AccessReview, UsernamesAreReadableUniqueAndNeverSpecial) {
  EXPECT_EQ(username_of("Ada.Lovelace+wiki@example.org"), "ada.lovelace");
  EXPECT_EQ(username_of("ada.lovelace@other.org"), "ada.lovelace-other");
  EXPECT_EQ(username_of("ada.lovelace@other.net"), "ada.lovelace2");
  EXPECT_EQ(username_of("admin@example.org"), "admin-example");
  EXPECT_EQ(username_of("root@example.org"), "root-example");
  EXPECT_TRUE(username_of("___@example.org").starts_with("user-"));
  EXPECT_EQ(invite("a@example.org", R"(,"username":"ADA.lovelace")").outcome(), "409 username_taken");
  for (const std::string wrong : {"a b", "a..b", "-a", "user-7", "zoë"})
    EXPECT_EQ(invite("a@example.org", R"(,"username":")" + wrong + "\"").status, 422) << wrong;
}

TEST_F(AccessReview, AUsernameStaysAndIsNeverGivenToAnother) {
  as_admin("PUT /api/v1/users/o", R"({"email":"zoe@example.org"})");
  EXPECT_EQ(open("/help", cookie()).header("Remote-Username"), "o");
  EXPECT_EQ(open("/help", cookie() + "Remote-Username: root\r\n").outcome(), "403 forbidden_header");
  as_admin("PUT /api/v1/users/o", R"({"username":"Zoe"})");
  EXPECT_EQ(open("/help", cookie()).header("Remote-Username"), "Zoe");
  as_admin("DELETE /api/v1/users/o");
  EXPECT_EQ(username_of("zoe@example.org"), "zoe-example");
  EXPECT_EQ(username_of("o@example.org"), "o-example");
  const test::MutantGuard guard("kReuseUsernames");
  EXPECT_EQ(username_of("zoe@other.org"), "zoe");
}

TEST_F(AccessReview, ReportsSayWhoReachesWhatAndWhy) {
  join("staff");
  as_admin("PUT /api/v1/namespaces/reports",
           R"({"private":true,"grants":[{"group":"staff","access":"read"}]})");
  ASSERT_EQ(open("/", bearer(personal_token().text("token"))).status, 200);
  EXPECT_EQ(report("users/o"),
            (Texts{"o@example.org write the dashboard and all non-private namespaces: role operator",
                   "o@example.org read reports: grant to group staff",
                   "o@example.org open wiki.example.org/: group staff, used",
                   "o@example.org open wiki.example.org/help: any account, used"}));
  EXPECT_EQ(
      report("applications/wiki"),
      (Texts{" open wiki.example.org/static: public rule",
             "wiki write wiki: role operator for these namespaces",
             "o@example.org open wiki.example.org/: group staff, used",
             "o@example.org open wiki.example.org/help: any account, used",
             "laptop open the same paths as its owner: user o@example.org, used",
             "u@example.org write wiki: role admin", "u@example.org open wiki.example.org/admin: role admin",
             "u@example.org open wiki.example.org/help: any account"}));
  as_admin("PUT /api/v1/users/o", R"({"disabled":true})");
  EXPECT_EQ(report("users/o"), Texts{});
}

TEST_F(AccessReview, TheAuditLogHasEachChangeWithNames) {
  join("finance");
  EXPECT_EQ(latest_record(), "u@example.org group.set: users: 1; added o@example.org");
  as_admin("POST /api/v1/tokens", R"({"name":"report","role":"viewer","namespaces":["sales"]})");
  EXPECT_EQ(latest_record(), "u@example.org token.create: report, viewer; namespaces sales");
  as_admin("PUT /api/v1/namespaces/sales", R"({"private":true,"grants":[{"user":"o","access":"write"}]})");
  EXPECT_EQ(latest_record(), "u@example.org namespace.set: made private; added user o@example.org writes");
  const std::string token = personal_token().text("token");
  EXPECT_EQ(latest_record(),
            "o@example.org personal_token.create: laptop; valid for 30 days; applications wiki");
  open("/help", bearer(token), "?client=192.0.2.9");
  EXPECT_EQ(
      latest_record(),
      "o@example.org app.login: as o at wiki.example.org from 192.0.2.9, with the personal token laptop");
  const Index recorded = (*api_.node).store().applied();
  open("/help", bearer(token));
  EXPECT_EQ((*api_.node).store().applied(), recorded) << "a use is recorded once an hour";
  as_admin("DELETE /api/v1/users/o");
  EXPECT_EQ(latest_record(),
            "u@example.org user.delete: o@example.org, operator, username o; ended the personal tokens "
            "laptop; groups finance");
  EXPECT_EQ(
      as_admin("GET /api/v1/audit?action=app.login").json().get("items").get(0).get("user_name").to_str(),
      "o@example.org");
}

TEST_F(AccessReview, LoginsDisplaceNoOtherRecords) {
  const auto& records = (*api_.node).store().audit();
  const size_t others = records.size();
  for (size_t count = 0; count < limits::kAuditLoginsKept + 10; ++count)
    api_.write(UseApplicationOp{"o", "wiki", "wiki.example.org", "", "", true});
  EXPECT_EQ(records.size(), others + limits::kAuditLoginsKept);
}

TEST_F(AccessReview, ARemovalEndsInvitationsAndOnRequestTheTokensThatTheUserHasCreated) {
  as_admin("PUT /api/v1/users/o", R"({"role":"admin"})");
  const std::string first =
      bearer(as_user("POST /api/v1/tokens", R"({"name":"first","role":"admin"})").text("token"));
  const std::string second =
      bearer(api_.ask("POST /api/v1/tokens", R"({"name":"second","role":"viewer"})", first).text("token"));
  const std::string link = api_.ask("POST /api/v1/users/invitations",
                                    R"({"name":"N","role":"admin","email":"friend@example.org"})", first)
                               .text("token");
  const auto accept = [&] {
    return api_.ask("POST /api/v1/auth/invitation", R"({"token":")" + link + "\"}").status;
  };
  EXPECT_EQ(json::array_of(as_admin("GET /api/v1/users/o/access").json(), "created_tokens").size(), 2U);
  EXPECT_EQ(accept(), 200);
  ASSERT_EQ(as_admin("DELETE /api/v1/users/o?revoke_tokens=1").status, 204);
  for (const char* part : {"; revoked the API tokens ", "first", "second"})
    EXPECT_NE(latest_record().find(part), std::string::npos) << latest_record();
  EXPECT_EQ(accept(), 401);
  for (const std::string& token : {first, second})
    EXPECT_EQ(api_.ask("GET /api/v1/auth/me", "", token).status, 401);
  EXPECT_EQ((*api_.node).store().registry().tokens().size(), 1U) << "the wiki's own";
}

}  // namespace
}  // namespace patronus::api::access_review_test
