#include "io/node/operations/inviters.h"

#include "core/state/rights/exemptions.h"

namespace patronus::api {

std::string inviter_for(const StateView& store, const Caller& caller) {
  const std::string_view user = store.registry().user_behind(caller.user);
  if (store.accounts().is_administrator(user)) return std::string(user);
  return store.version() >= protocol::kClosedAccess ? caller.user : "";
}

bool may_still_invite(const StateView& store, std::string_view inviter) {
  if (inviter.empty()) return do_earlier_administrators_remain(store);
  const ApiToken* token = store.api_token(inviter);
  return token != nullptr ? token->role == UserRole::kAdmin : store.accounts().is_administrator(inviter);
}

}  // namespace patronus::api
