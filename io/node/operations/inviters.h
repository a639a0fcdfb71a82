// An invitation of a user, a machine or a site gives access in its creator's name. So it works only while
// that user is an enabled administrator.
#pragma once

#include <string>
#include <string_view>

#include "core/state/state_view.h"
#include "io/node/gateway/caller.h"

namespace patronus::api {

// The user to store with a new invitation: the caller, or the administrator who has created the caller's
// token. Empty if there is none, or if the cluster's version can't store one.
[[nodiscard]] std::string inviter_for(const StateView& store, const Caller& caller);
// True also if no user is stored.
[[nodiscard]] bool may_still_invite(const StateView& store, std::string_view inviter);

}  // namespace patronus::api
