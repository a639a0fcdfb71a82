#include "io/services/backups/offsite/state_check.h"

#include "core/base/hash.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/leases/lease_ops.h"
#include "io/storage/snapshot/first_release.h"

namespace patronus::backup {

void KeysHash::add(std::string_view key, std::string_view value) {
  if (is_key_row(key) && !is_lease_namespace(key_name(key).ns)) hash_ = hash64(value, hash64(key, hash_));
}

std::string KeysHash::text() const { return to_hex(hash_); }

StateCheck::StateCheck()
    : decoder_([this](std::string_view key, std::string_view value) {
        take_row(key, value);
        return Result<>();
      }) {}

// The row that tells the first release may come after a row that this release refuses.
void StateCheck::take_row(std::string_view key, std::string_view value) {
  if (!loader_) loader_.emplace(base(), false);
  is_of_first_release_ = is_of_first_release_ || first_release::wrote(key, value);
  if (rows_.ok()) rows_ = loader_->add(key, value);
  if (rows_.ok()) keys_.add(key, value);
}

Result<> StateCheck::finish() const {
  TRY(decoder_.finish());
  // The first release hashed its state in another way, so only the file's checksums protect its rows.
  if (is_of_first_release_) return {};
  if (!loader_) return Error::corrupt("the snapshot contains no rows");
  TRY(rows_);
  return loader_->check(decoder_.end()->state_hash);
}

}  // namespace patronus::backup
