#include "io/programs/uv/web_client.h"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/time.h"
#include "io/base/link_local.h"
#include "io/base/values/address.h"
#include "io/base/web_request.h"
#include "io/programs/uv/limits.h"
#include "io/protocols/curl/client.h"

namespace patronus::uv {
namespace {

constexpr const char* kLinkLocalTarget =
    "the host has a link-local or metadata address, which is not allowed";

bool environment_names_proxy() {
  constexpr std::array kNames{"https_proxy", "HTTPS_PROXY", "http_proxy", "all_proxy", "ALL_PROXY"};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  return std::ranges::any_of(kNames, [](const char* name) { return std::getenv(name) != nullptr; });
}

bool resolves_to_link_local(const std::string& host) {
  addrinfo* first = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, nullptr, &first) != 0) return false;
  bool is_found = false;
  for (const addrinfo* info = first; info != nullptr; info = info->ai_next)
    is_found = is_found || is_link_local(*info->ai_addr);
  freeaddrinfo(first);
  return is_found;
}

std::string notification_failure(const curl::Reply& reply, bool is_mail) {
  switch (reply.failure) {
    case curl::Failure::kLinkLocal:
      return kLinkLocalTarget;
    case curl::Failure::kUnreachable:
      return "the host can't be resolved or is not accepting connections on that port";
    case curl::Failure::kTimedOut:
      return "the request timed out";
    case curl::Failure::kUnverified:
      return reply.certificate_expired
                 ? "the server's certificate has expired"
                 : "the server's certificate does not match the host or is not signed by a trusted CA; for a "
                   "private CA, add the target with --target-ca FILE";
    case curl::Failure::kNoStartTls:
      return "the mail server does not support STARTTLS, so the password was not sent; try smtps://";
    case curl::Failure::kLoginDenied:
      return "the mail server rejected the username or password";
    default:
      break;
  }
  if (is_mail && reply.head_status >= 400)
    return "the mail server rejected the message with code " + std::to_string(reply.head_status) +
           "; check the credentials, sender and recipients";
  return std::string("the request failed: ") + reply.cause;
}

// Sends one notification, by HTTP or SMTP, and blocks. An error is one of a few fixed sentences, since
// libcurl's own may quote the URL or the server.
WebAnswer send_notification(const WebRequest& request, Duration timeout,
                            const std::atomic<bool>& is_cancelled) {
  const std::string host = curl::host_of(request.url);
  const bool is_mail = !request.recipients.empty();
  const bool is_local = Address{host}.is_loopback();
  // libcurl checks the address that it connects to. With a proxy that is the proxy's, so the target's is
  // checked here.
  const bool may_use_proxy = !is_mail && !is_local && !request.is_direct && environment_names_proxy();
  if (is_link_local_host(host) || (may_use_proxy && resolves_to_link_local(host)))
    return {.ticket = request.ticket, .error = kLinkLocalTarget};
  curl::Request sent{
      .url = request.url,
      .headers = request.headers,
      .user_agent = "patronus",
      .user = request.user,
      .password = request.password,
      .proxy = may_use_proxy ? std::nullopt : std::optional<std::string>(""),
      .refuses_link_local = true,
      .tls = {.authorities_pem = request.authorities, .trusts_system = request.authorities.empty()},
      .timeout = timeout,
      .is_cancelled = &is_cancelled,
      .abandons_look_up = true,
      .on_part = [](std::string_view) { return true; },
      .streamed_status_max = 999};
  if (!request.form.empty()) sent.body = request.form;
  if (is_mail) {
    // A mail server on this machine usually has a certificate that nobody can verify.
    const bool is_plain = is_local && request.user.empty() && request.authorities.empty();
    const bool needs_tls = !is_local && !request.user.empty();
    sent.mail = {request.sender, request.recipients,
                 is_plain    ? curl::StartTls::kNever
                 : needs_tls ? curl::StartTls::kRequired
                             : curl::StartTls::kIfOffered};
  } else {
    sent.headers.emplace_back("Expect:");
  }
  const curl::Reply reply = curl::Client().ask(sent);
  if (reply.failure == curl::Failure::kNone)
    return {.ticket = request.ticket, .status = is_mail ? 200 : reply.status};
  return {.ticket = request.ticket, .error = notification_failure(reply, is_mail)};
}

}  // namespace

WebClient::WebClient(std::function<void()> notify, size_t threads)
    : has_library_(curl::start()), worker_(std::move(notify), [this] { run(); }, threads) {}

bool WebClient::submit(WebRequest&& request) {
  if (worker_.locked([](const Shared& shared) { return shared.jobs.size(); }) >= limits::kWebRequestsMax)
    return false;
  const auto deadline = std::chrono::steady_clock::now() + request.patience;
  worker_.submit([&](Shared& shared) { shared.jobs.push_back({std::move(request), deadline}); });
  return true;
}

std::optional<WebAnswer> WebClient::take_answer() { return worker_.take(&Shared::answers); }

void WebClient::run() {
  while (worker_.wait([](const Shared& shared) { return !shared.jobs.empty(); })) {
    const std::optional<Job> job = worker_.take(&Shared::jobs);
    if (!job) continue;
    WebAnswer answer = perform(*job);
    worker_.publish([&](Shared& shared) { shared.answers.push_back(std::move(answer)); });
  }
}

WebAnswer WebClient::perform(const Job& job) const {
  const WebRequest& request = job.request;
  const auto failure = [&](std::string why) { return WebAnswer{request.ticket, 0, "", "", std::move(why)}; };
  const auto left =
      std::chrono::duration_cast<std::chrono::milliseconds>(job.deadline - std::chrono::steady_clock::now());
  if (left.count() <= 0) return failure("timed out waiting for earlier requests");
  if (!has_library_) return failure("can't initialise libcurl");
  if (request.is_notification) return send_notification(request, left, worker_.is_stopping());
  curl::Request sent{
      .url = request.url,
      .headers = request.headers,
      .user_agent = "patronus",
      .proxy = request.proxy.empty() ? std::nullopt : std::optional(request.proxy),
      .tls = {.authorities_pem = request.authorities, .trusts_system = request.authorities.empty()},
      .timeout = left,
      .is_cancelled = &worker_.is_stopping(),
      .reply_bytes_max = limits::kWebAnswerBytesMax};
  sent.headers.emplace_back("Expect:");
  if (!request.form.empty()) sent.body = request.form;
  curl::Reply reply = curl::Client().ask(sent);
  if (reply.failure == curl::Failure::kBodyRefused)
    return failure("the response exceeds " + std::to_string(limits::kWebAnswerBytesMax) + " bytes");
  if (reply.failure != curl::Failure::kNone) return failure(std::move(reply.error));
  return {.ticket = request.ticket,
          .status = reply.status,
          .body = std::move(reply.body),
          .location = std::move(reply.redirect_url)};
}

}  // namespace patronus::uv
