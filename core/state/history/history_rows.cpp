// Histories as rows, and back. In a chunk's row, each change is its revision, whether it is a put, its key,
// and what it has replaced.
#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/state/history/histories.h"
#include "core/state/kv/key_rows.h"

namespace patronus {
namespace {

enum class Replaced : uint8_t {
  kNothing = 1,
  kUnknown = 2,
  kRecord = 3,
  kRecordWithoutValue = 4,  // the change has kept the value, which is large
};

// What a change takes of the budget besides its bytes.
constexpr size_t kHistoryChangeBytes = 192;
// The usual encoded size of a change besides its key and value.
constexpr size_t kUsualNumbersBytes = 32;

// A change as it is in a row.
struct Stored {
  Index revision;
  bool is_put = false;
  Replaced replaced = Replaced::kNothing;
  KeyView before;  // the key, and as much as `replaced` says

  [[nodiscard]] size_t cost() const {
    return kHistoryChangeBytes + before.key.size() + before.content_type.size() + before.value.size();
  }
};

Stored stored_of(const KeyChange& change) {
  Stored stored{change.revision, static_cast<bool>(change.after), Replaced::kNothing,
                change.before ? change.before.view() : KeyView{change.after.key()}};
  if (!change.before) return stored;
  stored.replaced = stored.before.version == 0 ? Replaced::kUnknown : Replaced::kRecord;
  if (stored.before.blob != nullptr && change.after &&
      has_same_large_value(stored.before, change.after.view())) {
    stored.replaced = Replaced::kRecordWithoutValue;
    stored.before.share_value_of({});
  }
  return stored;
}

void put_text(BufferWriter& out, std::string_view text) {
  out.varint(text.size());
  out.raw(text);
}

std::string_view take_text(Reader& in, size_t size_max) {
  const uint64_t size = in.varint();
  if (size > size_max) in.fail();
  return in.raw(size);
}

// Writes all fields of a change except the replaced value.
void put_head(BufferWriter& out, const Stored& stored) {
  out.varint(stored.revision.value);
  out.boolean(stored.is_put);
  out.u8(static_cast<uint8_t>(stored.replaced));
  put_text(out, stored.before.key);
  if (stored.replaced < Replaced::kRecord) return;
  const KeyView& old = stored.before;
  for (const uint64_t number : {old.create_revision.value, old.mod_revision.value, old.version,
                                static_cast<uint64_t>(old.expires_lease_ms), old.lease.value})
    out.varint(number);
  out.u8(static_cast<uint8_t>(old.type));
  put_text(out, old.content_type);
}

Stored take_change(Reader& in) {
  Stored stored{Index{in.varint()},
                in.boolean(),
                in.enumerated<Replaced>(static_cast<uint8_t>(Replaced::kRecordWithoutValue)),
                {take_text(in, limits::kWideKeyBytesMax)}};
  KeyView& old = stored.before;
  const bool needs_put =
      stored.replaced == Replaced::kNothing || stored.replaced == Replaced::kRecordWithoutValue;
  if (old.key.empty() || (needs_put && !stored.is_put)) in.fail();
  if (stored.replaced < Replaced::kRecord) return stored;
  old.create_revision = Index{in.varint()};
  old.mod_revision = Index{in.varint()};
  old.version = in.varint();
  old.expires_lease_ms = static_cast<int64_t>(in.varint());
  old.lease = LeaseId{in.varint()};
  old.type = static_cast<ValueType>(in.u8());
  old.content_type = take_text(in, limits::kContentTypeBytesMax);
  if (stored.replaced == Replaced::kRecord) old.set_stored(take_text(in, limits::kEntryBytesMax));
  if (old.type > kLastValueType || (old.is_collection() && CollectionHead::of(old.head).id == 0)) in.fail();
  if (old.version == 0 || old.create_revision > old.mod_revision || old.mod_revision > stored.revision)
    in.fail();
  return stored;
}

uint64_t chained(uint64_t hash, const Stored& stored, ByteBuffer& scratch) {
  scratch.clear();
  BufferWriter out(scratch);
  put_head(out, stored);
  return hash64(scratch.view(), hash + stored.before.value_hash());
}

// Until finish_loading(), the `after` of a put is a placeholder. Its version is 1 if the put has kept the old
// value, else 0.
KeyChange unfinished_change(const Stored& stored) {
  const KeyView mark{.key = stored.before.key,
                     .version = stored.replaced == Replaced::kRecordWithoutValue ? 1U : 0U};
  return {stored.revision, stored.replaced == Replaced::kNothing ? Item() : Item(stored.before),
          stored.is_put ? Item(mark) : Item()};
}

// False if `after` can't be the result of the change.
bool finish_change(KeyChange& change, const Item& after) {
  if (!change.after || !after) return !change.after && !after;
  const KeyView made = after.view();
  if (change.after.view().version == 1) {
    KeyView old = change.before.view();
    old.share_value_of(made);
    change.before = Item(old);
  }
  change.after = after;
  return made.mod_revision == change.revision;
}

}  // namespace

std::string Histories::head_key(std::string_view ns) {
  return row_key(RowKind::kHistory, ns).append(kKeySeparator);
}

std::string Histories::chunk_key(std::string_view ns, uint64_t number) {
  return head_key(ns) + row_name(number);
}

uint64_t Histories::head_hash(std::string_view ns, const History& own) {
  return hash64(ns, ~own.compacted.value) + (own.keep_from ? hash64(head_key(ns), own.keep_from.value) : 0);
}

uint64_t Histories::first_hash(std::string_view ns, uint64_t number) { return hash64(ns, number); }

size_t Histories::count_in(Chunk& chunk, const KeyChange& change, std::optional<uint64_t> before_hash) {
  Stored stored = stored_of(change);
  if (before_hash && stored.replaced == Replaced::kRecord) stored.before.known_hash = before_hash;
  chunk.hash = chained(chunk.hash, stored, scratch_);
  chunk.bytes += stored.cost();
  ++chunk.count;
  return stored.cost();
}

namespace {

// Returns the chunk number in a row's name; 0 for the head row.
uint64_t number_in(std::string_view name) { return row_number(" " + std::string(name)).value_or(0); }

}  // namespace

std::optional<RowValue> Histories::row(std::string_view key) const {
  const KeyName name = key_name(key);
  const auto history = all_.find(name.ns);
  if (history == all_.end()) return std::nullopt;
  const History& own = history->second;
  if (name.key.empty()) {
    RowValue head = row_value(own.compacted);
    if (own.keep_from) Writer(head.head).u64(own.keep_from.value);
    return head;
  }
  const uint64_t number = number_in(name.key);
  if (own.chunks.empty() || number < own.chunks.front().number || number > own.chunks.back().number)
    return std::nullopt;
  const Chunk& chunk = own.chunks[number - own.chunks.front().number];
  ByteBuffer value(chunk.bytes - chunk.count * (kHistoryChangeBytes - kUsualNumbersBytes));
  BufferWriter out(value);
  const auto first =
      own.changes.begin() + static_cast<std::ptrdiff_t>(chunk.first - own.chunks.front().first);
  const auto end = first + static_cast<std::ptrdiff_t>(chunk.count);
  for (auto change = first; change != end; ++change)
    (change->before ? change->before : change->after).prefetch();
  for (auto change = first; change != end; ++change) {
    const Stored stored = stored_of(*change);
    put_head(out, stored);
    if (stored.replaced == Replaced::kRecord) put_text(out, stored.before.stored());
  }
  return RowValue{std::move(value).text(), {}};
}

std::optional<std::string> Histories::key_after(std::string_view key) const {
  const KeyName name = key_name(key);
  auto history = all_.lower_bound(name.ns);
  if (history != all_.end() && history->first == name.ns) {
    const std::deque<Chunk>& chunks = history->second.chunks;
    const uint64_t number = number_in(name.key);
    if (!chunks.empty() && number < chunks.back().number)
      return chunk_key(name.ns, std::max(number + 1, chunks.front().number));
    ++history;
  }
  return history == all_.end() ? std::nullopt : std::optional(head_key(history->first));
}

std::optional<std::string> Histories::load_row(std::string_view key, std::string_view value,
                                               const Loading& how) {
  constexpr const char* kFault = "the history of a namespace makes no sense";
  const KeyName name = key_name(key);
  if (namespace_fault(name.ns)) return kFault;
  if (name.key.empty()) {
    Reader in(value);
    const Index compacted{in.u64()};
    const bool has_keep_from = in.remaining() > 0;
    const Index keep_from{has_keep_from ? in.u64() : 0};
    if (!in.ok() || in.remaining() > 0 || (has_keep_from && !keep_from) ||
        std::max(compacted, keep_from) > how.applied)
      return kFault;
    History& made = all_[std::string(name.ns)];
    made.compacted = made.latest = compacted;
    made.keep_from = keep_from;
    hash_ += head_hash(name.ns, made);
    return std::nullopt;
  }
  const auto history = all_.find(name.ns);
  const uint64_t number = number_in(name.key);
  if (history == all_.end() || number == 0 || number > limits::kCounterMax || value.empty()) return kFault;
  History& own = history->second;
  if (!own.chunks.empty() && number != own.chunks.back().number + 1) return kFault;
  Chunk chunk{number, own.changes.size(), 0, 0, first_hash(name.ns, number)};
  for (Reader in(value); in.remaining() > 0; ++chunk.count) {
    const Stored stored = take_change(in);
    if (!in.ok() || stored.revision < own.latest || stored.revision > how.applied) return kFault;
    own.latest = stored.revision;
    chunk.hash = chained(chunk.hash, stored, scratch_);
    chunk.bytes += stored.cost();
    if (how.keeps_rows) own.changes.push_back(unfinished_change(stored));
  }
  own.chunks.push_back(chunk);
  own.bytes += chunk.bytes;
  bytes_ += chunk.bytes;
  hash_ += chunk.hash;
  return std::nullopt;
}

std::optional<std::string> Histories::finish_loading(const Keys& keys) {
  for (auto history = all_.begin(); history != all_.end(); ++history) {
    auto& [ns, own] = *history;
    const Space& space = keys.space(ns);
    // Sort by key, the latest change first. Lookups in key order mostly hit the CPU cache.
    std::vector<KeyChange*> sorted;
    sorted.reserve(own.changes.size());
    for (auto change = own.changes.rbegin(); change != own.changes.rend(); ++change)
      sorted.push_back(&*change);
    std::ranges::stable_sort(sorted, {}, &KeyChange::key);
    const KeyChange* later = nullptr;
    for (KeyChange* change : sorted) {
      const bool is_last = later == nullptr || later->key() != change->key();
      const Item* present = is_last ? space.items.find(change->key()) : &later->before;
      const bool exists = present != nullptr && *present && !space.is_cleared(present->view());
      if (!finish_change(*change, exists ? *present : Item()))
        return "the history of a namespace doesn't fit its keys";
      later = change;
    }
    own.budget = keys.registry().settings(ns).history_bytes;
    share(history, true);
  }
  return std::nullopt;
}

}  // namespace patronus
