#include "io/node/operations/inviters.h"

#include "core/base/protocol.h"

namespace patronus::api {

std::string inviter_for(const StateView& store, const Caller& caller) {
  std::string_view id = caller.user;
  for (size_t left = store.registry().tokens().size(); left > 0 && store.api_token(id) != nullptr; --left)
    id = store.api_token(id)->created_by;
  return std::string(may_still_invite(store, id) ? id : "");
}

bool may_still_invite(const StateView& store, std::string_view inviter) {
  const User* user = store.accounts().user(inviter);
  return inviter.empty() || (user != nullptr && user->role == UserRole::kAdmin && !user->disabled);
}

}  // namespace patronus::api
