#include "core/state/redis/stored_string.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/assert.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/work.h"

namespace patronus::redis {
namespace {

// Copying and hashing this many bytes takes about as long as the rest of a write.
constexpr size_t kPlainEditedBytesMax = 32 * limits::kKiB;
constexpr size_t kPlainBitmapBytesMax = 4 * limits::kKiB;
// To count or combine the bits of a byte takes a quarter of the time of storing or sending it.
constexpr size_t kScannedBytesPerWork = 4 * limits::kRedisBytesPerWork;

// A value that is written whole stays plain as long as it can, because watches, lists and old revisions have
// the bytes of plain values only.
size_t plain_string_max(const Call& c) {
  // In version 2, Call::put() refuses what is too large.
  if (c.context.version < protocol::kLongStrings) return SIZE_MAX;
  return CEILING(kLongStringBytes, limits::kWideValueBytesMax);
}

void write_parts(Call& c, Tree& parts, size_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view chunk = bytes.substr(0, kStringPartBytes - offset % kStringPartBytes);
    c.spend(limits::kRedisChangeWork, write_part(parts, offset, chunk));
    offset += chunk.size();
    bytes.remove_prefix(chunk.size());
  }
}

// Stores a long string. `old` supplies the key, its expiry and lease, and the collection id if it was a long
// string already.
void put_parts(Call& c, const KeyView& old, size_t size, const Collection& parts) {
  const uint64_t id =
      old.type == ValueType::kLongString ? CollectionHead::id_of(old.head) : c.keys.new_collection_id();
  const std::string head = CollectionHead{id, parts.size(), parts.cost(), size}.encoded();
  c.put({.key = old.key,
         .content_type = content_type_of(ValueType::kLongString),
         .expires_lease_ms = old.expires_lease_ms,
         .lease = old.lease,
         .type = ValueType::kLongString,
         .head = head},
        parts);
}

}  // namespace

StoredString::StoredString(Call& c, std::string_view key, Value value)
    : c_(c), key_(key), value_(std::move(value)) {
  if (!value_) return;
  const KeyView entry = value_.item.view();
  if (!entry.is_string()) fail(kWrongType);
  size_ = string_size(entry);
  is_long_ = entry.type == ValueType::kLongString;
}

std::string_view StoredString::plain() const {
  if (copy_) return *copy_;
  return value_ ? value_.item.view().value : std::string_view();
}

std::string_view StoredString::text() {
  if (is_long_) copy_ = read(0, size_);
  return plain();
}

std::string StoredString::read(size_t offset, size_t count) const {
  c_.spend((1 + (is_long_ ? count / kStringPartBytes : 0)) * limits::kRedisFindWork, count);
  const size_t first = std::min(offset, size_);
  const size_t present = std::min(count, size_ - first);
  std::string bytes = is_long_ ? read_parts(value_.elements.rows, first, present)
                               : std::string(plain().substr(first, present));
  bytes.resize(count);
  return bytes;
}

StoredRun StoredString::next_run(size_t offset) const {
  if (offset >= size_) return {};
  StoredRun run =
      is_long_ ? run_from(value_.elements.rows, offset)
               : StoredRun{offset, plain().substr(offset, kStringPartBytes - offset % kStringPartBytes)};
  c_.spend(limits::kRedisFindWork + run.bytes.size() / kScannedBytesPerWork);
  return run.offset < size_ ? StoredRun{run.offset, run.bytes.substr(0, size_ - run.offset)} : StoredRun{};
}

void StoredString::reply() const { exists() ? reply({0, size_}) : c_.out.null(); }

void StoredString::reply(Ranks range) const {
  is_long_ ? c_.out.text(read(range.first, range.size()))
           : c_.text(plain().substr(range.first, range.size()));
}

void StoredString::end_reply() const { exists() ? end_reply({0, size_}) : c_.out.null(); }

void StoredString::end_reply(Ranks range) const {
  if (!is_long_ || !c_.replies_in_steps(work_of_bytes(range.size()))) return reply(range);
  c_.out.begin_text(range.size());
  c_.rest = [parts = value_.elements.rows, range](Call& step) mutable {
    const size_t count = std::min<size_t>(range.size(), step.context.step_work * limits::kRedisBytesPerWork);
    step.spend((1 + count / kStringPartBytes) * limits::kRedisFindWork, count);
    step.out.raw(read_parts(parts, range.first, count));
    range.first += count;
    if (range.size() == 0) step.out.end_text();
    return range.size() == 0;
  };
}

void StoredString::grow(size_t size, size_t plain_max) {
  size_ = std::max(size_, size);
  if (is_long_) return;
  if (size_ > plain_max) {
    write_parts(c_, value_.elements.rows, 0, plain());
    is_long_ = true;
    return;
  }
  if (!copy_) copy_ = std::string(plain());
  copy_->resize(size_);
}

void StoredString::write(size_t offset, std::string_view bytes) {
  PATRONUS_INVARIANT(offset + bytes.size() <= size_ && (is_long_ || (copy_ && copy_->size() == size_)),
                     "grow() comes before write()");
  if (is_long_) return write_parts(c_, value_.elements.rows, offset, bytes);
  copy_->replace(offset, bytes.size(), bytes);
}

void StoredString::save() {
  if (!is_long_) return change_string(c_, key_, value_.item, plain());
  put_parts(c_, value_ ? value_.item.view() : KeyView{key_}, size_, value_.elements);
}

size_t plain_edited_max(const Call& c) {
  if (c.context.version < protocol::kEditedStrings) return plain_string_max(c);
  return CEILING(kLongStringBytes, kPlainEditedBytesMax);
}

size_t plain_bitmap_max() { return CEILING(kLongStringBytes, kPlainBitmapBytesMax); }

void check_string_size(const Call& c, size_t bytes) {
  const size_t most =
      c.context.version < protocol::kLongStrings ? limits::kWideValueBytesMax : limits::kRedisValueBytesMax;
  if (bytes > most) fail_too_large(most);
}

void put_string(Call& c, const KeyView& content) {
  if (content.value.size() <= plain_string_max(c)) return c.put(content);
  check_string_size(c, content.value.size());
  Collection parts;
  write_parts(c, parts.rows, 0, content.value);
  put_parts(c, content, content.value.size(), parts);
}

void change_string(Call& c, std::string_view key, const Item& old, std::string_view bytes) {
  KeyView content = old ? old.view() : KeyView{key};
  if (!old || content.is_collection()) content.content_type = content_type_of(ValueType::kBytes);
  content.share_value_of({.key = {}, .value = bytes});
  put_string(c, content);
}

}  // namespace patronus::redis
