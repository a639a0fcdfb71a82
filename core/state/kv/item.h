// A key with its value as it is in memory: one immutable allocation, which the keys, their indexes and the
// history share. Most of a large state's memory is here, so numbers take only the bytes that they need.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/types.h"
#include "core/state/result.h"

namespace patronus {

// The type of a key's value. The numbers are stored, so they must not change. A row can encode 16 types.
enum class ValueType : uint8_t {
  kBytes = 0,
  kHash = 1,
  kSet = 2,
  kList = 3,
  kSortedSet = 4,
  kStream = 5,
  kLongString = 6,  // a collection of its parts (long_string.h)
};
inline constexpr ValueType kLastValueType = ValueType::kLongString;
// The content type that HTTP clients see for a collection. For kBytes, it is the default content type.
[[nodiscard]] std::string_view content_type_of(ValueType type);

// A key as readers see it, and as writers describe it. It owns nothing: what the state returns is valid until
// the key changes. Record explains the fields.
struct KeyView {
  std::string_view key;
  std::string_view value = {};
  std::string_view content_type = {};
  int64_t expires_lease_ms = 0;
  LeaseId lease{};
  Index create_revision{};
  Index mod_revision{};
  uint64_t version = 0;
  ValueType type = ValueType::kBytes;
  std::string_view head = {};  // of a collection, whose value is empty (collection.h)
  // Optional. With these two, a large value is neither copied nor hashed again.
  const Blob* blob = nullptr;
  std::optional<uint64_t> known_hash = {};

  // The blob must outlive the view.
  void set_value(const Blob& bytes);
  void share_value_of(const KeyView& other);
  [[nodiscard]] bool is_collection() const { return type != ValueType::kBytes; }
  // True if Redis clients see the value as a string.
  [[nodiscard]] bool is_string() const { return type == ValueType::kBytes || type == ValueType::kLongString; }
  // The stored bytes: the value, or a collection's head. `type` must be set first.
  [[nodiscard]] std::string_view stored() const { return is_collection() ? head : value; }
  void set_stored(std::string_view bytes) { (is_collection() ? head : value) = bytes; }
  [[nodiscard]] bool is_temporary() const { return expires_lease_ms != 0 || lease; }
  [[nodiscard]] uint64_t value_hash() const;
  [[nodiscard]] Blob own_value() const;
  [[nodiscard]] Record record() const;
  // The revisions and version, for responses that don't repeat the value.
  [[nodiscard]] Record numbers() const;
};

// The view points into both arguments.
[[nodiscard]] KeyView view_of(std::string_view key, const Record& record);

// The revision and lease time at which the keys of a restore take effect. The keys are prepared before these
// are known.
struct Moment {
  static constexpr Index kUnknown{UINT64_MAX};  // the revision until the restore takes effect

  Index revision;
  int64_t lease_ms = 0;

  // For a key that the restore has written: a view whose revisions and expiry are relative to this moment.
  // Its mod_revision becomes 0.
  [[nodiscard]] KeyView relative(KeyView entry) const;
  void serialize(auto& ar) {
    ar(revision);
    ar.check(static_cast<bool>(revision));
    ar.time(lease_ms);
  }
};

// A reference-counted pointer to a key's allocation. All copies must stay on one thread.
class Item {
 public:
  // A larger value has an allocation of its own, which the key keeps when only its expiry changes.
  static constexpr size_t kInlineBytesMax = 512;

  Item() = default;
  explicit Item(const KeyView& content) : Item(content, false) {}
  // For a key that a restore writes. Its revisions and expiry are relative to `shared`, and change with it.
  Item(const KeyView& content, std::shared_ptr<const Moment> shared);
  Item(const Item& other) : head_(other.head_) {
    if (head_ != nullptr) ++head_->holders;
  }
  Item(Item&& other) noexcept : head_(std::exchange(other.head_, nullptr)) {}
  Item& operator=(const Item& other) { return *this = Item(other); }
  Item& operator=(Item&& other) noexcept {
    std::swap(head_, other.head_);
    return *this;
  }
  ~Item() {
    if (head_ != nullptr && --head_->holders == 0) destroy();
  }

  explicit operator bool() const { return head_ != nullptr; }
  // Starts loading the item into the CPU cache.
  void prefetch() const { __builtin_prefetch(head_); }
  // These need an item that isn't empty.
  [[nodiscard]] std::string_view key() const {
    return {reinterpret_cast<const char*>(head_) + head_->key_at, head_->key_size};
  }
  [[nodiscard]] int64_t expires_lease_ms() const;
  [[nodiscard]] LeaseId lease() const;
  [[nodiscard]] Index mod_revision() const;
  [[nodiscard]] KeyView view() const;
  // True if the item belongs to a restore that hasn't taken effect, so its revisions and expiry will still
  // change.
  [[nodiscard]] bool awaits_moment() const {
    return head_->has_moment != 0 && (*moment())->revision == Moment::kUnknown;
  }

  // Moves the items that have small values into one shared allocation, which is freed with the last of them.
  static void pack(const std::vector<Item*>& items);

 private:
  // The header. It is followed by an optional Large or Packed, the key, the numbers (varints), the content
  // type, and a small value.
  struct Head {
    uint32_t holders;
    uint16_t key_size;
    uint8_t key_at;  // offset of the key from the start of the header
    uint8_t type : 7;
    uint8_t has_moment : 1;  // a SharedMoment comes before the head
  };
  using SharedMoment = std::shared_ptr<const Moment>;
  struct Large {
    Blob value;
    uint64_t hash = 0;
  };
  struct Packed {
    size_t* alive;  // counts the live items of the shared allocation, and is at its start
  };

  Item(const KeyView& content, bool has_moment);
  [[nodiscard]] SharedMoment* moment() const { return reinterpret_cast<SharedMoment*>(head_) - 1; }
  [[nodiscard]] bool can_be_packed() const { return large() == nullptr && head_->has_moment == 0; }
  // Where the numbers begin.
  [[nodiscard]] const char* numbers() const { return key().data() + head_->key_size; }
  // Null if the value is small.
  [[nodiscard]] Large* large() const;
  // The bytes from the start of the key to the end of a small value.
  [[nodiscard]] std::string_view content() const;
  void destroy();

  Head* head_ = nullptr;
};

}  // namespace patronus
