// Trials about requests while leadership changes, a link is slow, or many write at once: whether they are
// answered in time, and whether the answer is true.
#include <algorithm>
#include <array>
#include <utility>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class AnswerTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  void requests_outlast_a_leader();
  void a_busy_cluster_answers_in_time();
  void reads_over_a_slow_link_are_recent();
  void a_far_leader_that_is_replaced_shows_nothing_old();
  void a_refusal_says_whether_it_was_written();

  // A request under way.
  struct Asked {
    Instant when;
    bool is_open = false;
    bool may_be_old = false;  // a stale read
    uint64_t least = 0;       // the number that the answer must have reached
  };
  void end_leadership(Host& first);
  void begin_far_read(uint32_t hand, HostId far);
  void judge_far_read(uint32_t hand, Duration delay);

  std::array<Asked, kExaminerHands> asked_{};
  std::vector<std::pair<Instant, uint64_t>> confirmed_;  // writes of numbers, and when they were confirmed
};

}  // namespace

std::vector<Trials::Trial> AnswerTrials::all() {
  const auto apart = [this](bool is_patient, void (AnswerTrials::*trial)()) {
    return [this, is_patient, trial] {
      Profile profile = is_patient ? patient_nodes() : some_nodes();
      profile.ceilings = {};
      try_apart(profile, Special{}, trial);
    };
  };
  return {
      {"requests outlast a leader", true, apart(true, &AnswerTrials::requests_outlast_a_leader)},
      {"a busy cluster answers in time", true, apart(false, &AnswerTrials::a_busy_cluster_answers_in_time)},
      {"reads over a slow link are recent", true,
       apart(true, &AnswerTrials::reads_over_a_slow_link_are_recent)},
      {"a far leader that is replaced shows nothing old", true,
       apart(true, &AnswerTrials::a_far_leader_that_is_replaced_shows_nothing_old)},
      {"a refusal says whether it was written", true,
       apart(false, &AnswerTrials::a_refusal_says_whether_it_was_written)},
  };
}

std::unique_ptr<Trials> answer_trials(Examination& shared) { return std::make_unique<AnswerTrials>(shared); }

void AnswerTrials::end_leadership(Host& first) {
  const uint32_t how = tape_.choose(4);
  if (how == 0) return first.crash(false);
  if (how == 1) return stop_and_start(first);
  if (how == 2) return begin(0, ask_as_admin(first.id(), "POST", "/api/v1/admin/drain"));
  const HostId next = one_of(others(first.id()));
  begin(0, force_election(next, host(next).name()));
}

// Reads and writes at the other nodes wait for the next leader, and are then served at once.
void AnswerTrials::requests_outlast_a_leader() {
  mend();
  Host& first = *leader();
  const std::vector<HostId> rest = others(first.id());
  expect_written(ask(put(rest.front(), "outlast", "x")), "a write");
  std::string refusal;
  Duration longest{};
  Duration without{};  // a leader
  const auto take = [&](uint32_t hand) {
    if (!std::exchange(asked_[hand].is_open, false)) return;
    const HttpAnswer answer = finish(hand);
    longest = std::max(longest, events_.now() - asked_[hand].when);
    if (answer.status >= 300) refusal = std::to_string(answer.status) + " " + answer.body;
  };
  const Instant strike = events_.now() + tape_.between(10ms, 60ms);
  bool is_struck = false;
  while (events_.now() < strike + 2 * profile_.election_timeout) {
    for (uint32_t hand = 1; hand < kExaminerHands; ++hand) {
      if (is_under_way(hand)) continue;
      take(hand);
      asked_[hand] = {events_.now(), true};
      const HostId node = one_of(rest);
      begin(hand, hand % 2 == 0 ? put(node, "outlast", "x") : get(node, "/api/v1/state/exam/outlast"));
    }
    if (!is_struck && events_.now() >= strike) {
      end_leadership(first);
      is_struck = true;
    }
    pass(1ms);
    if (serving() == nullptr) without += 1ms;
  }
  for (uint32_t hand = 1; hand < kExaminerHands; ++hand) take(hand);
  // If several elections were needed, a node may say that it can't check tokens.
  if (without > profile_.election_timeout / 2) return;
  if (!refusal.empty())
    fail("there is no leader for " + said(without) + ", and a request is answered " + refusal);
  if (longest > without + most_for(24, 10))
    fail("there is no leader for " + said(without) + ", and a request takes " + said(longest));
}

// Everybody who asks is served, at each node, and each node always knows enough to check tokens.
void AnswerTrials::a_busy_cluster_answers_in_time() {
  mend();
  constexpr uint32_t kWriters = 5;
  const auto key = [](uint32_t hand) { return "busy" + std::to_string(hand); };
  for (uint32_t hand = 1; hand <= kWriters; ++hand)
    expect_written(ask(put(any(), key(hand), "x")), "a write");
  const Instant end = events_.now() + 10 * profile_.election_timeout + 500ms;
  uint32_t looks = 0;
  uint32_t outdated = 0;
  while (events_.now() < end) {
    for (uint32_t hand = 1; hand <= kWriters; ++hand) {
      if (is_under_way(hand)) continue;
      if (std::exchange(asked_[hand].is_open, true)) expect_written(finish(hand), "one of many writes");
      begin(hand, put(any(), key(hand), "x"));
    }
    const HostId node = any();
    const std::string path = tape_.chance(500)   ? "/api/v1/auth/me"
                             : tape_.chance(500) ? "/api/v1/state/exam/busy1"
                                                 : "/api/v1/state/exam/busy1?consistency=stale";
    const Instant since = events_.now();
    expect(ask(get(node, path)), 200, path);
    if (const Duration took = events_.now() - since; took > most_for(20, 8))
      fail(path + " takes " + said(took) + " at " + host(node).name() + " while others write");
    for (const Host* one : nodes_) {
      ++looks;
      if (!one->node().vouches(one->clock())) ++outdated;
    }
  }
  for (uint32_t hand = 1; hand <= kWriters; ++hand) {
    if (std::exchange(asked_[hand].is_open, false)) expect_written(finish(hand), "one of many writes");
  }
  if (50 * outdated > looks)
    fail("in " + std::to_string(outdated) + " of " + std::to_string(looks) +
         " moments a node can't check tokens, because others write");
}

void AnswerTrials::begin_far_read(uint32_t hand, HostId far) {
  const bool may_be_old = tape_.chance(300);
  asked_[hand] = {events_.now(), true, may_be_old, confirmed_.empty() ? 0 : confirmed_.back().second};
  begin(hand, get(far, std::string("/api/v1/state/exam/far") + (may_be_old ? "?consistency=stale" : "")));
}

void AnswerTrials::judge_far_read(uint32_t hand, Duration delay) {
  Asked& asked = asked_[hand];
  if (!std::exchange(asked.is_open, false)) return;
  const HttpAnswer answer = finish(hand);
  // A read may wait for the question before its own, for the answer to its own, and for the log. If the
  // leader has compacted that, the node must first be offered the state, ask for it and receive it.
  if (answer.status != 200 && profile_.request_timeout < 6 * delay + 500ms) return;
  if (answer.status != 200)
    fail("over a link that delays by " + said(delay) + " a read is answered " +
         std::to_string(answer.status) + " " + answer.body);
  const uint64_t shown = number_after(answer.body, "number ");
  if (asked.may_be_old) {
    const auto age = std::chrono::milliseconds(number_after(answer.headers, "X-Patronus-Staleness-Ms: "));
    if (answer.headers.find("X-Patronus-Staleness-Ms: ") == std::string::npos) return;
    if (age > 3 * delay + 3 * profile_.election_timeout + 1s)
      fail("over a link that delays by " + said(delay) + " a read is said to be " + said(age) + " old");
    asked.least = 0;
    for (const auto& [when, number] : confirmed_) {
      if (when + age < asked.when) asked.least = number;
    }
  }
  if (shown < asked.least)
    fail("number " + std::to_string(asked.least) + " was confirmed before a " +
         (asked.may_be_old ? "stale read and longer ago than it says" : "read") + ", which shows " +
         std::to_string(shown));
}

// A leader's answer may come after the node has asked again, for reads that began later.
void AnswerTrials::reads_over_a_slow_link_are_recent() {
  mend();
  const HostId first = leader()->id();
  const std::vector<HostId> rest = others(first);
  const HostId far = rest.front();
  const Duration delay = tape_.chance(600) ? tape_.between(limits::kReadRetry, limits::kReadRetry * 9 / 5)
                                           : tape_.between(5ms, limits::kReadRetry);
  const auto write = [&] {
    const uint64_t number = ++users_;
    expect_written(ask(put(rest.back(), "far", "number " + std::to_string(number))), "a write");
    confirmed_.emplace_back(events_.now(), number);
  };
  write();
  network_.slow_down(first, far, delay);
  pass(delay + 2 * profile_.election_timeout);
  constexpr uint32_t kReaders = 6;
  for (const Instant end = events_.now() + 4s; events_.now() < end;) {
    write();
    for (uint32_t hand = 1; hand <= kReaders; ++hand) {
      if (is_under_way(hand) || tape_.chance(700)) continue;
      judge_far_read(hand, delay);
      begin_far_read(hand, far);
    }
    pass(tape_.between(1ms, 60ms));
  }
  for (uint32_t hand = 1; hand <= kReaders; ++hand) judge_far_read(hand, delay);
  mend();
}

// The leader hears the others late. So answers to its earlier read rounds still arrive when the next leader
// has confirmed writes.
void AnswerTrials::a_far_leader_that_is_replaced_shows_nothing_old() {
  mend();
  const HostId far = leader()->id();
  const HostId next = one_of(others(far));
  const Duration delay = tape_.between(50ms, 250ms);
  constexpr uint32_t kWriter = 1;
  uint64_t number = 0;
  const auto begin_write = [&] {
    number = ++users_;
    begin(kWriter, put(next, "far", "number " + std::to_string(number)));
  };
  const auto end_write = [&] {
    // A write without a result might be applied after a later one.
    if (finish(kWriter).status >= 300) throw GiveUp{};
    confirmed_.emplace_back(events_.now(), number);
  };
  begin_write();
  end_write();
  for (const HostId other : others(far)) network_.slow_down(other, far, delay);
  // From this read, the leader learns how far the others are.
  pass(limits::kNearMemory + delay);
  begin_far_read(kWriter + 1, far);
  judge_far_read(kWriter + 1, delay);
  begin(0, force_election(far, host(next).name()));
  begin_write();
  Instant next_read = events_.now();
  for (const Instant end = events_.now() + 4 * delay; events_.now() < end; pass(1ms)) {
    if (!is_under_way(kWriter)) {
      end_write();
      begin_write();
    }
    for (uint32_t hand = kWriter + 1; hand < kExaminerHands && events_.now() >= next_read; ++hand) {
      if (is_under_way(hand)) continue;
      judge_far_read(hand, delay);
      begin_far_read(hand, far);
      next_read = events_.now() + tape_.between(delay / 8, delay / 3);
    }
  }
  for (uint32_t hand = kWriter + 1; hand < kExaminerHands; ++hand) judge_far_read(hand, delay);
  for (const uint32_t hand : {0U, kWriter}) (void)finish(hand);
  mend();
}

// If the response says that nothing was written, a read finds nothing. If it says that the write was done, a
// read finds it. Otherwise the response says that the result is unknown.
void AnswerTrials::a_refusal_says_whether_it_was_written() {
  mend();
  const Host& first = *leader();
  const bool hears_nobody = tape_.chance(600);  // but is heard
  for (const HostId other : others(first.id())) {
    network_.cut(other, first.id());
    if (!hears_nobody) network_.cut(first.id(), other);
  }
  std::array<std::string, kExaminerHands> keys;
  for (uint32_t hand = 0; hand < kExaminerHands; ++hand) {
    keys.at(hand) = "told" + std::to_string(++users_);
    begin(hand, put(hand % 2 == 0 ? first.id() : any(), keys.at(hand), "x"));
    pass(tape_.between(0ms, profile_.election_timeout / 4));
  }
  std::array<HttpAnswer, kExaminerHands> answers;
  for (uint32_t hand = 0; hand < kExaminerHands; ++hand) answers.at(hand) = finish(hand);
  mend();
  for (uint32_t hand = 0; hand < kExaminerHands; ++hand) {
    const HttpAnswer& told = answers.at(hand);
    const HttpAnswer read = ask(get(any(), "/api/v1/state/exam/" + keys.at(hand)));
    if (read.status != 404) expect(read, 200, "a key that was perhaps written");
    const bool is_written = told.status < 300;
    const bool is_unknown = told.body.find(R"("maybe_applied":true)") != std::string::npos;
    if (is_written && read.status == 404) fail("a write was confirmed, and nothing is there: " + told.body);
    if (!is_written && !is_unknown && read.status == 200)
      fail("a write is done, and its client was told that it is not: " + told.body);
  }
}

}  // namespace patronus::sim
