// Invitations (join tokens) let machines join the cluster. Each has a kind of machine, a maximum number of
// uses and an expiry time.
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
  std::vector<std::string> names;  // the names that it requests for its certificate
};
// Adds the use of the invitation to `change`, unless the machine is repeating its request. Fails if the
// machine may not use the invitation.
[[nodiscard]] std::optional<Problem> use_invitation(const View& node, const InvitedMachine& machine,
                                                    JoinChange& change, Now now);

}  // namespace patronus::api
