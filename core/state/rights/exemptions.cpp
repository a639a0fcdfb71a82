#include "core/state/rights/exemptions.h"

#include <algorithm>
#include <optional>

#include "core/base/archive.h"
#include "core/state/state_view.h"

namespace patronus {
namespace {

std::optional<Exemptions> exemptions_in(const StateView& state) {
  const std::optional<KeyView> stored = state.get(kUpgradeNamespace, kExemptionsKey);
  if (!stored) return std::nullopt;
  state.meter().add(stored->value.size() * limits::kParsedByteWork);
  return deserialized<Exemptions>(stored->value);
}

}  // namespace

Index exempt_below(const StateView& state) {
  if (state.version() < protocol::kClosedAccess) return state.applied().next();
  return state.get(kUpgradeNamespace, kExemptionsKey).value_or(KeyView{}).create_revision;
}

bool is_earlier_host(const StateView& state, std::string_view host) {
  const std::string_view application = state.registry().application_at(host);
  return state.get(kApplicationNamespace, application).value_or(KeyView{}).create_revision <
         exempt_below(state);
}

bool is_earlier_node(const StateView& state, std::string_view id) {
  if (state.version() < protocol::kClosedAccess) return true;
  const std::optional<Exemptions> exempt = exemptions_in(state);
  return exempt && std::ranges::count(exempt->nodes, id) > 0;
}

bool do_earlier_administrators_remain(const StateView& state) {
  if (state.version() < protocol::kClosedAccess) return true;
  const std::optional<Exemptions> exempt = exemptions_in(state);
  return exempt && std::ranges::all_of(exempt->administrators, [&](const std::string& id) {
           return state.accounts().is_administrator(id);
         });
}

}  // namespace patronus
