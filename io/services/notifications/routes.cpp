// The routes that add, test and remove the targets of notifications, and that pause them.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/state/accounts/api_token.h"
#include "io/base/json/base64.h"
#include "io/contract/cluster/notifications.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/events/records.h"
#include "io/services/notifications/backlog.h"
#include "io/services/notifications/new_target.h"
#include "io/services/notifications/records.h"
#include "io/services/notifications/requests.h"
#include "io/services/notifications/service.h"

namespace patronus::api {
namespace {

constexpr BodyLimits kNotifyTargetBody{32 * limits::kKiB};
constexpr size_t kWebhookKeyBytes = 32;
// Every added target rewrites this key, so that two requests can't pass the limit together.
constexpr std::string_view kLastAddedKey = "last_added";

std::optional<notify::Target> notify_target_named(const StateView& state, const std::string& name) {
  std::vector<notify::Target> targets = notify::targets_in(state);
  const auto found = std::ranges::find(targets, name, &notify::Target::name);
  return found == targets.end() ? std::nullopt : std::optional(std::move(*found));
}

Problem no_notify_target() {
  return Problem::not_found("target_not_found", "notification target not found; see patronusctl notify list");
}

Problem notify_write_problem(const WriteResult& result) {
  if (result.outcome != Outcome::kCompareFailed) return write_problem(result);
  return Problem::conflict("targets_changed", "the targets were modified concurrently; try again")
      .with_retry();
}

contract::NotifyTarget notify_target_body(const StateView& state, const notify::Target& target,
                                          const notify::Happenings& happenings) {
  const auto health = notify::stored<notify::TargetHealth>(state, notify::kHealthPrefix, target.name);
  const auto progress = notify::stored<notify::Progress>(state, notify::kProgressPrefix, target.name);
  state.meter().add(happenings.events.size() * limits::kChangedRowWork / 4);
  return {.name = target.name,
          .kind = target.kind,
          .host = target.host,
          .to = target.recipients,
          .created_at = {target.created_ms},
          .delivered_at = {health.delivered_ms},
          .failing_since = {health.failing_since_ms},
          .error = health.error,
          .error_at = {health.error_ms},
          .waiting = progress.outbox.size() +
                     advanced(progress.record(), target, happenings, SIZE_MAX / 2).outbox.size(),
          .needs_confirmation = target.cluster != happenings.cluster};
}

Step get_notifications(NotificationService& node, Call&, Now now) {
  return respond_with(notifications_of(node, now));
}

Step add_notify_target(NotificationService& node, Call& call, Now now) {
  contract::DesiredNotifyTarget body;
  if (auto problem = read_into(body, call, nullptr, kNotifyTargetBody)) return *problem;
  Result<notify::NewTarget> checked = notify::new_target(body);
  if (!checked.ok()) return Problem::invalid("bad_target", checked.message());
  notify::Target& target = checked->target;
  notify::Access& access = checked->access;
  if (notify_target_named(node.state, target.name))
    return Problem::conflict("target_exists",
                             "target " + target.name +
                                 " already exists; to replace it, first run patronusctl notify remove " +
                                 target.name);
  if (notify::targets_in(node.state).size() >= contract::kNotifyTargetsMax)
    return Problem::conflict("too_many_targets", "the limit of " +
                                                     std::to_string(contract::kNotifyTargetsMax) +
                                                     " targets has been reached; remove one first");
  std::string new_key;
  if (target.kind == notify::Kind::kWebhook && access.token.empty())
    access.token = new_key =
        std::string(notify::kKeyPrefix) + json::base64_encode(node.crypto.random(kWebhookKeyBytes));
  target.wrapped_access = notify::wrapped(access, target.name, node.crypto);
  target.cluster = notify::cluster_of(node.state);
  target.created_ms = node.cluster_stamp(now).wall_ms;
  const auto outages = notify::stored<notify::Outages>(node.state, notify::kOutagesKey);
  // It hears of the open events, and of nothing that is over.
  const notify::Progress progress{events::head_of(node.state).sequence,
                                  outages.all.empty() ? Index{} : outages.all.back().recorded};
  notify::Batch batch;
  batch.unchanged(kLastAddedKey, "", revision_of_key(node.state, kNotificationNamespace, kLastAddedKey));
  batch.put(notify::kTargetPrefix, target.name, target).put(notify::kProgressPrefix, target.name, progress);
  batch.put(kLastAddedKey, "", target.created_ms);
  return write_for(call, batch.take(), [&node, target, new_key](const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return notify_write_problem(result);
    contract::NotifyTarget added = notify_target_body(node.state, target, notify::happenings_in(node.state));
    added.secret = new_key;
    return respond_with(added, 201);
  });
}

Step remove_notify_target(NotificationService& node, Call& call, Now) {
  const std::string& name = call.request.path_param("name");
  if (!notify_target_named(node.state, name)) return no_notify_target();
  notify::Batch batch;
  for (const std::string_view prefix :
       {notify::kTargetPrefix, notify::kProgressPrefix, notify::kHealthPrefix})
    batch.remove(prefix, name);
  return write_for(call, batch.take(), [](const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return write_problem(result);
    return no_content();
  });
}

// A failed test doesn't begin the time after which a target is a finding, since nothing would end that.
Step store_notify_test(NotificationService& node, const Caller& caller, const notify::Target& target,
                       const std::string& error, Now now) {
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  const auto known = notify::stored<notify::TargetHealth>(node.state, notify::kHealthPrefix, target.name);
  const notify::TargetHealth health =
      error.empty() ? notify::TargetHealth{now_ms}
                    : notify::TargetHealth{known.delivered_ms, known.failing_since_ms, now_ms, error};
  notify::Batch batch;
  batch.unchanged(notify::kTargetPrefix, target.name, target.revision)
      .put(notify::kHealthPrefix, target.name, health);
  return Write{write_by(caller, batch.take()), [&node, error](const WriteResult& result, Now) -> Step {
                 if (result.outcome != Outcome::kOk) return notify_write_problem(result);
                 return respond_with(
                     contract::NotifyTest{.delivered = error.empty(), .node = node.self, .error = error});
               }};
}

Step test_notify_target(NotificationService& node, Call& call, Now now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const std::optional<notify::Target> target =
      notify_target_named(node.state, call.request.path_param("name"));
  if (!target) return no_notify_target();
  if (target->cluster != notify::cluster_of(node.state))
    return Problem::conflict("needs_confirmation",
                             "this cluster is a fork or a copy and does not notify the original cluster's "
                             "targets; confirm them with patronusctl notify resume");
  Instant& test_end = *std::ranges::min_element(node.tests_end);
  if (now.mono < test_end)
    return Problem::too_many_requests("tests_under_way", "other tests are in progress; try again", 1);
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  const notify::Notification test{
      .alert = {target->cluster.substr(0, 8) + "-test-" + std::to_string(node.gateway.random_word()), "",
                notify::kTestCode, "", false, now_ms},
      .text = "this is a test notification for target " + target->name + ", sent by node " + node.self +
              ". No action is required"};
  std::optional<WebRequest> request = notify::request_for(
      *target, {{&test, 1}, target->cluster, node.settings.values().public_url, now_ms}, node.crypto);
  if (!request) return store_notify_test(node, *call.caller, *target, notify::kLockedTarget, now);
  request->patience = notify::kTestTimeout;
  test_end = now.mono + notify::kTestTimeout;
  return Fetch{std::move(*request), [&node, &test_end, caller = *call.caller, tested = *target](
                                        const WebAnswer& answer, Now later) {
                 test_end = {};
                 return store_notify_test(node, caller, tested, notify::failure_in(answer), later);
               }};
}

Step change_notify_pause(NotificationService& node, Call& call, notify::Batch& batch) {
  return write_for(call, batch.take(), [&node](const WriteResult& result, Now later) -> Step {
    if (result.outcome != Outcome::kOk) return notify_write_problem(result);
    return respond_with(notifications_of(node, later));
  });
}

Step pause_notifications(NotificationService& node, Call& call, Now now) {
  contract::NotifyPause body;
  if (auto problem = read_into(body, call)) return *problem;
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  notify::QuietTime pause = notify::stored<notify::QuietTime>(node.state, notify::kPauseKey).record();
  if (pause.until_ms <= now_ms) pause.since_ms = now_ms;
  pause.until_ms = now_ms + body.seconds * 1000;
  const User* user = node.state.accounts().user(call.caller->user);
  const ApiToken* token = node.state.api_token(call.caller->user);
  pause.by = user != nullptr ? user->email : token != nullptr ? token->name : "";
  return change_notify_pause(
      node, call, notify::Batch().put(notify::kPauseKey, "", pause).put(notify::kQuietKey, "", pause));
}

Step resume_notifications(NotificationService& node, Call& call, Now now) {
  notify::Batch batch;
  batch.remove(notify::kPauseKey);
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  notify::QuietTime quiet = notify::stored<notify::QuietTime>(node.state, notify::kPauseKey).record();
  if (std::exchange(quiet.until_ms, now_ms) > now_ms) batch.put(notify::kQuietKey, "", quiet);
  const std::string cluster = notify::cluster_of(node.state);
  for (notify::Target& target : notify::targets_in(node.state)) {
    if (std::exchange(target.cluster, cluster) == cluster) continue;
    batch.unchanged(notify::kTargetPrefix, target.name, target.revision)
        .put(notify::kTargetPrefix, target.name, target);
  }
  return change_notify_pause(node, call, batch);
}

const Operation kNotificationOperations[] = {
    {.route = contract::kGetNotifications,
     .id = "notifications",
     .summary = "List notification targets, without their URLs and secrets",
     .results = {{200, "The targets, and whether notifications are paused."}},
     .handler = get_notifications},
    {.route = contract::kAddNotifyTarget,
     .id = "addNotificationTarget",
     .summary = "Add a target, which receives all open and future events",
     .results = {{201, "Added. A newly generated webhook key is returned only in this response."}},
     .errors = {409},
     .handler = add_notify_target},
    {.route = contract::kRemoveNotifyTarget,
     .id = "removeNotificationTarget",
     .summary = "Remove a target and its pending notifications",
     .results = {{204, "Removed."}},
     .errors = {404},
     .handler = remove_notify_target},
    {.route = contract::kTestNotifyTarget,
     .id = "testNotificationTarget",
     .summary = "Send a test notification from this node, even while notifications are paused",
     .query = {kAboutNode},
     .results = {{200, "Whether the target accepted the notification."}},
     .errors = {404, 409, 429},
     .handler = test_notify_target},
    {.route = contract::kPauseNotifications,
     .id = "pauseNotifications",
     .summary = "Pause notifications for planned maintenance; unresolved problems are reported afterwards",
     .results = {{200, "Notifications are paused."}},
     .handler = pause_notifications},
    {.route = contract::kResumeNotifications,
     .id = "resumeNotifications",
     .summary = "Resume notifications and confirm the targets of a forked or copied cluster",
     .results = {{200, "Notifications are active."}},
     .errors = {409},
     .handler = resume_notifications},
};

}  // namespace

contract::Notifications notifications_of(const View& node, Now now) {
  contract::Notifications body;
  const notify::Happenings happenings = notify::happenings_in(node.state);
  for (const notify::Target& target : notify::targets_in(node.state))
    body.targets.push_back(notify_target_body(node.state, target, happenings));
  body.needs_confirmation = std::ranges::any_of(body.targets, &contract::NotifyTarget::needs_confirmation);
  if (notify::is_paused(node.state, node.cluster_stamp(now).wall_ms)) {
    const auto pause = notify::stored<notify::QuietTime>(node.state, notify::kPauseKey);
    body.paused_until = {pause.until_ms};
    body.paused_by = pause.by;
  }
  return body;
}

std::span<const Operation> notification_operations() { return kNotificationOperations; }

}  // namespace patronus::api
