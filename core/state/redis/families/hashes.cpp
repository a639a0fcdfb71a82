// Commands for hashes.
#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <vector>

#include "core/base/number_text.h"
#include "core/state/redis/collections.h"
#include "core/state/redis/scans.h"
#include "core/state/redis/values.h"

namespace patronus::redis {
namespace {

Object open_hash(Call& c) { return c.open(c[1], ValueType::kHash); }

std::optional<std::string_view> field_value(Call& c, const Object& hash, std::string_view name) {
  const Tree::Value payload = find_named(c, hash, name);
  return payload ? std::optional(Field::of(*payload, c.context.version).value) : std::nullopt;
}

// True if the field is new. As in Redis, only an increment keeps the field's time to live.
bool put_field(Call& c, Object& hash, std::string_view name, std::string_view value) {
  const Tree::Value old = find_named(c, hash, name);
  Field field = old ? Field::of(*old, c.context.version) : Field{hash.head.added++, {}};
  field.value = value;
  if (!c.name().starts_with("hincr")) field.time_ms = 0;
  put_named(c, hash, name, field.encoded());
  return !old;
}

std::vector<Named> fields_in_order(Call& c, const Object& hash) {
  std::vector<Named> all = all_named(c, hash);
  if (all.size() > kSmallCollection) return all;
  c.spend(all.size() * limits::kRedisFindWork);
  std::ranges::stable_sort(
      all, {}, [&](const Named& field) { return Field::of(field.payload, c.context.version).arrival; });
  return all;
}

void reply_field_value(Call& c, std::string_view payload) {
  c.text(Field::of(payload, c.context.version).value);
}

void hset(Call& c) {
  if (c.count() % 2 == 1) fail(wrong_word_count(c.name()));
  Object hash = open_hash(c);
  size_t added = 0;
  for (size_t i = 2; i < c.count(); i += 2) added += put_field(c, hash, c[i], c[i + 1]) ? 1U : 0U;
  c.save(hash, "hset");
  c.name() == "hset" ? c.number(added) : c.out.ok();
}

void hsetnx(Call& c) {
  Object hash = open_hash(c);
  if (find_named(c, hash, c[2])) return c.number(0);
  put_field(c, hash, c[2], c[3]);
  c.save(hash, "hset");
  c.number(1);
}

void hdel(Call& c) {
  Object hash = open_hash(c);
  size_t removed = 0;
  for (const std::string_view name : c.from(2)) removed += erase_named(c, hash, name) ? 1U : 0U;
  if (removed > 0) c.save(hash, "hdel");
  c.number(removed);
}

void hincrby(Call& c) {
  const int64_t step = c.integer(3);
  Object hash = open_hash(c);
  const std::optional<int64_t> before = exact_number(field_value(c, hash, c[2]).value_or("0"));
  if (!before) fail("ERR hash value is not an integer");
  const int64_t sum = checked_sum(*before, step);
  put_field(c, hash, c[2], std::to_string(sum));
  c.save(hash, "hincrby");
  c.out.number(sum);
}

void hincrbyfloat(Call& c) {
  if (!Decimal::of(c[3]) && std::isinf(c.real(3))) fail("ERR value is NaN or Infinity");
  Object hash = open_hash(c);
  const std::string sum =
      decimal_sum(c, field_value(c, hash, c[2]).value_or("0"), c[3], "ERR hash value is not a float");
  put_field(c, hash, c[2], sum);
  c.save(hash, "hincrbyfloat");
  c.text(sum);
}

void hmget(Call& c) {
  const Object hash = open_hash(c);
  if (c.name() == "hmget") c.out.array(c.count() - 2);
  for (const std::string_view name : c.from(2)) c.text_or_null(field_value(c, hash, name));
}

void hstrlen(Call& c) {
  const Object hash = open_hash(c);
  c.number(field_value(c, hash, c[2]).value_or("").size());
}

void hgetall(Call& c) {
  const Object hash = open_hash(c);
  const bool with_names = c.name() != "hvals";
  const bool with_values = c.name() != "hkeys";
  with_names&& with_values ? c.out.map(hash.size()) : c.out.array(hash.size());
  const auto reply = [with_names, with_values](Call& call, const Named& field) {
    if (with_names) call.text(field.name);
    if (with_values) reply_field_value(call, field.payload);
  };
  if (hash.size() <= kSmallCollection) {
    for (const Named& field : fields_in_order(c, hash)) reply(c, field);
    return;
  }
  end_reply_with(
      c, hash.elements.rows, {0, hash.elements.size()}, false,
      [reply, times = Object{.key = {}, .ended_ms = hash.ended_ms}](Call& call, const Tree::Entry& row) {
        if (const Named field = Collection::named(row); !times.has_ended(field.payload)) reply(call, field);
      });
}

void hrandfield(Call& c) {
  const int64_t count = c.count() == 2 ? 1 : read_random_count(c, "withvalues");
  const Object hash = open_hash(c);
  const std::vector<Named> drawn =
      count >= std::ssize(hash) ? fields_in_order(c, hash) : random_named(c, hash, count);
  if (c.count() == 2) return drawn.empty() ? c.out.null() : c.text(drawn.front().name);
  const bool with_values = c.count() == 4;
  with_values ? c.out.pairs(drawn.size()) : c.out.array(drawn.size());
  for (const Named& field : drawn) {
    if (with_values) c.out.pair();
    c.text(field.name);
    if (with_values) reply_field_value(c, field.payload);
  }
}

void hscan(Call& c) { scan_collection(c, ValueType::kHash, fields_in_order, reply_field_value); }

constexpr CommandInfo kHashCommands[] = {
    {"hdel", hdel, -3, kWrites, kOneKey, "Deletes fields", kSince2},
    {"hexists", [](Call& c) { c.number(find_named(c, open_hash(c), c[2]) ? 1 : 0); }, 3, kReads, kOneKey,
     "Tells whether a field exists", kSince2},
    {"hget", hmget, 3, kReads, kOneKey, "Returns the value of a field", kSince2},
    {"hgetall", hgetall, 2, kReads, kOneKey, "Returns all fields and values", kSince2},
    {"hincrby", hincrby, 4, kAdds, kOneKey, "Adds to the number in a field", kSince2},
    {"hincrbyfloat", hincrbyfloat, 4, kAdds, kOneKey, "Adds to a number with a fraction in a field", kSince2},
    {"hkeys", hgetall, 2, kReads, kOneKey, "Returns all fields", kSince2},
    {"hlen", [](Call& c) { c.number(open_hash(c).size()); }, 2, kReads, kOneKey, "Counts the fields",
     kSince2},
    {"hmget", hmget, -3, kReads, kOneKey, "Returns the values of several fields", kSince2},
    {"hmset", hset, -4, kAdds, kOneKey, "Sets fields", kSince2},
    {"hrandfield", hrandfield, -2, kReads, kOneKey, "Returns any fields", kSince2, "withvalues"},
    {"hscan", hscan, -3, kReads, kOneKey, "Lists fields and values, some at a time", kSince2,
     "match count novalues@4"},
    {"hset", hset, -4, kAdds, kOneKey, "Sets fields and counts the new ones", kSince2},
    {"hsetnx", hsetnx, 4, kAdds, kOneKey, "Sets a field if it doesn't exist", kSince2},
    {"hstrlen", hstrlen, 3, kReads, kOneKey, "Returns the size of a field's value", kSince2},
    {"hvals", hgetall, 2, kReads, kOneKey, "Returns all values", kSince2},
};

}  // namespace

std::span<const CommandInfo> hash_commands() { return kHashCommands; }

}  // namespace patronus::redis
