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
// Runs `task` and calls `then` with its result. The task must not report progress.
[[nodiscard]] Step ask_target(BackupService& node, const StoredTarget& target, archive::Task&& task, Now now,
                              TakeResult then);

}  // namespace patronus::api
