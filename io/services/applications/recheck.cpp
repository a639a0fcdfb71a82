#include "io/services/applications/recheck.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/network.h"
#include "io/base/text.h"
#include "io/base/values/address.h"
#include "io/contract/limits.h"
#include "io/node/operations/responses.h"
#include "io/services/applications/decision.h"

namespace patronus::api {
namespace {

constexpr std::string_view kAnonymousPass = "anonymous";
constexpr std::string_view kSessionPass = "session:";
constexpr std::string_view kPersonalPass = "personal:";
constexpr std::string_view kProgramPass = "token:";
// The placeholder for a missing field in a line of the request.
constexpr std::string_view kMissingField = "-";
// In the role field, this means that the check chose the connection's upstream server.
constexpr std::string_view kRouted = "routed";

struct Recheck {
  BODY();
  std::vector<uint64_t> FIELD(refused,
                              "The line numbers (starting at 1) of the connections that must be closed.");
};

struct OpenConnection {
  std::string_view pass;
  bool is_routed = false;
  Visit visit;
};

// Removes the text up to the separator from the front, and returns it.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

std::optional<OpenConnection> connection_in(std::string_view line) {
  std::array<std::string_view, 7> fields;
  for (std::string_view& field : fields) field = take_until(line, ' ');
  const auto& [pass, host, methods, client, role_field, group_field, path] = fields;
  const std::string role(role_field);
  const std::string group(group_field);
  const auto rule = rule_of_balancer(role == kMissingField || role == kRouted ? nullptr : &role,
                                     group == kMissingField ? nullptr : &group);
  if (path.empty() || !line.empty() || !rule.ok()) return std::nullopt;
  return OpenConnection{
      pass,
      role == kRouted,
      {host_in_url(host).value_or(""), path, {list_items(methods), parse_ip(client)}, *rule}};
}

Identification identify_pass(View& node, std::string_view pass, Now now) {
  const std::string id(pass.substr(pass.find(':') + 1));
  if (pass == kAnonymousPass) return Nobody{};
  if (pass.starts_with(kSessionPass)) return node.gateway.identify(shown::Sessions{{&id, 1}}, now, true);
  if (pass.starts_with(kPersonalPass)) return node.gateway.identify(shown::PersonalToken{id}, now, true);
  // A node of a later release may have issued a kind of pass that this node doesn't know.
  if (!pass.starts_with(kProgramPass)) return CannotVouch{};
  const ApiToken* token = node.state.api_token(id);
  if (token == nullptr) return Nobody{};
  const Caller program{id, "", token->role};
  return node.gateway.confirm(program, now) ? Identification(program) : Nobody{};
}

// If this node can't tell, the connection stays open.
bool must_end(View& node, const OpenConnection& connection, Now now) {
  const Identification who = identify_pass(node, connection.pass, now);
  if (std::holds_alternative<CannotVouch>(who)) return false;
  const Registry& registry = node.state.registry();
  const std::string& host = connection.visit.host;
  if (connection.is_routed && registry.login_host(host) == nullptr) return true;
  const auto* caller = std::get_if<Caller>(&who);
  const Decision decision = decide(node.state, connection.visit, caller);
  if (connection.pass == kAnonymousPass) return !decision.is_public;
  // This applies at a public path too, because the application still attributes the connection to that user.
  if (caller == nullptr || caller->lacks_factor || decision.denial) return true;
  if (!caller->is_program() && !is_application_host(node.settings.values(), registry, host)) return true;
  if (!caller->was_seen_lately) node.gateway.keep_alive(*caller);
  return false;
}

Step recheck(View& node, Call& call, Now now) {
  if (call.request.header("x-forwarded-for") != nullptr)
    return Problem::forbidden("forbidden",
                              "only a load balancer can make this request, and only on its own behalf");
  if (auto problem = refuse_untrusted_balancer(node, call)) return *problem;
  if (!node.gateway.vouches(now)) return cannot_vouch();
  std::string_view lines = call.request.body;
  if (lines.size() > limits::kRecheckBytesMax) {
    return Problem::too_large(
        "body_too_large", "this path accepts at most " + std::to_string(limits::kRecheckBytesMax) + " bytes");
  }
  Recheck result;
  for (uint64_t number = 1; !lines.empty(); ++number) {
    node.state.meter().add(limits::kChangedRowWork);
    const std::optional<OpenConnection> connection = connection_in(take_until(lines, '\n'));
    if (connection && must_end(node, *connection, now)) result.refused.push_back(number);
  }
  return respond_with(result);
}

const Operation kRecheckOperations[] = {
    {.method = http::Method::kPost,
     .path = "/_patronus/recheck",
     .id = "recheck",
     .summary = "Find open application connections that are no longer authorised, for the bundled HAProxy",
     .description = "Accepted only from a trusted proxy, in a request without X-Forwarded-For. Each line "
                    "describes one connection in seven fields: the X-Patronus-Pass returned by the check, "
                    "the host, the comma-separated methods, the client's IP address, the role and the group "
                    "from the check's query, and the path. Use - for a missing field. The role is routed if "
                    "the check returned the upstream. Malformed lines are ignored.",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .writes = false,
     .body = {.schema = kText, .media_type = "text/plain", .is_large = true},
     .results = {{200, "All other connections may stay open.", {}, object<Recheck>()}},
     .errors = {403, 503},
     .handler = recheck},
};

}  // namespace

std::string pass_of(const Caller* caller) {
  if (caller == nullptr) return std::string(kAnonymousPass);
  if (caller->is_program()) return std::string(kProgramPass) + caller->user;
  return std::string(caller->is_personal_token ? kPersonalPass : kSessionPass) + caller->session;
}

std::optional<Problem> refuse_untrusted_balancer(const View& node, const Call& call) {
  const std::optional<Network> peer = parse_ip(call.remote.ip);
  if (peer && node.settings.values().trusted_proxies.contains(*peer)) return std::nullopt;
  return Problem::forbidden(
      "untrusted_balancer",
      "application servers and connections are disclosed only to trusted load balancers; an administrator "
      "can add this load balancer's address to the trusted_proxies setting");
}

std::span<const Operation> application_recheck_operations() { return kRecheckOperations; }

}  // namespace patronus::api
