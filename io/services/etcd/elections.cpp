// etcd's lock and election services. They use the same keys as etcd's client libraries, so both kinds of
// client exclude each other: each candidate writes the key NAME/LEASE, and the oldest key wins.
#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/mutant.h"
#include "io/base/limits.h"
#include "io/node/operations/operations.h"
#include "io/node/streams/watches.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/limits.h"
#include "io/services/etcd/numbers.h"
#include "io/services/etcd/txn.h"
#include "io/services/keys/watch.h"

namespace patronus::etcd {
namespace {

constexpr Field kElectionName{1, "name"};

// The keys of all candidates.
struct Queue {
  explicit Queue(const std::string& name) : prefix(name + "/"), end(end_of_prefix(prefix)) {}

  [[nodiscard]] KeyRange range() const { return {prefix, end}; }

  std::string prefix;
  std::string end;
};

// A candidate's key in the queue, as described by a request.
struct QueueTicket {
  std::string name;
  std::string key = {};
  Index created = {};
  LeaseId lease = {};
  std::string value = {};

  [[nodiscard]] BatchStep put() const {
    return {.kind = StepKind::kPut,
            .key = key,
            .value = Blob(value),
            .content_type = std::string(kValueType),
            .lease = lease};
  }
  [[nodiscard]] BatchStep deletion() const { return {StepKind::kDelete, key, Blob(), ""}; }
  // A batch that runs `steps` only if the key has this revision.
  [[nodiscard]] BatchOp only_if(CompareTarget target, Index revision, std::vector<BatchStep> steps) const {
    return {{},
            {{key, target, CompareRelation::kEqual, revision.value, Blob()}},
            std::move(steps),
            std::vector<BatchStep>()};
  }
};

LeaseId read_lease(const Message& in, uint32_t number) {
  return LeaseId{static_cast<uint64_t>(in.integer({number, "lease"}))};
}

Error too_many_candidates() {
  return error(Code::kResourceExhausted, "too many keys have this name as a prefix");
}

// A client's request for a lock or for leadership, until it is answered.
class Candidate : public std::enable_shared_from_this<Candidate> {
 public:
  Candidate(Client client, QueueTicket ticket, bool is_lock)
      : client_(std::move(client)), ticket_(std::move(ticket)), queue_(ticket_.name), is_lock_(is_lock) {}

  api::Step begin() {
    if (ticket_.lease)
      return when_known(knows_lease(client_, ticket_.lease),
                        [self = shared_from_this()] { return self->enter(); });
    ticket_.lease = new_lease(*client_.node);
    owns_lease_ = true;
    return api::Write{
        write_by(client_.caller, LeaseOp{GrantLeaseOp{ticket_.lease, limits::kEtcdOwnLeaseSeconds * 1000}}),
        [self = shared_from_this()](const WriteResult& result, Now) {
          return result.outcome == Outcome::kOk ? self->enter() : failure_of(result);
        }};
  }

 private:
  // Writes the candidate's key. A retried request writes it again, so that the earlier request can no longer
  // delete it.
  api::Step enter() {
    std::array<char, 20> digits{};
    const auto written =
        std::to_chars(digits.begin(), digits.end(), static_cast<int64_t>(ticket_.lease.value), 16);
    ticket_.key = queue_.prefix + std::string(digits.data(), written.ptr);
    ticket_.lease = client_.numbering().stored_id(ticket_.lease);
    BatchStep put = ticket_.put();
    if (const std::optional<Error> fault = put_fault(put)) return error_response(*fault);
    return api::Write{client_.write({{}, {}, {std::move(put)}, std::nullopt}),
                      [self = shared_from_this()](const WriteResult& result, Now now) {
                        if (result.outcome != Outcome::kOk) return failure_of(result);
                        self->ticket_.created =
                            result.steps.front().record.value_or(Record{}).create_revision;
                        self->written_ = result.revision;
                        return self->check_queue(now);
                      }};
  }

  [[nodiscard]] bool exists(const std::string& key, Index created) const {
    const std::optional<KeyView> found = client_.store().get(client_.ns, key);
    return found && found->create_revision == created;
  }
  [[nodiscard]] bool is_last_writer() const {
    const std::optional<KeyView> found = client_.store().get(client_.ns, ticket_.key);
    return found && found->mod_revision == written_;
  }
  [[nodiscard]] bool must_wait() const {
    return exists(ahead_.key, ahead_.created) && exists(ticket_.key, ticket_.created);
  }

  api::Step check_queue(Now now) {
    if (!exists(ticket_.key, ticket_.created)) return lost();
    const bool has_waited = !std::exchange(ahead_, {}).key.empty();
    const bool is_complete = client_.store().kv().for_each(
        client_.ns, queue_.range(), limits::kEtcdKeysMax, [&](const KeyView& key) {
          if (key.create_revision < ticket_.created && key.create_revision > ahead_.created)
            ahead_ = {{}, std::string(key.key), key.create_revision};
          return true;
        });
    if (!is_complete) return api::Reply{error_response(too_many_candidates()), withdrawal()};
    if (ahead_.created) return pause(now);
    if (!is_last_writer()) return take_over();
    const bool is_new_win = has_waited || written_ == ticket_.created;
    if (!has_waited && !client_.store().kv().is_held(client_.ns)) return won(written_, is_new_win);
    // Confirm the win with a write: this node may lag and the lease may have expired, or a long range
    // deletion may not have reached the key yet.
    return api::Write{client_.write(ticket_.only_if(CompareTarget::kModRevision, written_, {})),
                      [self = shared_from_this(), is_new_win](const WriteResult& result, Now) {
                        if (result.outcome != Outcome::kOk) return failure_of(result);
                        return result.succeeded ? self->won(result.revision, is_new_win) : self->take_over();
                      }};
  }

  // Another request with the same lease has written the key. Write it again, so that the other request can't
  // delete the key after this request has won.
  api::Step take_over() {
    return api::Write{
        client_.write(ticket_.only_if(CompareTarget::kCreateRevision, ticket_.created, {ticket_.put()})),
        [self = shared_from_this()](const WriteResult& result, Now) {
          if (result.outcome != Outcome::kOk) return failure_of(result);
          return result.succeeded ? self->won(result.revision, false) : self->lost();
        }};
  }

  api::Step pause(Now now) {
    return api::Pause{now.mono + limits::kEtcdWaitCheck,
                      [self = shared_from_this()](api::Pause::Reason reason, Now later) {
                        return self->resume(reason, later);
                      },
                      [self = shared_from_this()] { return !self->must_wait(); }};
  }

  // When the node drains, a client with its own lease keeps its position in the queue, and can continue on
  // another node.
  api::Step resume(api::Pause::Reason reason, Now now) {
    api::Problem busy =
        api::Problem::unavailable("busy", "this node is draining, or too many clients are waiting");
    if (reason == api::Pause::Reason::kClientLeft) return api::Reply{busy, withdrawal()};
    if (reason == api::Pause::Reason::kEnding) {
      if (client_.node->gateway.is_draining() && !owns_lease_) return busy;
      return api::Reply{busy, withdrawal()};
    }
    if (!client_.node->gateway.vouches(now)) return api::cannot_vouch();
    if (!client_.may(Action::kWrite)) return api::Reply{error_response(permission_denied()), withdrawal()};
    return must_wait() ? pause(now) : check_queue(now);
  }

  [[nodiscard]] WriteOp withdrawal() const {
    BatchOp batch =
        MUTANT(kWithdrawRepeated)
            ? ticket_.only_if(CompareTarget::kCreateRevision, ticket_.created, {ticket_.deletion()})
            : ticket_.only_if(CompareTarget::kModRevision, written_, {ticket_.deletion()});
    batch.ns = client_.ns;
    return batch;
  }

  // `is_new_win` is true if the client can only learn from this response that it has won. The key is then
  // deleted if the response can't be delivered.
  [[nodiscard]] api::Step won(Index revision, bool is_new_win) const {
    http::Response response = client_.respond(revision, [&](Out& out) {
      if (is_lock_) return out.bytes({2, "key"}, ticket_.key);
      out.message({2, "leader"}, [&] {
        out.bytes(kElectionName, ticket_.name);
        out.bytes({2, "key"}, ticket_.key);
        out.revision({3, "rev"}, ticket_.created);
        out.lease({4, "lease"}, ticket_.lease);
      });
    });
    if (!is_new_win) return response;
    return api::Reply{std::move(response), withdrawal(), true};
  }

  [[nodiscard]] api::Step lost() const {
    return error_response(
        {Code::kUnknown, is_lock_ ? "mutex: session is expired" : "election: session is expired"});
  }

  Client client_;
  QueueTicket ticket_;
  Queue queue_;
  bool is_lock_;
  bool owns_lease_ = false;  // the client sent no lease, so this request created one
  Index written_;            // the revision at which this request wrote the key
  QueueTicket ahead_;        // the candidate directly ahead in the queue
};

template <bool kIsLock>
api::Step compete(api::View& node, api::Call& call, Now) {
  QueueTicket ticket = TRY(understand<QueueTicket>(call, [](const Message& in) {
    return QueueTicket{.name = in.bytes(kElectionName),
                       .lease = read_lease(in, 2),
                       .value = kIsLock ? "" : in.bytes({3, "value"})};
  }));
  return std::make_shared<Candidate>(Client(node, call), std::move(ticket), kIsLock)->begin();
}

api::Step unlock(api::View& node, api::Call& call, Now) {
  const QueueTicket ticket = TRY(
      understand<QueueTicket>(call, [](const Message& in) { return QueueTicket{{}, in.bytes({1, "key"})}; }));
  if (const std::optional<Error> fault = put_fault(ticket.put())) return error_response(*fault);
  return Client(node, call).run({{}, {}, {ticket.deletion()}, std::nullopt}, [](Out&, const WriteResult&) {});
}

Result<QueueTicket, Error> read_leader(const Message& in) {
  const std::optional<Message> leader = in.message({1, "leader"});
  if (!leader) return Error{Code::kUnknown, "\"leader\" field must be provided"};
  QueueTicket ticket{{},
                     leader->bytes({2, "key"}),
                     Index{static_cast<uint64_t>(leader->integer({3, "rev"}))},
                     read_lease(*leader, 4),
                     in.bytes({2, "value"})};
  if (std::optional<Error> fault = put_fault(ticket.put())) return std::move(*fault);
  return ticket;
}

api::Step write_as_leader(const Client& client, BatchOp&& batch) {
  return api::Write{client.write(std::move(batch)), [client](const WriteResult& result, Now) -> api::Step {
                      if (result.outcome != Outcome::kOk) return failure_of(result);
                      if (!result.succeeded) return error_response({Code::kUnknown, "election: not leader"});
                      return client.respond(result.revision, [](Out&) {});
                    }};
}

api::Step proclaim(api::View& node, api::Call& call, Now) {
  const QueueTicket ticket = TRY(understand<QueueTicket>(call, read_leader));
  return run_translated(Client(node, call),
                        ticket.only_if(CompareTarget::kCreateRevision, ticket.created, {ticket.put()}),
                        write_as_leader);
}

api::Step resign(api::View& node, api::Call& call, Now) {
  const QueueTicket ticket = TRY(understand<QueueTicket>(call, read_leader));
  return run_translated(Client(node, call),
                        ticket.only_if(CompareTarget::kCreateRevision, ticket.created, {ticket.deletion()}),
                        [](const Client& client, BatchOp&& batch) {
                          return client.run(std::move(batch), [](Out&, const WriteResult&) {});
                        });
}

struct Winner {
  std::optional<KeyView> key;
  size_t scanned = 0;  // keys scanned; above limits::kEtcdKeysMax, `key` is not valid
};

Winner winner_of(const KeysAt& keys) {
  Winner winner;
  keys.scan([&](const KeyView& key, bool exists) {
    if (exists && (!winner.key || key.create_revision < winner.key->create_revision)) winner.key = key;
    return ++winner.scanned <= limits::kEtcdKeysMax;
  });
  return winner;
}

PutFields leader_fields(const KeyView& key) {
  return [&key](Out& out) { out.message({2, "kv"}, [&] { put_key(out, key); }); };
}

// A message for each revision that has given the election another leader or value.
class LeaderMessages final : public WatchFormat {
 public:
  // `last_sent` is the mod_revision of the leader key that the client already has.
  LeaderMessages(Client client, Queue queue, Index last_sent)
      : client_(std::move(client)), queue_(std::move(queue)), last_sent_(last_sent) {}

  std::string next(WatchList& watched, const ChangeLog& log, Index applied, size_t bytes_max) override {
    const ChangeList changes = log.to_watch(client_.ns, watched.seen);
    std::string text;
    size_t compared = 0;
    auto at = changes.after(watched.seen);
    while (at != changes.end() && text.size() < bytes_max && compared < limits::kWatchComparesPerTurn) {
      watched.seen = at->revision;
      const auto first = std::exchange(at, changes.after(watched.seen));
      const auto count = static_cast<size_t>(at - first);
      compared += count;
      // After a long deletion, it is less work to look for the leader.
      const bool concerns = has_skipped_ || count > limits::kWatchComparesPerTurn ||
                            std::any_of(first, at, [&](const KeyChange& change) {
                              return change.key().starts_with(queue_.prefix);
                            });
      if (concerns) compared += static_cast<size_t>(changes.end() - at) + append_leader(watched.seen, text);
    }
    if (at == changes.end()) watched.seen = std::max(watched.seen, changes.last(applied));
    return text;
  }
  [[nodiscard]] std::string progress(const WatchList&, bool) override { return {}; }
  [[nodiscard]] std::string compacted(Index) const override { return {}; }

 private:
  // Appends a message to `text` if the leader or its value has changed at `revision`. Returns the number of
  // keys scanned.
  size_t append_leader(Index revision, std::string& text) {
    const std::optional<KeysAt> keys = client_.store().keys_at(client_.ns, queue_.range(), revision);
    has_skipped_ = !keys;
    const Winner winner = keys ? winner_of(*keys) : Winner();
    if (winner.key && winner.scanned <= limits::kEtcdKeysMax &&
        std::exchange(last_sent_, winner.key->mod_revision) != winner.key->mod_revision)
      client_.append(text, Call::kStream, revision, leader_fields(*winner.key));
    return winner.scanned;
  }

  Client client_;
  Queue queue_;
  Index last_sent_;
  bool has_skipped_ = false;  // the last revision was skipped because it is no longer in the history
};

api::Step observe_from(const Client& client, ConnId conn, const Queue& queue,
                       const std::optional<KeyView>& leader, Now now) {
  Gateway& gateway = client.node->gateway;
  if (!gateway.watches().has_room(client.caller.user, 1)) return api::too_many_watches();
  const Index applied = client.store().applied();
  std::string first;
  if (leader) client.append(first, Call::kStream, applied, leader_fields(*leader));
  auto messages = std::make_unique<LeaderMessages>(client, queue, leader ? leader->mod_revision : Index{});
  return api::BeginStream{
      client.response(std::move(first)),
      std::make_unique<WatchStream>(conn, WatchList{{{client.ns, queue.prefix, applied.next()}}, applied},
                                    client.caller, gateway, now, std::move(messages))};
}

template <bool kObserves>
api::Step leader(api::View& node, api::Call& call, Now) {
  const std::string name =
      TRY(understand<std::string>(call, [](const Message& in) { return in.bytes(kElectionName); }));
  return read_then(
      Consistency::kLinearizable,
      [client = Client(node, call), conn = call.conn, queue = Queue(name)](Now now) -> api::Step {
        const Winner winner = winner_of(KeysAt(client.store().kv(), client.ns, queue.range()));
        if (winner.scanned > limits::kEtcdKeysMax) return error_response(too_many_candidates());
        if (kObserves) return observe_from(client, conn, queue, winner.key, now);
        if (!winner.key) return error_response({Code::kUnknown, "election: no leader"});
        return client.respond(leader_fields(*winner.key));
      });
}

const api::Operation kElectionOperations[] = {
    {.route = method_at("/v3/lock/lock"),
     .id = "etcdLock",
     .summary = "Acquire a lock, waiting if necessary (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .results = {{200, "A LockResponse."}},
     .errors = {400, 404, 409},
     .handler = compete<true>},
    {.route = method_at("/v3/lock/unlock"),
     .id = "etcdUnlock",
     .summary = "Release a lock (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .results = {{200, "An UnlockResponse."}},
     .errors = {400},
     .handler = unlock},
    {.route = method_at("/v3/election/campaign"),
     .id = "etcdCampaign",
     .summary = "Campaign in an election and wait until elected (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .body = {.schema = object(kMessage), .is_optional = true, .is_large = true},
     .results = {{200, "A CampaignResponse."}},
     .errors = {400, 404, 409},
     .handler = compete<false>},
    {.route = method_at("/v3/election/proclaim"),
     .id = "etcdProclaim",
     .summary = "Update the election leader's value (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .body = {.schema = object(kMessage), .is_optional = true, .is_large = true},
     .results = {{200, "A ProclaimResponse."}},
     .errors = {400, 404, 409},
     .handler = proclaim},
    {.route = method_at("/v3/election/resign"),
     .id = "etcdResign",
     .summary = "Resign from an election (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .results = {{200, "A ResignResponse."}},
     .errors = {400, 409},
     .handler = resign},
    {.route = method_at("/v3/election/leader"),
     .id = "etcdLeader",
     .summary = "Get the current leader of an election (etcd v3 API)",
     .need = api::Need::kViewer,
     .in_etcd_namespace = true,
     .writes = false,
     .results = {{200, "A LeaderResponse."}},
     .errors = {400, 409, 429},
     .handler = leader<false>},
    {.route = method_at("/v3/election/observe", nullptr),
     .id = "etcdObserve",
     .summary = "Stream the leader changes of an election (etcd v3 API)",
     .need = api::Need::kViewer,
     .in_etcd_namespace = true,
     .writes = false,
     .results = {{200, "One line of JSON per LeaderResponse."}},
     .errors = {400, 429},
     .handler = leader<true>},
};

}  // namespace
}  // namespace patronus::etcd

namespace patronus::api {
std::span<const Operation> etcd_election_operations() { return etcd::kElectionOperations; }
}  // namespace patronus::api
