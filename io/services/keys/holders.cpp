// All locks and leases of the cluster, and who has them.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/kv/leases/leases.h"
#include "core/state/kv/leases/lock_place.h"
#include "io/base/json/base64.h"
#include "io/contract/keys/locks.h"
#include "io/contract/limits.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
namespace {

contract::LeaseHolder holder_of(const StateView& store, LeaseId id, const Stamp& now) {
  const LeaseView lease = store.leases().lease(id).value_or(LeaseView{});
  const std::string creator = lease.scope ? lease.scope->creator : "";
  const contract::Time end{now.wall_ms + std::max<int64_t>(lease.expires_lease_ms - now.lease_ms, 0)};
  return {to_hex(id.value), lease.ttl_ms / 1000, end, creator, principal_name(store, creator)};
}

std::vector<contract::Holding> holdings_of(const Keys& keys, LeaseId id) {
  std::vector<contract::Holding> all;
  auto at = keys.attachments().lower_bound({id, "", ""});
  for (size_t i = 0; i < limits::kHoldingsShown && at != keys.attachments().end(); ++i, ++at) {
    const KeyView attached = at->item.view();
    if (attached.lease != id) break;
    if (!keys.is_visible(keys.space(at->ns), attached)) continue;
    const bool is_lock = at->ns == kLockNamespace;
    const std::string_view ns = is_lock ? namespace_of_lock(attached.key) : std::string_view(at->ns);
    const std::string_view name =
        is_lock ? attached.key.substr(0, attached.key.find(kPlaceSeparator)).substr(ns.size() + 1)
                : attached.key;
    all.push_back({std::string(ns), std::string(name), is_lock});
  }
  return all;
}

contract::LockOfCluster lock_of_cluster(const StateView& store, const std::string& lock, const Stamp& now) {
  const std::string ns(namespace_of_lock(lock));
  const FencingToken token = store.leases().holder(lock);
  contract::LockOfCluster body{{lock.substr(ns.size() + 1), token.value}, ns};
  const std::string prefix = lock + kPlaceSeparator;
  const std::string end = end_of_prefix(prefix);
  store.kv().for_each(kLockNamespace, {prefix, end}, limits::kLockWaitersShown, [&](const KeyView& entry) {
    if (Leases::token_of(entry) == token) {
      body.holder = holder_of(store, entry.lease, now);
    } else if (body.waiting++ < limits::kHoldingsShown) {
      body.waiters.push_back(holder_of(store, entry.lease, now));
    }
    return true;
  });
  return body;
}

// A page of the keys of a system namespace. `name_of(key)` is the part that names an item; `show` makes one.
template <typename NameOf, typename Show>
Step list_system_keys(const StateView& store, const http::Request& request, std::string_view ns,
                      const NameOf& name_of, const Show& show) {
  const PageWanted page = TRY(page_wanted(request));
  const std::optional<std::string> after = json::base64url_decode(page.after);
  if (!after)
    return Problem::bad_request("bad_parameter",
                                "invalid cursor: use the value returned with the previous page");
  contract::Slice<decltype(show(""))> body;
  std::string last = *after;
  size_t count = 0;
  store.kv().for_each(ns, {*after, kNoEnd}, SIZE_MAX, [&](const KeyView& entry) {
    const std::string_view name = name_of(entry.key);
    if (name == last) return true;
    if (++count > page.limit) return false;
    last = name;
    body.items.push_back(show(last));
    return true;
  });
  if (count > page.limit) body.cursor = json::base64url_encode(last);
  return respond_with(body);
}

Step list_all_locks(View& node, Call& call, Now now) {
  const StateView& store = node.state;
  const Stamp stamp = node.cluster_stamp(now);
  // kLastTokenKey is skipped: its name is empty, which equals the initial cursor.
  return list_system_keys(
      store, call.request, kLockNamespace,
      [](std::string_view key) { return key.substr(0, key.find(kPlaceSeparator)); },
      [&](const std::string& lock) { return lock_of_cluster(store, lock, stamp); });
}

Step list_all_leases(View& node, Call& call, Now now) {
  const StateView& store = node.state;
  const Stamp stamp = node.cluster_stamp(now);
  return list_system_keys(
      store, call.request, kLeaseNamespace, [](std::string_view key) { return key; },
      [&](const std::string& text) {
        const LeaseId id = lease_id(text).value_or(LeaseId{});
        return contract::ListedLease{holder_of(store, id, stamp), holdings_of(store.kv(), id)};
      });
}

const Operation kHolderOperations[] = {
    {.route = contract::kListAllLocks,
     .id = "allLocks",
     .summary = "List the locks in all namespaces, with their holders and waiters",
     .query = {kLimit, kCursor},
     .results = {{200, "A page of locks."}},
     .handler = list_all_locks},
    {.route = contract::kListAllLeases,
     .id = "allLeases",
     .summary = "List all leases, with their creators, keys and locks",
     .query = {kLimit, kCursor},
     .results = {{200, "A page of leases."}},
     .handler = list_all_leases},
};

}  // namespace

std::span<const Operation> holder_operations() { return kHolderOperations; }

}  // namespace patronus::api
