// Trials about logins and sessions that need several nodes.
#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "io/protocols/auth/limits.h"
#include "sim/scenarios/procedures/trials.h"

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
  void keys_rotate();
  void guesses_are_counted_together();
  void a_late_refresh_is_no_theft();
};

}  // namespace

std::vector<Trials::Trial> AccountTrials::all() {
  const bool three = nodes_.size() >= 3;
  return {
      {"keys rotate", true, [this] { keys_rotate(); }},
      {"guesses are counted together", true, [this] { guesses_are_counted_together(); }},
      {"a late refresh is no theft", three, [this] { a_late_refresh_is_no_theft(); }},
  };
}

std::unique_ptr<Trials> account_trials(Examination& shared) {
  return std::make_unique<AccountTrials>(shared);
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
  // Nodes exchange failures with a delay, and a link that is replaced can lose one. So one or two further
  // guesses may be checked, whenever the node that lacks a failure gets them.
  uint32_t checked = 0;
  for (uint32_t i = 1; i <= 6; ++i) {
    if (const int status = guess(20 + i); status != 429 && ++checked > 2)
      fail("after " + std::to_string(limits::kLoginFailuresPerUser) + " guesses a third one is answered " +
           std::to_string(status));
  }
  if (log_in(any(), user, from("203.0.113.77")).status != 200) fail("the user is shut out elsewhere, too");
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

}  // namespace patronus::sim
