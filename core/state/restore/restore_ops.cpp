#include "core/state/restore/restore_ops.h"

#include <set>
#include <string_view>

#include "core/base/text.h"
#include "core/state/kv/key_ops.h"

namespace patronus {

std::optional<std::string> selection_fault(const RestoreSelection& selection) {
  if (selection.size() > limits::kRestoredNamespacesMax)
    return "at most " + std::to_string(limits::kRestoredNamespacesMax) + " namespaces are restored at a time";
  std::set<std::string_view> sources;
  std::set<std::string_view> destinations;
  for (const auto& [from, to] : selection) {
    if (const auto fault = namespace_fault(from)) return "\"" + from + "\": " + *fault;
    if (const auto fault = namespace_fault(to)) return "\"" + to + "\": " + *fault;
    if (!sources.insert(from).second) return from + " is named twice";
    if (!destinations.insert(to).second) return "two namespaces would be restored as " + to;
  }
  return std::nullopt;
}

std::string selection_text(const RestoreSelection& selection) {
  return join(selection, ", ", [](const RestoredNamespace& names) {
    return names.is_copy() ? names.from + " as " + names.to : names.from;
  });
}

}  // namespace patronus
