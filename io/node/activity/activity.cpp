#include "io/node/activity/activity.h"

#include <algorithm>
#include <chrono>
#include <iterator>

#include "core/base/hash.h"
#include "core/state/accounts/api_token.h"

namespace patronus::activity {
namespace {

// A client's id has 53 bits: 21 that stand for the node's process, and 32 of the connection's number.
uint64_t id_prefix_of(const NodeId& node, Now started) {
  return hash64(node, static_cast<uint64_t>(started.wall.unix_ms)) >> 43 << 32;
}

// Periods begin when the wall clock shows a multiple of their length, so that those of all nodes agree. From
// then on only the monotonic clock counts.
Instant end_of_first_period(Now now) {
  const int64_t length_ms = in_ms(limits::kActivityPeriod);
  return now.mono + std::chrono::milliseconds(length_ms - std::max<int64_t>(now.wall.unix_ms, 0) % length_ms);
}

std::vector<SourceCount> sources_of(const Ledger& ledger) {
  std::map<std::string_view, uint64_t> by_host;
  for (const Client* client : ledger.clients()) ++by_host[client->address.host];
  std::vector<SourceCount> all;
  all.reserve(by_host.size());
  for (const auto& [host, connections] : by_host) all.push_back({std::string(host), connections});
  std::ranges::stable_sort(all, std::greater<>(), &SourceCount::connections);
  all.resize(std::min(all.size(), limits::kReportedSources));
  return all;
}

}  // namespace

Activity::Activity(Gateway& gateway, Now now, Relay relay)
    : gateway_(gateway),
      relay_(std::move(relay)),
      period_ends_(end_of_first_period(now)),
      id_prefix_(id_prefix_of(gateway.self(), now)) {}

std::shared_ptr<Ledger>& Activity::ledger_named(std::string_view application) {
  auto at = ledgers_.find(application);
  if (at == ledgers_.end())
    at = ledgers_.emplace(application, std::make_shared<Ledger>(std::string(application))).first;
  return at->second;
}

std::shared_ptr<Ledger> Activity::ledger_of(const Caller& program) {
  const std::string_view application = gateway_.application_of(program.user);
  std::shared_ptr<Ledger>& current = ledger_named(application);
  if (current->token == program.user) return current;
  follow_state(current);
  Ledger& ledger = *current;
  const ApiToken& token = gateway_.token_of(program);
  ledger.token = program.user;
  if (application == program.user) ledger.label = "token:" + token.name;
  const auto own = [&](std::string ns) {
    if (std::ranges::contains(ledger.spaces, ns)) return;
    ledger.ignore_evictions(gateway_.store().kv().evicted(ns));
    ledger.spaces.push_back(std::move(ns));
  };
  for (int64_t database = 0; !token.redis_namespace.empty() && database < limits::kRedisDatabases; ++database)
    own(redis_database(token.redis_namespace, database));
  if (!token.etcd_namespace.empty()) own(token.etcd_namespace);
  if (application != program.user) own(ledger.name);
  return current;
}

void Activity::count_refused_login(const WrongCredentials& credentials, Failure failure, Now now) {
  const Registry& registry = gateway_.store().registry();
  std::shared_ptr<Ledger> ledger;
  if (const ApiToken* token = registry.token(credentials.token_id)) {
    ledger = ledger_of({.user = credentials.token_id, .session = {}});
    const bool is_old = !is_usable(*token, gateway_.cluster_stamp(now));
    failure.sender = is_old ? Sender::kOldToken : Sender::kClient;
    failure.reason = !is_old                 ? std::string_view(credentials.reason)
                     : token->is_suspended() ? "the token is suspended"
                                             : "the token has expired or was replaced";
  } else {
    const std::string_view former = registry.application_of_deleted(credentials.token_id);
    const std::string_view application = former.empty() ? credentials.name : former;
    if (registry.application(application) == nullptr) return;
    follow_state(ledger_named(application));
    ledger = ledger_named(application);
    failure.sender = former.empty() ? Sender::kStranger : Sender::kOldToken;
    failure.reason = former.empty() ? "the token is unknown" : "the token was replaced or revoked";
  }
  ledger->errors.add(failure, now);
  if (failure.sender == Sender::kStranger) return;
  ledger->count({.protocol = failure.protocol, .command = failure.command, .has_failed = true});
  if (!log_ || now.mono < ledger->next_old_token_notice) return;
  ledger->next_old_token_notice = now.mono + limits::kOldTokenLogPause;
  log_("refused a client of " + ledger->label + " at " + std::string(failure.host) + ": " +
       std::string(failure.reason) + "; see patronusctl app errors");
}

contract::ClientExperience Activity::experience(Instant now) const {
  contract::ClientExperience all = writes_.experience(now);
  const StateView& store = gateway_.store();
  store.meter().add(ledgers_.size() * limits::kLookedKeyWork);
  for (const auto& [name, ledger] : ledgers_) {
    const uint64_t uses = ledger->errors.old_token_uses(now);
    if (uses == 0 || all.old_tokens.size() == limits::kNamespacesInStatusMax) continue;
    if (store.registry().application(name) != nullptr || store.api_token(ledger->token) != nullptr)
      all.old_tokens.push_back({ledger->label, uses});
  }
  return all;
}

void Activity::follow_state(std::shared_ptr<Ledger>& ledger) {
  const StateView& store = gateway_.store();
  const Application* stored = store.registry().application(ledger->name);
  const int64_t created = stored == nullptr ? 0 : stored->created_wall_ms;
  // A new application must not inherit the stats of a removed application with the same name. If the ledger
  // had no application object before, it keeps its stats.
  if (created != ledger->created_wall_ms) {
    ledger->is_retired = ledger->created_wall_ms != 0;
    if (ledger->is_retired) ledger = std::make_shared<Ledger>(ledger->name);
    ledger->forget_keys();
    ledger->created_wall_ms = created;
  }
  if (ledger->spaces.empty()) return;
  uint64_t evicted = 0;
  for (const std::string& ns : ledger->spaces) evicted += store.kv().evicted(ns);
  store.meter().add(ledger->spaces.size() * limits::kRedisVisitWork);
  ledger->note_evictions(evicted);
}

// The id is the time in milliseconds, plus ten low bits that distinguish entries of the same millisecond.
SlowEntry Activity::new_slow_entry(Now now) {
  const uint64_t of_time = static_cast<uint64_t>(now.wall.unix_ms) << 10;
  slow_entries_ = std::max(slow_entries_ + 1, of_time + (id_prefix_ >> 32) % 512);
  return {.id = slow_entries_, .wall_ms = now.wall.unix_ms};
}

void Activity::serve(Now now) {
  if (now.mono >= period_ends_) end_periods(now.mono);
  gatherer_.serve(now);
}

Instant Activity::deadline() const {
  return std::min(gatherer_.deadline(), ledgers_.empty() ? Instant::never() : period_ends_);
}

void Activity::end_periods(Instant now) {
  const int64_t ended = (now - period_ends_) / limits::kActivityPeriod + 1;
  period_ends_ = period_ends_ + ended * limits::kActivityPeriod;
  const StateView& store = gateway_.store();
  // Drop unused ledgers, so that their number is bounded by the tokens, applications and connections.
  std::erase_if(ledgers_, [&](const auto& entry) {
    return entry.second.use_count() == 1 && store.api_token(entry.second->token) == nullptr &&
           store.registry().application(entry.first) == nullptr;
  });
  store.meter().add(ledgers_.size() * limits::kRedisChangeWork);
  for (auto& [name, ledger] : ledgers_) follow_state(ledger);
  for (int64_t left = std::min<int64_t>(ended, limits::kActivityPeriods); left > 0; --left) {
    uint64_t work = 0;
    for (const auto& [name, ledger] : ledgers_) {
      work += ledger->last(1).work;
      ledger->end_period();
    }
    writes_.end_period(now);
    past_work_.push_front(work);
    if (past_work_.size() == limits::kActivityPeriods) past_work_.pop_back();
  }
}

Duration Activity::in_period(Instant now) const {
  return std::min<Duration>(limits::kActivityPeriod - (period_ends_ - now), limits::kActivityPeriod);
}

std::vector<NodeId> Activity::others() const {
  std::vector<NodeId> all;
  for (const Member& member : gateway_.configuration().members) all.push_back(member.id);
  for (const auto& [id, replica] : gateway_.store().replicas().all()) all.push_back(id);
  std::erase(all, self());
  return all;
}

bool Activity::send(const NodeId& to, std::string_view bytes) {
  if (!relay_) return false;
  gateway_.meter().add(limits::kRequestWork + work_of_bytes(bytes.size()));
  // Replicas have no links to each other.
  const auto& replicas = gateway_.store().replicas().all();
  return relay_(replicas.contains(self()) && replicas.contains(to) ? gateway_.leader() : to, bytes);
}

Gathered Activity::own_part(const Query& query, Now now) {
  Gathered own{.missing = others(), .in_period = in_period(now.mono)};
  own.reports.emplace_back(self(), report(query, self(), now));
  return own;
}

Report Activity::report(const Query& query, const NodeId& asker, Now now) {
  Report report;
  const auto at = ledgers_.find(query.application);
  if (at != ledgers_.end()) follow_state(at->second);
  Ledger* ledger = at == ledgers_.end() ? nullptr : at->second.get();
  gateway_.meter().add(limits::kRequestWork);
  if (query.topic == Topic::kSummary) report.summary = summary();
  if (query.topic == Topic::kHistory) report_history(ledger, report);
  if (gateway_.store().version() >= protocol::kErrorReports)
    report_diagnosis(ledger, query, now.mono, report);
  if (query.is_for_redis() && redis_part_) redis_part_(query, asker, ledger, report.redis, now);
  if (ledger == nullptr) return report;
  if (query.topic == Topic::kClients) report_clients(*ledger, query.limit, now.mono, report);
  if (query.topic == Topic::kSlow) report.slow.assign(ledger->slow().begin(), ledger->slow().end());
  if (query.topic == Topic::kResetSlow) ledger->forget_slow(Protocol::kRedis);
  if (query.topic == Topic::kRedisInfo) report_redis_counts(*ledger, now.mono, report);
  gateway_.meter().add((report.commands.size() + report.slow.size()) * limits::kRedisChangeWork);
  return report;
}

std::vector<SummaryRow> Activity::summary() {
  std::vector<SummaryRow> rows;
  gateway_.meter().add(ledgers_.size() * limits::kRedisChangeWork);
  for (auto& [name, ledger] : ledgers_) {
    follow_state(ledger);
    const Period recent = ledger->last(limits::kRecentPeriods);
    if (recent.requests + recent.connections > 0) rows.push_back({ledger->label, recent});
  }
  return rows;
}

void Activity::report_history(const Ledger* ledger, Report& report) const {
  gateway_.meter().add((ledgers_.size() + limits::kActivityPeriods) * limits::kRedisFindWork);
  uint64_t work = 0;
  for (const auto& [name, other] : ledgers_) work += other->last(1).work;
  report.all_work.push_back(work);
  report.all_work.insert(report.all_work.end(), past_work_.begin(), past_work_.end());
  if (ledger == nullptr) return;
  report.periods = ledger->periods();
  report.commands = ledger->commands();
  report.keys = ledger->keys.counts();
}

// Fills the part of a report that earlier releases can't read.
void Activity::report_diagnosis(const Ledger* ledger, const Query& query, Instant now, Report& report) const {
  if (query.topic == Topic::kErrors) {
    for (const auto& [name, other] : ledgers_) {
      if (query.application.empty() || other.get() == ledger)
        other->errors.append_to(report.errors, other->label, now);
    }
    gateway_.meter().add((ledgers_.size() + report.errors.size()) * limits::kRedisChangeWork);
    keep_latest(report.errors);
  } else if (ledger != nullptr && query.topic == Topic::kHistory) {
    report.recent_times = ledger->times.recent();
  } else if (ledger != nullptr && query.topic == Topic::kRedisInfo) {
    for (const auto& [code, count] : ledger->errors.redis_codes())
      report.errors.push_back({.code = code, .count = count});
  }
}

void Activity::report_clients(const Ledger& ledger, size_t limit, Instant now, Report& report) const {
  gateway_.meter().add(ledger.clients().size() * 2 * limits::kRedisFindWork);
  report.connections = ledger.clients().size();
  report.sources = sources_of(ledger);
  std::vector<const Client*> oldest(std::min({limit, limits::kShownClientsMax, ledger.clients().size()}));
  std::ranges::partial_sort_copy(ledger.clients(), oldest, {}, &Client::conn, &Client::conn);
  const auto text_of = [](const std::string* text) { return text == nullptr ? std::string() : *text; };
  for (const Client* client : oldest) {
    report.clients.push_back({client_id(client->conn), client->protocol, client->address_text(),
                              text_of(client->name), text_of(client->library),
                              std::string(client->last_command),
                              static_cast<uint64_t>(in_ms(now - client->accepted_at)),
                              static_cast<uint64_t>(in_ms(now - client->heard_at)), client->requests});
  }
}

void Activity::report_redis_counts(const Ledger& ledger, Instant now, Report& report) const {
  report.commands = ledger.commands();
  std::erase_if(report.commands,
                [](const CommandCount& count) { return count.protocol != Protocol::kRedis; });
  report.redis.accepted = ledger.accepted_redis;
  report.redis.refused = ledger.refused;
  const auto time_ms = static_cast<uint64_t>(in_ms(limits::kActivityPeriod + in_period(now)));
  report.redis.per_second = ledger.last(2).requests * 1'000 / time_ms;
}

}  // namespace patronus::activity
