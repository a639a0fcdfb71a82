// What the handlers of notifications use and keep.
#pragma once

#include <array>

#include "io/contract/cluster/notifications.h"
#include "io/node/operations/view.h"
#include "io/services/notifications/limits.h"

namespace patronus::api {

struct NotificationService : View {
  // When the tests that are under way end at the latest. Tests must leave a thread to each target.
  std::array<Instant, notify::kTestsMax> tests_end = {};
};

[[nodiscard]] contract::Notifications notifications_of(const View& node, Now now);

}  // namespace patronus::api
