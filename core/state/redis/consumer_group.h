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

// Of a group or a consumer. With the rest of a row's name it fits kElementNameBytesMax.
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
  int64_t active_ms = 0;  // -1: it has never got an entry
};
struct PendingEntry {
  StreamId id;
  std::string_view consumer;
  int64_t delivered_ms = 0;
  uint64_t deliveries = 1;
};

// It changes the command's copy of the stream, which the command then saves. All methods count their work.
class ConsumerGroup {
 public:
  using PendingVisitor = std::function<bool(const PendingEntry& pending)>;

  [[nodiscard]] static std::optional<ConsumerGroup> find(Call& c, Object& stream, std::string_view name);
  // In the order of their names.
  [[nodiscard]] static std::vector<ConsumerGroup> all(Call& c, Object& stream);
  [[nodiscard]] static size_t count(const Call& c, const Object& stream);
  // The stream has no group of this name.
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
  // Records that it has asked now, and whether it has got entries. A new consumer is created, and announced
  // to subscribers.
  void touch_consumer(std::string_view consumer, bool is_served);
  // For a consumer that has asked in vain. True if that has changed the stream: the consumer is new, or was
  // last seen some seconds ago. So most such polls need no entry of the log.
  [[nodiscard]] bool note_poll(std::string_view consumer);
  // With its pending entries. Returns how many those were.
  size_t remove_consumer(std::string_view consumer);

  // Without a consumer, these cover the whole group.
  [[nodiscard]] size_t pending_count(std::optional<std::string_view> consumer = {}) const;
  // In the order of their ids, until `visit` returns false. It must not change the stream.
  void for_each_pending(std::optional<std::string_view> consumer, const IdRange& range,
                        const PendingVisitor& visit, bool backwards = false) const;
  [[nodiscard]] std::optional<PendingEntry> pending(StreamId id) const;
  // An earlier owner loses the entry. The consumer's name is no view of the stream.
  void set_pending(const PendingEntry& entry);
  // False if the entry wasn't pending.
  bool remove_pending(StreamId id);

 private:
  ConsumerGroup(Call& c, Object& stream, std::string_view name, std::string prefix)
      : c_(&c), stream_(&stream), name_(name), prefix_(std::move(prefix)) {}

  [[nodiscard]] const Tree& rows() const { return stream_->elements.rows; }
  [[nodiscard]] Ranks ranks_of(const std::string& prefix) const;
  // Of the rows that end with an entry's id: those of the consumer's index, or the pending entries.
  [[nodiscard]] std::string pending_prefix(std::optional<std::string_view> consumer = {}) const;
  void erase_row(const std::string& name);
  // Whether an entry was deleted at this id or later.
  [[nodiscard]] bool has_gap_from(StreamId id) const;
  // How many entries were added up to this id, or kUnknownReads.
  [[nodiscard]] uint64_t entries_up_to(StreamId id) const;

  Call* c_;
  Object* stream_;
  std::string name_;
  std::string prefix_;  // of the rows that have its number
};

// Fails if a group or consumer can't have this name.
void check_group_name(std::string_view name);
// The time since then; never negative.
[[nodiscard]] int64_t idle_since(const Call& c, int64_t wall_ms);
// The group that the third word names. Fails if there is none.
[[nodiscard]] ConsumerGroup group_after_key(Call& c, Object& stream);

// group_commands.cpp: the groups in the replies of XINFO GROUPS, and of XINFO STREAM FULL with at most so
// many pending entries in each list.
void reply_groups(Call& c, Object& stream);
void reply_full_groups(Call& c, Object& stream, size_t count_max);

}  // namespace patronus::redis
