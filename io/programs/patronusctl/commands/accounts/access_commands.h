// The verbs user access and app access. They return an exit code.
#pragma once

#include <string>

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// `user` is an email address or an id.
int show_user_access(Cluster& cluster, const std::string& user);
int show_application_access(Cluster& cluster, const std::string& name);

}  // namespace patronus::ctl
