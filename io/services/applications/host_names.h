// Looks up host names that are spelled differently from their stored form.
#pragma once

#include <string_view>

#include "core/state/rights/application.h"
#include "core/state/state_view.h"
#include "io/contract/settings/live_settings.h"

namespace patronus::api {

// The host (and port) of the setting public_url; empty if that isn't set. The result points into `settings`.
[[nodiscard]] std::string_view dashboard_host(const LiveSettings& settings);

// An application's host whose name is in `text`: in any case, with any port or a final dot, or as part of a
// list. Null if there is none.
[[nodiscard]] const LoginHost* host_named_in(const StateView& state, std::string_view text);

}  // namespace patronus::api
