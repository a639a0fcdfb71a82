// Hashes of passwords: argon2id (RFC 9106) in the PHC string format,
// $argon2id$v=19$m=<KiB>,t=<passes>,p=<lanes>$<salt>$<tag>, with salt and tag in base64 without padding.
//
// Each call takes tens of milliseconds and 19 MiB, so don't call these on the event loop's thread (see
// password_workers.h). Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/auth/passwords/password_job.h"

namespace patronus::auth {

struct PasswordCost {
  uint32_t memory_kib = 19 * 1024;  // OWASP's recommendation of 2024: m=19 MiB, t=2, p=1
  uint32_t passes = 2;
  uint32_t lanes = 1;

  friend bool operator==(const PasswordCost&, const PasswordCost&) = default;
};

// A parsed hash.
struct StoredPassword {
  PasswordCost cost;
  std::string salt;  // 8 to 64 bytes
  std::string tag;   // 16 to 64 bytes
};

// nullopt unless `stored` is an argon2id hash of version 19 in canonical form, with a cost within
// limits::kPassword…Max. So no stored hash can demand gigabytes or minutes.
[[nodiscard]] std::optional<StoredPassword> parse_stored_password(std::string_view stored);
[[nodiscard]] std::string stored_text(const StoredPassword& password);

// The hash of the password's bytes with a new 16-byte salt. nullopt if there is no memory, or if the password
// is longer than allowed.
[[nodiscard]] std::optional<std::string> hash_password(std::string_view password);

// Whether `stored` is the hash of `password`. Returns kDiffers if `stored` is malformed, after the time that
// verifying dummy_hash() takes; also if the password is longer than allowed.
[[nodiscard]] PasswordOutcome verify_password(std::string_view password, std::string_view stored);

// Computes a tag of `tag_bytes` bytes; nullopt if there is no memory. Lanes run one after the other, since
// the worker pool decides how many threads there are.
[[nodiscard]] std::optional<std::string> password_tag(std::string_view password, std::string_view salt,
                                                      const PasswordCost& cost, size_t tag_bytes);

// A thread keeps the memory of its last hash for the next one, since new memory would take longer than the
// hash itself. Call this when the thread has nothing more to hash.
void release_password_memory();

// A hash with the current cost that matches no known password. It is verified for unknown users, so that
// their logins take as long as a wrong password.
[[nodiscard]] const std::string& dummy_hash();

}  // namespace patronus::auth
