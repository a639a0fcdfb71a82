// Finds the position of a SCAN cursor that another node has returned (core/state/redis/scans.h). That node
// remembers the position even if the cursor's key was deleted, so all nodes are asked first. If none of them
// knows it, for example after a failover, this node searches its keys in steps.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/number_text.h"
#include "io/services/redis/server.h"

namespace patronus::redis {
namespace {

// Precedes the key in a report. It distinguishes the empty key, which is the start of a database, from an
// empty report.
constexpr char kPlaceMark = '>';

std::string selected_namespace(const Connection& client) {
  return redis_database(client.session.first_namespace,
                        client.transaction.database().value_or(client.session.database));
}

// Each remembered place is before the cursor's key, so the last one repeats the fewest keys.
std::optional<std::string> last_place_in(const activity::Gathered& all) {
  std::optional<std::string> last;
  for (const auto& [node, report] : all.reports) {
    const std::string_view position = report.redis.list;
    if (!position.starts_with(kPlaceMark) || position.size() > 1 + limits::kWideKeyBytesMax) continue;
    if (!last || *last < position.substr(1)) last = position.substr(1);
  }
  return last;
}

}  // namespace

std::optional<uint64_t> Server::foreign_cursor(const Conn& connection, const Task& task) const {
  if (task.read.empty() || task.info->name != "scan") return std::nullopt;
  // EXEC looks for the further cursors of a transaction, within one limit for all of them.
  if (connection.transaction.lists()) return std::nullopt;
  const StateView& store = gateway_.store();
  return cursors_.needs_search(task.read[1], selected_namespace(connection), store.kv(), store.change_log());
}

void Server::begin_lookup(ConnId conn, Conn& connection, Task&& task, Now now) {
  const uint64_t cursor = *std::exchange(task.foreign_cursor, std::nullopt);
  connection.lookup =
      std::make_unique<CursorLookup>(CursorLookup{{selected_namespace(connection), cursor}, std::move(task)});
  const auto done = [this, conn, cursor](const std::shared_ptr<const activity::Gathered>& all) {
    Connection* client = clients_.find(conn);
    if (client == nullptr) return;
    if (std::optional<std::string> position = last_place_in(*all))
      cursors_.remember({cursor, std::move(*position)});
    client->lookup->awaits_nodes = false;
    clients_.touch(*client);
  };
  activity::Query query{.topic = activity::Topic::kRedisCursor,
                        .application = std::string(gateway_.application_of(connection.session.caller.user)),
                        .arguments = {std::to_string(cursor)}};
  // The reports may come at once.
  connection.lookup->awaits_nodes = true;
  if (!activity_.gatherer().ask(std::move(query), done, now)) connection.lookup->awaits_nodes = false;
}

void Server::continue_lookup(Conn& connection) {
  const StateView& store = gateway_.store();
  CursorSearch& search = connection.lookup->search;
  const auto is_found = [&] { return cursors_.remembered(search.cursor()) != nullptr; };
  if (!is_found() && !search.step(store.kv(), store.change_log(), cursors_)) return;
  Task& task = connection.lookup->task;
  // In a transaction, EXEC replaces the cursor by its place.
  if (task.kind == TaskKind::kRead) {
    // It would be useless to search again.
    size_t looks = is_found() ? 0 : limits::kRedisCursorLooksMax;
    std::string packed;
    pack_with_place(packed, Unpacker(task.unit.commands.view()).next(), cursors_, connection.session.ns(),
                    store.kv(), store.change_log(), looks);
    task.unit.commands = Blob(std::move(packed));
  }
  connection.tasks.push_front(std::move(task));
  connection.lookup.reset();
}

void Server::report_place(const activity::Query& query, activity::RedisReport& report) const {
  const std::optional<int64_t> cursor =
      query.arguments.empty() ? std::nullopt : exact_number(query.arguments[0]);
  if (const std::string* position = cursor ? cursors_.remembered(static_cast<uint64_t>(*cursor)) : nullptr)
    report.list = kPlaceMark + *position;
}

}  // namespace patronus::redis
