#include "io/programs/patronusctl/client/http_client.h"

#include <curl/curl.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>

#include "io/base/limits.h"
#include "io/programs/patronusctl/certificates/revoked_nodes.h"

namespace patronus::ctl {
namespace {

// Counted from when the name is resolved. That takes five seconds if the first name server is silent.
constexpr std::chrono::seconds kConnectPatience{3};

size_t take_body(const char* bytes, size_t size, size_t count, void* to) {
  auto& body = *static_cast<std::string*>(to);
  if (body.size() + size * count > limits::kCtlAnswerBytesMax) return 0;  // aborts the transfer
  body.append(bytes, size * count);
  return size * count;
}

size_t take_header(const char* bytes, size_t size, size_t count, void* to) {
  auto& headers = *static_cast<std::vector<std::pair<std::string, std::string>>*>(to);
  std::string_view line(bytes, size * count);
  while (!line.empty() && (line.back() == '\r' || line.back() == '\n')) line.remove_suffix(1);
  if (line.starts_with("HTTP/")) headers.clear();  // discard the headers of an interim response
  const size_t colon = line.find(':');
  if (colon == std::string_view::npos || headers.size() == limits::kHttpHeadersMax) return size * count;
  std::string name(line.substr(0, colon));
  std::transform(name.begin(), name.end(), name.begin(),
                 [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  std::string_view value = line.substr(colon + 1);
  while (value.starts_with(' ')) value.remove_prefix(1);
  headers.emplace_back(std::move(name), std::string(value));
  return size * count;
}

CURLcode set_up_context(CURL*, void* context, void* revoked) {
  refuse_revoked_nodes(static_cast<SSL_CTX*>(context), *static_cast<const tls::RevocationLists*>(revoked));
  return CURLE_OK;
}

// How long to wait for events: a second, or less if the client ends before.
int poll_ms(std::chrono::steady_clock::time_point end) {
  using std::chrono::milliseconds;
  const auto left = std::chrono::ceil<milliseconds>(end - std::chrono::steady_clock::now());
  return static_cast<int>(std::clamp(left, milliseconds(0), milliseconds(1'000)).count());
}

bool never_left(CURLcode code) {
  return code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST ||
         code == CURLE_SSL_CONNECT_ERROR || code == CURLE_PEER_FAILED_VERIFICATION ||
         code == CURLE_SSL_CACERT_BADFILE || code == CURLE_URL_MALFORMAT ||
         code == CURLE_UNSUPPORTED_PROTOCOL;
}

}  // namespace

std::string_view HttpReply::header(std::string_view name) const {
  const auto at =
      std::find_if(headers.begin(), headers.end(), [&](const auto& header) { return header.first == name; });
  return at == headers.end() ? std::string_view() : std::string_view(at->second);
}

// One request in progress.
class HttpClient::Transfer {
 public:
  Transfer(const HttpRequest& request, const std::string& ca, Duration timeout,
           const tls::RevocationLists* revoked);
  ~Transfer() {
    if (curl_ != nullptr) curl_easy_cleanup(curl_);
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  CURL* curl() const { return curl_; }
  void end(CURLcode code);
  bool has_ended() const { return has_ended_; }
  const HttpReply& reply() const { return reply_; }

 private:
  static size_t take_part(const char* bytes, size_t size, size_t count, void* transfer);
  static int note_dial(void* transfer, curl_socket_t, curlsocktype);
  // Returns 1, which ends the transfer, if it has no connection after kConnectPatience.
  static int check_dial(void* transfer, curl_off_t, curl_off_t, curl_off_t, curl_off_t);

  std::optional<std::chrono::steady_clock::time_point> dialed_;
  CURL* curl_ = curl_easy_init();
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers_{nullptr, &curl_slist_free_all};
  std::array<char, CURL_ERROR_SIZE> why_{};
  HttpReply reply_;
  bool has_ended_ = false;
  std::function<bool(std::string_view)> on_part_;
};

HttpClient::Transfer::Transfer(const HttpRequest& request, const std::string& ca, Duration timeout,
                               const tls::RevocationLists* revoked) {
  reply_.error = "another endpoint answered first";
  if (curl_ == nullptr) {
    reply_.error = "libcurl could not be started";
    return;
  }
  const auto add = [&](const std::string& line) {
    if (curl_slist* longer = curl_slist_append(headers_.get(), line.c_str())) {
      (void)headers_.release();
      headers_.reset(longer);
    }
  };
  add("Expect:");  // send the body without waiting for "100 Continue"
  for (const std::string& line : request.headers) add(line);
  const long ms = static_cast<long>(in_ms(std::max(timeout, request.patience)));
  curl_easy_setopt(curl_, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl_, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl_, CURLOPT_PROXY, "");
  curl_easy_setopt(curl_, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl_, CURLOPT_TIMEOUT_MS, ms);
  curl_easy_setopt(curl_, CURLOPT_CONNECTTIMEOUT_MS, ms);
  curl_easy_setopt(curl_, CURLOPT_SOCKOPTFUNCTION, note_dial);
  curl_easy_setopt(curl_, CURLOPT_SOCKOPTDATA, this);
  curl_easy_setopt(curl_, CURLOPT_XFERINFOFUNCTION, check_dial);
  curl_easy_setopt(curl_, CURLOPT_XFERINFODATA, this);
  curl_easy_setopt(curl_, CURLOPT_NOPROGRESS, 0L);
  // A cancelled request doesn't wait until its name look-up has ended.
  curl_easy_setopt(curl_, CURLOPT_QUICK_EXIT, 1L);
  if (!request.is_safe_to_repeat && request.method != "GET")
    curl_easy_setopt(curl_, CURLOPT_FRESH_CONNECT, 1L);
  curl_easy_setopt(curl_, CURLOPT_CUSTOMREQUEST, request.method.c_str());
  curl_easy_setopt(curl_, CURLOPT_HTTPHEADER, headers_.get());
  curl_easy_setopt(curl_, CURLOPT_ERRORBUFFER, why_.data());
  curl_easy_setopt(curl_, CURLOPT_WRITEFUNCTION, take_body);
  curl_easy_setopt(curl_, CURLOPT_WRITEDATA, &reply_.body);
  if (request.on_part) {
    on_part_ = request.on_part;
    curl_easy_setopt(curl_, CURLOPT_WRITEFUNCTION, take_part);
    curl_easy_setopt(curl_, CURLOPT_WRITEDATA, this);
    curl_easy_setopt(curl_, CURLOPT_TIMEOUT_MS, 0L);
    curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl_, CURLOPT_LOW_SPEED_TIME, std::max(ms / 1'000, 1L));
  }
  curl_easy_setopt(curl_, CURLOPT_HEADERFUNCTION, take_header);
  curl_easy_setopt(curl_, CURLOPT_HEADERDATA, &reply_.headers);
  curl_easy_setopt(curl_, CURLOPT_PRIVATE, this);
  if (!ca.empty()) {
    curl_easy_setopt(curl_, CURLOPT_CAINFO, ca.c_str());
    // Otherwise Debian's libcurl also trusts the system's authorities.
    curl_easy_setopt(curl_, CURLOPT_CAPATH, nullptr);
  }
  if (request.trusts_anyone) {
    curl_easy_setopt(curl_, CURLOPT_SSL_VERIFYPEER, 0L);
    curl_easy_setopt(curl_, CURLOPT_SSL_VERIFYHOST, 0L);
  }
  if (!request.pinned_key.empty())
    curl_easy_setopt(curl_, CURLOPT_PINNEDPUBLICKEY, request.pinned_key.c_str());
  if (revoked != nullptr) {
    curl_easy_setopt(curl_, CURLOPT_SSL_CTX_FUNCTION, set_up_context);
    curl_easy_setopt(curl_, CURLOPT_SSL_CTX_DATA, const_cast<tls::RevocationLists*>(revoked));
  }
  if (request.has_body) {
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDS, request.body.data());
    curl_easy_setopt(curl_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
  }
}

size_t HttpClient::Transfer::take_part(const char* bytes, size_t size, size_t count, void* transfer) {
  auto& self = *static_cast<Transfer*>(transfer);
  long status = 0;
  curl_easy_getinfo(self.curl_, CURLINFO_RESPONSE_CODE, &status);
  if (status != 200) return take_body(bytes, size, count, &self.reply_.body);
  self.reply_.was_streamed = true;
  return self.on_part_({bytes, size * count}) ? size * count : 0;
}

int HttpClient::Transfer::note_dial(void* transfer, curl_socket_t, curlsocktype) {
  static_cast<Transfer*>(transfer)->dialed_ = std::chrono::steady_clock::now();
  return CURL_SOCKOPT_OK;
}

int HttpClient::Transfer::check_dial(void* transfer, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& self = *static_cast<Transfer*>(transfer);
  curl_off_t connected_us = 0;
  curl_easy_getinfo(self.curl_, CURLINFO_PRETRANSFER_TIME_T, &connected_us);
  const bool is_late = self.dialed_ && std::chrono::steady_clock::now() - *self.dialed_ >= kConnectPatience;
  return is_late && connected_us == 0 ? 1 : 0;
}

void HttpClient::Transfer::end(CURLcode code) {
  has_ended_ = true;
  reply_.error.clear();
  if (code == CURLE_OK) {
    long status = 0;
    curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &status);
    reply_.status = static_cast<int>(status);
    return;
  }
  curl_off_t connected_us = 0;
  curl_easy_getinfo(curl_, CURLINFO_PRETRANSFER_TIME_T, &connected_us);
  reply_.error = why_[0] != '\0' ? why_.data() : curl_easy_strerror(code);
  reply_.was_sent = !never_left(code) && connected_us > 0;
  if (code == CURLE_WRITE_ERROR) reply_.error = "the answer is too long";
  if (code == CURLE_ABORTED_BY_CALLBACK)
    reply_.error = "the connection timed out after " + std::to_string(kConnectPatience.count()) + " s";
  const bool is_revoked = reply_.error.find("revoked") != std::string::npos;
  if (code != CURLE_PEER_FAILED_VERIFICATION || is_revoked) return;
  long verified = 0;
  curl_easy_getinfo(curl_, CURLINFO_SSL_VERIFYRESULT, &verified);
  reply_.certificate_expired = verified == X509_V_ERR_CERT_HAS_EXPIRED;
  reply_.error = reply_.certificate_expired
                     ? "its certificate has expired"
                     : reply_.error + "; --ca FILE names the authority to trust, such as tls/ca.crt";
}

HttpClient::HttpClient(std::string ca, Duration timeout, std::shared_ptr<const tls::RevocationLists> revoked)
    : ca_(std::move(ca)), timeout_(timeout), revoked_(std::move(revoked)), handle_(nullptr) {
  static const bool kStarted = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
  if (kStarted) handle_ = curl_multi_init();
}

HttpClient::~HttpClient() {
  if (handle_ != nullptr) (void)curl_multi_cleanup(handle_);
}

void HttpClient::end_by(std::chrono::steady_clock::time_point time) {
  end_ = time;
  if (handle_ != nullptr) (void)curl_multi_wakeup(handle_);
}

HttpReply HttpClient::ask(const HttpRequest& request) {
  return std::move(ask_all({request}, [](const HttpReply&) { return true; }).front());
}

std::vector<HttpReply> HttpClient::ask_all(const std::vector<HttpRequest>& requests,
                                           const std::function<bool(const HttpReply&)>& is_enough) {
  std::vector<std::unique_ptr<Transfer>> transfers;
  for (const HttpRequest& request : requests) {
    transfers.push_back(std::make_unique<Transfer>(request, ca_, timeout_, revoked_.get()));
    if (handle_ != nullptr && transfers.back()->curl() != nullptr)
      (void)curl_multi_add_handle(handle_, transfers.back()->curl());
  }
  int running = handle_ == nullptr ? 0 : 1;
  bool is_done = false;
  while (running > 0 && !is_done && !is_over()) {
    if (curl_multi_perform(handle_, &running) != CURLM_OK) break;
    int left = 0;
    while (const CURLMsg* message = curl_multi_info_read(handle_, &left)) {
      if (message->msg != CURLMSG_DONE) continue;
      Transfer* transfer = nullptr;
      curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
      transfer->end(message->data.result);
      is_done = is_done || is_enough(transfer->reply());
    }
    if (running > 0 && !is_done && curl_multi_poll(handle_, nullptr, 0, poll_ms(end_), nullptr) != CURLM_OK)
      break;
  }
  std::vector<HttpReply> replies;
  for (const std::unique_ptr<Transfer>& transfer : transfers) {
    if (!is_done && !transfer->has_ended() && is_over()) transfer->end(CURLE_OPERATION_TIMEDOUT);
    if (handle_ != nullptr && transfer->curl() != nullptr)
      (void)curl_multi_remove_handle(handle_, transfer->curl());
    replies.push_back(transfer->reply());
  }
  return replies;
}

}  // namespace patronus::ctl
