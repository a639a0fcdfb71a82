// Refuses request bodies before they take memory, and counts them for the client behind a proxy.
#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/node/http/http_server.h"
#include "io/node/operations/no_password.h"
#include "io/node/operations/problem.h"
#include "io/protocols/http/syntax.h"

namespace patronus {
namespace {

// When HAProxy's certificate expires, as its ssl_f_notafter tells: YYMMDDhhmmssZ. In Unix seconds.
std::optional<int64_t> end_of_certificate(std::string_view text) {
  constexpr size_t kFields = 6;
  if (text.size() != 2 * kFields + 1 || text.back() != 'Z') return std::nullopt;
  std::array<int, kFields> fields{};
  for (size_t i = 0; i < fields.size(); ++i) {
    const std::optional<uint64_t> number = http::parse_number(text.substr(2 * i, 2));
    if (!number) return std::nullopt;
    fields[i] = static_cast<int>(*number);
  }
  const auto [year, month, day, hour, minute, second] = fields;
  const std::chrono::year_month_day date{std::chrono::year(2000 + year),
                                         std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  if (!date.ok()) return std::nullopt;
  const auto days = std::chrono::sys_days(date).time_since_epoch();
  return std::chrono::seconds(days).count() + (hour * 60 + minute) * 60 + second;
}

}  // namespace

Result<size_t, http::Response> HttpServer::judge_body(ConnId conn, const http::Request& head) {
  const Now now = ports_.now();
  const api::Target target = dispatcher_.target_of(head);
  const api::Origin origin{dispatcher_.new_request_id(head.header("x-request-id")),
                           node_.control.leader_id()};
  if (std::optional<http::Response> refusal =
          refuse_before_body(*conns_.at(conn), target, head, origin, now)) {
    target.translate(*refusal);
    sign(*refusal, origin.request_id);
    dispatcher_.count_request(target.path(), head.method, refusal->status, Duration{0});
    return std::move(*refusal);
  }
  count_for_client(*conns_.at(conn), head);
  return api::body_bytes_max(*target.operation);
}

// Refuses a request before its body takes memory. The permission is checked again when the body has arrived,
// since that can take long.
std::optional<http::Response> HttpServer::refuse_before_body(const Conn& one, const api::Target& target,
                                                             const http::Request& head,
                                                             const api::Origin& origin, Now now) {
  if (std::optional<http::Response> refusal = api::refuse(target, head, one.from.lacks_tls, origin))
    return refusal;
  const api::Operation& operation = *target.operation;
  // Requests without a body, or with a small one, are checked when they have arrived.
  if (api::is_read(head.method) || operation.need < api::Need::kMember) return std::nullopt;
  const auto identify = [&](bool stale_will_do) {
    std::optional<api::Who> open =
        api::identify_without_password(gateway_, head, one.from, now, stale_will_do);
    return open ? std::move(*open)
                : api::identify(gateway_, node_.crypto, head, one.from.secure, now, stale_will_do);
  };
  api::Who who = identify(false);
  const std::string* length = head.header("content-length");
  const bool is_small =
      length == nullptr ? head.header("transfer-encoding") == nullptr
                        : http::parse_number(*length).value_or(UINT64_MAX) <= limits::kAccountBodyBytesMax;
  // Once this node has caught up, it may know the caller or a grant. Until then, only small bodies are taken
  // in.
  if (const auto* not_yet = std::get_if<NotYet>(&who)) {
    const bool is_verified = not_yet->revision != Index{};
    if (is_verified || is_small) return std::nullopt;
    if (!gateway_.vouches(now)) return api::problem_response(api::cannot_vouch(), origin);
    who = identify(true);
  }
  if (const auto* problem = std::get_if<api::Problem>(&who)) return api::problem_response(*problem, origin);
  const auto* caller = std::get_if<Caller>(&who);
  if (is_small && caller != nullptr && api::depends_on_grants(operation, head)) return std::nullopt;
  const std::optional<api::Problem> obstacle = api::rights_problem(gateway_, caller, operation, head);
  return obstacle ? std::optional(api::problem_response(*obstacle, origin)) : std::nullopt;
}

// While a proxy sends a client's request body, its connection counts as that client's.
void HttpServer::count_for_client(Conn& one, const http::Request& head) {
  const auth::Client client =
      auth::client_of(one.from.ip, head.all("x-forwarded-for"), node_.settings.values().trusted_proxies);
  if (client.limit_key == one.place.address) return;
  one.lent = true;
  table_.count_for(one.place, client.limit_key, false);
}

// Prometheus can't see this certificate otherwise. Only for requests that aren't reads, since those must cost
// nothing; people who log in send others often enough.
void HttpServer::note_balancer_certificate(const std::string& balancer, const http::Request& head, Now now) {
  const std::string* text = head.header("x-patronus-certificate-end");
  const std::optional<int64_t> end = text == nullptr ? std::nullopt : end_of_certificate(*text);
  if (!end) return;
  auto& known = node_.metrics.balancer_certificates;
  known[balancer] = {*end, now.mono};
  if (known.size() <= limits::kBalancersMax) return;
  known.erase(std::min_element(known.begin(), known.end(), [](const auto& a, const auto& b) {
    return a.second.said_at < b.second.said_at;
  }));
}

void HttpServer::count_for_proxy(Conn& one) {
  one.lent = false;
  table_.count_for(one.place,
                   auth::client_of(one.from.ip, {}, node_.settings.values().trusted_proxies).limit_key, true);
}

}  // namespace patronus
