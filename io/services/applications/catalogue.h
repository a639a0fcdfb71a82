// Lists both kinds of application. A stored application has its own record in the state. An implied
// application has no record: it consists of tokens with the same Redis name or etcd namespace, until an
// administrator adopts (stores) it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/rights/registry.h"
#include "core/state/state_view.h"
#include "io/contract/applications/applications.h"
#include "io/node/gateway/caller.h"
#include "io/node/operations/problem.h"

namespace patronus::api {

// The implied applications, with the settings that adopting them would store. Scans all tokens.
[[nodiscard]] Registry::ByName<Application> applications_of_tokens(const StateView& store);
// Finds a stored or an implied application.
[[nodiscard]] std::optional<Application> find_application(const StateView& store, std::string_view name);

// A token that is limited to namespaces sees only its own application.
[[nodiscard]] bool may_see_application(const StateView& store, const Caller& caller, std::string_view name);
[[nodiscard]] Problem no_such_application(const std::string& name);
// nullopt if the application exists and the caller may see it.
[[nodiscard]] std::optional<Problem> check_visible(const StateView& store, const Caller& caller,
                                                   const std::string& name);

// The API representation, with current usage but without tokens.
[[nodiscard]] contract::Application application_body(const StateView& store, const std::string& name,
                                                     const Application& application, Index revision);

}  // namespace patronus::api
