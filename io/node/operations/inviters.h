// An invitation of a user, a machine or a site gives access in its creator's name. So it works only while
// that user is an enabled administrator.
#pragma once

#include <string>
#include <string_view>

#include "core/state/state_view.h"
#include "io/node/gateway/caller.h"

namespace patronus::api {

// The id to store with a new invitation: the administrator behind the caller, or else the caller's token.
[[nodiscard]] std::string inviter_for(const StateView& store, const Caller& caller);
// True if the inviter is still an administrator. An empty `inviter` comes from an older cluster version; such
// an invitation is valid while all administrators of that time remain.
[[nodiscard]] bool may_still_invite(const StateView& store, std::string_view inviter);

}  // namespace patronus::api
