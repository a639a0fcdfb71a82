#include "io/services/backups/restore_selection.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "core/state/restore/restored_settings.h"
#include "io/contract/limits.h"

namespace patronus::api {
namespace {

// An application is its Redis databases, and the etcd namespaces of its tokens. A name that only tokens of
// etcd have is one namespace. A name without a token may be that of a Redis application that was removed.
RestoreSelection selection_of_application(const std::string& name, const std::string& copy,
                                          const StateView& store) {
  std::set<std::string> of_etcd;
  bool has_redis = false;
  store.meter().add(store.registry().tokens().size() * limits::kLookedKeyWork);
  for (const auto& [id, token] : store.registry().tokens()) {
    if (store.registry().application_of(id) != name) continue;
    has_redis = has_redis || !token.redis_namespace.empty();
    if (!token.etcd_namespace.empty()) of_etcd.insert(token.etcd_namespace);
  }
  const Application* stored = store.registry().application(name);
  if (stored != nullptr) has_redis = has_redis || stored->has_redis;
  if (stored != nullptr && !stored->etcd_namespace.empty()) of_etcd.insert(stored->etcd_namespace);
  RestoreSelection selection;
  const int64_t databases = has_redis || (of_etcd.empty() && stored == nullptr) ? limits::kRedisDatabases : 1;
  for (int64_t number = 0; number < databases; ++number) {
    selection.push_back({redis_database(name, number), redis_database(copy, number)});
    of_etcd.erase(selection.back().from);
  }
  for (const std::string& ns : of_etcd) {
    const std::string suffix = ns.starts_with(name) ? ns.substr(name.size()) : "-" + ns;
    selection.push_back({ns, copy == name ? ns : copy + suffix});
  }
  return selection;
}

uint64_t saved_keys(const SnapshotContent& content, const std::string& ns) {
  const auto found = content.selected_keys.find(ns);
  return found == content.selected_keys.end() ? 0 : found->second;
}

Problem not_in_snapshot(const std::string& what) {
  return Problem::invalid("not_in_snapshot",
                          "the snapshot has no keys to restore for " + what +
                              ", so nothing is changed; check the name, or delete its present keys with "
                              "patronusctl namespace clear");
}

}  // namespace

Checked<RestoreSelection> selection_of(const contract::RestoreRequest& request, const StateView& store) {
  const auto invalid = [](std::string why) { return Problem::invalid("bad_selection", std::move(why)); };
  if (request.namespaces && request.app) return invalid("name either namespaces or an app, not both");
  if (request.namespaces && request.namespaces->empty())
    return invalid("namespaces is empty; leave it out to restore everything");
  if (request.as && !request.app && (!request.namespaces || request.namespaces->size() != 1))
    return invalid("another name (as) needs exactly one namespace, or an app");
  RestoreSelection selection;
  if (request.app)
    selection = selection_of_application(*request.app, request.as.value_or(*request.app), store);
  for (const std::string& ns : request.namespaces.value_or(std::vector<std::string>{}))
    selection.push_back({ns, request.as.value_or(ns)});
  if (auto fault = selection_fault(selection)) return invalid(std::move(*fault));
  if (selection.empty() || store.version() >= protocol::kPartialRestores) return selection;
  return Problem::conflict("upgrade_pending",
                           "a restore of some namespaces needs cluster version " +
                               std::to_string(protocol::kPartialRestores) + ", and this cluster has " +
                               std::to_string(store.version()) + "; finish the upgrade of all nodes first");
}

std::optional<Problem> check_selection(const contract::RestoreRequest& request,
                                       const RestoreSelection& selection, const SnapshotContent& content,
                                       const StateView& store) {
  // Most databases of an application are empty.
  if (request.app && content.keys == 0) return not_in_snapshot("the application " + *request.app);
  size_t configured = store.registry().configured().size();
  for (const RestoredNamespace& one : selection) {
    if (!request.app && saved_keys(content, one.from) == 0)
      return not_in_snapshot("the namespace " + one.from);
    if (const auto why = check_exposure(one, content.selected_settings, store.kv())) {
      return Problem::conflict("destination_more_open",
                               "the copy would be more open than the original: " + *why +
                                   "; choose a name that nobody uses, and give access afterwards");
    }
    const bool gets_settings = restored_settings(one, content.selected_settings, store.kv()).has_value();
    if (gets_settings && ++configured > limits::kConfiguredNamespacesMax) {
      return Problem::conflict("limit_reached", "at most " +
                                                    std::to_string(limits::kConfiguredNamespacesMax) +
                                                    " namespaces have settings, and " + one.to +
                                                    " needs some; patronusctl namespace remove frees one");
    }
  }
  return std::nullopt;
}

std::vector<contract::ReplacedNamespace> replaced_namespaces(const RestoreSelection& selection,
                                                             const SnapshotContent& content,
                                                             const StateView& store) {
  std::vector<contract::ReplacedNamespace> all;
  all.reserve(selection.size());
  for (const auto& [from, to] : selection)
    all.push_back({from, to, saved_keys(content, from), store.kv().count(to)});
  return all;
}

}  // namespace patronus::api
