#include "sim/model/model.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "sim/model/accounts.h"
#include "sim/model/closed_access.h"
#include "sim/model/redis.h"
#include "sim/world/violation.h"

namespace patronus::sim::model {
namespace {

// An entry may be committed this long after it was stamped.
constexpr int64_t kCommitDelayMaxMs = 30'000;
// How far a node's wall time may be ahead of the model's estimate.
constexpr int64_t kWallErrorMs = 500;
// No request adds more than this to the state, besides twice its own size.
constexpr int64_t kOverheadMaxBytes = 4'096;

const std::map<std::string_view, Operation>& all_operations() {
  static const auto kAll = [] {
    std::map<std::string_view, Operation> all;
    for (const auto operations :
         {key_operations(), lease_operations(), etcd_operations(), etcd_import_operations(),
          account_operations(), factor_operations(), personal_token_operations(), table_operations(),
          namespace_operations(), cluster_operations(), application_operations()}) {
      for (const Operation& operation : operations) all.emplace(operation.action, operation);
    }
    return all;
  }();
  return kAll;
}

Operation operation_of(const Request& request) {
  return request.is_redis() ? Operation{"redis", run_redis} : all_operations().at(request.action);
}

std::string arg_of(const Request& request, const std::string& name) {
  return request.args.contains(name) ? request.args.at(name) : "";
}

Rights valid_rights(const State& state, const Call& call, int64_t wall_ms) {
  const Credential& credential = call.credential;
  if (credential.is_damaged) return {};
  if (credential.kind == Credential::Kind::kSession)
    return !call.request.is_redis() && state.sessions.contains(credential.id) ? rights_of(state, credential)
                                                                              : Rights();
  if (!state.tokens.contains(credential.id) ||
      text_of(state.tokens.at(credential.id).fields, "cap") == "disabled")
    return {};
  const int64_t expires_ms = number_of(state.tokens.at(credential.id).fields, "expires_ms");
  return expires_ms != 0 && expires_ms <= wall_ms ? Rights() : rights_of(state, credential);
}

// Leases belong to no namespace, so an entry about one doesn't tell which protocol it came by.
int refusal_in_log(const Rights& rights, const Request& request) {
  return refusal_of(rights,
                    request.action.starts_with("POST /v3/lease/") ? Request{"POST /api/v1/leases"} : request);
}

// `first` is the first change of the request itself.
void audit_keys(Execution& run, size_t first) {
  if (run.credential.kind != Credential::Kind::kSession || run.done.changes.size() == first ||
      run.request.action.contains("/lease"))
    return;
  const std::string& space = run.done.changes[first].space;
  const auto latest =
      std::find_if(run.past.audit.rbegin(), run.past.audit.rend(), [&](const AuditRecord& record) {
        return record.action == "keys.write" && record.user == run.credential.principal &&
               record.object == space;
      });
  if (latest == run.past.audit.rend() || std::abs(run.wall_ms - latest->wall_ms) >= 60'000)
    run.audit("keys.write", space);
}

// Does all of the request or nothing.
Response run_request(Execution& run) {
  const State before = run.state;
  const History done = run.done;
  try {
    return operation_of(run.request).run(run);
  } catch (const Refusal& refusal) {
    run.state = before;
    run.done = done;
    return refusal.response;
  }
}

bool fits(const Response& expected, const Response& response) {
  return expected.status == response.status && expected.etag == response.etag &&
         matches(expected.body, response.body);
}

std::string stored_name(const Call& call) {
  const std::string key = arg_of(call.request, "Idempotency-Key");
  return key.empty() ? "" : call.credential.principal + " " + key;
}

int64_t bytes_of(const State& state) {
  size_t bytes = 0;
  for (const auto& [space, keys] : state.spaces) {
    for (const auto& [name, key] : keys)
      bytes += name.size() + key.value.size() + static_cast<size_t>(element_bytes(key));
  }
  return static_cast<int64_t>(bytes);
}

// Reads and deletions are served whatever the quota.
bool may_add_bytes(const Request& request) {
  const std::string& action = request.action;
  const bool deletes = action.starts_with("DELETE") || action.ends_with("/deleterange") ||
                       action.ends_with("/revoke") || action.ends_with("/clear") || action == "redis DEL" ||
                       action == "redis UNLINK" || action == "redis GETDEL" || action == "redis FLUSHDB" ||
                       action == "redis HDEL" || action == "redis SREM" || action == "redis ZREM" ||
                       action.ends_with("POP");
  return !deletes && may_be_logged(request);
}

// A lease ends with the first entry after its time, unless it needs a long write or waits for one.
void check_overdue_leases(const LogEntry& entry, const Execution& run) {
  for (const int64_t id : entry.overdue_leases) {
    int64_t count =
        std::ranges::count(run.state.locks, id, [](const auto& lock) { return lock.second.lease; });
    for (const auto& [space, keys] : run.state.spaces)
      count += std::ranges::count(keys, id, [](const auto& key) { return key.second.lease; });
    if (entry.cleared_lease_keys.contains(id)) count += entry.cleared_lease_keys.at(id);
    if (!entry.follows_long_write && count <= run.rules.deleted_at_once)
      throw Violation("model", "the lease " + lease_text(id) + " lives beyond its time at revision " +
                                   std::to_string(run.revision));
  }
}

// The revision that a request reads; 0: the present one. A transaction reads at most one other.
int64_t past_revision_of(const Request& request) {
  int64_t past = number_of(request.body, "revision") + whole_number(arg_of(request, "revision")).value_or(0);
  for (const Json& step : list_of(request.body, "success"))
    past += has(step, "request_range") ? number_of(step.get("request_range"), "revision") : 0;
  return past;
}

// Such figures don't wait for a large request, so they may count a part of it.
bool reports_usage(const Request& request) {
  return std::set<std::string_view>{"GET /api/v1/namespaces", "GET /api/v1/namespaces/{namespace}",
                                    "GET /api/v1/applications", "GET /api/v1/applications/{name}",
                                    "POST /api/v1/applications/{name}/adopt"}
      .contains(request.action);
}

[[noreturn]] void mismatch(const Call& call, const std::string& what) {
  throw Violation("model", describe(call.request) + " with " + describe(call.credential) +
                               ", sent at revision " + std::to_string(call.began) + ", " + what);
}

}  // namespace

bool writes(const Request& request) { return refusal_of({Rank::kViewer}, request) != 0; }

bool may_be_logged(const Request& request) {
  return writes(request) ||
         std::ranges::any_of(request.commands, [](const Words& args) { return args[0] == "EVAL"; });
}

std::vector<std::string> modelled_actions() {
  std::vector<std::string> names;
  for (const auto& [action, operation] : all_operations()) names.emplace_back(action);
  return names;
}

Model::Model(const Rules& rules) : rules_(rules), moments_{{std::make_shared<const State>()}} {}

std::shared_ptr<Call> Model::begin(const std::string& label, Request request, Credential credential,
                                   int64_t now_ms) {
  auto call = std::make_shared<Call>(Call{std::move(request), std::move(credential), revision(), now_ms});
  if (!label.empty()) calls_[label] = call;
  return call;
}

bool Model::is_free(const std::string& label) const {
  return !calls_.contains(label) || calls_.at(label)->revision != 0 || calls_.at(label)->has_ended;
}

bool Model::permits_now(const Request& request, const Credential& credential) const {
  const Call call{as_sent_by(credential, request), credential};
  return refusal_of(valid_rights(state(), call, moments_.back().wall_ms), call.request) == 0;
}

bool Model::was_restored_between(int64_t after, int64_t last) const {
  return restores_.upper_bound(after) != restores_.upper_bound(last);
}

void Model::commit(const LogEntry& entry, int64_t now_ms) {
  const bool is_known = calls_.contains(entry.label) && origins_.insert(entry.origin).second;
  Call outsider;
  Call& call = is_known ? *calls_.at(entry.label) : outsider;
  State next = state();
  Execution run{next, call.request, call.credential, history_, rules_, revision() + 1, entry.lease_ms};
  run.wall_ms = entry.wall_ms;
  run.held = entry.held;
  check_overdue_leases(entry, run);
  run.expire(entry.overdue_leases);
  if (!is_known) evict_excess(entry, run);
  if (is_known) execute(call, entry, run, now_ms);
  if (entry.founder) run.put_row(next.users, founder_ = entry.chosen_id, *entry.founder);
  if (entry.is_closed && !next.is_closed) close_access(run);
  if (!is_known && !entry.added_application.empty()) restore_application(entry, run);
  if (entry.restored != 0) {
    last_restored_ = entry.restored;
    restore(entry, run);
    if (!entry.restored_spaces) restores_.insert(run.revision);
  }
  mark_losses(run);
  history_.changes.insert(history_.changes.end(), run.done.changes.begin(), run.done.changes.end());
  history_.audit.insert(history_.audit.end(), run.done.audit.begin(), run.done.audit.end());
  history_.clearings.merge(run.done.clearings);
  history_.compactions.merge(run.done.compactions);
  if (entry.has_usernames) name_users(next);
  take_usage(entry, next);
  halfway_ = entry.halfway;
  wall_offset_ms_ = std::max(wall_offset_ms_, entry.wall_ms - now_ms);
  if (entry.used_bytes < bytes_of(next))
    throw Violation("model", "at revision " + std::to_string(run.revision) +
                                 ", the quota counts fewer bytes than the keys have");
  auto shared = next == state() ? moments_.back().state : std::make_shared<const State>(std::move(next));
  moments_.push_back({std::move(shared), entry.lease_ms, entry.wall_ms, now_ms, entry.used_bytes, is_known,
                      !entry.halfway.empty()});
}

void Model::execute(Call& call, const LogEntry& entry, Execution& run, int64_t now_ms) {
  const std::string is_in_log = "is in the log at revision " + std::to_string(run.revision);
  if (call.revision != 0) mismatch(call, is_in_log + ", and at " + std::to_string(call.revision) + " too");
  if (call.has_ended) mismatch(call, is_in_log + ", although its client was told that it has no effect");
  if (call.request.is_etcd() && !writes(call.request)) mismatch(call, is_in_log + ", although it only reads");
  if (!admissions(call, now_ms).contains(0))
    mismatch(call, is_in_log + ", although the caller may not do that");
  call.revision = run.revision;
  const Rights rights = valid_rights(run.state, call, entry.wall_ms);
  const int refusal = operation_of(call.request).is_checked_again ? refusal_in_log(rights, call.request) : 0;
  if (refusal != 0) {
    call.expected = {refusal};
  } else if (const std::optional<Response> stored = stored_for(call)) {
    call.expected = *stored;
  } else {
    const State before = run.state;
    const History done = run.done;
    run.rank = rights.rank;
    run.began = call.began;
    run.is_entry = true;
    run.chosen_id = entry.chosen_id;
    run.chosen_number = entry.chosen_number;
    run.usage_afterwards = &entry.usage;
    run.script_ms = entry.script_ms;
    run.creator = entry.creator;
    run.planned = entry.planned;
    const std::string space = run.arg("_namespace");
    run.is_long_write = entry.halfway.contains(space) && !entry.held.contains(space);
    run.state_at = [this](int64_t earlier) -> const State& { return *at(earlier).state; };
    call.expected = run_request(run);
    const bool has_room = make_room(entry, run, before, may_lack_quota(call, revision()));
    if (entry.lacked_quota) {
      run.state = before;
      run.done = done;
      call.expected = {507};
      if (has_room) check_quota(call, entry, before, before);
      return;
    }
    if (!has_room) mismatch(call, is_in_log + ", and is done although its namespace has no room");
    check_quota(call, entry, before, run.state);
    audit_keys(run, done.changes.size());
    if (!stored_name(call).empty()) stored_[stored_name(call)] = {call.request, call.expected, run.revision};
  }
}

std::optional<Response> Model::stored_for(const Call& call) const {
  const auto stored = stored_.find(stored_name(call));
  if (stored == stored_.end()) return std::nullopt;
  return stored->second.request == call.request ? stored->second.response
                                                : Response{422, object({{"code", "idempotency_key_reused"}})};
}

bool Model::may_lack_quota(const Call& call, int64_t first) const {
  if (!may_add_bytes(call.request)) return false;
  size_t size = call.request.body.serialize().size();
  for (const Words& args : call.request.commands) {
    for (const std::string& word : args) size += word.size();
  }
  // Redis clients leave a thirty-second of the quota to others. A put may store the largest value again.
  const int64_t reserved = call.request.is_redis() ? rules_.quota_bytes / 32 : 0;
  return std::any_of(moments_.begin() + first, moments_.end(), [&](const Moment& moment) {
    const int64_t kept = call.request.is_etcd() ? bytes_of(*moment.state) : 0;
    return moment.used_bytes + 2 * static_cast<int64_t>(size) + kOverheadMaxBytes + reserved + kept >
           rules_.quota_bytes;
  });
}

// There is a reserve of a sixty-fourth beyond the quota. Keys with a lease may use half of it, and what is
// held for waiting Redis clients needs more.
void Model::check_quota(const Call& call, const LogEntry& entry, const State& before,
                        const State& after) const {
  if (entry.lacked_quota && !may_lack_quota(call, revision()))
    mismatch(call, "is refused for lack of quota at " + std::to_string(entry.used_bytes) + " bytes");
  const int64_t reserve = rules_.quota_bytes / (call.request.is_redis() ? 64 : 128);
  const int64_t used = entry.used_bytes;
  if (bytes_of(after) > bytes_of(before) &&
      used > std::max(rules_.quota_bytes + reserve, moments_.back().used_bytes))
    mismatch(call, "lets the state grow to " + std::to_string(used) + " bytes, which is beyond the quota");
}

int64_t Model::oldest_known(const Call& call) const {
  int64_t oldest = call.began;
  while (oldest > call.credential.since && at(oldest).committed_ms > call.began_ms - rules_.staleness_ms)
    --oldest;
  return oldest;
}

// A node's clock may be a twentieth too slow.
int64_t Model::oldest_in_bound(const Call& call) const {
  const std::string bound = arg_of(call.request, "max_staleness");
  if (bound.empty()) return 0;
  const int64_t since_ms =
      call.began_ms - whole_number(bound.substr(0, bound.find("ms"))).value() * 11 / 10 - 1;
  int64_t oldest = call.began;
  while (oldest > 0 && at(oldest).committed_ms >= since_ms) --oldest;
  return oldest;
}

// The cluster's time falls behind when a new leader continues from the last entry, because no majority of
// clocks agrees. That leader may be elected while the call waits.
int64_t Model::earliest_wall_ms(const Call& call) const {
  int64_t earliest = wall_ms(call.began_ms);
  for (int64_t seen = call.began; seen <= revision(); ++seen) {
    const Moment& moment = at(seen);
    earliest = std::min(earliest, moment.wall_ms + std::max<int64_t>(call.began_ms - moment.committed_ms, 0));
  }
  return earliest - kWallErrorMs;
}

int64_t Model::latest_wall_ms(int64_t now_ms) const { return wall_ms(now_ms) + kWallErrorMs; }

std::set<int> Model::admissions(const Call& call, int64_t now_ms) const {
  std::set<int> statuses{refusal_of(valid_rights(state(), call, latest_wall_ms(now_ms)), call.request)};
  const int64_t earliest_ms = earliest_wall_ms(call);
  // A node that would refuse a caller by namespace first catches up with the leader, except for Redis.
  const bool catches_up =
      !call.request.is_redis() && !spaces_of(call.request).empty() &&
      refusal_of({Rank::kOperator}, call.request) == 0 &&
      refusal_of(valid_rights(*at(call.began).state, call, latest_wall_ms(now_ms)), call.request) == 0;
  const State* last = nullptr;
  Rank rank = Rank::kNobody;
  for (int64_t revision = oldest_known(call); revision <= this->revision(); ++revision) {
    const State* state = at(revision).state.get();
    if (std::exchange(last, state) == state) continue;
    const Rights rights = valid_rights(*state, call, earliest_ms);
    // A Redis connection is logged out when its token loses its role.
    if (std::exchange(rank, rights.rank) > rights.rank && call.request.is_redis()) statuses.insert(401);
    const int status = refusal_of(rights, call.request);
    if (status != 403 || revision >= call.began || !catches_up) statuses.insert(status);
  }
  return statuses;
}

bool Model::fits_since(int64_t first, const Response& expected, const Response& response) const {
  if (!expected.later) return fits(expected, response);
  return std::any_of(moments_.begin() + first, moments_.end(), [&](const Moment& moment) {
    Response then = expected.later(*moment.state);
    // The model learns the size of a history when a long write has ended.
    if (moment.is_halfway && has(then.body, "usage")) then.body = with(then.body, {{"usage", anything()}});
    return fits(then, response);
  });
}

std::optional<Response> Model::read_at(int64_t revision, const Call& call, int64_t now_ms,
                                       int64_t node_wall_ms) const {
  const Moment& moment = at(revision);
  State copy = *moment.state;
  Execution run{copy, call.request, call.credential, history_, rules_, revision, moment.lease_ms};
  run.rank = valid_rights(copy, call, 0).rank;
  run.sees_grants =
      permits(rights_of(*at(call.credential.since).state, call.credential), "GET /api/v1/groups", "");
  run.state_at = [this](int64_t earlier) -> const State& { return *at(earlier).state; };
  run.latest = this->revision();
  run.node_wall_ms = node_wall_ms;
  run.lag_ms = (now_ms - moment.committed_ms) * 11 / 10 + kCommitDelayMaxMs;
  const Response response = run_request(run);
  if (copy != *moment.state) return std::nullopt;
  return response.later ? response.later(copy) : response;
}

void Model::check_not_done(Call& call) {
  if (call.revision != 0)
    mismatch(call, "is in the log at revision " + std::to_string(call.revision) +
                       ", although its client was told that it has no effect");
  call.has_ended = true;
}

void Model::check_admission(const Call& call, int status, int64_t now_ms) const {
  const std::set<int> statuses = admissions(call, now_ms);
  const auto text = [](int code) { return code == 0 ? "admitted" : "refused with " + std::to_string(code); };
  if (!statuses.contains(status))
    mismatch(call, "is " + text(status) + ", but must be " + text(*statuses.begin()));
}

void Model::check(Call& call, const Response& response, int64_t now_ms) const {
  call.has_ended = true;
  const std::string got = "gets " + describe(response);
  if (call.revision != 0) {
    if (fits_since(call.revision, call.expected, response)) return;
    const Response& expected =
        call.expected.later ? call.expected.later(*at(call.revision).state) : call.expected;
    mismatch(call, got + ", but at its revision " + std::to_string(call.revision) + " the model has " +
                       describe(expected));
  }
  // Without an entry, the call is refused, repeats a stored response, or reads one of the states that it may
  // see.
  if (admissions(call, now_ms).contains(response.status)) return;
  check_admission(call, 0, now_ms);
  int64_t past = past_revision_of(call.request);
  if (call.request.is_etcd()) past = state().numbering(*spaces_of(call.request).begin()).index_of(past);
  const bool is_compacted =
      response.status == 410 || text_of(response.body, "message").ends_with("compacted");
  if (is_compacted && past != 0 && may_lack_values(call.request, past)) return;
  if (response.status == 507 && call.request.is_redis() && may_lack_quota(call, oldest_known(call))) return;
  if (const std::optional<Response> stored = stored_for(call)) {
    if (fits_since(call.began, *stored, response)) return;
    // A node may find first that the object has gone since.
    const Stored& first = stored_.at(stored_name(call));
    if (first.request == call.request && first.revision <= call.began && response.status != 404)
      mismatch(call, got + ", and not the stored response of revision " + std::to_string(first.revision));
  }
  const std::string consistency = arg_of(call.request, "consistency");
  const bool is_stale = consistency == "stale" || call.request.args.contains("max_staleness") ||
                        flag_of(call.request.body, "serializable") ||
                        (consistency.empty() && operation_of(call.request).is_stale);
  const int64_t min_revision = whole_number(arg_of(call.request, "min_revision")).value_or(0);
  const int64_t first =
      is_stale ? std::max({oldest_known(call), min_revision, oldest_in_bound(call)}) : call.began;
  // What expires while the request is under way may count as valid or as expired.
  for (const int64_t node_wall_ms : {latest_wall_ms(now_ms), earliest_wall_ms(call)}) {
    for (int64_t candidate = revision(); candidate >= first; --candidate) {
      const std::optional<Response> expected = read_at(candidate, call, now_ms, node_wall_ms);
      if (expected && fits(*expected, response)) return;
      if (expected && expected->status == response.status && at(candidate).is_halfway &&
          reports_usage(call.request))
        return;
    }
  }
  const std::optional<Response> latest = read_at(revision(), call, now_ms, latest_wall_ms(now_ms));
  mismatch(call, got + ", which fits no revision from " + std::to_string(first) + " to " +
                     std::to_string(revision()) + "; at the last one " +
                     (latest ? "the model has " + describe(*latest) : "it needs an entry"));
}

}  // namespace patronus::sim::model
