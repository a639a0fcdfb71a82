// patronusctl bench: says whether a machine is fast enough for a node.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <string>
#include <vector>

#include "core/node/transfer_policy.h"
#include "io/base/json/writer.h"
#include "io/base/values/duration.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/storage/log/append_times.h"

namespace patronus::ctl {
namespace {

constexpr auto kTrialMax = std::chrono::seconds(10);

std::string ms_text(Duration time) {
  std::array<char, 32> text{};
  (void)std::snprintf(text.data(), text.size(), "%.2f ms", static_cast<double>(time.count()) / 1e6);
  return text.data();
}

int64_t in_us(Duration time) { return time.count() / 1'000; }

// The node's own default, and how long its disk may take then before other nodes are preferred as the leader.
Duration default_election_timeout() { return LiveSettings().election_timeout; }
Duration slow_append() { return TransferPolicy(0, default_election_timeout()).slow_above(); }

int bench_disk(const std::string& directory, Printer printer) {
  AppendTrial trial;
  trial.directory = directory;
  trial.limit = kTrialMax;
  std::vector<Duration> times = or_stop(time_appends(trial));
  std::sort(times.begin(), times.end());
  const Duration half = times[times.size() / 2];
  const Duration most = times[times.size() * 99 / 100];
  const bool is_fast = most <= slow_append();
  if (printer.is_json()) {
    std::string text;
    json::Writer out(text);
    out.begin_object().field("directory", directory).field("appends", times.size());
    out.field("p50_us", in_us(half)).field("p99_us", in_us(most)).field("max_us", in_us(times.back()));
    out.field("limit_us", in_us(slow_append())).field("fast_enough", is_fast).finish();
    print_line(text);
    return is_fast ? kOk : kDegraded;
  }
  print_rows({{"appends", std::to_string(times.size())},
              {"p50", ms_text(half)},
              {"p99", ms_text(most)},
              {"max", ms_text(times.back())}});
  const std::string timeout =
      "the default election timeout of " + format_duration(default_election_timeout());
  print_line(is_fast ? "fast enough for " + timeout
                     : "too slow for " + timeout + ": 99% of appends should take at most " +
                           format_duration(slow_append()) + "; use a faster or less busy disk");
  return is_fast ? kOk : kDegraded;
}

}  // namespace

void add_bench_commands(const Verb& top) {
  const Verb bench = top.group("bench", "Check whether a machine is fast enough to run a node.");
  auto& directory = top.keep<std::string>();
  directory = ".";
  bench.add(
      "disk",
      "Measure the latency of small durable appends, which every write depends on. Runs for up to about ten "
      "seconds and slows down any node on the same disk. Exit code 3 if the disk is too slow for the default "
      "timeouts.",
      {bench_disk, directory},
      {Option("DIRECTORY", directory, "directory on the disk to measure, such as a node's PATRONUS_DATA_DIR")
           .required(false)
           .with_default()});
}

}  // namespace patronus::ctl
