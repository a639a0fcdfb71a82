// What operators change while the cluster serves: timings, the leader's zone, the secret, and a canary's
// weight.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/base/json/members.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "sim/scenarios/procedures/apart.h"
#include "sim/world/sim_crypto.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr std::string_view kNextSecret = "the next secret of all nodes";

class SettingTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  void timings_change_without_an_election();
  void failover_switches_between_its_modes();
  void the_leader_moves_to_its_zone();
  void bounded_reads_stay_local();
  void a_canary_does_not_lead();
  void the_secret_is_replaced();

  void configure(HostId node, const std::string& body) {
    (void)insist(ask_as_admin(node, "PATCH", "/api/v1/cluster/config", body), 200, "a change of settings");
  }
  Host& follower() { return host(others(leader()->id())[tape_.choose(2)]); }
  // Repeats it while the nodes' reports or the leader's work are missing.
  void post_until_done(const std::string& path, const std::string& body);
  void give_secrets(Host& node, std::vector<std::string_view> secrets);
  // Returns the status.
  int refresh(Session& session);
};

}  // namespace

std::vector<Trials::Trial> SettingTrials::all() {
  const auto apart = [this](void (SettingTrials::*trial)(), Duration election_timeout = 500ms) {
    return [this, trial, election_timeout] {
      Profile profile = calm_profile(3);
      profile.zones = 3;
      profile.election_timeout = election_timeout;
      profile.heartbeat_interval = election_timeout / 5;
      profile.ceilings = {};
      try_apart(profile, Special{}, trial);
    };
  };
  return {
      {"timings change without an election", true, apart(&SettingTrials::timings_change_without_an_election)},
      {"failover switches between its modes", true,
       apart(&SettingTrials::failover_switches_between_its_modes, 5s)},
      {"the leader moves to its zone", true, apart(&SettingTrials::the_leader_moves_to_its_zone)},
      {"bounded reads stay local", true, apart(&SettingTrials::bounded_reads_stay_local)},
      {"a canary does not lead", true, apart(&SettingTrials::a_canary_does_not_lead)},
      {"the secret is replaced", true, apart(&SettingTrials::the_secret_is_replaced)}};
}

std::unique_ptr<Trials> setting_trials(Examination& shared) {
  return std::make_unique<SettingTrials>(shared);
}

// With one node down, so that the leader depends on the other one.
void SettingTrials::timings_change_without_an_election() {
  become_program();
  Host& down = follower();
  down.crash(true);
  const Term term = leader()->node().raft().term();
  Duration timeout{};
  for (uint32_t change = 0; change < 4; ++change) {
    timeout = tape_.chance(500) ? 5s : std::chrono::milliseconds(200 + tape_.choose(800));
    configure(others(down.id())[tape_.choose(2)],
              R"({"election_timeout":")" + std::to_string(in_ms(timeout)) + R"(ms"})");
    for (const HostId node : others(down.id())) {
      pass(tape_.between(0ms, timeout));
      expect_written(ask(put(node, "k", "v")), "a write after a change of timings");
    }
  }
  expect_that(leader()->node().raft().term() == term, "a change of timings causes an election");
  down.start();
  for (const Host* node : nodes_)
    world().wait_until(node->name() + " doesn't take the cluster's timings", 30s,
                       [&] { return node->is_up() && node->node().raft().contact_timeout() == timeout; });
}

// A node that was away during the last switch starts with the other mode.
void SettingTrials::failover_switches_between_its_modes() {
  become_program();
  const Term term = leader()->node().raft().term();
  const auto has_mode = [&](const Host* node, bool is_fast) {
    return node->is_up() && node->node().vouches(node->clock()) &&
           (node->node().raft().timeouts().election < profile_.election_timeout) == is_fast;
  };
  for (const bool is_fast : {true, false, true}) {
    Host& away = follower();
    away.crash(true);
    configure(others(away.id())[tape_.choose(2)],
              is_fast ? R"({"failover":"fast"})" : R"({"failover":null})");
    pass(tape_.between(0ms, 2 * profile_.election_timeout));
    away.start();
    for (const Host* node : nodes_)
      world().wait_until(node->name() + " doesn't take the cluster's mode", 30s,
                         [&] { return has_mode(node, is_fast); });
    for (const Host* node : nodes_)
      expect_written(ask(put(node->id(), "k", "v")), "a write after a switch of modes");
  }
  expect_that(leader()->node().raft().term() == term, "a switch of modes causes an election");

  // With slow disks, a vote takes longer than the short election timeout.
  const HostId silent = leader()->id();
  const bool has_slow_disks = tape_.chance(500);
  pass(profile_.election_timeout);
  for (const HostId other : others(silent)) {
    network_.cut(other, silent);
    network_.cut(silent, other);
    if (has_slow_disks) host(other).set_disk_slowness(profile_.election_timeout / 6);
  }
  const Instant began = events_.now();
  const auto answer = ask(put(others(silent)[0], "k", "v"));
  if (!has_slow_disks) {
    expect_written(answer, "a write while the leader is silent");
    expect_that(events_.now() - began < profile_.election_timeout, "fast failover takes the standard time");
  }
  world().wait_until("slow disks keep the nodes from electing a leader", 20 * profile_.election_timeout, [&] {
    return std::ranges::any_of(others(silent), [&](HostId id) { return host(id).node().raft().is_leader(); });
  });
  for (const HostId other : others(silent)) host(other).set_disk_slowness(Duration{});
  network_.heal_all();
}

void SettingTrials::the_leader_moves_to_its_zone() {
  become_program();
  Host& desired = follower();
  configure(any(), R"({"leader_zone":")" + desired.zone() + R"("})");
  const auto leads = [&] { return desired.is_up() && desired.node().raft().is_leader(); };
  world().wait_until("leadership doesn't move to the preferred zone", 20s, leads);
  const picojson::value status = read(insist(get(desired.id(), "/api/v1/cluster/status"), 200, "the status"));
  expect_that(json::array_of(status, "zones").size() == 3, "the status lacks zones: " + status.serialize());
  desired.crash(true);
  pass(4 * profile_.election_timeout);
  (void)insist(put(others(desired.id())[0], "k", "v"), 201, "a write without the preferred zone");
  desired.start();
  world().wait_until("leadership doesn't return to the preferred zone", 60s, leads);
}

void SettingTrials::bounded_reads_stay_local() {
  become_program();
  const HostId far = follower().id();
  (void)insist(put(far, "k", "v"), 201, "a write");
  for (const HostId other : others(far)) {
    network_.slow_down(far, other, 40ms);
    network_.slow_down(other, far, 40ms);
  }
  const Question request = get(far, "/api/v1/state/exam/k?max_staleness=400ms");
  expect(ask(request), 200, "the first read with a bound");
  calm_down();
  for (uint32_t read = 0; read < 5; ++read) {
    pass(tape_.between(400ms, 800ms));
    const Instant began = events_.now();
    expect(ask(request), 200, "a read with a bound");
    if (is_upset()) throw GiveUp{};
    expect_that(events_.now() - began < 80ms, "a read with a bound waits for the leader");
  }
  for (const HostId other : others(far)) network_.cut(other, far);
  pass(500ms);
  expect_problem(ask(request), 503, "too_stale", "a read with a bound at a node that is cut off");
  network_.heal_all();
  network_.speed_up_all();
}

void SettingTrials::a_canary_does_not_lead() {
  become_program();
  (void)insist(ask_as_admin(any(), "POST", "/api/v1/cluster/upgrade/hold"), 200, "holding the upgrade");
  Host& canary = *leader();
  (void)insist(
      ask_as_admin(any(), "PUT", "/api/v1/cluster/nodes/" + canary.name() + "/weight", R"({"weight":5})"),
      200, "a weight");
  const auto other_leads = [&] {
    for (const HostId id : others(canary.id())) {
      if (host(id).is_up() && host(id).node().raft().is_leader()) return true;
    }
    return false;
  };
  world().wait_until("a canary keeps leading", 10s, other_leads);
  expect_one_state();
  for (const Host* node : nodes_) {
    const HttpAnswer told = ask({node->id(), "GET", "/health/weight?of=" + canary.name(), "", "", ""});
    expect_that(json::text_of(read(told), "weight") == "5",
                node->name() + " tells another weight: " + told.body);
  }
  // A faulty canary is rebuilt while it is one still.
  const Incarnation faulty = canary.node().context().boot.incarnation;
  canary.expect_to_rebuild();
  const HttpAnswer rebuild =
      ask(ask_as_admin(leader()->id(), "POST", "/api/v1/admin/reinit/" + canary.name()));
  if (rebuild.status == 409 || rebuild.status == 503) throw GiveUp{};
  expect(rebuild, 202, "rebuilding a canary");
  world().wait_until("a rebuilt canary gets no vote", 30s, [&] {
    if (!canary.is_up()) return false;
    const Member* member = canary.node().raft().log().configuration().find(canary.name());
    return member != nullptr && member->incarnation != faulty && member->state == MemberState::kVoter;
  });
  expect_one_state();
  Host& first = *leader();
  first.crash(true);
  world().wait_until("the third node doesn't lead beside a canary", 20s, other_leads);
  (void)insist(put(canary.id(), "k", "v"), 201, "a write through a canary");
  first.start();
}

void SettingTrials::post_until_done(const std::string& path, const std::string& body) {
  const Instant limit = events_.now() + 20s;
  HttpAnswer answer = ask(ask_as_admin(any(), "POST", path, body));
  while (answer.status != 200 && events_.now() < limit) {
    pass(200ms);
    answer = ask(ask_as_admin(any(), "POST", path, body));
  }
  expect(answer, 200, path);
}

void SettingTrials::give_secrets(Host& node, std::vector<std::string_view> secrets) {
  node.special().secrets = std::move(secrets);
  if (tape_.chance(700)) return node.reload();
  restart(node);
}

int SettingTrials::refresh(Session& session) {
  Question request{any(), "POST", "/api/v1/auth/refresh",
                   "",    "",     "Cookie: patronus_refresh=" + session.cookie + "\r\n"};
  const HttpAnswer answer = ask(request);
  if (answer.status == 503) throw GiveUp{};
  if (answer.status == 200) session.cookie = text_between(answer.headers, "patronus_refresh=", ";");
  return answer.status;
}

void SettingTrials::the_secret_is_replaced() {
  Session idle = admin_;
  Session active = log_in(any(), {"", std::string(kSimEmail), std::string(kSimPassword)});
  become_program();
  const HttpAnswer site = insist(
      ask_as_admin(any(), "POST", "/api/v1/sites",
                   R"({"name":"s","endpoints":[{"address":"192.0.2.1:7000","interface_type":"lte"}]})"),
      201, "a site");
  const std::string key_path =
      "/api/v1/sites/" + json::text_of(read(site), "id") + "/probe-key?consistency=linearizable";
  const std::string probe_key = insist(get(any(), key_path), 200, "a probe key").body;
  SimCrypto next(kNextSecret, 0);
  const std::string to = R"({"to":")" + auth::fingerprint_of(next) + R"("})";
  for (Host* node : nodes_) {
    const int status = ask(ask_as_admin(any(), "POST", "/api/v1/cluster/secret/switch", to)).status;
    expect_that(status != 200, "the secret is switched although " + node->name() + " lacks the new one");
    give_secrets(*node, tape_.chance(500) ? std::vector{kClusterSecret, kNextSecret}
                                          : std::vector{kNextSecret, kClusterSecret});
    expect_that(refresh(active) == 200, "a user is logged out while the new secret is added");
  }
  post_until_done("/api/v1/cluster/secret/switch", to);
  expect_one_state();
  expect_that(refresh(active) == 200, "a user is logged out by the switch");
  post_until_done("/api/v1/cluster/secret/retire", "");
  expect_one_state();
  expect_that(refresh(idle) == 401, "the retired secret is still accepted");
  for (Host* node : nodes_) {
    give_secrets(*node, {kNextSecret});
    expect_that(refresh(active) == 200, "a user who was active is logged out");
    expect_that(insist(get(node->id(), key_path), 200, "a program's token").body == probe_key,
                "a site's probe key has changed");
  }
}

}  // namespace patronus::sim
