#include "io/contract/findings/canary.h"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "io/contract/limits.h"

namespace patronus::findings {
namespace {

// Below these counts, a difference may be chance.
constexpr uint64_t kRequestsMin = 20;
constexpr uint64_t kErrorsMin = 3;
constexpr double kErrorShareMargin = 0.01;
// Neighbouring buckets differ by a factor of up to five, so requests near a bound must not decide.
constexpr size_t kBucketsMargin = 1;
constexpr double kLatencyIgnoredSeconds = 0.01;

std::optional<size_t> p90_bucket(const Traffic& traffic) {
  const uint64_t all = std::accumulate(traffic.latency.begin(), traffic.latency.end(), uint64_t{0});
  if (all < kRequestsMin) return std::nullopt;
  size_t bucket = 0;
  for (uint64_t seen = traffic.latency[0]; seen * 10 < all * 9; seen += traffic.latency[bucket]) ++bucket;
  return bucket;
}

double bound_of(size_t bucket) {
  return limits::kLatencyBounds.at(std::min(bucket, limits::kLatencyBounds.size() - 1));
}

std::string in_milliseconds(double seconds) {
  return std::to_string(std::lround(std::ceil(seconds * 1000))) + " ms";
}

}  // namespace

std::optional<Traffic> traffic_between(const contract::NodeReport& before,
                                       const contract::NodeReport& after) {
  std::optional<Traffic> first = before.traffic;
  std::optional<Traffic> last = after.traffic;
  if (!first || !last || before.process != after.process) return std::nullopt;
  first->latency.resize(limits::kLatencyBounds.size() + 1);
  last->latency.resize(first->latency.size());
  const auto subtract = [](uint64_t& from, uint64_t earlier) { from -= std::min(from, earlier); };
  subtract(last->requests, first->requests);
  subtract(last->errors, first->errors);
  for (size_t i = 0; i < last->latency.size(); ++i) subtract(last->latency[i], first->latency[i]);
  return last;
}

CanaryCheck compare_errors(const Traffic& canary, const std::vector<Traffic>& others) {
  Traffic rest;
  for (const Traffic& other : others) {
    rest.requests += other.requests;
    rest.errors += other.errors;
  }
  const auto share = [](const Traffic& of) {
    return static_cast<double>(of.errors) / static_cast<double>(std::max<uint64_t>(of.requests, 1));
  };
  const std::string text = std::to_string(canary.errors) + " of " + std::to_string(canary.requests) +
                           " requests failed; other nodes: " + std::to_string(rest.errors) + " of " +
                           std::to_string(rest.requests);
  if (canary.errors >= kErrorsMin &&
      share(canary) > std::max(2 * share(rest), share(rest) + kErrorShareMargin))
    return {"errors", Comparison::kWorse, text};
  if (canary.requests < kRequestsMin) return {"errors", Comparison::kUnknown, text + " (too few to compare)"};
  return {"errors", Comparison::kGood, text};
}

// Compares with the slowest other node, because the leader, and nodes near it, are always faster than the
// rest.
CanaryCheck compare_latency(const Traffic& canary, const std::vector<Traffic>& others) {
  const std::optional<size_t> own = p90_bucket(canary);
  std::optional<size_t> slowest;
  for (const Traffic& other : others) slowest = std::max(slowest, p90_bucket(other));
  if (!own || !slowest) return {"latency", Comparison::kUnknown, "too few requests to compare"};
  const bool is_worse = *own > *slowest + kBucketsMargin && bound_of(*own) > kLatencyIgnoredSeconds;
  return {"latency", is_worse ? Comparison::kWorse : Comparison::kGood,
          "90% of requests completed within " + in_milliseconds(bound_of(*own)) +
              "; slowest other node: " + in_milliseconds(bound_of(*slowest))};
}

}  // namespace patronus::findings
