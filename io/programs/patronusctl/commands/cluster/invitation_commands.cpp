// patronusctl node invite, invitations and uninvite: the tokens with which machines join.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "io/contract/cluster/joins.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

using contract::InvitationKind;

struct InviteOptions {
  std::string kind = "node";
  uint64_t count = 1;
  std::string expires = "1h";
};

struct UninviteOptions {
  std::string id;
  bool dry_run = false;
};

contract::InvitationRequest invitation_request(const InviteOptions& options) {
  const std::optional<Duration> ttl = parse_duration(options.expires);
  if (!ttl || *ttl < limits::kJoinTokenLifeMin || *ttl > limits::kJoinTokenLifeMax)
    throw Stop{kUsage, "invalid --expires '" + options.expires +
                           "': expected a duration from 1s to 7d, such as 30m or 12h"};
  contract::InvitationRequest request;
  request.kind = ascii_lower(options.kind) == "balancer" ? InvitationKind::kBalancer : InvitationKind::kNode;
  request.count = options.count;
  request.expires_in_seconds = std::chrono::ceil<std::chrono::seconds>(*ttl).count();
  return request;
}

int invite_machines(Cluster& cluster, const InviteOptions& options) {
  const contract::InvitationRequest request = invitation_request(options);
  const bool is_for_balancers = request.kind == InvitationKind::kBalancer;
  const auto made = call(cluster, to(contract::kCreateJoinToken).with(request));
  const std::string until = "until " + shown(made->expires_at);
  return tell(cluster, made,
              (options.count == 1 ? "Run this on the new machine. The token is single-use and valid " + until
                                  : "Run this on each of the " + shown(options.count) +
                                        " new machines. The token is valid " + until) +
                  ":\n\n  patronusctl " + (is_for_balancers ? "balancer " : "") + "setup --join " +
                  shell_quoted(made->token));
}

int list_invitations(Cluster& cluster) {
  return print_list(cluster, to(contract::kListJoinTokens), [](const contract::InvitationView& invitation) {
    return Rows{{"ID", invitation.id},
                {"KIND", invitation.kind == InvitationKind::kBalancer ? "balancer" : "node"},
                {"USED", shown(invitation.used_by.size()) + " of " + shown(invitation.count)},
                {"BY", shown(invitation.used_by)},
                {"EXPIRES", shown(invitation.expires_at)}};
  });
}

int uninvite_machines(Cluster& cluster, const UninviteOptions& options) {
  const std::string id(trimmed(options.id));
  // The user has passed the join token. It is a secret, and must not get into a URL or a message.
  if (id.contains('@'))
    throw Stop{kUsage,
               "expected an invitation id, not the token; to find the id, run patronusctl node invitations"};
  if (!std::ranges::contains(items_of(cluster, to(contract::kListJoinTokens)), id,
                             &contract::InvitationView::id))
    throw Stop{kError, "invitation '" + id + "' not found; see patronusctl node invitations"};
  const std::string step = "revoke invitation " + id;
  if (options.dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kError;
  call(cluster, to(contract::kRevokeJoinToken, id));
  return print_done(cluster, "revoked",
                    "revoked invitation " + id + "; machines that have already joined are not affected");
}

}  // namespace

void add_invitation_commands(const Verb& top) {
  const Verb node = top.group("node");
  auto& invited = top.keep<InviteOptions>();
  node.add("invite",
           "Create a join token for new machines. By default, it is valid for one machine and one hour.",
           {invite_machines, invited},
           {Option("--kind", invited.kind,
                   "node: admits nodes and load balancers; balancer: admits only load balancers and never "
                   "reveals the cluster secret")
                .one_of("node balancer")
                .in_any_case()
                .with_default(),
            Option("--count", invited.count, "number of machines that can use the token")
                .range(uint64_t{1}, limits::kJoinCountMax)
                .with_default(),
            Option("--expires", invited.expires, "token lifetime, up to 7d").with_default()});
  node.add("invitations", "List unexpired invitations and the machines that have used them.",
           list_invitations);
  auto& revoked = top.keep<UninviteOptions>();
  node.add("uninvite", "Revoke an invitation. Machines that have already joined are not affected.",
           {uninvite_machines, revoked},
           {{"ID", revoked.id, "id as shown by patronusctl node invitations"},
            {"--dry-run", revoked.dry_run, "show what would be revoked"}});
}

}  // namespace patronus::ctl
