#include "io/services/etcd/watch.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/mutant.h"
#include "io/base/limits.h"
#include "io/node/limits.h"
#include "io/node/streams/watches.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/watch_messages.h"
#include "io/services/keys/watch.h"

namespace patronus::etcd {
namespace {

struct CancelWish {
  int64_t id = 0;
};
struct ProgressWish {};
// One that this version doesn't know is empty.
using WatchWish = std::variant<std::monostate, WatchRequest, CancelWish, ProgressWish>;

// What a watch's turn counts, in changes that it could have looked at instead.
constexpr size_t kComparesOfTurn = 50;
constexpr const char* kEmptyRange = "mvcc: watcher range is empty";

WatchWish read_wish(const Message& in) {
  const std::optional<Message> wanted = in.message({1, "create_request"});
  if (!wanted) {
    if (const auto cancel = in.message({2, "cancel_request"}))
      return CancelWish{cancel->integer({1, "watch_id"})};
    return in.has({3, "progress_request"}) ? WatchWish(ProgressWish{}) : WatchWish();
  }
  WatchRequest request;
  request.key = wanted->bytes({1, "key"});
  request.end = wanted->bytes({2, "range_end"});
  if (request.key.empty()) request.key = std::string(1, '\0');  // as in etcd
  request.start = static_cast<uint64_t>(std::max<int64_t>(wanted->integer({3, "start_revision"}), 0));
  request.reports_progress = wanted->boolean({4, "progress_notify"});
  for (const size_t filter : wanted->choices({5, "filters"}, {"NOPUT", "NODELETE"}))
    (filter == 0 ? request.skips_puts : request.skips_deletions) = true;
  request.returns_old = wanted->boolean({6, "prev_kv"});
  request.id = std::max<int64_t>(wanted->integer({7, "watch_id"}), 0);
  request.wants_fragments = wanted->boolean({8, "fragment"});
  return request;
}

bool has_empty_range(const WatchRequest& request) {
  return !request.end.empty() && request.end != kNoEnd && request.end <= request.key;
}

// What all keys of the range begin with.
std::string common_prefix(const KeyRange& range) {
  if (range.is_one_key()) return std::string(range.first);
  if (range.end == kNoEnd) return {};
  const std::string_view shared(range.first.begin(), std::ranges::mismatch(range.first, range.end).in1);
  // A range of all keys with a prefix ends with the next prefix, so the two differ in their last byte.
  const std::string_view prefix = range.first.substr(0, shared.size() + 1);
  return std::string(end_of_prefix(prefix) == range.end ? prefix : shared);
}

// Each watch is a WatchStream with its own position, so one that catches up delays no other.
class WatchesOfClient final : public Stream {
 public:
  WatchesOfClient(Client client, ConnId conn, bool resumes, Now now)
      : client_(std::move(client)),
        conn_(conn),
        resumes_(resumes),
        permit_(client_.node->gateway, client_.caller, UserRole::kMember),
        next_check_(now.mono + limits::kWatchProgressInterval) {}

  void take(WatchWish&& wish, Now now) {
    if (auto* request = std::get_if<WatchRequest>(&wish)) create(std::move(*request), now);
    if (const auto* cancelled = std::get_if<CancelWish>(&wish)) cancel(cancelled->id);
    if (std::holds_alternative<ProgressWish>(wish)) owes_progress_ = true;
  }

  void received(std::string_view message, Now now) override {
    Result<WatchWish, Error> wish = understand_one<WatchWish>(message, read_wish);
    if (auto* error = wish.if_error()) {
      ending_ = std::move(*error);
    } else {
      take(*std::move(wish), now);
    }
  }

  Next turn(const Turn& turn, std::string& out) override {
    if (ending_ || !is_permitted(turn.now)) return Next::kEnd;
    follow_imports(turn.now);
    if (turn.drains) return take_leave(turn, out);
    send_replies(out);
    while (!due_.empty() && due_.begin()->first <= turn.now.mono)
      lagging_.insert(due_.extract(due_.begin()).value().second);
    for (turns_.compared = 0;
         has_lagging() && out.size() < turn.room && turns_.compared < limits::kWatchComparesPerTurn;
         turns_.compared += kComparesOfTurn) {
      const auto next =
          turns_.unfinished ? lagging_.find(*turns_.unfinished) : lagging_.upper_bound(last_served_);
      last_served_ = lagging_.extract(next == lagging_.end() ? lagging_.begin() : next).value();
      serve(last_served_, {turn.now, turn.room - out.size()}, out);
      if (ending_ || turns_.is_broken) return Next::kEnd;
      send_replies(out);
    }
    if (!turns_.unfinished && (lagging_.empty() || MUTANT(kProgressTooEarly))) report_progress(out);
    if (watches_.empty() && (client_.encoding == Encoding::kJson || turn.is_input_done)) {
      ending_.emplace();  // all is well
      return Next::kEnd;
    }
    return has_lagging() ? Next::kContinue : Next::kWait;
  }

  [[nodiscard]] size_t memory_bytes() const override { return watch_bytes_; }
  [[nodiscard]] Instant deadline() const override {
    return due_.empty() ? next_check_ : std::min(next_check_, due_.begin()->first);
  }
  [[nodiscard]] grpc::Status ending() const override { return ending_.value_or(Stream::ending()); }

 private:
  struct One {
    std::unique_ptr<WatchStream> stream;
    const WatchRequest* request = nullptr;  // in the stream

    [[nodiscard]] size_t memory_bytes() const {
      return limits::kStreamBytes + stream->memory_bytes() + request->key.size() + request->end.size();
    }
  };

  bool is_permitted(Now now) {
    if (permit_.is_over(now) || !client_.may(Action::kRead)) return false;
    if (now.mono < next_check_) return true;
    next_check_ = now.mono + limits::kWatchProgressInterval;
    return permit_.check(now) == Permit::State::kValid;
  }

  // True if a watch that may have something to send can send it.
  [[nodiscard]] bool has_lagging() const {
    return turns_.unfinished ? lagging_.contains(*turns_.unfinished) : !lagging_.empty();
  }

  void cancel(int64_t id) {
    if (turns_.unfinished == id) {
      cancelled_ = id;
    } else if (remove(id)) {
      reply(id, [](Out& out) { out.flag({4, "canceled"}, true); });
    }
  }

  void send_replies(std::string& out) {
    if (turns_.unfinished) return;
    if (cancelled_) cancel(*std::exchange(cancelled_, std::nullopt));
    out += std::exchange(replies_, {});
  }

  Next take_leave(const Turn& turn, std::string& out) {
    ending_ = Error{Code::kUnavailable, "this node is draining; connect to another node"};
    if (turns_.unfinished) return Next::kEnd;
    out = std::exchange(replies_, {});
    client_.store().meter().add(watches_.size() * limits::kRedisFindWork);
    for (const auto& [id, one] : watches_) {
      std::string part;
      (void)one.stream->turn(turn, part);
      out += part;
    }
    return Next::kEnd;
  }

  void reply(int64_t id, const PutFields& put) {
    append_watch_response(replies_, client_, client_.store().applied(), id, put);
  }

  // Empty if it may be created.
  [[nodiscard]] std::string_view obstacle(const WatchRequest& request) const {
    if (has_empty_range(request)) return kEmptyRange;
    if (request.id != 0 && watches_.contains(request.id))
      return "mvcc: duplicate watch ID provided on the WatchStream";
    if (std::max(request.key.size(), request.end.size()) > limits::kWideKeyBytesMax + 1)
      return "the watch key exceeds the maximum key length";
    if (!client_.node->gateway.watches().has_room(client_.caller.user, 1))
      return "you have too many watches on this node; cancel some of them";
    return {};
  }

  void create(WatchRequest&& request, Now now) {
    if (const std::string_view reason = obstacle(request); !reason.empty()) {
      return reply(kNoWatch, [&](Out& out) {
        out.flag({3, "created"}, true);
        out.flag({4, "canceled"}, true);
        out.text({6, "cancel_reason"}, reason);
      });
    }
    if (request.id == 0) {
      while (watches_.contains(next_id_)) ++next_id_;
      request.id = next_id_++;
    }
    request.resumes = resumes_;
    reply(request.id, [](Out& out) { out.flag({3, "created"}, true); });
    begin(std::move(request), now);
  }

  void begin(WatchRequest&& request, Now now) {
    const int64_t id = request.id;
    const Index applied = client_.store().applied();
    // For a revision that an import has skipped, this is an index that the import has compacted.
    request.from = request.start == 0 ? applied.next() : client_.numbering().index_up_to(request.start);
    const Index from = request.from;
    // A revision of the future is waited for.
    WatchList watched{{{client_.ns, common_prefix(request.range()), from}}, std::min(applied, from.prev())};
    auto messages = std::make_unique<WatchMessages>(client_, std::move(request), turns_);
    const WatchRequest* kept = &messages->request();
    watches_[id] = {
        std::make_unique<WatchStream>(conn_, std::move(watched), client_.caller, client_.node->gateway, now,
                                      std::move(messages), [this, id] { lagging_.insert(id); }),
        kept};
    watch_bytes_ += watches_[id].memory_bytes();
    starts_.insert(from);
    lagging_.insert(id);
  }

  // A watch that waits for a revision of the future has sent nothing yet. It begins again if an import has
  // given that revision another index, or has skipped it.
  void follow_imports(Now now) {
    const EtcdNumbering& numbering = client_.numbering();
    if (std::exchange(known_jumps_, numbering.jumps.size()) == numbering.jumps.size()) return;
    client_.store().meter().add(watches_.size() * limits::kRedisFindWork);
    std::vector<WatchRequest> outdated;
    for (const auto& [id, one] : watches_) {
      if (one.request->start != 0 && numbering.index_up_to(one.request->start) != one.request->from)
        outdated.push_back(*one.request);
    }
    for (WatchRequest& request : outdated) {
      remove(request.id);
      begin(std::move(request), now);
    }
  }

  bool remove(int64_t id) {
    const auto removed = watches_.extract(id);
    if (removed.empty()) return false;
    watch_bytes_ -= removed.mapped().memory_bytes();
    lagging_.erase(id);
    due_.erase({removed.mapped().stream->deadline(), id});
    starts_.erase(starts_.find(removed.mapped().request->from));
    return true;
  }

  void serve(int64_t id, const Turn& turn, std::string& out) {
    WatchStream& stream = *watches_.at(id).stream;
    due_.erase({stream.deadline(), id});
    std::string part;
    const Next next = stream.turn(turn, part);
    out += part;
    has_missed_changes = has_missed_changes || stream.has_missed_changes;
    if (next != Next::kEnd) due_.emplace(stream.deadline(), id);
    if (next == Next::kContinue) lagging_.insert(id);
    if (next != Next::kEnd) return;
    remove(id);
    // A watch that is compacted says so. For any other reason the client must begin again with all of them.
    if (part.empty()) ending_ = Stream::ending();
  }

  // It says that all watches have all changes up to a revision, and they would resume there.
  void report_progress(std::string& out) {
    if (!watches_.empty() && client_.store().kv().is_held(client_.ns)) return;
    const Index revision = client_.node->gateway.watches().matched();
    if (std::exchange(owes_progress_, false) && (starts_.empty() || *starts_.rbegin() <= revision.next()))
      append_watch_response(out, client_, revision, kNoWatch, [](Out&) {});
  }

  Client client_;
  ConnId conn_;
  bool resumes_;
  Permit permit_;
  Instant next_check_;
  WatchTurns turns_;
  std::optional<int64_t> cancelled_;  // the unfinished watch, once it has finished
  std::map<int64_t, One> watches_;
  size_t watch_bytes_ = 0;
  std::multiset<Index> starts_;  // WatchRequest::from of each
  std::set<int64_t> lagging_;    // they may have something to send
  std::set<std::pair<Instant, int64_t>> due_;
  int64_t last_served_ = kNoWatch;
  int64_t next_id_ = 0;
  size_t known_jumps_ = 0;  // of the namespace's revisions
  std::string replies_;     // to the messages of this turn
  bool owes_progress_ = false;
  std::optional<Error> ending_;
};

}  // namespace

api::Step watch(api::View& node, api::Call& call, Now now) {
  const Client client(node, call);
  // python-etcd3 never resumes a watch, and fails at a response without events.
  auto stream =
      std::make_unique<WatchesOfClient>(client, call.conn, call.rpc && !call.rpc->is_of_python, now);
  if (call.rpc) return api::BeginStream{client.response({}), std::move(stream)};
  std::vector<WatchWish> wishes = TRY(understand_all<WatchWish>(call, Call::kStream, read_wish));
  if (!node.gateway.watches().has_room(client.caller.user, wishes.size())) return api::too_many_watches();
  for (WatchWish& wish : wishes) {
    if (std::holds_alternative<std::monostate>(wish))
      return error_response(
          {Code::kInvalidArgument, "expected a create_request; to cancel a watch, close the connection"});
    if (const auto* request = std::get_if<WatchRequest>(&wish);
        request != nullptr && has_empty_range(*request))
      return error_response({Code::kInvalidArgument, kEmptyRange});
    stream->take(std::move(wish), now);
  }
  return api::BeginStream{client.response({}), std::move(stream)};
}

}  // namespace patronus::etcd
