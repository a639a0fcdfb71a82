// Trials about operators who have lost the majority of a cluster for good, and force a new cluster. They run
// in small worlds, since each bootstraps another cluster.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "io/base/json/members.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "io/protocols/auth/tokens/recovery_token.h"
#include "sim/scenarios/procedures/apart.h"
#include "sim/world/sim_crypto.h"
#include "sim/world/sim_issuer.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kRecovery = "/api/v1/admin/recovery";
constexpr int64_t kBriefSeconds = 12;  // how long a key and an unused session live

class RecoveryTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  struct Written {
    std::string key;
    std::string value;
    uint64_t revision = 0;
    Term term;
  };
  // What a node says that it has.
  struct Remains {
    HostId node = 0;
    std::string cluster;
    uint64_t term = 0;
    uint64_t index = 0;
  };

  void a_majority_is_lost();
  void majorities_are_lost_again_and_again();

  Question look(HostId node, const std::string& token) const {
    return {node, "GET", kRecovery, "", "", "Authorization: Recovery " + token + "\r\n"};
  }
  Question found(const Remains& from, const std::string& token, uint64_t index) const;
  std::string founding_token(const Remains& from) {
    return auth::founding_token(from.cluster, host(from.node).name(), from.term, from.index, crypto_);
  }
  Remains what_remains(HostId node, const HttpAnswer& answer) const;
  void nobody_gives_up_what_lives();
  void write_some(const std::string& name);
  void make_survivors_differ(const std::vector<HostId>& left, bool may_cut);
  void strike_an_election(const std::vector<HostId>& left);
  void lose(const std::vector<HostId>& lost);
  Remains wait_until_lost(HostId node, size_t voters);
  Remains best_of(const std::vector<HostId>& left);
  void refuse_mistakes(const Remains& best);
  void go_on_alone(const Remains& best);
  void expect_what_survived(HostId node, const std::vector<std::vector<Term>>& disks);
  void the_others_come_back(HostId best);
  void wait_until_they_stop(const std::vector<Host*>& old);
  void time_runs_out(const Session& browser, Instant went_on);

  SimCrypto crypto_{kClusterSecret, 1};
  std::string cluster_;  // the one that is about to be lost
  std::vector<Written> written_;
  Instant lost_at_;
};

}  // namespace

std::vector<Trials::Trial> RecoveryTrials::all() {
  return {
      {"a majority is lost", true,
       [this] {
         Profile profile = calm_profile(tape_.chance(300) ? 5 : 3);
         profile.session_idle = std::chrono::seconds(kBriefSeconds);
         Special special;
         special.may_be_given_up = true;
         try_apart(profile, special, &RecoveryTrials::a_majority_is_lost);
       }},
      {"majorities are lost again and again", true,
       [this] {
         Special special;
         special.may_be_given_up = true;
         try_apart(calm_profile(2), special, &RecoveryTrials::majorities_are_lost_again_and_again);
       }},
  };
}

std::unique_ptr<Trials> recovery_trials(Examination& shared) {
  return std::make_unique<RecoveryTrials>(shared);
}

// Everything that was confirmed to clients and is on a disk that is left is still there afterwards, and time
// goes on. Nodes of the old cluster that come back are no danger.
void RecoveryTrials::a_majority_is_lost() {
  become_program();
  nobody_gives_up_what_lives();
  const Session browser = log_in(any(), make_user(any(), "viewer"));
  if (browser.status != 200) fail("a login is answered " + std::to_string(browser.status));
  Question brief = put(any(), "brief", "value");
  brief.path += "?ttl_seconds=" + std::to_string(kBriefSeconds);
  (void)insist(brief, 201, "a key that expires");
  const Instant began = events_.now();
  write_some("early");
  expect_one_state();

  std::vector<HostId> all;
  for (const Host* one : nodes_)
    all.insert(all.begin() + tape_.choose(static_cast<uint32_t>(all.size() + 1)), one->id());
  const auto middle = all.begin() + static_cast<std::ptrdiff_t>((all.size() - 1) / 2);
  const std::vector<HostId> left(all.begin(), middle);
  // The only remaining node can't lack the latest writes and take part in an election.
  const bool strikes = tape_.chance(650);
  make_survivors_differ(left, left.size() > 1 || !strikes);
  if (strikes) strike_an_election(left);
  lose({middle, all.end()});

  const Remains best = best_of(left);
  refuse_mistakes(best);
  std::vector<std::vector<Term>> disks;
  for (const HostId one : left) disks.push_back(host(one).disk().durable_terms());
  go_on_alone(best);
  const Instant went_on = events_.now();
  expect_what_survived(best.node, disks);
  if (went_on - began < std::chrono::seconds(kBriefSeconds - 2)) {
    expect(ask({best.node, "GET", "/api/v1/auth/me", browser.token, "", ""}), 200,
           "a session, now that the cluster goes on");
    const HttpAnswer shown = ask(get(best.node, "/api/v1/state/exam/brief?meta=1"));
    expect(shown, 200, "a key that has not expired");
    const auto seconds = static_cast<int64_t>(number_after(shown.body, "\"ttl_seconds\":"));
    if (seconds > kBriefSeconds || seconds < kBriefSeconds - (events_.now() - began) / 1s - 1)
      fail("a key that lives " + std::to_string(kBriefSeconds) + " s has " + std::to_string(seconds) +
           " s left");
  }
  the_others_come_back(best.node);
  time_runs_out(browser, went_on);
  for (Host* one : nodes_) restart(*one);
  expect_what_survived(any(), disks);
  expect_one_state();
}

// More often than a cluster remembers where it comes from. As long as it does, snapshots are its own.
void RecoveryTrials::majorities_are_lost_again_and_again() {
  become_program();
  write_some("first");
  const HostId node = nodes_.front()->id();
  const HttpAnswer made = insist(ask_as_admin(node, "POST", "/api/v1/snapshots"), 201, "taking a snapshot");
  const std::string id = text_between(made.body, "\"id\":\"", "\"");
  const std::string wish = R"({"id":")" + id + R"(","dry_run":true)";
  for (size_t times = 1; times <= limits::kFormerClustersKept + 1; ++times) {
    expect_one_state();
    lose({nodes_.back()->id()});
    go_on_alone(wait_until_lost(node, 2));
    expect_what_survived(node, {host(node).disk().durable_terms()});
    const bool is_own = times <= limits::kFormerClustersKept;
    const HttpAnswer tried = ask(ask_as_admin(node, "POST", "/api/v1/snapshots/restore", wish + "}"));
    if (!is_own) expect_problem(tried, 409, "other_cluster", "a snapshot of a cluster long ago");
    const HttpAnswer forced =
        ask(ask_as_admin(node, "POST", "/api/v1/snapshots/restore", wish + R"(,"other_cluster":true})"));
    for (const HttpAnswer& answer : {is_own ? tried : forced, forced}) {
      expect(answer, 200, "trying a restore");
      if (json::is_true(read(answer), "same_cluster") != is_own)
        fail("after " + std::to_string(times) + " lost clusters a snapshot of the first is described as " +
             answer.body);
    }
    the_others_come_back(node);
  }
}

Question RecoveryTrials::found(const Remains& from, const std::string& token, uint64_t index) const {
  return {from.node,
          "POST",
          kRecovery,
          "",
          R"({"cluster_id":")" + from.cluster + R"(","last_term":)" + std::to_string(from.term) +
              R"(,"last_index":)" + std::to_string(index) + "}",
          "Authorization: Recovery " + token + "\r\n"};
}

RecoveryTrials::Remains RecoveryTrials::what_remains(HostId node, const HttpAnswer& answer) const {
  return {node, text_between(answer.body, "\"cluster_id\":\"", "\""),
          number_after(answer.body, "\"last_term\":"), number_after(answer.body, "\"last_index\":")};
}

// A cluster with a leader isn't abandoned, and requests without the secret learn nothing.
void RecoveryTrials::nobody_gives_up_what_lives() {
  const HostId node = any();
  cluster_ = host(node).node().raft().hard_state().cluster_id.hex();
  const std::string token = auth::recovery_token(cluster_, crypto_);
  SimCrypto thief("another secret", 2);
  expect(ask({node, "GET", kRecovery, "", "", ""}), 401, "what a node has, for anybody");
  expect(ask(look(node, auth::recovery_token(cluster_, thief))), 401, "what a node has, without the secret");
  expect(ask(look(node, auth::recovery_token("another", crypto_))), 401, "what a node has, as of another");
  HttpAnswer refused;
  // The log may grow between the two requests.
  for (int i = 0; i < 20 && refused.status != 409; ++i) {
    const HttpAnswer seen = ask(look(node, token));
    expect(seen, 200, "what a node has");
    if (seen.body.find("\"lost\":false") == std::string::npos)
      fail("a cluster that works is lost, says " + seen.body);
    const Remains now = what_remains(node, seen);
    refused = ask(found(now, founding_token(now), now.index));
  }
  expect_problem(refused, 409, "not_lost", "giving up a cluster that works");
}

void RecoveryTrials::write_some(const std::string& name) {
  for (int i = 0; i < 5; ++i) {
    Written one{name + std::to_string(i), name + " value " + std::to_string(++users_), 0, {}};
    const HostId node = leader()->id();
    const HttpAnswer answer = insist(put(node, one.key, one.value), 201, "a write");
    one.revision = number_after(answer.body, "\"mod_revision\":");
    one.term = leader()->node().raft().term();
    written_.push_back(std::move(one));
  }
}

// One of those that will be left misses the latest writes, unless it is the only one.
void RecoveryTrials::make_survivors_differ(const std::vector<HostId>& left, bool may_cut) {
  const HostId first = leader()->id();
  const auto behind = std::find_if(left.begin(), left.end(), [&](HostId one) { return one != first; });
  const bool cuts = may_cut && behind != left.end() && tape_.chance(700);
  if (cuts) {
    for (const HostId other : others(*behind)) {
      network_.cut(other, *behind);
      network_.cut(*behind, other);
    }
  }
  write_some("late");
}

// The others are lost at the moment when one of those that are left has voted for a leader, and has no entry
// of it yet.
void RecoveryTrials::strike_an_election(const std::vector<HostId>& left) {
  begin(1, ask_as_admin(leader()->id(), "POST", "/api/v1/admin/force-election"));
  const auto has_voted = [&](HostId one) {
    const Raft& raft = host(one).node().raft();
    return raft.term() > raft.log().last_term();
  };
  const Instant limit = events_.now() + 2 * profile_.election_timeout;
  while (std::none_of(left.begin(), left.end(), has_voted) && events_.now() < limit) events_.step();
}

// Of some the disks are lost too. The others come back later as they were.
void RecoveryTrials::lose(const std::vector<HostId>& lost) {
  for (const HostId id : lost) {
    host(id).crash(true);
    if (tape_.chance(500)) host(id).wipe_disk();
  }
  lost_at_ = events_.now();
  network_.heal_all();
}

// What the node says must be what is on its disk.
RecoveryTrials::Remains RecoveryTrials::wait_until_lost(HostId node, size_t voters) {
  const Host& one = host(node);
  cluster_ = one.node().raft().hard_state().cluster_id.hex();
  HttpAnswer seen;
  Duration silence{};
  world().wait_until(one.name() + " does not say that the majority is lost",
                     6 * profile_.election_timeout + 1s, [&] {
                       silence = events_.now() - lost_at_;
                       seen = ask(look(node, auth::recovery_token(cluster_, crypto_)));
                       expect(seen, 200, "what a node has");
                       return seen.body.find("\"lost\":true") != std::string::npos;
                     });
  const Remains remains = what_remains(node, seen);
  const std::vector<Term>& disk = one.disk().durable_terms();
  const uint64_t committed = number_after(seen.body, "\"committed_index\":");
  // A leader goes on for an election timeout.
  const auto heard_ms = static_cast<int64_t>(number_after(seen.body, "\"silence_ms\":"));
  const bool is_true =
      remains.cluster == cluster_ && remains.index == disk.size() && remains.term == disk.back().value &&
      json::text_of(read(seen), "node") == one.name() && number_after(seen.body, "\"voters\":") == voters &&
      json::is_true(read(seen), "voter") &&
      committed == std::max(one.node().raft().commit(), one.node().raft().leader_commit()).value &&
      heard_ms >= in_ms(silence - 2 * profile_.election_timeout) - 100;
  if (!is_true)
    fail(one.name() + " has " + std::to_string(disk.size()) + " entries on its disk, the last of term " +
         std::to_string(disk.back().value) + ", and says " + seen.body);
  return remains;
}

RecoveryTrials::Remains RecoveryTrials::best_of(const std::vector<HostId>& left) {
  Remains best;
  for (const HostId one : left) {
    const Remains remains = wait_until_lost(one, nodes_.size());
    if (std::pair(remains.term, remains.index) >= std::pair(best.term, best.index)) best = remains;
  }
  return best;
}

// An operator who asked too early, or uses another node's answer.
void RecoveryTrials::refuse_mistakes(const Remains& best) {
  // A former leader may only now truncate entries that no other node has, and an election may still succeed.
  const auto is_settled = [&] {
    const Raft& raft = host(best.node).node().raft();
    return raft.log().last_index().value == best.index && raft.leader().empty();
  };
  const std::string reading = auth::recovery_token(best.cluster, crypto_);
  expect(ask(found(best, reading, best.index)), 401, "going on with the right to look");
  Remains earlier = best;
  --earlier.index;
  expect(ask(found(earlier, founding_token(earlier), earlier.index)), 401, "going on from an earlier entry");
  const std::string token = founding_token(best);
  const HttpAnswer other = ask(found(best, token, best.index + 1));
  if (!is_settled()) throw GiveUp{};
  expect_problem(other, 409, "log_changed", "going on from another entry");
  Question unclear = found(best, token, best.index);
  unclear.body = "{}";
  const HttpAnswer answer = ask(unclear);
  if (!is_settled()) throw GiveUp{};
  expect(answer, 400, "going on from nothing in particular");
}

void RecoveryTrials::go_on_alone(const Remains& best) {
  Host& one = host(best.node);
  const int64_t lease_ms = one.node().raft().log().last_stamp().lease_ms;
  const Instant asked = events_.now();
  world().allow_another_cluster();
  try {
    expect(ask(found(best, founding_token(best), best.index)), 202, "going on alone");
  } catch (const GiveUp&) {
    // The node ends its process right after its answer, which may be lost.
  }
  if (tape_.chance(300)) {
    pass(tape_.between(0ms, 60ms));
    one.crash(true);
    one.start();
  }
  const auto goes_on = [&] {
    return one.is_up() && one.node().raft().is_leader() &&
           one.node().raft().hard_state().cluster_id.hex() != cluster_ &&
           status_of(one.node(), one.clock()).ready;
  };
  world().wait_until(one.name() + " does not go on alone", 4 * profile_.election_timeout + 3s, goes_on);
  const int64_t now_ms = one.node().cluster_stamp(one.clock()).lease_ms;
  if (now_ms < lease_ms || now_ms > lease_ms + in_ms(events_.now() - asked))
    fail("the cluster's time was " + std::to_string(lease_ms) + " ms, and goes on from " +
         std::to_string(now_ms) + " ms");
}

// `disks` are the terms of all entries on the disks that were left.
void RecoveryTrials::expect_what_survived(HostId node, const std::vector<std::vector<Term>>& disks) {
  for (const Written& one : written_) {
    const bool survived = std::any_of(disks.begin(), disks.end(), [&](const std::vector<Term>& terms) {
      return terms.size() >= one.revision && terms[one.revision - 1] == one.term;
    });
    const HttpAnswer read_again = insist(get(node, "/api/v1/state/exam/" + one.key), survived ? 200 : 404,
                                         (survived ? "what survived, " : "what is lost, ") + one.key);
    if (survived && read_again.body != one.value)
      fail(one.key + " is " + read_again.body + " and was " + one.value);
  }
}

void RecoveryTrials::wait_until_they_stop(const std::vector<Host*>& old) {
  for (Host* one : old) {
    world().wait_until(
        one->name() + " belongs to a cluster that was given up, and does not stop",
        2 * profile_.election_timeout + 2 * limits::kRedialDelayMax + limits::kDialTimeout + 3s, [&] {
          if (one->is_up() && one->node().raft().is_leader())
            fail(one->name() + " leads a cluster that was given up");
          return !one->is_up();
        });
  }
}

// First those that were left and not chosen, then all that come back as they were, at the same time. Together
// they are a majority of the old cluster. They can join with empty disks.
void RecoveryTrials::the_others_come_back(HostId best) {
  std::vector<Host*> left;
  std::vector<Host*> old;
  for (Host* one : nodes_) {
    if (one->id() == best) continue;
    if (one->is_up()) left.push_back(one);
    if (!one->is_up() && one->disk().is_of_a_cluster()) old.push_back(one);
  }
  wait_until_they_stop(left);
  for (Host* one : old) one->start();
  wait_until_they_stop(old);
  for (Host* one : nodes_) {
    if (one->id() == best) continue;
    one->wipe_disk();
    one->start();
  }
  for (const Host* one : nodes_) {
    world().wait_until(one->name() + " is not taken in with an empty disk", 60s,
                       [&] { return has_vote(*one); });
  }
  world().wait_until_ready();
  for (const Host* one : nodes_) {
    const std::string key = "again" + std::to_string(++users_);
    (void)insist(put(one->id(), key, "value"), 201, "a write through " + one->name());
  }
}

// Keys and sessions that were there before have no more time than they were given.
void RecoveryTrials::time_runs_out(const Session& browser, Instant went_on) {
  const Instant end = went_on + std::chrono::seconds(kBriefSeconds) + 4 * profile_.election_timeout + 2s;
  if (events_.now() < end) pass(end - events_.now());
  for (const Host* one : nodes_) {
    (void)insist(get(one->id(), "/api/v1/state/exam/brief"), 404, "a key that has expired");
    (void)insist({one->id(), "GET", "/api/v1/auth/me", browser.token, "", ""}, 401,
                 "a session that nobody has used for long");
  }
}

}  // namespace patronus::sim
