// Checks a snapshot while it is read, without keeping its keys in memory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/state/store.h"
#include "io/storage/archive/target.h"
#include "io/storage/snapshot/format.h"

namespace patronus::backup {

// Hash of all namespaces' keys. Leases and locks don't count: a lease that is renewed would cause a copy in
// each interval.
class KeysHash {
 public:
  // Takes every row of a state, in order.
  void add(std::string_view key, std::string_view value);
  std::string text() const;

 private:
  uint64_t hash_ = 0;
};

class StateCheck {
 public:
  StateCheck();
  StateCheck(const StateCheck&) = delete;
  StateCheck& operator=(const StateCheck&) = delete;

  // As in snapshot::Decoder. finish() also compares the rows with the hash of the state.
  Result<> feed(std::string_view bytes) { return decoder_.feed(bytes); }
  Result<> finish() const;

  // These are valid after finish() has succeeded.
  const Base& base() const { return decoder_.end()->base; }
  std::string keys() const { return keys_.text(); }

 private:
  void take_row(std::string_view key, std::string_view value);

  snapshot::Decoder decoder_;
  std::optional<StoreLoader> loader_;
  KeysHash keys_;
  Result<> rows_;  // keeps the first error
  bool is_of_first_release_ = false;
};

}  // namespace patronus::backup
