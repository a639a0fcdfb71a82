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

// Valid UTF-8 is sent as text, and other bytes in base64, in a field of their own.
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
  AnyBytes key = {};
  AnyBytes value = {};
  std::string type = {};
  std::optional<uint64_t> size = {};
  std::optional<std::string> content_type = {};
  Index create_revision = {};
  Index mod_revision = {};
  uint64_t version = 0;

  Object table() {
    return {
        {"key", key.text, kOptional, "Present if the key is valid UTF-8."},
        {"key_base64", key.base64, kOptional, "Present if the key is not valid UTF-8."},
        {"value", value.text, kOptional, "Present if the value is valid UTF-8."},
        {"value_base64", value.base64, kOptional, "Present if the value is not valid UTF-8."},
        {"type", type, optional(one_of("hash set list zset stream string")),
         "Present for collections, which have no value, and for long strings, whose value is returned only "
         "when the key is read individually."},
        {"size", size, kOptional, "Number of elements in a collection, or number of bytes in a long string."},
        {"content_type", content_type, kOptional},
        {"create_revision", create_revision, kOptional},
        {"mod_revision", mod_revision, kOptional},
        {"version", version, kOptional}};
  }
};

struct KeyItem : KeyContent {
  std::optional<std::optional<int64_t>> ttl_seconds = {};
  std::optional<std::optional<std::string>> lease = {};

  std::string lease_text() const { return lease ? lease->value_or("") : ""; }
  int64_t seconds_left() const { return ttl_seconds ? ttl_seconds->value_or(0) : 0; }
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    Object all = joined_tables(KeyContent::table(),
                               {{"ttl_seconds", ttl_seconds, kOptional,
                                 "Seconds until the key expires, or null if it never expires. Lists include "
                                 "this field and lease with meta=1."},
                                {"lease", lease, kOptional}},
                               "content_type create_revision mod_revision version");
    all.name = "Item";
    return all;
  }
};

struct ListedKey : KeyItem {
  bool is_folder = false;
  std::optional<uint64_t> keys = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"",
            {{"folder", is_folder, kOptional, "With folders=1: this is a folder, and key is its prefix."},
             {"keys", keys, kOptional, "Number of keys in the folder, including its subfolders."}},
            &table_of<KeyItem>()};
  }
};

struct KeyPage {
  std::vector<ListedKey> items = {};
  std::string cursor = {};
  Index revision = {};
  std::optional<uint64_t> examined = {};
  std::optional<uint64_t> matches = {};

  Object table() {
    return {{"items", items},
            {"cursor", cursor, kOrNull},
            {"revision", revision},
            {"examined", examined, kOptional, "With match: number of keys examined for this page."},
            {"matches", matches, kOptional, "With count_only=1: number of those keys that match."}};
  }
};

struct FieldAndValue {
  AnyBytes field = {};
  AnyBytes value = {};

  Object table() {
    return {{"field", field.text, kOptional},
            {"field_base64", field.base64, kOptional},
            {"value", value.text, kOptional},
            {"value_base64", value.base64, kOptional}};
  }
};

struct CollectionElement : FieldAndValue {
  AnyBytes member = {};
  std::string score = {};
  std::string id = {};
  std::vector<FieldAndValue> fields = {};
  std::optional<uint64_t> truncated_from = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"",
            {{"member", member.text, kOptional, "A member of a set or sorted set."},
             {"member_base64", member.base64, kOptional},
             {"score", score, kOptional, "A number, inf or -inf."},
             {"id", id, kOptional, "The ID of a stream entry; its contents are in fields."},
             {"fields", fields, kOptional},
             {"truncated_from", truncated_from, kOptional,
              "Original size in bytes of an element that was truncated because it exceeds 1.5 MiB."}},
            &table_of<FieldAndValue>()};
  }
};

struct WholeKey : KeyItem {
  std::optional<std::optional<std::vector<CollectionElement>>> elements = {};
  std::optional<std::optional<std::string>> cursor = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return joined_tables(
        KeyItem::table(),
        {{"elements", elements, kOptional,
          "One page of a collection, or null if the collection has changed since the revision."},
         {"cursor", cursor, kOptional, "Cursor for the next page."}},
        "key ttl_seconds lease");
  }
};

struct WrittenKey {
  std::string key = {};
  Index create_revision = {};
  Index mod_revision = {};
  uint64_t version = 0;

  Object table() {
    return {"Written",
            {{"key", key},
             {"create_revision", create_revision},
             {"mod_revision", mod_revision},
             {"version", version}}};
  }
};

struct KeyCount {
  std::string ns = {};
  uint64_t keys = 0;
  Object table() { return {{"namespace", ns}, {"keys", keys}}; }
};

constexpr Schema kBatchVerb = one_of("put get delete delete_prefix");

// Which fields a comparison or an operation may have depends on its others. So the node has a reader of its
// own for a batch.
struct BatchComparison {
  AnyBytes key = {};
  std::string target = {};
  std::string op = {};
  Json value = {};
  std::string value_base64 = {};
  std::string content_type = {};

  Object table() {
    return {{"key", key.text, kOptional, "If target is lock, use NAMESPACE/NAME."},
            {"key_base64", key.base64, kOptional, "Alternative to key."},
            {"target", target, one_of("exists version mod_revision value lock")},
            {"op", op, one_of("= != < >")},
            {"value", value, kOptional, "If target is lock, the fencing token."},
            {"value_base64", value_base64, kOptional, "Used if target is value."},
            {"content_type", content_type, kOptional}};
  }
};

struct BatchOperation {
  std::string op = {};
  AnyBytes key = {};
  AnyBytes value = {};
  std::string content_type = {};
  int64_t ttl_seconds = 0;
  std::string lease = {};

  Object table() {
    return {"BatchOperation",
            {{"op", op, kBatchVerb},
             {"key", key.text, kOptional},
             {"key_base64", key.base64, kOptional, "Alternative to key."},
             {"value", value.text, kOptional},
             {"value_base64", value.base64, kOptional},
             {"content_type", content_type, kOptional},
             {"ttl_seconds", ttl_seconds, optional(integer(1, limits::kKeyTtlSecondsMax)),
              "For put: the time after which the key is deleted."},
             {"lease", lease, kOptional,
              "For put: the lease to attach. The key is deleted when the lease expires or is revoked."}}};
  }
};

struct Batch {
  std::vector<BatchComparison> compare = {};
  std::vector<BatchOperation> then = {};
  std::optional<std::vector<BatchOperation>> otherwise = {};

  Object table() {
    constexpr Schema kFew = at_most(limits::kBatchOpsMax);
    return {
        {"compare", compare, optional(kFew)},
        {"then", then, kFew, "Operations to run if all comparisons succeed."},
        {"else", otherwise, optional(kFew),
         "Operations to run if a comparison fails. If omitted, a failed comparison returns an error (409)."}};
  }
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
  bool succeeded = false;
  Index revision = {};
  std::vector<BatchResult> results = {};
  Object table() { return {{"succeeded", succeeded}, {"revision", revision}, {"results", results}}; }
};

constexpr const char* kAboutFromRevision =
    "The first revision to send. If omitted, the watch starts at the next change.";

struct WantedWatch {
  std::string ns = {};
  std::string prefix = {};
  Index from_revision = {};

  Object table() {
    return {{"namespace", ns, text(limits::kNamespaceBytesMax)},
            {"prefix", prefix, optional(text(limits::kWideKeyBytesMax)), "Watch only keys with this prefix."},
            {"from_revision", from_revision, optional(integer(1, limits::kCounterMax)), kAboutFromRevision}};
  }
};

struct WantedWatches {
  std::vector<WantedWatch> watches = {};
  Object table() {
    return {{"watches", watches, at_most(limits::kWatchesPerStream), "At least one watch is required."}};
  }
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
