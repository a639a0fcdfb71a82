#include "io/services/notifications/notifier.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "core/node/node.h"
#include "io/node/operations/duties.h"
#include "io/services/events/records.h"
#include "io/services/notifications/limits.h"
#include "io/services/notifications/requests.h"

namespace patronus::notify {
namespace {

// This bit distinguishes the notifier's request ids (tickets) from those of clients' requests, which count
// from 1.
constexpr uint64_t kNotifierTicket = uint64_t{1} << 63U;

}  // namespace

void Notifier::add_duty(api::Duties& duties) {
  const auto send = [this](api::DutyHost& host, Now now) {
    for (BatchOp& op : step(host.node().knows_as_leader(), now)) host.write_own(std::move(op));
  };
  duties.add(send, [this] { return deadline(); });
}

std::vector<BatchOp> Notifier::step(bool leads, Now now) {
  if (now.mono < next_step_) return {};
  next_step_ = now.mono + kTick;
  if (std::optional<BatchOp> adoption = leads ? adopted_targets(node_.state) : std::nullopt)
    writes_.push_back(std::move(*adoption));
  follow_targets();
  if (channels_.empty()) return std::exchange(writes_, {});
  const Status status = node_.control.node_status();
  outages_.observe(status, now);
  leads = leads && status.writes == WriteService::kServed;
  bool is_reporting = false;
  int64_t first_created_ms = INT64_MAX;
  for (auto& [created, channel] : channels_) {
    if (const Outage* outage = outages_.to_report()) report_outage(channel, *outage, now);
    if (leads) {
      lead(channel, now);
    } else {
      channel.result.reset();
    }
    is_reporting = is_reporting || (channel.delivery && channel.delivery->purpose == Purpose::kOutage);
    first_created_ms = std::min(first_created_ms, channel.target.created_ms);
  }
  std::optional<BatchOp> end = is_reporting ? std::nullopt : outages_.own_end(now);
  if (!end && !is_reporting && leads) end = outages_.orphaned_end(happenings(), first_created_ms, now);
  if (!end && leads) end = outages_.skipped_number(happenings(), now);
  if (end) writes_.push_back(std::move(*end));
  return std::exchange(writes_, {});
}

// Skips targets that belong to another cluster id. The id comes from the gateway, because the state of a
// restored or forked node has the original's id until its first entry is applied.
void Notifier::follow_targets() {
  std::map<Index, Channel> present;
  for (Target& target : targets_in(node_.state)) {
    if (target.cluster != node_.gateway.cluster_id().hex()) continue;
    Channel& channel = present[target.created];
    if (const auto known = channels_.find(target.created); known != channels_.end())
      channel = std::move(known->second);
    channel.target = std::move(target);
  }
  channels_ = std::move(present);
}

const Happenings& Notifier::happenings() {
  const StateView& state = node_.state;
  std::vector revisions{events::head_of(state).revision, stored<Outages>(state, kOutagesKey).revision,
                        stored<QuietTime>(state, kQuietKey).revision};
  if (revisions != happenings_revisions_) {
    happenings_ = happenings_in(state);
    happenings_revisions_ = std::move(revisions);
    ++happenings_version_;
  }
  return happenings_;
}

void Notifier::report_outage(Channel& channel, const Outage& outage, Now now) {
  const Target& target = channel.target;
  if (channel.delivery || now.mono < channel.next_try || target.kind == Kind::kHeartbeat) return;
  if (is_paused(node_.state, present_ms(node_, now))) return;
  const bool repeats = target.kind == Kind::kAlertmanager;
  if (std::ranges::contains(outage.told, target.name) && (!repeats || now.mono < channel.next_beat)) return;
  std::vector<Notification> all;
  if (repeats) all = still_firing(stored<Progress>(node_.state, kProgressPrefix, target.name), happenings());
  all.push_back(begin_of(outage, target.cluster));
  outages_.note_attempt(now);
  send(channel, Purpose::kOutage, all, now);
}

void Notifier::lead(Channel& channel, Now now) {
  if (channel.delivery) return;
  const Stored<Progress> progress = stored<Progress>(node_.state, kProgressPrefix, channel.target.name);
  if (std::exchange(channel.outbox, progress.revision) != progress.revision) {
    channel.delivered = 0;
    channel.next_write = {};
    channel.waiting_since.reset();
    channel.settled = 0;
  }
  if (channel.result) store_result(channel, progress, now);
  const std::span waiting =
      std::span(progress.outbox).subspan(std::min(channel.delivered, progress.outbox.size()));
  const bool is_quiet = is_paused(node_.state, present_ms(node_, now));
  if (waiting.empty() && !is_quiet) refill_outbox(channel, progress, now);
  if (now.mono < channel.next_try) return;
  if (waiting.empty() || is_quiet) return beat(channel, progress, now);
  const bool is_single =
      channel.target.kind == Kind::kWebhook && progress.outbox.size() <= kSingleRequestsMax;
  send(channel, Purpose::kOutbox, is_single ? waiting.first(1) : waiting, now);
}

// Stores only what changes a target's health, so heartbeats and retries write nothing. The comparison keeps a
// former leader from overwriting a later result.
void Notifier::store_result(Channel& channel, const Stored<Progress>& progress, Now now) {
  const std::string& name = channel.target.name;
  const std::string error = *std::exchange(channel.result, std::nullopt);
  const Stored<TargetHealth> known = stored<TargetHealth>(node_.state, kHealthPrefix, name);
  const int64_t now_ms = present_ms(node_, now);
  if (error == known.error && (error.empty() ? known.delivered_ms : known.failing_since_ms) != 0) return;
  const int64_t since_ms = known.failing_since_ms != 0 ? known.failing_since_ms : now_ms;
  const TargetHealth health =
      error.empty() ? TargetHealth{now_ms} : TargetHealth{known.delivered_ms, since_ms, now_ms, error};
  writes_.push_back(
      Batch().unchanged(kProgressPrefix, name, progress.revision).put(kHealthPrefix, name, health).take());
  if (error == known.error) return;
  node_.ports.log(
      {NoticeKind::kOperator, "notifications to " + name +
                                  (error.empty() ? " are being delivered again" : " are failing: " + error)});
}

void Notifier::refill_outbox(Channel& channel, const Stored<Progress>& progress, Now now) {
  const Target& target = channel.target;
  const Happenings& latest = happenings();
  if (now.mono < channel.next_write || channel.settled == happenings_version_) return;
  const Progress next = advanced(progress.record(), target, latest, kOutboxMax);
  if (next == progress.record()) {
    channel.settled = happenings_version_;
    return;
  }
  channel.waiting_since = channel.waiting_since.value_or(now.mono);
  const bool groups = progress.outbox.empty() && target.kind != Kind::kWebhook;
  if (groups && now.mono - *channel.waiting_since < kGroupWait) return;
  Batch batch;
  batch.unchanged(kProgressPrefix, target.name, progress.revision).put(kProgressPrefix, target.name, next);
  if (!progress.outbox.empty()) batch.put(kHealthPrefix, target.name, TargetHealth{present_ms(node_, now)});
  writes_.push_back(batch.take());
  channel.next_write = now.mono + kWriteTimeout;
}

// Sends heartbeats and Alertmanager's repeats. Both continue during a pause, or the receiver would assume a
// dead cluster or a resolved alert.
void Notifier::beat(Channel& channel, const Progress& progress, Now now) {
  if (now.mono < channel.next_beat) return;
  if (channel.target.kind == Kind::kHeartbeat) return send(channel, Purpose::kBeat, {}, now);
  if (channel.target.kind != Kind::kAlertmanager || progress.firing.empty()) return;
  const std::vector<Notification> firing = still_firing(progress, happenings());
  if (!firing.empty()) send(channel, Purpose::kBeat, firing, now);
}

void Notifier::send(Channel& channel, Purpose purpose, std::span<const Notification> notifications, Now now) {
  std::vector<Notification> renamed;
  if (MUTANT(kOtherIdForRepeat)) {
    renamed.assign(notifications.begin(), notifications.end());
    for (Notification& notification : renamed) notification.alert.key += "-" + node_.self;
    notifications = renamed;
  }
  const Message message{notifications, channel.target.cluster, node_.settings.values().public_url,
                        present_ms(node_, now)};
  channel.delivery = Delivery{kNotifierTicket + ++requests_, purpose, notifications.size()};
  std::optional<WebRequest> request = request_for(channel.target, message, node_.crypto);
  if (!request) return finish(channel, kLockedTarget, now);
  request->ticket = channel.delivery->ticket;
  if (!node_.ports.fetch(std::move(*request))) finish(channel, "too many pending requests on this node", now);
}

bool Notifier::take(const WebAnswer& answer, Now now) {
  if (answer.ticket < kNotifierTicket) return false;
  for (auto& [created, channel] : channels_) {
    if (!channel.delivery || channel.delivery->ticket != answer.ticket) continue;
    finish(channel, failure_in(answer), now);
    next_step_ = now.mono;
  }
  return true;
}

void Notifier::finish(Channel& channel, std::string failure, Now now) {
  const Delivery delivery = *std::exchange(channel.delivery, std::nullopt);
  const bool is_delivered = failure.empty() || MUTANT(kNotifyAtMostOnce);
  channel.retry_delay = is_delivered ? Duration{} : std::clamp(2 * channel.retry_delay, kRetryMin, kRetryMax);
  channel.next_try = now.mono + channel.retry_delay;
  if (is_delivered && delivery.purpose != Purpose::kOutbox) channel.next_beat = now.mono + kBeatInterval;
  if (delivery.purpose == Purpose::kOutage)
    return outages_.note_report(channel.target.name, is_delivered, now);
  if (is_delivered && delivery.purpose == Purpose::kOutbox) channel.delivered += delivery.count;
  channel.result = std::move(failure);
}

}  // namespace patronus::notify
