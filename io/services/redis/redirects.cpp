// CLIENT TRACKING with REDIRECT. The source is the tracking client, and the target is the connection that
// receives its invalidations. If the target is on another node, that node creates a proxy: a listener for all
// keys, or for the source's prefixes. So the source's reads need no message between nodes, and the target
// misses nothing when the source's node dies.
#include <algorithm>
#include <memory>

#include "io/services/redis/tracker.h"

namespace patronus::redis {

using activity::Query;
using activity::Topic;

Connection* Tracker::find_target(uint64_t id, std::string_view application, std::string_view group,
                                 Databases databases, Now now) {
  const auto found = clients_.find(id);
  if (found == clients_.end()) return nullptr;
  Connection& target = *found->second;
  const bool fits = !target.closes && !target.is_killed && target.place.application == application &&
                    target.session.first_namespace == group && (databases & ~readable(target, now)).none();
  return fits ? &target : nullptr;
}

bool Tracker::has_target(const Connection& source, uint64_t id, Now now) {
  return find_target(id, source.place.application, source.session.first_namespace, readable(source, now),
                     now) != nullptr;
}

Query Tracker::redirect_query(const Connection& source, const TrackingMode& mode, Words prefixes, Now now) {
  static_assert(limits::kTrackedPrefixesMax < Query::kArgumentsMax);
  const Tracking& present = source.session.tracking;
  Query query{.topic = Topic::kRedisRedirect,
              .client = source.session.id,
              .redirect = {{mode.redirect},
                           source.session.first_namespace,
                           static_cast<uint32_t>(readable(source, now).to_ulong()),
                           present.is_on() && present.mode.redirect != mode.redirect}};
  // A shorter prefix only brings more invalidations.
  const auto add = [&](std::string_view prefix) {
    query.arguments.emplace_back(prefix.substr(0, Query::kArgumentBytesMax));
  };
  std::ranges::for_each(present.prefixes, add);
  std::ranges::for_each(prefixes, add);
  if (!mode.broadcasts) add("");
  return query;
}

void Tracker::add_source(const Query& query, activity::RedisReport& report, Now now) {
  const activity::Redirect& redirect = query.redirect;
  Connection* target = find_target(redirect.targets.front(), query.application, redirect.first_namespace,
                                   redirect.databases, now);
  if (target == nullptr) return;
  uint64_t& number = target->session.tracking.proxy;
  if (number == 0) number = add_listener(*target, now);
  Listener& proxy = listeners_.at(number);
  proxy.is_proxy = true;
  proxy.sources.insert(proxy.sources.size() < limits::kRedirectSourcesMax ? query.client : 0);
  const std::vector<std::string_view> prefixes = views_of(query.arguments);
  const bool wants_all = proxy.prefixes.contains("") || std::ranges::count(prefixes, "") > 0 ||
                         proxy.prefixes.size() > limits::kTrackedPrefixesMax ||
                         !has_space_for(*target, prefixes);
  if (wants_all) {
    remove_prefixes(number);
    add_prefix(number, "");
  } else {
    for (const std::string_view prefix : prefixes) add_prefix(number, prefix);
  }
  if (redirect.invalidates_all) invalidate(proxy, {}, now);
  report.targets = {target->session.id};
}

void Tracker::answer(const Query& query, activity::RedisReport& report, Now now) {
  const std::vector<uint64_t>& targets = query.redirect.targets;
  gateway_.meter().add(targets.size() * limits::kRedisFindWork);
  if (query.topic == Topic::kRedisRedirect && !targets.empty()) return add_source(query, report, now);
  for (const uint64_t id : targets) {
    const auto found = clients_.find(id);
    if (found == clients_.end() || found->second->place.application != query.application) continue;
    uint64_t& proxy = found->second->session.tracking.proxy;
    if (proxy == 0) continue;
    if (query.topic == Topic::kRedisTargets) {
      report.targets.push_back(id);
    } else if (std::set<uint64_t>& sources = listeners_.at(proxy).sources;
               sources.erase(query.client) > 0 && sources.empty()) {
      end_listener(proxy);
    }
  }
}

// If the request is lost, the target only gets invalidations that it doesn't need.
void Tracker::leave_remote_target(const Connection& source, Now now) {
  (void)gatherer_.ask(
      {.topic = Topic::kRedisEndRedirect,
       .application = source.place.application,
       .client = source.session.id,
       .redirect = {{source.session.tracking.mode.redirect}}},
      [](const auto&) {}, now);
}

void Tracker::break_redirect(Connection& source) {
  Tracking& tracking = source.session.tracking;
  tracking.is_redirect_broken = true;
  if (source.session.protocol == 2 || source.closes) return;
  ReplyWriter out = source.out();
  out.push(2);
  out.text("tracking-redir-broken");
  out.number(tracking.shown_redirect());
  touch_(source);
}

void Tracker::poll_targets(Now now) {
  struct Poll {
    std::vector<uint64_t> listeners;
    std::set<uint64_t> targets;
  };
  std::map<std::string, Poll> polls;  // by application
  for (const auto& [number, listener] : listeners_) {
    const Connection& client = *listener.client;
    if (!listener.is_remote() || client.session.tracking.is_redirect_broken) continue;
    Poll& poll = polls[client.place.application];
    poll.listeners.push_back(number);
    if (poll.targets.size() < activity::Redirect::kTargetsMax)
      poll.targets.insert(client.session.tracking.mode.redirect);
  }
  for (auto& [application, poll] : polls) {
    if (!polling_.insert(application).second) continue;
    Query query{.topic = Topic::kRedisTargets,
                .application = application,
                .redirect = {{poll.targets.begin(), poll.targets.end()}}};
    auto done = [this, name = application, listeners = std::move(poll.listeners),
                 polled = query.redirect.targets](const std::shared_ptr<const activity::Gathered>& all) {
      polling_.erase(name);
      follow_targets(listeners, polled, *all);
    };
    if (!gatherer_.ask(std::move(query), std::move(done), now)) polling_.erase(application);
  }
}

// Handles the listeners whose targets no node has reported. `polled` has the target ids of the poll, sorted.
void Tracker::follow_targets(const std::vector<uint64_t>& listeners, const std::vector<uint64_t>& polled,
                             const activity::Gathered& all) {
  gateway_.meter().add(listeners.size() * limits::kRedisChangeWork);
  std::set<uint64_t> found;
  for (const auto& [node, report] : all.reports)
    found.insert(report.redis.targets.begin(), report.redis.targets.end());
  for (const uint64_t number : listeners) {
    const auto listener = listeners_.find(number);
    if (listener == listeners_.end() || !listener->second.is_remote()) continue;
    Connection& source = *listener->second.client;
    const uint64_t target = source.session.tracking.mode.redirect;
    if (found.contains(target) || !std::ranges::binary_search(polled, target)) continue;
    // RESP2 has no message for a broken redirect. Close the connection, as a Redis server that dies would.
    source.session.protocol == 2 ? disconnect(listener->second) : break_redirect(source);
  }
}

}  // namespace patronus::redis
