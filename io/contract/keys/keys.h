// Keys: reads, writes, lists, batches and watches.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "io/base/json/base64.h"
#include "io/base/json/utf8.h"
#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

// A key or value with any bytes. In JSON, valid UTF-8 is sent as text, and other bytes as base64 in a
// separate field.
struct AnyBytes {
  std::optional<std::string> text = {};
  std::optional<std::string> base64 = {};

  static AnyBytes coded(std::string_view bytes) { return {{}, json::base64_encode(bytes)}; }
  static AnyBytes of(std::string_view bytes) {
    return json::is_valid_utf8(bytes) ? AnyBytes{std::string(bytes)} : coded(bytes);
  }
  std::string bytes() const { return text ? *text : json::base64_decode(base64.value_or("")).value_or(""); }
  std::string shown() const { return base64 ? "(base64) " + *base64 : text.value_or("-"); }
};

struct KeyContent {
  BODY();
  AnyBytes key = {};
  ROW("key", key.text, kOptional, "Present if the key is valid UTF-8.");
  ROW("key_base64", key.base64, kOptional, "Present if the key is not valid UTF-8.");
  AnyBytes value = {};
  ROW("value", value.text, kOptional, "Present if the value is valid UTF-8.");
  ROW("value_base64", value.base64, kOptional, "Present if the value is not valid UTF-8.");
  std::string FIELD(
      type, optional(one_of("hash set list zset stream string")),
      "Present for collections, which have no value, and for long strings, whose value is returned only "
      "when the key is read individually.");
  std::optional<uint64_t> FIELD(size, kOptional,
                                "Number of elements in a collection, or number of bytes in a long string.");
  std::optional<std::string> FIELD(content_type, kOptional);
  Index FIELD(create_revision, kOptional);
  Index FIELD(mod_revision, kOptional);
  uint64_t FIELD(version, kOptional);
};

struct KeyItem : KeyContent {
  BODY("Item", includes<KeyContent>("content_type create_revision mod_revision version"));
  std::optional<std::optional<int64_t>> FIELD(
      ttl_seconds, kOptional,
      "Seconds until the key expires, or null if it never expires. Lists include "
      "this field and lease with meta=1.");
  std::optional<std::optional<std::string>> FIELD(lease, kOptional);

  std::string lease_text() const { return lease ? lease->value_or("") : ""; }
  int64_t seconds_left() const { return ttl_seconds ? ttl_seconds->value_or(0) : 0; }
};

struct ListedKey : KeyItem {
  BODY("", extends<KeyItem>());
  bool FIELD_AS("folder", is_folder, kOptional, "With folders=1: this is a folder, and key is its prefix.");
  std::optional<uint64_t> FIELD(keys, kOptional, "Number of keys in the folder, including its subfolders.");
};

struct KeyPage {
  BODY();
  std::vector<ListedKey> FIELD(items);
  std::string FIELD(cursor, kOrNull);
  Index FIELD(revision);
  std::optional<uint64_t> FIELD(examined, kOptional, "With match: number of keys examined for this page.");
  std::optional<uint64_t> FIELD(matches, kOptional, "With count_only=1: number of those keys that match.");
};

struct FieldAndValue {
  BODY();
  AnyBytes field = {};
  ROW("field", field.text, kOptional);
  ROW("field_base64", field.base64, kOptional);
  AnyBytes value = {};
  ROW("value", value.text, kOptional);
  ROW("value_base64", value.base64, kOptional);
};

struct CollectionElement : FieldAndValue {
  BODY("", extends<FieldAndValue>());
  AnyBytes member = {};
  ROW("member", member.text, kOptional, "A member of a set or sorted set.");
  ROW("member_base64", member.base64, kOptional);
  std::string FIELD(score, kOptional, "A number, inf or -inf.");
  std::string FIELD(id, kOptional, "The ID of a stream entry; its contents are in fields.");
  std::vector<FieldAndValue> FIELD(fields, kOptional);
  std::optional<uint64_t> FIELD(
      truncated_from, kOptional,
      "Original size in bytes of an element that was truncated because it exceeds 1.5 MiB.");
};

struct WholeKey : KeyItem {
  BODY("", includes<KeyItem>("key ttl_seconds lease"));
  std::optional<std::optional<std::vector<CollectionElement>>> FIELD(
      elements, kOptional,
      "One page of a collection, or null if the collection has changed since the revision.");
  std::optional<std::optional<std::string>> FIELD(cursor, kOptional, "Cursor for the next page.");
};

struct WrittenKey {
  BODY("Written");
  std::string FIELD(key);
  Index FIELD(create_revision);
  Index FIELD(mod_revision);
  uint64_t FIELD(version);
};

struct KeyCount {
  BODY();
  std::string FIELD_AS("namespace", ns);
  uint64_t FIELD(keys);
};

constexpr Schema kBatchVerb = one_of("put get delete delete_prefix");

// The allowed fields of a comparison or an operation depend on its `target` or `op`. So the node parses a
// batch with its own code, not with these tables.
struct BatchComparison {
  BODY();
  AnyBytes key = {};
  ROW("key", key.text, kOptional, "If target is lock, use NAMESPACE/NAME.");
  ROW("key_base64", key.base64, kOptional, "Alternative to key.");
  std::string FIELD(target, one_of("exists version mod_revision value lock"));
  std::string FIELD(op, one_of("= != < >"));
  Json FIELD(value, kOptional, "If target is lock, the fencing token.");
  std::string FIELD(value_base64, kOptional, "Used if target is value.");
  std::string FIELD(content_type, kOptional);
};

struct BatchOperation {
  BODY("BatchOperation");
  std::string FIELD(op, kBatchVerb);
  AnyBytes key = {};
  ROW("key", key.text, kOptional);
  ROW("key_base64", key.base64, kOptional, "Alternative to key.");
  AnyBytes value = {};
  ROW("value", value.text, kOptional);
  ROW("value_base64", value.base64, kOptional);
  std::string FIELD(content_type, kOptional);
  int64_t FIELD(ttl_seconds, optional(integer(1, limits::kKeyTtlSecondsMax)),
                "For put: the time after which the key is deleted.");
  std::string FIELD(lease, kOptional,
                    "For put: the lease to attach. The key is deleted when the lease expires or is revoked.");
};

struct Batch {
  BODY();
  static constexpr Schema kFew = at_most(limits::kBatchOpsMax);
  std::vector<BatchComparison> FIELD(compare, optional(kFew));
  std::vector<BatchOperation> FIELD(then, kFew, "Operations to run if all comparisons succeed.");
  std::optional<std::vector<BatchOperation>> FIELD_AS(
      "else", otherwise, optional(kFew),
      "Operations to run if a comparison fails. If omitted, a failed comparison returns an error (409).");
};

struct BatchResult : KeyContent {
  std::string op = {};
  std::optional<bool> found = {};
  std::optional<uint64_t> deleted = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return joined_tables(joined_tables({{"op", op, kBatchVerb}}, KeyContent::table()),
                         {{"found", found, kOptional, "For get: whether the key was found."},
                          {"deleted", deleted, kOptional, "Number of keys deleted."}});
  }
};

struct BatchResults {
  BODY();
  bool FIELD(succeeded);
  Index FIELD(revision);
  std::vector<BatchResult> FIELD(results);
};

constexpr const char* kAboutFromRevision =
    "The first revision to send. If omitted, the watch starts at the next change.";

struct DesiredWatch {
  BODY();
  std::string FIELD_AS("namespace", ns, text(limits::kNamespaceBytesMax));
  std::string FIELD(prefix, optional(text(limits::kWideKeyBytesMax)), "Watch only keys with this prefix.");
  Index FIELD(from_revision, optional(integer(1, limits::kCounterMax)), kAboutFromRevision);
};

struct WantedWatches {
  BODY();
  std::vector<DesiredWatch> FIELD(watches, at_most(limits::kWatchesPerStream),
                                  "At least one watch is required.");
};

// The data of a watch's `put` or `delete`.
struct KeyEvent : KeyContent {
  std::vector<size_t> watches = {};
  std::string ns = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return joined_tables({{"watches", watches, kOptional}, {"namespace", ns, kOptional}},
                         KeyContent::table());
  }
};

constexpr Route<Page<KeyCount>> kCountKeys{"/api/v1/state"};
constexpr Route<KeyPage> kListKeys{"/api/v1/state/{namespace}"};
constexpr Route<WholeKey> kGetKey{"/api/v1/state/{namespace}/{key}"};
constexpr Route<WrittenKey> kPutKey{kGetKey.path, Method::kPut};
constexpr Route<> kDeleteKey{kGetKey.path, Method::kDelete};
constexpr Route<BatchResults, Batch> kRunBatch{"/api/v1/state/{namespace}/batch", Method::kPost};
constexpr Route<> kWatchKeys{"/api/v1/state/{namespace}/watch"};
constexpr Route<Nothing, WantedWatches> kWatchLists{"/api/v1/state/watch", Method::kPost};
constexpr Route<> kReadByCommands{"/api/v1/redis/{namespace}/read", Method::kPost};
constexpr Route<> kWriteByCommands{"/api/v1/redis/{namespace}/write", Method::kPost};

}  // namespace patronus::contract
