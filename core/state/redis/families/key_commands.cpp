// Commands for keys of any type, and for whole databases.
#include <array>
#include <string>
#include <vector>

#include "core/base/hash.h"
#include "core/state/kv/key_rows.h"
#include "core/state/redis/call.h"
#include "core/state/redis/expiries.h"
#include "core/state/redis/families/streams.h"
#include "core/state/redis/stepped_writes.h"
#include "core/state/rows.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kSameObjects = "ERR source and destination objects are the same";
constexpr std::string_view kWrongDump = "ERR DUMP payload version or checksum are wrong";
constexpr size_t kRandomKeysSeen = 1'000;

void delete_keys(Call& c) {
  size_t count = 0;
  for (const std::string_view key : c.from(1)) {
    if (!c.erase(key)) continue;
    c.notify('g', "del", key);
    ++count;
  }
  c.number(count);
}

void exists(Call& c) {
  size_t count = 0;
  for (const std::string_view key : c.from(1)) count += c.find(key) ? 1U : 0U;
  c.number(count);
}

void type_of(Call& c) {
  const Value value = c.find(c[1]);
  c.out.simple(value ? type_name(value.item.view().type) : "none");
}

// The value under a new key name. The source's lease may belong to another client, so the new key gets only
// its expiry time.
KeyView content_as(const Call& c, std::string_view key, const Value& value) {
  KeyView content = value.item.view();
  content.key = key;
  content.expires_lease_ms = c.end_of(content);
  content.lease = {};
  return content;
}

void put_as(Call& c, std::string_view ns, std::string_view key, const Value& value, bool is_copy) {
  KeyView content = content_as(c, key, value);
  std::string head;
  if (is_copy && content.is_collection()) {
    c.spend(value.elements.size() * limits::kRedisChangeWork, value.elements.rows.bytes());
    CollectionHead own = CollectionHead::of(content.head);
    own.id = c.keys.new_collection_id();
    content.head = head = own.encoded();
  }
  c.put(ns, content, value.elements);
}

void rename_key(Call& c) {
  const bool needs_new = c.name() == "renamenx";
  const Value value = c.find(c[1]);
  if (!value) fail(kNoSuchKey);
  const bool is_done = c[1] != c[2] && !(needs_new && c.find(c[2]));
  if (is_done) {
    c.erase(c[2]);
    c.erase(c[1]);
    put_as(c, c.ns(), c[2], value, false);
    c.notify('g', "rename_from", c[1]);
    c.notify('g', "rename_to", c[2]);
  }
  needs_new ? c.number(is_done ? 1 : 0) : c.out.ok();
}

void move_key(Call& c) {
  const std::string to = c.space(c.database(2), Action::kWrite);
  if (to == c.ns()) fail(kSameObjects);
  const Value value = c.find(c[1]);
  if (!value || c.find(to, c[1])) return c.number(0);
  c.erase(c[1]);
  put_as(c, to, c[1], value, false);
  c.notify('g', "move_from", c[1]);
  c.notify(to, 'g', "move_to", c[1]);
  c.number(1);
}

void copy_key(Call& c) {
  std::string to = c.ns();
  bool replaces = false;
  for (size_t i = 3; i < c.count(); ++i) {
    if (c.is(i, "replace")) {
      replaces = true;
    } else if (c.is(i, "db") && i + 1 < c.count()) {
      to = c.space(c.database(++i), Action::kWrite);
    } else {
      fail(kSyntaxError);
    }
  }
  if (to == c.ns() && c[1] == c[2]) fail(kSameObjects);
  const Value value = c.find(c[1]);
  if (!value || (!replaces && c.find(to, c[2]))) return c.number(0);
  if (needs_steps(c, std::array{SourceRange{value.elements.rows}}))
    return copy_in_steps(c, to, content_as(c, c[2], value), value.elements);
  put_as(c, to, c[2], value, true);
  c.notify(to, 'g', "copy_to", c[2]);
  c.number(1);
}

// Inside a log entry, the key is drawn from the first kRandomKeysSeen keys. A random rank would depend on how
// many entries were applied when a script ran.
void random_key(Call& c) {
  const auto& stored = c.keys.state().space(c.ns()).items;
  std::vector<std::string_view> found;
  const auto collect = [&](const KeyView& entry, bool is_visible) {
    c.spend(limits::kRedisFindWork);
    if (is_visible) found.push_back(entry.key);
    return found.size() < (c.context.is_in_log ? kRandomKeysSeen : 1);
  };
  if (!c.context.is_in_log && !stored.empty())
    c.keys.for_each(c.ns(), stored.after(c.random_below(stored.size()))->key(), collect);
  if (found.empty()) c.keys.for_each(c.ns(), "", collect);
  found.empty() ? c.out.null() : c.text(found[c.random_below(found.size())]);
}

void database_size(Call& c) {
  c.spend(c.keys.changes());
  c.number(c.keys.count(c.ns()));
}

void flush_databases(Call& c) {
  if (c.count() > 2 || (c.count() == 2 && !c.is(1, "sync") && !c.is(1, "async"))) fail(kSyntaxError);
  for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
    const std::string ns = redis_database(c.context.application, database);
    if ((ns != c.ns() && c.name() == "flushdb") || !c.permits(ns, Action::kWrite)) continue;
    c.spend(limits::kRedisEntryWork / 64);
    c.keys.clear(ns);
  }
  c.out.ok();
}

// Wall time minus lease time. A dump stores wall time, which means the same in another cluster.
int64_t wall_ahead_ms(const Call& c) { return c.context.now.wall_ms - c.context.now.lease_ms; }

void dump_key(Call& c) {
  const Value value = c.find(c[1]);
  if (!value) return c.out.null();
  // The bytes of a string count once, with the reply.
  c.spend(value.elements.size() * limits::kRedisVisitWork,
          value.item.view().is_string() ? 0 : value.elements.rows.bytes());
  const std::string bytes = dump_value(value, wall_ahead_ms(c));
  c.text(bytes + row_name(hash64(bytes)));
}

void restore_key(Call& c) {
  bool replaces = false;
  bool is_absolute = false;
  for (size_t i = 4; i < c.count(); ++i) {
    replaces = replaces || c.is(i, "replace");
    is_absolute = is_absolute || c.is(i, "absttl");
    if ((c.is(i, "idletime") || c.is(i, "freq")) && i + 1 < c.count()) {
      (void)c.integer(++i);  // ignored, since eviction doesn't depend on access
    } else if (!c.is(i, "replace") && !c.is(i, "absttl")) {
      fail(kSyntaxError);
    }
  }
  if (!replaces && c.find(c[1])) fail("BUSYKEY Target key name already exists.");
  if (c.integer(2) < 0) fail("ERR Invalid TTL value, must be >= 0");
  if (const auto fault = new_key_fault(c[1])) fail("ERR this key can't be stored: " + *fault);
  const int64_t end_ms = c.integer(2) == 0 ? 0 : read_end(c, 2, {false, is_absolute});
  const std::string_view bytes = c[3].substr(0, c[3].size() - std::min<size_t>(c[3].size(), 8));
  const bool is_long = bytes.starts_with(static_cast<char>(ValueType::kLongString));
  const bool is_known = !is_long || version_has_type(c.context.version, ValueType::kLongString);
  c.spend(work_to_undump(bytes, c.context.version));
  if (c[3].substr(bytes.size()) != row_name(hash64(bytes))) fail(kWrongDump);
  // The id is used up even if the value is refused, and later ids depend on that.
  const uint64_t id = c.keys.new_collection_id();
  if (!is_known) fail(kWrongDump);
  const std::optional<Value> value =
      undump_value(bytes, {.key = c[1], .expires_lease_ms = end_ms}, id, c.context.version, wall_ahead_ms(c));
  if (!value) fail(kWrongDump);
  if (value->item.view().type == ValueType::kStream && c.context.version >= protocol::kLargeElements &&
      !has_whole_entries(c, value->elements))
    fail(kWrongDump);
  c.erase(c[1]);
  if (end_ms == 0 || end_ms > c.context.now.lease_ms) {
    KeyView content = value->item.view();
    std::string head;
    if (content.type == ValueType::kStream) {
      Object stream = c.open(c[1], content.type, *value);
      stream.head.size = c.length(stream);
      content.head = head = stream.head.encoded();
    }
    c.put(content, value->elements);
    c.notify('g', "restore", c[1]);
  }
  c.out.ok();
}

void memory_usage(Call& c) {
  for (size_t i = 3; i < c.count(); i += 2) {
    if (!c.is(i, "samples") || i + 1 == c.count() || c.integer(i + 1) < 0) fail(kSyntaxError);
  }
  const Value value = c.find(c[2]);
  value ? c.number(cost_of(value.item.view())) : c.out.null();
}

void object_fact(Call& c) {
  if (!c.find(c[2])) return c.out.null();
  if (c.name() == "object|refcount") return c.number(1);
  fail("ERR Patronus has no encodings, and doesn't record how keys are used");
}

constexpr CommandInfo kKeyCommands[] = {
    // Runs the next step of a command in a long write.
    {"@resume", resume_command, 1, kWrites, kNoKeys, "", protocol::kSteppedCommands},
    {"copy", copy_key, -3, kAdds, kTwoKeys, "Copies a key", kSince2, "db replace"},
    {"dbsize", database_size, 1, kReads, kNoKeys, "Counts the keys", kSince2},
    {"del", delete_keys, -2, kWrites, kAllKeys, "Deletes keys", kSince2},
    {"dump", dump_key, 2, kReads, kOneKey, "Returns a value in a form for RESTORE", kSince2},
    {"exists", exists, -2, kReads, kAllKeys, "Counts those of the keys that exist", kSince2},
    {"flushall", flush_databases, -1, kWrites, kNoKeys, "Empties all databases that the token may write",
     kSince2, "sync async"},
    {"flushdb", flush_databases, -1, kWrites, kNoKeys, "Empties the database", kSince2, "sync async"},
    {"memory|usage", memory_usage, -3, kReads, kSubcommandKey, "Returns what a key counts in the quota",
     kSince2, "samples"},
    {"move", move_key, 3, kWrites, kOneKey, "Moves a key to another database", kSince2},
    {"object|encoding", object_fact, 3, kReads, kSubcommandKey, "Says that there are no encodings", kSince2},
    {"object|freq", object_fact, 3, kReads, kSubcommandKey, "Says that uses aren't counted", kSince2},
    {"object|idletime", object_fact, 3, kReads, kSubcommandKey, "Says that uses aren't timed", kSince2},
    {"object|refcount", object_fact, 3, kReads, kSubcommandKey, "Returns 1 for a key that exists", kSince2},
    {"randomkey", random_key, 1, kReads, kNoKeys, "Returns any key", kSince2},
    {"rename", rename_key, 3, kWrites, kTwoKeys, "Renames a key", kSince2},
    {"renamenx", rename_key, 3, kWrites, kTwoKeys, "Renames a key unless the new name is taken", kSince2},
    {"restore", restore_key, -4, kAdds, kOneKey, "Stores what DUMP has returned", kSince2,
     "replace absttl idletime freq"},
    {"touch", exists, -2, kReads, kAllKeys, "Counts those of the keys that exist", kSince2},
    {"type", type_of, 2, kReads, kOneKey, "Returns the type of a value", kSince2},
    {"unlink", delete_keys, -2, kWrites, kAllKeys, "Deletes keys", kSince2},
};

}  // namespace

std::span<const CommandInfo> key_commands() { return kKeyCommands; }

}  // namespace patronus::redis
