// Commands that concern all nodes, such as CLIENT LIST: waits for the reports of all nodes, and builds this
// node's own report.
#include <memory>
#include <set>
#include <utility>

#include "io/services/redis/client_list.h"
#include "io/services/redis/server.h"

namespace patronus::redis {

const activity::Gathered* Server::ask_nodes(Conn& connection, activity::Query&& query, bool may_wait,
                                            Now now) {
  if (connection.gathering) return connection.gathering->result.get();
  query.application = gateway_.application_of(connection.session.caller.user);
  if (!may_wait) {
    own_part_ = activity_.own_part(query, now);
    return &own_part_;
  }
  connection.gathering = std::make_unique<Gathering>();
  const auto done = [this,
                     conn = connection.place.conn](const std::shared_ptr<const activity::Gathered>& all) {
    Connection* client = clients_.find(conn);
    if (client == nullptr) return;
    client->gathering->result = all;
    clients_.touch(*client);
  };
  if (!activity_.gatherer().ask(std::move(query), done, now)) {
    connection.gathering.reset();
    connection.out().error(
        "TRYAGAIN too many of this application's commands are waiting for other nodes; the command was not "
        "executed");
  }
  return nullptr;
}

void Server::finish_gathering(Conn& connection, Now now) {
  const size_t reply_at = connection.output.size();
  const Task& task = connection.gathering->task;
  answer_own(connection, *task.own, views_of(task.words), connection.out(), true, now);
  counter_.count(connection, task, reply_at);
  connection.gathering.reset();
}

void Server::report_part(const activity::Query& query, const NodeId& asker, const activity::Ledger* ledger,
                         activity::RedisReport& report, Now now) {
  using activity::Topic;
  if (query.topic == Topic::kRedisMonitor)
    return monitoring_.drain_tap(query.application, asker, report, now);
  if (query.topic == Topic::kRedisCursor) return report_place(query, report);
  if (query.topic >= Topic::kRedisRedirect) return tracker_.answer(query, report, now);
  const std::vector<std::string_view> args = views_of(query.arguments);
  const auto read = query.topic == Topic::kRedisKill ? read_kill_filter(args) : read_list_filter(args);
  const auto* filter = read.if_ok();
  if (ledger == nullptr || filter == nullptr) return;
  gateway_.meter().add(ledger->clients().size() * limits::kLookedKeyWork);
  std::set<std::string_view> tracked;
  for (const activity::Client* client : ledger->clients()) {
    if (client->protocol != activity::Protocol::kRedis) continue;
    Conn& connection = clients_.at(client->conn);
    const Address& local = connection.is_at_sentinel_port ? options_.sentinel_address : options_.address;
    if (connection.is_killed || !filter->selects(connection, local, query.client, now.mono)) continue;
    ++report.connected;
    if (connection.blocked) ++report.blocked;
    const Session& session = connection.session;
    if (session.tracking.is_on()) ++report.tracking;
    if (session.tracking.has_listener() && tracked.insert(session.first_namespace).second)
      tracker_.report(session.first_namespace, report);
    if (query.topic == Topic::kRedisList && report.list.size() < limits::kRedisListBytesMax)
      report.list += describe_client(connection, local, now.mono, gateway_.meter());
    if (query.topic != Topic::kRedisKill) continue;
    ++report.killed;
    // The client that has sent the command gets its reply first.
    (connection.session.id == query.client ? connection.closes : connection.is_killed) = true;
    clients_.touch(connection);
  }
}

}  // namespace patronus::redis
