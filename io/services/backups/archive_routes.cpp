// The routes that set the archive's targets, list its changes, and replay it to a snapshot.
#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "core/base/number_text.h"
#include "core/base/result.h"
#include "core/state/accounts/api_token.h"
#include "io/base/time_text.h"
#include "io/contract/backups/archive.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/backups/service.h"

namespace patronus::api {
namespace {

constexpr Duration kAnswerPoll = std::chrono::milliseconds(20);
constexpr Duration kUploadPatience = std::chrono::seconds(8);
constexpr Duration kChangesByDefault = std::chrono::minutes(10);
constexpr BodyLimits kTargetsBody{limits::kBackupTargetsMax * 5 * limits::kKiB};

Problem archive_busy() {
  return Problem::unavailable("archive_busy", "this node can't ask the archive at the moment; try again");
}

Checked<StoredTarget> target_named(const BackupService& node, const std::string& name) {
  if (const StoredTarget* found = node.archiver.find_target(name)) return *found;
  return Problem::not_found(
      "no_archive", name.empty() ? "this node has no archive; set one with patronusctl backup set"
                                 : "there is no target " + name + "; patronusctl backup status lists them");
}

using TakeResult = std::function<Step(const archive::JobResult&, Now)>;

Step await_result(BackupService& node, uint64_t ticket, Instant until, TakeResult then, Now now) {
  return Pause{now.mono + kAnswerPoll,
               [&node, ticket, until, then = std::move(then)](Pause::Reason reason, Now later) -> Step {
                 const archive::JobResult* result = node.archiver.answer(ticket);
                 if (result == nullptr && reason == Pause::Reason::kProgress && later.mono < until)
                   return await_result(node, ticket, until, then, later);
                 const archive::JobResult taken =
                     result != nullptr
                         ? *result
                         : archive::JobResult{ticket, Error::temporary("it did not respond in time")};
                 node.archiver.forget(ticket);
                 if (result == nullptr && reason != Pause::Reason::kProgress) return archive_busy();
                 return then(taken, later);
               }};
}

// For a task that reports no progress.
Step ask_target(BackupService& node, const StoredTarget& target, archive::Task&& task, Now now,
                TakeResult then) {
  const std::optional<uint64_t> ticket = node.archiver.ask(target, std::move(task));
  if (!ticket) return archive_busy();
  return await_result(node, *ticket, now.mono + limits::kArchiveQueryPatience, std::move(then), now);
}

http::Response targets_response(BackupService& node) {
  contract::StoredTargets body{.cluster_id = node.state.members().configuration().cluster_id.hex(),
                               .secret = node.crypto.record().active};
  for (const auto& [target, credentials] : stored_targets(node.state, node.crypto))
    body.targets.push_back({target.name, target.url(), !credentials || !credentials->secret.empty()});
  return respond_with(body);
}

Step store_targets(BackupService& node, const Call& call, std::optional<std::string>&& record) {
  return write_settings_key(node.state, call, kConfigNamespace, std::string(kBackupKey), std::move(record),
                            [&node](const Record&) -> Step { return targets_response(node); });
}

struct TargetChange {
  Call call;
  std::vector<StoredTarget> targets;
};

// Tests the targets from `next` on, and then stores all.
Step test_targets(BackupService& node, const std::shared_ptr<TargetChange>& change, size_t next, Now now) {
  if (next == change->targets.size()) {
    std::string urls;
    for (const StoredTarget& one : change->targets) urls += (urls.empty() ? "" : ", ") + one.target.url();
    return store_targets(node, change->call, targets_record(change->targets, urls, node.crypto));
  }
  return ask_target(node, change->targets[next], archive::Probe{}, now,
                    [&node, change, next](const archive::JobResult& result, Now later) -> Step {
                      const auto* failure = std::get_if<Error>(&result.value);
                      if (failure == nullptr) return test_targets(node, change, next + 1, later);
                      return Problem::invalid(
                          "target_failed", "nothing was changed, since node " + node.self + " can't use " +
                                               change->targets[next].target.url() + ": " + failure->message);
                    });
}

Step set_targets(BackupService& node, Call& call, Now now) {
  contract::WantedTargets body;
  if (auto problem = read_into(body, call, nullptr, kTargetsBody)) return *problem;
  // Each is parsed alone first, since a list would read a blank in a URL as a separator.
  std::vector<backup::Target> each;
  for (const contract::WantedTarget& wanted : body.targets) {
    Result<backup::Target> parsed = backup::parse_target(wanted.url);
    if (!parsed.ok()) return Problem::invalid("bad_target", parsed.message());
    each.push_back(std::move(*parsed));
    const bool needs_key = each.back().kind != backup::TargetKind::kAzure;
    if (wanted.secret.empty() ? !wanted.key.empty() : needs_key && wanted.key.empty())
      return Problem::invalid("bad_target",
                              "the credentials for " + each.back().url() + " need both key and secret");
  }
  Result<std::vector<backup::Target>> named = backup::parse_targets(backup::joined_urls(each));
  if (!named.ok()) return Problem::invalid("bad_target", named.message());
  auto change = std::make_shared<TargetChange>(TargetChange{call, {}});
  for (size_t i = 0; i < body.targets.size(); ++i)
    change->targets.push_back(
        {(*named)[i], backup::Credentials{body.targets[i].key, body.targets[i].secret}});
  return test_targets(node, change, 0, now);
}

Step get_targets(BackupService& node, Call&, Now) { return targets_response(node); }

Step unset_targets(BackupService& node, Call& call, Now) {
  if (!node.state.get(kConfigNamespace, kBackupKey)) return targets_response(node);
  return store_targets(node, call, std::nullopt);
}

std::string caller_name(const StateView& state, const std::string& id) {
  if (const User* user = state.accounts().user(id)) return user->email;
  const ApiToken* token = state.api_token(id);
  return token != nullptr ? token->name : "";
}

Checked<archive::ChangeQuery> change_query(const BackupService& node, const http::Request& request, Now now) {
  archive::ChangeQuery query{node.cluster_stamp(now).wall_ms - in_ms(kChangesByDefault)};
  for (const std::string_view name : {"since", "until"}) {
    const std::string* text = request.param(name);
    if (text == nullptr) continue;
    const std::optional<int64_t> time = parse_time(*text);
    if (!time)
      return Problem::bad_request(
          "bad_time", std::string(name) + " is no time; use RFC 3339, such as 2026-03-01T12:00:00Z");
    if (name == "since") query.since_ms = *time;
    if (name == "until") query.until_ms = time;
  }
  if (const std::string* cursor = request.param("cursor")) {
    const int64_t after = exact_number(*cursor).value_or(0);
    if (after <= 0) return Problem::bad_request("bad_cursor", "cursor must be that of the previous page");
    query.after = Index{static_cast<uint64_t>(after)};
    // The default would move on between two pages.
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
          return Problem::conflict("archive_failed", "the archive can't be read: " + failure->message);
        const auto& page = std::get<archive::ChangePage>(result.value);
        contract::Slice<contract::ArchivedChange> body{
            .cursor = page.cursor ? std::to_string(page.cursor.value) : ""};
        node.state.meter().add(page.changes.size() * limits::kChangedRowWork);
        for (const archive::Change& one : page.changes)
          body.items.push_back({{one.wall_ms},
                                one.revision,
                                one.caller,
                                caller_name(node.state, one.caller),
                                one.ns,
                                one.operation,
                                one.count});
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

struct WantedReplay {
  StoredTarget target;
  archive::Point point;
  Index applied;  // when it was asked for
  Instant until;
};

// The status of the archive if it may still lack changes from before the point. It is about a second behind.
std::optional<contract::ArchiveStatus> missing_from_archive(const BackupService& node,
                                                            const WantedReplay& wanted) {
  const Index needed = std::min(wanted.applied, wanted.point.revision.value_or(wanted.applied));
  for (contract::ArchiveStatus& one : node.archiver.status()) {
    const bool has_time = wanted.point.at_ms && *wanted.point.at_ms < one.restorable_until.unix_ms;
    if (one.name == wanted.target.target.name && one.revision && one.revision < needed && !has_time)
      return std::move(one);
  }
  return std::nullopt;
}

Step start_replay(BackupService& node, const WantedReplay& wanted, Now now) {
  if (replay_status(node).state == "running")
    return Problem::conflict("replay_under_way",
                             "this node is replaying its archive already; wait until that ends");
  const std::optional<contract::ArchiveStatus> behind = missing_from_archive(node, wanted);
  if (behind && now.mono < wanted.until) {
    return Pause{now.mono + kAnswerPoll, [&node, wanted](Pause::Reason reason, Now later) -> Step {
                   return reason == Pause::Reason::kProgress ? start_replay(node, wanted, later)
                                                             : archive_busy();
                 }};
  }
  if (behind && (wanted.point.at_ms || wanted.point.revision))
    return Problem::conflict("archive_behind", "the archive at " + behind->name +
                                                   " reaches only to revision " +
                                                   std::to_string(behind->revision.value) +
                                                   "; patronusctl backup status says why");
  const std::optional<uint64_t> ticket = node.archiver.ask(wanted.target, archive::Replay{wanted.point});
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
      return Problem::invalid("bad_time", "at is no time; use RFC 3339, such as 2026-03-01T12:00:00Z");
    if (point.revision) return Problem::invalid("bad_time", "give either at or revision");
    if (*point.at_ms > node.cluster_stamp(now).wall_ms)
      return Problem::invalid("bad_time", rfc3339(*point.at_ms) +
                                              " is in the future: the cluster's clock shows " +
                                              rfc3339(node.cluster_stamp(now).wall_ms));
  }
  StoredTarget target = TRY(target_named(node, body.target));
  const WantedReplay wanted{std::move(target), point, node.state.applied(), now.mono + kUploadPatience};
  if (missing_from_archive(node, wanted))
    node.archiver.request_upload(node.backup_requests.now, wanted.applied, now);
  return start_replay(node, wanted, now);
}

const Operation kArchiveOperations[] = {
    {.route = contract::kGetBackupTargets,
     .id = "backupTargets",
     .summary = "The targets that the cluster stores, without their credentials",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "They."}},
     .handler = get_targets},
    {.route = contract::kSetBackupTargets,
     .id = "setBackupTargets",
     .summary = "Tests the targets, and makes them those to which all nodes archive",
     .description = "They replace the stored ones. 422 target_failed: this node can't use one of them.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kBackupTargets,
     .writes = true,
     .headers = {kIdempotencyKey},
     .results = {{200, "They are stored."}},
     .handler = set_targets},
    {.route = contract::kUnsetBackupTargets,
     .id = "unsetBackupTargets",
     .summary = "Stops archiving to the stored targets; nothing is deleted there",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .since = protocol::kBackupTargets,
     .writes = true,
     .headers = {kIdempotencyKey},
     .results = {{200, "No target is stored."}},
     .handler = unset_targets},
    {.route = contract::kListArchivedChanges,
     .id = "backupLog",
     .summary = "The changes in the archive by time, caller and namespace, the oldest first",
     .description = "A page may be empty although a cursor follows.",
     .need = Need::kAdmin,
     .query = {{"since", kText, "A time in RFC 3339. Default: ten minutes ago."},
               {"until", kText, "A time in RFC 3339. Default: the end of the archive."},
               {"namespace", kText, "Only changes of this namespace."},
               {"target", kText, "Its name. Default: the working one that reaches furthest back."},
               kCursor},
     .results = {{200, "A page."}},
     .errors = {404, 409},
     .handler = list_changes},
    {.route = contract::kGetReplay,
     .id = "replayStatus",
     .summary = "The progress or the result of this node's last replay",
     .need = Need::kAdmin,
     .query = {kAboutNode},
     .results = {{200, "Its state."}},
     .handler = get_replay},
    {.route = contract::kBeginReplay,
     .id = "replay",
     .summary =
         "Replays the archive to a time or a revision, and keeps that state as a snapshot on this node",
     .description =
         "It changes nothing in the cluster. POST /api/v1/snapshots/restore restores the snapshot.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .query = {kAboutNode},
     .results = {{202, "It has begun; GET shows its progress."}},
     .errors = {404, 409},
     .handler = begin_replay},
};

}  // namespace

std::span<const Operation> archive_operations() { return kArchiveOperations; }

}  // namespace patronus::api
