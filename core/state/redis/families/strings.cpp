// Commands for strings.
#include <algorithm>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/mutant.h"
#include "core/base/number_text.h"
#include "core/base/protocol.h"
#include "core/base/text.h"
#include "core/state/redis/call.h"
#include "core/state/redis/collections.h"
#include "core/state/redis/expiries.h"
#include "core/state/redis/stored_string.h"

namespace patronus::redis {
namespace {

KeyView new_string(std::string_view key, std::string_view value) {
  return {key, value, content_type_of(ValueType::kBytes)};
}

// The text to parse as a number. A bitmap may be too long to read whole; it gives "", which is not a number
// either.
std::string_view text_of_number(StoredString& stored) {
  if (!stored.exists()) return "0";
  return stored.size() > limits::kWideValueBytesMax ? "" : stored.text();
}

// The options of SET and GETEX.
struct SetOptions {
  bool nx = false;
  bool xx = false;
  bool get = false;
  std::string expiry = {};  // the expiry option in lower case, such as "ex" or "keepttl"
  size_t time_at = 0;       // index of that option's number; 0: there is none

  [[nodiscard]] int64_t end_ms(const Call& c) const {
    return time_at == 0 ? 0 : read_end(c, time_at, {expiry.starts_with('e'), expiry.ends_with("at")});
  }
};

SetOptions read_set_options(const Call& c, size_t at) {
  SetOptions options;
  for (; at < c.count(); ++at) {
    std::string word = ascii_lower(c[at].substr(0, 8));
    if (!c.is(at, word)) fail(kSyntaxError);
    const bool has_time =
        (word == "ex" || word == "px" || word == "exat" || word == "pxat") && at + 1 < c.count();
    if (word == "nx" && !options.xx) {
      options.nx = true;
    } else if (word == "xx" && !options.nx) {
      options.xx = true;
    } else if (word == "get") {
      options.get = true;
    } else if ((has_time || word == "keepttl" || word == "persist") &&
               (options.expiry.empty() || options.expiry == word)) {
      options.expiry = std::move(word);
      if (has_time) options.time_at = ++at;
    } else {
      fail(kSyntaxError);
    }
  }
  return options;
}

// Returns false if NX or XX prevents the write. With the option GET, it replies with the old value.
bool set_string(Call& c, std::string_view value, const SetOptions& options) {
  KeyView content = new_string(c[1], value);
  content.expires_lease_ms = options.end_ms(c);
  const bool keeps_ttl = options.expiry == "keepttl";
  const Value found = options.get || options.nx || options.xx || keeps_ttl ? c.find(c[1]) : Value();
  if (options.get) StoredString(c, c[1], found).reply();
  const Item& old = found.item;
  if (old ? options.nx && !MUTANT(kSetExisting) : options.xx) return false;
  if (old && keeps_ttl) {
    content.expires_lease_ms = old.expires_lease_ms();
    content.lease = old.view().lease;
  }
  if (options.time_at != 0 && content.expires_lease_ms <= c.context.now.lease_ms) {
    if (c.erase(c[1])) c.notify('g', "del", c[1]);
    return true;
  }
  put_string(c, content);
  c.notify('$', "set", c[1]);
  if (options.time_at != 0) c.notify('g', "expire", c[1]);
  return true;
}

void set_value(Call& c) {
  const SetOptions options = read_set_options(c, 3);
  const bool is_done = set_string(c, c[2], options);
  if (!options.get) is_done ? c.out.ok() : c.out.null();
}

void setex(Call& c) {
  set_string(c, c[3], {.expiry = c.name() == "setex" ? "ex" : "px", .time_at = 2});
  c.out.ok();
}

void getex(Call& c) {
  const SetOptions options = read_set_options(c, 2);
  const StoredString stored(c, c[1]);
  stored.reply();
  const Value& old = stored.value();
  if (old && (options.time_at != 0 || (options.expiry == "persist" && old.item.view().is_temporary())))
    set_end(c, old, options.end_ms(c));
}

void getdel(Call& c) {
  StoredString(c, c[1]).reply();
  if (c.erase(c[1])) c.notify('g', "del", c[1]);
}

void mget(Call& c) {
  c.out.array(c.count() - 1);
  for (const std::string_view key : c.from(1)) {
    Value value = c.find(key);
    value&& value.item.view().is_string() ? StoredString(c, key, std::move(value)).reply() : c.out.null();
  }
}

void mset(Call& c) {
  if (c.count() % 2 == 0) fail(wrong_word_count(c.name()));
  const bool needs_new = c.name() == "msetnx";
  for (size_t i = 1; needs_new && i < c.count(); i += 2) {
    if (c.find(c[i])) return c.number(0);
  }
  for (size_t i = 1; i < c.count(); i += 2) {
    put_string(c, new_string(c[i], c[i + 1]));
    c.notify('$', "set", c[i]);
  }
  needs_new ? c.number(1) : c.out.ok();
}

void add_to_string(Call& c) {
  int64_t step = c.count() == 2 ? 1 : c.integer(2);
  if (c.name().starts_with("decr")) {
    if (step == std::numeric_limits<int64_t>::min()) fail("ERR decrement would overflow");
    step = -step;
  }
  StoredString old(c, c[1]);
  const std::optional<int64_t> before = exact_number(text_of_number(old));
  if (!before) fail(kNoInteger);
  const int64_t sum = checked_sum(*before, step);
  change_string(c, c[1], old.value().item, std::to_string(sum));
  c.notify('$', "incrby", c[1]);
  c.out.number(sum);
}

void incrbyfloat(Call& c) {
  StoredString old(c, c[1]);
  const std::string sum = decimal_sum(c, text_of_number(old), c[2], kNoFloat);
  change_string(c, c[1], old.value().item, sum);
  c.notify('$', "incrbyfloat", c[1]);
  c.text(sum);
}

// The command's name is also that of its event.
void write_bytes_at(Call& c, StoredString& stored, size_t offset, std::string_view bytes) {
  stored.grow(offset + bytes.size(), plain_edited_max(c));
  stored.write(offset, bytes);
  stored.save();
  c.notify('$', c.name(), c[1]);
  c.number(stored.size());
}

void append(Call& c) {
  StoredString stored(c, c[1]);
  // In version 2, Call::put() checks the key before the size.
  if (c.context.version >= protocol::kLongStrings) check_string_size(c, stored.size() + c[2].size());
  write_bytes_at(c, stored, stored.size(), c[2]);
}

void setrange(Call& c) {
  if (c.integer(2) < 0) fail("ERR offset is out of range");
  const auto offset = static_cast<size_t>(c.integer(2));
  StoredString stored(c, c[1]);
  if (c[3].empty()) return c.number(stored.size());
  if (offset + c[3].size() > stored.size()) check_string_size(c, offset + c[3].size());
  write_bytes_at(c, stored, offset, c[3]);
}

// An end before the value counts as its first byte, as in Redis 7.0.
void getrange(Call& c) {
  const int64_t first = c.integer(2);
  const int64_t last = c.integer(3);
  const StoredString stored(c, c[1]);
  const Ranks range =
      Ranks::between(first, std::max(last, -static_cast<int64_t>(stored.size())), stored.size());
  stored.end_reply(last < 0 && first < 0 && first > last ? Ranks{} : range);
}

// The longest common subsequence of two texts, and its runs from the last to the first.
struct Common {
  struct Run {
    size_t in_a = 0;
    size_t in_b = 0;
    size_t size = 0;
  };
  std::string text;
  std::vector<Run> runs;
};

Common common_of(std::string_view a, std::string_view b) {
  const size_t width = b.size() + 1;
  std::vector<uint32_t> longest((a.size() + 1) * width);
  for (size_t i = 1; i <= a.size(); ++i) {
    for (size_t j = 1, at = i * width + 1; j <= b.size(); ++j, ++at)
      longest[at] =
          a[i - 1] == b[j - 1] ? longest[at - width - 1] + 1 : std::max(longest[at - width], longest[at - 1]);
  }
  Common common;
  for (size_t i = a.size(), j = b.size(); i > 0 && j > 0;) {
    if (a[i - 1] != b[j - 1]) {
      --(longest[(i - 1) * width + j] > longest[i * width + j - 1] ? i : j);
      continue;
    }
    if (common.runs.empty() || common.runs.back().in_a != i || common.runs.back().in_b != j)
      common.runs.emplace_back();
    common.runs.back() = {--i, --j, common.runs.back().size + 1};
    common.text += a[i];
  }
  std::ranges::reverse(common.text);
  return common;
}

void lcs(Call& c) {
  const Value source = c.find(c[1]);
  const Value other = c.find(c[2]);
  if ((source && !source.item.view().is_string()) || (other && !other.item.view().is_string()))
    fail("ERR The specified keys must contain string values");
  bool wants_runs = false;
  bool wants_size = false;
  bool with_sizes = false;
  int64_t shortest = 0;
  for (size_t i = 3; i < c.count(); ++i) {
    bool* flag = c.is(i, "idx")            ? &wants_runs
                 : c.is(i, "len")          ? &wants_size
                 : c.is(i, "withmatchlen") ? &with_sizes
                                           : nullptr;
    if (flag != nullptr) {
      *flag = true;
    } else if (c.is(i, "minmatchlen") && i + 1 < c.count()) {
      shortest = c.integer(++i);
    } else {
      fail(kSyntaxError);
    }
  }
  if (wants_runs && wants_size) fail("ERR If you want both the length and indexes, please just use IDX.");
  StoredString a(c, c[1], source);
  StoredString b(c, c[2], other);
  c.spend((a.size() + 1) * (b.size() + 1) / 4);
  Common common = common_of(a.text(), b.text());
  if (!wants_runs) return wants_size ? c.number(common.text.size()) : c.text(common.text);
  std::erase_if(common.runs, [&](const Common::Run& run) { return std::cmp_less(run.size, shortest); });
  c.out.map(2);
  c.text("matches");
  c.out.array(common.runs.size());
  for (const Common::Run& run : common.runs) {
    c.out.array(with_sizes ? 3 : 2);
    for (const size_t first : {run.in_a, run.in_b}) {
      c.out.array(2);
      c.number(first);
      c.number(first + run.size - 1);
    }
    if (with_sizes) c.number(run.size);
  }
  c.text("len");
  c.number(common.text.size());
}

constexpr KeyPositions kEverySecondWord{1, -1, 2};
constexpr CommandInfo kStringCommands[] = {
    {"append", append, 3, kAdds, kOneKey, "Appends to a value", kSince2},
    {"decr", add_to_string, 2, kAdds, kOneKey, "Subtracts one from a number", kSince2},
    {"decrby", add_to_string, 3, kAdds, kOneKey, "Subtracts from a number", kSince2},
    {"get", [](Call& c) { StoredString(c, c[1]).end_reply(); }, 2, kReads, kOneKey, "Returns a value",
     kSince2},
    {"getdel", getdel, 2, kWrites, kOneKey, "Returns a value and deletes the key", kSince2},
    {"getex", getex, -2, kWrites, kOneKey, "Returns a value and changes when the key expires", kSince2,
     "ex px exat pxat persist"},
    {"getrange", getrange, 4, kReads, kOneKey, "Returns a part of a value", kSince2},
    {"getset", [](Call& c) { set_string(c, c[2], {.get = true}); }, 3, kAdds, kOneKey,
     "Sets a value and returns the old one", kSince2},
    {"incr", add_to_string, 2, kAdds, kOneKey, "Adds one to a number", kSince2},
    {"incrby", add_to_string, 3, kAdds, kOneKey, "Adds to a number", kSince2},
    {"incrbyfloat", incrbyfloat, 3, kAdds, kOneKey, "Adds to a number with a fraction", kSince2},
    {"lcs", lcs, -3, kReads, kTwoKeys, "Finds the longest common subsequence of two values", kSince2,
     "len idx minmatchlen withmatchlen"},
    {"mget", mget, -2, kReads, kAllKeys, "Returns several values", kSince2},
    {"mset", mset, -3, kAdds, kEverySecondWord, "Sets several values at once", kSince2},
    {"msetnx", mset, -3, kAdds, kEverySecondWord, "Sets several values if none of the keys exists", kSince2},
    {"psetex", setex, 4, kAdds, kOneKey, "Sets a value that expires after milliseconds", kSince2},
    {"set", set_value, -3, kAdds, kOneKey, "Sets a value", kSince2, "nx xx get ex px exat pxat keepttl"},
    {"setex", setex, 4, kAdds, kOneKey, "Sets a value that expires after seconds", kSince2},
    {"setnx", [](Call& c) { c.number(set_string(c, c[2], {.nx = true}) ? 1 : 0); }, 3, kAdds, kOneKey,
     "Sets a value if the key doesn't exist", kSince2},
    {"setrange", setrange, 4, kAdds, kOneKey, "Overwrites a part of a value", kSince2},
    {"strlen", [](Call& c) { c.number(StoredString(c, c[1]).size()); }, 2, kReads, kOneKey,
     "Returns the size of a value", kSince2},
    {"substr", getrange, 4, kReads, kOneKey, "Returns a part of a value", kSince2},
};

}  // namespace

std::span<const CommandInfo> string_commands() { return kStringCommands; }

}  // namespace patronus::redis
