// A trial about how long requests wait for a leader.
#include <memory>
#include <string>
#include <vector>

#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class RaftRequestTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override {
    return {
        {"requests wait for two elections", true,
         [this] {
           Profile profile = patient_nodes();
           profile.request_timeout = 4s;
           profile.ceilings = {};
           try_apart(profile, Special{}, &RaftRequestTrials::requests_wait_for_two_elections);
         }},
    };
  }

 private:
  void requests_wait_for_two_elections();
};

}  // namespace

std::unique_ptr<Trials> raft_request_trials(Examination& shared) {
  return std::make_unique<RaftRequestTrials>(shared);
}

// With one node of three there is no leader. At first a request waits, since an election may be under way.
// Later requests fail at once, so that the client can ask another node.
void RaftRequestTrials::requests_wait_for_two_elections() {
  mend();
  const HostId left = one_of(others(leader()->id()));
  expect_written(ask(put(left, "patience", "x")), "a write");
  const Duration timeout = profile_.election_timeout;
  for (const HostId other : others(left)) host(other).crash(tape_.chance(500));
  const Instant since = events_.now();
  const auto question = [&](bool is_write) {
    return is_write ? put(left, "patience", "y") : get(left, "/api/v1/state/exam/patience");
  };
  pass(tape_.between(timeout + timeout / 5, 3 * timeout + timeout / 5));
  begin(1, question(true));
  begin(2, question(false));
  const Duration before = events_.now() - since;
  pass(timeout / 5);
  for (const uint32_t hand : {1U, 2U}) {
    if (is_under_way(hand)) continue;
    const HttpAnswer refused = finish(hand);
    fail("there is no leader for " + said(before) +
         ", and a request does not wait: " + std::to_string(refused.status) + " " + refused.body);
  }
  if (tape_.chance(500)) {
    pass(4 * timeout + timeout / 5 - (events_.now() - since));
    const Instant asked = events_.now();
    const bool is_write = tape_.chance(500);
    expect(ask(question(is_write)), 503, "a request without a leader");
    if (const Duration took = events_.now() - asked; took > most_for(8, 2))
      fail("there is no leader for long, and a request waits for " + said(took));
  }
  mend();
  for (const uint32_t hand : {1U, 2U}) (void)finish(hand);
  (void)insist(question(true), 200, "a write after an outage");
}

}  // namespace patronus::sim
