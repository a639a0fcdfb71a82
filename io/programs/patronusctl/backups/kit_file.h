// Reads and writes the file of a recovery kit, and asks for its passphrase. All functions throw Stop.
#pragma once

#include <string>

#include "io/services/recovery/kit.h"

namespace patronus::ctl {

// `passphrase`, if set, gets the one that has opened it; empty for a kit that has none.
[[nodiscard]] recovery::Kit read_kit(const std::string& path, std::string* passphrase = nullptr);
// From PATRONUS_KIT_PASSPHRASE, or typed twice.
[[nodiscard]] std::string read_new_passphrase();
// Replaces the file only by one that can be read back.
void write_kit(const std::string& path, const recovery::Kit& kit, const std::string& passphrase);

}  // namespace patronus::ctl
