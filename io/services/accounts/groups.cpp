// The routes for groups of users. Grants and login rules can refer to a group by its name.
#include <algorithm>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/rights/namespace_settings.h"
#include "io/contract/accounts/group_name.h"
#include "io/contract/accounts/users.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/objects.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

namespace {

contract::Group group_body(const StateView& store, const std::string& name, const Group& group,
                           Index revision) {
  contract::Group body{.name = name, .users = group.users, .mod_revision = revision};
  std::erase_if(body.users, [&](const std::string& id) { return store.accounts().user(id) == nullptr; });
  return body;
}

http::Response group_response(int status, const StateView& store, const std::string& name, const Group& group,
                              Index revision) {
  http::Response response =
      object_response(status, contract::to_json(group_body(store, name, group, revision)), revision);
  if (status == 201) response.headers.push_back({"Location", "/api/v1/groups/" + name});
  return response;
}

Problem no_such_group(const std::string& name) {
  return Problem::not_found("not_found", "unknown group '" + name + "'");
}

Step respond_with_groups(AccountService& node, const http::Request& request, const ReadResult& read, Now) {
  const StateView& store = node.state;
  const auto& groups = store.registry().groups();
  PageWanted paging = page_in(request);
  const auto first = groups.upper_bound(paging.after);
  // Large groups make a page shorter.
  size_t fitting = 0;
  size_t users = 0;
  for (auto at = first; at != groups.end() && users < limits::kUsersMax; ++at, ++fitting)
    users += at->second.users.size();
  paging.limit = std::min(paging.limit, fitting);
  Pager<contract::Group> page(paging, read);
  for (auto at = first; at != groups.end(); ++at) {
    const Index revision = revision_of_key(store, kGroupNamespace, at->first);
    if (!page.add(at->first, group_body(store, at->first, at->second, revision))) break;
  }
  return page.response();
}

Step respond_with_group(AccountService& node, const http::Request& request, const ReadResult&, Now) {
  const StateView& store = node.state;
  const std::string& name = request.path_param("name");
  const Group* group = store.registry().group(name);
  if (group == nullptr) return no_such_group(name);
  return group_response(200, store, name, *group, revision_of_key(store, kGroupNamespace, name));
}

// Validates and sorts the user ids. Silently drops a deleted user who is still listed in the stored group.
Group group_of(json::Fields& in, const StateView& store, const std::string& name,
               const std::vector<std::string>& ids) {
  const Registry& registry = store.registry();
  store.meter().add(ids.size() * (registry.groups().size() + 3) * limits::kRedisFindWork);
  std::set<std::string> users;
  for (const std::string& id : ids) {
    const User* user = store.accounts().user(id);
    const bool is_new = !registry.is_in_group(id, name);
    std::string error;
    if (user == nullptr) {
      if (is_new) error = "contains '" + id + "', which is not a known user ID";
    } else if (!users.insert(id).second) {
      error = "contains '" + id + "' twice";
    } else if (is_new && registry.groups_of(id).size() >= limits::kGroupsOfUserMax) {
      error = "contains " + user->email + ", who has reached the limit of " +
              std::to_string(limits::kGroupsOfUserMax) + " groups";
    }
    if (error.empty()) continue;
    in.error("users", std::move(error));
    break;
  }
  return {{users.begin(), users.end()}};
}

constexpr BodyLimits kGroupBody{limits::kHttpBodyBytesMax, limits::kUsersMax + 64};

std::optional<Problem> refuse_further_group(const Registry& registry, const std::string& name) {
  if (registry.group(name) != nullptr || registry.groups().size() < limits::kGroupsMax) return std::nullopt;
  return Problem::conflict("too_many_groups", "the limit of " + std::to_string(limits::kGroupsMax) +
                                                  " groups has been reached; delete unused groups");
}

Step create_group(AccountService& node, Call& call, Now) {
  const StateView& store = node.state;
  contract::NewGroup body;
  Group group;
  const auto check = [&](json::Fields& in) {
    const std::optional<std::string> error = group_name_fault(body.name);
    if (error && !in.is_wrong("name")) in.error("name", "is not valid: " + *error);
    if (in.errors().empty()) group = group_of(in, store, body.name, body.users);
  };
  if (auto problem = read_into(body, call, check, kGroupBody)) return std::move(*problem);
  if (auto problem = refuse_further_group(store.registry(), body.name)) return std::move(*problem);
  return write_for(call, settings_batch(kGroupNamespace, body.name, serialized(group), Index{0}),
                   [&store, name = body.name, group](const WriteResult& result, Now) -> Step {
                     if (result.outcome == Outcome::kCompareFailed)
                       return Problem::conflict("group_exists", "group '" + name + "' already exists");
                     if (result.outcome != Outcome::kOk) return write_problem(result);
                     return group_response(201, store, name, group, result.revision);
                   });
}

Step replace_group(AccountService& node, Call& call, Now) {
  const StateView& store = node.state;
  const std::string& name = call.request.path_param("name");
  if (const auto error = group_name_fault(name)) return Problem::invalid("invalid_group", *error);
  contract::GroupChange body;
  Group group;
  const auto check = [&](json::Fields& in) {
    if (in.errors().empty()) group = group_of(in, store, name, body.users);
  };
  if (auto problem = read_into(body, call, check, kGroupBody)) return std::move(*problem);
  if (auto problem = refuse_further_group(store.registry(), name)) return std::move(*problem);
  return write_settings_key(
      store, call, kGroupNamespace, name, serialized(group), [&store, name, group](const Record& stored) {
        return group_response(stored.version == 1 ? 201 : 200, store, name, group, stored.mod_revision);
      });
}

Step delete_group(AccountService& node, Call& call, Now) {
  const std::string& name = call.request.path_param("name");
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  if (group_name_fault(name)) return no_such_group(name);
  const Expected expected = TRY(settings_conditions(call.request));
  BatchOp op = settings_batch(kGroupNamespace, name, std::nullopt, expected);
  op.compare.insert(op.compare.begin(), {name, CompareTarget::kExists, CompareRelation::kEqual, 1, Blob()});
  return write_for(call, std::move(op), [&store = node.state, name](const WriteResult& result, Now) -> Step {
    if (result.outcome == Outcome::kOk) return no_content();
    if (result.outcome != Outcome::kCompareFailed) return write_problem(result);
    if (result.failed_compare == 0) return no_such_group(name);
    return settings_changed(revision_of_key(store, kGroupNamespace, name));
  });
}

const Operation kGroupOperations[] = {
    {.route = contract::kListGroups,
     .id = "groups",
     .summary = "List groups in sorted order",
     .freshness = Freshness::kAny,
     .query = {kConsistency, kMinRevision, kMaxStaleness, kLimit, kCursor},
     .results = {{200, "A page of groups.", {kStaleness}}},
     .handler = reading(Consistency::kLinearizable, respond_with_groups)},
    {.route = contract::kCreateGroup,
     .id = "createGroup",
     .summary = "Create a group",
     .headers = {kIdempotencyKey},
     .body = {.schema = object<contract::NewGroup>(), .is_large = true},
     .results = {{201, "Created.", {kEtag, {"Location"}}}},
     .errors = {409},
     .handler = create_group},
    {.route = contract::kGetGroup,
     .id = "group",
     .summary = "Get a group",
     .freshness = Freshness::kAny,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The group.", {kEtag, kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kLinearizable, respond_with_group)},
    {.route = contract::kPutGroup,
     .id = "putGroup",
     .summary = "Replace a group's members, creating the group if necessary",
     .headers = {kIfMatch, kIfNoneMatch, kIdempotencyKey},
     .body = {.schema = object<contract::GroupChange>(), .is_large = true},
     .results = {{200, "Replaced.", {kEtag}}, {201, "Created.", {kEtag, {"Location"}}}},
     .errors = {409},
     .handler = replace_group},
    {.route = contract::kDeleteGroup,
     .id = "deleteGroup",
     .summary = "Delete a group and its grants, and remove it from login rules",
     .freshness = Freshness::kAny,
     .headers = {kIfMatch, kIdempotencyKey},
     .results = {{204, "Deleted."}},
     .errors = {404, 409},
     .handler = delete_group},
};

}  // namespace

std::span<const Operation> group_operations() { return kGroupOperations; }

}  // namespace patronus::api
