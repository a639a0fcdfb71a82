// Checks a target as an administrator has typed it.
#pragma once

#include <string>

#include "core/base/result.h"
#include "io/contract/cluster/notifications.h"
#include "io/services/notifications/records.h"

namespace patronus::notify {

struct NewTarget {
  Target target;  // without what depends on the cluster, such as the encrypted access
  Access access;  // a webhook's key may still be missing
};

// The error says what to change, and repeats no secret.
Result<NewTarget> new_target(const contract::DesiredNotifyTarget& desired);

}  // namespace patronus::notify
