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

// What the value of a key is. The numbers are permanent, and rows have room for 16.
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
// What clients of HTTP see as the type of a collection; for kBytes, of a value that was given none.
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
  // If they are set, a large value is neither copied nor hashed again.
  const Blob* blob = nullptr;
  std::optional<uint64_t> known_hash = {};

  // The blob must outlive the view.
  void set_value(const Blob& bytes);
  void share_value_of(const KeyView& other);
  [[nodiscard]] bool is_collection() const { return type != ValueType::kBytes; }
  // To Redis clients.
  [[nodiscard]] bool is_string() const { return type == ValueType::kBytes || type == ValueType::kLongString; }
  // What is stored: the value, or the head. The type is set before.
  [[nodiscard]] std::string_view stored() const { return is_collection() ? head : value; }
  void set_stored(std::string_view bytes) { (is_collection() ? head : value) = bytes; }
  [[nodiscard]] bool is_temporary() const { return expires_lease_ms != 0 || lease; }
  [[nodiscard]] uint64_t value_hash() const;
  [[nodiscard]] Blob own_value() const;
  [[nodiscard]] Record record() const;
  // The revisions and version, for responses that don't repeat the value.
  [[nodiscard]] Record numbers() const;
};

// Valid as long as both.
[[nodiscard]] KeyView view_of(std::string_view key, const Record& record);

// When the keys of a restore take effect.
struct Moment {
  static constexpr Index kUnknown{UINT64_MAX};  // the revision until they do

  Index revision;
  int64_t lease_ms = 0;

  // Of a key that was written then: what doesn't depend on when that is. Its revision becomes 0.
  [[nodiscard]] KeyView relative(KeyView entry) const;
  void serialize(auto& ar) {
    ar(revision);
    ar.check(static_cast<bool>(revision));
    ar.time(lease_ms);
  }
};

// Copies share the allocation, and must stay on one thread.
class Item {
 public:
  // A larger value has an allocation of its own, which the key keeps when only its expiry changes.
  static constexpr size_t kInlineBytesMax = 512;

  Item() = default;
  explicit Item(const KeyView& content) : Item(content, false) {}
  // For a key that is written at that moment. If the moment is changed, its revisions and expiry follow.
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
  // Lets the processor fetch it while it does other things.
  void prefetch() const { __builtin_prefetch(head_); }
  // These need an item that isn't empty.
  [[nodiscard]] std::string_view key() const {
    return {reinterpret_cast<const char*>(head_) + head_->key_at, head_->key_size};
  }
  [[nodiscard]] int64_t expires_lease_ms() const;
  [[nodiscard]] LeaseId lease() const;
  [[nodiscard]] Index mod_revision() const;
  [[nodiscard]] KeyView view() const;
  // True if its revisions and expiry will change with its moment.
  [[nodiscard]] bool awaits_moment() const {
    return head_->has_moment != 0 && (*moment())->revision == Moment::kUnknown;
  }

  // Replaces those with a small value by copies in one allocation, which lasts as long as any of them.
  static void pack(const std::vector<Item*>& items);

 private:
  // Then come a Large or a Packed if it is such, the key, the numbers, the content type, and a small value.
  struct Head {
    uint32_t holders;
    uint16_t key_size;
    uint8_t key_at;  // from the beginning
    uint8_t type : 7;
    uint8_t has_moment : 1;  // a SharedMoment comes before the head
  };
  using SharedMoment = std::shared_ptr<const Moment>;
  struct Large {
    Blob value;
    uint64_t hash = 0;
  };
  struct Packed {
    size_t* alive;  // how many of the allocation's items are; it begins with this number
  };

  Item(const KeyView& content, bool has_moment);
  [[nodiscard]] SharedMoment* moment() const { return reinterpret_cast<SharedMoment*>(head_) - 1; }
  [[nodiscard]] bool can_be_packed() const { return large() == nullptr && head_->has_moment == 0; }
  // Where the numbers begin.
  [[nodiscard]] const char* numbers() const { return key().data() + head_->key_size; }
  // Null if the value is small.
  [[nodiscard]] Large* large() const;
  // From the key to the end of a small value.
  [[nodiscard]] std::string_view content() const;
  void destroy();

  Head* head_ = nullptr;
};

}  // namespace patronus
