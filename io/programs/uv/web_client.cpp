#include "io/programs/uv/web_client.h"

#include <string>
#include <utility>

#include "io/programs/uv/limits.h"
#include "io/programs/uv/notification_transfer.h"
#include "io/protocols/curl/client.h"

namespace patronus::uv {

WebClient::WebClient(std::function<void()> notify, size_t threads)
    : has_library_(curl::start()), worker_(std::move(notify), [this] { run(); }, threads) {}

bool WebClient::submit(WebRequest&& request) {
  if (worker_.locked([](const Shared& shared) { return shared.jobs.size(); }) >= limits::kWebRequestsMax)
    return false;
  const auto deadline = std::chrono::steady_clock::now() + request.patience;
  worker_.submit([&](Shared& shared) { shared.jobs.push_back({std::move(request), deadline}); });
  return true;
}

std::optional<WebAnswer> WebClient::take_answer() {
  return worker_.locked([](Shared& shared) -> std::optional<WebAnswer> {
    if (shared.answers.empty()) return std::nullopt;
    WebAnswer answer = std::move(shared.answers.front());
    shared.answers.pop_front();
    return answer;
  });
}

void WebClient::run() {
  while (worker_.wait([](const Shared& shared) { return !shared.jobs.empty(); })) {
    const std::optional<Job> job = worker_.locked([](Shared& shared) -> std::optional<Job> {
      if (shared.jobs.empty()) return std::nullopt;
      Job first = std::move(shared.jobs.front());
      shared.jobs.pop_front();
      return first;
    });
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
