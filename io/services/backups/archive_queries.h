// Lets a handler wait for a task at a backup target.
#pragma once

#include <chrono>
#include <functional>

#include "io/node/operations/call.h"
#include "io/services/backups/service.h"

namespace patronus::api {

inline constexpr Duration kAnswerPoll = std::chrono::milliseconds(20);

[[nodiscard]] Problem archive_busy();

using TakeResult = std::function<Step(const archive::JobResult&, Now)>;
// For a task that reports no progress.
[[nodiscard]] Step ask_target(BackupService& node, const StoredTarget& target, archive::Task&& task, Now now,
                              TakeResult then);

}  // namespace patronus::api
