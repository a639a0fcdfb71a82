// Commands that deliver a stream's entries to the consumers of a group, and acknowledge them.
#include "core/state/redis/deliveries.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/number_text.h"
#include "core/base/protocol.h"
#include "core/state/redis/consumer_group.h"
#include "core/state/redis/families/streams.h"
#include "core/state/redis/holdings.h"
#include "core/state/redis/values.h"

namespace patronus::redis {
namespace {

// Limits of what one command delivers from all its streams. Without them, a consumer that lags far behind
// would always exceed the work limit.
constexpr size_t kDeliveredEntriesMax = 10'000;
constexpr size_t kDeliveredWorkMax = 16 * limits::kMiB / limits::kRedisBytesPerWork;  // work of the reply
constexpr size_t kCountAfterWaiting = 1'000;  // default COUNT of a blocked consumer, as in Redis
// The default count and the limits of XAUTOCLAIM.
constexpr int64_t kAutoclaimCount = 100;
constexpr int64_t kAutoclaimCountMax = INT64_MAX / 16;
constexpr int64_t kAutoclaimLooksPerCount = 10;
constexpr std::string_view kUnbalanced = "unbalanced";  // the error depends on the cluster's version

// Tracks the delivery limits of one command. The first entry always fits. Once an entry doesn't fit, no later
// entry does.
class DeliveryBudget {
 public:
  explicit DeliveryBudget(size_t entries_max) : entries_max_(entries_max) {}

  [[nodiscard]] bool take(std::string_view fields) {
    work_ += words_of_entry(fields) + fields.size() / limits::kRedisBytesPerWork;
    ++entries_;
    return !is_exceeded();
  }
  [[nodiscard]] bool is_exceeded() const {
    return entries_ > entries_max_ || (entries_ > 1 && work_ > kDeliveredWorkMax);
  }

 private:
  size_t entries_max_;
  size_t entries_ = 0;
  size_t work_ = 0;
};

Tree::Value find_entry(Call& c, const Object& stream, StreamId id) {
  c.spend(limits::kRedisFindWork);
  return stream.elements.rows.find(encode_id(id));
}

void reply_ids(Call& c, const std::vector<StreamId>& ids) {
  c.out.array(ids.size());
  for (const StreamId id : ids) c.text(id_text(id));
}

// A pending entry may have been deleted.
void reply_entries_with(Call& c, const Object& stream, const std::vector<StreamId>& ids) {
  c.out.array(ids.size());
  for (const StreamId id : ids) {
    if (const Tree::Value fields = find_entry(c, stream, id)) {
      reply_entry(c, {encode_id(id), *fields});
      continue;
    }
    c.out.array(2);
    c.text(id_text(id));
    c.out.null_array();
  }
}

// Checks one stream of XREADGROUP. Returns the id after which the consumer reads its pending entries again,
// or kLastId for new entries.
StreamId read_group_start(Call& c, const GroupRead& request, size_t number, bool has_waited) {
  const std::string_view key = request.keys[number];
  has_waited = has_waited && !c.is_redis_74();
  Value value = c.find(key);
  if (has_waited && (!value || value.item.view().type != ValueType::kStream)) fail(kStreamIsGone);
  Object stream = c.open(key, ValueType::kStream, std::move(value));
  if (!ConsumerGroup::find(c, stream, request.group)) {
    if (has_waited) fail(kGroupIsGone);
    fail(no_group_to_read(key, request.group));
  }
  if (const std::string id(request.ids[number]); id == "$" || (id == "+" && c.is_redis_74())) {
    fail("ERR The " + id +
         " ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by "
         "specifying a proper ID, or use the > ID to get new messages. The " +
         id + " ID would just return an empty result set.");
  }
  return request.ids[number] == ">" ? kLastId : read_id(request.ids[number]);
}

std::vector<StreamId> deliver_new(Call& c, const Object& stream, ConsumerGroup& group,
                                  const GroupRead& request, size_t count_max, DeliveryBudget& budget) {
  GroupPosition position = group.position();
  const Ranks left{rank_of_id(stream, position.last_delivered, true), c.length(stream)};
  if (!c.has_turn(queue_of_group(stream.key, request.group), consumers_served(left.size(), request.count)))
    return {};
  std::vector<StreamId> ids;
  stream.elements.rows.for_each(left.first, left.end, false, [&](const Tree::Entry& entry) {
    if (!budget.take(entry.value)) return false;
    ids.push_back(id_in(entry.key));
    position = group.advanced(position, ids.back());
    return ids.size() < count_max;
  });
  if (!MUTANT(kDeliverTwice)) group.set_position(position);
  if (!request.needs_ack || MUTANT(kForgetPendingEntry)) return ids;
  for (const StreamId id : ids) group.set_pending({id, request.consumer, c.context.now.wall_ms});
  return ids;
}

std::vector<StreamId> deliver_again(Call& c, const Object& stream, ConsumerGroup& group,
                                    std::string_view consumer, StreamId after, size_t count_max,
                                    DeliveryBudget& budget) {
  std::vector<StreamId> ids;
  std::vector<PendingEntry> repeated;
  group.for_each_pending(consumer, {{after, true}}, [&](const PendingEntry& entry) {
    const Tree::Value fields = find_entry(c, stream, entry.id);
    if (!budget.take(fields.value_or(""))) return false;
    ids.push_back(entry.id);
    if (fields) repeated.push_back({entry.id, consumer, c.context.now.wall_ms, entry.deliveries + 1});
    return ids.size() < count_max;
  });
  for (const PendingEntry& entry : repeated) group.set_pending(entry);
  return ids;
}

void wait_in_groups(Call& c, const GroupRead& request) {
  std::vector<std::string> queues;
  for (const std::string_view key : request.keys) queues.push_back(queue_of_group(key, request.group));
  c.wait_for(std::vector<std::string_view>(queues.begin(), queues.end()), *request.timeout_ms);
}

void xreadgroup(Call& c) {
  const GroupRead request = GroupRead::of(c.from(0));
  if (!request.error.empty())
    fail(request.error == kUnbalanced ? unbalanced_streams(c) : std::string(request.error));
  check_group_name(request.consumer);
  const bool has_waited = c.context.waiter && is_waiting(c.keys.state(), *c.context.waiter);
  const size_t count_max = request.count > 0 ? std::min(request.count, kDeliveredEntriesMax)
                           : has_waited      ? kCountAfterWaiting
                                             : kDeliveredEntriesMax;
  std::vector<StreamId> starts;
  starts.reserve(request.keys.size());
  for (size_t i = 0; i < request.keys.size(); ++i)
    starts.push_back(read_group_start(c, request, i, has_waited));
  std::vector<std::pair<Object, std::vector<StreamId>>> served;
  DeliveryBudget budget(kDeliveredEntriesMax);
  bool delivers = false;
  bool creates_consumer = false;
  for (size_t i = 0; i < request.keys.size() && !budget.is_exceeded(); ++i) {
    Object stream = open_stream(c, request.keys[i]);
    ConsumerGroup group = ConsumerGroup::find(c, stream, request.group).value();
    std::vector<StreamId> ids =
        starts[i] == kLastId
            ? deliver_new(c, stream, group, request, count_max, budget)
            : deliver_again(c, stream, group, request.consumer, starts[i], count_max, budget);
    // An empty list would tell the consumer that it has no pending entries left.
    const bool is_left_out = ids.empty() && (starts[i] == kLastId || budget.is_exceeded());
    if (is_left_out && !c.is_redis_74()) continue;
    delivers = delivers || !ids.empty();
    creates_consumer = creates_consumer || (!delivers && !group.has_consumer(request.consumer));
    if (is_left_out) {
      if (group.note_poll(request.consumer)) c.save(stream, "");
      continue;
    }
    group.touch_consumer(request.consumer, starts[i] == kLastId && request.needs_ack);
    c.save(stream, "");
    served.emplace_back(std::move(stream), std::move(ids));
  }
  if (creates_consumer && !delivers) c.count_as_adding();
  if (served.empty()) return request.timeout_ms ? wait_in_groups(c, request) : c.out.null_array();
  c.out.protocol() < 3 ? c.out.array(served.size()) : c.out.map(served.size());
  for (const auto& [stream, ids] : served) {
    if (c.out.protocol() < 3) c.out.array(2);
    c.text(stream.key);
    reply_entries_with(c, stream, ids);
  }
}

void xack(Call& c) {
  Object stream = open_stream(c, c[1]);
  std::optional<ConsumerGroup> group = ConsumerGroup::find(c, stream, c[2]);
  size_t removed = 0;
  for (const std::string_view text : group ? c.from(3) : Words())
    removed += group->remove_pending(read_id(text)) ? 1U : 0U;
  if (removed > 0) c.save(stream, "");
  c.number(removed);
}

// The logic that XCLAIM and XAUTOCLAIM share. In both, c[3] is the consumer.
class Claim {
 public:
  Claim(Call& c, Object& stream) : c_(c), stream_(stream), group_(group_after_key(c, stream)) {}

  // Gives the entry to the consumer if it has been idle long enough. A deleted entry is removed from the
  // pending list. Returns false if the reply is full.
  [[nodiscard]] bool take(StreamId id) {
    const std::optional<PendingEntry> old = group_.pending(id);
    const Tree::Value fields = find_entry(c_, stream_, id);
    if (!fields) {
      if (group_.remove_pending(id)) deleted.push_back(id);
      return true;
    }
    if (old ? idle_since(c_, old->delivered_ms) < idle_ms_min : !is_forced) return true;
    if (!wants_only_ids && !budget_.take(*fields)) return false;
    const uint64_t count = (old ? old->deliveries : 1) + (wants_only_ids ? 0 : 1);
    if (claimed.empty()) group_.touch_consumer(c_[3], true);
    group_.set_pending({id, c_[3], delivered_ms, deliveries.value_or(count)});
    claimed.push_back(id);
    return true;
  }
  // Stores the stream if anything has changed.
  void save(bool has_moved) {
    const bool is_new = claimed.empty() && c_.is_redis_74() && !group_.has_consumer(c_[3]);
    if (is_new && changes() == 0) c_.count_as_adding();
    if ((claimed.empty() && group_.note_poll(c_[3])) || has_moved || changes() > 0) c_.save(stream_, "");
  }
  [[nodiscard]] size_t changes() const { return claimed.size() + deleted.size(); }
  void reply_claimed() { wants_only_ids ? reply_ids(c_, claimed) : reply_entries_with(c_, stream_, claimed); }
  [[nodiscard]] ConsumerGroup& group() { return group_; }

 private:
  Call& c_;
  Object& stream_;
  ConsumerGroup group_;
  DeliveryBudget budget_{SIZE_MAX};  // the commands limit the number of entries

 public:
  int64_t idle_ms_min = 0;
  int64_t delivered_ms = c_.context.now.wall_ms;
  std::optional<uint64_t> deliveries;
  bool is_forced = false;
  bool wants_only_ids = false;
  std::vector<StreamId> claimed;
  std::vector<StreamId> deleted;
};

// Parses the options of XCLAIM from argument `at` on. Returns the value of LASTID, or 0-0.
StreamId read_claim_options(const Call& c, size_t at, Claim& claim) {
  const int64_t now_ms = c.context.now.wall_ms;
  StreamId last;
  for (; at < c.count(); ++at) {
    const bool has_more = at + 1 < c.count();
    if (c.is(at, "force")) {
      claim.is_forced = true;
    } else if (c.is(at, "justid")) {
      claim.wants_only_ids = true;
    } else if (c.is(at, "idle") && has_more) {
      const int64_t idle_ms = c.integer(++at, "ERR Invalid IDLE option argument for XCLAIM");
      claim.delivered_ms = idle_ms < 0 || idle_ms > now_ms ? now_ms : now_ms - idle_ms;
    } else if (c.is(at, "time") && has_more) {
      const int64_t time_ms = c.integer(++at, "ERR Invalid TIME option argument for XCLAIM");
      claim.delivered_ms = time_ms < 0 || time_ms > now_ms ? now_ms : time_ms;
    } else if (c.is(at, "retrycount") && has_more) {
      const int64_t count = c.integer(++at, "ERR Invalid RETRYCOUNT option argument for XCLAIM");
      claim.deliveries = count < 0 ? std::nullopt : std::optional(static_cast<uint64_t>(count));
    } else if (c.is(at, "lastid") && has_more) {
      last = read_id(c[++at]);
    } else {
      fail("ERR Unrecognized XCLAIM option '" + std::string(c[at]) + "'");
    }
  }
  return last;
}

void xclaim(Call& c) {
  Object stream = open_stream(c, c[1]);
  Claim claim(c, stream);
  claim.idle_ms_min = c.integer(4, "ERR Invalid min-idle-time argument for XCLAIM");
  std::vector<StreamId> ids;
  for (const std::string_view text : c.from(5)) {
    const std::optional<StreamId> id = parse_stream_id(text);
    if (!id) break;
    ids.push_back(*id);
  }
  const StreamId last = read_claim_options(c, 5 + ids.size(), claim);
  const GroupPosition position = claim.group().position();
  const bool advances = last > position.last_delivered;
  if (advances) claim.group().set_position({last, position.entries_read});
  for (const StreamId id : ids) {
    if (!claim.take(id)) break;
  }
  claim.save(advances);
  claim.reply_claimed();
}

void xautoclaim(Call& c) {
  const int64_t idle_ms_min = c.integer(4, "ERR Invalid min-idle-time argument for XAUTOCLAIM");
  const IdBound start = read_id_bound(c[5], false);
  int64_t count = kAutoclaimCount;
  bool wants_only_ids = false;
  for (size_t at = 6; at < c.count(); ++at) {
    if (c.is(at, "count") && at + 1 < c.count()) {
      constexpr std::string_view kWrongCount = "ERR COUNT must be > 0";
      count = c.integer(++at, kWrongCount);
      if (count < 1 || count > kAutoclaimCountMax) fail(kWrongCount);
    } else if (c.is(at, "justid")) {
      wants_only_ids = true;
    } else {
      fail(kSyntaxError);
    }
  }
  Object stream = open_stream(c, c[1]);
  Claim claim(c, stream);
  claim.idle_ms_min = idle_ms_min;
  claim.wants_only_ids = wants_only_ids;
  const auto pending_from = [&](IdBound low) {
    std::optional<StreamId> found;
    claim.group().for_each_pending(std::nullopt, {low}, [&](const PendingEntry& entry) {
      found = entry.id;
      return false;
    });
    return found;
  };
  // The client continues from the cursor, so a lower count changes nothing but the number of its calls.
  count = std::min(count, static_cast<int64_t>(kDeliveredEntriesMax / 2));
  std::optional<StreamId> next = pending_from(start);
  for (int64_t looks = std::min(count * kAutoclaimLooksPerCount, static_cast<int64_t>(kDeliveredEntriesMax));
       next && looks > 0 && std::cmp_less(claim.changes(), count); --looks) {
    if (!claim.take(*next)) break;
    next = pending_from({*next, true});
  }
  claim.save(false);
  c.out.array(3);
  c.text(id_text(next.value_or(StreamId{})));
  claim.reply_claimed();
  reply_ids(c, claim.deleted);
}

constexpr CommandInfo kDeliveryCommands[] = {
    {"xack", xack, -4, kWrites, kOneKey, "Acknowledges pending entries", protocol::kConsumerGroups},
    {"xautoclaim", xautoclaim, -6, kWrites, kOneKey, "Gives a consumer the pending entries that are idle",
     protocol::kConsumerGroups, "count justid"},
    {"xclaim", xclaim, -6, kWrites, kOneKey, "Gives pending entries to a consumer", protocol::kConsumerGroups,
     "idle time retrycount force justid lastid"},
    {"xreadgroup", xreadgroup, -7, kWrites | kBlocks, kNoKeys,
     "Delivers entries to a consumer of a group, or waits for them", protocol::kConsumerGroups,
     "group count block noack streams"},
};

// Reads an option that has one number.
void read_group_number(std::string_view option, std::string_view text, GroupRead& request) {
  const std::optional<int64_t> number = exact_number(text);
  if (is_word(option, "count")) {
    request.count = static_cast<size_t>(std::max<int64_t>(number.value_or(0), 0));
    if (!number) request.error = kNoInteger;
    return;
  }
  request.timeout_ms = number.value_or(0);
  if (!number) request.error = "ERR timeout is not an integer or out of range";
  if (*request.timeout_ms < 0) request.error = "ERR timeout is negative";
}

}  // namespace

GroupRead GroupRead::of(Words args) {
  GroupRead request;
  bool has_group = false;
  for (size_t at = 1; request.error.empty() && request.keys.empty(); ++at) {
    const std::string_view option = at < args.size() ? args[at] : "";
    const Words rest = args.subspan(std::min(at + 1, args.size()));
    if ((is_word(option, "count") || is_word(option, "block")) && !rest.empty()) {
      read_group_number(option, args[++at], request);
    } else if (is_word(option, "group") && rest.size() >= 2) {
      has_group = true;
      request.group = args[++at];
      request.consumer = args[++at];
    } else if (is_word(option, "noack")) {
      request.needs_ack = false;
    } else if (!is_word(option, "streams") || rest.empty()) {
      request.error = kSyntaxError;
    } else if (rest.size() % 2 == 1) {
      request.error = kUnbalanced;
    } else if (!has_group) {
      request.error = "ERR Missing GROUP option for XREADGROUP";
    } else {
      request.keys = rest.first(rest.size() / 2);
      request.ids = rest.last(rest.size() / 2);
    }
  }
  return request;
}

std::string no_group_to_read(std::string_view key, std::string_view group) {
  return "NOGROUP No such key '" + std::string(key) + "' or consumer group '" + std::string(group) +
         "' in XREADGROUP with GROUP option";
}

std::string queue_of_group(std::string_view key, std::string_view group) {
  std::string name;
  pack(name, {key, group});
  return name;
}

size_t consumers_served(size_t entries, size_t count) {
  const size_t each = count == 0 ? kCountAfterWaiting : std::min(count, kDeliveredEntriesMax);
  return (entries + each - 1) / each;
}

bool is_delivery(const Unit& unit) {
  if (unit.is_transaction || unit.ran) return false;
  Reader in(unit.commands.view());
  (void)in.varint();  // the number of words
  const std::string_view name = in.raw(in.varint());
  return is_word(name, "xreadgroup") || is_word(name, "xclaim") || is_word(name, "xautoclaim");
}

std::span<const CommandInfo> delivery_commands() { return kDeliveryCommands; }

}  // namespace patronus::redis
