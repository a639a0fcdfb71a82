#include "io/node/operations/group_names.h"

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/base/text.h"
#include "io/protocols/oidc/settings.h"

namespace patronus::api {

std::optional<std::string> unknown_group(const StateView& store, const std::string& name) {
  if (store.registry().group(name) != nullptr) return std::nullopt;
  store.meter().add(limits::kRequestWork + store.registry().groups().size() * limits::kLookedKeyWork);
  const KeyView stored = store.get(kConfigNamespace, kProviderKey).value_or(KeyView{});
  const oidc::Settings provider =
      oidc::stored_settings(deserialized<ProviderRecord>(stored.value).value_or(ProviderRecord{}).settings);
  for (const std::string& rule : provider.copied_groups) {
    if (oidc::copied_group(rule).here == name) return std::nullopt;
  }
  const std::string lower = ascii_lower(name);
  for (const auto& [other, group] : store.registry().groups()) {
    if (ascii_lower(other) == lower) return "does not exist; did you mean " + other + "?";
  }
  return "does not exist; create it first with patronusctl group add " + name + " USER";
}

}  // namespace patronus::api
