// The latest replacement of the CA, and who has completed its step, as the state holds them in
// kJoinNamespace.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/state_view.h"
#include "io/contract/cluster/authority_change.h"
#include "io/node/operations/call.h"

namespace patronus::protocol {
inline constexpr Version kAuthorityChanges = 5;
}  // namespace patronus::protocol

namespace patronus::api {

inline constexpr std::string_view kAuthorityChangeKey = "authority-change";
// A load balancer's name or a site's id follows. The value is AuthorityChange::revision, in decimal digits.
inline constexpr std::string_view kBalancerStepPrefix = "authority-step.balancer.";
inline constexpr std::string_view kSiteStepPrefix = "authority-step.site.";

// nullopt if there was none, or if it was that of a cluster from which this one was restored.
[[nodiscard]] std::optional<contract::AuthorityChange> authority_change(const StateView& store);
// The same, but also nullopt if it is done.
[[nodiscard]] std::optional<contract::AuthorityChange> unfinished_authority_change(const StateView& store);

[[nodiscard]] bool has_completed(const StateView& store, const std::string& key, Index step);
// Records that an agent has completed this step, if it is the current one, and then goes on with `then`.
[[nodiscard]] Step after_recording(const StateView& store, const std::string& key, Index step,
                                   std::function<Step(Now)> then, Now now);

}  // namespace patronus::api
