// Commands for streams. An entry's value is its fields and their values, packed like a command.
#include "core/state/redis/families/streams.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/state/kv/collections/stream_rows.h"
#include "core/state/redis/collections.h"
#include "core/state/redis/consumer_group.h"
#include "core/state/redis/stepped_writes.h"
#include "core/state/redis/values.h"

namespace patronus::redis {
namespace {

constexpr size_t kTrimmedAtOnce = 10'000;  // with ~, unless a limit is given
constexpr uint64_t kWordsCheckedPerWork = 4;
constexpr std::string_view kInvalidId = "ERR Invalid stream ID specified as stream command argument";

std::optional<uint64_t> id_part(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  if (text.starts_with('+')) text.remove_prefix(1);
  return unsigned_number(text);
}

}  // namespace

std::optional<StreamId> parse_stream_id(std::string_view text, uint64_t missing_sequence) {
  const size_t dash = text.find('-');
  const std::optional<uint64_t> ms = id_part(text.substr(0, dash));
  const std::optional<uint64_t> sequence =
      dash == std::string_view::npos ? missing_sequence : id_part(text.substr(dash + 1));
  return ms && sequence ? std::optional(StreamId{*ms, *sequence}) : std::nullopt;
}

StreamId read_id(std::string_view text, uint64_t missing_sequence) {
  const std::optional<StreamId> id = parse_stream_id(text, missing_sequence);
  if (!id) fail(kInvalidId);
  return *id;
}

IdBound read_id_bound(std::string_view text, bool is_upper) {
  if (text == "-" || text == "+") return {text == "-" ? StreamId{} : kLastId};
  const bool is_open = text.size() > 1 && text.starts_with('(');
  const StreamId id = read_id(text.substr(is_open ? 1 : 0), is_upper ? UINT64_MAX : 0);
  if (is_open && id == (is_upper ? StreamId{} : kLastId))
    fail(is_upper ? "ERR invalid end ID for the interval" : "ERR invalid start ID for the interval");
  return {id, is_open};
}

Object open_stream(Call& c, std::string_view key) { return c.open(key, ValueType::kStream); }

size_t rank_of_id(const Object& stream, StreamId id, bool includes_it) {
  return stream.elements.rows.rank(includes_it ? encode_id(id) + '\0' : encode_id(id));
}

StreamId first_id(const Call& c, const Object& stream) {
  return c.length(stream) == 0 ? StreamId{} : id_in(stream.elements.rows.at(0).key);
}

Call& reply_field(Call& c, std::string_view name) {
  c.text(name);
  return c;
}

std::string unbalanced_streams(const Call& c) {
  const std::string name = c.is_redis_74() ? "'" + std::string(c.name()) + "'" : "XREAD";
  return "ERR Unbalanced " + name + " list of streams: for each stream key an ID or '" +
         (name == "'xreadgroup'" ? ">" : "$") + "' must be specified.";
}

size_t words_of_entry(std::string_view packed) {
  return std::min<size_t>(Reader(packed).varint(), packed.size());
}

bool has_whole_entries(Call& c, const Collection& stream) {
  bool is_whole = true;
  stream.rows.for_each(0, length_of(ValueType::kStream, stream), false, [&](const Tree::Entry& entry) {
    Reader in(entry.value);
    uint64_t left = in.varint();
    // No command could return an entry with more fields and values.
    if (left > limits::kRedisWorkMax) return is_whole = false;
    c.spend(left / kWordsCheckedPerWork);
    for (; left > 0 && in.ok(); --left) (void)in.raw(in.varint());
    return is_whole = in.ok() && in.remaining() == 0;
  });
  return is_whole;
}

void reply_entry(Call& c, const Tree::Entry& entry) {
  c.spend(limits::kRedisFindWork);
  c.out.array(2);
  c.text(id_text(id_in(entry.key)));
  const bool counts_words_first = c.context.version >= protocol::kLargeElements;
  if (counts_words_first) c.spend(words_of_entry(entry.value));
  Unpacker fields(entry.value);
  const Words strings = fields.next();
  c.out.array(strings.size());
  for (const std::string_view word : strings) {
    c.spend(counts_words_first ? 0U : 1U, word.size());
    c.out.text(word);
  }
}

namespace {

Ranks first_ranks(Ranks all, size_t count_max, bool backwards) {
  const size_t count = std::min(count_max, all.size());
  return backwards ? Ranks{all.end - count, all.end} : Ranks{all.first, all.first + count};
}

void reply_entries(Call& c, const Object& stream, Ranks all, size_t count_max) {
  const Ranks ranks = first_ranks(all, count_max, false);
  c.out.array(ranks.size());
  for (const Tree::Entry& entry : entries_of(c, stream.elements.rows, ranks)) reply_entry(c, entry);
}

// The options of XADD and XTRIM.
struct Trim {
  std::optional<size_t> size_max = {};
  std::optional<StreamId> first_kept = {};
  std::optional<size_t> limit = {};
  bool is_approximate = false;
  bool needs_stream = false;
  size_t end = 2;  // index of the first argument after the options
};

Trim read_trim(const Call& c) {
  Trim options;
  for (size_t& at = options.end; at < c.count(); ++at) {
    const bool has_more = at + 1 < c.count();
    if ((c.is(at, "maxlen") || c.is(at, "minid")) && has_more) {
      if (options.size_max || options.first_kept)
        fail("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
      const bool is_size = c.is(at, "maxlen");
      const bool has_sign = at + 2 < c.count() && (c[at + 1] == "~" || c[at + 1] == "=");
      options.is_approximate = has_sign && c[at + 1] == "~";
      at += has_sign ? 2 : 1;
      if (is_size && c.integer(at) < 0) fail("ERR The MAXLEN argument must be >= 0.");
      if (is_size) options.size_max = static_cast<size_t>(c.integer(at));
      if (!is_size) options.first_kept = read_id(c[at]);
    } else if (c.is(at, "limit") && has_more) {
      if (c.integer(++at) < 0) fail("ERR The LIMIT argument must be >= 0.");
      options.limit = static_cast<size_t>(c.integer(at));
    } else if (c.name() == "xtrim") {
      fail(kSyntaxError);
    } else if (c.is(at, "nomkstream")) {
      options.needs_stream = true;
    } else {
      break;
    }
  }
  return options;
}

void check_trim(const Call& c, const Trim& options) {
  const bool trims = options.size_max || options.first_kept;
  if (options.limit.value_or(0) > 0 && !trims)
    fail("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
  if (!trims && c.name() == "xtrim") fail("ERR syntax error, XTRIM must be called with a trimming strategy");
  if (options.limit && !options.is_approximate)
    fail("ERR syntax error, LIMIT cannot be used without the special ~ option");
}

// How many of the first entries are to be removed.
size_t count_to_trim(const Call& c, const Object& stream, const Trim& options) {
  size_t count = options.size_max     ? c.length(stream) - std::min(c.length(stream), *options.size_max)
                 : options.first_kept ? rank_of_id(stream, *options.first_kept, false)
                                      : 0;
  if (options.is_approximate && options.limit != 0U)
    count = std::min(count, options.limit.value_or(kTrimmedAtOnce));
  return count;
}

// The parts of the id that the client has given to XADD. The stream generates the missing parts.
struct DesiredId {
  std::optional<uint64_t> ms = {};
  std::optional<uint64_t> sequence = {};

  static DesiredId of(std::string_view text) {
    if (text == "*") return {};
    if (text.ends_with("-*")) {
      const std::optional<uint64_t> own_ms = id_part(text.substr(0, text.size() - 2));
      if (!own_ms) fail(kInvalidId);
      return {own_ms};
    }
    const StreamId id = read_id(text);
    return {id.ms, id.sequence};
  }
  [[nodiscard]] StreamId after(StreamId last, uint64_t now_ms) const {
    const uint64_t own_ms = ms.value_or(std::max(now_ms, last.ms + (last.sequence == UINT64_MAX ? 1 : 0)));
    return {own_ms, sequence.value_or(own_ms == last.ms ? last.sequence + 1 : 0)};
  }
};

void xadd(Call& c) {
  const Trim trim = read_trim(c);
  const DesiredId desired = trim.end < c.count() ? DesiredId::of(c[trim.end]) : DesiredId{};
  check_trim(c, trim);
  if (trim.end + 3 > c.count() || (c.count() - trim.end) % 2 == 0) fail(wrong_word_count("xadd"));
  if (desired.ms == 0U && desired.sequence == 0U)
    fail("ERR The ID specified in XADD must be greater than 0-0");
  Object stream = open_stream(c, c[1]);
  if (!stream.exists && trim.needs_stream) return c.out.null();
  if (stream.head.last == kLastId)
    fail("ERR The stream has exhausted the last possible ID, unable to add more items");
  const StreamId id = desired.after(stream.head.last, static_cast<uint64_t>(c.context.now.wall_ms));
  if (id <= stream.head.last)
    fail("ERR The ID specified in XADD is equal or smaller than the target stream top item");
  std::string fields;
  pack(fields, c.from(trim.end + 1));
  put_row(c, stream, encode_id(id), fields);
  stream.head.last = id;
  ++stream.head.added;
  const size_t removed = count_to_trim(c, stream, trim);
  const auto finish = [id, removed](Call& call, Object& trimmed) {
    call.save(trimmed, "xadd");
    if (removed > 0) call.notify('t', "xtrim", trimmed.key);
    call.text(id_text(id));
  };
  removed == 0 ? finish(c, stream) : remove_ranks_and_finish(c, stream, {0, removed}, false, finish);
}

void xtrim(Call& c) {
  const Trim trim = read_trim(c);
  check_trim(c, trim);
  Object stream = open_stream(c, c[1]);
  const size_t removed = count_to_trim(c, stream, trim);
  if (removed == 0) return c.number(0);
  remove_ranks_and_finish(c, stream, {0, removed}, false, [removed](Call& call, Object& trimmed) {
    call.save(trimmed, "xtrim");
    call.number(removed);
  });
}

void xdel(Call& c) {
  Object stream = open_stream(c, c[1]);
  size_t removed = 0;
  for (const std::string_view text : stream.exists ? c.from(2) : Words()) {
    const StreamId id = read_id(text);
    c.spend(limits::kRedisChangeWork);
    if (!stream.elements.rows.erase(encode_id(id))) continue;
    stream.head.last_deleted = std::max(stream.head.last_deleted, id);
    ++removed;
  }
  if (removed > 0) c.save(stream, "xdel");
  c.number(removed);
}

void xrange(Call& c) {
  const bool backwards = c.name() == "xrevrange";
  const IdBound low = read_id_bound(c[backwards ? 3 : 2], false);
  const IdBound high = read_id_bound(c[backwards ? 2 : 3], true);
  size_t count = SIZE_MAX;
  for (size_t i = 4; i < c.count(); i += 2) {
    if (!c.is(i, "count") || i + 1 == c.count()) fail(kSyntaxError);
    count = static_cast<size_t>(std::max<int64_t>(c.integer(i + 1), 0));
  }
  const Object stream = open_stream(c, c[1]);
  if (stream.exists && count == 0) return c.out.null_array();
  const Ranks all{rank_of_id(stream, low.id, low.is_open), rank_of_id(stream, high.id, !high.is_open)};
  const Ranks ranks = first_ranks(all, count, backwards);
  c.out.array(ranks.size());
  end_reply_with(c, stream.elements.rows, ranks, backwards, reply_entry);
}

struct ReadOptions {
  size_t count = SIZE_MAX;
  std::optional<int64_t> timeout_ms = {};
  size_t keys_at = 0;
};

ReadOptions read_xread_options(const Call& c) {
  ReadOptions options;
  for (size_t at = 1; options.keys_at == 0; at += 2) {
    if (c.is(at, "noack"))
      fail("ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
    if (at + 1 >= c.count()) fail(kSyntaxError);
    if (c.is(at, "count")) {
      options.count = c.integer(at + 1) > 0 ? static_cast<size_t>(c.integer(at + 1)) : SIZE_MAX;
    } else if (c.is(at, "block")) {
      options.timeout_ms = c.integer(at + 1, "ERR timeout is not an integer or out of range");
      if (*options.timeout_ms < 0) fail("ERR timeout is negative");
    } else if (c.is(at, "streams")) {
      options.keys_at = at + 1;
    } else if (c.is(at, "group") && at + 2 < c.count()) {
      fail("ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
    } else {
      fail(kSyntaxError);
    }
  }
  if ((c.count() - options.keys_at) % 2 == 1) fail(unbalanced_streams(c));
  return options;
}

void xread(Call& c) {
  const ReadOptions options = read_xread_options(c);
  const Words keys = c.from(options.keys_at).first((c.count() - options.keys_at) / 2);
  // If the command blocks and runs again, $ must still mean the current last id. So store a copy with
  // explicit ids.
  std::vector<std::string> again(c.from(0).begin(), c.from(0).end());
  std::vector<std::pair<Object, size_t>> found;
  for (size_t i = 0; i < keys.size(); ++i) {
    Object stream = open_stream(c, keys[i]);
    std::string& text = again[options.keys_at + keys.size() + i];
    if (text == ">")
      fail(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> "
          "option.");
    if (text == "$") text = id_text(stream.head.last);
    // + is the last entry; if there is none, it waits for the next one.
    const bool wants_last = text == "+" && c.is_redis_74();
    if (wants_last) text = id_text(stream.head.last);
    const size_t first =
        wants_last ? std::max<size_t>(c.length(stream), 1) - 1 : rank_of_id(stream, read_id(text), true);
    if (first < c.length(stream)) found.emplace_back(std::move(stream), first);
  }
  if (found.empty()) {
    options.timeout_ms ? c.wait_for(keys, *options.timeout_ms) : c.out.null_array();
    std::string packed;
    pack(packed, again);
    if (c.wait) c.wait->again = Blob(std::move(packed));
    return;
  }
  c.out.protocol() < 3 ? c.out.array(found.size()) : c.out.map(found.size());
  for (const auto& [stream, first] : found) {
    if (c.out.protocol() < 3) c.out.array(2);
    c.text(stream.key);
    reply_entries(c, stream, {first, c.length(stream)}, options.count);
  }
}

void xsetid(Call& c) {
  const StreamId last = read_id(c[2]);
  std::optional<size_t> added;
  StreamId deleted;
  for (size_t i = 3; i < c.count(); i += 2) {
    if (c.is(i, "entriesadded") && i + 1 < c.count()) {
      if (c.integer(i + 1) < 0) fail("ERR entries_added must be positive");
      added = static_cast<size_t>(c.integer(i + 1));
    } else if (c.is(i, "maxdeletedid") && i + 1 < c.count()) {
      deleted = read_id(c[i + 1]);
      if (last < deleted)
        fail("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    } else {
      fail(kSyntaxError);
    }
  }
  Object stream = open_stream(c, c[1]);
  if (!stream.exists) fail(kNoSuchKey);
  if (c.is_redis_74() && last < stream.head.last_deleted)
    fail("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
  if (rank_of_id(stream, last, true) < c.length(stream))
    fail("ERR The ID specified in XSETID is smaller than the target stream top item");
  if (added && *added < c.length(stream))
    fail("ERR The entries_added specified in XSETID is smaller than the target stream length");
  stream.head.last = last;
  stream.head.added = added.value_or(stream.head.added);
  if (deleted != StreamId{}) stream.head.last_deleted = deleted;
  c.save(stream, "xsetid");
  c.out.ok();
}

void xinfo(Call& c) {
  Object stream = open_stream(c, c[2]);
  if (!stream.exists) fail(kNoSuchKey);
  if (c.name() == "xinfo|groups") return reply_groups(c, stream);
  const bool is_full = c.count() > 3;
  if (is_full && (!c.is(3, "full") || (c.count() != 4 && (c.count() != 6 || !c.is(4, "count")))))
    fail_subcommand(c, "XINFO");
  const int64_t count = c.count() == 6 && c.integer(5) >= 0 ? c.integer(5) : 10;
  const size_t length = c.length(stream);
  const auto field = [&](std::string_view name) -> Call& { return reply_field(c, name); };
  // There are no radix trees here, but some clients count the fields.
  const bool has_all_fields = c.context.version >= protocol::kConsumerGroups;
  c.out.map((is_full ? 7U : 8U) + (has_all_fields ? 2U : 0U));
  field("length").number(length);
  if (has_all_fields) {
    field("radix-tree-keys").number(0);
    field("radix-tree-nodes").number(0);
  }
  field("last-generated-id").text(id_text(stream.head.last));
  field("max-deleted-entry-id").text(id_text(stream.head.last_deleted));
  field("entries-added").number(stream.head.added);
  field("recorded-first-entry-id").text(id_text(first_id(c, stream)));
  if (is_full) {
    const size_t count_max = count == 0 ? SIZE_MAX : static_cast<size_t>(count);
    reply_entries(field("entries"), stream, {0, length}, count_max);
    return reply_full_groups(field("groups"), stream, count_max);
  }
  const Tree& rows = stream.elements.rows;
  field("groups").number(ConsumerGroup::count(c, stream));
  length == 0 ? field("first-entry").out.null() : reply_entry(field("first-entry"), rows.at(0));
  length == 0 ? field("last-entry").out.null() : reply_entry(field("last-entry"), rows.at(length - 1));
}

constexpr CommandInfo kStreamCommands[] = {
    {"xadd", xadd, -5, kAdds, kOneKey, "Appends an entry", kSince2, "nomkstream maxlen minid limit"},
    {"xdel", xdel, -3, kWrites, kOneKey, "Removes entries", kSince2},
    {"xinfo|groups", xinfo, 3, kReads, kSubcommandKey, "Lists the consumer groups", kSince2},
    {"xinfo|stream", xinfo, -3, kReads, kSubcommandKey, "Describes a stream", kSince2, "full count"},
    {"xlen", [](Call& c) { c.number(c.length(open_stream(c, c[1]))); }, 2, kReads, kOneKey,
     "Counts the entries", kSince2},
    {"xrange", xrange, -4, kReads, kOneKey, "Returns a range of entries", kSince2, "count"},
    {"xread", xread, -4, kReads | kBlocks, kNoKeys, "Returns later entries, or waits for them", kSince2,
     "count block streams group noack"},
    {"xrevrange", xrange, -4, kReads, kOneKey, "Returns a range of entries, the last first", kSince2,
     "count"},
    {"xsetid", xsetid, -3, kWrites, kOneKey, "Sets the last id", kSince2, "entriesadded maxdeletedid"},
    {"xtrim", xtrim, -4, kWrites, kOneKey, "Removes the oldest entries", kSince2, "maxlen minid limit"},
};

}  // namespace

std::span<const CommandInfo> stream_commands() { return kStreamCommands; }

}  // namespace patronus::redis
