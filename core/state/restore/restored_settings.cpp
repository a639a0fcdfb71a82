#include "core/state/restore/restored_settings.h"

#include <algorithm>

namespace patronus {
namespace {

// Returns the original namespace's current settings, or else those in the snapshot. The copy is also private
// if the original was private in the snapshot, or if a token is limited to the original: that token doesn't
// cover the copy.
NamespaceSettings settings_of_copy(const RestoredNamespace& names, const SavedSettings& saved,
                                   const Keys& present) {
  const Registry& registry = present.registry();
  const auto found = saved.find(names.from);
  const NamespaceSettings then = found == saved.end() ? NamespaceSettings{} : found->second;
  NamespaceSettings settings = registry.has_settings(names.from) ? registry.settings(names.from) : then;
  present.meter().add(registry.tokens().size() * limits::kRedisFindWork);
  settings.is_private = settings.is_private || then.is_private || registry.settings(names.from).is_private ||
                        std::ranges::any_of(registry.tokens(), [&](const auto& token) {
                          return token.second.names(names.from);
                        });
  settings.admits_earlier_tokens = false;
  return settings;
}

bool has_grant(const NamespaceSettings& settings, const Grant& needed) {
  return std::ranges::any_of(settings.grants, [&](const Grant& grant) {
    return grant.kind == needed.kind && grant.name == needed.name && grant.access >= needed.access;
  });
}

}  // namespace

std::optional<NamespaceSettings> settings_in_place(std::string_view ns, NamespaceSettings saved,
                                                   const Registry& present) {
  if (present.has_settings(ns)) return std::nullopt;
  const NamespaceSettings& closed = present.settings(ns);
  if (!closed.is_private) return saved;
  saved.is_private = true;
  saved.admits_earlier_tokens = closed.admits_earlier_tokens;
  return saved == closed ? std::nullopt : std::optional(saved);
}

std::optional<NamespaceSettings> restored_settings(const RestoredNamespace& names, const SavedSettings& saved,
                                                   const Keys& present) {
  if (present.registry().has_settings(names.to)) return std::nullopt;
  if (!names.is_copy()) {
    const auto found = saved.find(names.from);
    return found == saved.end() ? std::nullopt
                                : settings_in_place(names.to, found->second, present.registry());
  }
  NamespaceSettings settings = settings_of_copy(names, saved, present);
  settings.is_private = settings.is_private || present.registry().settings(names.to).is_private;
  return settings == NamespaceSettings{} ? std::nullopt : std::optional(settings);
}

std::optional<std::string> check_exposure(const RestoredNamespace& names, const SavedSettings& saved,
                                          const Keys& present) {
  if (!names.is_copy()) return std::nullopt;
  const Registry& registry = present.registry();
  const NamespaceSettings original = settings_of_copy(names, saved, present);
  const NamespaceSettings& destination = registry.settings(names.to);
  const bool exists = registry.has_settings(names.to) || present.count(names.to) > 0;
  if (exists && original.is_private && !destination.is_private)
    return names.to + " exists and is not private, but a copy of " + names.from + " must be";
  for (const Grant& grant : destination.grants) {
    if (!has_grant(original, grant))
      return names.to + " has a grant for " + std::string(grantee_text(grant.kind)) + " " + grant.name +
             ", which " + names.from + " lacks";
  }
  for (const auto& [id, token] : registry.tokens()) {
    if (token.names(names.to) && !token.names(names.from) &&
        !has_grant(original, {Grantee::kToken, id, Action::kRead}))
      return "the token " + token.name + " may use " + names.to + ", but not " + names.from;
  }
  return std::nullopt;
}

}  // namespace patronus
