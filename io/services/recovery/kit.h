// A recovery kit: the one file that an operator keeps outside the cluster. It is text, so that it fits into a
// password manager: instructions, and a block of base64 between two marker lines. The block has:
//
//   format (1), whether it is encrypted, a salt, the content, CRC-32C of all that
//
// Encrypted content is sealed like an object of the archive, with a key that argon2id derives from the
// passphrase.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "io/contract/backups/kit.h"
#include "io/storage/archive/limits.h"
#include "io/storage/archive/objects.h"

namespace patronus::recovery {

inline constexpr size_t kKitBytesMax = 8 * limits::kMiB;  // of the file
inline constexpr size_t kKitFileBytesMax = limits::kMiB;  // of each file in it

struct KitTarget {
  std::string url = {};
  backup::Credentials credentials = {};  // empty: those of the machine that restores
  // Identifies the credentials that the cluster had when the kit was written.
  std::string credentials_id = {};

  void serialize(auto& ar) {
    for (std::string* text : {&url, &credentials.key, &credentials.secret, &credentials_id})
      ar(*text, limits::kBackupTargetBytesMax);
  }
};

struct KitFile {
  std::string name;
  std::string content;

  void serialize(auto& ar) {
    ar(name, limits::kKiB);
    ar(content, kKitFileBytesMax);
  }
};

struct Kit {
  std::string cluster = {};  // its id in hexadecimal; empty if it isn't known
  int64_t made_ms = 0;
  std::string fingerprint = {};  // contract::KitStatus::fingerprint
  std::vector<KitTarget> targets = {};
  std::vector<std::string> secrets = {};    // the cluster secrets as raw bytes, the newest last
  std::vector<KitFile> authority = {};      // from the directory of the certificate authority
  std::vector<std::string> addresses = {};  // of the nodes' APIs

  // The content of this file in `authority`; empty if it is missing.
  [[nodiscard]] std::string file(std::string_view name) const;

  void serialize(auto& ar) {
    ar(cluster, limits::kKiB);
    ar.time(made_ms);
    ar(fingerprint, contract::kKitFingerprintBytesMax);
    ar(targets, limits::kBackupTargetsMax, 16);
    ar(secrets, contract::kKitSecretsMax, 4, limits::kKiB);
    ar(authority, 16, 8);
    ar(addresses, 1'024, 4, limits::kKiB);
  }
};

// The content of the file. With an empty passphrase it is not encrypted.
Result<std::string> kit_text(const Kit& kit, const std::string& passphrase);
// `passphrase` is called only for an encrypted kit. An error is the rest of a sentence about the file; its
// kind is kDenied for a wrong passphrase. Line ends, indentation and text around the block don't matter.
Result<Kit> parse_kit(std::string_view text, const std::function<std::string()>& passphrase);

}  // namespace patronus::recovery
