// Trials about the links between nodes. After any fault of a node or of the network, each pair of nodes soon
// has its links again, and exchanges the latest reports.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/node/belonging/limits.h"
#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/node/peers/limits.h"
#include "io/protocols/auth/limits.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class LinkTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  // The time until what is on its way has arrived.
  void pass_on_the_way() { pass(2 * profile_.latency_max + 1ms); }
  void links_come_back();
  void a_name_has_several_addresses();
  void a_node_is_found_where_it_moved();
  void forgotten_addresses_are_dialled_no_more();
  void a_lost_node_is_told_once();
  void failed_logins_count_everywhere();
  void everybody_knows_how_the_others_are();
  void guesses_elsewhere_have_their_price();
  void the_last_guess_is_told_once();

  // Which pair of nodes has not exactly one link in this direction; empty if there is none.
  std::string wrong_link() const;
  void expect_linked(Duration patience, const std::string& event);
  // Call it first. From then on the DNS server always answers.
  void begin_linked();
  void expect_rest();
  std::string trouble();
  void move(Host& one, const std::string& to);
  void expect_told(const Host& about, NoticeKind kind, const std::map<HostId, uint64_t>& before,
                   uint64_t times) const;
  User make_user_with_long_address(HostId node);
  void expect_report(HostId node, const Host& about);
};

// How it is dialled by name, and by an address that DNS returns.
bool is_usual_place(const Host& one, const std::string& address) {
  return address == one.name() + ":7443" || address == "10.0.0." + std::to_string(one.id() + 1) + ":7443";
}

}  // namespace

std::vector<Trials::Trial> LinkTrials::all() {
  enum class Dns : uint8_t { kNever, kPerhaps, kAlways };
  const auto apart = [this](Dns dns, void (LinkTrials::*trial)()) {
    return [this, dns, trial] {
      Profile profile = calm_profile(tape_.chance(250) ? 5 : 3);
      profile.by_name = dns == Dns::kAlways || (dns == Dns::kPerhaps && tape_.chance(500));
      profile.certificates = tape_.chance(500);
      try_apart(profile, Special{}, trial);
    };
  };
  return {
      {"links come back", true, apart(Dns::kPerhaps, &LinkTrials::links_come_back)},
      {"a name has several addresses", true, apart(Dns::kNever, &LinkTrials::a_name_has_several_addresses)},
      {"a node is found where it moved", true,
       apart(Dns::kPerhaps, &LinkTrials::a_node_is_found_where_it_moved)},
      {"forgotten addresses are dialled no more", true,
       apart(Dns::kAlways, &LinkTrials::forgotten_addresses_are_dialled_no_more)},
      {"a lost node is told once", true, apart(Dns::kNever, &LinkTrials::a_lost_node_is_told_once)},
      {"failed logins count everywhere", true,
       apart(Dns::kPerhaps, &LinkTrials::failed_logins_count_everywhere)},
      {"everybody knows how the others are", true,
       apart(Dns::kPerhaps, &LinkTrials::everybody_knows_how_the_others_are)},
  };
}

std::unique_ptr<Trials> link_trials(Examination& shared) { return std::make_unique<LinkTrials>(shared); }

std::string LinkTrials::wrong_link() const {
  for (const Host* from : nodes_) {
    for (const Host* to : nodes_) {
      const size_t links = network_.links(from->id(), to->id());
      if (links != (from == to ? 0 : 1))
        return from->name() + " has " + std::to_string(links) + " links to " + to->name();
    }
  }
  return {};
}

void LinkTrials::expect_linked(Duration patience, const std::string& event) {
  const Instant limit = events_.now() + patience;
  while (!wrong_link().empty()) {
    if (events_.now() >= limit)
      fail(wrong_link() + " " + std::to_string(in_ms(patience)) + " ms after " + event);
    pass(1ms);
  }
}

void LinkTrials::begin_linked() {
  for (Host* one : nodes_) one->heal();
  expect_linked(10s, "the cluster was founded");
}

// No node is dialled without need. Several addresses may lead to the same node, and each is tried once.
void LinkTrials::expect_rest() {
  pass(limits::kRedialDelayMax);
  size_t dials = 0;
  network_.set_places([&dials](HostId, const std::string&, size_t) {
    ++dials;
    return Network::Place::kNode;
  });
  pass(3s);
  network_.set_places({});
  if (dials > 4 * nodes_.size() * nodes_.size())
    fail("nodes dial each other " + std::to_string(dials) + " times though all are linked");
  expect_linked(limits::kRedialDelayMax + 1s, "all were linked");
}

// Lets something happen, and returns what.
std::string LinkTrials::trouble() {
  Host& one = host(any());
  const uint32_t kind = tape_.choose(4);
  if (kind < 2) {
    // After a power failure the others get no message, and notice it only after five seconds.
    one.crash(kind == 0);
    pass(tape_.between(1ms, kind == 0 ? 800ms : 4s));
    one.start();
    return one.name() + (kind == 0 ? " came back after a power failure" : " was started again");
  }
  if (kind == 2) {
    for (uint32_t left = 1 + tape_.choose(6); left > 0; --left) (void)network_.reset_one();
    return "connections were reset";
  }
  for (const HostId other : others(one.id())) {
    network_.cut(one.id(), other);
    if (tape_.chance(700)) network_.cut(other, one.id());
  }
  pass(tape_.between(10ms, 9s));
  network_.heal_all();
  // A dial that was under way ends only after its timeout.
  pass(limits::kDialTimeout);
  return one.name() + " was cut off";
}

void LinkTrials::links_come_back() {
  begin_linked();
  for (int round = 0; round < 3; ++round) {
    // If a machine fails during a greeting and is back at once, that greeting must first time out.
    pass(8 * profile_.latency_max + 20ms);
    const std::string event = trouble();
    // A dial that came while the machine was down may have to time out. Who finds the others by name may have
    // to look it up first.
    expect_linked(limits::kDialTimeout + 2 * limits::kRedialDelayMax + (profile_.by_name ? 4s : 1s), event);
    wait_until_ready();
  }
  expect_rest();
}

// Only one of the addresses leads to the node. There is no answer at the others.
void LinkTrials::a_name_has_several_addresses() {
  begin_linked();
  const size_t count = 2 + tape_.choose(2);
  const size_t right = tape_.choose(static_cast<uint32_t>(count));
  network_.set_places([count, right](HostId, const std::string&, size_t attempt) {
    return attempt % count == right ? Network::Place::kNode : Network::Place::kIsSilent;
  });
  for (Host* one : nodes_) one->crash(false);
  for (Host* one : nodes_) one->start();
  // A dial that comes while a node is only starting leads nowhere, and then the next address is tried.
  const Duration patience =
      2 * static_cast<int64_t>(count) * (limits::kDialTimeout + limits::kRedialDelayMax);
  expect_linked(patience, "all were started again");
  wait_until_ready();
  // From now on it is known which address is right, so that no dial has to time out. Only a dial that a node
  // ends by itself makes it go on to the next one.
  bool is_known = false;
  for (int tries = 0; tries < 8 && !is_known; ++tries) {
    // A connection that breaks before the nodes have greeted each other is a failed dial.
    pass(8 * profile_.latency_max + 20ms);
    for (int i = 0; i < 4; ++i) (void)network_.reset_one();
    const Instant since = events_.now();
    expect_linked(patience, "connections were reset");
    is_known = events_.now() - since < limits::kDialTimeout;
  }
  if (!is_known) fail("nodes forget which address of a name has led to a node");
}

// The node announces its new address, and nothing listens at the former one.
void LinkTrials::move(Host& one, const std::string& to) {
  const bool is_silent = tape_.chance(500);
  one.crash(false);
  one.announce(to);
  network_.set_places([&one, to, is_silent](HostId, const std::string& address, size_t) {
    const bool is_new = address == one.name() + ":7999";
    if (!is_new && !is_usual_place(one, address)) return Network::Place::kNode;
    if (is_new != to.empty()) return Network::Place::kNode;
    return is_silent ? Network::Place::kIsSilent : Network::Place::kRefuses;
  });
  one.start();
  expect_linked(limits::kOtherAddressPatience + 10s, one.name() + " moved");
  wait_until_ready();
}

void LinkTrials::a_node_is_found_where_it_moved() {
  begin_linked();
  Host& one = host(any());
  move(one, one.name() + ":7999");
  move(one, "");
}

// A DNS name leads to others for a moment, perhaps to far more than there can be nodes.
void LinkTrials::forgotten_addresses_are_dialled_no_more() {
  begin_linked();
  Host& one = host(any());
  NameAnswer answer;
  for (const Host* node : nodes_)
    answer.addresses.push_back("10.0.0." + std::to_string(node->id() + 1) + ":7443");
  for (uint32_t left = 1 + tape_.choose(40); left > 0; --left)
    answer.addresses.push_back("192.0.2." + std::to_string(1 + tape_.choose(250)) + ":7443");
  std::map<std::string, bool> all;  // whether the node should dial it
  for (const std::string& address : answer.addresses) all[address] = false;
  size_t places = limits::kNameAddressesMax;
  for (auto& [address, is_taken] : all) {
    is_taken = places > 0;
    places -= is_taken ? 1 : 0;
  }
  std::map<std::string, size_t> dials;
  network_.set_places([&dials, id = one.id()](HostId from, const std::string& address, size_t) {
    if (from == id) ++dials[address];
    return Network::Place::kNode;
  });
  const auto look = [&](bool is_known, const std::string& when) {
    dials.clear();
    pass(limits::kDialTimeout + 2 * limits::kRedialDelayMax);
    for (const auto& [address, is_taken] : all) {
      if (address.starts_with("192.") && dials.contains(address) != (is_known && is_taken))
        fail(one.name() + (dials.contains(address) ? " dials " : " does not dial ") + address + " " + when);
    }
  };
  one.tell_addresses(answer);
  look(true, "at first");
  pass(limits::kNameAddressKept - 9s);
  look(true, "before its time is over");
  pass(10s);
  look(false, "long after its name has led there");
  network_.set_places({});
  expect_linked(1s, "a name led to others for a moment");
}

void LinkTrials::expect_told(const Host& about, NoticeKind kind, const std::map<HostId, uint64_t>& before,
                             uint64_t times) const {
  for (const HostId other : others(about.id())) {
    const uint64_t told = host(other).told(kind) - before.at(other);
    if (told != times)
      fail(host(other).name() + " says " + std::to_string(told) + " times, not " + std::to_string(times) +
           ", that " + about.name() + " is " + (kind == NoticeKind::kReached ? "" : "not ") + "reached");
  }
}

// The end of the problem is logged too. The log doesn't repeat a line at each attempt or restart.
void LinkTrials::a_lost_node_is_told_once() {
  begin_linked();
  for (uint32_t rounds = 1 + tape_.choose(2); rounds > 0; --rounds) {
    Host& lost = host(any());
    std::map<HostId, uint64_t> unreached;
    std::map<HostId, uint64_t> reached;
    for (const Host* one : nodes_) {
      unreached[one->id()] = one->told(NoticeKind::kUnreached);
      reached[one->id()] = one->told(NoticeKind::kReached);
    }
    lost.crash(false);
    pass(limits::kUnreachedPatience - 100ms);
    expect_told(lost, NoticeKind::kUnreached, unreached, 0);
    pass(2 * limits::kRedialDelayMax + 2s);
    expect_told(lost, NoticeKind::kUnreached, unreached, 1);
    expect_told(lost, NoticeKind::kReached, reached, 0);
    lost.start();
    expect_linked(limits::kDialTimeout + 2 * limits::kRedialDelayMax + 1s,
                  lost.name() + " was started again");
    wait_until_ready();
    pass(8 * profile_.latency_max + 20ms);  // they still have to greet each other
    expect_told(lost, NoticeKind::kUnreached, unreached, 1);
    expect_told(lost, NoticeKind::kReached, reached, 1);
  }
}

// Often as long as it may be.
User LinkTrials::make_user_with_long_address(HostId node) {
  const std::string server = "@sim.example";
  User user{"", "user" + std::to_string(++users_), "seven grey herons wait"};
  const size_t least = user.email.size() + server.size();
  const size_t size = tape_.chance(600)
                          ? limits::kEmailBytesMax
                          : least + tape_.choose(static_cast<uint32_t>(limits::kEmailBytesMax - least));
  user.email += std::string(size - least, 'e') + server;
  expect(ask(ask_as_admin(node, "POST", "/api/v1/users",
                          R"({"email":")" + user.email +
                              R"(","name":"Somebody","role":"viewer","password":")" + user.password + "\"}")),
         201, "making a user with a long address");
  return user;
}

void LinkTrials::failed_logins_count_everywhere() {
  begin_linked();
  const HostId first = any();
  const User user = make_user_with_long_address(first);
  User guess = user;
  guess.password = "some wrong password";
  const std::string origin =
      std::string("X-Forwarded-For: ") +
      (tape_.chance(500) ? "198.51.100.23" : "2001:db80:1234:5678:9abc:def0:1234:5678") + "\r\n";
  for (uint32_t i = 0; i < limits::kLoginFailuresPerUser; ++i) {
    if (const int status = log_in(first, guess, origin).status; status != 401)
      fail("a wrong password is answered " + std::to_string(status));
  }
  pass_on_the_way();
  for (const HostId other : others(first)) {
    // What nodes tell each other may get lost, so one or two guesses may not be counted.
    int status = 401;
    for (int i = 0; i < 3 && status == 401; ++i) status = log_in(other, guess, origin).status;
    if (status != 429)
      fail(host(other).name() + " answers " + std::to_string(status) + " after too many wrong passwords at " +
           host(first).name());
    if (log_in(other, user).status != 200) fail("a user can't log in because somebody else has guessed");
  }
  guesses_elsewhere_have_their_price();
  the_last_guess_is_told_once();
}

// Until all nodes know of the guesses, an attacker has more attempts than the limit, and must wait longer for
// that afterwards, at all nodes.
void LinkTrials::guesses_elsewhere_have_their_price() {
  constexpr Duration kDelay = 500ms;
  const std::vector<HostId> far = others(leader()->id());
  for (const auto& [from, to] : {std::pair{far[0], far[1]}, {far[1], far[0]}})
    network_.slow_down(from, to, kDelay);
  const std::string body =
      R"({"email":"nobody)" + std::to_string(++users_) + R"(@sim.example","password":"no"})";
  const auto guess = [&](HostId node) {
    return Question{node, "POST", "/api/v1/auth/login", "", body, "X-Forwarded-For: 198.51.100.24\r\n"};
  };
  const Instant since = events_.now();
  int64_t told = 0;
  for (uint32_t i = 0; i < limits::kLoginFailuresPerUser; i += 2) {
    for (const HttpAnswer& answer : ask_all({guess(far[0]), guess(far[1]), guess(far[0]), guess(far[1])}))
      told += answer.status == 401 ? 1 : 0;
  }
  pass(kDelay);
  pass_on_the_way();
  network_.speed_up_all();
  // What nodes tell each other may get lost, so one or two guesses may not be counted.
  const int64_t most = told - int64_t{limits::kLoginFailuresPerUser} + 1;
  for (const Host* one : nodes_) {
    const HttpAnswer answer = ask(guess(one->id()));
    const Duration wait = std::chrono::seconds(number_after(answer.headers, "Retry-After: "));
    const Duration least = (most - 2) * limits::kLoginFailurePerUserRefill - (events_.now() - since);
    if (least > Duration{0} && (answer.status != 429 || wait < least))
      fail("after " + std::to_string(told) + " wrong passwords at two nodes, " + one->name() + " answers " +
           std::to_string(answer.status) + ", to wait for " + std::to_string(in_ms(wait)) + " ms");
  }
}

// If two nodes check one password each, and only one more may be guessed, the later one tells nothing, once
// it has heard of the other.
void LinkTrials::the_last_guess_is_told_once() {
  // The delays of the last step may have broken links, and news is sent only once.
  pass(limits::kRedialDelayMax);
  expect_linked(10s, "the network is fast again");
  for (int i = 0; i < 8; ++i) {
    const std::string name = "nobody" + std::to_string(++users_);
    const std::string origin = "X-Forwarded-For: 198.51.100." + std::to_string(30 + i) + "\r\n";
    const std::string body = R"({"email":")" + name + R"(@sim.example","password":"no"})";
    // A node that has got some news twice refuses a guess early, and that one doesn't count.
    uint32_t told = 0;
    for (uint32_t guess = 1; guess < limits::kLoginFailuresPerUser; ++guess)
      told += log_in(any(), {"", name + "@sim.example", "no"}, origin).status == 401 ? 1U : 0U;
    pass_on_the_way();
    const HostId first = any();
    begin(0, {first, "POST", "/api/v1/auth/login", "", body, origin});
    begin(1, {others(first)[0], "POST", "/api/v1/auth/login", "", body, origin});
    while (is_under_way(0) && is_under_way(1)) pass(1ms);
    pass(3 * profile_.latency_max + 1ms);
    const bool is_later = is_under_way(0) || is_under_way(1);
    const int statuses[] = {finish(0).status, finish(1).status};
    told += static_cast<uint32_t>(std::ranges::count(statuses, 401));
    if (is_later && told > limits::kLoginFailuresPerUser)
      fail("two nodes tell about one guess each, and only one more was allowed");
  }
}

// What a node says about another one must be what that one says about itself.
void LinkTrials::expect_report(HostId node, const Host& about) {
  const std::string path = "/api/v1/cluster/nodes/" + about.name();
  std::string wrong;
  for (int i = 0; i < 6; ++i) {
    const HttpAnswer shown = ask(get(node, path));
    expect(shown, 200, "what a node says about another one");
    const size_t report = shown.body.find("\"report\":{");
    wrong = report == std::string::npos ? "any report" : "";
    for (const ComponentView& part : components_of(about.node(), about.clock())) {
      const std::string text = "{\"name\":\"" + part.name + "\",\"ok\":" + (part.ok ? "true" : "false") + ",";
      if (wrong.empty() && shown.body.find(text, report) == std::string::npos) wrong = text;
    }
    if (wrong.empty()) return;
    pass(limits::kNodeReportInterval / 2);
  }
  fail(host(node).name() + " shows " + about.name() + " without " + wrong);
}

void LinkTrials::everybody_knows_how_the_others_are() {
  begin_linked();
  Host& one = host(any());
  one.set_wall_skew(tape_.chance(500) ? 3'600'000 : 0);
  pass(2 * limits::kNodeReportInterval);
  for (const HostId other : others(one.id())) {
    expect_report(other, one);
    expect_report(one.id(), host(other));
  }
  one.crash(true);
  pass(limits::kNodeReportValid + 500ms);
  for (const HostId other : others(one.id())) {
    const HttpAnswer shown = insist(get(other, "/api/v1/cluster/nodes/" + one.name()), 200,
                                    "what a node says about one that is off");
    if (shown.body.find("\"report\":null") == std::string::npos)
      fail(host(other).name() + " still repeats what was said by " + one.name() + ", which is off");
  }
}

}  // namespace patronus::sim
