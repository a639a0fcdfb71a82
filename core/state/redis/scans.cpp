#include "core/state/redis/scans.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/state/rows.h"

namespace patronus::redis {
namespace {

constexpr uint64_t kCursorMask = (uint64_t{1} << 53) - 1;
constexpr std::string_view kInvalidCursor = "ERR invalid cursor";
// A scan position is either kAfterKey followed by the last listed key, or kUnknownPlace if the cursor is
// unknown.
constexpr char kAfterKey = '>';
constexpr std::string_view kUnknownPlace = "?";
// Redis returns a collection up to this size at once.
constexpr size_t kScannedAtOnce = 128;

uint64_t cursor_of(std::string_view ns, std::string_view key) {
  const uint64_t cursor = hash64(key, hash64(ns)) & kCursorMask;
  return cursor == 0 ? 1 : cursor;  // 0 means the beginning, and the end
}

// Counts a scanned key in `looks`; a long key counts as several. Returns false above the limit.
bool count_scanned(std::string_view key, const Keys& keys, size_t& looks) {
  const size_t weight = 1 + key.size() / 256;
  keys.meter().add(weight * limits::kLookedKeyWork);
  return (looks += weight) <= limits::kRedisCursorLooksMax;
}

// Looks at `keys_max` keys after `after` for the one that the cursor names, and returns the key before it.
std::optional<std::string> key_before(uint64_t cursor, std::string_view ns, std::string_view after,
                                      size_t keys_max, const Keys& keys, size_t& looks) {
  const auto& items = keys.space(ns).items;
  auto at = items.lower_bound(std::string(after) + '\0');
  for (size_t looked = 0; at != items.end() && looked < keys_max && count_scanned(at->key(), keys, looks);
       ++at, ++looked) {
    if (cursor_of(ns, at->key()) == cursor) return std::string(after);
    after = at->key();
  }
  return std::nullopt;
}

// The key that the cursor names, if it is among the latest changes. It may have been deleted.
std::optional<std::string_view> changed_key(uint64_t cursor, std::string_view ns, const Keys& keys,
                                            const ChangeLog& log, size_t& looks) {
  const ChangeList changes = log.of(ns);
  const auto oldest = changes.begin();
  size_t left = limits::kRedisCursorSearchMax;
  for (auto at = changes.end(); at != oldest && left > 0; --left) {
    const std::string_view key = (--at)->key();
    if (!count_scanned(key, keys, looks)) break;
    if (cursor_of(ns, key) == cursor) return key;
  }
  return std::nullopt;
}

struct ScanOptions {
  size_t count = 10;
  Pattern pattern{"*"};
  std::optional<std::string_view> type = {};
  bool has_values = true;
};

ScanOptions read_scan_options(const Call& c, size_t at) {
  ScanOptions options;
  for (; at < c.count(); at += 2) {
    for (; c.is(at, "novalues"); ++at) options.has_values = false;
    if (at == c.count()) break;
    if (c.is_redis_74() && is_word(c[at], "novalues")) fail("ERR NOVALUES option can only be used in HSCAN");
    if (at + 1 == c.count()) fail(kSyntaxError);
    if (c.is(at, "count")) {
      if (c.integer(at + 1) < 1) fail(kSyntaxError);
      options.count = std::min(static_cast<size_t>(c.integer(at + 1)), limits::kRedisScanMax);
    } else if (c.is(at, "match")) {
      options.pattern = Pattern(c[at + 1]);
    } else if (c.is(at, "type")) {
      options.type = c[at + 1];
    } else {
      fail(kSyntaxError);
    }
  }
  return options;
}

void reply_names(Call& c, const std::vector<std::string_view>& names) {
  c.out.array(names.size());
  for (const std::string_view name : names) c.text(name);
}

void scan(Call& c) {
  if (c[1] == kUnknownPlace)
    fail("ERR invalid cursor: it is too old, or another node's; begin again with SCAN 0");
  if (!c[1].starts_with(kAfterKey)) fail(kInvalidCursor);
  const ScanOptions options = read_scan_options(c, 2);
  const Pattern& pattern = options.pattern;
  std::string_view last = c[1].substr(1);
  std::vector<std::string_view> found;
  size_t listed = 0;
  uint64_t next = 0;
  const uint64_t enough = c.work() + limits::kRedisEntryWork;
  c.keys.for_each(c.ns(), std::max(pattern.prefix(), std::string(last) + '\0'),
                  [&](const KeyView& entry, bool exists) {
                    if (!entry.key.starts_with(pattern.prefix())) return false;
                    // The cursor names a key that exists, if possible, so that other nodes find it for
                    // longer.
                    if (c.work() >= enough || (exists && listed == options.count)) {
                      next = cursor_of(c.ns(), entry.key);
                      c.scanned = ScanPlace{next, std::string(last)};
                      return false;
                    }
                    c.spend(limits::kRedisFindWork + pattern.work_for(entry.key));
                    last = entry.key;
                    listed += exists ? 1 : 0;
                    if (exists && pattern.matches(entry.key) &&
                        (!options.type || is_word(*options.type, type_name(entry.type))))
                      found.push_back(entry.key);
                    return true;
                  });
  c.out.array(2);
  c.text(std::to_string(next));
  reply_names(c, found);
}

// KEYS inside a transaction or script. Otherwise the client's node lists the keys itself, in steps.
void all_keys(Call& c) {
  const Pattern pattern(c[1]);
  std::vector<std::string_view> found;
  c.keys.for_each(c.ns(), pattern.prefix(), [&](const KeyView& entry, bool exists) {
    if (!entry.key.starts_with(pattern.prefix())) return false;
    c.spend(pattern.work_for(entry.key));
    if (exists && pattern.matches(entry.key)) found.push_back(entry.key);
    return true;
  });
  reply_names(c, found);
}

constexpr CommandInfo kScanCommands[] = {
    {"keys", all_keys, 2, kReads, kNoKeys, "Lists all keys that match a pattern", kSince2},
    {"scan", scan, -2, kReads, kNoKeys, "Lists keys, some at a time", kSince2, "match count type"},
};

}  // namespace

std::span<const CommandInfo> scan_commands() { return kScanCommands; }

void ScanCursors::remember(ScanPlace position) {
  if (places_.insert_or_assign(position.cursor, std::move(position.after)).second)
    oldest_.push_back(position.cursor);
  PATRONUS_INVARIANT(places_.size() == oldest_.size(), "each remembered cursor is queued for eviction");
  if (oldest_.size() > limits::kRedisCursorsMax) {
    places_.erase(oldest_.front());
    oldest_.pop_front();
  }
}

std::string ScanCursors::place_of(std::string_view cursor, std::string_view ns, const Keys& keys,
                                  const ChangeLog& log, size_t& looks) const {
  const std::optional<uint64_t> number = unsigned_number(cursor);
  if (!number) return {};
  if (*number == 0) return {kAfterKey};
  // The place may be from an earlier scan, and another node may since have listed new keys that lie between
  // it and the cursor's key.
  if (const auto at = places_.find(*number); at != places_.end())
    return kAfterKey +
           key_before(*number, ns, at->second, limits::kRedisScanMax, keys, looks).value_or(at->second);
  if (const auto before = key_before(*number, ns, "", SIZE_MAX, keys, looks)) return kAfterKey + *before;
  const std::optional<std::string_view> deleted = changed_key(*number, ns, keys, log, looks);
  return deleted && !keys.get(ns, *deleted) ? kAfterKey + std::string(*deleted) : std::string(kUnknownPlace);
}

std::optional<uint64_t> ScanCursors::needs_search(std::string_view cursor, std::string_view ns,
                                                  const Keys& keys, const ChangeLog& log) const {
  const uint64_t number = unsigned_number(cursor).value_or(0);
  if (number == 0 || number > kCursorMask || places_.contains(number)) return std::nullopt;
  size_t looks = 0;
  const bool is_small = keys.space(ns).items.size() <= limits::kRedisCursorSearchMax;
  if (is_small && place_of(cursor, ns, keys, log, looks) != kUnknownPlace) return std::nullopt;
  return number;
}

const std::string* ScanCursors::remembered(uint64_t cursor) const {
  const auto at = places_.find(cursor);
  return at == places_.end() ? nullptr : &at->second;
}

bool CursorSearch::step(const Keys& keys, const ChangeLog& log, ScanCursors& cursors) {
  const auto& items = keys.space(ns_).items;
  const auto found = [&](std::string_view key) {
    auto at = items.lower_bound(key);
    cursors.remember({cursor_, at == items.begin() ? "" : std::string((--at)->key())});
    return true;
  };
  size_t looks = 0;
  if (!last_) {
    last_.emplace();
    const std::optional<std::string_view> key = changed_key(cursor_, ns_, keys, log, looks);
    return key && found(*key);
  }
  for (auto at = items.lower_bound(*last_ + '\0'); at != items.end(); ++at) {
    if (cursor_of(ns_, at->key()) == cursor_) return found(at->key());
    if (count_scanned(at->key(), keys, looks) && looks < limits::kRedisCursorSearchMax) continue;
    last_ = at->key();
    return false;
  }
  return true;
}

void pack_with_place(std::string& packed, Words args, const ScanCursors& cursors, std::string_view ns,
                     const Keys& keys, const ChangeLog& log, size_t& looks) {
  if (args.size() < 2 || !is_word(args[0], "scan")) return pack(packed, args);
  const std::string position = cursors.place_of(args[1], ns, keys, log, looks);
  std::vector<std::string_view> own(args.begin(), args.end());
  own[1] = position;
  pack(packed, own);
}

// A cursor is one more than the hash with which the next row's name begins.
void scan_collection(Call& c, ValueType type, std::vector<Named> (*in_order)(Call& c, const Object& object),
                     void (*reply_payload)(Call& c, std::string_view payload)) {
  const std::optional<uint64_t> cursor = unsigned_number(c[2]);
  if (!cursor) fail(kInvalidCursor);
  const Object object = c.open(c[1], type);
  const ScanOptions options = object.exists ? read_scan_options(c, 3) : ScanOptions{};
  const Tree& rows = object.elements.rows;
  std::vector<Named> found;
  uint64_t next = 0;
  if (object.size() <= kScannedAtOnce) {
    found = in_order(c, object);
  } else {
    const std::string first = row_name(*cursor == 0 ? 0 : *cursor - 1).substr(8 - kElementHashBytes);
    std::string_view last;
    rows.for_each(rows.rank(first), rows.size(), false, [&](const Tree::Entry& row) {
      if (object.has_ended(Collection::named(row).payload)) {
        c.spend(1);
        return true;
      }
      const std::string_view hash = row.key.substr(0, kElementHashBytes);
      if (found.size() >= options.count && hash != last) {
        for (const char byte : hash) next = next << 8U | static_cast<uint8_t>(byte);
        ++next;
        return false;
      }
      last = hash;
      found.push_back(Collection::named(row));
      return true;
    });
  }
  std::erase_if(found, [&](const Named& element) {
    c.spend(options.pattern.work_for(element.name));
    return !options.pattern.matches(element.name);
  });
  c.out.array(2);
  c.text(std::to_string(next));
  const bool has_payloads = reply_payload != nullptr && options.has_values;
  c.out.array(found.size() * (has_payloads ? 2 : 1));
  for (const Named& element : found) {
    c.text(element.name);
    if (has_payloads) reply_payload(c, element.payload);
  }
}

}  // namespace patronus::redis
