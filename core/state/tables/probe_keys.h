// A site's probe key is derived from the cluster secret, and outlasts it (SecretRecord::kept).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace patronus {

struct BatchOp;
class StateView;

// From what the key is derived.
[[nodiscard]] std::string probe_key_input(std::string_view site, uint32_t generation);

// True if the write switches to another secret without keeping the key of every site, because one has got its
// key after the write was made.
[[nodiscard]] bool changes_probe_key(const BatchOp& op, const StateView& state);

}  // namespace patronus
