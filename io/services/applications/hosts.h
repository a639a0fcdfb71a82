// Converts an application's hosts and login rules between their API form and their stored form.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/state/rights/application.h"
#include "io/base/json/fields.h"
#include "io/contract/applications/applications.h"
#include "io/node/operations/problem.h"
#include "io/node/operations/view.h"

namespace patronus::api {

struct CheckedHosts {
  std::vector<LoginHost> hosts = {};     // as they are stored
  std::optional<Problem> widening = {};  // set if a rule widens access, and the request hasn't confirmed that
};
// Validates the hosts for the application `name`, and adds an error to `in` for each invalid value.
[[nodiscard]] CheckedHosts check_hosts(json::Fields& in, const View& node, const std::string& name,
                                       const std::vector<contract::LoginHost>& inputs);

[[nodiscard]] contract::LoginRule rule_body(const LoginRule& rule);
[[nodiscard]] std::vector<contract::LoginHost> hosts_body(const std::vector<LoginHost>& hosts);

}  // namespace patronus::api
