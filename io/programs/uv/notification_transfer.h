// Sends one notification with libcurl, by HTTP or SMTP.
#pragma once

#include <atomic>

#include "core/base/time.h"
#include "io/base/web_request.h"

namespace patronus::uv {

// Blocks. An error is one of a few fixed sentences, since libcurl's own may quote the URL or the server.
[[nodiscard]] WebAnswer send_notification(const WebRequest& request, Duration timeout,
                                          const std::atomic<bool>& is_cancelled);

}  // namespace patronus::uv
