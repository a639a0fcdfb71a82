// Invitations: the tokens with which machines join, each for a kind of machine, a number of them, and a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/joins.h"
#include "io/node/operations/problem.h"
#include "io/node/operations/view.h"
#include "io/services/cluster/records/join_writes.h"

namespace patronus::api {

[[nodiscard]] Problem invalid_join_token();
// The secret in a request's "Authorization: Join" header, if that is of a valid invitation.
[[nodiscard]] std::optional<std::string> invitation_in(const View& node, const http::Request& request,
                                                       Now now);

struct InvitedMachine {
  std::string secret;
  contract::InvitationKind kind = contract::InvitationKind::kNode;
  std::string name;
  std::string request;             // equal only if the same machine repeats its request
  std::vector<std::string> names;  // that it wants in its certificate
};
// Adds to `change` that the machine uses the invitation, unless it has done so before. Returns why it can't.
[[nodiscard]] std::optional<Problem> use_invitation(const View& node, const InvitedMachine& machine,
                                                    JoinChange& change, Now now);

}  // namespace patronus::api
