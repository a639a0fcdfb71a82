// The hosts of an application with their login rules, as requests and responses have them.
#pragma once

#include <string>
#include <vector>

#include "core/state/rights/application.h"
#include "io/base/json/fields.h"
#include "io/contract/applications/applications.h"
#include "io/node/operations/view.h"

namespace patronus::api {

// Returns the hosts of the application `name` as they are stored, and adds an error to `in` for each mistake.
[[nodiscard]] std::vector<LoginHost> check_hosts(json::Fields& in, const View& node, const std::string& name,
                                                 const std::vector<contract::LoginHost>& given);

[[nodiscard]] contract::LoginRule rule_body(const LoginRule& rule);
[[nodiscard]] std::vector<contract::LoginHost> hosts_body(const std::vector<LoginHost>& hosts);

}  // namespace patronus::api
