#include "core/state/idempotency/keyed_writes.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

// Memory that a response takes besides its name and result: nodes of containers, and overhead of the
// allocator (measured by keyed_writes in bench/parts/core_bench.cpp). All nodes must count alike, so another
// figure needs a new protocol version.
constexpr size_t kOverheadBytes = 176;

// A user's recent responses may take this many times the space that all recent ones leave free. So a single
// user may fill eight ninths of the budget, several busy users get equal shares, and there is always space
// for another one (Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches",
// 1998).
constexpr size_t kShareOfRoom = 8;

std::string_view user_in(std::string_view name) {
  return name.substr(1, static_cast<unsigned char>(name.front()));
}
std::string_view key_in(std::string_view name) {
  return name.substr(1 + static_cast<unsigned char>(name.front()));
}

}  // namespace

KeyedWrites::KeyedWrites(const KeyedWrites& other)
    : CustomComponent(other), limits_(other.limits_), last_refused_(other.last_refused_) {
  for (const Aged& aged : other.by_age_) {
    const auto& [name, response] = *aged.response;
    insert({std::string(user_in(name)), std::string(key_in(name)), response.body_hash}, response.result,
           aged.kept_at, aged.lease_ms);
  }
}

std::string KeyedWrites::name_of(std::string_view user, std::string_view key) {
  static_assert(limits::kIdempotencyKeyBytesMax <= 255, "the length of a user's id fits a byte");
  std::string name;
  name.reserve(1 + user.size() + key.size());
  name += static_cast<char>(user.size());
  name += user;
  name += key;
  return name;
}

std::optional<WriteResult> KeyedWrites::answer(const IdempotencyKey& key) const {
  const auto at = responses_.find(name_of(key.user, key.key));
  if (at == responses_.end()) return std::nullopt;
  if (at->second.body_hash != key.body_hash) return refused(Outcome::kKeyReused);
  std::optional<WriteResult> result = decode_result(at->second.result);
  PATRONUS_ASSERT(result.has_value(), "stored responses were encoded here");
  return result;
}

std::optional<WriteResult> KeyedWrites::make_room(const std::string& user, const Stamp& now) {
  for (; old_ < by_age_.size(); ++old_) {
    const Aged& aged = by_age_[old_];
    if (now.lease_ms - aged.lease_ms < limits_.kept_min_ms) break;
    PATRONUS_INVARIANT(aged.user->recent_bytes >= aged.bytes, "a recent response is counted for its user");
    aged.user->recent_bytes -= aged.bytes;
    recent_bytes_ -= aged.bytes;
  }
  for (size_t i = 0; i < limits::kResponsesEvictedPerWriteMax && bytes_ >= limits_.bytes_max && old_ > 0; ++i)
    remove_oldest();
  const auto at = users_.find(user);
  if (has_room(at == users_.end() ? 0 : at->second.recent_bytes, recent_bytes_)) return std::nullopt;
  if (MUTANT(kEvictRecentResponses)) {
    while (!by_age_.empty()) remove_oldest();
    return std::nullopt;
  }
  last_refused_ = Refused{user, now.lease_ms};
  return refused(Outcome::kKeyCapReached);
}

int64_t KeyedWrites::wait_ms() {
  if (!last_refused_) return 0;
  const auto at = users_.find(last_refused_->user);
  const int64_t now_ms = last_refused_->lease_ms;
  if (at == users_.end()) return room_at_ms(nullptr) - now_ms;
  // Other users can only delay it, so it is computed again only once that time has come.
  int64_t& room_at = at->second.has_room_at_ms;
  if (room_at <= now_ms) room_at = room_at_ms(&at->second);
  return room_at - now_ms;
}

bool KeyedWrites::has_room(size_t user_bytes, size_t all_bytes) const {
  const size_t room = limits_.bytes_max - std::min(limits_.bytes_max, all_bytes);
  return user_bytes < kShareOfRoom * room;
}

// It looks at as many responses as must first grow old, so a long search is followed by a long wait.
int64_t KeyedWrites::room_at_ms(const User* user) const {
  size_t user_bytes = user == nullptr ? 0 : user->recent_bytes;
  size_t all_bytes = recent_bytes_;
  for (size_t i = old_; i < by_age_.size(); ++i) {
    const Aged& aged = by_age_[i];
    all_bytes -= aged.bytes;
    if (aged.user == user) user_bytes -= aged.bytes;
    if (has_room(user_bytes, all_bytes)) return aged.lease_ms + limits_.kept_min_ms;
  }
  return 0;
}

void KeyedWrites::keep(const IdempotencyKey& key, const WriteResult& result, const Stamp& stamp) {
  if (!MUTANT(kForgetKeyedRow)) touch(result.revision);
  insert(key, encode_result(result), result.revision, stamp.lease_ms);
}

void KeyedWrites::insert(const IdempotencyKey& key, std::string result, Index kept_at, int64_t lease_ms) {
  const auto [at, is_new] =
      responses_.try_emplace(name_of(key.user, key.key), Response{key.body_hash, std::move(result)});
  PATRONUS_ASSERT(is_new || MUTANT(kForgetKeyedAnswers), "a key is stored once");
  if (!is_new) return;
  const size_t bytes = kOverheadBytes + at->first.size() + at->second.result.size();
  User& user = users_[key.user];
  by_age_.push_back({kept_at, lease_ms, at, &user, static_cast<uint32_t>(bytes)});
  ++user.count;
  user.recent_bytes += bytes;
  recent_bytes_ += bytes;
  bytes_ += bytes;
  hash_ += hash64(encoded(by_age_.back()).head);
  PATRONUS_INVARIANT(by_age_.size() == responses_.size(), "each response is in the list by age once");
}

void KeyedWrites::remove_oldest() {
  const Aged& aged = by_age_.front();
  PATRONUS_INVARIANT(bytes_ >= aged.bytes && aged.user->count > 0,
                     "each response is counted, also for its user");
  touch(aged.kept_at);
  hash_ -= hash64(encoded(aged).head);
  bytes_ -= aged.bytes;
  if (old_ > 0) {
    --old_;
  } else {
    aged.user->recent_bytes -= aged.bytes;
    recent_bytes_ -= aged.bytes;
  }
  if (--aged.user->count == 0) users_.erase(users_.find(user_in(aged.response->first)));
  responses_.erase(aged.response);
  by_age_.pop_front();
  PATRONUS_INVARIANT(old_ <= by_age_.size() && recent_bytes_ <= bytes_,
                     "old and recent responses are parts of all responses");
}

void KeyedWrites::expire(const Stamp& now) {
  for (size_t i = 0; i < limits::kKeyedExpiredPerApplyMax && !by_age_.empty(); ++i) {
    if (now.lease_ms - by_age_.front().lease_ms < in_ms(limits::kKeyedWriteKept)) return;
    remove_oldest();
  }
}

RowValue KeyedWrites::encoded(const Aged& aged) {
  RowValue value;
  Writer out(value.head);
  out.bytes(user_in(aged.response->first));
  out.bytes(key_in(aged.response->first));
  out.u64(aged.response->second.body_hash);
  out.i64(aged.lease_ms);
  out.bytes(aged.response->second.result);
  return value;
}

std::optional<RowValue> KeyedWrites::row(std::string_view key) const {
  const Index kept_at{row_number(key).value_or(0)};
  const auto at = std::ranges::lower_bound(by_age_, kept_at, {}, &Aged::kept_at);
  if (at == by_age_.end() || at->kept_at != kept_at) return std::nullopt;
  return encoded(*at);
}

std::optional<std::string> KeyedWrites::key_after(std::string_view key) const {
  const auto next = std::ranges::upper_bound(by_age_, Index{row_number(key).value_or(0)}, {}, &Aged::kept_at);
  return next == by_age_.end() ? std::nullopt
                               : std::optional(row_key(RowKind::kStoredResponse, next->kept_at.value));
}

std::optional<std::string> KeyedWrites::load_row(std::string_view key, std::string_view value,
                                                 const Loading& how) {
  Reader in(value);
  const Index kept_at{row_number(key).value_or(0)};
  IdempotencyKey name;
  name.user = in.text(limits::kIdempotencyKeyBytesMax);
  name.key = in.text(limits::kIdempotencyKeyBytesMax);
  name.body_hash = in.u64();
  const int64_t lease_ms = in.i64();
  std::string result = in.text(limits::kEntryBytesMax);
  // The result contains the index as its revision, so the hash covers the index.
  const std::optional<WriteResult> decoded = decode_result(result);
  const bool sane = in.done() && decoded && decoded->revision == kept_at && lease_ms >= 0 &&
                    lease_ms <= limits::kStampMax && !responses_.contains(name_of(name.user, name.key));
  if (!sane) return "a stored response makes no sense";
  if (!how.keeps_rows) {
    hash_ += hash64(value);
    return std::nullopt;
  }
  insert(name, std::move(result), kept_at, lease_ms);
  if (bytes_ > limits::kStateBytesMax + limits::kResponsesBytesMax)
    return "there are more stored responses than there may be";
  return std::nullopt;
}

}  // namespace patronus
