// Finds out which endpoints answer and which have a leader.
#include <algorithm>
#include <iterator>
#include <numeric>
#include <set>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/known_members.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/recovery_token.h"

namespace patronus::ctl {
namespace {

// The value of a status response. During a network partition some nodes have a leader and others don't; the
// former are right.
constexpr int kHasLeader = 8;
constexpr int kInFull = 4;
constexpr int kHasCluster = 2;
constexpr int kAnswers = 1;

contract::ClusterStatus status_in(const HttpReply& reply) {
  return contract::from_json<contract::ClusterStatus>(reply.body);
}

int worth(const HttpReply& reply) {
  if (reply.status != 200) return 0;
  const auto status = status_in(reply);
  return kAnswers + (status.healthy ? kHasLeader : 0) + (status.is_complete() ? kInFull : 0) +
         (!status.cluster_id.empty() ? kHasCluster : 0);
}

// Leaves out those with which, for example, plain HTTP would expose the token.
std::vector<std::string> member_endpoints(const Cluster& cluster, const HttpReply& status) {
  std::vector<std::string> endpoints;
  for (const contract::NodeView& node : status_in(status).nodes) {
    std::string endpoint = cluster.endpoint_at(node.address);
    if (!node.is_replica() && complete_endpoint(endpoint).ok()) endpoints.push_back(std::move(endpoint));
  }
  return endpoints;
}

bool is_public(const HttpReply& reply) { return reply.status == 200 && !status_in(reply).is_complete(); }

}  // namespace

Question Cluster::diagnostic(Question question) const {
  question.with_token = false;
  if (!proof_.empty()) {
    question.headers.push_back("Authorization: " + proof_);
  } else if (!token_.empty() && !is_expired()) {
    question.headers.push_back("Authorization: Bearer " + token_);
  }
  return question;
}

// Asks with the user's token, and again without it where that is refused or can't be checked.
std::vector<HttpReply> Cluster::ask_for_status(const std::vector<std::string>& endpoints) {
  Question question = diagnostic(to(contract::kGetStatus));
  const bool has_credentials = !question.headers.empty();
  const int enough = kAnswers + kHasLeader + (has_credentials ? kInFull : 0);
  const auto ask = [&](const std::vector<std::string>& some) {
    return http_->ask_all(some, with_identity(question),
                          [&](const HttpReply& reply) { return worth(reply) >= enough; });
  };
  std::vector<HttpReply> replies = ask(endpoints);
  if (!has_credentials) return replies;
  std::vector<size_t> refused;
  std::vector<std::string> again;
  for (size_t i = 0; i < replies.size(); ++i) {
    if (replies[i].status == 0 || replies[i].status == 200) continue;
    is_refused_ = is_refused_ || replies[i].status == 401;
    refused.push_back(i);
    again.push_back(endpoints[i]);
  }
  question.headers.clear();
  std::vector<HttpReply> public_replies = ask(again);
  for (size_t i = 0; i < refused.size(); ++i) replies[refused[i]] = std::move(public_replies[i]);
  return replies;
}

std::vector<std::string> Cluster::fallback_members() const {
  return has_typed_endpoints_ ? std::vector<std::string>() : known_members(endpoints_, ca_);
}

// Without TLS nothing proves that an address still belongs to this cluster.
void Cluster::remember_members_in(const HttpReply& status) const {
  if (worth(status) < kHasLeader + kInFull || !endpoints_.front().starts_with("https://")) return;
  remember_members({endpoints_, ca_, member_endpoints(*this, status)});
}

void Cluster::learn_members(const std::string& token) {
  token_ = token;
  session_.reset();
  remember_members_in(ask_in_turn(to(contract::kGetStatus)));
}

Cluster::Outlook Cluster::look_around() {
  std::vector<std::string> endpoints = endpoints_;
  std::vector<HttpReply> replies = ask_for_status(endpoints);
  const auto has_leader = [](const HttpReply& reply) { return worth(reply) >= kHasLeader; };
  if (std::none_of(replies.begin(), replies.end(), has_leader)) {
    // The endpoints may be down or cut off from the others, so ask the other members too.
    std::vector<std::string> more;
    for (const HttpReply& reply : replies)
      std::ranges::copy(member_endpoints(*this, reply), std::back_inserter(more));
    if (more.empty()) more = fallback_members();
    std::set<std::string> named(endpoints.begin(), endpoints.end());
    std::erase_if(more, [&](const std::string& one) { return !named.insert(one).second; });
    std::vector<HttpReply> others = ask_for_status(more);
    std::move(others.begin(), others.end(), std::back_inserter(replies));
    endpoints.insert(endpoints.end(), more.begin(), more.end());
  }
  std::vector<size_t> order(endpoints.size());
  std::iota(order.begin(), order.end(), size_t{0});
  std::vector<int> worths;
  for (const HttpReply& reply : replies) worths.push_back(worth(reply));
  std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) { return worths[a] > worths[b]; });
  Outlook outlook;
  for (const size_t i : order) outlook.endpoints.push_back(endpoints[i]);
  outlook.has_leader = worths[order.front()] >= kHasLeader;
  outlook.status = replies[order.front()];
  if (!has_typed_endpoints_) remember_members_in(outlook.status);
  if (outlook.status.status == 0) {
    outlook.status.error.clear();
    for (const size_t i : order) {
      outlook.status.error +=
          (outlook.status.error.empty() ? "" : "; ") + failure_at(endpoints[i], replies[i]);
    }
  }
  return outlook;
}

HttpReply Cluster::ask_status() {
  const auto look_with = [this](std::string proof) {
    is_refused_ = false;
    proof_ = std::move(proof);
    outlook_ = look_around();
  };
  const auto session_proof = [this] { return "Session " + session_->refresh_token; };
  look_with(is_expired() ? session_proof() : "");
  // The nodes may take a token for expired that this machine doesn't.
  const bool needs_renewal = !token_is_given_ && session_ && (is_expired() || is_refused_);
  if (needs_renewal && outlook_->has_leader) {
    const std::optional<HttpReply> failed = renew_session();
    is_refused_ = failed && failed->status == 401;
    if (!failed) look_with("");
  } else if (needs_renewal && proof_.empty()) {
    look_with(session_proof());
  }
  // A script must notice that its token is refused, unless nobody can get another one.
  const bool keeps_refusal = token_is_given_ && outlook_->has_leader;
  if (is_public(outlook_->status) && !cluster_secret_.empty() && !keeps_refusal) {
    auth::OpensslCrypto crypto(cluster_secret_);
    look_with("Recovery " + auth::recovery_token(status_in(outlook_->status).cluster_id, crypto));
  }
  return outlook_->status;
}

HttpReply Cluster::ask_diagnostic(const Question& question) {
  HttpReply status = ask_status();
  return status.status == 0 ? std::move(status) : ask_in_turn(diagnostic(question));
}

}  // namespace patronus::ctl
