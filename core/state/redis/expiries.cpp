// Commands that set or tell when keys expire.
#include "core/state/redis/expiries.h"

#include <algorithm>
#include <string>

namespace patronus::redis {
namespace {

ExpireOptions read_expire_options(const Call& c) {
  ExpireOptions options;
  for (size_t i = 3; i < c.count(); ++i) {
    bool* flag = c.is(i, "nx")   ? &options.nx
                 : c.is(i, "xx") ? &options.xx
                 : c.is(i, "gt") ? &options.gt
                 : c.is(i, "lt") ? &options.lt
                                 : nullptr;
    if (flag == nullptr) fail("ERR Unsupported option " + std::string(c[i]));
    *flag = true;
  }
  if (options.nx && (options.xx || options.gt || options.lt))
    fail("ERR NX and XX, GT or LT options at the same time are not compatible");
  if (options.gt && options.lt) fail("ERR GT and LT options at the same time are not compatible");
  return options;
}

void expire(Call& c) {
  const ExpireOptions options = read_expire_options(c);
  const int64_t end_ms = read_end(c, 2, {!c.name().starts_with('p'), c.name().ends_with("at")}, true);
  const Value value = c.find(c[1]);
  const bool is_done = value && options.permit(c.end_of(value.item.view()), end_ms);
  if (is_done) set_end(c, value, end_ms);
  c.number(is_done ? 1 : 0);
}

void persist(Call& c) {
  const Value value = c.find(c[1]);
  const bool is_done = value && value.item.view().is_temporary();
  if (is_done) set_end(c, value, 0);
  c.number(is_done ? 1 : 0);
}

void time_to_live(Call& c) {
  const Value value = c.find(c[1]);
  if (!value) return c.out.number(-2);
  const int64_t end_ms = c.end_of(value.item.view());
  if (end_ms == 0) return c.out.number(-1);
  // An entry of the log removes it, perhaps a moment later.
  int64_t ms = std::max<int64_t>(end_ms - c.context.now.lease_ms, 0);
  if (c.name().ends_with("time")) ms += c.context.now.wall_ms;
  c.out.number(c.name().starts_with('p') ? ms : (ms + kMsPerSecond / 2) / kMsPerSecond);
}

constexpr CommandInfo kExpiryCommands[] = {
    {"expire", expire, -3, kWrites, kOneKey, "Lets a key expire after seconds", kSince2, "nx xx gt lt"},
    {"expireat", expire, -3, kWrites, kOneKey, "Lets a key expire at a time in seconds", kSince2,
     "nx xx gt lt"},
    {"expiretime", time_to_live, 2, kReads, kOneKey, "Returns when a key expires, in seconds", kSince2},
    {"persist", persist, 2, kWrites, kOneKey, "Lets a key live for ever", kSince2},
    {"pexpire", expire, -3, kWrites, kOneKey, "Lets a key expire after milliseconds", kSince2, "nx xx gt lt"},
    {"pexpireat", expire, -3, kWrites, kOneKey, "Lets a key expire at a time in milliseconds", kSince2,
     "nx xx gt lt"},
    {"pexpiretime", time_to_live, 2, kReads, kOneKey, "Returns when a key expires, in milliseconds", kSince2},
    {"pttl", time_to_live, 2, kReads, kOneKey, "Returns after how many milliseconds a key expires", kSince2},
    {"ttl", time_to_live, 2, kReads, kOneKey, "Returns after how many seconds a key expires", kSince2},
};

}  // namespace

std::span<const CommandInfo> expiry_commands() { return kExpiryCommands; }

int64_t read_end(const Call& c, size_t at, TimeUnit unit, bool may_be_negative) {
  const Stamp& now = c.context.now;
  int64_t ms = c.integer(at);
  int64_t wall_ms = 0;
  // Redis refuses what it can't count in milliseconds since 1970.
  if ((ms <= 0 && !may_be_negative) || (unit.is_seconds && __builtin_mul_overflow(ms, kMsPerSecond, &ms)) ||
      __builtin_add_overflow(ms, unit.is_absolute ? 0 : now.wall_ms, &wall_ms))
    fail("ERR invalid expire time in '" + std::string(c.name()) + "' command");
  return now.lease_ms +
         std::min(std::max(wall_ms, now.wall_ms) - now.wall_ms, limits::kKeyTtlSecondsMax * kMsPerSecond);
}

void set_end(Call& c, const Value& value, int64_t end_ms) {
  KeyView content = value.item.view();
  if (end_ms != 0 && end_ms <= c.context.now.lease_ms) {
    c.erase(content.key);
    return c.notify('g', "del", content.key);
  }
  content.expires_lease_ms = end_ms;
  content.lease = {};
  c.put(content, value.elements);
  c.notify('g', end_ms == 0 ? "persist" : "expire", content.key);
}

}  // namespace patronus::redis
