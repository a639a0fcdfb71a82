// Remembers access tokens whose signature was verified, to verify it only once. Expiry and session are still
// checked at each use.
#pragma once

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>

#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/tokens/jwt.h"

namespace patronus::auth {

// Replaces the least recently used token when it is full. For use on the event loop's thread only.
class TokenCache {
 public:
  explicit TokenCache(size_t entries_max = limits::kTokenCacheEntriesMax);

  // The claims of exactly this text; null if it isn't cached. Takes constant time and copies nothing. Valid
  // until the next call of a function other than find().
  [[nodiscard]] const Claims* find(std::string_view text);

  // Call this only for a token that verify_token() has accepted.
  void put(std::string_view text, std::string_view kid, const Claims& claims);

  // Removes all tokens signed with this key, when the key is replaced. Scans the whole cache.
  void forget_kid(std::string_view kid);

  [[nodiscard]] size_t size() const { return entries_.size(); }

 private:
  struct Entry {
    std::string text;
    std::string kid;
    Claims claims;
  };
  using Entries = std::list<Entry>;

  const size_t entries_max_;
  Entries entries_;                                                  // the most recently used first
  std::unordered_map<std::string_view, Entries::iterator> by_text_;  // keys point into entries_
};

}  // namespace patronus::auth
