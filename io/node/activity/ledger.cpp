#include "io/node/activity/ledger.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "core/base/hash.h"

namespace patronus::activity {
namespace {

// The latency buckets' upper bounds in nanoseconds. The extra last bound ends every search.
constexpr auto kBoundsNs = [] {
  std::array<uint64_t, limits::kLatencyBounds.size() + 1> bounds{};
  for (size_t i = 0; i < limits::kLatencyBounds.size(); ++i)
    bounds[i] = static_cast<uint64_t>(limits::kLatencyBounds[i] * 1e9);
  bounds.back() = UINT64_MAX;
  return bounds;
}();

}  // namespace

void BusyKeys::add(std::string_view ns, std::string_view key) {
  const uint64_t hash = hash64(key, hash64(ns));
  auto counter = std::ranges::find(present_, hash, &Counter::hash);
  if (counter == present_.end()) {
    counter = present_.size() < limits::kBusyKeysKept
                  ? present_.emplace(present_.end())
                  : std::ranges::min_element(present_, {}, &Counter::rank);
    counter->hash = hash;
    counter->inherited = counter->rank();
    counter->count.ns = ns;
    counter->count.key = key.substr(0, limits::kShownKeyBytes);
    counter->count.requests = 0;
  }
  counter->count.requests += weight_;
  if (++samples_ < limits::kKeysCountedExactly) {
    until_sample_ = weight_ = 1;
    return;
  }
  // Randomize the sampling interval, or a client that cycles through a few commands would always be sampled
  // at the same command.
  draws_ = draws_ * 6'364'136'223'846'793'005 + 1'442'695'040'888'963'407;  // Knuth's generator for MMIX
  until_sample_ = 1 + static_cast<uint32_t>(draws_ >> 40) % (2 * limits::kKeySampleStride - 1);
  weight_ = limits::kKeySampleStride;
}

void BusyKeys::end_period() {
  samples_ = 0;
  until_sample_ = weight_ = 1;
  if (++periods_ % limits::kRecentPeriods == 0) earlier_ = std::exchange(present_, {});
}

std::vector<KeyCount> BusyKeys::counts() const {
  std::vector<KeyCount> all;
  for (const std::vector<Counter>* counters : {&present_, &earlier_}) {
    for (const Counter& counter : *counters) all.push_back(counter.count);
  }
  return all;
}

void Ledger::count(const Served& request) {
  if (request.command.data() != last_command_) {
    last_command_ = request.command.data();
    last_count_ = &commands_[last_command_];
    if (last_count_->calls == 0) *last_count_ = {request.protocol, std::string(request.command)};
  }
  CommandCount& command = *last_count_;
  ++command.calls;
  command.bytes_in += request.bytes_in;
  command.bytes_out += request.bytes_out;
  command.hits += request.hits;
  command.misses += request.misses;
  ++present_.requests;
  present_.work += request.work;
  present_.hits += request.hits;
  present_.misses += request.misses;
  present_.largest_bytes = std::max({present_.largest_bytes, request.bytes_in, request.bytes_out});
  if (request.has_failed) {
    ++command.errors;
    ++present_.errors;
  }
  if (!request.latency) return;
  const auto ns = static_cast<uint64_t>(request.latency->count());
  size_t bucket = 0;
  while (ns > kBoundsNs[bucket]) ++bucket;
  ++present_.latencies[bucket];
  present_.longest_ns = std::max(present_.longest_ns, ns);
  command.latency_ns += ns;
  times.present().count(*request.latency, request.delays, request.work);
}

void Ledger::note_slow(const Served& request, SlowEntry&& entry, const Client* client) {
  ++present_.slow;
  entry.protocol = request.protocol;
  entry.command = request.command;
  entry.latency_ns = static_cast<uint64_t>(request.latency.value_or(Duration{0}).count());
  entry.work = request.work;
  entry.bytes = std::max(request.bytes_in, request.bytes_out);
  if (client != nullptr) entry.address = client->address_text();
  if (client != nullptr && client->name != nullptr)
    entry.client_name = client->name->substr(0, limits::kShownKeyBytes);
  if (slow_.size() == limits::kSlowKept) slow_.pop_front();
  slow_.push_back(std::move(entry));
}

void Ledger::forget_slow(Protocol protocol) {
  std::erase_if(slow_, [&](const SlowEntry& entry) { return entry.protocol == protocol; });
}

// The state's eviction counter restarts at 0 when the settings of a namespace change.
void Ledger::note_evictions(uint64_t all) {
  present_.evictions += all - std::min(all, evicted_);
  evicted_ = all;
}

void Ledger::end_period() {
  keys.end_period();
  times.end_period();
  const Period ended = present();
  present_ = {};
  ended_.append(ended);
  past_.push_front(ended);
  const auto is_empty = [](const Period& period) {
    return period.requests + period.connections + period.evictions == 0;
  };
  while (!past_.empty() && (past_.size() >= limits::kActivityPeriods || is_empty(past_.back())))
    past_.pop_back();
}

void Ledger::forget_keys() {
  keys = {};
  slow_.clear();
}

Period Ledger::present() const {
  Period period = present_;
  period.connections = clients_.size();
  return period;
}

std::vector<Period> Ledger::periods() const {
  std::vector<Period> all{present()};
  all.insert(all.end(), past_.begin(), past_.end());
  return all;
}

Period Ledger::last(size_t periods) const {
  Period sum;
  for (size_t i = 0; i + 1 < periods && i < past_.size(); ++i) sum.append(past_[i]);
  sum.append(present());
  return sum;
}

Period Ledger::since_start() const {
  Period sum = ended_;
  sum.append(present());
  return sum;
}

std::vector<CommandCount> Ledger::commands() const {
  std::vector<CommandCount> all;
  all.reserve(commands_.size());
  for (const auto& [address, count] : commands_) all.push_back(count);
  // The order of a hash table must not influence what is sent: simulations are repeatable.
  std::ranges::sort(all, {}, [](const CommandCount& entry) { return std::tie(entry.command, entry.calls); });
  return all;
}

uint64_t Ledger::latency_ns() const {
  uint64_t all = 0;
  for (const auto& [address, count] : commands_) all += count.latency_ns;
  return all;
}

void Client::join(std::shared_ptr<Ledger> ledger) {
  if (ledger == ledger_) return;
  if (ledger_) ledger_->clients_.erase(position_);
  ledger_ = std::move(ledger);
  requests = 0;
  if (ledger_) position_ = ledger_->clients_.insert(ledger_->clients_.end(), this);
}

}  // namespace patronus::activity
