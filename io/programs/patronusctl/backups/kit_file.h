// Reads and writes the file of a recovery kit, and asks for its passphrase. All functions throw Stop.
#pragma once

#include <string>

#include "io/services/recovery/kit.h"

namespace patronus::ctl {

// If `passphrase` isn't null, it receives the passphrase that decrypted the kit, or "" for an unencrypted
// kit.
[[nodiscard]] recovery::Kit read_kit(const std::string& path, std::string* passphrase = nullptr);
// Reads the passphrase for a new kit from PATRONUS_KIT_PASSPHRASE, or else prompts for it twice.
[[nodiscard]] std::string read_new_passphrase();
// Checks that the new kit can be decrypted and parsed before it replaces the file. An empty passphrase means
// no encryption.
void write_kit(const std::string& path, const recovery::Kit& kit, const std::string& passphrase);

}  // namespace patronus::ctl
