#include "core/state/redis/consumer_group.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "core/base/protocol.h"
#include "core/state/kv/collections/stream_rows.h"
#include "core/state/kv/key_range.h"
#include "core/state/redis/collections.h"
#include "core/state/redis/values.h"
#include "core/state/rows.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kNumberedGroupRows = "\xf1";
constexpr size_t kGroupNumberBytes = 8;
constexpr int64_t kPollsNotedEveryMs = 5'000;
// The most pending entries that one command removes together with their group or consumer. Each entry has two
// rows.
constexpr size_t kPendingRemovedMax = 50'000;
static_assert(2 * kPendingRemovedMax * limits::kRedisChangeWork < limits::kRedisWorkMax);

std::string group_name_row(std::string_view name) { return std::string(kGroupRowsBegin).append(name); }

std::string numbered_group_prefix(std::string_view number) {
  std::string prefix = std::string(kNumberedGroupRows).append(number.substr(0, kGroupNumberBytes));
  prefix.resize(kNumberedGroupRows.size() + kGroupNumberBytes);
  return prefix;
}

Ranks ranks_of_group_names(const Tree& rows) {
  return {rows.rank(kGroupRowsBegin), rows.rank(kNumberedGroupRows)};
}

GroupPosition group_position_in(const Tree& rows, const std::string& prefix) {
  Reader in(rows.find(prefix).value_or(""));
  return {{in.u64(), in.u64()}, in.u64()};
}

int64_t take_wall_ms(Reader& in) { return std::max<int64_t>(in.i64(), 0); }

// Before protocol::kRedis74, a consumer has one time.
Consumer consumer_in(std::string_view name, std::string_view value) {
  Reader in(value);
  const int64_t seen_ms = take_wall_ms(in);
  return {name, seen_ms, in.remaining() > 0 ? std::max<int64_t>(in.i64(), -1) : seen_ms};
}

PendingEntry pending_entry_in(StreamId id, std::string_view value) {
  Reader in(value);
  const int64_t delivered_ms = take_wall_ms(in);
  const uint64_t deliveries = in.u64();
  return {id, in.raw(std::min(in.remaining(), kGroupNameBytesMax)), delivered_ms, deliveries};
}

void check_pending_removal(size_t count, std::string_view owner, std::string_view remedy) {
  if (count <= kPendingRemovedMax) return;
  fail("ERR the " + std::string(owner) + " has " + std::to_string(count) + " pending entries, and at most " +
       std::to_string(kPendingRemovedMax) + " are removed at once; first " + std::string(remedy));
}

}  // namespace

void check_group_name(std::string_view name) {
  if (name.size() > kGroupNameBytesMax)
    fail("ERR the name of a group or consumer has at most " + std::to_string(kGroupNameBytesMax) + " bytes");
}

int64_t idle_since(const Call& c, int64_t wall_ms) {
  return c.context.now.wall_ms > wall_ms ? c.context.now.wall_ms - wall_ms : 0;
}

ConsumerGroup group_after_key(Call& c, Object& stream) {
  std::optional<ConsumerGroup> group = ConsumerGroup::find(c, stream, c[2]);
  if (!group)
    fail("NOGROUP No such key '" + std::string(c[1]) + "' or consumer group '" + std::string(c[2]) + "'");
  return std::move(*group);
}

std::optional<ConsumerGroup> ConsumerGroup::find(Call& c, Object& stream, std::string_view name) {
  c.spend(limits::kRedisFindWork, name.size());
  const Tree::Value number = stream.elements.rows.find(group_name_row(name));
  if (!number) return std::nullopt;
  return ConsumerGroup(c, stream, name, numbered_group_prefix(*number));
}

std::vector<ConsumerGroup> ConsumerGroup::all(Call& c, Object& stream) {
  std::vector<ConsumerGroup> groups;
  if (count(c, stream) == 0) return groups;
  for (const Tree::Entry& row :
       entries_of(c, stream.elements.rows, ranks_of_group_names(stream.elements.rows))) {
    c.spend(limits::kRedisFindWork, row.key.size());
    groups.push_back({c, stream, row.key.substr(kGroupRowsBegin.size()), numbered_group_prefix(row.value)});
  }
  return groups;
}

size_t ConsumerGroup::count(const Call& c, const Object& stream) {
  return c.context.version >= protocol::kConsumerGroups ? ranks_of_group_names(stream.elements.rows).size()
                                                        : 0;
}

void ConsumerGroup::create(Call& c, Object& stream, std::string_view name, const GroupPosition& position) {
  check_group_name(name);
  const Tree& rows = stream.elements.rows;
  const std::string_view last_row = rows.empty() ? std::string_view() : rows.at(rows.size() - 1).key;
  const uint64_t highest = last_row.starts_with(kNumberedGroupRows)
                               ? row_number(last_row.substr(0, 1 + kGroupNumberBytes)).value_or(0)
                               : 0;
  const std::string number = row_name(highest + 1);
  put_row(c, stream, group_name_row(name), number);
  ConsumerGroup(c, stream, name, numbered_group_prefix(number)).set_position(position);
}

std::optional<size_t> ConsumerGroup::undelivered(const Collection& stream, std::string_view name) {
  const Tree::Value number = stream.rows.find(group_name_row(name));
  if (!number) return std::nullopt;
  const StreamId last = group_position_in(stream.rows, numbered_group_prefix(*number)).last_delivered;
  return length_of(ValueType::kStream, stream) - stream.rows.rank(encode_id(last) + '\0');
}

void ConsumerGroup::destroy() {
  check_pending_removal(pending_count(), "group",
                        "list some with XPENDING and remove them with XACK, or delete the stream");
  erase_row(group_name_row(name_));
  remove_ranks(*c_, *stream_, ranks_of(prefix_));
}

Ranks ConsumerGroup::ranks_of(const std::string& prefix) const {
  c_->spend(2 * limits::kRedisFindWork);
  return {rows().rank(prefix), rows().rank(end_of_prefix(prefix))};
}

void ConsumerGroup::erase_row(const std::string& name) {
  c_->spend(limits::kRedisChangeWork);
  stream_->elements.rows.erase(name);
}

GroupPosition ConsumerGroup::position() const {
  c_->spend(limits::kRedisFindWork);
  return group_position_in(rows(), prefix_);
}

void ConsumerGroup::set_position(const GroupPosition& position) {
  std::string value;
  for (const uint64_t number :
       {position.last_delivered.ms, position.last_delivered.sequence, position.entries_read})
    Writer(value).u64(number);
  put_row(*c_, *stream_, prefix_, value);
}

bool ConsumerGroup::has_gap_from(StreamId id) const {
  const StreamId deleted = stream_->head.last_deleted;
  return deleted != StreamId{} && deleted >= id && c_->length(*stream_) > 0 &&
         deleted >= first_id(*c_, *stream_);
}

uint64_t ConsumerGroup::entries_up_to(StreamId id) const {
  const CollectionHead& head = stream_->head;
  if (head.added == 0) return 0;
  if (id > head.last) return kUnknownReads;
  const size_t length = c_->length(*stream_);
  if (id == head.last || length == 0) return head.added;
  if (c_->is_redis_74() && id != StreamId{} && id < head.last_deleted) return kUnknownReads;
  const StreamId first = first_id(*c_, *stream_);
  if (id > first || has_gap_from(first)) return kUnknownReads;
  return head.added - length + (id == first ? 1 : 0);
}

GroupPosition ConsumerGroup::advanced(const GroupPosition& from, StreamId id) const {
  c_->spend(limits::kRedisFindWork);
  // Redis 7.0 misses the entries that were deleted or trimmed before the group got them.
  const bool is_next =
      c_->is_redis_74() ? from.last_delivered >= first_id(*c_, *stream_) && !has_gap_from(from.last_delivered)
                        : !has_gap_from(id);
  if (from.entries_read != kUnknownReads && is_next) return {id, from.entries_read + 1};
  return {id, stream_->head.added == 0 ? from.entries_read : entries_up_to(id)};
}

std::optional<uint64_t> ConsumerGroup::lag() const {
  if (stream_->head.added == 0) return 0;
  const auto [last, counted] = position();
  if (c_->is_redis_74()) {
    const size_t length = c_->length(*stream_);
    if (length == 0 || std::max(last, stream_->head.last_deleted) < first_id(*c_, *stream_)) return length;
  }
  const uint64_t read = counted != kUnknownReads && !has_gap_from(last) ? counted : entries_up_to(last);
  return read == kUnknownReads ? std::nullopt : std::optional(stream_->head.added - read);
}

std::vector<Consumer> ConsumerGroup::consumers() const {
  std::vector<Consumer> found;
  for (const Tree::Entry& row : entries_of(*c_, rows(), ranks_of(prefix_ + 'c')))
    found.push_back(consumer_in(row.key.substr(prefix_.size() + 1), row.value));
  return found;
}

bool ConsumerGroup::has_consumer(std::string_view consumer) const {
  c_->spend(limits::kRedisFindWork, consumer.size());
  return rows().find((prefix_ + 'c').append(consumer)).has_value();
}

void ConsumerGroup::touch_consumer(std::string_view consumer, bool is_served) {
  check_group_name(consumer);
  if (!has_consumer(consumer)) c_->notify('t', "xgroup-createconsumer", stream_->key);
  std::string value;
  Writer(value).i64(c_->context.now.wall_ms);
  const std::string row = (prefix_ + 'c').append(consumer);
  if (c_->is_redis_74()) {
    const Tree::Value old = rows().find(row);
    Writer(value).i64(is_served ? c_->context.now.wall_ms : old ? consumer_in(consumer, *old).active_ms : -1);
  }
  put_row(*c_, *stream_, row, value);
}

bool ConsumerGroup::note_poll(std::string_view consumer) {
  if (!c_->is_redis_74()) return false;
  c_->spend(limits::kRedisFindWork, consumer.size());
  const Tree::Value old = rows().find((prefix_ + 'c').append(consumer));
  if (old && idle_since(*c_, consumer_in(consumer, *old).seen_ms) < kPollsNotedEveryMs) return false;
  touch_consumer(consumer, false);
  return true;
}

size_t ConsumerGroup::remove_consumer(std::string_view consumer) {
  const size_t count = pending_count(consumer);
  check_pending_removal(count, "consumer",
                        "list some with XPENDING, and remove them with XACK or move them with XCLAIM");
  c_->expect_changes(2 * count);
  const std::string owned = pending_prefix(consumer);
  const Tree before = rows();
  for (const Tree::Entry& row : entries_of(*c_, before, ranks_of(owned))) {
    erase_row(std::string(row.key));
    erase_row(pending_prefix().append(row.key.substr(owned.size())));
  }
  erase_row((prefix_ + 'c').append(consumer));
  return count;
}

// The prefix includes the length of the name, so that no consumer's prefix begins with that of another.
std::string ConsumerGroup::pending_prefix(std::optional<std::string_view> consumer) const {
  std::string prefix = prefix_ + (consumer ? 'o' : 'p');
  if (!consumer) return prefix;
  Writer(prefix).varint(consumer->size());
  return prefix.append(*consumer);
}

size_t ConsumerGroup::pending_count(std::optional<std::string_view> consumer) const {
  return ranks_of(pending_prefix(consumer)).size();
}

void ConsumerGroup::for_each_pending(std::optional<std::string_view> consumer, const IdRange& range,
                                     const PendingVisitor& visit, bool backwards) const {
  const std::string prefix = pending_prefix(consumer);
  const auto rank_of = [&](StreamId id, bool includes_it) {
    c_->spend(limits::kRedisFindWork, prefix.size());
    return rows().rank(prefix + encode_id(id) + std::string(includes_it ? 1 : 0, '\0'));
  };
  const Ranks ranks{rank_of(range.low.id, range.low.is_open), rank_of(range.high.id, !range.high.is_open)};
  rows().for_each(ranks.first, ranks.first + ranks.size(), backwards, [&](const Tree::Entry& row) {
    c_->spend(limits::kRedisVisitWork);
    const StreamId id = id_in(row.key.substr(prefix.size()));
    const std::optional<PendingEntry> entry = consumer ? pending(id) : pending_entry_in(id, row.value);
    return !entry || visit(*entry);
  });
}

std::optional<PendingEntry> ConsumerGroup::pending(StreamId id) const {
  c_->spend(limits::kRedisFindWork);
  const Tree::Value value = rows().find(pending_prefix() + encode_id(id));
  return value ? std::optional(pending_entry_in(id, *value)) : std::nullopt;
}

void ConsumerGroup::set_pending(const PendingEntry& entry) {
  const std::string id = encode_id(entry.id);
  const std::optional<PendingEntry> old = pending(entry.id);
  const bool keeps_owner = old && old->consumer == entry.consumer;
  if (old && !keeps_owner) erase_row(pending_prefix(old->consumer) + id);
  if (!keeps_owner) put_row(*c_, *stream_, pending_prefix(entry.consumer) + id, "");
  std::string value;
  Writer(value).i64(entry.delivered_ms);
  Writer(value).u64(entry.deliveries);
  put_row(*c_, *stream_, pending_prefix() + id, value.append(entry.consumer));
}

bool ConsumerGroup::remove_pending(StreamId id) {
  const std::optional<PendingEntry> old = pending(id);
  if (!old) return false;
  erase_row(pending_prefix(old->consumer) + encode_id(id));
  erase_row(pending_prefix() + encode_id(id));
  return true;
}

}  // namespace patronus::redis
