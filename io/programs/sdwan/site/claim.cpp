#include "io/programs/sdwan/site/claim.h"

#include <openssl/rand.h>

#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/types.h"
#include "io/base/json/base64.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/machine/join.h"
#include "io/programs/sdwan/site/cluster_link.h"
#include "io/programs/sdwan/site/machine.h"

namespace patronus::ctl::agent {
namespace {

constexpr size_t kInvitationFileBytesMax = 256 * limits::kKiB;
constexpr size_t kSiteCredentialBytes = 32;
// These retries last long enough for a leader election.
constexpr int kClaimRounds = 5;
constexpr std::chrono::seconds kClaimPause{1};

// Returns the credential for the claim, and stores it before the request is sent: a retry with a used
// invitation succeeds only with the same credential. A different invitation may belong to another cluster, so
// it gets a new credential.
Enrolment pending_claim(const Directory& directory, const auth::SiteInvitationText& invitation) {
  Enrolment self{.invitation = hash_of(invitation), .endpoints = invitation.endpoints};
  const std::optional<Enrolment> earlier = read_enrolment(directory.claim_file());
  if (earlier && earlier->invitation == self.invitation) {
    self.credential = earlier->credential;
    return self;
  }
  std::string random(kSiteCredentialBytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(random.data()), static_cast<int>(random.size())) != 1)
    throw Stop{kError, "OpenSSL failed to generate random bytes"};
  self.credential = json::base64url_encode(random);
  or_stop(write_file(directory.claim_file(), contract::to_json(self), kPrivate, IfThere::kReplace));
  return self;
}

HttpReply send_claim(const auth::SiteInvitationText& invitation, const contract::SiteClaim& claim,
                     Duration timeout) {
  Question request = to(contract::kClaimSite).with(claim).repeatable();
  request.headers = {"Authorization: Join " + json::base64url_encode(invitation.secret)};
  const Scratch scratch;
  const std::string authorities = scratch.path() + "/ca.crt";
  if (!invitation.authorities.empty())
    or_stop(write_file(authorities, invitation.authorities, kPrivate, IfThere::kReplace));
  const std::unique_ptr<HttpClient> client = client_of_cluster(authorities, timeout);
  for (int round = 1;; ++round) {
    std::string failures;
    bool may_have_answered = false;
    for (const std::string& endpoint : invitation.endpoints) {
      HttpReply reply = client->ask(endpoint, request);
      if (reply.status != 0 && reply.status < 500) return reply;
      may_have_answered = may_have_answered || reply.status != 0 || reply.was_sent;
      failures += "\n  " + failure_at(endpoint, reply);
    }
    if (may_have_answered && round == kClaimRounds)
      throw Stop{kNoQuorum,
                 "the cluster can't process the join request right now; run the same command again later" +
                     failures};
    if (!may_have_answered)
      throw Stop{
          kError,
          "can't reach the cluster; use --endpoint https://HOST:PORT to try a different address" + failures};
    std::this_thread::sleep_for(kClaimPause);
  }
}

}  // namespace

auth::SiteInvitationText read_invitation(const std::string& typed) {
  const bool is_file = typed == "-" || is_there(typed);
  const std::string text = is_file ? plain_text(or_stop(read_input(typed, kInvitationFileBytesMax))) : typed;
  auto whole = auth::parse_site_invitation(without_stray_spaces(text));
  // The user may have pasted the whole output of `site invite`.
  for (const std::string& word : list_items(text)) {
    if (auto parsed = auth::parse_site_invitation(word); parsed.ok()) return std::move(*parsed);
  }
  return or_stop(std::move(whole), "the invitation ", kUsage);
}

std::string hash_of(const auth::SiteInvitationText& invitation) { return to_hex(hash64(invitation.secret)); }

Enrolment claim_site(const Directory& directory, const auth::SiteInvitationText& invitation,
                     const std::string& site, const routing::RoutingOptions& routing, Duration timeout) {
  Enrolment self = pending_claim(directory, invitation);
  self.routing = routing;
  contract::SiteClaim claim{.site = site, .credential = self.credential, .status = status_of(self)};
  // Send the key with the claim, so that no peer ever sees this site as one without tunnels.
  if (routing.wireguard) claim.reach.emplace().tunnel_key = public_tunnel_key(directory.key_file());
  for (const Interface& interface : interfaces_here()) {
    if (site.empty() && claim.addresses.size() < limits::kAgentAddressesMax)
      claim.addresses.push_back(interface.address.address_text());
  }
  const Answer<contract::PlannedSite> answer(send_claim(invitation, claim, timeout));
  if (answer.status != 200) throw refusal_of(answer);
  if (answer->id.empty()) throw Stop{kError, "the server that responded is not a Patronus node"};
  self.site = answer->id;
  self.site_name = answer->name;
  or_stop(invitation.authorities.empty() ? remove_file(directory.authorities_file())
                                         : write_file(directory.authorities_file(), invitation.authorities,
                                                      kPrivate, IfThere::kReplace));
  const contract::PlanChanges lines_only{.site = *answer, .more = true};
  or_stop(write_file(directory.plan_file(), contract::to_json(lines_only), kPrivate, IfThere::kReplace));
  return self;
}

}  // namespace patronus::ctl::agent
