#include "io/client/http_client.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <filesystem>

#include "core/base/result.h"
#include "io/base/limits.h"
#include "io/contract/codec.h"

namespace patronus::client {
namespace {

// Counted from when the name is resolved. That takes five seconds if the first name server is silent.
constexpr std::chrono::seconds kConnectPatience{3};

// Puts the error in words for an operator.
HttpReply with_plain_error(const Advice& advice, HttpReply reply) {
  if (reply.failure == curl::Failure::kBodyRefused) reply.error = "the response is too large";
  if (reply.failure == curl::Failure::kGivenUp)
    reply.error = "the connection timed out after " + std::to_string(kConnectPatience.count()) + " s";
  if (reply.failure == curl::Failure::kUnverified && reply.error.find("revoked") == std::string::npos)
    reply.error += advice.untrusted;
  if (reply.certificate_expired) reply.error = "the server certificate has expired";
  return reply;
}

// Such as: status 200, text/html, "<!DOCTYPE html><html><head><title>Sign in...".
std::string summary_of_reply(const HttpReply& reply) {
  constexpr size_t kQuotedBytes = 60;
  std::string type(reply.header("content-type").substr(0, kQuotedBytes));
  std::string start = reply.body.substr(0, kQuotedBytes);
  // Whoever has responded must not control the terminal.
  for (std::string* text : {&type, &start})
    std::ranges::replace_if(*text, [](char c) { return c < ' ' || c > '~'; }, ' ');
  std::string summary = "status " + std::to_string(reply.status) + (type.empty() ? "" : ", " + type);
  if (reply.was_streamed) return summary;
  if (start.empty()) return summary + ", no body";
  return summary + ", '" + start + (reply.body.size() > kQuotedBytes ? "...'" : "'");
}

Result<> check_origin(const Question& request, const HttpReply& reply) {
  const bool has_fields = reply.status <= 202 && request.response != nullptr &&
                          !contract::certain_fields(*request.response).empty();
  if (has_fields) return contract::check_response(reply.body, *request.response);
  return reply.header("x-patronus-node").empty() ? Error::invalid("is missing the X-Patronus-Node header")
                                                 : Result<>();
}

// A login page of a proxy, for example, has the status 200 too.
HttpReply checked(const Advice& advice, const std::string& endpoint, const Question& request,
                  HttpReply reply) {
  if (!request.is_for_node || reply.status == 0) return reply;
  const Result<> origin = check_origin(reply.status / 100 == 2 ? request : Question(), reply);
  if (origin.ok()) return reply;
  reply.error = endpoint + " did not respond like a Patronus node: its response to " + request.method + " " +
                request.path.substr(0, request.path.find('?')) + " " + origin.message() + " (" +
                summary_of_reply(reply) + ")";
  if (!reply.header("x-patronus-node").empty()) reply.error += advice.old_node;
  if (reply.status / 100 != 2) return reply;
  return {.error = std::move(reply.error), .was_sent = true, .failure = curl::Failure::kForeign};
}

// libcurl has no option for that. It still compares the certificate with the host of the URL.
void send_no_server_name(const SSL* session, int event, int) {
  if (event == SSL_CB_HANDSHAKE_START)
    SSL_ctrl(const_cast<SSL*>(session), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, nullptr);
}

}  // namespace

std::string failure_at(const std::string& endpoint, const HttpReply& reply) {
  return reply.failure == curl::Failure::kForeign ? reply.error
                                                  : endpoint + " is unreachable: " + reply.error;
}

curl::Request HttpClient::with_settings(const std::string& endpoint, const Question& request) const {
  const Duration timeout = std::max(settings_.timeout, request.patience);
  curl::Request full{
      .method = request.method,
      .url = endpoint + request.path,
      .headers = request.headers,
      .set_up_socket = request.set_up_socket,
      .server_address = request.server_address,
      .tls = {.authorities_file = settings_.ca,
              .trusts_system = settings_.ca.empty(),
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
  if (const bool is_nameless = nameless_.contains(endpoint); is_nameless || settings_.set_up_tls) {
    full.tls.set_up = [this, is_nameless](SSL_CTX* context) {
      if (settings_.set_up_tls) settings_.set_up_tls(context);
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
  if (std::error_code ignored; reply.status == 0 && !settings_.ca.empty() && endpoint.starts_with("https:") &&
                               !std::filesystem::exists(settings_.ca, ignored))
    reply.error =
        "the CA certificate " + settings_.ca + " does not exist" + std::string(settings_.advice.missing_ca);
  if (reply.failure == curl::Failure::kUnverified && !settings_.ca.empty() &&
      nameless_.insert(endpoint).second) {
    HttpReply second = client_.ask(with_settings(endpoint, request));
    if (second.status != 0 || second.was_sent)
      return checked(settings_.advice, endpoint, request,
                     with_plain_error(settings_.advice, std::move(second)));
    nameless_.erase(endpoint);
  }
  return checked(settings_.advice, endpoint, request, with_plain_error(settings_.advice, std::move(reply)));
}

std::vector<HttpReply> HttpClient::ask_all(const std::vector<std::string>& endpoints, const Question& request,
                                           const std::function<bool(const HttpReply&)>& is_enough) {
  std::vector<curl::Request> full;
  full.reserve(endpoints.size());
  for (const std::string& endpoint : endpoints) full.push_back(with_settings(endpoint, request));
  std::vector<HttpReply> replies = client_.ask_all(
      full, [&](const HttpReply& reply) { return is_enough(with_plain_error(settings_.advice, reply)); });
  for (size_t i = 0; i < replies.size(); ++i)
    replies[i] = or_nameless(endpoints[i], request, std::move(replies[i]));
  return replies;
}

}  // namespace patronus::client
