#include "io/services/notifications/records.h"

#include "io/protocols/auth/secret.h"
#include "io/services/notifications/limits.h"

namespace patronus::notify {
namespace {

std::string access_wrapping_context(const std::string& name) { return "notification-target:" + name; }

}  // namespace

std::string Notification::id() const {
  return alert.key + (is_resolved() ? "-resolved" : change == Change::kRaised ? "-raised" : "-firing");
}

Batch& Batch::unchanged(std::string_view prefix, std::string_view name, Index revision) {
  op_.compare.push_back({std::string(prefix).append(name), CompareTarget::kModRevision,
                         CompareRelation::kEqual, revision.value, Blob()});
  return *this;
}

Batch& Batch::remove(std::string_view prefix, std::string_view name) {
  op_.then.push_back({StepKind::kDelete, std::string(prefix).append(name), Blob(), ""});
  return *this;
}

std::vector<Target> targets_in(const StateView& state) {
  std::vector<Target> targets;
  const std::string end = end_of_prefix(kTargetPrefix);
  state.kv().for_each(kNotificationNamespace, {kTargetPrefix, end}, kStoredItemsMax,
                      [&](const KeyView& entry) {
                        if (std::optional<Target> target = deserialized<Target>(entry.value)) {
                          target->name = entry.key.substr(kTargetPrefix.size());
                          target->created = entry.create_revision;
                          target->revision = entry.mod_revision;
                          targets.push_back(std::move(*target));
                        }
                        return true;
                      });
  return targets;
}

std::string cluster_of(const StateView& state) { return state.members().configuration().cluster_id.hex(); }

std::optional<BatchOp> adopted_targets(const StateView& state) {
  Batch batch;
  for (Target& target : targets_in(state)) {
    if (!std::ranges::contains(state.members().former(), target.cluster, &ClusterId::hex)) continue;
    target.cluster = cluster_of(state);
    batch.unchanged(kTargetPrefix, target.name, target.revision).put(kTargetPrefix, target.name, target);
  }
  BatchOp op = batch.take();
  return op.then.empty() ? std::nullopt : std::optional(std::move(op));
}

bool is_paused(const StateView& state, int64_t now_ms) {
  return now_ms < stored<QuietTime>(state, kPauseKey).until_ms;
}

std::string wrapped(const Access& access, const std::string& name, auth::Crypto& crypto) {
  std::string plain = serialized(access);
  std::string bytes = crypto.wrap(plain, access_wrapping_context(name));
  auth::wipe(plain);
  return bytes;
}

std::optional<Access> access_to(const Target& target, auth::Crypto& crypto) {
  const std::optional<std::string> plain =
      crypto.unwrap(target.wrapped_access, access_wrapping_context(target.name));
  return plain ? deserialized<Access>(*plain) : std::nullopt;
}

std::optional<BatchOp> rewrapped_targets(const StateView& state, auth::ClusterSecrets& secrets) {
  Batch batch;
  for (Target& target : targets_in(state)) {
    const std::optional<Access> access = access_to(target, secrets);
    if (!access || access_to(target, secrets.active())) continue;
    target.wrapped_access = wrapped(*access, target.name, secrets);
    batch.unchanged(kTargetPrefix, target.name, target.revision).put(kTargetPrefix, target.name, target);
  }
  BatchOp op = batch.take();
  return op.then.empty() ? std::nullopt : std::optional(std::move(op));
}

void add_to_status(contract::ClusterStatus& status, const StateView& state, int64_t now_ms) {
  for (const Target& target : targets_in(state)) {
    const int64_t since_ms = stored<TargetHealth>(state, kHealthPrefix, target.name).failing_since_ms;
    if (target.cluster != cluster_of(state)) {
      status.notifications_unconfirmed = true;
    } else if (since_ms != 0 && now_ms - since_ms >= in_ms(kFailureTimeout)) {
      status.failing_notifications.push_back(target.name);
    }
  }
}

}  // namespace patronus::notify
