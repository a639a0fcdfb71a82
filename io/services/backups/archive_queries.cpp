#include "io/services/backups/archive_queries.h"

#include <optional>
#include <utility>

namespace patronus::api {
namespace {

Step await_result(BackupService& node, uint64_t ticket, Instant until, TakeResult then, Now now) {
  return Pause{now.mono + kAnswerPoll,
               [&node, ticket, until, then = std::move(then)](Pause::Reason reason, Now later) -> Step {
                 const archive::JobResult* result = node.archiver.answer(ticket);
                 if (result == nullptr && reason == Pause::Reason::kProgress && later.mono < until)
                   return await_result(node, ticket, until, then, later);
                 const archive::JobResult taken =
                     result != nullptr
                         ? *result
                         : archive::JobResult{ticket, Error::temporary("the request timed out")};
                 node.archiver.forget(ticket);
                 if (result == nullptr && reason != Pause::Reason::kProgress) return archive_busy();
                 return then(taken, later);
               }};
}

}  // namespace

Problem archive_busy() {
  return Problem::unavailable("archive_busy", "this node can't query the archive right now; try again");
}

Step ask_target(BackupService& node, const StoredTarget& target, archive::Task&& task, Now now,
                TakeResult then) {
  const std::optional<uint64_t> ticket = node.archiver.ask(target, std::move(task));
  if (!ticket) return archive_busy();
  return await_result(node, *ticket, now.mono + limits::kArchiveQueryTimeout, std::move(then), now);
}

}  // namespace patronus::api
