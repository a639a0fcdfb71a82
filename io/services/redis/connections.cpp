// Connections of Redis clients: reading, writing, closing, and what they may take of the node's memory.
#include <algorithm>
#include <set>
#include <utility>

#include "core/node/limits.h"
#include "io/base/limits.h"
#include "io/node/operations/no_password.h"
#include "io/services/redis/server.h"

namespace patronus::redis {
namespace {

constexpr RequestLimits kRequestLimits{limits::kRedisRequestBytesMax, limits::kRedisWordsMax};

}  // namespace

Server::Server(Options options, Gateway& gateway, Ports& ports, ConnectionTable& table,
               activity::Activity& activity, Metrics& metrics)
    : options_(std::move(options)),
      gateway_(gateway),
      ports_(ports),
      table_(table),
      activity_(activity),
      started_(ports.now().mono),
      counter_(activity, metrics) {
  activity.set_redis_part([this](auto&&... all) { report_part(all...); });
}

void Server::accept(ConnId conn, const Remote& remote, Now now) {
  auto one = std::make_unique<Conn>(table_.add(conn, ConnectionTable::Protocol::kRedis, *this, remote),
                                    kRequestLimits, Address{remote.ip, remote.port}, now.mono);
  one->session.id = activity_.client_id(conn);
  one->needs_no_password = api::needs_no_password(remote);
  if (one->needs_no_password) {
    one->reader.trust();
    one->reader.refuse_browsers();
  }
  if (is_draining_) clients_.touch(*one);  // it came before the listener was closed
  tracker_.add(*one);
  clients_.add(conn, std::move(one));
}

void Server::accept_at_sentinel_port(ConnId conn, const Remote& remote, Now now) {
  accept(conn, remote, now);
  clients_.at(conn).is_at_sentinel_port = true;
}

void Server::received(ConnId conn, std::string_view bytes, Now now) {
  Connection* client = clients_.find(conn);
  if (client == nullptr) return;
  Conn& one = *client;
  table_.touch(one.place);
  counter_.set_time(now);
  one.client.heard_at = now.mono;
  one.reader.feed(bytes);
  work(conn, one, now);
  // At once, since much more may be read before the flush.
  if (one.place.input > limits::kCrowdedInputBytes && !table_.may_read(one.place, now.mono, now.mono) &&
      !std::exchange(one.is_paused, true))
    ports_.pause_reading(conn, true);
  clients_.touch(one);
  table_.enforce();
}

void Server::end_of_input(ConnId conn, Now) {
  Connection* client = clients_.find(conn);
  if (client == nullptr) return;
  client->input_ended = true;
  clients_.touch(*client);
}

void Server::ended(ConnId conn) {
  Connection* client = clients_.find(conn);
  if (client == nullptr) return;
  Conn& one = *client;
  if (one.is_busy && one.group.front().unit.waiter) {
    orphans_.emplace(conn, *one.group.front().unit.waiter);
  } else if (one.blocked && one.blocked->task.unit.waiter) {
    holder_.end_wait(*one.blocked->task.unit.waiter, false);
  }
  for (const Waiter& waiter : one.undelivered) holder_.end_wait(waiter, false);
  waits_.unblock(conn, one);
  channels_.end_subscriptions(conn, one, ports_.now());
  monitoring_.end(conn, one);
  long_outputs_.end_reply(one);
  tracker_.remove(one);
  table_.remove(one.place);
  clients_.remove(conn);
}

void Server::written(ConnId conn, size_t bytes, Now) {
  Connection* client = clients_.find(conn);
  if (client == nullptr) return;
  table_.set_output(client->place, client->place.output - bytes);
  clients_.touch(*client);
}

void Server::pace_reading(ConnId conn, Conn& one, Now now) {
  // It isn't silent while the cluster works on its request, however long that takes.
  const Instant active_at = one.is_busy ? now.mono + limits::kLongWritePatience : one.client.heard_at;
  const bool waits = one.is_occupied() || one.is_held || one.place.output > 0 || one.is_touched;
  const size_t enough = one.place.output > 0 ? limits::kRedisPipelineBytesMax : limits::kRedisInputEnough;
  const bool pause =
      !table_.may_read(one.place, active_at, now.mono) || (waits && one.reader.buffered_bytes() > enough);
  if (std::exchange(one.is_paused, pause) != pause) ports_.pause_reading(conn, pause);
}

void Server::recount(Conn& one) {
  size_t bytes = one.reader.buffered_bytes() + one.transaction.bytes() + one.watched_bytes;
  if (one.blocked) bytes += one.blocked->task.bytes;
  if (one.listing) bytes += one.listing->keys.bytes() + one.listing->task.bytes;
  if (one.lookup) bytes += one.lookup->task.bytes;
  if (one.gathering) bytes += one.gathering->task.bytes;
  for (const Task& task : one.tasks) bytes += task.bytes;
  for (const Task& task : one.group) bytes += task.bytes;
  table_.set_input(one.place, bytes);
  size_t kept = one.subscription_bytes + one.session.name.size() + one.watched_bytes +
                one.watched.size() * limits::kRedisKeptKeyBytes;
  if (one.blocked)
    kept += 2 * one.blocked->task.bytes + one.blocked->keys.size() * limits::kRedisKeptKeyBytes;
  table_.set_kept(one.place, kept);
}

void Server::flush(Now now) {
  counter_.set_time(now);
  for_reads_.renew();
  peaks_.sample_all(gateway_.store(), now.mono);
  follow_holder(now);
  if (now.mono >= failovers_.deadline()) failovers_.serve(now);
  channels_.serve_messages(now);
  take_key_changes(now);
  tracker_.serve(now);
  waits_.wake_blocked(now);
  if (now.mono >= monitoring_.deadline()) monitoring_.serve(now);
  while (!for_reads_.is_spent()) {
    std::optional<PostponedReads::Read> read = postponed_.take(gateway_.store(), now);
    if (!read) break;
    finish(read->request, std::move(read->result), now);
  }
  serve_held(now);
  long_outputs_.serve(now);
  // Clients whose commands were answered at once are touched again. Their turn comes after the other events.
  for (const ConnId conn : clients_.take_touched()) flush_one(conn, now);
  table_.enforce();
  holder_.flush(now, [this] { return channels_.has_subscribers() || !waits_.empty() || has_pops(); });
}

Instant Server::deadline() const {
  if (clients_.has_touched() || !held_.empty() || !postponed_.empty() || channels_.has_messages() ||
      long_outputs_.has_queued() || !gateway_.store().change_log().feed().empty())
    return Instant{};
  return std::min({holder_.deadline(), tracker_.deadline(), failovers_.deadline(), monitoring_.deadline(),
                   waits_.deadline()});
}

void Server::follow_holder(Now now) {
  if (holder_.take_loss(now)) {
    // They connect again, to a node that the cluster hears.
    std::set<ConnId> lost = channels_.forget_all();
    lost.merge(waits_.all());
    for (const ConnId conn : lost) {
      ports_.close(conn);
      ended(conn);
    }
  }
  channels_.follow_holder(now);
}

bool Server::has_pops() const {
  return std::ranges::any_of(clients_.all(), [](const auto& conn) {
    const Conn& one = *conn.second;
    return !one.undelivered.empty() || (one.is_busy && one.group.front().unit.waiter);
  });
}

void Server::flush_one(ConnId conn, Now now) {
  Connection* client = clients_.find(conn);
  if (client == nullptr) return;
  Conn& one = *client;
  one.is_touched = false;
  if (one.is_killed) {
    one.place.output == 0 && !one.long_output ? ports_.close(conn) : ports_.reset(conn);
    return ended(conn);
  }
  if (one.is_overrun)
    return table_.disconnect(
        one.place,
        "Pub/Sub messages are arriving faster than subscribers can read them or the node can deliver them");
  if (tracker_.holds_back(one)) return clients_.touch(one);
  work(conn, one, now);
  // What follows a long output joins it, so that it counts as unread. Only an unfinished reply must come
  // first.
  if (one.long_output ? !one.long_output->reply && !one.output.empty()
                      : work_of_bytes(one.output.size()) > reply_step_work())
    long_outputs_.add_piece(one, std::exchange(one.output, {}));
  if (one.long_output) {
    long_outputs_.queue(conn, one);
    return pace_reading(conn, one, now);
  }
  if (!one.output.empty()) {
    const size_t size = one.output.size();
    const size_t sent = ports_.write(conn, std::exchange(one.output, {}));
    table_.set_output(one.place, one.place.output + size - sent);
    gateway_.meter().add(limits::kSocketWork);
    if (one.has_commands() && one.place.output == 0) clients_.touch(one);
  }
  if (one.place.output == 0) {
    for (const Waiter& waiter : std::exchange(one.undelivered, {})) holder_.end_wait(waiter, true);
  }
  const bool is_idle = !one.is_busy && !one.is_held && !one.subscribing && !one.lookup && !one.gathering &&
                       !one.is_touched && one.place.output == 0;
  if ((one.closes && one.place.output == 0 && !one.gathering) ||
      (is_idle && (one.input_ended || is_draining_))) {
    ports_.close(conn);
    return ended(conn);
  }
  pace_reading(conn, one, now);
}

void Server::close_listener() {
  if (std::exchange(is_draining_, true)) return;
  ports_.stop_listening(ListenPort::kRedis);
  if (options_.sentinel_address.port != 0) ports_.stop_listening(ListenPort::kSentinel);
  std::vector<ConnId> all;
  for (const auto& [conn, one] : clients_.all()) all.push_back(conn);
  // Sorted, because the order of a hash table must not influence what happens: simulations are repeatable.
  std::sort(all.begin(), all.end());
  for (const ConnId conn : all) clients_.touch(clients_.at(conn));
}

bool Server::is_busy(ConnId conn) const {
  const Conn& one = clients_.at(conn);
  return one.is_occupied() || one.is_held || !one.subscriptions.empty() || one.is_monitor ||
         one.session.tracking.has_listener();
}

}  // namespace patronus::redis
