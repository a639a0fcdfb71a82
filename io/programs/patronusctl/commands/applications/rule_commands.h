// patronusctl app rule: who may open which paths of a web application.
#pragma once

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verb.h"

namespace patronus::ctl {

// `app` is the group of that name.
void add_rule_commands(const Verb& app);

// Call it after an application was given a host. Nobody can log in there without the setting public_url, so
// this sets an empty one to the cluster's endpoint, and says so on standard error.
void prepare_login_page(Cluster& cluster);

}  // namespace patronus::ctl
