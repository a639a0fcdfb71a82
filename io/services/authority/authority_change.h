// The records in kJoinNamespace about the latest replacement of the CA. A replacement has several steps, each
// identified by the revision that began it. The agent of each load balancer and site records which step it
// has completed.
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
// Key prefixes, followed by a load balancer's name or a site's id. The value is the AuthorityChange::revision
// of the completed step, in decimal.
inline constexpr std::string_view kBalancerStepPrefix = "authority-step.balancer.";
inline constexpr std::string_view kSiteStepPrefix = "authority-step.site.";

// nullopt if the CA was never replaced, or if the record was restored from another cluster.
[[nodiscard]] std::optional<contract::AuthorityChange> authority_change(const StateView& store);
// Like authority_change(), but also nullopt if the replacement has finished.
[[nodiscard]] std::optional<contract::AuthorityChange> unfinished_authority_change(const StateView& store);

[[nodiscard]] bool has_completed(const StateView& store, const std::string& key, Index step);
// Records that an agent has completed this step, if it is the current one, and then goes on with `then`.
[[nodiscard]] Step after_recording(const StateView& store, const std::string& key, Index step,
                                   std::function<Step(Now)> then, Now now);

}  // namespace patronus::api
