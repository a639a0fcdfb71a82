#include "io/storage/snapshot/state_copy.h"

#include "core/base/mutant.h"

namespace patronus {

Result<> StateCopy::add(std::string_view key, std::string_view value, std::string& out) {
  Result<> done = check_.add(key, value);
  if (!done.ok() && !MUTANT(kGiveUnchecked)) return done;
  encoder_.add(key, value, out);
  return {};
}

Result<> StateCopy::finish(std::string& out) {
  Result<> done = check_.check(expected_hash_);
  if (!done.ok() && !MUTANT(kGiveUnchecked)) return done;
  encoder_.finish(out);
  return {};
}

}  // namespace patronus
