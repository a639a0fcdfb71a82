// The targets to which the cluster sends notifications of its events. All routes need an administrator.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "io/contract/fields.h"
#include "io/contract/route.h"

namespace patronus::contract {

// The values are stored.
enum class NotifyKind : uint8_t { kWebhook = 1, kSlack, kTeams, kNtfy, kAlertmanager, kMail, kHeartbeat };
inline constexpr Schema kNotifyKind =
    one_of("webhook slack teams ntfy alertmanager mail heartbeat", NotifyKind::kWebhook);

inline constexpr size_t kNotifyTargetsMax = 10;
inline constexpr size_t kNotifyRecipientsMax = 10;
inline constexpr int64_t kNotifyNameBytesMax = 63;
inline constexpr int64_t kNotifyUrlBytesMax = 2'048;
inline constexpr int64_t kNotifySecretBytesMax = 512;
inline constexpr int64_t kNotifyAuthorityBytesMax = 8'192;
inline constexpr int64_t kMailAddressBytesMax = 254;
inline constexpr int64_t kNotifyPauseSecondsMax = int64_t{7} * 24 * 3'600;

struct WantedNotifyTarget {
  std::string name = {};
  std::string url = {};
  std::string kind = {};
  std::string secret = {};
  std::string user = {};
  std::vector<std::string> to = {};
  std::string from = {};
  std::string authority = {};

  Object table() {
    return {
        {"name", name, text(1, kNotifyNameBytesMax), "Letters, digits, dots, hyphens and underscores."},
        {"url", url, text(1, kNotifyUrlBytesMax),
         "http or https; for mail smtp or smtps. It is stored encrypted, and never shown again."},
        {"kind", kind, optional(one_of(kNotifyKind.choices)),
         "Default: mail, slack, teams or ntfy if the URL shows it, and otherwise webhook."},
        {"secret", secret, optional(text(kNotifySecretBytesMax)),
         "For a webhook, the key of its signature; by default a new one. With `user`, the password. "
         "Otherwise a bearer token. It is stored encrypted."},
        {"user", user, optional(text(kMailAddressBytesMax)), "For the login at the target."},
        {"to", to, optional(at_most(kNotifyRecipientsMax)), "For mail: the recipients' addresses."},
        {"from", from, optional(text(kMailAddressBytesMax)),
         "For mail: the sender's address. Default: `user` if that is an address, or the first recipient."},
        {"authority", authority, optional(text(kNotifyAuthorityBytesMax)),
         "The certificates to trust for this target, in PEM. Default: those of each node's system."}};
  }
};

struct NotifyTarget {
  std::string name = {};
  NotifyKind kind = NotifyKind::kWebhook;
  std::string host = {};
  std::vector<std::string> to = {};
  Time created_at = {};
  Time delivered_at = {};
  Time failing_since = {};
  std::string error = {};
  Time error_at = {};
  uint64_t waiting = 0;
  bool needs_confirmation = false;
  std::string secret = {};

  Object table() {
    return {
        "NotificationTarget",
        {{"name", name},
         {"kind", kind, kNotifyKind},
         {"host", host, "Of its URL, with the port if that names one."},
         {"to", to, kOptional, "The recipients of mail."},
         {"created_at", created_at},
         {"delivered_at", delivered_at, kOrNull,
          "When it last took a notification or a test. For a heartbeat, only the first call after a failure "
          "counts. null: never."},
         {"failing_since", failing_since, kOrNull, "Since when the cluster tries in vain to deliver."},
         {"error", error, kOrNull, "Why the last delivery or test failed. null if it succeeded."},
         {"error_at", error_at, kOrNull, "When this error first occurred."},
         {"waiting", waiting, "Notifications that it has not received yet."},
         {"needs_confirmation", needs_confirmation,
          "It was added to the cluster that this one was restored or forked from, and gets nothing until "
          "DELETE /api/v1/notifications/pause."},
         {"secret", secret, kOptional,
          "The new key of a webhook's signature. Only in the response to POST."}}};
  }
};

struct Notifications {
  std::vector<NotifyTarget> targets = {};
  Time paused_until = {};
  std::string paused_by = {};
  bool needs_confirmation = false;

  Object table() {
    return {"Notifications",
            {{"targets", targets},
             {"paused_until", paused_until, kOrNull, "null: notifications aren't paused."},
             {"paused_by", paused_by, kOrNull, "The name of the user or the token."},
             {"needs_confirmation", needs_confirmation, "True if a target needs it."}}};
  }
};

struct NotifyPause {
  int64_t seconds = 0;

  Object table() { return {{"seconds", seconds, integer(1, kNotifyPauseSecondsMax), "From now on."}}; }
};

struct NotifyTest {
  bool delivered = false;
  std::string node = {};
  std::string error = {};

  Object table() {
    return {"NotificationTest",
            {{"delivered", delivered}, {"node", node, "The node that sent it."}, {"error", error, kOrNull}}};
  }
};

constexpr Route<Notifications> kGetNotifications{"/api/v1/notifications"};
constexpr Route<NotifyTarget, WantedNotifyTarget> kAddNotifyTarget{"/api/v1/notifications/targets",
                                                                   Method::kPost};
constexpr Route<> kRemoveNotifyTarget{"/api/v1/notifications/targets/{name}", Method::kDelete};
constexpr Route<NotifyTest> kTestNotifyTarget{"/api/v1/notifications/targets/{name}/test", Method::kPost};
constexpr Route<Notifications, NotifyPause> kPauseNotifications{"/api/v1/notifications/pause", Method::kPut};
// It also confirms the targets of a restored or forked cluster.
constexpr Route<Notifications> kResumeNotifications{kPauseNotifications.path, Method::kDelete};

}  // namespace patronus::contract
