// A consumer group of a stream. Its rows are elements of the stream, so whatever copies, counts or deletes
// the key includes them. Each name begins with a byte that no entry's does
// (core/state/kv/collections/stream_rows.h):
//
//   name of the row                         value
//   0xf0, the group's name                  its number
//   0xf1, number                            the last delivered id, and how many entries were read
//   0xf1, number, 'c', consumer             when the consumer last asked, and when it last got an entry
//   0xf1, number, 'o', consumer, entry id   nothing: it is the index of what a consumer owns
//   0xf1, number, 'p', entry id             of a pending entry: time and number of its deliveries, and its
//   owner
//
// Times are wall time. A client can store any rows with RESTORE, so nothing here relies on their agreement.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/redis/call.h"
#include "core/state/redis/families/streams.h"

namespace patronus::redis {

// The size limit of a group or consumer name. The whole row name then fits kElementNameBytesMax.
inline constexpr size_t kGroupNameBytesMax = 384;
inline constexpr uint64_t kUnknownReads = UINT64_MAX;

struct GroupPosition {
  StreamId last_delivered;
  uint64_t entries_read = kUnknownReads;
};

// The views are valid until the stream changes.
struct Consumer {
  std::string_view name;
  int64_t seen_ms = 0;
  int64_t active_ms = 0;  // when it last received an entry; -1: never
};
struct PendingEntry {
  StreamId id;
  std::string_view consumer;
  int64_t delivered_ms = 0;
  uint64_t deliveries = 1;
};

// Operates on the command's copy of the stream, which the command must then save. All methods count their
// work.
class ConsumerGroup {
 public:
  using PendingVisitor = std::function<bool(const PendingEntry& pending)>;

  [[nodiscard]] static std::optional<ConsumerGroup> find(Call& c, Object& stream, std::string_view name);
  // In the order of their names.
  [[nodiscard]] static std::vector<ConsumerGroup> all(Call& c, Object& stream);
  [[nodiscard]] static size_t count(const Call& c, const Object& stream);
  // The stream must not have a group with this name yet.
  static void create(Call& c, Object& stream, std::string_view name, const GroupPosition& position);
  // How many entries the group has yet to deliver; nullopt if the stream has no such group.
  [[nodiscard]] static std::optional<size_t> undelivered(const Collection& stream, std::string_view name);

  [[nodiscard]] const std::string& name() const { return name_; }
  void destroy();

  [[nodiscard]] GroupPosition position() const;
  void set_position(const GroupPosition& position);
  // The position after the delivery of the next entry, which has this id.
  [[nodiscard]] GroupPosition advanced(const GroupPosition& from, StreamId id) const;
  // nullopt if deleted entries make it unknown.
  [[nodiscard]] std::optional<uint64_t> lag() const;

  [[nodiscard]] size_t consumer_count() const { return ranks_of(prefix_ + 'c').size(); }
  // In the order of their names.
  [[nodiscard]] std::vector<Consumer> consumers() const;
  [[nodiscard]] bool has_consumer(std::string_view consumer) const;
  // Updates the consumer's seen time, and also its active time if `is_served`. A new consumer is created,
  // with a keyspace event.
  void touch_consumer(std::string_view consumer, bool is_served);
  // Records a poll that has returned nothing. It changes the stream, and returns true, only if the consumer
  // is new or was last seen several seconds ago. So most empty polls need no log entry.
  [[nodiscard]] bool note_poll(std::string_view consumer);
  // Removes the consumer and its pending entries. Returns the number of those entries.
  size_t remove_consumer(std::string_view consumer);

  // Without a consumer, these cover the whole group.
  [[nodiscard]] size_t pending_count(std::optional<std::string_view> consumer = {}) const;
  // Visits pending entries in the order of their ids, until `visit` returns false. `visit` must not change
  // the stream.
  void for_each_pending(std::optional<std::string_view> consumer, const IdRange& range,
                        const PendingVisitor& visit, bool backwards = false) const;
  [[nodiscard]] std::optional<PendingEntry> pending(StreamId id) const;
  // Makes the entry pending for its consumer, and takes it from a previous owner. `entry.consumer` must not
  // point into the stream.
  void set_pending(const PendingEntry& entry);
  // False if the entry wasn't pending.
  bool remove_pending(StreamId id);

 private:
  ConsumerGroup(Call& c, Object& stream, std::string_view name, std::string prefix)
      : c_(&c), stream_(&stream), name_(name), prefix_(std::move(prefix)) {}

  [[nodiscard]] const Tree& rows() const { return stream_->elements.rows; }
  [[nodiscard]] Ranks ranks_of(const std::string& prefix) const;
  // The prefix of the rows that end with an entry id: the consumer's index, or without a consumer the group's
  // pending entries.
  [[nodiscard]] std::string pending_prefix(std::optional<std::string_view> consumer = {}) const;
  void erase_row(const std::string& name);
  // Whether an entry was deleted at this id or later.
  [[nodiscard]] bool has_gap_from(StreamId id) const;
  // How many entries were added up to this id, or kUnknownReads.
  [[nodiscard]] uint64_t entries_up_to(StreamId id) const;

  Call* c_;
  Object* stream_;
  std::string name_;
  std::string prefix_;  // common prefix of this group's numbered rows
};

// Fails if a group or consumer can't have this name.
void check_group_name(std::string_view name);
// Milliseconds since `wall_ms`; never negative.
[[nodiscard]] int64_t idle_since(const Call& c, int64_t wall_ms);
// The group named by c[2], the argument after the key. Fails if it doesn't exist.
[[nodiscard]] ConsumerGroup group_after_key(Call& c, Object& stream);

// group_commands.cpp: these write the groups for XINFO GROUPS and XINFO STREAM FULL. `count_max` limits each
// list of pending entries.
void reply_groups(Call& c, Object& stream);
void reply_full_groups(Call& c, Object& stream, size_t count_max);

}  // namespace patronus::redis
