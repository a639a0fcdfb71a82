#include "core/state/rights/closures.h"

#include <optional>
#include <string>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/state/rights/application.h"

namespace patronus {

void keep_closed(std::string_view name, Closure closure, Transaction& keys) {
  const std::optional<KeyView> stored = keys.keys().get(kClosureNamespace, name);
  if (const std::optional<Closure> present = stored ? deserialized<Closure>(stored->value) : std::nullopt) {
    closure.has_databases = closure.has_databases || present->has_databases;
    closure.admits_earlier_tokens = closure.admits_earlier_tokens && present->admits_earlier_tokens;
    if (closure == *present) return;
  }
  keys.put(kClosureNamespace, {name, serialized(closure)});
}

void claim(std::string_view name, Closure closure, Transaction& keys) {
  const Registry& registry = keys.keys().registry();
  bool is_claimed = true;
  for (const std::string& ns : Application{closure.has_databases}.namespaces(name)) {
    keys.keys().meter().add(3 * limits::kRedisFindWork);
    if (registry.closure_of(ns) != nullptr) continue;
    is_claimed = false;
    NamespaceSettings settings = registry.settings(ns);
    if (settings.is_private || settings == NamespaceSettings{} || !registry.owner_of(ns).empty()) continue;
    settings.is_private = true;
    settings.admits_earlier_tokens = closure.admits_earlier_tokens;
    keys.put(kSettingsNamespace, {ns, serialized(settings)});
  }
  if (!is_claimed) keep_closed(name, closure, keys);
}

}  // namespace patronus
