#include "sim/runs/seed_range.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <mutex>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "sim/world/tape.h"

namespace patronus::sim {
namespace {

// The first decision in which two runs differ that should be the same.
std::string first_difference(const Decisions& one, const Decisions& other) {
  for (const auto& [name, track] : one) {
    const auto same = other.find(name);
    if (same == other.end()) return "one has no track " + name;
    const auto [a, b] = std::mismatch(track.begin(), track.end(), same->second.begin(), same->second.end());
    if (a != track.end() || b != same->second.end())
      return "first at decision " + std::to_string(a - track.begin()) + " of track " + name;
  }
  return "with the same decisions";
}

// Production's storage code opens files in some worlds, and must close them.
std::string leaked_files() {
  constexpr std::ptrdiff_t kOpenMax = 100;
  std::error_code error;
  const auto open = std::distance(std::filesystem::directory_iterator("/proc/self/fd", error), {});
  return open > kOpenMax ? "files: " + std::to_string(open) + " files are open, and few are in use" : "";
}

// Runs one seed, and again if `twice`. If the two runs differed, no result of the simulator could be trusted.
// The second run also checks that events alone decide what the core does.
Outcome run_seed(const SeedRange& range, uint64_t seed, const Decisions& given, bool twice) {
  Outcome outcome = range.run(Tape::from_seed(seed, given), false, false);
  if (std::string leak = leaked_files(); outcome.violation.empty() && !leak.empty()) {
    outcome.violation = std::move(leak);
    outcome.checker = "files";
  }
  if (!twice) return outcome;
  const Outcome again = range.run(Tape::from_seed(seed, given), false, true);
  if (again.checker == "replay") {
    outcome.violation = again.violation;
    outcome.checker = again.checker;
  } else if (again.trace_hash != outcome.trace_hash || again.events != outcome.events ||
             again.decisions != outcome.decisions) {
    outcome.violation = "determinism: two runs of the same seed differ, " +
                        first_difference(outcome.decisions, again.decisions);
    outcome.checker = "determinism";
  }
  return outcome;
}

// The finished seeds of a long run: all up to `next`, and some later ones that other threads have finished.
class Done {
 public:
  explicit Done(uint64_t first) : next_(first) {}
  void add(uint64_t seed) {
    after_.insert(seed);
    while (!after_.empty() && *after_.begin() == next_) {
      after_.erase(after_.begin());
      ++next_;
    }
  }
  uint64_t next() const { return next_; }

 private:
  uint64_t next_;
  std::set<uint64_t> after_;
};

// Identifies this program: results of another build don't count.
uint64_t fingerprint() {
  std::ifstream in("/proc/self/exe", std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  return hash64(bytes);
}

// Seeds that another build ran, or that ran with other options, don't count as done.
uint64_t program_of(const SeedRange& range) {
  return fingerprint() + (range.long_worlds ? 1 : range.losing_worlds ? 2 : 0);
}

// The seed from which an interrupted run of this program continues; the first seed if the file doesn't name
// one.
uint64_t read_resume(const SeedRange& range) {
  std::ifstream in(range.resume);
  uint64_t program = 0;
  uint64_t next = 0;
  const bool said = static_cast<bool>(in >> program >> next) && program == program_of(range);
  return said && next > range.first && next <= range.last ? next : range.first;
}

void write_resume(const SeedRange& range, uint64_t program, uint64_t next) {
  if (range.resume.empty()) return;
  std::ofstream(range.resume) << program << ' ' << next << '\n';
}

void keep_failure(const SeedRange& range, uint64_t seed, const Outcome& outcome) {
  if (range.keep_failures.empty()) return;
  const std::string path = range.keep_failures + "/seed-" + std::to_string(seed) + ".tape";
  std::error_code unmade;  // saving says it
  std::filesystem::create_directories(range.keep_failures, unmade);
  if (!save_tape(path, outcome.decisions))
    std::fprintf(stderr, "patronus-sim: can't write %s\n", path.c_str());
}

}  // namespace

Totals run_seeds(SeedRange range) {
  if (!range.resume.empty()) range.first = read_resume(range);
  Totals totals;
  std::mutex mutex;
  const uint64_t program = range.resume.empty() ? 0 : program_of(range);
  const Decisions given = range.shape();
  Done done(range.first);
  std::atomic<uint64_t> next{range.first};
  std::atomic<bool> stop{false};
  const auto start = std::chrono::steady_clock::now();
  const auto seconds_passed = [&] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  };
  double printed = 0;
  const auto work = [&] {
    while (!stop) {
      const uint64_t seed = next++;
      if (seed > range.last) return;
      const bool twice = range.twice_every != 0 && seed % range.twice_every == 0;
      Outcome outcome = run_seed(range, seed, given, twice);
      const std::lock_guard lock(mutex);
      totals.checked_twice += twice ? 1 : 0;
      if (!outcome.violation.empty()) {
        std::fprintf(stderr, "\nseed %llu: %s\n  %s\n", static_cast<unsigned long long>(seed),
                     outcome.violation.c_str(), outcome.profile.c_str());
        keep_failure(range, seed, outcome);
        if (range.stop_at_first) stop = true;
      }
      done.add(seed);
      totals.add(seed, std::move(outcome));
      const double seconds = seconds_passed();
      if (seconds - printed > 1 && range.last > range.first) {
        printed = seconds;
        totals.print_progress(range.last - range.first + 1, seconds);
        write_resume(range, program, done.next());
      }
    }
  };
  std::vector<std::thread> threads;
  for (uint32_t i = 1; i < range.jobs; ++i) threads.emplace_back(work);
  work();
  for (std::thread& thread : threads) thread.join();
  write_resume(range, program, done.next());
  if (range.last > range.first) std::fprintf(stderr, "\n");
  return totals;
}

Decisions SeedRange::shape() const {
  return long_worlds ? sim::long_worlds() : losing_worlds ? sim::losing_worlds() : Decisions{};
}

}  // namespace patronus::sim
