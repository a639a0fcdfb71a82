#include "io/programs/agents/balancer/acme_account.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "io/base/json/base64.h"
#include "io/base/json/members.h"
#include "io/base/json/writer.h"
#include "io/base/version.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/protocols/curl/client.h"
#include "io/protocols/tls/served.h"

namespace patronus::ctl::balancer {
namespace {

constexpr std::chrono::seconds kAcmeRequestTimeout{15};
constexpr size_t kAcmeResponseBytesMax = size_t{64} << 10;
// A server may refuse any nonce, and then sends another one (section 6.5).
constexpr int kNonceAttemptsMax = 10;

curl::Reply ask_acme(const contract::AcmeTask& task, const std::string& url, const std::string& body = "") {
  if (!url.starts_with("https://"))
    return {.error = "the ACME directory has no https:// URL for new accounts or nonces"};
  curl::Request request{.url = url,
                        .user_agent = std::string("patronus/") + kProgramVersion,
                        .proxy = std::nullopt,
                        .tls = {.authorities_pem = task.ca, .trusts_system = task.ca.empty()},
                        .timeout = kAcmeRequestTimeout,
                        .reply_bytes_max = kAcmeResponseBytesMax};
  if (!body.empty()) {
    request.body = body;
    request.headers = {"Content-Type: application/jose+json", "Expect:"};
  }
  return curl::Client().ask(request);
}

Error acme_failure(const std::string& step, const curl::Reply& reply) {
  if (reply.status == 0) return Error::failed("can't " + step + ": " + reply.error);
  const std::string detail = json::text_of(json_of(reply), "detail");
  return Error::failed(
      "can't " + step + ": " +
      (detail == "-" ? "the server responded with status " + std::to_string(reply.status) : detail));
}

std::string signing_input(std::string_view header, std::string_view payload) {
  return json::base64url_encode(header) + "." + json::base64url_encode(payload);
}

// The flattened JSON serialization of RFC 7515.
std::string flattened_jws(std::string_view input, std::string_view signature) {
  const size_t dot = input.find('.');
  std::string text;
  json::Writer out(text);
  out.begin_object().field("protected", input.substr(0, dot)).field("payload", input.substr(dot + 1));
  out.field("signature", json::base64url_encode(signature)).finish();
  return text;
}

// The external account binding of RFC 8555, section 7.3.4.
std::string account_binding(const contract::AcmeTask& task, const std::string& url, const std::string& jwk) {
  std::string header;
  json::Writer(header)
      .begin_object()
      .field("alg", "HS256")
      .field("kid", task.eab_kid)
      .field("url", url)
      .finish();
  const std::string input = signing_input(header, jwk);
  const std::string key = json::base64url_decode(task.eab_key).value_or("");
  std::array<unsigned char, EVP_MAX_MD_SIZE> code{};
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(input.data()), input.size(), code.data(), &size);
  return flattened_jws(input, {reinterpret_cast<const char*>(code.data()), size});
}

Result<std::string> new_account_request(const contract::AcmeTask& task, const std::string& url,
                                        std::string_view nonce) {
  const std::string jwk = TRY(tls::account_jwk(task.account_key));
  std::string header;
  json::Writer(header)
      .begin_object()
      .field("alg", "ES256")
      .field("nonce", nonce)
      .field("url", url)
      .key("jwk")
      .raw(jwk)
      .finish();
  std::string payload;
  json::Writer out(payload);
  out.begin_object()
      .field("termsOfServiceAgreed", true)
      .begin_array("contact")
      .value("mailto:" + task.email)
      .end();
  if (!task.eab_kid.empty()) out.key("externalAccountBinding").raw(account_binding(task, url, jwk));
  out.finish();
  const std::string input = signing_input(header, payload);
  const std::string signature = TRY(tls::account_signature(task.account_key, input));
  return flattened_jws(input, signature);
}

}  // namespace

Result<> register_account(const contract::AcmeTask& task) {
  curl::Reply reply = ask_acme(task, task.directory);
  if (reply.status != 200) return acme_failure("read the ACME directory", reply);
  const picojson::value directory = json_of(reply);
  const std::string url = json::text_of(directory, "newAccount");
  reply = ask_acme(task, json::text_of(directory, "newNonce"));
  for (int attempt = 0; attempt < kNonceAttemptsMax && !reply.header("replay-nonce").empty(); ++attempt) {
    const std::string request = TRY(new_account_request(task, url, reply.header("replay-nonce")));
    reply = ask_acme(task, url, request);
    if (reply.status == 200 || reply.status == 201) return {};
    if (json::text_of(json_of(reply), "type") != "urn:ietf:params:acme:error:badNonce") break;
  }
  return acme_failure("register the ACME account", reply);
}

}  // namespace patronus::ctl::balancer
