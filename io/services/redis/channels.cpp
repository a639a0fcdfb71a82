#include "io/services/redis/channels.h"

#include <algorithm>
#include <utility>

#include "core/base/number_text.h"
#include "core/state/redis/run.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {
namespace {

ChannelKind channel_kind_of(std::string_view command) {
  if (command.starts_with('p')) return ChannelKind::kPattern;
  return command == "ssubscribe" || command == "sunsubscribe" ? ChannelKind::kShard : ChannelKind::kChannel;
}

// Shard channels count apart from the others.
size_t subscriptions_like(const Connection& client, ChannelKind kind) {
  return kind == ChannelKind::kShard ? client.shard_channels
                                     : client.subscriptions.size() - client.shard_channels;
}

size_t subscription_bytes(std::string_view name) {
  return 2 * name.size() + limits::kRedisSubscriptionOverheadBytes;
}

size_t subscriber_bytes(std::string_view name) { return name.size() + limits::kRedisSubscriberOverheadBytes; }

}  // namespace

uint64_t Channels::set_subscribed(ConnId conn, const Channel& channel, bool is_subscribed, Now now) {
  const auto [at, is_new] = channels_.try_emplace(channel);
  std::map<ConnId, uint64_t>& clients = at->second;
  gateway_.meter().add(limits::kChangedKeyWork);
  const bool changes = is_subscribed ? clients.emplace(conn, last_message_).second : clients.erase(conn) > 0;
  const auto count = static_cast<uint32_t>(clients.size());
  const auto& [application, kind, name] = channel;
  Listening& all = listening_[application];
  const size_t more =
      (is_new ? subscription_bytes(name) : 0) - (clients.empty() ? subscription_bytes(name) : 0);
  all.bytes += more;
  channel_bytes_ += more;
  if (changes) {
    const size_t own = is_subscribed ? subscriber_bytes(name) : 0 - subscriber_bytes(name);
    all.subscriber_bytes += own;
    clients_.at(conn).subscription_bytes += own;
  }
  all.pattern_bytes += kind == ChannelKind::kPattern ? more : 0;
  if (all.bytes == 0) listening_.erase(application);
  if (clients.empty()) channels_.erase(at);
  return changes ? holder_.note({application, kind, name, count}, now) : 0;
}

std::string Channels::check_subscriptions(const Connection& client, ChannelKind kind,
                                          const std::vector<std::string>& names) const {
  const Session& session = client.session;
  const size_t count_max =
      client.gets_messages() ? limits::kRedisSubscriptionsMax : limits::kRedisSentinelChannelsMax;
  if (client.subscriptions.size() + names.size() > count_max)
    return "ERR a connection can have at most " + std::to_string(count_max) + " subscriptions";
  const size_t bytes_max =
      client.gets_messages() ? limits::kRedisChannelBytesMax : limits::kRedisSentinelChannelBytesMax;
  size_t more = 0;
  size_t own = 0;
  for (const std::string& name : names) {
    if (name.size() > bytes_max)
      return "ERR channel names are limited to " + std::to_string(bytes_max) + " bytes";
    if (!channels_.contains({session.first_namespace, kind, name})) more += subscription_bytes(name);
    own += subscriber_bytes(name);
  }
  if (!client.gets_messages()) return {};
  const auto found = listening_.find(session.first_namespace);
  const Listening all = found == listening_.end() ? Listening{} : found->second;
  if (all.bytes + more > limits::kRedisSubscriptionBytesMax)
    return "ERR the application has too many distinct channels on this node";
  if (kind == ChannelKind::kPattern && all.pattern_bytes + more > limits::kRedisPatternBytesMax)
    return "ERR the application has too many distinct patterns on this node";
  // Fair share: an application may use at most as much memory as remains free for the others.
  if (all.subscriber_bytes + own > table_.room_to_keep())
    return "OOM the application's subscriptions have reached their memory limit on this node";
  const Keys& keys = gateway_.store().kv();
  const std::optional<size_t> held_max = keys.held_bytes_max(session.first_namespace);
  if (held_max && more > growth(std::max(all.bytes, keys.held_bytes(session.first_namespace)), *held_max))
    return "OOM the application's subscriptions and waiting clients have reached the size of its quota";
  return {};
}

std::string Channels::change_subscriptions(ConnId conn, Connection& client, const Task& task, Now now) {
  const bool subscribes = task.is(Handling::kSubscribe);
  const ChannelKind kind = channel_kind_of(task.info->name);
  Subscribing change{task.info, {task.words.begin() + 1, task.words.end()}};
  for (const auto& [own_kind, name] : client.subscriptions) {
    if (task.words.size() > 1) break;
    if (own_kind == kind) change.names.push_back(name);
  }
  std::string error = subscribes ? check_subscriptions(client, kind, change.names) : "";
  if (!error.empty()) return error;
  for (const std::string& name : change.names) {
    if (subscribes && !client.gets_messages()) break;
    const uint64_t note = set_subscribed(conn, {client.session.first_namespace, kind, name}, subscribes, now);
    if (change.first_note == 0) change.first_note = note;
    change.last_note = std::max(change.last_note, note);
  }
  client.subscribing = std::move(change);
  client.subscribing->last_note == 0 ? confirm_subscriptions(conn, client) : void(subscribing_.insert(conn));
  return {};
}

void Channels::confirm_subscriptions(ConnId conn, Connection& client) {
  const Subscribing change = *std::exchange(client.subscribing, std::nullopt);
  subscribing_.erase(conn);
  const std::string_view command = change.info->name;
  const ChannelKind kind = channel_kind_of(command);
  const size_t reply_at = client.output.size();
  ReplyWriter out = client.out();
  const auto reply = [&](const std::string* name) {
    out.push(3);
    out.text(command);
    name != nullptr ? out.text(*name) : out.null();
    out.number(static_cast<int64_t>(subscriptions_like(client, kind)));
  };
  if (change.names.empty()) reply(nullptr);
  for (const std::string& name : change.names) {
    const size_t before = client.subscriptions.size();
    if (command.ends_with("unsubscribe")) {
      client.subscriptions.erase({kind, name});
    } else {
      client.subscriptions.emplace(kind, name);
      if (client.is_at_sentinel_port || is_sentinel_channel(name)) failovers_.add_listener(conn);
    }
    if (kind == ChannelKind::kShard) client.shard_channels += client.subscriptions.size() - before;
    reply(&name);
  }
  counter_.count(client, {.info = change.info}, reply_at);
  if (!client.is_at_sentinel_port) tracker_.note_subscriber(client);
}

void Channels::end_subscriptions(ConnId conn, Connection& client, Now now) {
  const std::string& application = client.session.first_namespace;
  for (const auto& [kind, name] : std::exchange(client.subscriptions, {}))
    set_subscribed(conn, {application, kind, name}, false, now);
  client.shard_channels = 0;
  failovers_.remove_listener(conn);
  if (!client.subscribing) return;
  for (const std::string& name : client.subscribing->names)
    set_subscribed(conn, {application, channel_kind_of(client.subscribing->info->name), name}, false, now);
  client.subscribing.reset();
  subscribing_.erase(conn);
}

std::set<ConnId> Channels::forget_all() {
  std::set<ConnId> lost = subscribing_;
  for (const auto& [channel, clients] : std::exchange(channels_, {})) {
    for (const auto& [conn, since] : clients) lost.insert(conn);
  }
  listening_.clear();
  channel_bytes_ = 0;
  return lost;
}

void Channels::follow_holder(Now now) {
  for (const ConnId conn : std::set(subscribing_)) {
    Connection& client = clients_.at(conn);
    const Subscribing& change = *client.subscribing;
    if (change.first_note <= holder_.refused() && !change.info->name.ends_with("unsubscribe")) {
      client.out().error(kOutOfMemory);
      client.closes = true;
      end_subscriptions(conn, client, now);
    } else if (change.last_note <= holder_.confirmed()) {
      confirm_subscriptions(conn, client);
    } else {
      continue;
    }
    clients_.touch(client);
  }
}

void Channels::pass_on(Message&& message, Now now) {
  const std::string application = std::get<0>(message.channel);
  if (!listening_.contains(application)) return;
  message.number = ++last_message_;
  const auto own = backlog_.find(application);
  if (own == backlog_.end() && !for_messages_.is_spent()) return deliver(message, now);
  // Fair share: an application may use at most as much of the backlog as remains free for the others.
  if (own == backlog_.end() || own->second + backlog_bytes_ <= table_.output_max(table_.limits().redis))
    return queue(std::move(message));
  if (!std::exchange(announced_[application].has_dropped_all, true))
    drop_subscribers(application, std::nullopt);
}

void Channels::queue(Message&& message) {
  auto& [application, bytes] = *backlog_.try_emplace(std::get<0>(message.channel)).first;
  bytes += message.bytes();
  backlog_bytes_ += message.bytes();
  messages_.add(application, std::move(message));
}

void Channels::serve_messages(Now now) {
  announced_.clear();
  for_messages_.renew();
  while (!messages_.empty() && !for_messages_.is_spent()) {
    const Message message = messages_.take();
    const auto own = backlog_.find(std::get<0>(message.channel));
    own->second -= message.bytes();
    backlog_bytes_ -= message.bytes();
    if (own->second == 0) backlog_.erase(own);
    if (message.resumes == 0) {
      deliver(message, now);
    } else if (Connection* client = clients_.find(message.resumes)) {
      client->has_waited = true;
      resumed_.add(client->place.application, message.resumes);
    }
  }
}

bool Channels::is_behind_messages(const Connection& client, bool is_draining) const {
  const auto own = backlog_.find(client.session.first_namespace);
  if (own == backlog_.end() || client.has_waited || !client.gets_messages()) return false;
  if (!client.subscriptions.empty()) return client.has_commands() || is_draining;
  return client.has_published && client.has_commands() && own->second > limits::kRedisNewsEnough;
}

void Channels::deliver(const Message& message, Now now) {
  const TurnBudget::Piece piece(for_messages_);
  gateway_.meter().add(limits::kRedisDeliveryWork);
  const Channel& channel = message.channel;
  const std::string& application = std::get<0>(channel);
  const std::string& name = std::get<2>(channel);
  Announced& announced = announced_[application];
  const auto send = [&](const auto& subscribed) {
    const auto& [own_application, own_kind, own_name] = subscribed.first;
    const std::pair subscription(own_kind, own_name);
    for (const auto& [conn, since] : subscribed.second) {
      gateway_.meter().add(limits::kRedisVisitWork);
      Connection& client = clients_.at(conn);
      if (message.number <= since || client.closes || client.is_overrun ||
          !client.subscriptions.contains(subscription))
        continue;
      clients_.touch(client);
      const auto may_read = [&](std::string_view space) {
        return gateway_.authorize(client.session.caller, Action::kRead, space) == Permission::kGiven;
      };
      // Disconnect a client that has lost its permission. Otherwise it could regain it without knowing that
      // it has missed messages.
      client.closes = !gateway_.confirm(client.session.caller, now) || !may_read(application);
      if (client.closes || (message.ns != application && !may_read(message.ns))) continue;
      client.is_overrun = client.output.size() + client.place.output > limits::kRedisSubscriberBytesMax ||
                          announced.bytes > table_.output_max(table_.limits().redis);
      if (client.is_overrun) continue;
      announced.bytes += message.text.size() + name.size();
      gateway_.meter().add(limits::kRedisDeliveryWork + work_of_bytes(message.text.size() + name.size()));
      client.push_message(own_kind, own_name, name, message.text);
    }
  };
  if (const auto direct = channels_.find(channel); direct != channels_.end()) send(*direct);
  if (std::get<1>(channel) == ChannelKind::kShard) return;
  const auto end = channels_.lower_bound({application, ChannelKind::kShard, ""});
  for (auto at = channels_.lower_bound({application, ChannelKind::kPattern, ""});
       at != end && announced.work <= limits::kRedisWorkMax; ++at) {
    const Pattern pattern(std::get<2>(at->first));
    const Work work = pattern.work_for(name);
    announced.work += work;
    gateway_.meter().add(work);
    if (announced.work <= limits::kRedisWorkMax && pattern.matches(name)) send(*at);
    if (announced.work > limits::kRedisWorkMax) drop_subscribers(application, ChannelKind::kPattern);
  }
}

// These clients will miss messages, so disconnect them to let them know.
void Channels::drop_subscribers(const std::string& application, std::optional<ChannelKind> kind) {
  for (auto at = channels_.lower_bound({application, ChannelKind::kChannel, ""});
       at != channels_.end() && std::get<0>(at->first) == application; ++at) {
    if (kind && std::get<1>(at->first) != *kind) continue;
    for (const auto& [conn, since] : at->second) {
      clients_.at(conn).is_overrun = true;
      clients_.touch(clients_.at(conn));
    }
  }
}

// The namespace shop-1 is database 1 of shop, and database 0 of shop-1.
void Channels::announce_key_event(const News& news, Now now) {
  const size_t dash = news.space.rfind('-');
  const int64_t number =
      dash == std::string::npos ? 0 : exact_number(news.space.substr(dash + 1)).value_or(0);
  for (const int64_t database : std::set<int64_t>{0, number}) {
    const std::string application = database == 0 ? news.space : news.space.substr(0, dash);
    const std::optional<KeyView> classes = gateway_.store().get(kKeyEventsNamespace, application);
    const auto has = [&](char letter) { return classes->value.contains(letter); };
    const bool is_wanted = classes && (has(news.group) || (has('A') && news.group != 'n'));
    if (!is_wanted || database >= limits::kRedisDatabases) continue;
    const std::string suffix = '@' + std::to_string(database) + "__:";
    if (has('K'))
      pass_on(
          {{application, ChannelKind::kChannel, "__keyspace" + suffix + news.name}, news.text, news.space},
          now);
    if (has('E'))
      pass_on(
          {{application, ChannelKind::kChannel, "__keyevent" + suffix + news.text}, news.name, news.space},
          now);
  }
}

void Channels::announce(const std::vector<News>& all, Now now) {
  if (channels_.empty()) return;
  // First confirm the subscriptions that an earlier log entry has recorded, since those clients must get
  // these messages.
  for (const ConnId conn : std::set(subscribing_)) {
    Connection& client = clients_.at(conn);
    if (client.subscribing->first_note <= holder_.refused() ||
        client.subscribing->last_note > holder_.confirmed())
      continue;
    confirm_subscriptions(conn, client);
    clients_.touch(client);
  }
  for (const News& news : all) {
    if (news.kind == News::Kind::kKeyEvent) {
      announce_key_event(news, now);
    } else {
      const ChannelKind kind =
          news.kind == News::Kind::kShardMessage ? ChannelKind::kShard : ChannelKind::kChannel;
      pass_on({{news.space, kind, news.name}, news.text, news.space}, now);
    }
  }
}

}  // namespace patronus::redis
