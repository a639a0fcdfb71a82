// The parts of patronusctl app. Each adds its verbs to the group.
#pragma once

#include <string>

#include "io/contract/applications/applications.h"
#include "io/programs/patronusctl/client/verb.h"

namespace patronus::ctl {

// list, show, access
void add_app_view_commands(const Verb& app);
// top, clients, slow
void add_app_activity_commands(const Verb& app);

[[nodiscard]] std::string application_quota_text(const contract::Application& application);
void print_warnings_of(const contract::Application& application);

}  // namespace patronus::ctl
