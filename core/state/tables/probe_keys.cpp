#include "core/state/tables/probe_keys.h"

#include <algorithm>
#include <optional>

#include "core/base/archive.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/state/state_view.h"

namespace patronus {

std::string probe_key_input(std::string_view site, uint32_t generation) {
  std::string of;
  Writer out(of);
  out.bytes(site);
  out.u32(generation);
  return of;
}

bool changes_probe_key(const BatchOp& op, const StateView& state) {
  if (op.ns != kConfigNamespace || op.then.empty() || op.then.front().key != kSecretKey) return false;
  const auto record_in = [](std::string_view value) {
    return deserialized<SecretRecord>(value).value_or(SecretRecord{});
  };
  const SecretRecord wanted = record_in(op.then.front().value.view());
  if (wanted.active == record_in(state.get(op.ns, kSecretKey).value_or(KeyView{}).value).active) return false;
  state.meter().add(state.tables().sites().size() * (1 + wanted.kept.size()) * limits::kLookedKeyWork);
  return std::ranges::any_of(state.tables().sites(), [&](const auto& site) {
    const uint64_t input = hash64(probe_key_input(site.first, site.second.fields.key_generation));
    return std::ranges::none_of(
        wanted.kept, [&](const KeptKey& kept) { return std::ranges::binary_search(kept.only_for, input); });
  });
}

}  // namespace patronus
