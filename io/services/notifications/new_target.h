// Checks a target as an administrator has typed it.
#pragma once

#include <string>
#include <variant>

#include "io/contract/cluster/notifications.h"
#include "io/services/notifications/records.h"

namespace patronus::notify {

struct NewTarget {
  Target target;  // without what depends on the cluster, such as the encrypted access
  Access access;  // a webhook's key may still be missing
};

// The error says what to change, and repeats no secret.
[[nodiscard]] std::variant<NewTarget, std::string> new_target(const contract::WantedNotifyTarget& wanted);

}  // namespace patronus::notify
