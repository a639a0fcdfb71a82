// Commands that concern all nodes: how a connection waits for their reports, and this node's part of them.
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "io/services/redis/client_list.h"
#include "io/services/redis/server.h"

namespace patronus::redis {

const activity::Gathered* Server::ask_nodes(Conn& one, activity::Query&& query, bool may_wait, Now now) {
  if (one.gathering) return one.gathering->result.get();
  query.application = gateway_.application_of(one.session.caller.user);
  if (!may_wait) {
    own_part_ = activity_.own_part(query, now);
    return &own_part_;
  }
  one.gathering = std::make_unique<Gathering>();
  const auto done = [this, conn = one.place.conn](const std::shared_ptr<const activity::Gathered>& all) {
    Connection* client = clients_.find(conn);
    if (client == nullptr) return;
    client->gathering->result = all;
    clients_.touch(*client);
  };
  if (!activity_.gatherer().ask(std::move(query), done, now)) {
    one.gathering.reset();
    one.out().error(
        "TRYAGAIN too many of this application's commands are waiting for other nodes; the command was not "
        "executed");
  }
  return nullptr;
}

void Server::finish_gathering(Conn& one, Now now) {
  const size_t reply_at = one.output.size();
  const Task& task = one.gathering->task;
  answer_own(one, *task.own, views_of(task.words), one.out(), true, now);
  counter_.count(one, task, reply_at);
  one.gathering.reset();
}

void Server::report_part(const activity::Query& query, const NodeId& asker, const activity::Ledger* ledger,
                         activity::RedisReport& report, Now now) {
  using activity::Topic;
  if (query.topic == Topic::kRedisMonitor)
    return monitoring_.drain_tap(query.application, asker, report, now);
  if (query.topic == Topic::kRedisCursor) return report_place(query, report);
  if (query.topic >= Topic::kRedisRedirect) return tracker_.answer(query, report, now);
  const std::vector<std::string_view> words = views_of(query.arguments);
  const auto read = query.topic == Topic::kRedisKill ? read_kill_filter(words) : read_list_filter(words);
  const auto* filter = read.if_ok();
  if (ledger == nullptr || filter == nullptr) return;
  gateway_.meter().add(ledger->clients().size() * limits::kLookedKeyWork);
  std::set<std::string_view> tracked;
  for (const activity::Client* client : ledger->clients()) {
    if (client->protocol != activity::Protocol::kRedis) continue;
    Conn& one = clients_.at(client->conn);
    const Address& local = one.is_at_sentinel_port ? options_.sentinel_address : options_.address;
    if (one.is_killed || !filter->selects(one, local, query.client, now.mono)) continue;
    ++report.connected;
    if (one.blocked) ++report.blocked;
    const Session& session = one.session;
    if (session.tracking.is_on()) ++report.tracking;
    if (session.tracking.has_listener() && tracked.insert(session.first_namespace).second)
      tracker_.report(session.first_namespace, report);
    if (query.topic == Topic::kRedisList && report.list.size() < limits::kRedisListBytesMax)
      report.list += describe_client(one, local, now.mono, gateway_.meter());
    if (query.topic != Topic::kRedisKill) continue;
    ++report.killed;
    // The client that has sent the command gets its reply first.
    (one.session.id == query.client ? one.closes : one.is_killed) = true;
    clients_.touch(one);
  }
}

}  // namespace patronus::redis
