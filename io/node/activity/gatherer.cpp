#include "io/node/activity/gatherer.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "core/base/archive.h"
#include "io/node/limits.h"

namespace patronus::activity {
namespace {

// The first byte. Relayed requests and responses begin with 1 and 2 (io/node/operations/relay.cpp).
constexpr uint8_t kOwnKind = 3;

struct Envelope {
  uint8_t kind = kOwnKind;
  NodeId from = {};
  NodeId to = {};
  std::string application = {};  // together with `ticket`, identifies the round
  uint64_t ticket = 0;
  bool is_report = false;
  std::string_view body = {};

  void serialize(auto& ar) {
    ar(kind);
    ar(from, limits::kNodeIdBytesMax);
    ar(to, limits::kNodeIdBytesMax);
    ar(application, limits::kAccountIdBytesMax);
    ar(ticket);
    ar(is_report);
    ar(body, limits::kActivityReportBytesMax);
  }
};

static_assert(limits::kActivityReportBytesMax < limits::kRelayBacklogMax, "an idle link takes any report");

}  // namespace

bool Gatherer::is_own(std::string_view bytes) { return bytes.starts_with(static_cast<char>(kOwnKind)); }

bool Gatherer::ask(Query&& query, Done&& done, Now now) {
  const std::string application = query.application;
  Queue& queue = rounds_[application];
  // Don't join the round in flight: it may have missed what the client did just before this query.
  auto round = std::find_if(queue.begin() + (queue.empty() ? 0 : 1), queue.end(),
                            [&](const Round& queued) { return queued.query == query; });
  if (round == queue.end()) {
    if (queue.size() == limits::kGatherRoundsMax) return false;
    round = queue.insert(queue.end(), Round{std::move(query)});
  }
  if (round->waiters.size() == limits::kGatherWaitersMax) return false;
  round->waiters.push_back(std::move(done));
  advance(application, now);
  return true;
}

void Gatherer::begin(Round& round, Now now) {
  round.deadline = now.mono + limits::kGatherPatience;
  round.result.in_period = host_.in_period(now.mono);
  round.result.reports.emplace_back(host_.self(), host_.report(round.query, host_.self(), now));
  const std::vector<NodeId> others = host_.others();
  std::erase_if(late_, [&](const auto& entry) { return !std::ranges::contains(others, entry.first); });
  // Start at a random ticket, so that a late report for this node's previous process matches no round.
  if (last_ticket_ == 0) last_ticket_ = host_.random_word() >> 1;
  round.ticket = ++last_ticket_;
  const std::string body = serialized(round.query);
  for (const NodeId& node : others) {
    const auto late = late_.find(node);
    const bool is_due = late == late_.end() || late->second <= now.mono;
    const Envelope request{kOwnKind, host_.self(), node, round.query.application, round.ticket, false, body};
    if (is_due && host_.send(node, serialized(request)) && late == late_.end()) {
      round.awaited.insert(node);
      continue;
    }
    if (is_due && late != late_.end()) late->second = round.deadline;
    round.result.missing.push_back(node);
  }
}

void Gatherer::advance(const std::string& application, Now now) {
  Queue& queue = rounds_.at(application);
  for (; !queue.empty(); queue.pop_front()) {
    Round& round = queue.front();
    if (round.ticket == 0) begin(round, now);
    if (!round.awaited.empty()) return;
    std::ranges::sort(round.result.reports, {},
                      [](const auto& entry) -> const NodeId& { return entry.first; });
    std::ranges::sort(round.result.missing);
    const auto result = std::make_shared<const Gathered>(std::move(round.result));
    for (const Done& done : round.waiters) done(result);
  }
  rounds_.erase(application);
}

void Gatherer::received(const NodeId& link, std::string_view bytes, Now now) {
  const std::optional<Envelope> got = deserialized<Envelope>(bytes);
  if (!got) return;
  if (got->to != host_.self()) {
    // Forward a message between two replicas, which have no direct link. It is forwarded at most once.
    if (got->from == link) (void)host_.send(got->to, bytes);
    return;
  }
  if (!got->is_report) {
    const std::optional<Query> query = deserialized<Query>(got->body);
    if (!query) return;
    const std::string body = serialized(host_.report(*query, got->from, now));
    (void)host_.send(got->from, serialized(Envelope{kOwnKind, host_.self(), got->from, got->application,
                                                    got->ticket, true, body}));
    return;
  }
  late_.erase(got->from);
  const auto queue = rounds_.find(got->application);
  if (queue == rounds_.end()) return;
  Round& round = queue->second.front();
  if (round.ticket != got->ticket || round.awaited.erase(got->from) == 0) return;
  if (std::optional<Report> report = deserialized<Report>(got->body)) {
    round.result.reports.emplace_back(got->from, std::move(*report));
  } else {
    round.result.missing.push_back(got->from);
  }
  advance(got->application, now);
}

void Gatherer::lost_link(const NodeId& node, Now now) {
  late_.erase(node);
  std::vector<std::string> concerned;
  for (auto& [application, queue] : rounds_) {
    if (queue.front().awaited.erase(node) == 0) continue;
    queue.front().result.missing.push_back(node);
    concerned.push_back(application);
  }
  for (const std::string& application : concerned) advance(application, now);
}

void Gatherer::serve(Now now) {
  std::vector<std::string> overdue;
  for (auto& [application, queue] : rounds_) {
    Round& round = queue.front();
    if (now.mono < round.deadline) continue;
    for (const NodeId& node : std::exchange(round.awaited, {})) {
      late_.emplace(node, now.mono);
      round.result.missing.push_back(node);
    }
    overdue.push_back(application);
  }
  for (const std::string& application : overdue) advance(application, now);
}

Instant Gatherer::deadline() const {
  Instant next = Instant::never();
  for (const auto& [application, queue] : rounds_) next = std::min(next, queue.front().deadline);
  return next;
}

}  // namespace patronus::activity
