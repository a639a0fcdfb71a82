// Trials about users and sessions, at whichever node the load balancer selects.
#include <algorithm>

#include "core/base/limits.h"
#include "io/auth/jwt.h"
#include "io/auth/limits.h"
#include "io/limits.h"
#include "sim/trials/trials.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kMe = "/api/v1/auth/me";

std::string refresh_cookie(const std::string& cookie) {
  return "Cookie: patronus_refresh=" + cookie + "\r\n";
}
std::string from(const std::string& address) { return "X-Forwarded-For: " + address + "\r\n"; }

class AccountTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  void what_is_confirmed_is_known();
  void rights_end_with_a_demotion();
  void a_revoked_token_writes_nothing();
  void an_administrator_no_longer();
  void keys_rotate();
  void a_replaced_key_signs_nothing();
  void keys_rotate_for_years();
  void a_browser_in_use_stays();
  void many_log_in_from_one_address();
  void guesses_are_counted_together();
  void addresses_behind_proxies();
  void a_user_changes_his_address();
  void who_was_deleted_is_gone();
  void who_was_disabled_logs_in_anew();
  void an_old_cookie_is_stolen();
  void a_late_refresh_is_no_theft();
  void a_new_password_ends_the_old_one();
};

}  // namespace

std::vector<Trials::Trial> AccountTrials::all() {
  const bool three = nodes_.size() >= 3;
  return {
      {"what is confirmed is known", true, 250, [this] { what_is_confirmed_is_known(); }},
      {"rights end with a demotion", three, 250, [this] { rights_end_with_a_demotion(); }},
      {"an administrator no longer", true, 250, [this] { an_administrator_no_longer(); }},
      {"a revoked token writes nothing", true, 250, [this] { a_revoked_token_writes_nothing(); }},
      {"keys rotate", true, 250, [this] { keys_rotate(); }},
      {"a replaced key signs nothing", true, 200, [this] { a_replaced_key_signs_nothing(); }},
      {"keys rotate for years", profile_.wrong_clocks && !profile_.trusts_reports, 250,
       [this] { keys_rotate_for_years(); }},
      {"a browser in use stays", true, 8, [this] { a_browser_in_use_stays(); }},
      {"many log in from one address", true, 80, [this] { many_log_in_from_one_address(); }},
      {"guesses are counted together", true, 200, [this] { guesses_are_counted_together(); }},
      {"addresses behind proxies", true, 200, [this] { addresses_behind_proxies(); }},
      {"a user changes his address", true, 200, [this] { a_user_changes_his_address(); }},
      {"who was deleted is gone", true, 200, [this] { who_was_deleted_is_gone(); }},
      {"who was disabled logs in again", true, 200, [this] { who_was_disabled_logs_in_anew(); }},
      {"an old cookie is stolen", true, 100, [this] { an_old_cookie_is_stolen(); }},
      {"a late refresh is no theft", three, 250, [this] { a_late_refresh_is_no_theft(); }},
      {"a new password ends the old one", true, 250, [this] { a_new_password_ends_the_old_one(); }},
  };
}

std::unique_ptr<Trials> account_trials(Examination& shared) {
  return std::make_unique<AccountTrials>(shared);
}

// A login or change that one node has confirmed counts at the others too. They wait if the token is newer
// than their state.
void AccountTrials::what_is_confirmed_is_known() {
  // The others learn it a little later.
  const Duration late = profile_.election_timeout / 6;
  const HostId first = leader()->id();
  for (const HostId other : others(first)) network_.slow_down(first, other, late);
  pass(2 * profile_.election_timeout);
  for (int round = 0; round < 3; ++round) {
    const HostId node = any();
    admin_ = log_in(node, {"", std::string(kSimEmail), std::string(kSimPassword)});
    if (admin_.status != 200) throw GiveUp{};  // because of the delay another node was elected
    const User user = make_user(node, "viewer");
    std::vector<Question> questions;
    for (const HostId other : others(node)) {
      if (questions.size() + 2 > kExaminerHands) break;
      questions.push_back({other, "GET", "/api/v1/users/" + user.id, admin_.token, "", ""});
      questions.push_back({other, "POST", "/api/v1/auth/login", "",
                           R"({"email":")" + user.email + R"(","password":")" + user.password + R"("})", ""});
    }
    for (const HttpAnswer& answer : ask_all(questions)) {
      if (answer.status != 503) expect(answer, 200, "somebody who was just made");
    }
  }
  network_.speed_up_all();
}

// A node that doesn't know about the demotion yet accepts a write, but apply() must refuse it.
void AccountTrials::rights_end_with_a_demotion() {
  const User user = make_user(any(), "operator");
  const Session session = log_in(any(), user);
  std::vector<Question> questions{
      {any(), "PUT", "/api/v1/users/" + user.id, admin_.token, R"({"role":"viewer"})", ""}};
  const auto write = [&](HostId node, const std::string& key) {
    questions.push_back({node, "POST", "/api/v1/state/exam/batch", session.token,
                         R"({"then":[{"op":"put","key":")" + key + R"(","value":"x"}]})", ""});
  };
  for (const Host* one : nodes_) {
    if (questions.size() < kExaminerHands) write(one->id(), "during");
  }
  const std::vector<HttpAnswer> during = ask_all(questions);
  expect(during.front(), 200, "a demotion");
  const uint64_t demoted = number_after(during.front().body, "\"mod_revision\":");
  questions.clear();
  for (const Host* one : nodes_) {
    if (questions.size() < kExaminerHands) write(one->id(), "after");
  }
  std::vector<HttpAnswer> all = ask_all(questions);
  all.insert(all.end(), during.begin() + 1, during.end());
  for (const HttpAnswer& answer : all) {
    if (answer.status == 200 && number_after(answer.body, "\"revision\":") > demoted)
      fail("a write is done by somebody who had lost the right to it: " + answer.body);
  }
}

// An API token works at every node at once, even at one that lags. After it is revoked, no write with it
// succeeds.
void AccountTrials::a_revoked_token_writes_nothing() {
  const HostId first = leader()->id();
  for (const HostId other : others(first)) network_.slow_down(first, other, profile_.election_timeout / 6);
  const HttpAnswer made =
      ask({any(), "POST", "/api/v1/tokens", admin_.token, R"({"name":"bot","role":"operator"})", ""});
  expect(made, 201, "making a token");
  const std::string token = text_between(made.body, "\"token\":\"", "\"");
  const std::string id = text_between(made.body, "\"id\":\"", "\"");
  const auto write_through_all = [&](const std::string& key) {
    std::vector<Question> questions;
    for (const Host* one : nodes_) {
      if (questions.size() < kExaminerHands)
        questions.push_back({one->id(), "PUT", "/api/v1/state/exam/" + key, token, "x", ""});
    }
    return ask_all(questions);
  };
  for (const HttpAnswer& answer : write_through_all("before")) {
    if (answer.status != 200) expect(answer, 201, "a write with a new token");
  }
  expect(ask({any(), "DELETE", "/api/v1/tokens/" + id, admin_.token, "", ""}), 204, "revoking a token");
  for (const HttpAnswer& answer : write_through_all("after"))
    expect(answer, 401, "a write with a revoked token");
}

// An administrator loses the role while the password of a user that they create is being hashed.
void AccountTrials::an_administrator_no_longer() {
  for (int round = 0; round < 3; ++round) {
    const User user = make_user(any(), "admin");
    const Session session = log_in(any(), user);
    const std::string email = "by" + std::to_string(++users_) + "@sim.example";
    begin(1,
          {any(), "POST", "/api/v1/users", session.token,
           R"({"email":")" + email + R"(","name":"Late","role":"admin","password":"four slow brown bears"})",
           ""});
    const HttpAnswer demoted =
        ask({any(), "PUT", "/api/v1/users/" + user.id, admin_.token, R"({"role":"viewer"})", ""});
    expect(demoted, 200, "a demotion");
    const HttpAnswer made = finish(1);
    pass_until_known();
    expect(ask({any(), "GET", "/api/v1/users", session.token, "", ""}), 403,
           "the list of users, for a viewer");
    if (made.status == 201 &&
        number_after(made.body, "\"mod_revision\":") > number_after(demoted.body, "\"mod_revision\":"))
      fail("a user is made by somebody who is no administrator any more");
  }
}

void AccountTrials::keys_rotate() {
  expect(ask({any(), "POST", "/api/v1/keys/rotate", admin_.token, "", ""}), 204, "a rotation of keys");
  pass_until_known();
  for (const Host* one : nodes_) {
    const Session session = log_in(one->id(), {"", std::string(kSimEmail), std::string(kSimPassword)});
    if (session.status != 200) fail("nobody can log in at " + one->name());
    std::vector<Question> questions;
    for (const Host* other : nodes_) questions.push_back({other->id(), "GET", kMe, session.token, "", ""});
    for (const HttpAnswer& answer : ask_all(questions))
      expect(answer, 200, "a token after a rotation of keys");
  }
}

// Tokens signed with a stolen key are refused soon after the key was replaced.
void AccountTrials::a_replaced_key_signs_nothing() {
  const auto token = std::get<auth::ParsedToken>(auth::parse_token(admin_.token));
  const SigningKey* key = leader()->node().store().accounts().key(token.kid);
  if (key == nullptr) throw GiveUp{};
  StolenKey thief(key->public_key);
  expect(ask({any(), "POST", "/api/v1/keys/rotate", admin_.token, "", ""}), 204, "a rotation of keys");
  pass_until_known();
  auth::Claims claims = token.claims;
  claims.iat += 8;  // as if it was made after the key was replaced
  claims.exp += 8;
  const std::string forged = auth::sign_token(claims, token.kid, "", thief);
  for (const Host* one : nodes_)
    expect(ask({one->id(), "GET", kMe, forged, "", ""}), 401, "a token that is signed with a stolen key");
}

// More rotations than there may be keys, but with long pauses.
void AccountTrials::keys_rotate_for_years() {
  for (size_t i = 0; i <= limits::kSigningKeysMax; ++i) {
    for (Host* one : nodes_) one->set_wall_skew(one->wall_skew_ms() + 3 * in_ms(limits::kAccessTokenLife));
    pass(profile_.by_slowest_clock(8 * profile_.election_timeout) + 500ms);
    admin_ = log_in(any(), {"", std::string(kSimEmail), std::string(kSimPassword)});
    expect(ask({any(), "POST", "/api/v1/keys/rotate", admin_.token, "", ""}), 204, "a rotation of keys");
  }
  pass_until_known();
}

// Meanwhile another client, such as a script, logs in repeatedly as the same user from the same address.
void AccountTrials::a_browser_in_use_stays() {
  const User user = make_user(any(), "viewer");
  const Session browser = log_in(any(), user);
  for (size_t i = 0; i <= limits::kSessionsPerUserMax; ++i) {
    if (const Session script = log_in(any(), user); script.status != 200)
      fail("login " + std::to_string(i) + " is answered " + std::to_string(script.status));
    if (i % 30 != 0) continue;
    expect(ask({any(), "GET", kMe, browser.token, "", ""}), 200, "a session in use");
    pass(limits::kTouchInterval + limits::kTouchGranularity + 200ms);
    expect(ask({any(), "GET", kMe, browser.token, "", ""}), 200, "a session in use");
    pass(limits::kTouchInterval + 200ms);
  }
  expect(ask({any(), "GET", kMe, browser.token, "", ""}), 200, "a session in use");
}

// Correct passwords don't count against an address's limit.
void AccountTrials::many_log_in_from_one_address() {
  const User user = make_user(any(), "viewer");
  for (uint32_t i = 0; i < limits::kLoginFailuresPerAddress + 10; ++i) {
    if (const int status = log_in(any(), user).status; status != 200)
      fail("login " + std::to_string(i) + " is answered " + std::to_string(status));
  }
}

void AccountTrials::guesses_are_counted_together() {
  // After a partition, nodes dial each other again within this time. Until then they don't learn of each
  // other's failures.
  pass(limits::kDialTimeout + limits::kRedialDelayMax);
  const User user = make_user(any(), "viewer");
  const bool is_v6 = tape_.chance(500);
  const auto guess = [&](uint32_t number) {
    const std::string address = is_v6 ? "2001:db8:7:9::" + std::to_string(number) : "198.51.100.9";
    User wrong = user;
    wrong.password = "guess " + std::to_string(number);
    const int status = log_in(any(), wrong, from(address)).status;
    pass(8 * profile_.latency_max + 5ms);
    return status;
  };
  for (uint32_t i = 1; i <= limits::kLoginFailuresPerUser; ++i) {
    if (const int status = guess(i); status != 401)
      fail("guess " + std::to_string(i) + " is answered " + std::to_string(status));
  }
  // Nodes exchange failures with a delay, so one or two guesses may not be counted.
  for (uint32_t i = 1; i <= 6; ++i) {
    if (const int status = guess(20 + i); status != 429 && i > 4)
      fail("after " + std::to_string(limits::kLoginFailuresPerUser) + " guesses another one is answered " +
           std::to_string(status));
  }
  if (log_in(any(), user, from("203.0.113.77")).status != 200) fail("the user is shut out elsewhere, too");
}

// One proxy adds a header line of its own, and two proxies follow each other. Nodes here trust only proxies
// on their own machine.
void AccountTrials::addresses_behind_proxies() {
  for (const auto& [headers, address] : {std::pair{from("198.51.100.1") + from("203.0.113.6"), "203.0.113.6"},
                                         {from("203.0.113.5") + from("127.0.0.1"), "203.0.113.5"},
                                         {from("198.51.100.1, 203.0.113.4"), "203.0.113.4"}}) {
    const Session session = log_in(any(), {"", std::string(kSimEmail), std::string(kSimPassword)}, headers);
    const HttpAnswer listed = ask({any(), "GET", "/api/v1/auth/sessions", session.token, "", ""});
    expect(listed, 200, "the list of sessions");
    const size_t own = listed.body.find("\"current\":true");
    const std::string shown =
        text_between(listed.body.substr(std::min(own, listed.body.size())), "\"address\":\"", "\"");
    if (shown != address) fail(std::string("a client at ") + address + " counts as one at " + shown);
  }
}

// The user types the address with capital letters, and the browser sends cookies of other applications.
void AccountTrials::a_user_changes_his_address() {
  User user = make_user(any(), "viewer");
  user.email = "Anna.Smith" + std::to_string(users_) + "@Sim.Example";
  expect(
      ask({any(), "PUT", "/api/v1/users/" + user.id, admin_.token, R"({"email":")" + user.email + "\"}", ""}),
      200, "another email address");
  const Session session = log_in(any(), user);
  if (session.status != 200)
    fail("a login with the new address is answered " + std::to_string(session.status));
  const std::string other = log_in(any(), user).cookie;
  expect(ask({any(), "POST", "/api/v1/auth/logout", "", "", refresh_cookie(other)}), 204, "a logout");
  pass_until_known();
  expect(ask({any(), "POST", "/api/v1/auth/refresh", "", "",
              "Cookie: patronus_refresh=" + other + "; patronus_refresh=" + session.cookie + "\r\n"}),
         200, "a refresh with an old cookie beside the good one");
}

void AccountTrials::who_was_deleted_is_gone() {
  const User user = make_user(any(), "operator");
  const Session session = log_in(any(), user);
  expect(ask({any(), "DELETE", "/api/v1/users/" + user.id, admin_.token, "", ""}), 204, "deleting a user");
  pass_until_known();
  expect(ask({any(), "GET", kMe, session.token, "", ""}), 401, "a session of somebody who was deleted");
  if (log_in(any(), user).status != 401) fail("somebody who was deleted can log in");
}

void AccountTrials::who_was_disabled_logs_in_anew() {
  const User user = make_user(any(), "viewer");
  const Session session = log_in(any(), user);
  for (const char* disabled : {"true", "false"}) {
    expect(ask({any(), "PUT", "/api/v1/users/" + user.id, admin_.token,
                std::string(R"({"disabled":)") + disabled + "}", ""}),
           200, "a change of a user");
  }
  pass_until_known();
  expect(ask({any(), "GET", kMe, session.token, "", ""}), 401, "a session from before its user was disabled");
  if (log_in(any(), user).status != 200) fail("a user who is enabled again can't log in");
}

// A refresh token that is used long after its successor was stolen.
void AccountTrials::an_old_cookie_is_stolen() {
  const User user = make_user(any(), "viewer");
  Session session = log_in(any(), user);
  const HttpAnswer next =
      ask({any(), "POST", "/api/v1/auth/refresh", "", "", refresh_cookie(session.cookie)});
  expect(next, 200, "a refresh");
  const std::string token = text_between(next.body, "\"access_token\":\"", "\"");
  for (Duration passed{}; passed < profile_.by_slowest_clock(2 * limits::kRefreshGrace); passed += 3s) {
    expect(ask({any(), "GET", kMe, token, "", ""}), 200, "a session in use");
    pass(3s);
  }
  expect(ask({any(), "POST", "/api/v1/auth/refresh", "", "", refresh_cookie(session.cookie)}), 401,
         "a refresh token that was replaced long ago");
}

// One tab's request hangs at a node that doesn't reach the leader, while the other tab continues.
void AccountTrials::a_late_refresh_is_no_theft() {
  const Host* first = leader();
  const HostId cut_off = others(first->id()).front();
  const User user = make_user(first->id(), "viewer");
  Session session = log_in(cut_off, user);
  const std::string old = session.cookie;
  const uint32_t before = tape_.choose(2);
  for (uint32_t i = 0; i < 2; ++i) {
    if (i == before) {
      pass(6 * profile_.latency_max + 1ms);  // the refresh is known there by now
      for (const HostId other : others(cut_off)) network_.cut(cut_off, other);
      begin(1, {cut_off, "POST", "/api/v1/auth/refresh", "", "", refresh_cookie(old)});
      pass(6 * profile_.latency_max + 1ms);  // the request has arrived
    }
    const HttpAnswer next =
        ask({first->id(), "POST", "/api/v1/auth/refresh", "", "", refresh_cookie(session.cookie)});
    if (next.status != 200) break;
    session.cookie = text_between(next.headers, "patronus_refresh=", ";");
    session.token = text_between(next.body, "\"access_token\":\"", "\"");
  }
  network_.heal_all();
  const HttpAnswer late = finish(1);
  if (late.status == 401) fail("a request that was late is taken for a theft: " + late.body);
  pass_until_known();
  expect(ask({any(), "GET", kMe, session.token, "", ""}), 200, "a session with a late refresh");
}

// Also if a login with the old password is under way. An administrator may have changed it, or the user may
// not log in at all any more.
void AccountTrials::a_new_password_ends_the_old_one() {
  for (int round = 0; round < 3; ++round) {
    const User user = make_user(any(), "viewer");
    const Session session = log_in(any(), user);
    const std::string place = "/api/v1/users/" + user.id;
    const Question changes[] = {
        {any(), "POST", "/api/v1/auth/change-password", session.token,
         R"({"current_password":")" + user.password + R"(","new_password":"nine quick red foxes"})", ""},
        {any(), "PUT", place, admin_.token, R"({"password":"nine quick red foxes"})", ""},
        {any(), "PUT", place, admin_.token, R"({"disabled":true})", ""},
        {any(), "DELETE", place, admin_.token, "", ""}};
    const Question& change = changes[tape_.choose(4)];
    const uint32_t when = 2 + tape_.choose(kExaminerHands - 2);
    std::vector<std::string> tokens;
    for (uint32_t i = 2; i < kExaminerHands; ++i) {
      if (i == when) begin(1, change);
      begin(i, {any(), "POST", "/api/v1/auth/login", "",
                R"({"email":")" + user.email + R"(","password":")" + user.password + R"("})", ""});
      pass(Duration{5ms});
    }
    const HttpAnswer changed = finish(1);
    for (uint32_t i = 2; i < kExaminerHands; ++i) {
      const HttpAnswer answer = finish(i);
      if (answer.status == 200) tokens.push_back(text_between(answer.body, "\"access_token\":\"", "\""));
    }
    if (changed.status != 200 && changed.status != 204)
      fail(change.method + " " + change.path + " is answered " + changed.body);
    pass_until_known();
    for (const std::string& token : tokens)
      expect(ask({any(), "GET", kMe, token, "", ""}), 401, "a session by the old password");
  }
}

}  // namespace patronus::sim
