#include "io/programs/patronusctl/cluster/join.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <optional>
#include <thread>

#include "io/base/json/base64.h"
#include "io/contract/cluster/joins.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/signing_request.h"

namespace patronus::ctl {
namespace {

// Enough time for an election.
constexpr int kRounds = 5;
constexpr auto kRoundPause = std::chrono::seconds(1);

constexpr auto kNodeUpPause = std::chrono::milliseconds(250);
constexpr std::chrono::seconds kNodeUpWaitMax = std::chrono::minutes(2);

std::string fingerprint(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha256(), digest.data(), &size) != 1) return "";
  return {reinterpret_cast<const char*>(digest.data()), size};
}

// Fetches the root certificate that matches the token's pin. It then verifies everything else that the nodes
// send.
std::variant<std::string, JoinFault> fetch_root(const std::string& endpoint, const std::string& pin,
                                                Duration timeout) {
  HttpRequest request;
  request.url = "https://" + endpoint + to(contract::kGetAuthorities).path;
  request.trusts_anyone = true;
  const HttpReply reply = HttpClient("", timeout).ask(request);
  if (reply.status == 0) return JoinFault{endpoint + " does not answer: " + reply.error, kError};
  const auto parsed = tls::parse_certificates(reply.body);
  if (const auto* certificates = std::get_if<std::vector<tls::Certificate>>(&parsed)) {
    for (const tls::Certificate& one : *certificates) {
      if (fingerprint(one.get()) == pin) return tls::to_pem(one.get());
    }
  }
  return JoinFault{endpoint + " is not of the cluster that the token is for: its certificates are others",
                   kNotAllowed};
}

std::string body_of(const NodeSpot& spot, const std::vector<std::string>& names, const std::string& request) {
  contract::JoinRequest body{.id = spot.id, .names = names, .certificate_request = request};
  std::erase(body.names, spot.host);
  body.names.insert(body.names.begin(), spot.host);
  return contract::to_json(body);
}

Joined read_answer(const HttpReply& reply, const std::string& key) {
  const auto body = contract::from_json<contract::JoinAnswer>(reply.body);
  Joined joined;
  joined.files = {body.certificate, key, body.authorities, body.revocations, "", body.cluster_secret};
  joined.proxies = body.trusted_proxies;
  for (const contract::Machine& peer : body.peers.value_or(std::vector<contract::Machine>()))
    joined.peers.emplace_back(peer.id, peer.address);
  return joined;
}

bool says_node_is_up(const HttpReply& reply) {
  return reply.status == 409 && problem_of(reply).code == "node_is_up";
}

// The machine that this one replaces may have been switched off only a moment ago. The cluster says how long
// it takes to notice that; a node that is still up then is really running.
HttpReply ask_until_node_is_down(HttpClient& client, const HttpRequest& request) {
  HttpReply reply = client.ask(request);
  if (!says_node_is_up(reply)) return reply;
  const std::string_view told = reply.header("retry-after");
  int seconds = 0;
  std::from_chars(told.data(), told.data() + told.size(), seconds);
  const auto wait = std::min(std::chrono::seconds(seconds), kNodeUpWaitMax);
  const auto end = std::chrono::steady_clock::now() + wait;
  print_warning("a node of this name was up a moment ago; waiting up to " + std::to_string(wait.count()) +
                " s for the cluster to notice if it is gone");
  while (says_node_is_up(reply) && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(kNodeUpPause);
    reply = client.ask(request);
  }
  return reply;
}

// Nullopt if the next endpoint should be asked. Sets `may_have_answered` if a response may have been lost, so
// that this one is asked again.
std::optional<std::variant<HttpReply, JoinFault>> ask(const std::string& endpoint, const std::string& ca_file,
                                                      const auth::JoinToken& token, const std::string& body,
                                                      Duration timeout, JoinFault& last,
                                                      bool& may_have_answered) {
  HttpRequest request;
  request.method = "POST";
  request.url = "https://" + endpoint + to(contract::kJoinCluster).path;
  request.headers = {"Content-Type: application/json",
                     "Authorization: Join " + json::base64url_encode(token.secret)};
  request.body = body;
  request.has_body = true;
  HttpClient client(ca_file, timeout);
  HttpReply reply = ask_until_node_is_down(client, request);
  if (reply.status == 200) return reply;
  if (reply.status == 0 || reply.status == 503 || reply.status == 504) {
    may_have_answered = may_have_answered || reply.was_sent;
    last = {endpoint + (reply.status == 0 ? " does not answer: " + reply.error
                                          : ": " + shown(problem_of(reply).detail)),
            reply.status == 0 ? kError : kNoQuorum};
    return std::nullopt;
  }
  const int code = reply.status == 401 ? kNotAllowed : reply.status == 409 ? kConflict : kError;
  return JoinFault{shown(problem_of(reply).detail), code};
}

}  // namespace

std::variant<Joined, JoinFault> join_cluster(const auth::JoinToken& token, const NodeSpot& spot,
                                             const std::vector<std::string>& names,
                                             const tls::KeyAndRequest& own, Duration timeout) {
  const auto reply = send_join(token, body_of(spot, names, own.request), timeout);
  if (const auto* fault = std::get_if<JoinFault>(&reply)) return *fault;
  return read_answer(std::get<HttpReply>(reply), own.key);
}

std::variant<HttpReply, JoinFault> send_join(const auth::JoinToken& token, const std::string& body,
                                             Duration timeout) {
  const Scratch scratch;
  if (scratch.path().empty()) return JoinFault{scratch.fault(), kError};
  const std::string ca_file = scratch.path() + "/root.crt";
  JoinFault last{"the token names no node", kUsage};
  bool may_have_answered = true;
  for (int round = 0; round < kRounds && may_have_answered; ++round) {
    if (round > 0) std::this_thread::sleep_for(kRoundPause);
    may_have_answered = false;
    for (const std::string& endpoint : token.endpoints) {
      const auto root = fetch_root(endpoint, token.pin, timeout);
      if (const auto* fault = std::get_if<JoinFault>(&root)) {
        last = *fault;
        continue;
      }
      if (const auto failed = write_file(ca_file, std::get<std::string>(root), kPrivate, IfThere::kReplace))
        return JoinFault{*failed, kError};
      if (auto answer = ask(endpoint, ca_file, token, body, timeout, last, may_have_answered))
        return std::move(*answer);
    }
  }
  return last;
}

}  // namespace patronus::ctl
