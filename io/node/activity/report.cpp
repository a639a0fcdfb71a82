#include "io/node/activity/report.h"

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <tuple>
#include <type_traits>

namespace patronus::activity {
namespace {

void add_counts(Period& to, const Period& more) {
  to.requests += more.requests;
  to.errors += more.errors;
  to.work += more.work;
  to.hits += more.hits;
  to.misses += more.misses;
  to.slow += more.slow;
  to.largest_bytes = std::max(to.largest_bytes, more.largest_bytes);
  to.longest_ns = std::max(to.longest_ns, more.longest_ns);
  for (size_t i = 0; i < to.latencies.size(); ++i) to.latencies[i] += more.latencies[i];
}

}  // namespace

std::string_view protocol_name(Protocol protocol) {
  return protocol == Protocol::kRedis ? "redis" : protocol == Protocol::kEtcd ? "etcd" : "http";
}

void Period::append(const Period& later) {
  add_counts(*this, later);
  evictions += later.evictions;
  connections = later.connections;
}

void Period::join(const Period& other) {
  add_counts(*this, other);
  // Every node applies every eviction.
  evictions = std::max(evictions, other.evictions);
  connections += other.connections;
}

// Like Prometheus, assume that the latencies in a bucket are evenly distributed.
std::optional<double> Period::quantile_ms(double part) const {
  const uint64_t all = std::accumulate(latencies.begin(), latencies.end(), uint64_t{0});
  if (all == 0) return std::nullopt;
  const double longest_ms = static_cast<double>(longest_ns) / 1e6;
  double rank = part * static_cast<double>(all);
  for (size_t i = 0; i < limits::kLatencyBounds.size(); ++i) {
    const auto count = static_cast<double>(latencies[i]);
    if (count > 0 && rank <= count) {
      const double high_ms = std::min(limits::kLatencyBounds[i] * 1e3, longest_ms);
      const double low_ms = i == 0 ? 0 : std::min(limits::kLatencyBounds[i - 1] * 1e3, high_ms);
      return low_ms + (high_ms - low_ms) * rank / count;
    }
    rank -= count;
  }
  return longest_ms;
}

void CommandCount::add(const CommandCount& other) {
  calls += other.calls;
  errors += other.errors;
  latency_ns += other.latency_ns;
  hits += other.hits;
  misses += other.misses;
  bytes_in += other.bytes_in;
  bytes_out += other.bytes_out;
}

std::vector<CommandCount> Gathered::commands() const {
  std::map<std::pair<Protocol, std::string_view>, CommandCount> by_name;
  for (const auto& [node, report] : reports) {
    for (const CommandCount& count : report.commands) {
      const auto [at, is_new] = by_name.try_emplace({count.protocol, count.command}, count);
      if (!is_new) at->second.add(count);
    }
  }
  std::vector<CommandCount> all;
  all.reserve(by_name.size());
  for (auto& [name, count] : by_name) all.push_back(std::move(count));
  return all;
}

std::vector<std::pair<const NodeId*, const SlowEntry*>> Gathered::slow() const {
  std::vector<std::pair<const NodeId*, const SlowEntry*>> all;
  for (const auto& [node, report] : reports) {
    for (const SlowEntry& entry : report.slow) all.emplace_back(&node, &entry);
  }
  std::ranges::stable_sort(all, std::greater<>(), [](const auto& item) { return item.second->id; });
  all.resize(std::min(all.size(), limits::kSlowShown));
  return all;
}

void keep_latest(std::vector<ErrorRow>& rows) {
  std::ranges::stable_sort(rows, std::greater<>(), [](const ErrorRow& row) {
    return std::pair(row.sender != Sender::kStranger, row.wall_ms);
  });
  rows.resize(std::min(rows.size(), limits::kErrorsShown));
}

std::vector<ErrorRow> Gathered::errors() const {
  const auto identity = [](const ErrorRow& row) {
    return std::tie(row.application, row.protocol, row.sender, row.command, row.code, row.reason, row.host);
  };
  std::vector<ErrorRow> all;
  std::map<std::invoke_result_t<decltype(identity), const ErrorRow&>, size_t> positions;
  for (const auto& [node, report] : reports) {
    for (const ErrorRow& row : report.errors) {
      const auto [position, is_new] = positions.try_emplace(identity(row), all.size());
      ErrorRow& sum = is_new ? all.emplace_back(row) : all[position->second];
      if (!is_new) sum.count += row.count;
      sum.wall_ms = std::max(sum.wall_ms, row.wall_ms);
    }
  }
  keep_latest(all);
  return all;
}

uint64_t Gathered::sum(uint64_t RedisReport::* count) const {
  uint64_t all = 0;
  for (const auto& [node, report] : reports) all += report.redis.*count;
  return all;
}

std::vector<std::string> shortened(std::span<const std::string_view> arguments, const ArgumentLimits& most) {
  std::vector<std::string> kept;
  size_t bytes = 0;
  for (const std::string_view argument : arguments) {
    const size_t left = arguments.size() - kept.size();
    if (left > 1 && (kept.size() + 1 >= most.count || bytes >= most.bytes)) {
      kept.push_back("... (" + std::to_string(left) + " more arguments)");
      break;
    }
    std::string& text = kept.emplace_back(argument.substr(0, most.bytes_each));
    if (argument.size() > most.bytes_each)
      text += "... (" + std::to_string(argument.size() - most.bytes_each) + " more bytes)";
    bytes += text.size();
  }
  return kept;
}

}  // namespace patronus::activity
