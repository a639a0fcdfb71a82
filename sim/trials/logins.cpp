// Trials about passwords: which ones are accepted, how many attempts a client has, and which addresses count
// as one client.
#include <algorithm>
#include <map>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "io/auth/join_token.h"
#include "io/auth/limits.h"
#include "io/auth/recovery_token.h"
#include "io/auth/remote.h"
#include "io/json/members.h"
#include "io/json/writer.h"
#include "sim/trials/people.h"
#include "sim/world/sim_crypto.h"
#include "sim/world/sim_issuer.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// How often passwords may be guessed: so many times at once, then one more after each interval. It is counted
// by one node's clock. A request is handled at some moment between its sending and its answer, so most times
// are known as a range.
class Allowance {
 public:
  Allowance(uint32_t at_once, Duration interval) : at_once_(at_once), interval_(interval) {}

  // What is left after a guess at some moment from `since` to `until`.
  void spend(Instant since, Instant until) {
    full_from_ = std::max(full_from_, since) + interval_;
    full_by_ = std::max(full_by_, until) + interval_;
  }
  // How long the next guess must wait: at least, and at most.
  Duration least_wait(Instant at) const { return std::max(Duration{0}, full_from_ - last_chance(at)); }
  Duration most_wait(Instant at) const { return std::max(Duration{0}, full_by_ - last_chance(at)); }

 private:
  Instant last_chance(Instant at) const { return at + interval_ * (int64_t{at_once_} - 1); }

  uint32_t at_once_;
  Duration interval_;
  Instant full_from_;  // when nothing will be missing any more, at the earliest
  Instant full_by_;    // and at the latest
};

// The letters of this text are no neighbours, neither in the alphabet nor on a keyboard.
constexpr const char* kApart = "fkcuqhx";
constexpr const char* kGuessableWords[] = {"password", "sunshine", "iloveyou", "superman",
                                           "princess", "baseball", "football", "whatever",
                                           "starwars", "passw0rd", "lovelace"};  // the user's own name
constexpr const char* kSequences[] = {"1234567890",  "qwertyuiop", "0987654321",
                                      "abcdefghijk", "lkjhgfdsa",  "zyxwvutsrq"};

class LoginTrials final : public PeopleTrials {
 public:
  using PeopleTrials::PeopleTrials;
  std::vector<Trial> all() override;

 private:
  void guesses_have_their_price();
  void passwords_are_hard_to_guess();
  void clients_behind_proxies();
  void what_operators_write();
  void lost_passwords_are_recovered();

  // An attacker's address. All addresses of an IPv6 customer count as one.
  std::string new_network(bool is_v6) {
    return is_v6 ? "2001:db8:1:" + std::to_string(++users_ % 10'000) : new_address();
  }
  std::string address_in(const std::string& network) {
    if (network.find(':') == std::string::npos) return network;
    return network + "::" + std::to_string(1 + tape_.choose(9'000));
  }
  void guess(const std::string& network, const std::string& email, bool is_right);
  void must_wait(const HttpAnswer& answer, const Allowance& pair, const Allowance& network, Instant since,
                 Instant until) const;
  std::vector<std::pair<std::string, bool>> some_passwords(const std::string& email);
  std::string in_some_case(std::string text);
  void try_new_password(User& user, const std::string& password, bool is_good);

  // With a token that is made of this secret.
  HttpAnswer recover(const std::string& body, std::string_view secret);

  // For trials at a single node.
  HostId node_ = 0;
  uint32_t boots_ = 0;
  std::map<std::string, Allowance> by_pair_;  // by network and user
  std::map<std::string, Allowance> by_network_;
};

}  // namespace

std::vector<Trials::Trial> LoginTrials::all() {
  return {
      {"guesses have their price", true, 130, [this] { guesses_have_their_price(); }},
      {"passwords are hard to guess", true, 300, [this] { passwords_are_hard_to_guess(); }},
      {"clients behind proxies", true, 200, [this] { clients_behind_proxies(); }},
      {"what operators write is understood", true, 100, [this] { what_operators_write(); }},
      {"lost passwords are recovered", true, 250, [this] { lost_passwords_are_recovered(); }},
  };
}

std::unique_ptr<Trials> login_trials(Examination& shared) { return std::make_unique<LoginTrials>(shared); }

// Logs in at the node, and compares the answer with what the allowances permit. Only wrong passwords count.
void LoginTrials::guess(const std::string& network, const std::string& email, bool is_right) {
  Allowance& pair = by_pair_
                        .try_emplace(network + " " + email, limits::kLoginFailuresPerUser,
                                     limits::kLoginFailurePerUserRefill)
                        .first->second;
  Allowance& all =
      by_network_
          .try_emplace(network, limits::kLoginFailuresPerAddress, limits::kLoginFailurePerAddressRefill)
          .first->second;
  const Instant since = host(node_).clock().mono;
  const HttpAnswer answer = request(login_of(
      node_, email, is_right ? "seven grey herons wait" : "a wrong guess", coming_from(address_in(network))));
  if (host(node_).boots() != boots_) throw GiveUp{};  // a process that ends forgets the guesses
  const Instant until = host(node_).clock().mono;
  if (answer.status == 429) return must_wait(answer, pair, all, since, until);
  if (std::max(pair.least_wait(until), all.least_wait(until)) > Duration{0})
    fail("somebody may guess more often than the limits allow");
  expect(answer, is_right ? 200 : 401, is_right ? "a right password" : "a wrong password");
  if (is_right) return;
  pair.spend(since, until);
  all.spend(since, until);
}

// The answer says for how long.
void LoginTrials::must_wait(const HttpAnswer& answer, const Allowance& pair, const Allowance& network,
                            Instant since, Instant until) const {
  const Duration most = std::max(pair.most_wait(since), network.most_wait(since));
  const Duration least = std::max({pair.least_wait(until), network.least_wait(until), Duration{1}});
  if (most <= Duration{0}) fail("somebody must wait who has guessed less than the limits allow");
  const auto told = static_cast<int64_t>(number_after(answer.headers, "Retry-After: "));
  if (told < std::chrono::ceil<std::chrono::seconds>(least).count() ||
      told > std::chrono::ceil<std::chrono::seconds>(most).count())
    fail("somebody must wait for " + std::to_string(in_ms(least)) + " to " + std::to_string(in_ms(most)) +
         " ms, and is told to wait for " + std::to_string(told) + " s");
}

// At one node, because the others hear of guesses a little later. Most guesses are about users who don't
// exist.
void LoginTrials::guesses_have_their_price() {
  node_ = any();
  boots_ = host(node_).boots();
  by_pair_.clear();
  by_network_.clear();
  const User user = make_user(node_, "viewer");
  const bool is_v6 = tape_.chance(400);
  const std::string crowded = new_network(is_v6);
  const std::string elsewhere = new_network(is_v6);
  const std::string nobody = "nobody" + std::to_string(users_) + "-";
  // What isn't used can't be saved up.
  guess(crowded, nobody + "0", false);
  pass(tape_.between(6s, 10s));
  const uint32_t most = limits::kLoginFailuresPerAddress / limits::kLoginFailuresPerUser;
  for (uint32_t one = 1; one <= most + 1; ++one) {
    for (uint32_t i = 0; i <= limits::kLoginFailuresPerUser; ++i)
      guess(crowded, nobody + std::to_string(one), false);
  }
  // Now all attempts from there are refused. Further ones don't affect the user.
  for (uint32_t i = 0; i <= limits::kLoginFailuresPerUser; ++i) guess(crowded, user.email, tape_.chance(500));
  guess(elsewhere, user.email, true);
  for (int i = 0; i < 2; ++i) {
    pass(tape_.between(2s, 4s));
    for (int j = 0; j < 3; ++j) guess(crowded, user.email, tape_.chance(700));
  }
  for (uint32_t i = 0; i <= limits::kLoginFailuresPerUser; ++i)
    guess(elsewhere, user.email, tape_.chance(100));
  if (tape_.chance(300)) pass(profile_.by_slowest_clock(limits::kLoginFailurePerUserRefill));
  for (int i = 0; i < 3; ++i) guess(elsewhere, user.email, tape_.chance(300));
  delete_user(user.id);
}

std::string LoginTrials::in_some_case(std::string text) {
  const uint32_t how_often = tape_.choose(3) * 500;
  for (char& c : text) {
    if (c >= 'a' && c <= 'z' && tape_.chance(how_often)) c = static_cast<char>(c - 'a' + 'A');
  }
  return text;
}

// Passwords, and whether each of them is good.
std::vector<std::pair<std::string, bool>> LoginTrials::some_passwords(const std::string& email) {
  const auto letters = [](size_t from, size_t count) { return std::string(kApart).substr(from, count); };
  const std::string word = kGuessableWords[tape_.choose(std::size(kGuessableWords))];
  const std::string sequence = kSequences[tape_.choose(std::size(kSequences))];
  const size_t from = tape_.choose(3);
  std::string long_text;
  while (long_text.size() <= limits::kPasswordBytesMax) long_text += "seven grey herons wait ";
  std::vector<std::pair<std::string, bool>> passwords{
      {"sad deer fo", false},  // a character too few
      {"sad deer fog", true},
      {"корова пляш", false},  // characters count, not bytes
      {"корова пляше", true},
      {long_text.substr(0, limits::kPasswordBytesMax), true},
      {long_text.substr(0, limits::kPasswordBytesMax + 1), false},
      {"sad deer fosad deer fosad deer fo", false},  // what is repeated counts once
      {"sad deer fogsad deer fog", true},
      {email, false},
      // Besides what anybody would try, five different characters are needed.
      {word + letters(from, 4), false},
      {word + letters(from, 5), true},
      {letters(from, 4) + word, false},
      {letters(from, 5) + word, true},
      {sequence + letters(0, 3), false},  // the first of a sequence counts
      {sequence + letters(0, 4), true},
      {std::string(12 + tape_.choose(20), 'z'), false},
  };
  for (auto& [password, is_good] : passwords) password = in_some_case(password);
  return passwords;
}

// Users choose one when they are made, change it themselves, or get one from an administrator.
void LoginTrials::try_new_password(User& user, const std::string& password, bool is_good) {
  std::string body;
  json::Writer out(body);
  out.begin_object();
  Question question{any(), "POST", "/api/v1/users", admin_.token, "", ""};
  // Only the user's own address is a bad password.
  const uint32_t way = password.find('@') == std::string::npos ? tape_.choose(3) : 1 + tape_.choose(2);
  if (way == 0) {
    out.field("email", "lovely" + std::to_string(++users_) + "@sim.example").field("name", "Ada Lovelace");
    out.field("role", "viewer").field("password", password);
  } else if (way == 1) {
    question.method = "PUT";
    question.path += "/" + user.id;
    out.field("password", password);
  } else {
    question.path = "/api/v1/auth/change-password";
    question.token = visit(any(), user).token;
    out.field("current_password", user.password).field("new_password", password);
  }
  out.finish();
  question.body = body;
  const HttpAnswer answer = request(question);
  const std::string what = (is_good ? "the good password " : "the bad password ") + password;
  if (!is_good) {
    expect_problem(answer, 422, "invalid_fields", what);
    const std::string field = way == 2 ? "new_password" : "password";
    if (answer.body.find("\"field\":\"" + field + "\"") == std::string::npos)
      fail(what + " is refused for another reason: " + answer.body);
    return;
  }
  expect(answer, way == 0 ? 201 : 200, what);
  if (way == 0) return delete_user(text_between(answer.body, "\"id\":\"", "\""));
  user.password = password;
  (void)visit(any(), user);
  // The password isn't truncated, extended or normalised.
  for (const std::string& other : {password + " ", password.substr(0, password.size() - 1)}) {
    expect(request(login_of(any(), user.email, other, coming_from(new_address()))), 401,
           "a password that is almost right");
  }
}

void LoginTrials::passwords_are_hard_to_guess() {
  User user = make_user(any(), "viewer");
  user.email = "lovely" + std::to_string(++users_) + "@sim.example";
  change_user(user.id, R"({"name":"Ada Lovelace","email":")" + user.email + "\"}");
  for (const auto& [password, is_good] : some_passwords(user.email))
    try_new_password(user, password, is_good);
  delete_user(user.id);
}

// Proxies write addresses in several forms. Nodes here trust only proxies on their own machine, and one of
// them has sent the request.
void LoginTrials::clients_behind_proxies() {
  std::string many_hops;
  for (size_t i = 1; i < limits::kForwardedHopsMax; ++i) many_hops += ", 127.0.0.1";
  const User user = make_user(any(), "viewer");
  for (const auto& [forwarded, address] :
       std::vector<std::pair<std::string, std::string>>{{"203.0.113.9:4711", "203.0.113.9"},
                                                        {"  203.0.113.9  ", "203.0.113.9"},
                                                        {"::ffff:203.0.113.9", "203.0.113.9"},
                                                        {"2001:DB8:0::5", "2001:db8::5"},
                                                        {"[2001:db8::5]", "2001:db8::5"},
                                                        {"[2001:db8::5]:443", "2001:db8::5"},
                                                        {"forged, 203.0.113.9, ::1", "203.0.113.9"},
                                                        {"203.0.113.9, 198.51.100.7", "198.51.100.7"},
                                                        {"127.0.0.1, ::1", "127.0.0.1"},
                                                        {"203.0.113.9" + many_hops, "203.0.113.9"},
                                                        // Who writes this can't be trusted.
                                                        {"203.0.113.9, 127.0.0.1" + many_hops, "127.0.0.1"},
                                                        {"203.0.113.9, unknown", "127.0.0.1"},
                                                        {"203.0.113.9:65536", "127.0.0.1"},
                                                        {"[203.0.113.9]:80", "127.0.0.1"},
                                                        {"[2001:db8::5", "127.0.0.1"},
                                                        {"2001:db8::5::1", "127.0.0.1"}}) {
    const Visit one = visit(any(), user, coming_from(forwarded));
    const HttpAnswer me = request({any(), "GET", "/api/v1/auth/me", one.token, "", ""});
    expect(me, 200, "who is logged in");
    if (const std::string shown = text_between(me.body, "\"address\":\"", "\""); shown != address)
      fail("a client at " + forwarded + " counts as one at " + shown);
  }
  delete_user(user.id);
}

HttpAnswer LoginTrials::recover(const std::string& body, std::string_view secret) {
  const HostId node = any();
  SimCrypto crypto(secret, 4);
  const std::string cluster = host(node).node().raft().hard_state().cluster_id.hex();
  return request({node, "POST", "/api/v1/auth/recover", "", body,
                  "Authorization: Recovery " + auth::user_recovery_token(cluster, body, crypto) + "\r\n" +
                      coming_from(new_address())});
}

// With the cluster secret, and only with it, a user gets a new password without the old one.
void LoginTrials::lost_passwords_are_recovered() {
  User user = make_user(any(), tape_.chance(500) ? "admin" : "viewer");
  const Visit before = visit(any(), user);
  const std::string asked = R"({"email":")" + user.email + "\"}";
  const HttpAnswer found = recover(asked, kClusterSecret);
  expect(found, 200, "asking about a user with the cluster secret");
  const std::string revision = std::to_string(number_after(found.body, "\"mod_revision\":"));
  const auto change_to = [&](const std::string& password) {
    return R"({"email":")" + user.email + R"(","password":")" + password + R"(","mod_revision":)" + revision +
           "}";
  };
  const std::string change = change_to("nine quick red foxes");
  for (const std::string& body : {asked, std::string(R"({"email":"nobody@sim.example"})"), change})
    expect_problem(recover(body, "another secret"), 401, "unauthorized", "a recovery without the secret");
  (void)visit(any(), user);
  expect_problem(recover(change_to("password1234"), kClusterSecret), 422, "invalid_fields",
                 "a recovery with a weak password");
  expect(recover(change, kClusterSecret), 200, "a recovery");
  expect_problem(recover(change, kClusterSecret), 412, "precondition_failed", "a recovery that is repeated");
  expect(request(login_of(any(), user.email, user.password, coming_from(new_address()))), 401,
         "a login with the lost password");
  user.password = "nine quick red foxes";
  (void)visit(any(), user);
  pass_until_known();
  expect(request({any(), "GET", "/api/v1/auth/me", before.token, "", ""}), 401,
         "a session from before the recovery");
  delete_user(user.id);
}

// Settings and join tokens, which no simulated machine reads.
void LoginTrials::what_operators_write() {
  using auth::TrustedProxies;
  const auto trusts = [&](const std::string& setting, const char* address) {
    const std::variant<TrustedProxies, std::string> proxies = TrustedProxies::parse(setting);
    if (const auto* why = std::get_if<std::string>(&proxies)) fail("trusted proxies are refused: " + *why);
    return std::get<TrustedProxies>(proxies).contains(auth::parse_ip(address).value());
  };
  const std::string setting = "192.0.2.7, 10.16.0.0/12,fd00::/8 , 198.51.100.128/25, 2001:db8::/127";
  for (const char* address : {"192.0.2.7", "::ffff:192.0.2.7", "10.16.0.0", "10.31.255.255", "fdff::1",
                              "198.51.100.128", "198.51.100.255", "2001:db8::1"}) {
    if (!trusts(setting, address)) fail(std::string("the proxy ") + address + " isn't trusted");
  }
  for (const char* address : {"192.0.2.6", "192.0.2.8", "10.15.255.255", "10.32.0.0", "fe00::1", "127.0.0.1",
                              "198.51.100.127", "198.51.101.128", "2001:db8::2", "::c000:207"}) {
    if (trusts(setting, address)) fail(std::string("the proxy ") + address + " is trusted");
  }
  if (trusts("", "127.0.0.1") || !trusts("0.0.0.0/0", "127.0.0.1") || trusts("0.0.0.0/0", "::1"))
    fail("trusted proxies are misunderstood");
  std::string many = "192.0.2.0";
  for (size_t i = 1; i < limits::kTrustedProxiesMax; ++i) many += ",192.0.2." + std::to_string(i);
  if (!trusts(many, "192.0.2.9")) fail("not as many proxies are trusted as may be");
  for (const std::string& wrong :
       {std::string("10.0.0.1/8"), std::string("10.0.0.0/33"), std::string("fd00::/129"),
        std::string("10.0.0.0/"), std::string("proxy"), std::string("192.0.2.1;"), many + ",192.0.2.200"}) {
    if (std::holds_alternative<TrustedProxies>(TrustedProxies::parse(wrong)))
      fail("trusted proxies are understood that make no sense: " + wrong);
  }
  auth::JoinToken token{std::string(auth::kJoinSecretBytes, 's'), std::string(auth::kPinBytes, 'p'), {}};
  for (uint32_t i = tape_.choose(limits::kMembersMax) + 1; i > 0; --i)
    token.endpoints.push_back("n" + std::to_string(i) + ":8443");
  const std::string text = auth::format_join_token(token);
  const auto understood = auth::parse_join_token(text);
  if (!std::holds_alternative<auth::JoinToken>(understood) || std::get<auth::JoinToken>(understood) != token)
    fail("a join token isn't understood: " + text);
  for (const std::string& wrong : {text.substr(1), text.substr(0, text.find('@')), text + ",,x"}) {
    if (std::holds_alternative<auth::JoinToken>(auth::parse_join_token(wrong)))
      fail("a damaged join token is understood: " + wrong);
  }
}

}  // namespace patronus::sim
