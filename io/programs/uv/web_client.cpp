#include "io/programs/uv/web_client.h"

#include <curl/curl.h>

#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "io/base/limits.h"

namespace patronus::uv {
namespace {

struct FreeCurl {
  void operator()(CURL* curl) const { curl_easy_cleanup(curl); }
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};

size_t take_body(const char* bytes, size_t, size_t size, void* to) {
  auto& body = *static_cast<std::string*>(to);
  return body.append(bytes, size).size() <= limits::kWebAnswerBytesMax ? size : 0;
}

int is_cancelled(void* stopping, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(stopping)->load() ? 1 : 0;
}

void set_route(CURL* curl, const WebRequest& request) {
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "https,http");
  if (!request.proxy.empty()) curl_easy_setopt(curl, CURLOPT_PROXY, request.proxy.c_str());
  if (request.authorities.empty()) return;
  std::string pem = request.authorities;
  curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
  curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
  curl_easy_setopt(curl, CURLOPT_CAINFO, nullptr);
  curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
}

}  // namespace

WebClient::WebClient(std::function<void()> notify)
    : has_library_(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK),
      worker_(std::move(notify), [this] { run(); }, limits::kWebThreads) {}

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
  if (left.count() <= 0) return failure("earlier requests have taken all the time");
  WebAnswer answer{request.ticket};
  std::array<char, CURL_ERROR_SIZE> error{};
  std::unique_ptr<curl_slist, FreeCurl> headers(curl_slist_append(nullptr, "Expect:"));
  const std::unique_ptr<CURL, FreeCurl> handle(has_library_ ? curl_easy_init() : nullptr);
  CURL* const curl = handle.get();
  if (curl == nullptr || !headers) return failure("libcurl can't start");
  for (const std::string& line : request.headers) curl_slist_append(headers.get(), line.c_str());
  set_route(curl, request);
  if (!request.form.empty()) curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.form.c_str());
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "patronus");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, static_cast<long>(left.count()));
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error.data());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &answer.body);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, is_cancelled);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &worker_.is_stopping());
  const CURLcode code = curl_easy_perform(curl);
  if (code == CURLE_WRITE_ERROR)
    return failure("the answer has more than " + std::to_string(limits::kWebAnswerBytesMax) + " bytes");
  if (code != CURLE_OK) return failure(error.front() != '\0' ? error.data() : curl_easy_strerror(code));
  long status = 0;
  const char* location = nullptr;
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
  curl_easy_getinfo(curl, CURLINFO_REDIRECT_URL, &location);
  answer.status = static_cast<int>(status);
  if (location != nullptr) answer.location = location;
  return answer;
}

}  // namespace patronus::uv
