// patronus-disk: the cost of one small durable append on this machine. No durable write can be faster.

#include <charconv>
#include <cstdio>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "bench/load/histogram.h"
#include "io/storage/log/append_times.h"

namespace patronus::bench {
namespace {

void measure(const AppendTrial& trial) {
  const auto measured = time_appends(trial);
  if (!measured.ok()) throw std::runtime_error(measured.message());
  Histogram latency;
  for (const Duration time : *measured) latency.record(static_cast<std::uint64_t>(time.count()));
  const auto micros = [&](double q) { return static_cast<double>(latency.quantile(q)) / 1e3; };
  std::printf("{\"count\":%zu,\"bytes\":%zu,\"zeroed\":%s,\"p50_us\":%.1f,\"p99_us\":%.1f,\"max_us\":%.1f}\n",
              trial.count, trial.bytes, trial.zeroed ? "true" : "false", micros(0.5), micros(0.99),
              static_cast<double>(latency.max()) / 1e3);
}

bool parse_size(std::string_view text, std::size_t& out) {
  const auto result = std::from_chars(text.data(), text.data() + text.size(), out);
  return result.ec == std::errc{} && result.ptr == text.data() + text.size() && out > 0 && out <= 1'000'000;
}

bool parse(int argc, char** argv, AppendTrial& out) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view name = argv[i];
    if (name == "--unwritten") {
      out.zeroed = false;
      continue;
    }
    if (i + 1 == argc) return false;
    const char* value = argv[++i];
    if (name == "--dir") {
      out.directory = value;
    } else if (name == "--count") {
      if (!parse_size(value, out.count)) return false;
    } else if (name != "--bytes" || !parse_size(value, out.bytes)) {
      return false;
    }
  }
  return true;
}

}  // namespace
}  // namespace patronus::bench

int main(int argc, char** argv) {
  patronus::AppendTrial options;
  options.directory = ".";
  if (!patronus::bench::parse(argc, argv, options)) {
    std::fputs(
        "usage: patronus-disk [--dir DIR] [--count N] [--bytes N] [--unwritten]\n"
        "  appends N bytes and calls fdatasync, N times, to a file preallocated with zeros\n"
        "  --unwritten  preallocated by fallocate alone, so that each new block is journalled\n",
        stderr);
    return 2;
  }
  try {
    patronus::bench::measure(options);
    return 0;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "patronus-disk: %s\n", error.what());
    return 1;
  }
}
