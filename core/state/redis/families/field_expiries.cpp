// Commands that set or tell when the fields of a hash expire.
#include <algorithm>
#include <optional>
#include <string>

#include "core/state/kv/collections/field_ends.h"
#include "core/state/redis/collections.h"
#include "core/state/redis/expiries.h"

namespace patronus::redis {
namespace {

constexpr int64_t kLatestFieldWallMs = (int64_t{1} << 46) - 1;  // the latest expiry time that Redis accepts

// The replies for each field.
constexpr int64_t kNoSuchField = -2;
constexpr int64_t kFieldNeverEnds = -1;
constexpr int64_t kFieldIsUnchanged = 0;
constexpr int64_t kFieldIsChanged = 1;
constexpr int64_t kFieldIsDeleted = 2;

// Parses FIELDS <count> <name>... from argument `at` on, and returns the names. It also writes the reply's
// array header.
Words read_fields(Call& c, size_t at, std::string_view wrong_number) {
  if (!c.is(at, "fields") || at + 1 == c.count())
    fail("ERR Mandatory argument FIELDS is missing or not at the right position");
  const size_t count = c.at_least(1, at + 1, wrong_number);
  if (count != c.count() - at - 2)
    fail("ERR numfields should be greater than 0 and match the provided number of fields");
  c.out.array(count);
  return c.from(at + 2);
}

Words read_fields(Call& c) { return read_fields(c, 2, "ERR Number of fields must be a positive integer"); }

// The lease time (ms) at which the field expires; 0: never.
int64_t end_of_field(const Object& hash, std::string_view payload) {
  const int64_t time_ms = TimedPayload::of(payload).time_ms;
  return time_ms == 0 ? 0 : hash.head.epoch_ms + time_ms;
}

void set_end_of_field(Call& c, Object& hash, std::string_view name, std::string_view payload,
                      int64_t end_ms) {
  const int64_t time_ms = end_ms == 0 ? 0 : std::max<int64_t>(end_ms - hash.head.epoch_ms, 1);
  put_named(c, hash, name, TimedPayload::prefix(time_ms).append(TimedPayload::of(payload).rest));
}

int64_t read_end_of_fields(const Call& c) {
  const TimeUnit unit{!c.name().starts_with("hp"), c.name().ends_with("at")};
  const int64_t time = c.integer(2);
  if (time < 0) fail("ERR invalid expire time, must be >= 0");
  const int64_t latest_ms = kLatestFieldWallMs - (unit.is_absolute ? 0 : c.context.now.wall_ms);
  if (time > latest_ms / (unit.is_seconds ? kMsPerSecond : 1))
    fail("ERR invalid expire time in '" + std::string(c.name()) + "' command");
  return read_end(c, 2, unit, true);
}

void hexpire(Call& c) {
  Object hash = c.open(c[1], ValueType::kHash);
  const int64_t end_ms = read_end_of_fields(c);
  const ExpireOptions options{c.is(3, "nx"), c.is(3, "xx"), c.is(3, "gt"), c.is(3, "lt")};
  size_t fields_at = 3;
  while (c.is(fields_at, options.nx ? "nx" : options.xx ? "xx" : options.gt ? "gt" : "lt")) ++fields_at;
  const bool is_past = end_ms <= c.context.now.lease_ms;
  bool has_changed = false;
  for (const std::string_view name :
       read_fields(c, fields_at, "ERR Parameter `numFields` should be greater than 0")) {
    const Tree::Value payload = find_named(c, hash, name);
    if (!payload || !options.permit(end_of_field(hash, *payload), end_ms)) {
      c.out.number(payload ? kFieldIsUnchanged : kNoSuchField);
      continue;
    }
    if (is_past) {
      erase_named(c, hash, name);
    } else {
      set_end_of_field(c, hash, name, *payload, end_ms);
    }
    c.out.number(is_past ? kFieldIsDeleted : kFieldIsChanged);
    has_changed = true;
  }
  if (has_changed) c.save(hash, is_past ? "hdel" : "hexpire");
}

void hpersist(Call& c) {
  Object hash = c.open(c[1], ValueType::kHash);
  bool has_changed = false;
  for (const std::string_view name : read_fields(c)) {
    const Tree::Value payload = find_named(c, hash, name);
    if (!payload || end_of_field(hash, *payload) == 0) {
      c.out.number(payload ? kFieldNeverEnds : kNoSuchField);
      continue;
    }
    set_end_of_field(c, hash, name, *payload, 0);
    c.out.number(kFieldIsChanged);
    has_changed = true;
  }
  if (has_changed) c.save(hash, "hpersist");
}

// Unlike TTL, it rounds seconds up.
void httl(Call& c) {
  const Object hash = c.open(c[1], ValueType::kHash);
  for (const std::string_view name : read_fields(c)) {
    const Tree::Value payload = find_named(c, hash, name);
    const int64_t end_ms = payload ? end_of_field(hash, *payload) : 0;
    if (end_ms == 0) {
      c.out.number(payload ? kFieldNeverEnds : kNoSuchField);
      continue;
    }
    int64_t ms = std::max<int64_t>(end_ms - c.context.now.lease_ms, 0);
    if (c.name().ends_with("time")) ms += c.context.now.wall_ms;
    c.out.number(c.name().starts_with("hp") ? ms : (ms + kMsPerSecond - 1) / kMsPerSecond);
  }
}

constexpr protocol::Version kSinceFields = protocol::kFieldExpiry;
constexpr std::string_view kFieldConditions = "nx xx gt lt fields";
constexpr CommandInfo kFieldExpiryCommands[] = {
    {"hexpire", hexpire, -6, kWrites, kOneKey, "Lets fields expire after seconds", kSinceFields,
     kFieldConditions},
    {"hexpireat", hexpire, -6, kWrites, kOneKey, "Lets fields expire at a time in seconds", kSinceFields,
     kFieldConditions},
    {"hexpiretime", httl, -5, kReads, kOneKey, "Returns when fields expire, in seconds", kSinceFields,
     "fields"},
    {"hpersist", hpersist, -5, kWrites, kOneKey, "Removes the expiry times of fields", kSinceFields,
     "fields"},
    {"hpexpire", hexpire, -6, kWrites, kOneKey, "Lets fields expire after milliseconds", kSinceFields,
     kFieldConditions},
    {"hpexpireat", hexpire, -6, kWrites, kOneKey, "Lets fields expire at a time in milliseconds",
     kSinceFields, kFieldConditions},
    {"hpexpiretime", httl, -5, kReads, kOneKey, "Returns when fields expire, in milliseconds", kSinceFields,
     "fields"},
    {"hpttl", httl, -5, kReads, kOneKey, "Returns after how many milliseconds fields expire", kSinceFields,
     "fields"},
    {"httl", httl, -5, kReads, kOneKey, "Returns after how many seconds fields expire", kSinceFields,
     "fields"},
};

}  // namespace

std::span<const CommandInfo> field_expiry_commands() { return kFieldExpiryCommands; }

}  // namespace patronus::redis
