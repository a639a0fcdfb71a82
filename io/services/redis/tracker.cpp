// Creates and removes listeners, and checks that their clients keep their permissions.
#include "io/services/redis/tracker.h"

#include <algorithm>

#include "core/base/mutant.h"
#include "core/state/accounts/api_token.h"

namespace patronus::redis {

uint64_t Tracker::add_listener(Connection& client, Now now) {
  const std::string& first = client.session.first_namespace;
  const auto [group, is_new] = groups_.try_emplace(first);
  for (uint8_t database = 0; is_new && database < limits::kRedisDatabases; ++database) {
    gateway_.meter().add(limits::kRedisChangeWork);
    feed().follow(redis_database(first, database));
    databases_.emplace(redis_database(first, database), std::pair(first, database));
  }
  group->second.listeners.insert(++last_listener_);
  listeners_.emplace(last_listener_, Listener{&client, first, readable(client, now), feed().last()});
  return last_listener_;
}

void Tracker::end_listener(uint64_t& number) {
  if (number == 0) return;
  remove_prefixes(number);
  const std::string first = listeners_.extract(number).mapped().group;
  Group& group = groups_.at(first);
  group.listeners.erase(std::exchange(number, 0));
  if (!group.listeners.empty()) return;
  for (uint8_t database = 0; database < limits::kRedisDatabases; ++database) {
    const std::string ns = redis_database(first, database);
    feed().unfollow(ns);
    const auto [begin, end] = databases_.equal_range(ns);
    databases_.erase(
        std::find_if(begin, end, [&](const auto& entry) { return entry.second.first == first; }));
  }
  retire_keys(group);
  backlog_bytes_ -= group.backlog_bytes;
  if (group.is_queued) std::erase(due_, first);
  groups_.erase(first);
}

void Tracker::retire_keys(Group& group) {
  key_bytes_ -= group.keys.bytes();
  if (group.keys.reads() > 0) retired_.push_back(group.keys.take_all());
}

bool Tracker::has_space_for(const Connection& client, Words prefixes) const {
  size_t more = 0;
  for (const std::string_view prefix : prefixes) more += TrackedPrefixes::bytes_of(prefix);
  const auto group = groups_.find(client.session.first_namespace);
  const size_t own = group == groups_.end() ? 0 : group->second.prefixes.bytes();
  // Fair share: an application may use at most as much memory as remains free for the others.
  return more == 0 || own + prefix_bytes_ + 2 * more <= limits::kTrackedPrefixesBytesMax;
}

void Tracker::add_prefix(uint64_t listener, std::string_view prefix) {
  Listener& own = listeners_.at(listener);
  gateway_.meter().add(limits::kChangedKeyWork + work_of_bytes(prefix.size()));
  const auto [added, is_new] = own.prefixes.emplace(prefix);
  if (!is_new) return;
  groups_.at(own.group).prefixes.add(*added, listener);
  prefix_bytes_ += TrackedPrefixes::bytes_of(prefix);
}

void Tracker::remove_prefixes(uint64_t listener) {
  Listener& own = listeners_.at(listener);
  for (const std::string& prefix : std::exchange(own.prefixes, {})) {
    gateway_.meter().add(limits::kRedisChangeWork);
    groups_.at(own.group).prefixes.erase(prefix, listener);
    prefix_bytes_ -= TrackedPrefixes::bytes_of(prefix);
  }
}

void Tracker::turn_on(uint64_t client, const TrackingMode& mode, Words prefixes, Now now) {
  Connection& connection = *clients_.at(client);
  Tracking& tracking = connection.session.tracking;
  const bool was_remote = tracking.mode.is_remote;
  if (was_remote && tracking.mode.redirect != mode.redirect) leave_remote_target(connection, now);
  if (!tracking.is_on()) tracking.listener = add_listener(connection, now);
  tracking.mode = mode;
  tracking.has_caching = tracking.has_caching && (mode.opts_in || mode.opts_out);
  tracking.is_redirect_broken = false;
  for (const std::string_view prefix : prefixes) add_prefix(tracking.listener, prefix);
  Listener& listener = listeners_.at(tracking.listener);
  tracking.prefixes = listener.prefixes;
  // This node doesn't know what the client has read meanwhile.
  if (was_remote) invalidate(listener, {}, now);
}

void Tracker::turn_off(uint64_t client, Now now) {
  Connection& connection = *clients_.at(client);
  Tracking& tracking = connection.session.tracking;
  if (tracking.mode.is_remote) leave_remote_target(connection, now);
  end_listener(tracking.listener);
  tracking = {.proxy = tracking.proxy, .has_missed = tracking.has_missed};
}

void Tracker::reset(Connection& client, Now now) {
  turn_off(client.session.id, now);
  end_listener(client.session.tracking.proxy);
}

// A redirect target on another node is not notified. It keeps getting invalidations, since its program may
// keep the cache and only replace this connection.
void Tracker::remove(Connection& client) {
  end_listener(client.session.tracking.listener);
  end_listener(client.session.tracking.proxy);
  clients_.erase(client.session.id);
}

void Tracker::report(const std::string& first_namespace, activity::RedisReport& report) const {
  const auto group = groups_.find(first_namespace);
  if (group == groups_.end()) return;
  report.tracked_keys += group->second.keys.keys();
  report.tracked_reads += group->second.keys.reads();
  report.tracked_prefixes += group->second.prefixes.count();
}

Tracker::Databases Tracker::readable(const Connection& client, Now now) {
  const std::pair moment(now.mono, gateway_.store().applied());
  if (std::exchange(rights_at_, moment) != moment) rights_.clear();
  const Session& session = client.session;
  const auto [known, is_new] = rights_.try_emplace(session.caller.user);
  if (!is_new || !session.is_known() || !gateway_.confirm(session.caller, now)) return known->second;
  gateway_.meter().add(limits::kRedisDatabases * limits::kRedisFindWork);
  for (uint8_t database = 0; database < limits::kRedisDatabases; ++database) {
    const std::string ns = redis_database(session.first_namespace, database);
    known->second[database] = gateway_.authorize(session.caller, Action::kRead, ns) == Permission::kGiven;
  }
  return known->second;
}

// A client that has lost a permission is disconnected. Otherwise it could regain the permission without
// knowing which invalidations it has missed.
bool Tracker::keeps_rights(Listener& listener, Now now) {
  const Databases present = readable(*listener.client, now);
  // The target's node has only checked that the target may read what the client could read at that time.
  const bool holds =
      listener.is_remote() ? present == listener.databases : (listener.databases & ~present).none();
  if (holds && listener.client->session.first_namespace == listener.group) {
    listener.databases = present;
    return true;
  }
  disconnect(listener);
  return false;
}

void Tracker::disconnect(Listener& listener) {
  Connection& client = *listener.client;
  client.is_killed = true;
  touch_(client);
  const auto target = clients_.find(listener.is_proxy ? 0 : client.session.tracking.mode.redirect);
  if (target == clients_.end() || target->second->session.first_namespace != listener.group) return;
  target->second->is_killed = true;
  touch_(*target->second);
}

void Tracker::check_listeners(Now now) {
  next_check_ = now.mono + limits::kTrackingLook;
  gateway_.meter().add(listeners_.size() * limits::kRedisFindWork);
  const bool is_cut_off = !gateway_.vouches(now) && !MUTANT(kTrackWhileCutOff);
  for (auto& [number, listener] : listeners_)
    is_cut_off ? disconnect(listener) : void(keeps_rights(listener, now));
  poll_targets(now);
}

}  // namespace patronus::redis
