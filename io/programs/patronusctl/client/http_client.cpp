#include "io/programs/patronusctl/client/http_client.h"

#include <openssl/ssl.h>

#include <algorithm>

#include "io/base/limits.h"
#include "io/programs/patronusctl/certificates/revoked_nodes.h"

namespace patronus::ctl {
namespace {

// Counted from when the name is resolved. That takes five seconds if the first name server is silent.
constexpr std::chrono::seconds kConnectPatience{3};

// Puts the error in words for an operator.
HttpReply with_plain_error(HttpReply reply) {
  if (reply.failure == curl::Failure::kBodyRefused) reply.error = "the response is too long";
  if (reply.failure == curl::Failure::kGivenUp)
    reply.error = "the connection timed out after " + std::to_string(kConnectPatience.count()) + " s";
  if (reply.failure == curl::Failure::kUnverified && reply.error.find("revoked") == std::string::npos)
    reply.error += "; --ca FILE names the authority to trust, such as tls/ca.crt";
  if (reply.certificate_expired) reply.error = "its certificate has expired";
  return reply;
}

// libcurl has no option for that. It still compares the certificate with the host of the URL.
void send_no_server_name(const SSL* session, int event, int) {
  if (event == SSL_CB_HANDSHAKE_START)
    SSL_ctrl(const_cast<SSL*>(session), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, nullptr);
}

}  // namespace

curl::Request HttpClient::with_settings(const std::string& endpoint, const Question& request) const {
  const Duration timeout = std::max(timeout_, request.patience);
  curl::Request full{
      .method = request.method,
      .url = endpoint + request.path,
      .headers = request.headers,
      .set_up_socket = request.set_up_socket,
      .server_address = request.server_address,
      .tls = {.authorities_file = ca_,
              .trusts_system = ca_.empty(),
              .trusts_anyone = request.trusts_anyone,
              .pinned_key = request.pinned_key},
      .timeout = request.on_part ? Duration{} : timeout,
      .connect_timeout = request.connect_timeout > Duration{} ? request.connect_timeout : timeout,
      .dial_timeout = kConnectPatience,
      .abandons_look_up = true,
      .needs_new_connection = !request.is_safe_to_repeat && request.method != "GET",
      .on_part = request.on_part,
      .reply_bytes_max = limits::kCtlAnswerBytesMax};
  if (request.body) full.headers.push_back("Content-Type: " + request.content_type);
  full.headers.emplace_back("Expect:");  // send the body without waiting for "100 Continue"
  if (request.body || request.method == "POST")
    full.body = request.body ? std::string_view(*request.body) : "";
  if (request.on_part) full.silence_max = std::max<Duration>(timeout, std::chrono::seconds(1));
  if (const bool is_nameless = nameless_.contains(endpoint); is_nameless || revoked_) {
    full.tls.set_up = [this, is_nameless](SSL_CTX* context) {
      if (revoked_) refuse_revoked_nodes(context, *revoked_);
      if (is_nameless) SSL_CTX_set_info_callback(context, send_no_server_name);
      return true;
    };
  }
  return full;
}

HttpReply HttpClient::ask(const std::string& endpoint, const Question& request) {
  return or_nameless(endpoint, request, client_.ask(with_settings(endpoint, request)));
}

// A load balancer shows its public certificate to clients that name its host, and the cluster's to the
// others.
HttpReply HttpClient::or_nameless(const std::string& endpoint, const Question& request, HttpReply reply) {
  if (reply.failure == curl::Failure::kUnverified && !ca_.empty() && nameless_.insert(endpoint).second) {
    HttpReply second = client_.ask(with_settings(endpoint, request));
    if (second.status != 0 || second.was_sent) return with_plain_error(std::move(second));
    nameless_.erase(endpoint);
  }
  return with_plain_error(std::move(reply));
}

std::vector<HttpReply> HttpClient::ask_all(const std::vector<std::string>& endpoints, const Question& request,
                                           const std::function<bool(const HttpReply&)>& is_enough) {
  std::vector<curl::Request> full;
  full.reserve(endpoints.size());
  for (const std::string& endpoint : endpoints) full.push_back(with_settings(endpoint, request));
  std::vector<HttpReply> replies =
      client_.ask_all(full, [&](const HttpReply& reply) { return is_enough(with_plain_error(reply)); });
  for (size_t i = 0; i < replies.size(); ++i)
    replies[i] = or_nameless(endpoints[i], request, std::move(replies[i]));
  return replies;
}

}  // namespace patronus::ctl
