// Trials about machines that get a certificate from the cluster: with a token that an administrator made, or
// because they have one already. In small worlds of their own.
#include <algorithm>
#include <utility>

#include "core/base/ceiling.h"
#include "io/base/json/base64.h"
#include "io/base/json/members.h"
#include "io/base/json/writer.h"
#include "io/base/limits.h"
#include "io/base/time_text.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/contract/codec.h"
#include "io/contract/limits.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/records/join_records.h"
#include "sim/scenarios/procedures/apart.h"
#include "sim/world/sim_crypto.h"
#include "sim/world/sim_issuer.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kJoin = "/api/v1/cluster/join";
constexpr const char* kInvite = "/api/v1/cluster/join-tokens";
constexpr const char* kProxies = "10.0.0.0/8";

class JoinTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override;

 private:
  // A machine that asks for a certificate. Load balancers have no id.
  struct Machine {
    std::string id;
    std::vector<std::string> names;
    std::string key;
  };

  void machines_get_what_they_need();
  void certificates_are_renewed();
  void invitations_end();
  void invitations_have_counts_and_kinds();
  void balancers_are_watched();

  void install(const std::string& name, int64_t not_after);
  void expect_authority_everywhere();
  auth::JoinToken invite(const std::string& body = {});
  static std::string body_of(const Machine& machine);
  Question join(HostId node, const auth::JoinToken& token, const Machine& machine) const;
  Question renew(HostId node, const std::string& certificate, const std::string& key) const;
  void expect_certificate(const HttpAnswer& answer, const Machine& machine, bool joins) const;
  void refuse_mistakes(const auth::JoinToken& token);
  int64_t wall_ms() const { return leader()->node().cluster_stamp(leader()->clock()).wall_ms; }
  void let_clocks_pass(Duration time);

  api::NodeAuthority authority_;  // the one that should be in force
  SimCrypto crypto_{kClusterSecret, 3};
};

Special behind_proxies() {
  Special special;
  special.trusted_proxies = kProxies;
  return special;
}

}  // namespace

std::vector<Trials::Trial> JoinTrials::all() {
  return {
      {"machines get what they need", true,
       [this] { try_apart(calm_profile(3), behind_proxies(), &JoinTrials::machines_get_what_they_need); }},
      {"certificates are renewed", true,
       [this] { try_apart(calm_profile(3), {}, &JoinTrials::certificates_are_renewed); }},
      {"invitations end", true,
       [this] {
         Profile profile = calm_profile(3);
         // A hundred invitations don't fit into the smallest quota.
         profile.ceilings[static_cast<size_t>(Ceiling::kStateBytes)] = 0;
         try_apart(profile, {}, &JoinTrials::invitations_end);
       }},
      {"invitations have counts and kinds", true,
       [this] { try_apart(calm_profile(3), {}, &JoinTrials::invitations_have_counts_and_kinds); }},
      {"load balancers are watched", true,
       [this] { try_apart(calm_profile(3), {}, &JoinTrials::balancers_are_watched); }},
  };
}

std::unique_ptr<Trials> join_trials(Examination& shared) { return std::make_unique<JoinTrials>(shared); }

// One node has the authority in a file. It doesn't lead, since it has just started.
void JoinTrials::install(const std::string& name, int64_t not_after) {
  Host& one = host(any());
  const api::NodeAuthority installed{"authority " + name, "key of " + name, "roots of " + name,
                                     std::string(auth::kPinBytes, name.front()), not_after};
  one.special().authority = installed;
  if (not_after > authority_.not_after) authority_ = installed;
  restart(one);
}

void JoinTrials::expect_authority_everywhere() {
  for (const Host* one : nodes_) {
    world().wait_until(one->name() + " does not know who signs certificates", 10s, [&] {
      return ask({one->id(), "GET", "/pki/ca.crt", "", "", ""}).body == authority_.roots;
    });
  }
}

auth::JoinToken JoinTrials::invite(const std::string& body) {
  const HttpAnswer made = insist(ask_as_admin(any(), "POST", kInvite, body), 201, "inviting a machine");
  const auto parsed = auth::parse_join_token(json::text_of(read(made), "token"));
  if (!parsed.ok()) fail("an invitation " + parsed.message());
  const auto& token = *parsed;
  std::vector<std::string> addresses;
  for (const Host* one : nodes_) addresses.push_back(one->name() + ":8443");
  const int64_t left_ms = parse_time(json::text_of(read(made), "expires_at")).value_or(0) - wall_ms();
  const int64_t life_ms = in_ms(limits::kJoinTokenLife);
  if (token.pin != authority_.pin || token.endpoints != addresses || left_ms > life_ms + 1'000 ||
      left_ms < life_ms - 5'000)
    fail("an invitation is " + made.body);
  return token;
}

std::string JoinTrials::body_of(const Machine& machine) {
  const bool is_node = !machine.id.empty();
  std::string body;
  json::Writer out(body);
  out.begin_object().field(is_node ? "id" : "balancer", is_node ? machine.id : machine.names.front());
  out.begin_array("names");
  for (size_t i = is_node ? 0 : 1; i < machine.names.size(); ++i) out.value(machine.names[i]);
  out.end().field("certificate_request", machine.key).finish();
  return body;
}

Question JoinTrials::join(HostId node, const auth::JoinToken& token, const Machine& machine) const {
  return {node, "POST",           kJoin,
          "",   body_of(machine), "Authorization: Join " + json::base64url_encode(token.secret) + "\r\n"};
}

// As a load balancer does, which has nothing but its key.
Question JoinTrials::renew(HostId node, const std::string& certificate, const std::string& key) const {
  std::string body;
  json::Writer(body)
      .begin_object()
      .field("certificate", certificate)
      .field("certificate_request", key)
      .finish();
  return {node, "POST", kJoin, "", body, ""};
}

// Everything that the machine asked for is in its certificate, and everything else that it needs is beside.
void JoinTrials::expect_certificate(const HttpAnswer& answer, const Machine& machine, bool joins) const {
  expect(answer, 200, "a certificate for " + machine.key);
  const bool is_node = !machine.id.empty();
  const picojson::value told = read(answer);
  const std::string certificate = SimIssuer::text_of({authority_.certificate, authority_.key, machine.key,
                                                      machine.id, machine.names, 0}) +
                                  authority_.certificate;
  const int64_t valid_ms = parse_time(json::text_of(told, "not_after")).value_or(0) - wall_ms();
  std::string others;
  for (const Host* one : nodes_) {
    if (one->name() == machine.id) continue;
    others +=
        R"({"address":")" + one->name() + (is_node ? ":7443" : ":8443") + R"(","id":")" + one->name() + "\"}";
  }
  std::string named;
  for (const picojson::value& one : json::array_of(told, is_node ? "peers" : "nodes"))
    named += one.serialize();
  const bool gets_secret = joins && is_node;
  for (const auto& [member, wanted] :
       {std::pair{std::string(is_node ? "node" : "balancer"), is_node ? machine.id : machine.names.front()},
        {"certificate", certificate},
        {"authorities", authority_.roots},
        {"revocations", std::string(kRevokedText)},
        {"cluster_secret", gets_secret ? std::string(kClusterSecret) : "-"},
        {"trusted_proxies",
         gets_secret && !nodes_.front()->special().trusted_proxies.empty() ? kProxies : "-"}}) {
    if (const std::string is = json::text_of(told, member); is != wanted)
      fail("a machine is told that " + member + " is " + is + ", not " + wanted);
  }
  if (named != others) fail("a machine is told of the nodes " + named + ", not of " + others);
  if (std::abs(valid_ms / 1000 - kCertificateSeconds) > 10)
    fail("a certificate ends too early: " + answer.body);
}

void JoinTrials::refuse_mistakes(const auth::JoinToken& token) {
  const Machine machine{"machine-1", {}, "key 1"};
  auth::JoinToken wrong = token;
  wrong.secret.back() = static_cast<char>(wrong.secret.back() ^ 1);
  expect_problem(ask(join(any(), wrong, machine)), 401, "invalid_join_token", "joining with another token");
  expect_problem(ask(join(any(), token, {"machine-1", {}, "bad key"})), 422, "invalid_certificate_request",
                 "joining with a bad key");
  expect_problem(ask(join(any(), token, {host(any()).name(), {}, "key 1"})), 409, "node_is_up",
                 "joining under the name of a node that runs");
  expect(ask(join(any(), token, {"a machine", {}, "key 1"})), 422, "joining under a wrong name");
  std::vector<std::string> names(limits::kJoinNamesMax + 1, "name.sim");
  const int many = ask(join(any(), token, {"machine-1", names, "key 1"})).status;
  if (many != 400 && many != 422) fail("too many names are answered " + std::to_string(many));
  Host& plain = host(any());
  plain.special().speaks_https = false;
  expect_problem(ask(join(plain.id(), token, machine)), 403, "https_required", "joining without TLS");
  plain.special().speaks_https = true;
}

// One machine joins with each invitation, through whichever nodes, and as often as it asks.
void JoinTrials::machines_get_what_they_need() {
  expect_problem(ask({any(), "GET", "/pki/ca.crt", "", "", ""}), 404, "no_node_authority",
                 "who signs certificates");
  expect_problem(ask(ask_as_admin(any(), "POST", kInvite)), 409, "no_node_authority", "inviting a machine");
  const HttpAnswer revoked = ask({any(), "GET", "/pki/ca.crl", "", "", ""});
  if (revoked.status != 200 || revoked.body != kRevokedList) fail("what is revoked is " + revoked.body);
  Host& without = host(any());
  without.special().lists_revocations = false;
  restart(without);
  expect_problem(ask({without.id(), "GET", "/pki/ca.crl", "", "", ""}), 404, "no_revocation_list",
                 "what is revoked, at a node without a list");
  without.special().lists_revocations = true;
  restart(without);
  install("first", 1LL << 40);
  expect_authority_everywhere();
  for (uint32_t round = 0; round < 3; ++round) {
    const auth::JoinToken token = invite();
    refuse_mistakes(token);
    const std::string number = std::to_string(round);
    Machine machine{tape_.chance(500) ? "machine-" + number : "",
                    {"a" + number + ".sim", "10.1.1." + number},
                    "key " + number};
    if (tape_.chance(400)) {
      // As many as may be, each as long as may be. A load balancer's own name is one more.
      const size_t most = limits::kJoinNamesMax + (machine.id.empty() ? 1 : 0);
      machine.names.resize(most, std::string(limits::kJoinNameBytesMax, 'n'));
    }
    for (int i = 0; i < 3; ++i)
      expect_certificate(insist(join(any(), token, machine), 200, "joining"), machine, true);
    Machine other = machine;
    (tape_.chance(500) ? other.key : other.id.empty() ? other.names.front() : other.id) += "-other";
    for (const Host* one : nodes_)
      expect_problem(ask(join(one->id(), token, other)), 401, "invalid_join_token",
                     "another machine with the same invitation");
  }
  // A machine takes the place of a node that is down.
  const auth::JoinToken token = invite();
  Host& down = host(others(leader()->id())[0]);
  down.crash(true);
  pass(3 * profile_.election_timeout + 500ms);
  const Machine machine{down.name(), {}, "a new key"};
  expect_certificate(insist(join(leader()->id(), token, machine), 200, "replacing a machine"), machine, true);
  down.start();
  world().wait_until_ready();
}

// Machines ask at the same moment, through different nodes.
void JoinTrials::invitations_have_counts_and_kinds() {
  install("first", 1LL << 40);
  expect_authority_everywhere();
  const uint32_t count = 1 + tape_.choose(kExaminerHands);
  const auth::JoinToken token = invite(R"({"count":)" + std::to_string(count) + "}");
  std::vector<Machine> machines;
  std::vector<Question> requests;
  for (uint32_t i = 0; i < kExaminerHands; ++i) {
    machines.push_back({"machine-" + std::to_string(i), {}, "key " + std::to_string(i)});
    requests.push_back(join(any(), token, machines.back()));
  }
  const std::vector<HttpAnswer> responses = ask_all(requests);
  if (const auto admitted = std::ranges::count(responses, 200, &HttpAnswer::status); admitted != count)
    fail("an invitation for " + std::to_string(count) + " machines admits " + std::to_string(admitted));
  for (size_t i = 0; i < machines.size(); ++i) {
    const HttpAnswer repeated = ask(join(any(), token, machines[i]));
    if (responses[i].status == 200)
      expect_certificate(repeated, machines[i], true);
    else
      expect_problem(repeated, 401, "invalid_join_token", "one machine too many");
  }
  const auth::JoinToken for_balancers = invite(R"({"kind":"balancer","count":2})");
  expect_problem(ask(join(any(), for_balancers, machines.front())), 403, "invitation_for_balancer",
                 "a node with the invitation of a load balancer");
  const Machine balancer{"", {"www.sim"}, "key of www"};
  expect_certificate(ask(join(any(), for_balancers, balancer)), balancer, true);
  const picojson::value listed = read(ask(ask_as_admin(any(), "GET", kInvite)));
  for (const picojson::value& one : json::array_of(listed, "items"))
    expect(ask(ask_as_admin(any(), "DELETE", kInvite + ("/" + json::text_of(one, "id")))), 204,
           "revoking an invitation");
  for (const Host* one : nodes_)
    expect_problem(ask(join(one->id(), for_balancers, {"", {"www2.sim"}, "key 2"})), 401,
                   "invalid_join_token", "a revoked invitation");
}

// All nodes agree about a load balancer that reaches only one of them.
void JoinTrials::balancers_are_watched() {
  become_program();
  install("first", 1LL << 40);
  expect_authority_everywhere();
  const std::string credential(43, 'c');
  Question enrolment = join(any(), invite(R"({"kind":"balancer"})"), {"", {"www.sim"}, ""});
  enrolment.path = "/api/v1/balancer/enrolment";
  enrolment.body = contract::to_json(
      contract::BalancerEnrolment{"front", "10.1.1.1", "", credential, "key of front", {}, "www.sim"});
  insist(enrolment, 200, "enrolling");
  const auto as_agent = [&](HostId node, const std::string& route, const std::string& body = {}) {
    return Question{node, "POST", "/api/v1/balancer/" + route,
                    "",   body,   "Authorization: Balancer " + credential + "\r\n"};
  };
  const auto expect_dead = [&](bool is_dead, const std::string& when) {
    for (const Host* one : nodes_) {
      const HttpAnswer found =
          insist(ask_as_admin(one->id(), "GET", "/api/v1/cluster/findings"), 200, "findings");
      expect_that((found.body.find("balancer_down") != std::string::npos) == is_dead,
                  when + ", " + one->name() + " finds " + found.body);
    }
  };
  const HostId reached = any();
  const std::string report = contract::to_json(contract::BalancerReport{.haproxy_runs = true});
  for (Duration left = limits::kBalancerGrace + 2s; left > 0s; left -= limits::kBalancerReportInterval) {
    pass(limits::kBalancerReportInterval);
    expect(ask(as_agent(reached, "report", report)), 200, "a report");
  }
  expect_dead(false, "while a load balancer reports to one node");
  pass(limits::kBalancerSilence + limits::kNodeReportInterval);
  restart(host(any()));
  pass(2 * limits::kNodeReportInterval);
  expect_dead(true, "after a load balancer has died");
  insist(
      ask_as_admin(any(), "PUT", "/api/v1/cluster/balancer-certificate", R"({"chain":"c","key":"key of c"})"),
      200, "a shared certificate");
  expect(ask(as_agent(any(), "shared-certificate")), 200, "fetching its key");
  expect(ask(ask_as_admin(any(), "DELETE", "/api/v1/cluster/balancers/front")), 204,
         "removing a load balancer");
  for (const Host* one : nodes_)
    expect_problem(ask(as_agent(one->id(), "shared-certificate")), 401, "balancer_removed",
                   "fetching the key after the removal");
  expect_dead(false, "after the removal");
}

// The authority that lasts longest signs them, whichever node has it.
void JoinTrials::certificates_are_renewed() {
  install("first", 1LL << 40);
  expect_authority_everywhere();
  const Machine balancer{"", {"www.sim", "www2.sim"}, "key of www"};
  const HttpAnswer joined = insist(join(any(), invite(), balancer), 200, "joining");
  expect_certificate(joined, balancer, true);
  const std::string certificate = json::text_of(read(joined), "certificate");
  expect_certificate(ask(renew(any(), certificate, balancer.key)), balancer, false);
  expect_problem(ask(renew(any(), certificate, "another key")), 401, "invalid_renewal",
                 "renewing with another key");
  expect_problem(ask({any(), "POST", kJoin, "", R"({"id":"n1","certificate_request":"key"})", ""}), 401,
                 "invalid_join_token", "a certificate for anybody");
  const auto renew_node = [&](const Machine& node, const std::string& signed_body) {
    return Question{
        any(), "POST",        kJoin,
        "",    body_of(node), "Authorization: Renewal " + auth::renewal_token(signed_body, crypto_) + "\r\n"};
  };
  for (const Host* one : nodes_) {
    const Machine node{one->name(), {one->name() + ".sim"}, "new key of " + one->name()};
    expect_certificate(ask(renew_node(node, body_of(node))), node, false);
    expect_problem(ask(renew_node(node, body_of(node) + " ")), 401, "invalid_renewal",
                   "renewing with the code of another request");
  }
  install("second", 1LL << 41);
  expect_authority_everywhere();
  install("third", 1LL << 39);
  pass(4 * limits::kKeyCheckInterval);
  expect_authority_everywhere();
  const Machine later{"machine-9", {}, "key 9"};
  expect_certificate(insist(join(any(), invite(), later), 200, "joining"), later, true);
}

// All clocks, as if the time had passed.
void JoinTrials::let_clocks_pass(Duration time) {
  for (Host* one : nodes_) one->set_wall_skew(one->wall_skew_ms() + in_ms(time));
  pass(2 * profile_.election_timeout + 500ms);
}

// They last for an hour. There may be a hundred at a time.
void JoinTrials::invitations_end() {
  become_program();  // it outlives that time
  install("first", 1LL << 41);
  expect_authority_everywhere();
  const auth::JoinToken token = invite();
  const Machine machine{"machine-1", {}, "key 1"};
  let_clocks_pass(limits::kJoinTokenLife - 30s);
  expect_certificate(insist(join(any(), token, machine), 200, "joining"), machine, true);
  let_clocks_pass(40s);
  for (const Host* one : nodes_)
    expect_problem(ask(join(one->id(), token, machine)), 401, "invalid_join_token",
                   "joining with an old invitation");
  for (size_t made = 0; made < limits::kJoinTokensMax;) {
    const size_t some = made + kExaminerHands < limits::kJoinTokensMax ? kExaminerHands : 1;
    for (const HttpAnswer& answer : ask_all({some, ask_as_admin(any(), "POST", kInvite)}))
      expect(answer, 201, "invitation " + std::to_string(++made));
  }
  expect_problem(ask(ask_as_admin(any(), "POST", kInvite)), 429, "too_many_join_tokens",
                 "one invitation too many");
  let_clocks_pass(limits::kJoinTokenLife + 10s);
  (void)invite();
  expect_one_state();
  if (const size_t kept = api::stored_tokens(leader()->node().store()).size(); kept != 1)
    fail(std::to_string(kept) + " invitations are kept, and only one is valid");
}

}  // namespace patronus::sim
