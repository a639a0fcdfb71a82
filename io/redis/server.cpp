#include "io/redis/server.h"

#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "io/base/text.h"
#include "io/gateway/version_one.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kBusy = "TRYAGAIN too many commands are under way; nothing was done";

// Why the core did nothing, or may have done nothing.
std::string_view failure_of(const WriteResult& result) {
  if (result.maybe_applied)
    return "UNCERTAIN the cluster did not confirm this write in time; it may or may not take effect";
  switch (result.outcome) {
    case Outcome::kOk:
      return {};
    case Outcome::kUnauthorized:
      return "NOAUTH Authentication required.";
    case Outcome::kForbidden:
      return "NOPERM this API token no longer permits writes";
    case Outcome::kNoLeader:
      return kNoLeader;
    case Outcome::kFull:
      return "OOM the log is full, since a disk is; nothing was done";
    case Outcome::kTooOld:
      return "ERR not every node can store such a key or value yet; finish the upgrade of all nodes first";
    default:
      return kBusy;
  }
}

}  // namespace

StoredAgain Server::stored_again(const Edit& edit, const std::string& ns) const {
  StoredAgain again;
  if (edit.kind == EditKind::kSet) again.longest = edit.value.size();
  if (edit.kind != EditKind::kAppend && edit.kind != EditKind::kKeep) return again;
  const std::optional<KeyView> record = gateway_.store().get(ns, edit.key);
  again.count = 1;
  again.bytes = record ? record->value.size() : 0;
  again.appended = edit.value.size();
  return again;
}

Task Server::understand(Request&& request, Session& session, Now now) const {
  Task task;
  task.info = find_command(request.words[0]);
  if (request.is_too_large) {
    task.error = "ERR a command has at most " + std::to_string(limits::kRedisRequestBytesMax) +
                 " bytes and " + std::to_string(limits::kRedisWordsMax) + " words; this one was ignored";
  } else if (task.info == nullptr) {
    task.error = unknown_command(request.words);
  } else if (!task.info->takes(request.words.size())) {
    task.error = wrong_word_count(task.info->name);
  } else if (std::optional<std::string> refusal = obstacle(gateway_, session, *task.info, now)) {
    task.error = std::move(*refusal);
  } else {
    for (const std::string& word : request.words) task.bytes += word.size();
    if (task.info->kind != CommandKind::kWrite) {
      task.words = std::move(request.words);
      return task;
    }
    std::variant<Write, std::string> read =
        read_write(*task.info, std::move(request.words), gateway_.cluster_stamp(now).wall_ms);
    if (auto* error = std::get_if<std::string>(&read)) {
      task.error = std::move(*error);
    } else if (version_one::lacks_room_for_edits(gateway_.store()) &&
               std::ranges::any_of(std::get<Write>(read).edits, stores_value)) {
      task.error = kOutOfMemory;
    } else {
      task.write = std::move(std::get<Write>(read));
      task.edits = task.write.edits.size();
      for (const Edit& edit : task.write.edits) task.again.add(stored_again(edit, session.ns()));
    }
  }
  return task;
}

std::optional<Task> Server::next_task(Conn& one, Now now) const {
  if (!one.tasks.empty()) {
    Task task = std::move(one.tasks.front());
    one.tasks.pop_front();
    return task;
  }
  std::optional<Request> request = one.reader.next();
  if (!request) return std::nullopt;
  return one.transaction.take(understand(std::move(*request), one.session, now));
}

void Server::work(ConnId conn, Conn& one, Now now) {
  const auto may_begin = [&] {
    return !one.is_busy && !one.closes && one.unwritten == 0 &&
           one.output.size() < limits::kRedisOutputEnough;
  };
  while (may_begin()) {
    std::optional<Task> task = next_task(one, now);
    if (!task) {
      one.refusal = {};
      if (one.reader.fault().empty()) break;
      ReplyWriter(one.output, one.session.protocol).error(one.reader.fault());
      one.closes = true;
    } else if (task->kind() == CommandKind::kLocal) {
      run(conn, one, std::move(*task), false, now);
    } else if (!one.refusal.empty()) {
      std::vector<Task> refused;
      refused.push_back(std::move(*task));
      refuse_all(one, refused, one.refusal);
    } else {
      const bool lists = task->lists();
      begin_group(conn, one, std::move(*task), now);
      // Stale reads are answered at once. Other clients must not wait for many lists.
      if (lists) {
        touch(conn, one);
        break;
      }
    }
  }
  recount(one);
}

void Server::begin_group(ConnId conn, Conn& one, Task&& first, Now now) {
  const CommandKind kind = first.kind();
  size_t bytes = first.bytes;
  size_t edits = first.edits;
  StoredAgain again = first.again;
  one.group.push_back(std::move(first));
  while (one.group.size() < limits::kRedisGroupMax && !one.group.back().returns_old() &&
         !one.group.back().lists()) {
    std::optional<Task> more = next_task(one, now);
    if (!more) break;
    bytes += more->bytes;
    edits += more->edits;
    again.add(more->again);
    if (more->kind() != kind || bytes > limits::kRedisRequestBytesMax || edits > limits::kEditsMax ||
        again.bytes > limits::kRedisKeptBytesMax || more->lists()) {
      one.tasks.push_front(std::move(*more));
      break;
    }
    one.group.push_back(std::move(*more));
  }
  kind == CommandKind::kWrite ? begin_writes(conn, one, now) : begin_reads(conn, true, now);
}

void Server::begin_reads(ConnId conn, bool may_be_stale, Now now) {
  // A node that is cut off can't know which tokens were revoked.
  const bool is_stale =
      may_be_stale && ((options_.reads_are_stale && gateway_.vouches(now)) || MUTANT(kReadOwnState));
  const Consistency consistency = is_stale ? Consistency::kStale : Consistency::kLinearizable;
  conns_.at(conn)->is_busy = true;
  ++unanswered_;
  gateway_.submit({this, RequestId{conn}}, ClientRead{{}, ReachedQuery{}, consistency, {}, {}}, now);
}

void Server::begin_writes(ConnId conn, Conn& one, Now now) {
  // A node whose disk hangs holds back what it would send to the leader, for as long as that takes.
  if (!gateway_.vouches(now)) return refuse_all(one, std::exchange(one.group, {}), kNoLeader);
  EditOp op{one.session.ns(), {}};
  size_t bytes = 0;
  for (Task& task : one.group) {
    bytes += task.bytes;
    std::move(task.write.edits.begin(), task.write.edits.end(), std::back_inserter(op.edits));
  }
  const Caller& caller = one.session.caller;
  // The answer may come at once.
  one.is_busy = true;
  ++unanswered_;
  if (gateway_.submit_counted({this, RequestId{conn}}, write_by(caller, std::move(op)), caller.user, bytes,
                              now))
    return;
  one.is_busy = false;
  --unanswered_;
  refuse_all(one, std::exchange(one.group, {}), kBusy);
}

void Server::answered(RequestId request, const Answer& answer, Now now) {
  const auto* read = std::get_if<ReadResult>(&answer);
  const auto at = conns_.find(request.value);
  if (read == nullptr || read->failure || at == conns_.end() || !for_reads_.is_spent())
    return finish(request, answer, now);
  postponed_.add(at->second->session.caller.user, {request, *read, true, now.mono});
}

void Server::finish(RequestId request, const Answer& answer, Now now) {
  const ConnId conn = request.value;
  --unanswered_;
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;  // the client is gone; its writes were done all the same
  Conn& one = *at->second;
  one.is_busy = false;
  std::vector<Task> group = std::exchange(one.group, {});
  if (const auto* write = std::get_if<WriteResult>(&answer)) {
    finish_writes(one, group, *write);
  } else if (const auto* read = std::get_if<ReadResult>(&answer)) {
    const size_t before = one.output.size();
    // A list looks at many keys, however few it returns.
    const bool lists = !group.empty() && group.back().lists();
    finish_reads(conn, one, std::move(group), *read, now);
    for_reads_.spend(one.output.size() - before + (lists ? limits::kTurnBytesMax / 16 : 0));
  }
  touch(conn, one);
}

void Server::finish_writes(Conn& one, const std::vector<Task>& group, const WriteResult& result) {
  if (const std::string_view failure = failure_of(result); !failure.empty())
    return refuse_all(one, group, failure);
  std::span<const EditResult> results = result.edits;
  for (const Task& task : group) {
    const size_t reply_at = one.output.size();
    ReplyWriter out(one.output, one.session.protocol);
    if (!task.parts.empty()) out.array(task.parts.size());
    for (const Task& part : task.parts.empty() ? std::span(&task, 1) : std::span(task.parts)) {
      answer_write(part.write.shape, results.first(part.edits), out);
      results = results.subspan(part.edits);
    }
    count(one, task.info, reply_at);
  }
}

void Server::finish_reads(ConnId conn, Conn& one, std::vector<Task>&& group, const ReadResult& read,
                          Now now) {
  if (read.failure) return refuse_all(one, group, *read.failure == ReadFailure::kBusy ? kBusy : kNoLeader);
  const std::string ns = one.session.ns();
  for (size_t i = 0; i < group.size(); ++i) {
    Task& task = group[i];
    if (one.output.size() >= limits::kRedisOutputEnough) {
      one.tasks.insert(one.tasks.begin(),
                       std::make_move_iterator(group.begin() + static_cast<std::ptrdiff_t>(i)),
                       std::make_move_iterator(group.end()));
      return;
    }
    // The token may have been revoked since the command came.
    const CommandInfo& info = task.parts.empty() ? *task.info : *task.parts.front().info;
    if (std::optional<std::string> refusal = obstacle(gateway_, one.session, info, now))
      task.error = std::move(*refusal);
    if (task.kind() == CommandKind::kLocal) {
      run(conn, one, std::move(task), true, now);
      continue;
    }
    const size_t reply_at = one.output.size();
    const ReadView view{gateway_.store(), ns, read.lease_ms, cursors_};
    if (task.parts.empty()) {
      ReplyWriter out(one.output, one.session.protocol);
      answer_read(*task.info, task.words, view, out);
    } else {
      answer_reads(task.parts, view, one);
    }
    count(one, task.info, reply_at);
  }
}

void Server::answer_reads(const std::vector<Task>& parts, const ReadView& view, Conn& one) const {
  const size_t reply_at = one.output.size();
  ReplyWriter out(one.output, one.session.protocol);
  out.array(parts.size());
  for (const Task& part : parts) {
    answer_read(*part.info, part.words, view, out);
    if (one.output.size() - reply_at <= limits::kRedisReplyBytesMax) continue;
    one.output.resize(reply_at);
    return out.error("ERR the replies of a transaction have at most " +
                     std::to_string(limits::kRedisReplyBytesMax) + " bytes together; read less at once");
  }
}

void Server::refuse_all(Conn& one, const std::vector<Task>& group, std::string_view error) {
  if (error == kNoLeader || error == kBusy) one.refusal = error;
  for (const Task& task : group) {
    const size_t reply_at = one.output.size();
    ReplyWriter(one.output, one.session.protocol).error(error);
    count(one, task.info, reply_at);
  }
}

void Server::run(ConnId conn, Conn& one, Task&& task, bool caught_up, Now now) {
  const size_t reply_at = one.output.size();
  ReplyWriter out(one.output, one.session.protocol);
  if (!task.error.empty()) {
    if (task.error == kNoLeader) one.refusal = kNoLeader;
    out.error(task.error);
  } else if (!task.reply.empty()) {
    out.simple(task.reply);
  } else if (task.info->command == Command::kExec) {
    out.array(0);  // an empty transaction
  } else if (task.info->command == Command::kAuth || task.info->command == Command::kHello) {
    if (!greet(one, task, caught_up, now)) {
      one.group.push_back(std::move(task));
      return begin_reads(conn, false, now);
    }
  } else if (task.info->command == Command::kQuit) {
    out.ok();
    one.closes = true;
  } else {
    answer_local(*task.info, task.words, one.session, {gateway_, options_.version, conns_.size(), now}, out);
  }
  count(one, task.info, reply_at);
}

bool Server::greet(Conn& one, const Task& task, bool caught_up, Now now) {
  Session& session = one.session;
  const auto refuse = [&](std::string_view error) {
    ReplyWriter(one.output, session.protocol).error(error);
    return true;
  };
  std::variant<Greeting, std::string> read = read_greeting(task.info->command, task.words);
  if (const auto* error = std::get_if<std::string>(&read)) return refuse(*error);
  const auto& greeting = std::get<Greeting>(read);
  if (greeting.credentials) {
    const auto& [name, secret] = *greeting.credentials;
    // A token from a file often has a line end.
    shown::Password password{std::nullopt, trimmed(secret)};
    if (name != "default") password.name = name;
    Identification who = gateway_.identify(password, now, caught_up);
    if (std::holds_alternative<NotYet>(who)) return false;
    auto* caller = std::get_if<Caller>(&who);
    if (caller == nullptr) return refuse(kWrongPassword);
    const ApiToken& token = gateway_.token_of(*caller);
    session.caller = std::move(*caller);
    session.user = token.name;
    session.first_namespace = token.redis_namespace.empty() ? kSharedNamespace : token.redis_namespace;
    one.reader.trust();
  }
  if (task.info->command == Command::kAuth) {
    ReplyWriter(one.output, session.protocol).ok();
    return true;
  }
  if (!session.is_known()) {
    return refuse(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH "
        "<user> "
        "<pass> option can be used to authenticate the client and select the RESP protocol version at the "
        "same time");
  }
  session.protocol = greeting.protocol.value_or(session.protocol);
  ReplyWriter out(one.output, session.protocol);
  answer_hello(greeting, session, out);
  return true;
}

void Server::count(const Conn& one, const CommandInfo* info, size_t reply_at) {
  const std::string_view name = info == nullptr ? "unknown" : info->name;
  ++metrics_.redis_commands[{name, one.output[reply_at] == '-'}];
}

}  // namespace patronus::redis
