// Which listeners (tracker.h) have read which keys, and which have asked for which prefixes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/work.h"
#include "io/services/redis/limits.h"

namespace patronus::redis {

class TrackedKeys {
 public:
  // Maps a key's name and a listener to the number of the latest change that the listener's read has seen.
  using Reads = std::map<std::pair<std::string, uint64_t>, uint64_t>;
  using Read = Reads::const_iterator;

  // A key's name begins with the number of its database.
  [[nodiscard]] static std::string name_of(uint8_t database, std::string_view key) {
    return std::string(1, static_cast<char>(database)).append(key);
  }
  [[nodiscard]] static std::string_view key_of(std::string_view name) { return name.substr(1); }
  [[nodiscard]] static int database_of(std::string_view name) { return name.front(); }

  // An earlier read of the same key stays, since the client may still have its reply too.
  void add(std::string name, uint64_t listener, uint64_t seen) {
    const auto [read, is_new] = reads_.try_emplace({std::move(name), listener}, seen);
    if (!is_new) return;
    bytes_ += bytes_of(read);
    keys_ += is_only(read) ? 1U : 0U;
  }
  // Returns the read that follows the erased one.
  Read erase(Read read) {
    bytes_ -= bytes_of(read);
    keys_ -= is_only(read) ? 1U : 0U;
    return reads_.erase(read);
  }
  // The reads of the key begin here, if it has any.
  [[nodiscard]] Read first_of(const std::string& name) const { return reads_.lower_bound({name, 0}); }
  [[nodiscard]] Read end() const { return reads_.end(); }
  // Chooses a read to evict, round robin, so that a full table doesn't always lose the same reads. The table
  // must not be empty.
  [[nodiscard]] Read next_victim() {
    auto read = reads_.upper_bound(last_victim_);
    if (read == reads_.end()) read = reads_.begin();
    last_victim_ = read->first;
    return read;
  }
  // Empties the table and returns its reads, so that the caller can free them in steps.
  [[nodiscard]] Reads take_all() {
    keys_ = bytes_ = 0;
    return std::exchange(reads_, {});
  }

  [[nodiscard]] size_t keys() const { return keys_; }
  [[nodiscard]] size_t reads() const { return reads_.size(); }
  [[nodiscard]] size_t bytes() const { return bytes_; }

 private:
  [[nodiscard]] static size_t bytes_of(Read read) {
    return read->first.first.size() + limits::kTrackingOverheadBytes;
  }
  [[nodiscard]] bool is_only(Read read) const {
    const auto is_same = [&](Read other) { return other->first.first == read->first.first; };
    return (read == reads_.begin() || !is_same(std::prev(read))) &&
           (std::next(read) == reads_.end() || !is_same(std::next(read)));
  }

  Reads reads_;
  Reads::key_type last_victim_;
  size_t keys_ = 0;
  size_t bytes_ = 0;
};

class TrackedPrefixes {
 public:
  using Listeners = std::set<uint64_t>;

  [[nodiscard]] static size_t bytes_of(std::string_view prefix) {
    return 3 * (prefix.size() + limits::kTrackingOverheadBytes);
  }

  // The listener must not have this prefix yet.
  void add(const std::string& prefix, uint64_t listener) {
    Listeners& all = listeners_[prefix];
    if (all.empty()) ++lengths_[prefix.size()];
    all.insert(listener);
    bytes_ += bytes_of(prefix);
  }
  void erase(const std::string& prefix, uint64_t listener) {
    const auto at = listeners_.find(prefix);
    at->second.erase(listener);
    bytes_ -= bytes_of(prefix);
    if (!at->second.empty()) return;
    listeners_.erase(at);
    if (--lengths_.at(prefix.size()) == 0) lengths_.erase(prefix.size());
  }
  // Calls `visit(prefix, listeners)` for each registered prefix of the key.
  void for_each_match(std::string_view key, WorkMeter& meter, const auto& visit) const {
    for (auto length = lengths_.begin(); length != lengths_.end() && length->first <= key.size(); ++length) {
      meter.add(limits::kRedisFindWork + work_of_bytes(length->first));
      const auto at = listeners_.find(key.substr(0, length->first));
      if (at != listeners_.end()) visit(at->first, at->second);
    }
  }

  [[nodiscard]] size_t count() const { return listeners_.size(); }
  [[nodiscard]] size_t bytes() const { return bytes_; }

 private:
  std::map<std::string, Listeners, std::less<>> listeners_;
  std::map<size_t, size_t> lengths_;  // the number of prefixes of each length
  size_t bytes_ = 0;
};

}  // namespace patronus::redis
