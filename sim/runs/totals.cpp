#include "sim/runs/totals.h"

#include <algorithm>
#include <cstdio>

namespace patronus::sim {

void Totals::add(uint64_t seed, Outcome&& outcome) {
  ++seeds;
  events += outcome.events;
  busiest = std::max(busiest, outcome.busiest);
  operations += outcome.operations;
  acknowledged += outcome.acknowledged;
  conditional += outcome.conditional;
  unmet += outcome.unmet;
  leaders += outcome.leaders;
  sessions.logins += outcome.sessions.logins;
  sessions.checks += outcome.sessions.checks;
  sessions.refreshes += outcome.sessions.refreshes;
  sessions.double_refreshes += outcome.sessions.double_refreshes;
  sessions.logouts += outcome.sessions.logouts;
  sessions.reuses += outcome.sessions.reuses;
  sessions.refusals_after_end += outcome.sessions.refusals_after_end;
  too_hard += outcome.too_hard;
  simulated += outcome.simulated;
  for (const auto& [fault, count] : outcome.faults) faults[fault] += count;
  for (const auto& [trial, count] : outcome.trials) {
    trials[trial].done += count.done;
    trials[trial].given_up += count.given_up;
  }
  for (const auto& [response, count] : outcome.responses) responses[response] += count;
  states.add(outcome.states);
  if (!outcome.violation.empty()) failures.emplace_back(seed, std::move(outcome));
}

// The constants are allowances for short runs.
std::vector<std::string> Totals::undecided() const {
  std::vector<std::string> found;
  const auto limit = [&](uint64_t count, uint64_t most, const std::string& what) {
    if (count > most)
      found.push_back(what + ": " + std::to_string(count) + ", where " + std::to_string(most) +
                      " are allowed");
  };
  Examiner::Count all;
  for (const auto& [name, count] : trials) {
    limit(count.given_up, count.done + 8, "runs of '" + name + "' that gave up");
    all.done += count.done;
    all.given_up += count.given_up;
  }
  limit(all.given_up, all.done / 20 + 8, "procedures that gave up");
  // The model accepts any request that is refused for now, or gets no response.
  std::map<std::string, Examiner::Count> actions;
  for (const auto& [response, count] : responses) {
    Examiner::Count& action = actions[response.substr(0, response.rfind(": "))];
    (response.find(": 20") != std::string::npos ? action.done : action.given_up) += count;
  }
  for (const auto& [action, count] : actions)
    limit(count.given_up, 50 * count.done + 200, "requests " + action + " without success");
  limit(too_hard, seeds / 200 + 2, "histories that were too hard to judge");
  return found;
}

void Totals::print_progress(uint64_t wanted, double seconds) const {
  std::fprintf(stderr, "\r%llu of %llu seeds, %.1f seeds/s, %zu violations ",
               static_cast<unsigned long long>(seeds), static_cast<unsigned long long>(wanted),
               static_cast<double>(seeds) / seconds, failures.size());
  std::fflush(stderr);
}

void Totals::print(double seconds, uint32_t jobs) const {
  const double simulated_seconds = static_cast<double>(simulated.count()) / 1e9;
  std::printf("%llu seeds, %zu violations, %llu checked twice for the same trace\n",
              static_cast<unsigned long long>(seeds), failures.size(),
              static_cast<unsigned long long>(checked_twice));
  std::printf(
      "%.1f seeds/s, %.0f events/s, %.0f simulated seconds/s on %u job%s; at most %llu events in a simulated "
      "second\n",
      static_cast<double>(seeds) / seconds, static_cast<double>(events) / seconds,
      simulated_seconds / seconds, jobs, jobs == 1 ? "" : "s", static_cast<unsigned long long>(busiest));
  // The speed means something only together with the load.
  std::printf("a simulated second has %.0f events, %.1f operations of clients and %.2f leaders on average\n",
              static_cast<double>(events) / simulated_seconds,
              static_cast<double>(operations) / simulated_seconds,
              static_cast<double>(leaders) / simulated_seconds);
  std::printf(
      "%llu operations, %llu acknowledged; %llu writes on a condition, of which %llu did not hold; "
      "%llu leaders, %llu histories too hard to judge\n",
      static_cast<unsigned long long>(operations), static_cast<unsigned long long>(acknowledged),
      static_cast<unsigned long long>(conditional), static_cast<unsigned long long>(unmet),
      static_cast<unsigned long long>(leaders), static_cast<unsigned long long>(too_hard));
  std::printf(
      "sessions: %llu logins, %llu checks, %llu refreshes (%llu in two tabs), %llu logouts, %llu thefts, "
      "%llu refused "
      "after their end\n",
      static_cast<unsigned long long>(sessions.logins), static_cast<unsigned long long>(sessions.checks),
      static_cast<unsigned long long>(sessions.refreshes),
      static_cast<unsigned long long>(sessions.double_refreshes),
      static_cast<unsigned long long>(sessions.logouts), static_cast<unsigned long long>(sessions.reuses),
      static_cast<unsigned long long>(sessions.refusals_after_end));
  std::printf("faults:");
  for (const auto& [fault, count] : faults) {
    std::printf(" %s %llu;", fault.c_str(), static_cast<unsigned long long>(count));
  }
  std::printf("\n");
}

}  // namespace patronus::sim
