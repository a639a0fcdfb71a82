// patronusctl app rule: who may open which paths of a web application.
#pragma once

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verb.h"

namespace patronus::ctl {

// `app` is the command group "patronusctl app".
void add_rule_commands(const Verb& app);

// Call it after adding a host to an application. Users can't log in there unless public_url is set. If the
// setting is empty, this sets it to the cluster's HTTPS endpoint, and reports that on standard error.
void prepare_login_page(Cluster& cluster);

}  // namespace patronus::ctl
