// patronus-sim: runs seeds or tapes, and reports violations.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "sim/hooks/hooks.h"
#include "sim/page/html.h"
#include "sim/page/transcript.h"
#include "sim/runs/minimiser.h"
#include "sim/runs/seed_range.h"
#include "sim/runs/totals.h"
#include "sim/scenarios/language/runner.h"
#include "sim/world/world.h"

namespace patronus::sim {
namespace {

constexpr int kExitViolation = 1;
constexpr int kExitUsage = 2;

struct Options {
  SeedRange seeds;  // or the one seed
  std::string scenario_file;
  language::Scenario scenario;
  std::string trace_file;
  std::string tape_file;
  std::string html_file;
  std::string transcript_file;
  std::string keep_tape;
  std::string minimise;
  std::string mutant;
  uint64_t runs_max = 20'000;
  bool shows_trials = false;
  bool shows_responses = false;
  bool shows_states = false;
  bool replays = false;
};

double seconds_since(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

// The beginning of a command that repeats a run.
std::string command_of(const Options& options) {
  std::string command = "patronus-sim";
  if (!options.scenario_file.empty()) command += " --scenario " + options.scenario_file;
  return options.mutant.empty() ? command : command + " --mutant " + options.mutant;
}

volatile std::sig_atomic_t is_interrupted = 0;

bool save_minimised(const Options& options, const Decisions& decisions) {
  if (save_tape(options.minimise, decisions)) return true;
  std::fprintf(stderr, "patronus-sim: --minimise '%s' can't be written\n", options.minimise.c_str());
  return false;
}

// Prints the smallest run in which the same checker still fails, and its story. SIGINT and SIGTERM end the
// search with the smallest run so far.
int minimise(const Options& options, const Outcome& failed) {
  for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { is_interrupted = 1; });
  // A path that can't be written is reported before the search.
  if (!save_minimised(options, failed.decisions)) return kExitUsage;
  const auto start = std::chrono::steady_clock::now();
  double printed = 0;
  const auto print = [&](uint64_t runs, size_t decisions) {
    std::fprintf(stderr, "\r%llu runs, %zu of %zu decisions left ", static_cast<unsigned long long>(runs),
                 decisions, count(failed.decisions));
  };
  const auto run = [&](const Decisions& decisions) -> std::optional<Decisions> {
    Outcome outcome = options.seeds.run(Tape::from_decisions(decisions), false, false);
    if (outcome.violation.empty() || outcome.checker != failed.checker) return std::nullopt;
    return std::move(outcome.decisions);
  };
  Minimiser minimiser(failed.decisions, run, options.runs_max, [&](uint64_t runs, size_t decisions) {
    if (is_interrupted != 0) minimiser.stop();
    const double seconds = seconds_since(start);
    if (seconds - printed < 1) return;
    printed = seconds;
    print(runs, decisions);
  });
  const Decisions left = minimiser.run();
  print(minimiser.runs(), count(left));
  std::fprintf(stderr, "\n");
  if (!save_minimised(options, left)) return kExitUsage;
  if (is_interrupted != 0)
    std::printf("interrupted: the tape is the smallest so far; --tape with --minimise goes on\n");
  const Outcome small = options.seeds.run(Tape::from_decisions(left), true, false);
  std::printf("%zu decisions of %zu are left after %llu runs in %.0f s\n%s\n", count(left),
              count(failed.decisions), static_cast<unsigned long long>(minimiser.runs()),
              seconds_since(start), small.profile.c_str());
  for (const std::string& line : story_of(small, 60)) std::printf("  %s\n", line.c_str());
  std::printf("again with: %s --tape %s --trace FILE\n", command_of(options).c_str(),
              options.minimise.c_str());
  return kExitViolation;
}

// Returns false and prints an error if the file can't be written. "-" is the standard output.
bool write_file(const char* option, const std::string& path, const std::string& text) {
  if (path == "-") return std::fwrite(text.data(), 1, text.size(), stdout) == text.size();
  std::ofstream out(path);
  out << text;
  if (out.flush()) return true;
  std::fprintf(stderr, "patronus-sim: %s '%s' can't be written\n", option, path.c_str());
  return false;
}

std::string joined(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) text += line + "\n";
  return text;
}

// Writes all requested views of the run.
bool write_views(const Options& options, const Outcome& outcome) {
  const std::string title = (options.scenario_file.empty() ? "" : options.scenario_file + ", ") +
                            (options.tape_file.empty() ? "Seed " + std::to_string(options.seeds.first)
                                                       : "Tape " + options.tape_file);
  if (!options.trace_file.empty() &&
      !write_file("--trace", options.trace_file,
                  joined(outcome.trace) + "trace hash " + std::to_string(outcome.trace_hash) + "\n"))
    return false;
  if (!options.html_file.empty() && !write_file("--html", options.html_file, html_of(outcome, title)))
    return false;
  return options.transcript_file.empty() ||
         write_file("--transcript", options.transcript_file, joined(transcript_of(outcome, title)));
}

// Runs one seed with a trace, or one tape, and prints the complete result.
int run_one(const Options& options) {
  Tape tape = Tape::from_seed(options.seeds.first, options.seeds.shape());
  if (!options.tape_file.empty()) {
    std::optional<Decisions> decisions = load_tape(options.tape_file);
    if (!decisions) {
      std::fprintf(stderr,
                   "patronus-sim: --tape '%s' is not a readable tape; use a file that --keep-tape wrote\n",
                   options.tape_file.c_str());
      return kExitUsage;
    }
    tape = Tape::from_decisions(std::move(*decisions));
  }
  const bool looks =
      !options.trace_file.empty() || !options.html_file.empty() || !options.transcript_file.empty();
  const auto start = std::chrono::steady_clock::now();
  Outcome outcome = options.seeds.run(std::move(tape), looks, options.replays);
  const double seconds = seconds_since(start);
  if (!write_views(options, outcome)) return kExitUsage;
  if (!options.keep_tape.empty() && !save_tape(options.keep_tape, outcome.decisions)) {
    std::fprintf(stderr, "patronus-sim: --keep-tape '%s' can't be written\n", options.keep_tape.c_str());
    return kExitUsage;
  }
  std::printf("%s\ntrace hash %llu\n", outcome.profile.c_str(),
              static_cast<unsigned long long>(outcome.trace_hash));
  const std::string violation = outcome.violation;
  const Outcome failed = options.minimise.empty() ? Outcome{} : outcome;
  Totals totals;
  totals.add(options.seeds.first, std::move(outcome));
  if (options.scenario_file.empty()) totals.print(seconds, 1);
  if (violation.empty() && !options.scenario_file.empty())
    std::printf("%s: all expectations hold (%zu)\n", options.scenario_file.c_str(),
                options.scenario.expectations);
  if (violation.empty()) return 0;
  std::printf("violation: %s\n", violation.c_str());
  return options.minimise.empty() ? kExitViolation : minimise(options, failed);
}

bool parse_range(const std::string& text, Options& options) {
  const size_t dots = text.find("..");
  if (dots == std::string::npos) return false;
  const char* end = text.data() + text.size();
  const char* middle = text.data() + dots;
  const bool first = std::from_chars(text.data(), middle, options.seeds.first).ptr == middle;
  const bool last = std::from_chars(middle + 2, end, options.seeds.last).ptr == end;
  return first && last && dots > 0 && dots + 2 < text.size() && options.seeds.first <= options.seeds.last;
}

void add_run_options(CLI::App& app, Options& options) {
  app.add_option("--keep-tape", options.keep_tape, "write the run's decisions to this file");
  app.add_option("--keep-failures", options.seeds.keep_failures,
                 "write the tape of each seed that fails to this directory");
  app.add_option("--resume", options.seeds.resume,
                 "of a range: go on where this file says that a run was broken off, and keep it up to date");
  app.add_option(
      "--minimise", options.minimise,
      "of a run that fails: write the fewest decisions that make the same checker fire to this file, "
      "and tell their story");
  app.add_option("--runs", options.runs_max, "at most so many runs to minimise")->capture_default_str();
  app.add_option("--check-every", options.seeds.twice_every,
                 "run every Nth seed twice, the second time with --check-replay, and compare; 0: none");
  app.add_flag("--check-replay", options.replays,
               "of one seed or tape: check that the recorded events of each node repeat what it did");
  app.add_flag("--losses", options.seeds.losing_worlds,
               "only short worlds in which machines are cloned and any disks rolled back");
  app.add_flag("--long", options.seeds.long_worlds,
               "of seeds: five nodes for ten minutes, with faults and a light load");
  app.add_option("--trial", wanted_trial,
                 "run only the trials whose name contains this text, after a moment without faults");
  app.add_flag("--trials", options.shows_trials, "print how often each trial was run");
  app.add_flag("--responses", options.shows_responses,
               "of a range: print how often each operation of the model got each status");
  app.add_flag("--states", options.shows_states,
               "of a range: print how often nodes entered each state of the protocol");
  app.add_flag("--stop-at-first", options.seeds.stop_at_first, "stop at the first violation");
}

void add_scenario_options(CLI::App& app, Options& options) {
  app.add_option("--scenario", options.scenario_file,
                 "run this scenario file (sim/scenarios/README.md); seeds vary what it leaves open")
      ->check([](const std::string& path) { return path.empty() ? "the name of a file is missing" : ""; })
      ->excludes("--long", "--losses", "--resume", "--trial");
  app.add_flag_callback(
      "--statements",
      [] {
        std::fputs(language::describe_statements().c_str(), stdout);
        throw CLI::Success();
      },
      "list the statements of scenario files");
}

// Returns false and prints an error if the file is bad.
bool use_scenario(Options& options) {
  try {
    options.scenario = language::load_scenario(options.scenario_file);
  } catch (const language::BadFile& bad) {
    std::fprintf(stderr, "%s\n", bad.what());
    return false;
  }
  options.seeds.run = [&scenario = options.scenario](Tape tape, bool keep_trace, bool replays) {
    return language::run_scenario(scenario, std::move(tape), keep_trace, replays);
  };
  const bool has_view =
      !(options.transcript_file + options.trace_file + options.html_file + options.minimise).empty();
  if (!has_view) options.transcript_file = "-";
  return true;
}

// Returns false and prints an error if no trial has such a name. Every world that is examined lists them all.
bool is_wanted_trial_known() {
  const std::string wanted = std::exchange(wanted_trial, "(none)");
  const Outcome quiet = run_world(Tape::from_decisions({}), false);
  wanted_trial = wanted;
  const auto is_wanted = [&](const auto& trial) { return trial.first.find(wanted) != std::string::npos; };
  if (std::any_of(quiet.trials.begin(), quiet.trials.end(), is_wanted)) return true;
  std::fprintf(stderr, "patronus-sim: --trial '%s' is part of no trial's name; there are:\n", wanted.c_str());
  for (const auto& [name, count] : quiet.trials) std::fprintf(stderr, "  %s\n", name.c_str());
  return false;
}

int run(int argc, char** argv) {
  CLI::App app(
      "patronus-sim: the production node in a simulated world. A seed gives the same run every time.",
      "patronus-sim");
  Options options;
  std::string range;
  app.add_option("--seed", options.seeds.first, "run one seed");
  app.add_option("--seeds", range, "run seeds A..B");
  app.add_option("--jobs", options.seeds.jobs, "threads to run seeds on")->check(CLI::Range(1, 256));
  app.add_option("--trace", options.trace_file, "write what happened to this file (one seed or tape)");
  app.add_option("--html", options.html_file, "write a page that shows what happened (one seed or tape)");
  CLI::Option* transcript =
      app.add_option(
             "--transcript", options.transcript_file,
             "tell what happened in plain words, to this file or the standard output (one seed or tape)")
          ->expected(0, 1);
  app.add_option("--tape", options.tape_file, "run the decisions in this file instead of a seed");
  add_run_options(app, options);
  add_scenario_options(app, options);
#ifdef PATRONUS_MUTANTS
  app.add_option("--mutant", options.mutant, "take one protection out");
#endif
  CLI11_PARSE(app, argc, argv);
  if (transcript->count() > 0 && options.transcript_file.empty()) options.transcript_file = "-";
  if (!options.scenario_file.empty() && !use_scenario(options)) return kExitUsage;
  if (!wanted_trial.empty() && !is_wanted_trial_known()) return kExitUsage;
  if (!range.empty() && !parse_range(range, options)) {
    std::fprintf(stderr, "patronus-sim: --seeds '%s' is not a range; use for example 1..5000\n",
                 range.c_str());
    return kExitUsage;
  }
#ifdef PATRONUS_MUTANTS
  if (const std::string& mutant = options.mutant; !mutant.empty()) {
    set_mutant(mutant_by_name(mutant));
    if (mutant_by_name(mutant).empty()) {
      std::fprintf(stderr, "patronus-sim: --mutant '%s' is unknown; there are:", mutant.c_str());
      for (const std::string_view name : mutant_names())
        std::fprintf(stderr, " %s", std::string(name).c_str());
      std::fprintf(stderr, "\n");
      return kExitUsage;
    }
  }
#endif
  if (range.empty()) return run_one(options);
  const auto start = std::chrono::steady_clock::now();
  const Totals totals = run_seeds(options.seeds);
  totals.print(seconds_since(start), options.seeds.jobs);
  if (options.shows_trials) {
    for (const auto& [trial, count] : totals.trials)
      std::printf("%6llu times, %5llu given up: %s\n", static_cast<unsigned long long>(count.done),
                  static_cast<unsigned long long>(count.given_up), trial.c_str());
  }
  if (options.shows_responses) {
    for (const auto& [response, count] : totals.responses)
      std::printf("%8llu  %s\n", static_cast<unsigned long long>(count), response.c_str());
  }
  if (options.shows_states) std::printf("%s", totals.states.table().c_str());
  const std::vector<std::string> undecided = totals.undecided();
  for (const std::string& line : undecided) std::printf("too many %s\n", line.c_str());
  if (totals.failures.empty() && !options.scenario_file.empty())
    std::printf("%s: all expectations hold with each seed\n", options.scenario_file.c_str());
  if (totals.failures.empty()) return undecided.empty() ? 0 : kExitViolation;
  std::printf("replay with: %s --seed %llu --trace FILE; make it small with --minimise TAPE\n",
              command_of(options).c_str(), static_cast<unsigned long long>(totals.failures.front().first));
  return kExitViolation;
}

}  // namespace
}  // namespace patronus::sim

int main(int argc, char** argv) { return patronus::sim::run(argc, argv); }
