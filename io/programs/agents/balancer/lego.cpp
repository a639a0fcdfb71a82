#include "io/programs/agents/balancer/lego.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <filesystem>
#include <optional>
#include <sstream>
#include <string_view>
#include <system_error>

#include "core/base/text.h"
#include "io/base/child.h"
#include "io/base/json/base64.h"
#include "io/base/json/members.h"
#include "io/base/json/writer.h"
#include "io/base/text.h"
#include "io/base/version.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/protocols/curl/client.h"
#include "io/protocols/tls/asn1.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/openssl.h"
#include "io/protocols/tls/served.h"

namespace patronus::ctl::balancer {
namespace {

constexpr std::chrono::seconds kLegoHelpTimeout{20};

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

// Registers the cluster's account key with an ACME server (RFC 8555 section 7.3). lego 5 registers only keys
// that it has created itself, and lego 4.9 takes the key of a binding only as an argument, which all users
// can read.
// Also succeeds if the server has the account already. It blocks for up to a few seconds.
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

bool is_visible(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

// lego 4.9 doesn't read PKCS #8.
Result<std::string> traditional_key(const std::string& pem) {
  const tls::PrivateKey key = TRY(tls::parse_private_key(pem));
  const tls::BioHandle out(BIO_new(BIO_s_mem()));
  if (!out ||
      PEM_write_bio_PrivateKey_traditional(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1)
    return Error::failed("can't convert the ACME account key: " + tls::take_openssl_error());
  return std::string(tls::bio_contents(out.get()));
}

// Debian's build doesn't know its version. From version 5 on, only `lego run` has the options.
Result<Lego> find_version(const std::string& program) {
  const Ended help = TRY(run_child({program, "--help"}, kLegoHelpTimeout));
  return Lego{program, !help.output.contains("--domains")};
}

void add_challenge(const contract::AcmeTask& task, const std::string& directory, LegoRun& run) {
  if (task.dns_provider.empty()) {
    // HAProxy responds to the challenges, so nobody reads the files that lego puts into the web root.
    run.command.insert(run.command.end(), {"--http", "--http.webroot=" + directory});
    return;
  }
  run.command.push_back("--dns=" + task.dns_provider);
  for (const std::string& resolver : task.dns_resolvers) run.command.push_back("--dns.resolvers=" + resolver);
  run.variables.insert(run.variables.end(), task.dns_settings.begin(), task.dns_settings.end());
}

}  // namespace

Result<LegoRun> lego_run(const contract::AcmeTask& task, const Lego& lego, const std::string& directory) {
  constexpr std::string_view kScheme = "https://";
  std::string server = task.directory.starts_with(kScheme) ? task.directory.substr(kScheme.size()) : "";
  server = server.substr(0, server.find_first_of("/?#"));
  if (server.empty() || server.starts_with('.') || server.contains('@') || !is_visible(task.directory))
    return Error::invalid("the ACME directory URL must start with https:// and a host name");
  if (!task.email.contains('@') || task.email.contains('/') || !is_visible(task.email))
    return Error::invalid("lego can't use this email address; use only ASCII characters and no slashes");
  const auto is_host = [](const std::string& name) { return tls::is_dns_name(name) && name.front() != '*'; };
  if (task.names.empty() || !std::ranges::all_of(task.names, is_host))
    return Error::invalid("ACME requires host names; wildcards and IP addresses are not supported");
  if (task.dns_provider == "exec" || task.dns_provider == "manual")
    return Error::invalid("the exec and manual DNS providers are not supported");
  std::ranges::replace(server, ':', '_');
  const std::string account = directory + "/accounts/" + server + "/" + task.email;
  LegoRun run{.command = {lego.program},
              .variables = {"LEGO_LOG_FORMAT=json"},
              .account_key_file = account + (lego.is_version_5 ? "/" : "/keys/") + task.email + ".key",
              .account_file = account + "/account.json",
              .ca_file = directory + "/ca.crt",
              .result_files = directory + "/certificates/" + ascii_lower(task.names.front())};
  if (!task.ca.empty()) run.variables.push_back("LEGO_CA_CERTIFICATES=" + run.ca_file);
  if (lego.is_version_5) run.command.emplace_back("run");
  run.command.insert(run.command.end(), {"--accept-tos", "--path=" + directory, "--server=" + task.directory,
                                         "--email=" + task.email});
  // lego 4 demands it even for an account that is registered.
  if (!task.eab_kid.empty() && !lego.is_version_5) run.command.emplace_back("--eab");
  add_challenge(task, directory, run);
  for (const std::string& name : task.names) run.command.push_back("--domains=" + ascii_lower(name));
  if (!lego.is_version_5) run.command.emplace_back("run");
  return run;
}

Result<> check_dns_settings(const contract::AcmeTask& task, const std::string& help) {
  for (const std::string& setting : task.dns_settings) {
    const std::string name = setting.substr(0, setting.find('='));
    if (name.ends_with("_FILE") || name.ends_with("_PATH"))
      return Error::invalid("the DNS setting " + name +
                            " refers to a file, which is not supported; specify the value directly");
    if (!help.contains("- \"" + name + "\":")) {
      return Error::invalid("unknown lego setting " + name + " for DNS provider " + task.dns_provider +
                            "; see lego dnshelp -c " + task.dns_provider);
    }
  }
  return {};
}

Result<Lego> prepare_lego(const contract::AcmeTask& task, const std::string& program,
                          const std::string& directory) {
  Lego lego = TRY(find_version(program));
  const LegoRun run = TRY(lego_run(task, lego, directory));
  if (!task.dns_provider.empty()) {
    ChildCommand command{program, "dnshelp", "--code=" + task.dns_provider};
    // lego 4 creates its directory for every command.
    if (!lego.is_version_5) command.insert(command.begin() + 1, "--path=" + directory);
    const Ended help = TRY(run_child(command, kLegoHelpTimeout));
    if (help.code != 0)
      return Error::invalid("unknown lego DNS provider " + task.dns_provider + "; see lego dnshelp");
    TRY(check_dns_settings(task, help.output));
  }
  std::error_code ignored;  // writing the key then fails
  std::filesystem::create_directories(std::filesystem::path(run.account_key_file).parent_path(), ignored);
  const std::string key = TRY(traditional_key(task.account_key));
  TRY(write_file(run.account_key_file, key, kPrivate, IfThere::kReplace));
  if (!task.ca.empty()) TRY(write_file(run.ca_file, task.ca, kPrivate, IfThere::kReplace));
  if (!lego.is_version_5 && task.eab_kid.empty()) return lego;
  TRY(register_account(task));
  std::string account;
  json::Writer(account).begin_object().field("email", task.email).finish();
  TRY(write_file(run.account_file, account, kPrivate, IfThere::kReplace));
  return lego;
}

// An entry of lego 4 begins with the date, and may have several lines. An entry of lego 5 is a line of JSON.
std::string cause_in(const std::string& output) {
  constexpr std::string_view kDate = "2000/01/01 00:00:00 ";
  std::string cause;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("{\"")) {
      const picojson::value entry = json_of({.body = line});
      cause = json::text_of(entry, entry.contains("error") ? "error" : "msg");
      std::ranges::replace(cause, '\n', ' ');
      continue;
    }
    const bool begins_entry = line.size() > kDate.size() && line[4] == '/' && line[kDate.size() - 4] == ':';
    if (begins_entry) cause.clear();
    const std::string_view rest = trimmed(std::string_view(line).substr(begins_entry ? kDate.size() : 0));
    if (!rest.empty()) cause.append(cause.empty() ? "" : " ").append(rest);
  }
  return tls::printable(cause);
}

// lego puts a name whose challenge has failed in brackets. A CA quotes a name for which it takes no order.
std::vector<std::string> names_worth_ordering(const contract::AcmeTask& task, const std::string& cause) {
  std::vector<std::string> left = task.names;
  const size_t blamed = std::erase_if(left, [&](const std::string& typed) {
    const std::string name = ascii_lower(typed);
    const auto has = [&](const std::string& text) { return cause.contains(text); };
    return has("[" + name + "]") || has("[" + name + ":") || has("\"" + name + "\"");
  });
  const auto is_left = [&](const std::string& name) { return std::ranges::contains(left, name); };
  if (blamed == 0 || std::ranges::none_of(task.needed_names, is_left) ||
      !std::ranges::all_of(task.kept_names, is_left))
    left.clear();
  return left;
}

}  // namespace patronus::ctl::balancer
