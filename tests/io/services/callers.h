// Every kind of caller, with the rights that the manual gives it. For the tests of permissions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/state/accounts/api_token.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/auth/tokens/session_cookie.h"
#include "sim/model/permissions.h"
#include "tests/io/services/api_node.h"

namespace patronus::test {

// A credential with another character at one position. 'A' and 'Q' are valid also at the end of base64.
inline std::string with_one_changed(std::string text, size_t at) {
  text[at] = text[at] == 'A' ? 'Q' : 'A';
  return text;
}
inline std::vector<std::string> near_misses(const std::string& text) {
  return {with_one_changed(text, 0), with_one_changed(text, text.size() / 2),
          with_one_changed(text, text.size() - 1)};
}

struct TestCaller {
  std::string name;
  sim::model::Rights rights;
  std::string secret = {};  // an access token, the token of a program, or a session cookie
  bool is_cookie = false;

  [[nodiscard]] std::string headers() const {
    if (is_cookie) return "Sec-Fetch-Site: same-origin\r\nCookie: patronus_session=" + secret + "\r\n";
    return secret.empty() ? "" : "Authorization: Bearer " + secret + "\r\n";
  }
};

// Creates the users and tokens in the node's state. Each caller has an account of its own, so that its logout
// doesn't affect the others.
class Callers {
 public:
  using Rank = sim::model::Rank;
  // In a new cluster.
  static inline const std::set<std::string> kPrivate{"etcd", "redis", "redis-1"};
  static constexpr const char* kPassword = "correct horse battery";

  // `scopes`: the sets of namespaces that tokens are limited to.
  Callers(ApiNode& api, const std::vector<std::set<std::string>>& scopes) : api_(api) {
    all.push_back({"nobody", {}});
    for (const Rank rank : {Rank::kMember, Rank::kViewer, Rank::kOperator, Rank::kAdmin}) {
      all.push_back(user(rank));
      all.push_back(user(rank, true));
      all.push_back(token(rank, {}));
      for (const std::set<std::string>& scope : scopes) all.push_back(token(rank, scope));
    }
    for (const TestCaller& right : {user(Rank::kAdmin), user(Rank::kAdmin, true), token(Rank::kAdmin, {})}) {
      // The node may remember a credential that it has accepted.
      EXPECT_EQ(api_.ask("GET /api/v1/auth/me", "", right.headers()).status, 200);
      for (const std::string& secret : near_misses(right.secret))
        add_invalid("with a wrong character", {right.name, {}, secret, right.is_cookie});
    }
    add_ended();
    for (TestCaller& caller : all) caller.rights.private_spaces = kPrivate;
  }

  // The access token claims the highest role: only the state may decide.
  TestCaller user(Rank rank, bool has_cookie = false) {
    id_ = auth::new_id(api_.crypto);  // of the user and the session
    const std::string email = "user" + std::to_string(++users_) + "@example.org";
    api_.write(CreateUserOp{id_, email, "N", role_of(rank), ApiNode::hashed(kPassword), false});
    api_.write(OpenSessionOp{id_, id_, 1, ApiNode::kHourMs, ApiNode::kHourMs, "", ""});
    return {std::string(role_text(role_of(rank))) + (has_cookie ? "'s cookie" : "'s access token"),
            {rank},
            has_cookie ? auth::make_session_cookie(id_, api_.crypto) : api_.token_of(id_, id_, "admin"),
            has_cookie};
  }
  // Its name in the state is "bot".
  TestCaller token(Rank rank, const std::set<std::string>& scope, int64_t life_ms = ApiNode::kHourMs) {
    const std::string secret = auth::new_api_token(api_.crypto);
    const int64_t end_ms = (*api_.node).cluster_stamp(api_.node.now()).wall_ms + life_ms;
    const ApiToken stored{"bot", role_of(rank), {scope.begin(), scope.end()}, 0, end_ms, "u"};
    write_token({StepKind::kPut, auth::api_token_id(secret, api_.crypto), Blob(encode(stored)), ""});
    return {std::string(role_text(stored.role)) + "'s token for " + testing::PrintToString(scope),
            {rank, true, scope},
            secret};
  }
  void revoke(const TestCaller& caller) {
    write_token({StepKind::kDelete, auth::api_token_id(caller.secret, api_.crypto), {}, ""});
  }

  std::vector<TestCaller> all;

 private:
  static UserRole role_of(Rank rank) {
    if (rank == Rank::kMember) return UserRole::kMember;
    if (rank == Rank::kViewer) return UserRole::kViewer;
    return rank == Rank::kOperator ? UserRole::kOperator : UserRole::kAdmin;
  }
  void write_token(const BatchStep& step) {
    const BatchOp op{std::string(kApiTokenNamespace), {}, {step}, {}};
    EXPECT_EQ(api_.node.write(op).value().outcome, Outcome::kOk);
  }
  // A cookie that isn't valid counts as no credential: browsers send it unasked.
  void add_invalid(const std::string& why, TestCaller caller) {
    caller.name += ", " + why;
    caller.rights = {.is_invalid = !caller.is_cookie};
    all.push_back(std::move(caller));
  }
  void add_ended() {
    for (const bool has_cookie : {false, true}) {
      add_invalid("logged out", user(Rank::kAdmin, has_cookie));
      api_.write(EndSessionsOp{"", id_, ""});
    }
    add_invalid("disabled", user(Rank::kAdmin));
    UpdateUserOp disable;
    disable.id = id_;
    disable.disabled = true;
    api_.write(disable);
    add_invalid("expired", token(Rank::kAdmin, {}, 0));
    add_invalid("revoked", token(Rank::kAdmin, {}));
    revoke(all.back());
  }

  ApiNode& api_;
  std::string id_;  // of the last user
  int users_ = 0;
};

}  // namespace patronus::test
