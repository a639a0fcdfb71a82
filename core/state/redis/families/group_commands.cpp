// Commands that manage and describe the consumer groups of a stream.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/protocol.h"
#include "core/state/redis/consumer_group.h"
#include "core/state/redis/families/streams.h"
#include "core/state/redis/values.h"

namespace patronus::redis {
namespace {

// The options of XGROUP CREATE and SETID.
struct GroupOptions {
  bool makes_stream = false;
  uint64_t entries_read = kUnknownReads;

  // A group can't have read more entries than the stream has had.
  [[nodiscard]] GroupPosition position(const Call& c, const Object& stream, StreamId last) const {
    const bool is_limited = c.is_redis_74() && entries_read != kUnknownReads;
    return {last, is_limited ? std::min(entries_read, stream.head.added) : entries_read};
  }
};

GroupOptions read_group_options(const Call& c) {
  GroupOptions options;
  for (size_t at = 5; at < c.count(); ++at) {
    if (c.is(at, "mkstream")) {
      options.makes_stream = true;
    } else if (c.is(at, "entriesread") && at + 1 < c.count()) {
      if (c.integer(++at) < -1) fail("ERR value for ENTRIESREAD must be positive or -1");
      options.entries_read = static_cast<uint64_t>(c.integer(at));
    } else {
      fail_subcommand(c, "XGROUP");
    }
  }
  return options;
}

Object open_for_xgroup(Call& c, bool makes_stream = false) {
  Object stream = open_stream(c, c[2]);
  if (!stream.exists && !makes_stream) {
    fail(
        "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the "
        "MKSTREAM option to create an empty stream automatically.");
  }
  return stream;
}

ConsumerGroup group_of_subcommand(Call& c, Object& stream) {
  std::optional<ConsumerGroup> group = ConsumerGroup::find(c, stream, c[3]);
  if (!group)
    fail("NOGROUP No such consumer group '" + std::string(c[3]) + "' for key name '" + std::string(c[2]) +
         "'");
  return std::move(*group);
}

void xgroup_create(Call& c) {
  const GroupOptions options = read_group_options(c);
  Object stream = open_for_xgroup(c, options.makes_stream);
  if (c.count() > 8) fail_subcommand(c, "XGROUP");
  const StreamId last = c[4] == "$" ? stream.head.last : read_id(c[4]);
  if (ConsumerGroup::find(c, stream, c[3])) fail("BUSYGROUP Consumer Group name already exists");
  ConsumerGroup::create(c, stream, c[3], options.position(c, stream, last));
  c.save(stream, "xgroup-create");
  c.out.ok();
}

void xgroup_setid(Call& c) {
  const GroupOptions options = read_group_options(c);
  Object stream = open_for_xgroup(c);
  ConsumerGroup group = group_of_subcommand(c, stream);
  if (c.count() > 7) fail_subcommand(c, "XGROUP");
  const StreamId last = c[4] == "$"   ? stream.head.last
                        : c[4] == "-" ? StreamId{}
                        : c[4] == "+" ? kLastId
                                      : read_id(c[4]);
  group.set_position(options.position(c, stream, last));
  c.save(stream, "xgroup-setid");
  c.out.ok();
}

void xgroup_destroy(Call& c) {
  Object stream = open_for_xgroup(c);
  std::optional<ConsumerGroup> group = ConsumerGroup::find(c, stream, c[3]);
  if (!group) return c.number(0);
  group->destroy();
  c.save(stream, "xgroup-destroy");
  c.number(1);
}

void xgroup_createconsumer(Call& c) {
  Object stream = open_for_xgroup(c);
  ConsumerGroup group = group_of_subcommand(c, stream);
  if (group.has_consumer(c[4])) return c.number(0);
  group.touch_consumer(c[4], false);
  c.save(stream, "");
  c.number(1);
}

void xgroup_delconsumer(Call& c) {
  Object stream = open_for_xgroup(c);
  ConsumerGroup group = group_of_subcommand(c, stream);
  if (!group.has_consumer(c[4])) return c.number(0);
  c.number(group.remove_consumer(c[4]));
  c.save(stream, "xgroup-delconsumer");
}

std::vector<PendingEntry> first_pending(const ConsumerGroup& group, std::optional<std::string_view> consumer,
                                        size_t count_max, bool backwards = false) {
  std::vector<PendingEntry> found;
  const auto collect = [&](const PendingEntry& entry) {
    found.push_back(entry);
    return found.size() < count_max;
  };
  group.for_each_pending(consumer, {}, collect, backwards);
  return found;
}

void summarize_pending(Call& c, const ConsumerGroup& group) {
  c.out.array(4);
  c.number(group.pending_count());
  for (const bool is_last : {false, true}) {
    const std::vector<PendingEntry> end = first_pending(group, std::nullopt, 1, is_last);
    end.empty() ? c.out.null() : c.text(id_text(end.front().id));
  }
  if (group.pending_count() == 0) return c.out.null_array();
  std::vector<std::pair<std::string_view, size_t>> owners;
  for (const Consumer& consumer : group.consumers()) {
    if (const size_t count = group.pending_count(consumer.name); count > 0)
      owners.emplace_back(consumer.name, count);
  }
  c.out.array(owners.size());
  for (const auto& [name, count] : owners) {
    c.out.array(2);
    c.text(name);
    c.text(std::to_string(count));
  }
}

void xpending(Call& c) {
  if (c.count() == 3) {
    Object stream = open_stream(c, c[1]);
    return summarize_pending(c, group_after_key(c, stream));
  }
  if (c.count() < 6 || c.count() > 9) fail(kSyntaxError);
  const int64_t idle_ms_min = c.is(3, "idle") ? c.integer(4) : 0;
  const size_t at = c.is(3, "idle") ? 5 : 3;
  if (at + 3 > c.count()) fail(kSyntaxError);
  const int64_t count = c.integer(at + 2);
  const IdRange range{read_id_bound(c[at], false), read_id_bound(c[at + 1], true)};
  const auto consumer = at + 3 < c.count() ? std::optional(c[at + 3]) : std::nullopt;
  Object stream = open_stream(c, c[1]);
  std::vector<PendingEntry> found;
  group_after_key(c, stream).for_each_pending(consumer, range, [&](const PendingEntry& entry) {
    if (std::ssize(found) >= count) return false;
    if (idle_since(c, entry.delivered_ms) < idle_ms_min) return true;
    c.spend(limits::kRedisFindWork);
    found.push_back(entry);
    return true;
  });
  c.out.array(found.size());
  for (const PendingEntry& entry : found) {
    c.out.array(4);
    c.text(id_text(entry.id));
    c.text(entry.consumer);
    c.out.number(idle_since(c, entry.delivered_ms));
    c.number(entry.deliveries);
  }
}

void xinfo_consumers(Call& c) {
  Object stream = open_stream(c, c[2]);
  if (!stream.exists) fail(kNoSuchKey);
  const ConsumerGroup group = group_of_subcommand(c, stream);
  const std::vector<Consumer> consumers = group.consumers();
  c.out.array(consumers.size());
  for (const Consumer& consumer : consumers) {
    c.out.map(c.is_redis_74() ? 4 : 3);
    reply_field(c, "name").text(consumer.name);
    reply_field(c, "pending").number(group.pending_count(consumer.name));
    reply_field(c, "idle").out.number(idle_since(c, consumer.seen_ms));
    if (c.is_redis_74())
      reply_field(c, "inactive").out.number(consumer.active_ms < 0 ? -1 : idle_since(c, consumer.active_ms));
  }
}

// Three fields.
void reply_group_position(Call& c, const ConsumerGroup& group) {
  const auto [last, read] = group.position();
  const std::optional<uint64_t> lag = group.lag();
  reply_field(c, "last-delivered-id").text(id_text(last));
  read == kUnknownReads ? reply_field(c, "entries-read").out.null()
                        : reply_field(c, "entries-read").number(read);
  lag ? reply_field(c, "lag").number(*lag) : reply_field(c, "lag").out.null();
}

// Two fields.
void reply_pending_list(Call& c, const ConsumerGroup& group, std::optional<std::string_view> consumer,
                        size_t count_max) {
  const size_t count = group.pending_count(consumer);
  c.spend(std::min(count, count_max) * limits::kRedisFindWork);
  reply_field(c, "pel-count").number(count);
  const std::vector<PendingEntry> listed = first_pending(group, consumer, count_max);
  reply_field(c, "pending").out.array(listed.size());
  for (const PendingEntry& entry : listed) {
    c.out.array(consumer ? 3 : 4);
    c.text(id_text(entry.id));
    if (!consumer) c.text(entry.consumer);
    c.out.number(entry.delivered_ms);
    c.number(entry.deliveries);
  }
}

constexpr protocol::Version kSinceGroups = protocol::kConsumerGroups;
constexpr CommandInfo kGroupCommands[] = {
    {"xgroup|create", xgroup_create, -5, kAdds, kSubcommandKey, "Creates a consumer group", kSinceGroups,
     "mkstream entriesread"},
    {"xgroup|createconsumer", xgroup_createconsumer, 5, kAdds, kSubcommandKey, "Adds a consumer to a group",
     kSinceGroups},
    {"xgroup|delconsumer", xgroup_delconsumer, 5, kWrites, kSubcommandKey,
     "Removes a consumer with its pending entries", kSinceGroups},
    {"xgroup|destroy", xgroup_destroy, 4, kWrites, kSubcommandKey, "Removes a consumer group", kSinceGroups},
    {"xgroup|setid", xgroup_setid, -5, kWrites, kSubcommandKey, "Sets the id after which a group delivers",
     kSinceGroups, "entriesread"},
    {"xinfo|consumers", xinfo_consumers, 4, kReads, kSubcommandKey, "Lists the consumers of a group",
     kSinceGroups},
    {"xpending", xpending, -3, kReads, kOneKey, "Lists what was delivered and not acknowledged", kSinceGroups,
     "idle"},
};

}  // namespace

void reply_groups(Call& c, Object& stream) {
  const std::vector<ConsumerGroup> groups = ConsumerGroup::all(c, stream);
  c.out.array(groups.size());
  for (const ConsumerGroup& group : groups) {
    c.out.map(6);
    reply_field(c, "name").text(group.name());
    reply_field(c, "consumers").number(group.consumer_count());
    reply_field(c, "pending").number(group.pending_count());
    reply_group_position(c, group);
  }
}

void reply_full_groups(Call& c, Object& stream, size_t count_max) {
  const std::vector<ConsumerGroup> groups = ConsumerGroup::all(c, stream);
  c.out.array(groups.size());
  for (const ConsumerGroup& group : groups) {
    c.out.map(7);
    reply_field(c, "name").text(group.name());
    reply_group_position(c, group);
    reply_pending_list(c, group, std::nullopt, count_max);
    const std::vector<Consumer> consumers = group.consumers();
    reply_field(c, "consumers").out.array(consumers.size());
    for (const Consumer& consumer : consumers) {
      c.out.map(c.is_redis_74() ? 5 : 4);
      reply_field(c, "name").text(consumer.name);
      reply_field(c, "seen-time").out.number(consumer.seen_ms);
      if (c.is_redis_74()) reply_field(c, "active-time").out.number(consumer.active_ms);
      reply_pending_list(c, group, consumer.name, count_max);
    }
  }
}

std::span<const CommandInfo> group_commands() { return kGroupCommands; }

}  // namespace patronus::redis
