#include "io/services/keys/redis_extensions.h"

#include <array>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/number_text.h"
#include "core/state/accounts/api_token.h"
#include "core/state/kv/collections/collection.h"
#include "core/state/redis/commands.h"
#include "core/state/redis/reply_writer.h"
#include "core/state/redis/run.h"
#include "core/state/redis/text.h"
#include "core/state/system_data.h"
#include "io/contract/limits.h"

namespace patronus::api {
namespace {

constexpr std::string_view kKeyEventsSetting = "notify-keyspace-events";
// A larger collection is scanned in pages by the command itself.
constexpr size_t kElementsOfOneScanMax = 128;

bool is_config_of_key_events(redis::Words args, std::string_view verb, size_t count) {
  return args.size() == count && redis::is_word(args[0], "config") && redis::is_word(args[1], verb) &&
         redis::is_word(args[2], kKeyEventsSetting);
}

// CHANGES database [revision]. The reply has a revision, whether later changes are waiting, and the keys that
// have changed after the given revision up to the returned one.
uint64_t answer_changes(const StateView& store, const redis::Context& context, redis::Words args,
                        redis::ReplyWriter& out) {
  const auto refuse = [&](std::string_view error) {
    out.error(error);
    return limits::kRedisFindWork;
  };
  if (args.size() != 2 && args.size() != 3) return refuse(redis::wrong_word_count("changes"));
  const int64_t database = exact_number(args[1]).value_or(-1);
  const int64_t since = args.size() == 3 ? exact_number(args[2]).value_or(-1) : 0;
  if (database < 0 || database >= limits::kRedisDatabases || since < 0) return refuse(redis::kNoInteger);
  const std::string ns = redis_database(context.application, database);
  if (!store.registry().permits(*context.who, Action::kRead, ns)) return refuse(redis::kNoRightToKey);
  const ChangeList changes = store.change_log().of(ns);
  Index reached = args.size() == 3 ? Index{static_cast<uint64_t>(since)} : store.applied();
  constexpr std::string_view kCompacted = "COMPACTED the changes since this revision are no longer available";
  if (reached < changes.compacted() || reached > store.applied()) return refuse(kCompacted);
  std::vector<std::string_view> keys;
  size_t bytes = 0;
  auto next = changes.after(reached);
  // A long write may yet add changes to its revision. A page ends between two revisions.
  const bool is_held = store.kv().is_held(ns);
  for (;
       !is_held && next != changes.end() && (next->revision == reached || bytes < limits::kElementPageBytes);
       ++next) {
    reached = next->revision;
    bytes += keys.emplace_back(next->key()).size() + limits::kRedisBytesPerWork;
    if (bytes > limits::kHttpRedisReplyBytesMax)
      return refuse(kCompacted) + bytes / limits::kRedisBytesPerWork;
  }
  const bool has_more = is_held || next != changes.end();
  out.array(3);
  out.number(static_cast<int64_t>((has_more ? reached : store.applied()).value));
  out.number(has_more ? 1 : 0);
  out.array(keys.size());
  for (const std::string_view key : keys) out.text(key);
  return limits::kRedisFindWork + bytes / limits::kRedisBytesPerWork;
}

// HSCAN and SSCAN return a small collection whole, which may exceed the reply limit if its elements are
// large. This returns one element at a time, with the same cursors that those commands use for large
// collections.
std::optional<uint64_t> answer_heavy_scan(const StateView& store, const redis::Context& context,
                                          redis::Words args, redis::ReplyWriter& out) {
  const bool is_hash = redis::is_word(args[0], "hscan");
  const bool is_plain = args.size() == 3 || (args.size() == 5 && redis::is_word(args[3], "count"));
  if (!is_plain || (!is_hash && !redis::is_word(args[0], "sscan"))) return std::nullopt;
  const std::optional<KeyView> key = store.kv().find(context.application, args[1]);
  const int64_t cursor = exact_number(args[2]).value_or(-1);
  if (!key || key->type != (is_hash ? ValueType::kHash : ValueType::kSet) || cursor < 0) return std::nullopt;
  if (key->expires_lease_ms != 0 && key->expires_lease_ms <= context.now.lease_ms) return std::nullopt;
  const CollectionHead head = CollectionHead::of(key->head);
  if (head.size > kElementsOfOneScanMax || head.bytes <= limits::kHttpRedisReplyBytesMax) return std::nullopt;

  // A cursor is one more than the hash with which the name of the next row begins.
  const auto cursor_at = [](const Tree::Entry& row) {
    int64_t hash = 0;
    for (const char byte : row.key.substr(0, kElementHashBytes))
      hash = hash * 256 + static_cast<uint8_t>(byte);
    return hash + 1;
  };
  std::vector<std::string_view> names;
  int64_t current = 0;
  int64_t next = 0;
  size_t bytes = 0;
  const Tree& rows = store.kv().elements().of(head.id).rows;
  rows.for_each(0, rows.size(), false, [&](const Tree::Entry& row) {
    if (cursor_at(row) < cursor) return true;
    if (!names.empty() && cursor_at(row) != current) {
      next = cursor_at(row);
      return false;
    }
    current = cursor_at(row);
    names.push_back(Collection::named(row).name);
    bytes += row.value.size();
    return true;
  });
  if (bytes > limits::kRedisReplyBytesMax) return std::nullopt;

  std::string elements;
  redis::ReplyWriter writer(elements, 2);
  size_t count = 0;
  for (const std::string_view name : names) {
    std::string value;
    if (is_hash) {
      // Use HGET, which checks whether the field has expired.
      std::string packed;
      redis::pack(packed, std::array<std::string_view, 3>{"hget", args[1], name});
      redis::Overlay keys(&store.kv());
      value = redis::run_unit(keys, context, {.commands = Blob(std::move(packed))}).result.reply;
      if (value.starts_with("$-1")) continue;
    }
    writer.text(name);
    writer.raw(value);
    count += is_hash ? 2 : 1;
  }
  out.array(2);
  out.text(std::to_string(next));
  out.array(count);
  out.raw(elements);
  return rows.size() * limits::kRedisVisitWork + bytes / limits::kRedisBytesPerWork;
}

}  // namespace

bool is_extended_read(redis::Words args) {
  return redis::is_word(args[0], "changes") || is_config_of_key_events(args, "get", 3);
}

bool is_setting_key_events(redis::Words args) { return is_config_of_key_events(args, "set", 4); }

std::optional<uint64_t> answer_extended_read(const StateView& store, const redis::Context& context,
                                             redis::Words args, std::string& replies) {
  redis::ReplyWriter out(replies, 2);
  if (!is_extended_read(args)) return answer_heavy_scan(store, context, args, out);
  if (redis::is_word(args[0], "changes")) return answer_changes(store, context, args, out);
  const std::optional<KeyView> letters = store.kv().find(kKeyEventsNamespace, context.application);
  out.array(2);
  out.text(kKeyEventsSetting);
  out.text(letters ? letters->value : "");
  return limits::kRedisFindWork;
}

}  // namespace patronus::api
