// The routes that list the archive's changes, and replay it to a snapshot.
#include <algorithm>
#include <utility>

#include "core/base/number_text.h"
#include "core/base/result.h"
#include "io/base/time_text.h"
#include "io/contract/backups/archive.h"
#include "io/node/operations/body.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/backups/archive_queries.h"
#include "io/services/backups/service.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
namespace {

constexpr Duration kUploadTimeout = std::chrono::seconds(8);
constexpr Duration kChangesByDefault = std::chrono::minutes(10);

Checked<StoredTarget> target_named(const BackupService& node, const std::string& name) {
  if (const StoredTarget* found = node.archiver.find_target(name)) return *found;
  return Problem::not_found(
      "no_archive", name.empty()
                        ? "this node has no archive; configure one with patronusctl backup set TARGET"
                        : "unknown target " + name + "; run patronusctl backup status to list the targets");
}

Checked<archive::ChangeQuery> change_query(const BackupService& node, const http::Request& request, Now now) {
  archive::ChangeQuery query{.since_ms = node.cluster_stamp(now).wall_ms - in_ms(kChangesByDefault),
                             .now = node.cluster_stamp(now)};
  for (const std::string_view name : {"since", "until"}) {
    const std::string* text = request.param(name);
    if (text == nullptr) continue;
    const std::optional<int64_t> time = parse_time(*text);
    if (!time)
      return Problem::bad_request(
          "bad_time", std::string(name) + " must be an RFC 3339 timestamp, such as 2026-03-01T12:00:00Z");
    if (name == "since") query.since_ms = *time;
    if (name == "until") query.until_ms = time;
  }
  if (const std::string* cursor = request.param("cursor")) {
    const int64_t after = exact_number(*cursor).value_or(0);
    if (after <= 0) return Problem::bad_request("bad_cursor", "cursor must come from the previous page");
    query.after = Index{static_cast<uint64_t>(after)};
    // The default start is relative to the current time, and would move between two pages.
    if (request.param("since") == nullptr) query.since_ms = 0;
  }
  if (const std::string* ns = request.param("namespace")) query.namespaces.push_back(*ns);
  return query;
}

Step list_changes(BackupService& node, Call& call, Now now) {
  archive::ChangeQuery query = TRY(change_query(node, call.request, now));
  const std::string* name = call.request.param("target");
  const StoredTarget target = TRY(target_named(node, name != nullptr ? *name : ""));
  return ask_target(
      node, target, std::move(query), now, [&node](const archive::JobResult& result, Now) -> Step {
        if (const auto* failure = std::get_if<Error>(&result.value))
          return Problem::conflict("archive_failed", "can't read the archive: " + failure->message);
        const auto& page = std::get<archive::ChangePage>(result.value);
        contract::Slice<contract::ArchivedChange> body{
            .cursor = page.cursor ? std::to_string(page.cursor.value) : ""};
        node.state.meter().add(page.changes.size() * limits::kChangedRowWork);
        for (const archive::Change& change : page.changes)
          body.items.push_back({{change.wall_ms},
                                change.revision,
                                change.caller,
                                principal_name(node.state, change.caller),
                                change.ns,
                                change.operation,
                                change.count,
                                change.undo.scope,
                                change.undo.name});
        return respond_with(body);
      });
}

contract::ReplayStatus replay_status(const BackupService& node) {
  contract::ReplayStatus status{.state = node.replay_ticket == 0 ? "none" : "running",
                                .node = node.self,
                                .request = node.replay_request};
  const archive::JobResult* result = node.archiver.answer(node.replay_ticket);
  if (result == nullptr) return status;
  if (const auto* progress = std::get_if<archive::Progress>(&result->value)) status.progress = progress->text;
  if (const auto* failure = std::get_if<Error>(&result->value)) {
    status.state = "failed";
    status.error = failure->message;
  }
  if (const auto* done = std::get_if<archive::Replayed>(&result->value)) {
    status.state = "done";
    status.id = snapshot_id(done->snapshot);
    status.revision = done->snapshot.index;
    status.at = {done->wall_ms};
  }
  return status;
}

Step get_replay(BackupService& node, Call&, Now) { return respond_with(replay_status(node)); }

struct DesiredReplay {
  StoredTarget target;
  archive::Point point;
  Index applied;  // the applied index at the time of the request
  Instant until;
};

// Returns the archive's status if the archive may still lack changes from before the requested point. An
// archive normally lags by about a second.
std::optional<contract::ArchiveStatus> missing_from_archive(const BackupService& node,
                                                            const DesiredReplay& replay) {
  const Index needed = std::min(replay.applied, replay.point.revision.value_or(replay.applied));
  for (contract::ArchiveStatus& status : node.archiver.status()) {
    const bool has_time = replay.point.at_ms && *replay.point.at_ms < status.restorable_until.unix_ms;
    if (status.name == replay.target.target.name && status.revision && status.revision < needed && !has_time)
      return std::move(status);
  }
  return std::nullopt;
}

Step start_replay(BackupService& node, const DesiredReplay& replay, Now now) {
  if (replay_status(node).state == "running")
    return Problem::conflict("replay_under_way",
                             "this node is already replaying its archive; wait for the replay to finish");
  const std::optional<contract::ArchiveStatus> behind = missing_from_archive(node, replay);
  if (behind && now.mono < replay.until) {
    return Pause{now.mono + kAnswerPoll, [&node, replay](Pause::Reason reason, Now later) -> Step {
                   return reason == Pause::Reason::kProgress ? start_replay(node, replay, later)
                                                             : archive_busy();
                 }};
  }
  if (behind && (replay.point.at_ms || replay.point.revision))
    return Problem::conflict("archive_behind", "the archive at " + behind->name +
                                                   " only extends to revision " +
                                                   std::to_string(behind->revision.value) +
                                                   "; run patronusctl backup status for details");
  const std::optional<uint64_t> ticket = node.archiver.ask(replay.target, archive::Replay{replay.point});
  if (!ticket) return archive_busy();
  node.archiver.forget(std::exchange(node.replay_ticket, *ticket));
  node.replay_request =
      std::max(node.replay_request + 1, static_cast<uint64_t>(std::max<int64_t>(0, now.wall.unix_ms)));
  return respond_with(replay_status(node), 202);
}

Step begin_replay(BackupService& node, Call& call, Now now) {
  contract::ReplayRequest body;
  if (auto problem = read_into(body, call, nullptr, {limits::kOperatorBodyBytesMax})) return *problem;
  archive::Point point;
  if (body.revision != 0) point.revision = Index{body.revision};
  if (!body.at.empty() && body.at != "latest") {
    point.at_ms = parse_time(body.at);
    if (!point.at_ms)
      return Problem::invalid("bad_time", "at must be an RFC 3339 timestamp, such as 2026-03-01T12:00:00Z");
    if (point.revision) return Problem::invalid("bad_time", "specify either at or revision, not both");
    if (*point.at_ms > node.cluster_stamp(now).wall_ms)
      return Problem::invalid("bad_time", rfc3339(*point.at_ms) +
                                              " is in the future: the current cluster time is " +
                                              rfc3339(node.cluster_stamp(now).wall_ms));
  }
  StoredTarget target = TRY(target_named(node, body.target));
  const DesiredReplay replay{std::move(target), point, node.state.applied(), now.mono + kUploadTimeout};
  if (missing_from_archive(node, replay))
    node.archiver.request_upload(node.backup_requests.now, replay.applied, now);
  return start_replay(node, replay, now);
}

const Operation kArchiveOperations[] = {
    {.route = contract::kListArchivedChanges,
     .id = "backupLog",
     .summary = "List archived changes by time, caller and namespace, oldest first",
     .description = "A page may be empty and still have a cursor.",
     .freshness = Freshness::kAny,
     .query = {{"since", kText, "An RFC 3339 timestamp. Default: ten minutes ago."},
               {"until", kText, "An RFC 3339 timestamp. Default: the end of the archive."},
               {"namespace", kText, "Filter by namespace."},
               {"target", kText, "The target name. Default: the healthy target with the longest history."},
               kCursor},
     .results = {{200, "A page of changes."}},
     .errors = {404, 409},
     .handler = list_changes},
    {.route = contract::kGetReplay,
     .id = "replayStatus",
     .summary = "Get the progress or result of this node's last replay",
     .freshness = Freshness::kAny,
     .query = {kAboutNode},
     .results = {{200, "The replay status."}},
     .handler = get_replay},
    {.route = contract::kBeginReplay,
     .id = "replay",
     .summary = "Replay the archive up to a time or revision into a temporary snapshot on this node",
     .description =
         "Does not modify the cluster. Use POST /api/v1/snapshots/restore to restore the snapshot. The node "
         "keeps its two most recent temporary snapshots, and does not list them.",
     .writes = false,
     .query = {kAboutNode},
     .results = {{202, "The replay has started; use GET to follow its progress."}},
     .errors = {404, 409},
     .handler = begin_replay},
};

}  // namespace

std::span<const Operation> archive_operations() { return kArchiveOperations; }

}  // namespace patronus::api
