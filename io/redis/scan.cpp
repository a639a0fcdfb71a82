#include "io/redis/scan.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/hash.h"
#include "core/base/number_text.h"
#include "io/redis/command_table.h"
#include "io/redis/limits.h"
#include "io/redis/protocol/words.h"

namespace patronus::redis {
namespace {

constexpr uint64_t kCursorMask = (uint64_t{1} << 53) - 1;

uint64_t cursor_of(std::string_view ns, std::string_view key) {
  const uint64_t cursor = hash64(key, hash64(ns)) & kCursorMask;
  return cursor == 0 ? 1 : cursor;  // 0 means the beginning, and the end
}

// Looks at about `keys_max` keys after `after` for the one that the cursor names, and returns the key before
// it. Usually it is the first one, so that is listed alone.
std::optional<std::string> key_before(uint64_t cursor, std::string_view ns, const std::string& after,
                                      size_t keys_max, const Store& store) {
  ListQuery query{std::string(ns), "", after, 1, true};
  for (size_t looked = 0; looked < keys_max;) {
    const ListPage page = store.list(query);
    for (const ListItem& item : page.items) {
      if (cursor_of(ns, item.key) == cursor) return query.after_key;
      query.after_key = item.key;
    }
    if (!page.more) break;
    if (!page.stopped_at.empty()) query.after_key = page.stopped_at;
    looked += page.stopped_at.empty() ? query.limit : limits::kRedisScanMax;
    query.limit = std::min(limits::kRedisScanMax, keys_max - std::min(keys_max, looked));
  }
  return std::nullopt;
}

// Reads a set such as [^a-c] whose '[' is at `at`, and moves `at` behind it. A set without an end reaches to
// the end of the pattern.
bool set_has(std::string_view pattern, size_t& at, char c) {
  const bool excludes = ++at < pattern.size() && pattern[at] == '^';
  if (excludes) ++at;
  bool has = false;
  const auto code = [](char one) { return static_cast<unsigned char>(one); };
  while (at < pattern.size() && pattern[at] != ']') {
    if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
    unsigned char first = code(pattern[at]);
    unsigned char last = first;
    if (at + 2 < pattern.size() && pattern[at + 1] == '-' && pattern[at + 2] != ']') {
      at += 2;
      last = code(pattern[at]);
      if (first > last) std::swap(first, last);
    }
    has = has || (code(c) >= first && code(c) <= last);
    ++at;
  }
  if (at < pattern.size()) ++at;
  return has != excludes;
}

// Compares one byte with the pattern's next part, which isn't '*', and moves `at` behind that.
bool takes(std::string_view pattern, size_t& at, char c) {
  if (pattern[at] == '[') return set_has(pattern, at, c);
  if (pattern[at] == '\\' && at + 1 < pattern.size()) return pattern[(at += 2) - 1] == c;
  const char own = pattern[at++];
  return own == '?' || own == c;
}

struct ScanOptions {
  size_t count = 10;
  std::string pattern = "*";
  bool wants_strings = true;  // no other type exists
};

std::optional<std::string> read_options(const std::vector<std::string>& words, ScanOptions& options) {
  for (size_t i = 2; i < words.size(); i += 2) {
    if (i + 1 == words.size()) return std::string(kSyntaxError);
    const std::string& value = words[i + 1];
    if (is_word(words[i], "count")) {
      const std::optional<int64_t> count = exact_number(value);
      if (!count) return std::string(kNoInteger);
      if (*count < 1) return std::string(kSyntaxError);
      options.count = std::min(static_cast<size_t>(*count), limits::kRedisScanMax);
    } else if (is_word(words[i], "match")) {
      options.pattern = value;
    } else if (is_word(words[i], "type")) {
      options.wants_strings = is_word(value, "string");
    } else {
      return std::string(kSyntaxError);
    }
  }
  return std::nullopt;
}

// The length of the pattern after its literal prefix: each character of a key may be compared with all of it.
size_t costly_part(std::string_view pattern) { return pattern.size() - literal_prefix(pattern).size() + 1; }

constexpr std::string_view kPatternTooLong = "ERR the pattern is too long";
bool is_too_long(std::string_view pattern) {
  return costly_part(pattern) * (limits::kKeyBytesMax + 1) > limits::kRedisMatchCostMax;
}

// How many of these keys, at least one, can be compared with the pattern without holding up other clients.
size_t affordable(const std::vector<ListItem>& items, std::string_view pattern) {
  const size_t costly = costly_part(pattern);
  size_t cost = 0;
  size_t count = 0;
  for (; count < items.size(); ++count) {
    cost += (items[count].key.size() + 1) * costly;
    if (cost > limits::kRedisMatchCostMax) break;
  }
  return std::max<size_t>(count, 1);
}

}  // namespace

bool glob_matches(std::string_view pattern, std::string_view text) {
  size_t at = 0;
  size_t read = 0;
  // Where the last '*' ends, and from where on the text after it was compared.
  std::optional<size_t> star;
  size_t tried = 0;
  while (read < text.size()) {
    if (at < pattern.size() && pattern[at] == '*') {
      star = ++at;
      tried = read;
    } else if (at < pattern.size() && takes(pattern, at, text[read])) {
      ++read;
    } else if (star) {
      at = *star;
      read = ++tried;
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', at) == std::string_view::npos;
}

std::string literal_prefix(std::string_view pattern) {
  std::string prefix;
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '*' || pattern[i] == '?' || pattern[i] == '[') break;
    if (pattern[i] == '\\' && i + 1 < pattern.size()) ++i;
    prefix += pattern[i];
  }
  return prefix;
}

uint64_t ScanCursors::remember(std::string_view ns, std::string_view last, std::string_view next) {
  const uint64_t cursor = cursor_of(ns, next);
  if (places_.insert_or_assign(cursor, std::string(last)).second) oldest_.push_back(cursor);
  if (oldest_.size() > limits::kRedisCursorsMax) {
    places_.erase(oldest_.front());
    oldest_.pop_front();
  }
  return cursor;
}

std::optional<std::string> ScanCursors::find(uint64_t cursor, std::string_view ns, const Store& store) const {
  if (const auto at = places_.find(cursor); at != places_.end()) {
    // The place may be from an earlier scan, and another node may since have listed new keys that lie between
    // it and the cursor's key (seed 44712).
    return key_before(cursor, ns, at->second, limits::kRedisScanMax, store).value_or(at->second);
  }
  if (auto before = key_before(cursor, ns, "", limits::kRedisCursorSearchMax, store)) return before;
  // The key may have been deleted since.
  const ChangeList changes = store.change_log().of(ns);
  const auto oldest = changes.begin();
  size_t left = limits::kRedisCursorSearchMax;
  for (auto at = changes.end(); at != oldest && left > 0; --left) {
    const std::string_view key = (--at)->key();
    if (cursor_of(ns, key) == cursor)
      return store.get(ns, key) ? std::nullopt : std::optional(std::string(key));
  }
  return std::nullopt;
}

void answer_scan(const std::vector<std::string>& words, const Store& store, std::string_view ns,
                 ScanCursors& cursors, ReplyWriter& out) {
  uint64_t cursor = 0;
  const char* end = words[1].data() + words[1].size();
  const auto [read_to, fault] = std::from_chars(words[1].data(), end, cursor);
  if (fault != std::errc() || read_to != end) return out.error("ERR invalid cursor");
  ScanOptions options;
  if (const auto error = read_options(words, options)) return out.error(*error);
  if (is_too_long(options.pattern)) return out.error(kPatternTooLong);
  const std::optional<std::string> after = cursor == 0 ? "" : cursors.find(cursor, ns, store);
  if (!after)
    return out.error("ERR invalid cursor: it is too old, or another node's; begin again with SCAN 0");
  ListPage page;
  // One more than is listed now, since the cursor names it.
  if (options.wants_strings)
    page = store.list({std::string(ns), literal_prefix(options.pattern), *after, options.count + 1, true});
  const size_t fit = affordable(page.items, options.pattern);
  if (fit < page.items.size()) {
    page.items.erase(page.items.begin() + static_cast<std::ptrdiff_t>(fit) + 1, page.items.end());
    page.more = true;
    page.stopped_at.clear();
  }
  uint64_t next = 0;
  if (!page.stopped_at.empty()) {
    next = cursors.remember(ns, page.stopped_at, page.stopped_at);
  } else if (page.items.size() > 1 && (page.more || page.items.size() > options.count)) {
    next = cursors.remember(ns, page.items[page.items.size() - 2].key, page.items.back().key);
    page.items.pop_back();
  }
  std::erase_if(page.items, [&](const ListItem& item) { return !glob_matches(options.pattern, item.key); });
  out.array(2);
  out.text(std::to_string(next));
  out.array(page.items.size());
  for (const ListItem& item : page.items) out.text(item.key);
}

void answer_keys(const std::string& pattern, const Store& store, std::string_view ns, ReplyWriter& out) {
  if (is_too_long(pattern)) return out.error(kPatternTooLong);
  ListPage page = store.list({std::string(ns), literal_prefix(pattern), "", limits::kRedisScanMax, true});
  if (page.more || affordable(page.items, pattern) < page.items.size())
    return out.error("ERR too many keys begin like this pattern for KEYS; use SCAN");
  std::erase_if(page.items, [&](const ListItem& item) { return !glob_matches(pattern, item.key); });
  out.array(page.items.size());
  for (const ListItem& item : page.items) out.text(item.key);
}

}  // namespace patronus::redis
