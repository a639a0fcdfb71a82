// Validates and normalizes a notification target that an administrator wants to add.
#pragma once

#include "core/base/result.h"
#include "io/contract/cluster/notifications.h"
#include "io/services/notifications/records.h"

namespace patronus::notify {

struct NewTarget {
  Target target;  // the caller adds the cluster's id and the encrypted secrets
  Access access;  // a webhook's signing key may still be missing
};

// The error says what to change, and repeats no secret.
Result<NewTarget> new_target(const contract::DesiredNotifyTarget& desired);

}  // namespace patronus::notify
