// Compresses and encrypts one object of an archive.
//
// - Head: magic, format, the fingerprint of the cluster secret, the object's place, CRC-32C of all that.
// - The object's random key, encrypted: a nonce, 32 bytes, a tag.
// - The content: a Zstandard frame, encrypted with that key and a nonce of zeros, then a tag.
//
// Both encryptions are AES-256-GCM and authenticate the head. The place is the cluster's id and the object's
// name. The checksum only tells a damaged head from an unknown secret or format.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::archive {

// Derived from a cluster secret. It encrypts the keys of objects.
struct Key {
  std::string secret;  // the fingerprint
  std::string bytes;
};
// An archive is written with the first key, and read with any.
using KeyRing = std::vector<Key>;

[[nodiscard]] Key key_of(auth::Crypto& secret);

// `name` is the object's full name (its "place"). `plain` has at most limits::kArchivePlainBytesMax bytes.
[[nodiscard]] std::string seal(const Key& key, std::string_view name, std::string_view plain);

// The secret's fingerprint from the object's head. It is unverified until unseal() has succeeded.
[[nodiscard]] std::string secret_of(std::string_view sealed);

// Decrypts `sealed`, which may be untrusted input, into `plain`. An error's message continues a sentence
// about the object, such as "is corrupt".
Result<> unseal(const KeyRing& keys, std::string_view name, std::string_view sealed, std::string& plain);

}  // namespace patronus::archive
