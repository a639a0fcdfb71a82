// The state that the HTTP handlers for notifications share.
#pragma once

#include <array>

#include "io/contract/cluster/notifications.h"
#include "io/node/operations/view.h"
#include "io/services/notifications/limits.h"

namespace patronus::api {

struct NotificationService : View {
  // The deadline of each test notification in flight. Their number is limited so that each target still has a
  // thread for real deliveries.
  std::array<Instant, notify::kTestsMax> tests_end = {};
};

[[nodiscard]] contract::Notifications notifications_of(const View& node, Now now);

}  // namespace patronus::api
