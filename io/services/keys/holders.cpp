// All locks and leases of the cluster, and who has them.
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/kv/leases.h"
#include "core/state/kv/lock_place.h"
#include "io/base/json/base64.h"
#include "io/base/time_text.h"
#include "io/contract/limits.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"

namespace patronus::api {
namespace {

const Object kLeaseHolder{
    "LeaseHolder",
    {{"lease", kText},
     {"ttl_seconds", kInteger},
     {"expires_at", kTime, "Unless it is renewed."},
     {"created_by", or_null(kText), "The id of a user or token."},
     {"created_by_name", or_null(kText), "The user's email address, or the token's name."}}};
const Object kHolding{"", {{"namespace", kText}, {"name", kText}, {"is_lock", kBoolean}}};
const Object kListedLease{
    "", {{"holds", list_of(kHolding, limits::kHoldingsShown), "Its first keys and locks."}}, &kLeaseHolder};
const Object kLeaseList{"", {{"items", list_of(kListedLease)}, {"cursor", or_null(kText)}}};
const Object kLockOfCluster{"",
                            {{"namespace", kText},
                             {"name", kText},
                             {"fencing_token", or_null(kInteger), "null: nobody has taken it yet."},
                             {"holder", or_null(object(kLeaseHolder))},
                             {"waiters", list_of(kLeaseHolder, limits::kHoldingsShown), "The next ones."},
                             {"waiting", kInteger}}};
const Object kLockList{"", {{"items", list_of(kLockOfCluster)}, {"cursor", or_null(kText)}}};

// Adds fields to an object.
void put_lease_holder(json::Writer& out, const StateView& store, LeaseId id, const Stamp& now) {
  const LeaseView lease = store.leases().lease(id).value_or(LeaseView{});
  const std::string creator = lease.scope ? lease.scope->creator : "";
  const User* user = store.accounts().user(creator);
  const auto token = store.registry().tokens().find(creator);
  out.field("lease", to_hex(id.value)).field("ttl_seconds", lease.ttl_ms / 1000);
  out.field("expires_at", rfc3339(now.wall_ms + std::max<int64_t>(lease.expires_lease_ms - now.lease_ms, 0)));
  json::text_or_null(out, "created_by", creator);
  json::text_or_null(out, "created_by_name",
                     user != nullptr                            ? user->email
                     : token != store.registry().tokens().end() ? token->second.name
                                                                : std::string());
}

void put_holdings(json::Writer& out, const Keys& keys, LeaseId id) {
  out.begin_array("holds");
  auto at = keys.attachments().lower_bound({id, "", ""});
  for (size_t i = 0; i < limits::kHoldingsShown && at != keys.attachments().end(); ++i, ++at) {
    const KeyView one = at->item.view();
    if (one.lease != id) break;
    if (!keys.is_visible(keys.space(at->ns), one)) continue;
    const bool is_lock = at->ns == kLockNamespace;
    const std::string_view ns = is_lock ? namespace_of_lock(one.key) : std::string_view(at->ns);
    const std::string_view name =
        is_lock ? one.key.substr(0, one.key.find(kPlaceSeparator)).substr(ns.size() + 1) : one.key;
    out.begin_object().field("namespace", ns).field("name", name).field("is_lock", is_lock).end();
  }
  out.end();
}

void put_lock_of_cluster(json::Writer& out, const StateView& store, const std::string& lock,
                         const Stamp& now) {
  const std::string_view ns = namespace_of_lock(lock);
  const FencingToken token = store.leases().holder(lock);
  out.begin_object().field("namespace", ns).field("name", std::string_view(lock).substr(ns.size() + 1));
  if (!token) out.key("fencing_token").null().key("holder").null();
  std::vector<LeaseId> waiters;
  const std::string places = lock + kPlaceSeparator;
  const std::string end = end_of_prefix(places);
  store.kv().for_each(kLockNamespace, {places, end}, limits::kLockWaitersShown, [&](const KeyView& place) {
    if (Leases::token_of(place) == token) {
      put_lease_holder(out.field("fencing_token", token.value).begin_object("holder"), store, place.lease,
                       now);
      out.end();
    } else {
      waiters.push_back(place.lease);
    }
    return true;
  });
  out.field("waiting", waiters.size()).begin_array("waiters");
  waiters.resize(std::min(waiters.size(), limits::kHoldingsShown));
  for (const LeaseId waiter : waiters) {
    put_lease_holder(out.begin_object(), store, waiter, now);
    out.end();
  }
  out.end().end();
}

// A page of the keys of a system namespace. `name_of(key)` is the part that names an item; `put` writes one.
template <typename NameOf, typename Put>
Step list_system_keys(const StateView& store, const http::Request& request, std::string_view ns,
                      const NameOf& name_of, const Put& put) {
  Problem problem;
  const std::optional<PageWanted> page = page_wanted(request, problem);
  if (!page) return problem;
  const std::optional<std::string> after = json::base64url_decode(page->after);
  if (!after) return Problem::bad_request("bad_parameter", "cursor is not one that a list returned");
  std::string body;
  json::Writer out(body);
  out.begin_object().begin_array("items");
  std::string last = *after;
  size_t count = 0;
  store.kv().for_each(ns, {*after, kNoEnd}, SIZE_MAX, [&](const KeyView& one) {
    const std::string_view name = name_of(one.key);
    if (name == last) return true;
    if (++count > page->limit) return false;
    last = name;
    put(out, last);
    return true;
  });
  json::text_or_null(out.end(), "cursor", count > page->limit ? json::base64url_encode(last) : std::string());
  out.finish();
  return json_response(200, std::move(body));
}

Step list_all_locks(View& node, Call& call, Now now) {
  const StateView& store = node.state;
  const Stamp stamp = node.cluster_stamp(now);
  // The name of kLastTokenKey is empty, like the first cursor.
  return list_system_keys(
      store, call.request, kLockNamespace,
      [](std::string_view key) { return key.substr(0, key.find(kPlaceSeparator)); },
      [&](json::Writer& out, const std::string& lock) { put_lock_of_cluster(out, store, lock, stamp); });
}

Step list_all_leases(View& node, Call& call, Now now) {
  const StateView& store = node.state;
  const Stamp stamp = node.cluster_stamp(now);
  return list_system_keys(
      store, call.request, kLeaseNamespace, [](std::string_view key) { return key; },
      [&](json::Writer& out, const std::string& text) {
        const LeaseId id = lease_id(text).value_or(LeaseId{});
        put_lease_holder(out.begin_object(), store, id, stamp);
        put_holdings(out, store.kv(), id);
        out.end();
      });
}

const Operation kHolderOperations[] = {
    {.path = "/api/v1/cluster/locks",
     .id = "allLocks",
     .summary = "The locks of all namespaces, with their holders and waiters",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .query = {kLimit, kCursor},
     .results = {{200, "A page.", object(kLockList)}},
     .handler = list_all_locks},
    {.path = "/api/v1/cluster/leases",
     .id = "allLeases",
     .summary = "All leases, with their creators, keys and locks",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .query = {kLimit, kCursor},
     .results = {{200, "A page.", object(kLeaseList)}},
     .handler = list_all_leases},
};

}  // namespace

std::span<const Operation> holder_operations() { return kHolderOperations; }

}  // namespace patronus::api
