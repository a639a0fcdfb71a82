// Trials about operators who add and remove machines, in small worlds of their own.
#include <algorithm>
#include <map>
#include <utility>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/node/belonging/limits.h"
#include "core/node/limits.h"
#include "core/node/member_reports.h"
#include "io/base/json/members.h"
#include "io/base/limits.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kMembersPath = "/api/v1/cluster/nodes";
// Long enough that nothing waits for a node that is removed by force.
constexpr Duration kLongGrace = 20s;

class MemberTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  void who_is_removed_serves_on();
  void who_is_expected_is_listed();
  void only_invited_machines_come_in();
  void a_wrong_address_is_corrected();
  void a_new_address_is_known_to_all();
  void a_dry_run_says_what_happens();

  bool is_forced() const { return profile_.leave_grace == kLongGrace; }
  void remove(Host& one);
  void expect_service(const Host& one, Duration since);
  void invite(const NodeId& id, const std::string& address, int status = 202);
  void refuse_mistakes();
  void expect_outside(Host& guest);
  void expect_address(const NodeId& id, const std::string& address);
  void try_without_doing(const NodeId& id, HostId down);
  static std::string numbered(HostId id) { return "10.0.0." + std::to_string(id + 1) + ":7443"; }
};

}  // namespace

std::vector<Trials::Trial> MemberTrials::all() {
  return {
      {"who is removed serves on", true,
       [this] {
         Profile profile = calm_profile(3);
         profile.leave_grace = tape_.chance(300) ? kLongGrace : tape_.between(0ms, 3s);
         profile.ceilings[static_cast<size_t>(Ceiling::kRemovedNodes)] = 3;
         try_apart(profile, {}, &MemberTrials::who_is_removed_serves_on);
       }},
      {"who is expected is listed", true,
       [this] { try_apart(calm_profile(3), {}, &MemberTrials::who_is_expected_is_listed); }},
      {"only invited machines come in", true,
       [this] {
         Profile profile = calm_profile(3);
         profile.extras = 1;
         Special special;
         special.auto_join = false;
         try_apart(profile, special, &MemberTrials::only_invited_machines_come_in);
       }},
      {"a wrong address is corrected", true,
       [this] {
         Profile profile = calm_profile(3);
         profile.extras = 1;
         try_apart(profile, {}, &MemberTrials::a_wrong_address_is_corrected);
       }},
      {"a new address is known to all", true,
       [this] {
         Profile profile = calm_profile(3);
         profile.extras = 1;
         try_apart(profile, {}, &MemberTrials::a_new_address_is_known_to_all);
       }},
      {"a dry run says what happens", true,
       [this] { try_apart(calm_profile(3), {}, &MemberTrials::a_dry_run_says_what_happens); }},
  };
}

std::unique_ptr<Trials> member_trials(Examination& shared) { return std::make_unique<MemberTrials>(shared); }

// More nodes are removed than the cluster remembers. Each of them can come back, but only with another disk.
void MemberTrials::who_is_removed_serves_on() {
  (void)insist(put(any(), "kept", "value"), 201, "a write");
  for (int round = 0; round < 5; ++round) {
    Host& one = host(any());
    remove(one);
    if (tape_.chance(400)) {
      one.start();
      world().wait_until(one.name() + " comes back with the disk with which it was removed, and stays",
                         4 * profile_.election_timeout + 15s, [&] { return !one.is_up(); });
    }
    replace_disk(one);
    world().wait_until_ready();
  }
  for (Host* one : nodes_) restart(*one);
  expect_one_state();
}

// Load balancers need this time to notice.
void MemberTrials::remove(Host& one) {
  const std::string path =
      kMembersPath + ("/" + one.name()) + (is_forced() ? "?allow_rejoin=1&force=1" : "?allow_rejoin=1");
  const Instant asked = events_.now();
  (void)insist(ask_as_admin(any(), "DELETE", path), 200, "removing " + one.name());
  const Duration grace = is_forced() ? Duration{0} : profile_.leave_grace;
  while (events_.now() + 500ms < asked + grace) {
    expect_service(one, events_.now() - asked);
    pass(50ms);
  }
  world().wait_until(
      one.name() + " is removed, and does not stop",
      grace + limits::kLeaveMargin + limits::kRemovedPatience + 4 * profile_.election_timeout + 5s,
      [&] { return !one.is_up(); });
  const Duration served = events_.now() - asked;
  if (!is_forced() && served < grace + limits::kLeaveMargin)
    fail(one.name() + " stops after " + std::to_string(in_ms(served)) + " ms, and should serve for " +
         std::to_string(in_ms(grace)));
}

void MemberTrials::expect_service(const Host& one, Duration since) {
  if (!one.is_up()) fail(one.name() + " is removed before its time");
  try {
    expect(ask(get(one.id(), "/api/v1/state/exam/kept?consistency=stale")), 200,
           "a read at a node that is being removed");
    if (since > 1s) {
      expect(ask({one.id(), "GET", "/health/ready", "", "", ""}), 404, "whether a node takes new clients");
      const HttpAnswer shown = ask(get(others(one.id()).front(), kMembersPath + ("/" + one.name())));
      if (json::text_of(read(shown), "standing") != "leaving")
        fail(one.name() + " is being removed, and another node shows " + shown.body);
    }
  } catch (const GiveUp&) {
    fail(one.name() + " ends with requests under way");
  }
}

void MemberTrials::invite(const NodeId& id, const std::string& address, int status) {
  const std::string node = R"({"id":")" + id + R"(","address":")" + address + "\"}";
  (void)insist(ask_as_admin(any(), "POST", kMembersPath, node), status, "adding " + id);
}

// Machines that are expected and haven't come yet: the cluster has exactly those that were asked for.
void MemberTrials::who_is_expected_is_listed() {
  refuse_mistakes();
  std::map<NodeId, std::string> expected;
  const auto name = [](uint32_t number) { return "spare-" + std::to_string(number); };
  for (int i = 0; i < 40; ++i) {
    const NodeId id = name(tape_.choose(6));
    const HostId node = any();
    if (tape_.chance(600)) {
      const std::string address = "10.0.0." + std::to_string(50 + tape_.choose(100)) + ":7443";
      const bool has_room = expected.contains(id) || expected.size() + nodes_.size() < limits::kMembersMax;
      const std::string body = R"({"id":")" + id + R"(","address":")" + address + "\"}";
      const HttpAnswer answer = insist(ask_as_admin(node, "POST", kMembersPath, body), has_room ? 202 : 409,
                                       "a machine more than " + std::to_string(expected.size()));
      if (has_room) expected[id] = address;
      if (!has_room) expect_problem(answer, 409, "too_many_nodes", "one machine too many");
    } else {
      (void)insist(ask_as_admin(node, "DELETE", kMembersPath + ("/" + id)),
                   expected.erase(id) == 1 ? 200 : 404, "removing " + id);
    }
    expect_one_state();  // nodes may learn of the change a moment after it was confirmed
    const HttpAnswer shown = ask(get(node, kMembersPath));
    const std::string& listed = shown.body;
    const picojson::value answer = read(shown);
    for (const picojson::value& one : json::array_of(answer, "nodes")) {
      const bool is_expected = json::text_of(one, "id").starts_with("spare-");
      if ((json::text_of(one, "standing") == "expected") != is_expected ||
          (json::text_of(one, "voter") == "false") != is_expected ||
          (is_expected && json::text_of(one, "healthy") != "false"))
        fail("who hasn't come yet is shown as if it had, or the other way round: " + one.serialize());
    }
    const auto& wanted = leader()->node().store().members().wanted();
    for (uint32_t number = 0; number < 6; ++number) {
      const auto known = wanted.find(name(number));
      const auto asked = expected.find(name(number));
      const bool is_same = (known == wanted.end()) == (asked == expected.end()) &&
                           (known == wanted.end() || known->second.peer_address == asked->second);
      const bool is_listed = listed.find("\"id\":\"" + name(number) + "\"") != std::string::npos;
      if (!is_same || is_listed != (asked != expected.end()))
        fail(name(number) + " is " + (asked == expected.end() ? "not " : "") + "expected, not as in " +
             listed);
    }
  }
}

void MemberTrials::refuse_mistakes() {
  for (const auto& [body, status] : {std::pair{R"({"id":"a node","address":"10.0.0.9:7443"})", 422},
                                     {R"({"id":"..","address":"10.0.0.9:7443"})", 422},
                                     {R"({"id":"spare","address":"nowhere"})", 422},
                                     {R"({"id":"spare"})", 400},
                                     {R"({"address":"10.0.0.9:7443"})", 400},
                                     {R"({"id":"spare","address":"10.0.0.9:7443","role":"leader"})", 400}})
    expect(ask(ask_as_admin(any(), "POST", kMembersPath, body)), status, std::string("adding ") + body);
  const Host& one = *nodes_.front();
  const std::string member = R"({"id":")" + one.name() + R"(","address":"10.0.0.9:7443"})";
  expect_problem(insist(ask_as_admin(any(), "POST", kMembersPath, member), 409, "adding a member"), 409,
                 "already_member", "adding a member");
  expect_problem(
      insist(ask_as_admin(any(), "DELETE", std::string(kMembersPath) + "/nobody"), 404, "removing nobody"),
      404, "unknown_node", "removing nobody");
  expect_problem(insist(ask_as_admin(any(), "POST", "/api/v1/admin/reinit/nobody"), 404, "rebuilding nobody"),
                 404, "unknown_node", "rebuilding nobody");
}

// Neither a new machine nor a new disk, unless the disk was damaged: then the machine is known.
void MemberTrials::only_invited_machines_come_in() {
  Host& guest = world().host(profile_.nodes);
  guest.start();
  expect_outside(guest);
  for (int round = 0; round < 2; ++round) {
    invite(guest.name(), numbered(guest.id()));
    world().wait_until(guest.name() + " is invited, and is not taken in", 60s,
                       [&] { return has_vote(guest); });
    expect_address(guest.name(), numbered(guest.id()));
    if (round > 0) break;
    guest.crash(true);
    guest.wipe_disk();
    guest.start();
    expect_outside(guest);
    (void)insist(ask_as_admin(any(), "DELETE", kMembersPath + ("/" + guest.name() + "?allow_rejoin=1")), 200,
                 "removing a lost disk");
  }
  nodes_.push_back(&guest);
  Host& damaged = host(any());
  damaged.crash(true);
  damaged.damage_disk();
  damaged.start();
  world().wait_until(damaged.name() + " is not taken in again after its disk was damaged", 60s,
                     [&] { return has_vote(damaged); });
  world().wait_until_ready();
}

void MemberTrials::expect_outside(Host& guest) {
  pass(2 * profile_.election_timeout + 3s);
  if (has_vote(guest) ||
      leader()->node().store().members().is_wanted(guest.name(), guest.disk().incarnation()))
    fail(guest.name() + " comes in with a disk that nobody has invited");
}

// Also once the node itself has said where it is.
void MemberTrials::expect_address(const NodeId& id, const std::string& address) {
  pass(2 * limits::kAdmitRetry + 2 * profile_.election_timeout);
  for (const Host* one : nodes_) {
    const std::string known = one->node().store().members().wanted().at(id).peer_address;
    if (known != address)
      fail("an administrator has said that " + id + " is at " + address + ", and " + one->name() + " takes " +
           known);
  }
}

// An address that an administrator has set counts until the node can't be reached there.
void MemberTrials::a_wrong_address_is_corrected() {
  Host& guest = world().host(profile_.nodes);
  invite(guest.name(), "10.0.0.99:7443");
  guest.start();
  world().wait_until(guest.name() + " is not taken in although it has come", 60s,
                     [&] { return has_vote(guest); });
  // Its links end, and no node can dial it any more.
  guest.crash(false);
  guest.start();
  world().wait_until(guest.name() + " is not reached where it is",
                     limits::kOtherAddressPatience + 4 * profile_.election_timeout + 20s, [&] {
                       const Host* first = leader();
                       const auto health = member_health(first->node().raft(), first->clock());
                       const auto at = health.find(guest.name());
                       return first->node().store().members().wanted().at(guest.name()).peer_address ==
                                  guest.name() + ":7443" &&
                              at != health.end() && at->second.healthy;
                     });
}

// Clients and other programs are sent there. An administrator has said of one node where the others reach it.
// That stays so, and has nothing to do with its clients.
void MemberTrials::a_new_address_is_known_to_all() {
  Host& guest = world().host(profile_.nodes);
  invite(guest.name(), numbered(guest.id()));
  guest.start();
  world().wait_until(guest.name() + " is invited, and is not taken in", 60s, [&] { return has_vote(guest); });
  nodes_.push_back(&guest);
  world().wait_until_ready();
  for (int round = 0; round < 3; ++round) {
    Host& one = round == 0 ? guest : host(any());
    const auto port = static_cast<uint16_t>(9'000 + 100 * round + static_cast<int>(tape_.choose(100)));
    const std::string address = one.name() + ":" + std::to_string(port);
    one.set_api_port(port);
    one.crash(tape_.chance(500));
    one.start();
    const auto is_known = [&](const Host* to) {
      const std::vector<NodeView> all = status_of(to->node(), to->clock()).nodes;
      return std::any_of(all.begin(), all.end(), [&](const NodeView& view) {
        return view.id == one.name() && view.address == address;
      });
    };
    world().wait_until("not all nodes know that clients reach " + one.name() + " at " + address,
                       4 * limits::kAdmitRetry + 8 * profile_.election_timeout + 10s, [&] {
                         return std::all_of(nodes_.begin(), nodes_.end(),
                                            [&](const Host* to) { return to->is_up() && is_known(to); });
                       });
    world().wait_until_ready();
  }
  expect_address(guest.name(), numbered(guest.id()));
}

// With all nodes up, or with one down.
void MemberTrials::a_dry_run_says_what_happens() {
  constexpr HostId kNone = 99;
  HostId down = kNone;
  if (tape_.chance(600)) {
    down = others(leader()->id())[tape_.choose(2)];
    host(down).crash(true);
    pass(3 * profile_.election_timeout + 500ms);
  }
  for (const Host* one : nodes_) try_without_doing(one->name(), down);
  try_without_doing("nobody", down);
  if (down == kNone) return;
  // What a dry run allows can be done.
  (void)insist(
      ask_as_admin(leader()->id(), "DELETE", kMembersPath + ("/" + host(down).name() + "?allow_rejoin=1")),
      200, "removing a node that is down");
  replace_disk(host(down));
  world().wait_until_ready();
}

void MemberTrials::try_without_doing(const NodeId& id, HostId down) {
  const Host& first = *leader();
  const auto at =
      std::find_if(nodes_.begin(), nodes_.end(), [&](const Host* one) { return one->name() == id; });
  // Without one of three nodes, both others are needed.
  const bool is_needed = at != nodes_.end() && down < nodes_.size() && (*at)->id() != down;
  const std::string removal = at == nodes_.end() ? "unknown_node" : is_needed ? "would_break_quorum" : "-";
  const std::string rebuild = id == first.name() ? "leads" : removal;
  const auto wanted = first.node().store().members().version();
  for (const auto& [method, path, code] : {std::tuple{"DELETE", std::string(kMembersPath) + "/", removal},
                                           {"POST", "/api/v1/admin/reinit/", rebuild}}) {
    const int status = code == "-" ? 200 : code == "unknown_node" ? 404 : 409;
    const HttpAnswer tried = insist(ask_as_admin(first.id(), method, path + id + "?dry_run=1"), status,
                                    "a dry run of " + path + id);
    if (json::text_of(read(tried), "code") != code)
      fail("a dry run of " + path + id + " is answered " + tried.body);
    // What it refuses is refused.
    if (code != "-")
      expect_problem(ask(ask_as_admin(first.id(), method, path + id)), status, code, path + id);
  }
  if (first.node().store().members().version() != wanted) fail("a dry run changes the members");
}

}  // namespace patronus::sim
