#include "core/state/kv/item.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/limits.h"

namespace patronus {
namespace {

// Common content types, which are stored as a one-byte index. The first entries are indexed by ValueType.
constexpr std::array<std::string_view, 9> kUsualTypes{
    "application/octet-stream",   "application/x-redis-hash",  "application/x-redis-set",
    "application/x-redis-list",   "application/x-redis-zset",  "application/x-redis-stream",
    "application/x-redis-string", "text/plain; charset=utf-8", "application/json"};

// Like Writer::varint(), without a bounds check. Returns the end of the encoded number.
char* put_number(char* at, uint64_t number) {
  for (; number > 0x7f; number >>= 7U) *at++ = static_cast<char>(0x80U | (number & 0x7fU));
  *at++ = static_cast<char>(number);
  return at;
}

uint64_t take_number(const char*& at) {
  uint64_t number = static_cast<uint8_t>(*at++);
  if (number <= 0x7f) return number;
  number &= 0x7fU;
  for (unsigned shift = 7;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*at++);
    number |= uint64_t{byte & 0x7fU} << shift;
    if (byte <= 0x7f) return number;
  }
}

}  // namespace

std::string_view content_type_of(ValueType type) { return kUsualTypes.at(static_cast<size_t>(type)); }

void KeyView::set_value(const Blob& bytes) {
  value = bytes.view();
  blob = &bytes;
  known_hash.reset();
}

void KeyView::share_value_of(const KeyView& other) {
  type = other.type;
  head = other.head;
  value = other.value;
  blob = other.blob;
  known_hash = other.known_hash;
}

uint64_t KeyView::value_hash() const { return known_hash ? *known_hash : hash64(stored()); }

Blob KeyView::own_value() const {
  if (blob != nullptr) return *blob;
  return value.empty() ? Blob() : Blob(std::string(value));
}

Record KeyView::record() const {
  return {own_value(), std::string(content_type), create_revision, mod_revision, version, expires_lease_ms,
          lease};
}

Record KeyView::numbers() const { return {{}, {}, create_revision, mod_revision, version}; }

KeyView view_of(std::string_view key, const Record& record) {
  return {key,          record.value.view(),    record.content_type, record.expires_lease_ms,
          record.lease, record.create_revision, record.mod_revision, record.version};
}

KeyView Moment::relative(KeyView entry) const {
  if (entry.create_revision == revision) entry.create_revision = {};
  if (entry.expires_lease_ms != 0) entry.expires_lease_ms -= lease_ms;
  entry.mod_revision = {};
  return entry;
}

Item::Item(const KeyView& content, std::shared_ptr<const Moment> shared)
    : Item(shared->relative(content), true) {
  std::construct_at(moment(), std::move(shared));
}

Item::Item(const KeyView& content, bool has_moment) {
  PATRONUS_ASSERT(content.key.size() <= limits::kWideKeyBytesMax, "decoders limit keys");
  const bool is_large = content.value.size() > kInlineBytesMax;
  const std::string_view small = is_large ? std::string_view() : content.stored();
  const auto usual =
      static_cast<size_t>(std::ranges::find(kUsualTypes, content.content_type) - kUsualTypes.begin());
  const std::string_view type = usual < kUsualTypes.size() ? std::string_view() : content.content_type;
  std::array<char, 70> encoded{};
  char* end = encoded.data();
  for (const uint64_t number :
       {static_cast<uint64_t>(content.expires_lease_ms), content.lease.value, content.mod_revision.value,
        content.mod_revision.value - content.create_revision.value, content.version,
        uint64_t{usual + type.size()}, uint64_t{small.size()}})
    end = put_number(end, number);
  const std::array<std::string_view, 4> parts{content.key, std::string_view(encoded.data(), end), type,
                                              small};
  const size_t key_at = sizeof(Head) + (is_large ? sizeof(Large) : 0);
  size_t size = key_at;
  for (const std::string_view part : parts) size += part.size();

  const size_t head_at = has_moment ? sizeof(SharedMoment) : 0;
  char* bytes = static_cast<char*>(::operator new(head_at + size)) + head_at;
  head_ = std::construct_at(reinterpret_cast<Head*>(bytes), Head{1, static_cast<uint16_t>(content.key.size()),
                                                                 static_cast<uint8_t>(key_at), 0, 0});
  head_->type = static_cast<uint8_t>(content.type) & 0x7fU;
  if (has_moment) head_->has_moment = 1;
  if (is_large) std::construct_at(large(), Large{content.own_value(), content.value_hash()});
  bytes += key_at;
  for (const std::string_view part : parts) bytes = std::copy_n(part.data(), part.size(), bytes);
}

Item::Large* Item::large() const {
  static_assert(sizeof(Head) % alignof(Large) == 0 && sizeof(Large) != sizeof(Packed));
  return head_->key_at == sizeof(Head) + sizeof(Large) ? reinterpret_cast<Large*>(head_ + 1) : nullptr;
}

std::string_view Item::content() const {
  const std::string_view value = view().stored();
  const char* first = reinterpret_cast<const char*>(head_) + head_->key_at;
  return {first, static_cast<size_t>(value.data() + value.size() - first)};
}

void Item::pack(const std::vector<Item*>& items) {
  const uint8_t key_at = sizeof(Head) + sizeof(Packed);
  const auto packed_size = [](std::string_view content) {
    return (key_at + content.size() + alignof(Packed) - 1) / alignof(Packed) * alignof(Packed);
  };
  size_t size = 0;
  for (const Item* item : items) size += item->can_be_packed() ? packed_size(item->content()) : 0;
  if (size == 0) return;
  size_t* alive = std::construct_at(static_cast<size_t*>(::operator new(sizeof(size_t) + size)), 0);
  char* bytes = reinterpret_cast<char*>(alive + 1);
  for (Item* item : items) {
    if (!item->can_be_packed()) continue;
    const std::string_view content = item->content();
    Item copy;
    copy.head_ = std::construct_at(reinterpret_cast<Head*>(bytes),
                                   Head{1, item->head_->key_size, key_at, item->head_->type, 0});
    std::construct_at(reinterpret_cast<Packed*>(copy.head_ + 1), Packed{alive});
    std::copy_n(content.data(), content.size(), bytes + key_at);
    bytes += packed_size(content);
    ++*alive;
    *item = std::move(copy);
  }
}

void Item::destroy() {
  if (head_->key_at == sizeof(Head) + sizeof(Packed)) {
    size_t* alive = reinterpret_cast<Packed*>(head_ + 1)->alive;
    PATRONUS_INVARIANT(*alive > 0, "a shared allocation counts its live items");
    if (--*alive == 0) ::operator delete(alive);
    return;
  }
  if (Large* own = large()) std::destroy_at(own);
  if (head_->has_moment == 0) return ::operator delete(head_);
  std::destroy_at(moment());
  ::operator delete(moment());
}

int64_t Item::expires_lease_ms() const {
  const char* at = numbers();
  const auto stored = static_cast<int64_t>(take_number(at));
  return stored != 0 && head_->has_moment != 0 ? stored + (*moment())->lease_ms : stored;
}

LeaseId Item::lease() const {
  const char* at = numbers();
  take_number(at);
  return LeaseId{take_number(at)};
}

Index Item::mod_revision() const {
  if (head_->has_moment != 0) return (*moment())->revision;
  const char* at = numbers();
  take_number(at);
  take_number(at);
  return Index{take_number(at)};
}

KeyView Item::view() const {
  KeyView view{key()};
  const char* at = numbers();
  view.type = static_cast<ValueType>(head_->type);
  view.expires_lease_ms = static_cast<int64_t>(take_number(at));
  view.lease = LeaseId{take_number(at)};
  view.mod_revision = Index{take_number(at)};
  view.create_revision = Index{view.mod_revision.value - take_number(at)};
  if (head_->has_moment != 0) {
    view.mod_revision = (*moment())->revision;
    if (!view.create_revision) view.create_revision = view.mod_revision;
    if (view.expires_lease_ms != 0) view.expires_lease_ms += (*moment())->lease_ms;
  }
  view.version = take_number(at);
  const size_t type = take_number(at);
  const size_t small = take_number(at);
  const size_t type_size = type - std::min(type, kUsualTypes.size());
  view.content_type = type < kUsualTypes.size() ? kUsualTypes[type] : std::string_view(at, type_size);
  view.set_stored({at + type_size, small});
  if (const Large* own = large()) {
    view.set_value(own->value);
    view.known_hash = own->hash;
  }
  return view;
}

}  // namespace patronus
