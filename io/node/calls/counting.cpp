// Counts API tokens' requests for keys, leases and locks in the ledger of the token's application.
#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "io/node/calls/dispatcher.h"

namespace patronus {
namespace {

bool is_for_keys(const api::Operation& operation) {
  constexpr std::array<std::string_view, 5> kBeginnings{"/api/v1/state/", "/v3/", "/api/v1/locks/",
                                                        "/api/v1/leases", "/api/v1/redis/"};
  return std::ranges::any_of(kBeginnings,
                             [&](std::string_view prefix) { return operation.path.starts_with(prefix); });
}

bool names_key(const api::Operation& operation) { return operation.path.ends_with("/{key}"); }

activity::Protocol protocol_of(const api::Operation& operation) {
  return operation.path.starts_with("/v3/") ? activity::Protocol::kEtcd : activity::Protocol::kHttp;
}

// A missing key, a lock that is taken and a comparison that fails are ordinary results. A lease or a lock
// that the client has lost is not.
bool is_failure(const http::Response& response) {
  const int status = response.status;
  if (status != 404 && status != 409 && status != 412) return status >= 400;
  return response.rpc.code == grpc::Code::kNotFound || response.problem == "lease_not_found" ||
         response.problem == "lock_not_held";
}

// Errors that only etcd's API has are no Problem.
std::string_view error_code_of(const http::Response& response) {
  if (!response.problem.empty()) return response.problem;
  switch (response.rpc.code) {
    case grpc::Code::kNotFound:
      return "lease_not_found";
    case grpc::Code::kOutOfRange:
      return "out_of_range";
    case grpc::Code::kPermissionDenied:
      return "forbidden";
    case grpc::Code::kUnimplemented:
      return "unimplemented";
    default:
      return response.status < 500 ? "bad_request" : "unavailable";
  }
}

}  // namespace

void Dispatcher::count_refused_login(const Waiting& waiting, const api::Call& call,
                                     const api::Problem& problem, Now now) {
  if (!problem.credentials) return;
  const api::Operation& operation = *waiting.target.operation;
  const std::string host = node_.client_of(call.request, call.remote).address;
  activity_.count_refused_login(
      *problem.credentials,
      {.protocol = protocol_of(operation), .command = operation.id, .code = problem.code, .host = host}, now);
}

void Dispatcher::count_missed_changes(ConnId conn, Now now) {
  const activity::Client& client = client_of(conn)->figures();
  if (!client.ledger()) return;
  client.ledger()->errors.add(
      {client.protocol, "watch", "compacted", "the history no longer has the changes that the watch needs",
       client.address.host},
      now);
}

void Dispatcher::begin_counting(Waiting& waiting, const api::Call& call, std::string_view application,
                                Now now) {
  const api::Operation& operation = *waiting.target.operation;
  CallingClient* calling = client_of(call.conn);
  if (calling == nullptr || !call.caller->is_program() || !is_for_keys(operation)) return;
  activity::Client& client = calling->figures();
  if (!client.ledger() || client.ledger()->name != application || client.ledger()->is_retired)
    client.join(activity_.ledger_of(*call.caller));
  client.protocol = protocol_of(operation);
  client.heard_at = now.mono;
  client.last_command = operation.id;
  ++client.requests;
  // A proxy forwards the requests of many clients over one connection. The last X-Forwarded-For header is the
  // proxy's own.
  const auto& headers = call.request.headers;
  const auto forwarded = std::find_if(headers.rbegin(), headers.rend(), [](const http::Header& header) {
    return header.name == std::string_view("x-forwarded-for");
  });
  if (forwarded != headers.rend() && forwarded->value != client.forwarded_for) {
    client.forwarded_for = forwarded->value;
    client.address = {node_.client_of(call.request, call.remote).address, 0};
  }
  waiting.counted.ledger = client.ledger();
  waiting.counted.bytes_in = call.body().size();
}

// Records the namespace and key. Must run before the handler, which may move the request away.
void Dispatcher::note_place(Waiting& waiting, const api::Call& call, std::string_view ns) {
  waiting.counted.ns = ns;
  if (names_key(*waiting.target.operation))
    waiting.counted.key = call.request.path_param("key", waiting.target.operation->path);
}

void Dispatcher::end_counting(const Waiting& waiting, const http::Response& response, Work work, Now now) {
  const api::Operation& operation = *waiting.target.operation;
  const Counted& counted = waiting.counted;
  const bool looks_up = !operation.writes && names_key(operation);
  const activity::Served served{
      .protocol = protocol_of(operation),
      .command = operation.id,
      .has_failed = is_failure(response),
      .latency = counted.has_paused ? std::nullopt : std::optional(now.mono - waiting.began),
      .delays = counted.delays,
      .work = counted.work + work,
      .bytes_in = counted.bytes_in,
      .bytes_out = response.body.size(),
      .hits = looks_up && response.status < 400 ? 1U : 0U,
      .misses = looks_up && response.status == 404 ? 1U : 0U};
  activity::Ledger& ledger = *counted.ledger;
  ledger.count(served);
  gateway_.charge(ledger.name, served.work, now);
  if (!counted.key.empty() && ledger.keys.wants_sample()) ledger.keys.add(counted.ns, counted.key);
  if (served.has_failed) {
    CallingClient* calling = client_of(waiting.conn);
    ledger.errors.add({served.protocol,
                       served.command,
                       error_code_of(response),
                       {},
                       calling == nullptr ? std::string_view() : calling->figures().address.host},
                      now);
  }
  if (!served.is_slow()) return;
  activity::SlowEntry entry = activity_.new_slow_entry(now);
  entry.ns = counted.ns;
  const std::array<std::string_view, 1> key{counted.key};
  if (!counted.key.empty()) entry.arguments = activity::shortened(key, activity::kSlowArguments);
  CallingClient* calling = client_of(waiting.conn);
  ledger.note_slow(served, std::move(entry), calling == nullptr ? nullptr : &calling->figures());
}

}  // namespace patronus
