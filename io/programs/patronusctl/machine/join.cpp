#include "io/programs/patronusctl/machine/join.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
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

// Fetches the root certificate that matches the token's pin. It then verifies everything else that the nodes
// send.
Result<std::string, Stop> fetch_root(const std::string& endpoint, const std::string& pin, Duration timeout) {
  Question request = to(contract::kGetAuthorities);
  request.trusts_anyone = true;
  const HttpReply reply = HttpClient("", timeout).ask("https://" + endpoint, request);
  if (reply.status == 0) return Stop{kError, endpoint + " is unreachable: " + reply.error};
  const auto parsed = tls::parse_certificates(reply.body);
  if (parsed.ok()) {
    for (const tls::Certificate& one : *parsed) {
      if (pin_for(one.get()) == pin) return tls::to_pem(one.get());
    }
  }
  return Stop{
      kNotAllowed,
      endpoint + " does not belong to the token's cluster: its certificate was issued by a different CA"};
}

bool says_node_is_up(const HttpReply& reply) {
  const std::string code = reply.status == 409 ? problem_of(reply).code : "";
  return code == "node_is_up" || code == "balancer_is_up";
}

// The machine that this one replaces may have been switched off only a moment ago. The cluster says how long
// it takes to notice that; a node that is still up then is really running.
HttpReply ask_until_node_is_down(HttpClient& client, const std::string& endpoint, const Question& request) {
  HttpReply reply = client.ask(endpoint, request);
  if (!says_node_is_up(reply)) return reply;
  const std::string_view told = reply.header("retry-after");
  int seconds = 0;
  std::from_chars(told.data(), told.data() + told.size(), seconds);
  const auto wait = std::min(std::chrono::seconds(seconds), kNodeUpWaitMax);
  const auto end = std::chrono::steady_clock::now() + wait;
  const std::string kind = problem_of(reply).code == "node_is_up" ? "a node" : "a load balancer";
  print_warning(kind + " with this name was online a moment ago; waiting up to " +
                std::to_string(wait.count()) + " s for the cluster to detect whether it has gone offline");
  while (says_node_is_up(reply) && std::chrono::steady_clock::now() < end) {
    std::this_thread::sleep_for(kNodeUpPause);
    reply = client.ask(endpoint, request);
  }
  return reply;
}

}  // namespace

std::string pin_for(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha256(), digest.data(), &size) != 1) return "";
  return {reinterpret_cast<const char*>(digest.data()), size};
}

Joined join_cluster(const auth::JoinToken& token, const NodeSpot& spot, const std::vector<std::string>& names,
                    const tls::KeyAndRequest& own, Duration timeout) {
  contract::JoinRequest request{.id = spot.id, .names = names, .certificate_request = own.request};
  std::erase(request.names, spot.host);
  request.names.insert(request.names.begin(), spot.host);
  const contract::JoinAnswer body = send_join(token, request, timeout);
  Joined joined;
  joined.files = {body.certificate, own.key, body.authorities, body.revocations, "", body.cluster_secret};
  joined.proxies = body.trusted_proxies;
  for (const contract::Machine& peer : body.peers.value_or(std::vector<contract::Machine>()))
    joined.peers.emplace_back(peer.id, peer.address);
  return joined;
}

contract::JoinAnswer send_join(const auth::JoinToken& token, const contract::JoinRequest& body,
                               Duration timeout) {
  const Answer<contract::JoinAnswer> reply(
      ask_with_token(token, to(contract::kJoinCluster).with(body), timeout));
  if (reply.status != 200) throw refusal_of(reply);
  return *reply;
}

Stop refusal_of(const HttpReply& reply) {
  if (reply.status == 0) return {kError, "the node is unreachable: " + reply.error};
  const int code = reply.status == 401 ? kNotAllowed : reply.status == 409 ? kConflict : kError;
  return {reply.status == 503 ? kNoQuorum : code, shown(problem_of(reply).detail)};
}

HttpReply ask_with_token(const auth::JoinToken& token, Question request, Duration timeout) {
  request.headers = {"Authorization: Join " + json::base64url_encode(token.secret)};
  const Scratch scratch;
  const std::string ca_file = scratch.path() + "/root.crt";
  Stop last{kUsage, "the token contains no node addresses"};
  bool may_have_answered = true;
  for (int round = 0; round < kRounds && may_have_answered; ++round) {
    if (round > 0) std::this_thread::sleep_for(kRoundPause);
    may_have_answered = false;
    for (const std::string& endpoint : token.endpoints) {
      const auto root = fetch_root(endpoint, token.pin, timeout);
      if (const auto* fault = root.if_error()) {
        last = *fault;
        continue;
      }
      or_stop(write_file(ca_file, *root, kPrivate, IfThere::kReplace));
      HttpClient client(ca_file, timeout);
      HttpReply reply = ask_until_node_is_down(client, "https://" + endpoint, request);
      if (reply.status != 0 && reply.status != 503 && reply.status != 504) return reply;
      const std::string detail = shown(problem_of(reply).detail);
      // A response may have been lost, so this endpoint is asked again.
      may_have_answered = may_have_answered || reply.was_sent;
      last = reply.status == 0 ? Stop{kError, endpoint + " is unreachable: " + reply.error}
                               : Stop{kNoQuorum, endpoint + ": " + detail};
    }
  }
  throw Stop(last);
}

}  // namespace patronus::ctl
