// Turns a client's commands into tasks, and runs the tasks that need no other node.
#include <algorithm>
#include <span>
#include <utility>

#include "io/base/text.h"
#include "io/node/operations/no_password.h"
#include "io/services/redis/error_kinds.h"
#include "io/services/redis/sentinel.h"
#include "io/services/redis/sentinel_port.h"
#include "io/services/redis/server.h"

namespace patronus::redis {
namespace {

// True for the commands that Sentinel clients send without a login: they name themselves, ask for the master,
// and subscribe to failover events.
bool is_for_sentinel(const Task& task, const Connection& connection, Words args) {
  if (task.is(Handling::kSubscribe)) return std::ranges::all_of(args.subspan(1), is_sentinel_channel);
  if (task.info->name == "client")
    return !is_word(args[1], "list") && !is_word(args[1], "info") && !is_word(args[1], "kill");
  return task.info->name == "sentinel" || (!connection.subscriptions.empty() && task.suits_subscriber());
}

std::string too_large() {
  return "ERR a command is limited to " + std::to_string(limits::kRedisRequestBytesMax) + " bytes and " +
         std::to_string(limits::kRedisWordsMax) + " arguments; the command was ignored";
}

std::string too_large_to_block() {
  return "ERR a command is limited to " + std::to_string(limits::kRedisCommandBytesMax) +
         " bytes if it blocks; the command was ignored";
}

}  // namespace

void Server::understand(const Request& request, Conn& connection, Task& task, Now now) {
  if (connection.is_at_sentinel_port)
    return request.is_too_large ? task.fail(too_large())
                                : understand_as_sentinel(request.words, connection, task);
  Session& session = connection.session;
  const std::span<std::string_view> own = request.words;
  const bool sets_events = own.size() == 4 && is_word(own[0], "config") && is_word(own[1], "set") &&
                           is_word(own[2], "notify-keyspace-events");
  if (sets_events) own[2] = "@events";
  const Words args = sets_events ? own.subspan(2) : own;
  task.info = find_command(args);
  if (task.info != nullptr && task.info->is_internal() && !sets_events) task.info = nullptr;
  if (task.info == nullptr) task.own = find_node_command(args[0]);
  if (task.own != nullptr) task.info = &task.own->info;
  if (request.is_too_large) return task.fail(too_large());
  if (task.info == nullptr) return task.fail(unknown_command(args));
  if (!task.info->takes(args.size())) return task.fail(wrong_word_count(task.info->name));
  // A client whose token was revoked keeps its user, and must not go on in the shared databases.
  if (connection.needs_no_password && session.user.empty() && !task.is(Handling::kGreet)) {
    const std::string_view error = log_in(connection, api::identify_without_password(gateway_, now), now);
    if (!error.empty()) return task.fail(error);
  }
  const std::pair moment(now.mono, gateway_.store().applied());
  if (session.is_known() && std::exchange(connection.confirmed, moment) != moment &&
      !gateway_.confirm(session.caller, now)) {
    connection.closes = connection.is_monitor;
    session.lost_token = session.caller.user;
    log_out(connection);
  }
  const bool is_for_all = task.is(Handling::kGreet) || task.is(Handling::kQuit) ||
                          task.is(Handling::kReset) ||
                          (!session.is_known() && is_for_sentinel(task, connection, args));
  const int64_t database = connection.transaction.database().value_or(session.database);
  if (const auto refusal = is_for_all ? std::nullopt : obstacle(gateway_, session, *task.info, database, now))
    return task.fail(*refusal);
  if (connection.is_resp2_subscriber() && !task.suits_subscriber())
    return task.fail(not_for_subscribers(*task.info));
  if (!connection.was_served && task.info->name == "ping" && connection.subscriptions.empty() &&
      !gateway_.vouches(now))
    return task.fail(kNoLeader);
  if (connection.is_monitor && kind_of(task.info->flags) != TaskKind::kLocal && !task.is(Handling::kMonitor))
    return task.fail("ERR keys and channels cannot be accessed in MONITOR mode; send RESET first");
  connection.client.last_command = task.info->name;
  if (connection.client.ledger()) observe(connection, task, args, database, now);
  task.kind = task.is(Handling::kSubscribe) || task.is(Handling::kMonitor) ? TaskKind::kLocal
                                                                           : kind_of(task.info->flags);
  if (task.info->name.ends_with("publish")) connection.has_published = true;
  task.read = args;
}

std::optional<Task> Server::next_task(Conn& connection, Now now) {
  std::optional<Task> task;
  if (!connection.tasks.empty()) {
    task.emplace(std::move(connection.tasks.front()));
    connection.tasks.pop_front();
  } else if (const std::optional<Request> request = connection.reader.next()) {
    read_task(*request, connection, task.emplace(), now);
    connection.reader.release();
  }
  return task;
}

void Server::read_task(const Request& request, Conn& connection, Task& task, Now now) {
  size_t sent_bytes = 0;
  for (const std::string_view word : request.words) sent_bytes += word.size();
  understand(request, connection, task, now);
  const std::optional<uint64_t> cursor = foreign_cursor(connection, task);
  connection.transaction.take(task);
  task.foreign_cursor = cursor;
  Tracking& tracking = connection.session.tracking;
  const bool was_tracked = tracking.covers_next_read();
  // This runs the transaction's CLIENT commands.
  if (task.needs_node) complete_transaction(connection, task, now);
  if (task.unit.is_transaction) task.unit.watched = connection.watched;
  if (std::ranges::contains(task.unit.watched, Index{}, &Watched::revision))
    task.watch_set = connection.watch_set;
  task.is_tracked = was_tracked || tracking.covers_next_read();
  if (tracking.has_caching && !connection.transaction.is_open())
    tracking.has_caching = task.info != nullptr && task.info->name == "client";
  if (task.is(Handling::kExec) || task.is(Handling::kDiscard)) connection.unwatch();
  if (task.kind != TaskKind::kLocal) make_unit(connection, task);
  if (const Words unpacked = std::exchange(task.read, {}); !unpacked.empty()) {
    task.words = std::vector<std::string>(unpacked.begin(), unpacked.end());
    task.bytes += sent_bytes;
  }
  task.sent_bytes = sent_bytes;
  task.began = now.mono;
  gateway_.meter().add(limits::kRedisParsingWork + request.words.size() * limits::kLookedKeyWork +
                       work_of_bytes(task.bytes));
}

// The node answers its own commands at once, so the unit has only their replies.
void Server::complete_transaction(Conn& connection, Task& task, Now now) {
  std::string packed;
  size_t looks = 0;
  int64_t database = connection.session.database;
  Unpacker commands(task.unit.commands.view());
  for (Words args = commands.next(); !args.empty() && packed.size() <= limits::kRedisRequestBytesMax;
       args = commands.next()) {
    if (const NodeCommand* own = find_node_command(args[0])) {
      std::string reply;
      answer_own(connection, *own, args, {reply, connection.session.protocol}, false, now);
      pack(packed, {"@reply", reply});
    } else if (task.kind == TaskKind::kScript) {
      pack(packed, args);  // the leader finds the places of scans
    } else {
      database = selected_by(args).value_or(database);
      pack_with_place(packed, args, cursors_, redis_database(connection.session.first_namespace, database),
                      gateway_.store().kv(), gateway_.store().change_log(), looks);
    }
  }
  task.unit.commands = Blob(std::move(packed));
}

void Server::make_unit(Conn& connection, Task& task) {
  const StateView& store = gateway_.store();
  if (task.is(Handling::kWatch) || task.info->name == "keys") return;
  if (!task.unit.is_transaction) {
    std::string packed;
    if (task.lists() && !task.foreign_cursor) {
      size_t looks = 0;
      pack_with_place(packed, task.read, cursors_, connection.session.ns(), store.kv(), store.change_log(),
                      looks);
    } else {
      size_t bytes = 0;
      for (const std::string_view word : task.read) bytes += word.size() + 3;
      packed.reserve(bytes);
      pack(packed, task.read);
    }
    task.unit.commands = Blob(std::move(packed));
  }
  task.word_count += task.read.size() + task.unit.watched.size();
  task.read = {};
  task.unit.database = static_cast<uint8_t>(connection.session.database);
  task.bytes = task.unit.bytes();
  const size_t own_bytes = task.unit.commands.size();
  const bool is_logged = task.kind != TaskKind::kRead;
  const bool may_be_staged = is_logged && !task.blocks();
  const bool fits_entry = own_bytes <= limits::kRedisCommandBytesMax &&
                          task.bytes <= limits::kRedisCommandBytesMax + limits::kRedisInputEnough;
  task.is_staged = may_be_staged && own_bytes > 0 &&
                   (!fits_entry || UnitPieces::are_needed(own_bytes) ||
                    (task.kind == TaskKind::kWrite && task.word_count > limits::kRedisWordsAtOnce));
  if (own_bytes > limits::kRedisRequestBytesMax || task.bytes - own_bytes > limits::kRedisCommandBytesMax) {
    task.fail(too_large());
  } else if (is_logged && !fits_entry && !task.is_staged) {
    task.fail(too_large_to_block());
  }
}

void Server::answer_own(Conn& connection, const NodeCommand& command, Words args, ReplyWriter out,
                        bool may_wait, Now now) {
  if (command.answer == nullptr) return out.ok();
  const auto ask = [&](activity::Query&& query) -> const activity::Gathered* {
    if (may_wait || !query.changes_nodes()) return ask_nodes(connection, std::move(query), may_wait, now);
    out.error("ERR Command not allowed inside a transaction");
    return nullptr;
  };
  const ServerView view{gateway_,
                        options_.version,
                        connection.is_at_sentinel_port ? options_.sentinel_address : options_.address,
                        table_.limits().redis.connections,
                        now.mono - started_,
                        gateway_.vouches(now) && !gateway_.is_draining(),
                        now,
                        connection,
                        ask,
                        tracker_,
                        peaks_};
  command.answer({args, connection.session, view, out});
}

void Server::run(ConnId conn, Conn& connection, Task&& task, bool caught_up, Now now) {
  const size_t reply_at = connection.output.size();
  const std::vector<std::string_view> args = views_of(task.words);
  ReplyWriter out = connection.out();
  if (!task.error.empty()) {
    if (task.error == kNoLeader) connection.refusal = kNoLeader;
    out.error(task.error == kNoLeader ? connection.no_leader() : task.error);
  } else if (!task.reply.empty()) {
    out.simple(task.reply);
  } else if (task.is(Handling::kGreet)) {
    if (!greet(connection, task, caught_up, now)) {
      connection.group.push_back(std::move(task));
      return begin_reads(conn, false, now);
    }
  } else if (task.is(Handling::kSubscribe) || task.is(Handling::kUnsubscribe)) {
    const std::string error = channels_.change_subscriptions(conn, connection, task, now);
    if (error.empty()) return;
    return run(conn, connection, Task::failed(task.info, error), true, now);
  } else if (task.is(Handling::kMonitor)) {
    return monitoring_.begin(conn, connection, task);
  } else if (task.is(Handling::kReset)) {
    connection.unwatch();
    channels_.end_subscriptions(conn, connection, now);
    connection.transaction = {};
    tracker_.reset(connection, now);
    log_out(connection);
    connection.session = {.id = connection.session.id, .library = std::move(connection.session.library)};
    out.simple("RESET");
  } else if (task.own != nullptr) {
    if (task.is(Handling::kUnwatch)) connection.unwatch();
    connection.closes = task.is(Handling::kQuit);
    answer_own(connection, *task.own, args, out, true, now);
    if (connection.gathering) {
      connection.gathering->task = std::move(task);
      return;
    }
  } else if (connection.is_resp2_subscriber() && args.size() <= 2) {
    out.array(2);
    out.text("pong");
    out.text(args.size() == 2 ? args[1] : "");
  } else {
    Overlay keys(&gateway_.store().kv());
    Call call(keys, context_of(gateway_, connection, now), connection.output);
    call.execute(args);
    connection.session.database = call.context.database;
  }
  counter_.count(connection, task, reply_at);
}

std::string_view Server::log_in(Conn& connection, Identification&& who, Now now) {
  Session& session = connection.session;
  auto* caller = std::get_if<Caller>(&who);
  if (std::holds_alternative<CannotVouch>(who)) return connection.no_leader();
  activity::Failure failure{
      activity::Protocol::kRedis, "auth", "WRONGPASS", {}, connection.client.address.host};
  if (const auto* wrong = std::get_if<WrongCredentials>(&who))
    activity_.count_refused_login(*wrong, failure, now);
  if (caller == nullptr) return kWrongPassword;
  if (!table_.claim(connection.place, gateway_.application_of(caller->user))) {
    connection.closes = true;
    constexpr std::string_view kTooMany = "ERR max number of clients reached";
    const std::shared_ptr<activity::Ledger> ledger = activity_.ledger_of(*caller);
    ++ledger->refused;
    failure.code = kind_of_error(kTooMany).code();
    failure.reason = kind_of_error(kTooMany).reason;
    ledger->errors.add(failure, now);
    return kTooMany;
  }
  const ApiToken& token = gateway_.token_of(*caller);
  const std::string_view application =
      token.redis_namespace.empty() ? kSharedNamespace : token.redis_namespace;
  if (application != session.first_namespace) {
    connection.unwatch();
    channels_.end_subscriptions(connection.place.conn, connection, now);
  }
  session.caller = std::move(*caller);
  session.lost_token.clear();
  connection.confirmed.reset();
  join_application(connection);
  session.user = token.name;
  session.first_namespace = application;
  connection.reader.trust();
  return {};
}

bool Server::greet(Conn& connection, const Task& task, bool caught_up, Now now) {
  const auto refuse = [&](std::string_view error) {
    connection.out().error(error);
    return true;
  };
  const bool is_auth = task.info->name == "auth";
  const Result<Greeting> parsed = read_greeting(is_auth, task.words);
  if (!parsed.ok()) return refuse(parsed.message());
  const Greeting& greeting = *parsed;
  if (greeting.credentials) {
    const auto& [name, secret] = *greeting.credentials;
    // A token from a file often has a line end.
    shown::Password password{std::nullopt, trimmed(secret)};
    if (name != "default") password.name = name;
    Identification who = gateway_.identify(password, now, caught_up);
    if (std::holds_alternative<NotYet>(who)) return false;
    if (const std::string_view error = log_in(connection, std::move(who), now); !error.empty())
      return refuse(error);
  }
  if (is_auth) {
    connection.out().ok();
    return true;
  }
  answer_hello(greeting, connection);
  return true;
}

void Server::join_application(Conn& connection) {
  const std::shared_ptr<activity::Ledger> ledger = activity_.ledger_of(connection.session.caller);
  if (ledger == connection.client.ledger()) return;
  monitoring_.end(connection.place.conn, connection);
  ++ledger->accepted_redis;
  connection.client.join(ledger);
}

void Server::observe(Conn& connection, const Task& task, Words args, int64_t database, Now now) {
  activity::Ledger& ledger = *connection.client.ledger();
  // EVAL and its variants have the number of keys before the first key.
  const bool is_script = task.info->has(kRunsScripts) && args.size() > 3 && args[2] != "0";
  const size_t key_at = is_script ? 3 : static_cast<size_t>(task.info->keys.first);
  if (key_at > 0 && key_at < args.size() && ledger.keys.wants_sample())
    ledger.keys.add(redis_database(connection.session.first_namespace, database), args[key_at]);
  if (monitoring_.has_taps()) monitoring_.tap(connection, task, args, database, now);
}

void Server::log_out(Conn& connection) {
  monitoring_.end(connection.place.conn, connection);
  connection.client.join(nullptr);
  connection.session.caller = {};
}

}  // namespace patronus::redis
