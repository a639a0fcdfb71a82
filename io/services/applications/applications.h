// Login for other applications. Their load balancers ask GET /auth/check about each request, and send
// browsers to the dashboard if nobody is logged in. io/protocols/auth/application_login.h describes the way
// back.
#pragma once

#include <string>

#include "io/contract/settings/live_settings.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

// The host of the application that the request is for, as its load balancer says. Empty if it is unknown or
// not among the settings.
[[nodiscard]] std::string application_host(const LiveSettings& settings, const http::Request& request);

}  // namespace patronus::api
