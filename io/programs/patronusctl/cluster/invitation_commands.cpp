// patronusctl node invite, invitations and uninvite: the tokens with which machines join.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "io/contract/cluster/joins.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

using contract::InvitationKind;

struct InviteGiven {
  std::string kind = "node";
  uint64_t count = 1;
  std::string expires = "1h";
};

struct UninviteGiven {
  std::string id;
  bool dry_run = false;
};

// Only what differs from the defaults, which nodes of release 0.2.0 take too.
contract::InvitationWanted invitation_wanted(const InviteGiven& given) {
  const std::optional<Duration> life = parse_duration(given.expires);
  if (!life || *life < limits::kJoinTokenLifeMin || *life > limits::kJoinTokenLifeMax)
    throw Stop{kUsage, "--expires '" + given.expires + "' is no duration from 1s to 7d, such as 30m or 12h"};
  contract::InvitationWanted wanted;
  if (ascii_lower(given.kind) == "balancer") wanted.kind = InvitationKind::kBalancer;
  if (given.count != 1) wanted.count = given.count;
  if (*life != limits::kJoinTokenLife)
    wanted.expires_in_seconds = std::chrono::ceil<std::chrono::seconds>(*life).count();
  return wanted;
}

int invite_machines(Cluster& cluster, const InviteGiven& given) {
  const contract::InvitationWanted wanted = invitation_wanted(given);
  const bool is_for_balancers = wanted.kind == InvitationKind::kBalancer;
  auto request = to(contract::kCreateJoinToken);
  if (is_for_balancers || wanted.count || wanted.expires_in_seconds) request.with(wanted);
  const auto made = attempt(cluster, request);
  if (const std::string code = problem_of(made).code;
      code == "unexpected_body" || code == "upgrade_pending") {
    throw Stop{kConflict,
               "--kind, --count and --expires need a cluster whose upgrade is finished (patronusctl upgrade "
               "status); until then, an invitation is for one machine and one hour"};
  }
  if (!is_success(made)) return explain(made);
  const std::string until = "until " + shown(made->expires_at);
  return tell(cluster, made,
              (given.count == 1 ? "Run this on the new machine. The token works once, " + until
                                : "Run this on each of " + shown(given.count) +
                                      " new machines. The token works " + until) +
                  ":\n\n  patronusctl " + (is_for_balancers ? "balancer " : "") + "setup --join " +
                  shell_quoted(made->token));
}

int list_invitations(Cluster& cluster) {
  return print_list(cluster, to(contract::kListJoinTokens), [](const contract::InvitationView& one) {
    return Rows{{"ID", one.id},
                {"KIND", one.kind == InvitationKind::kBalancer ? "balancer" : "node"},
                {"USED", shown(one.used_by.size()) + " of " + shown(one.count)},
                {"BY", shown(one.used_by)},
                {"EXPIRES", shown(one.expires_at)}};
  });
}

int uninvite_machines(Cluster& cluster, const UninviteGiven& given) {
  const std::string id(trimmed(given.id));
  // It is a secret, and must not get into a URL or a message.
  if (id.find('@') != std::string::npos)
    throw Stop{kUsage, "this is the token itself; name its id, which patronusctl node invitations shows"};
  if (std::ranges::count(items_of(cluster, to(contract::kListJoinTokens)), id,
                         &contract::InvitationView::id) == 0)
    throw Stop{kError, "there is no invitation '" + id + "'; patronusctl node invitations lists them"};
  const std::string step = "revoke the invitation " + id;
  if (given.dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kError;
  call(cluster, to(contract::kRevokeJoinToken, id));
  return print_done(cluster, "revoked",
                    "invitation " + id + " is revoked; the machines that have used it stay");
}

}  // namespace

void add_invitation_commands(const Verb& top) {
  const Verb node = top.group("node");
  auto& invited = top.keep<InviteGiven>();
  node.add(
      "invite",
      "Creates a token with which new machines can join. By default it admits one machine, within an hour.",
      {invite_machines, invited},
      {Option("--kind", invited.kind,
              "node: admits nodes and load balancers; balancer: admits only load balancers, and never "
              "reveals the cluster secret")
           .one_of("node balancer")
           .in_any_case()
           .with_default(),
       Option("--count", invited.count, "how many machines it admits")
           .range(uint64_t{1}, limits::kJoinCountMax)
           .with_default(),
       Option("--expires", invited.expires, "how long it lasts, up to 7d").with_default()});
  node.add("invitations", "The invitations that haven't expired, and who has used them.", list_invitations);
  auto& revoked = top.keep<UninviteGiven>();
  node.add("uninvite", "Revokes an invitation. The machines that have used it stay.",
           {uninvite_machines, revoked},
           {{"ID", revoked.id, "as patronusctl node invitations shows it"},
            {"--dry-run", revoked.dry_run, "says what would be revoked"}});
}

}  // namespace patronus::ctl
