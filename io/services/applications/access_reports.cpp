// Reports for a review of access: what one user can reach, and who can reach one application. They use the
// functions that decide requests.
#include "io/contract/accounts/access_reports.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/base/work.h"
#include "io/contract/applications/rule_text.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/accounts/accounts.h"
#include "io/services/accounts/tokens.h"
#include "io/services/applications/catalogue.h"
#include "io/services/applications/decision.h"
#include "io/services/applications/hosts.h"
#include "io/services/applications/personal_tokens.h"

namespace patronus::api {
namespace {

using contract::AccessItem;

// A user or a program's token, with the fields that all its items share.
struct AccessHolder {
  Principal who;
  const User* user = nullptr;
  AccessItem model;
};

AccessHolder holder_for(const User& user) {
  return {{user.id, user.role}, &user, {.holder_kind = "user", .holder_id = user.id, .holder = user.email}};
}

std::string role_reason(UserRole role) { return "role " + std::string(role_text(role)); }

// Collects the items of one page.
class AccessScan {
 public:
  AccessScan(const StateView& store, size_t limit)
      : store_(store), registry_(store.registry()), limit_(limit), began_(store.meter().done()) {}

  // A page also ends when the work budget of one event loop turn is spent, so it may be short or empty
  // although more items follow.
  [[nodiscard]] bool is_full() const {
    return items_.size() >= limit_ || store_.meter().done() - began_ >= TurnBudget::of_turn();
  }
  [[nodiscard]] std::vector<AccessItem> take() { return std::move(items_); }

  // If an item added since the last begin_subject() differs only in its resources, the two are merged.
  void add(AccessItem item) {
    const auto key = [](const AccessItem& entry) {
      return std::tie(entry.holder_id, entry.resource_kind, entry.access, entry.through, entry.conditions);
    };
    const std::span recent = std::span(items_).subspan(subject_);
    store_.meter().add(limits::kChangedRowWork + recent.size());
    const auto same =
        std::ranges::find_if(recent, [&](const AccessItem& other) { return key(other) == key(item); });
    if (same == recent.end()) return items_.push_back(std::move(item));
    same->resources.insert(same->resources.end(), item.resources.begin(), item.resources.end());
  }
  void begin_subject() { subject_ = items_.size(); }

  void add_public_paths(const std::string& name, const Application& application) {
    begin_subject();
    for (const LoginHost& host : application.hosts) {
      for (const LoginRule& rule : host.rules) {
        if (rule.is_public)
          add(path_item({.holder_kind = "everybody", .application = name}, host, rule, "public rule"));
      }
    }
  }

  void add_application(const AccessHolder& holder, const std::string& name, const Application& application) {
    begin_subject();
    AccessItem model = holder.model;
    model.application = name;
    for (const std::string& ns : application.namespaces(name)) add_namespace(holder.who, model, ns);
    if (holder.who.is_limited()) return;
    if (holder.user != nullptr) model.last_used_at = {last_use(*holder.user, name, application)};
    for (const LoginHost& host : application.hosts) {
      const ApiToken* token = holder.who.token;
      if (token != nullptr && !is_for_host(store_, *token, host.host)) continue;
      if (host.rules.empty() || host.rules.front().path != "/") add_path(holder.who, model, host, {"/"});
      for (const LoginRule& rule : host.rules) add_path(holder.who, model, host, rule);
    }
  }

  void add_namespace(const Principal& who, AccessItem item, const std::string& ns) {
    const NamespaceSettings& settings = registry_.settings(ns);
    store_.meter().add((3 + 3 * settings.grants.size()) * limits::kRedisFindWork);
    if (!registry_.permits(who, Action::kRead, ns)) return;
    const Action action = registry_.permits(who, Action::kWrite, ns) ? Action::kWrite : Action::kRead;
    std::vector<std::string> reasons;
    if (registry_.permission_by_role(who, action, ns) == Permission::kGiven)
      reasons.push_back(role_reason(who.role) + (who.is_limited() ? " for these namespaces" : ""));
    for (const Grant& grant : settings.grants) {
      const bool is_group = grant.kind == Grantee::kGroup;
      if (grant.access >= action &&
          (is_group ? registry_.is_in_group(who.id, grant.name) : grant.name == who.id))
        reasons.push_back(is_group ? "grant to group " + grant.name : "direct grant");
    }
    item.resource_kind = "namespace";
    item.resources = {ns};
    item.access = action == Action::kWrite ? "write" : "read";
    item.through = join(reasons);
    add(std::move(item));
  }

 private:
  static int64_t last_use(const User& user, const std::string& name, const Application& application) {
    const auto use = std::ranges::find(user.access.uses, name, &ApplicationUse::application);
    return use != user.access.uses.end() && use->wall_ms >= application.created_wall_ms ? use->wall_ms : 0;
  }

  static AccessItem path_item(AccessItem item, const LoginHost& host, const LoginRule& rule,
                              std::string through) {
    item.resource_kind = "path";
    item.resources = {host.host + rule.path};
    item.access = "open";
    item.through = std::move(through);
    item.conditions = conditions_text(rule_body(rule));
    return item;
  }

  void add_path(const Principal& who, const AccessItem& model, const LoginHost& host, const LoginRule& rule) {
    if (!is_admitted(store_, rule, who.id, who.role) || rule.is_public) return;
    if (who.token != nullptr && rule.conditions.needs_factor) return;
    std::vector<std::string> reasons;
    if (rule.role != UserRole::kMember) reasons.push_back(role_reason(who.role));
    for (const std::string& group : rule.groups) {
      if (registry_.is_in_group(who.id, group)) reasons.push_back("group " + group);
    }
    if (reasons.empty())
      reasons.emplace_back(who.token != nullptr && who.token->hosts ? "token's host list" : "any account");
    add(path_item(model, host, rule, join(reasons)));
  }

  const StateView& store_;
  const Registry& registry_;
  size_t limit_;
  Work began_;
  std::vector<AccessItem> items_;
  size_t subject_ = 0;
};

// A user's report lists the namespaces that belong to no application first, and then the applications. The
// cursor's prefix says which part it is in.
constexpr std::string_view kNamespaceCursor = "namespace:";
constexpr std::string_view kApplicationCursor = "application:";

void add_role(AccessScan& scan, const AccessHolder& holder) {
  const UserRole role = holder.who.role;
  if (role == UserRole::kMember) return;
  AccessItem item = holder.model;
  item.resource_kind = "cluster";
  item.resources = {role == UserRole::kAdmin ? "everything" : "the dashboard and all non-private namespaces"};
  item.access = role == UserRole::kAdmin ? "administer" : role == UserRole::kOperator ? "write" : "read";
  item.through = role_reason(role);
  scan.add(std::move(item));
}

// Returns the cursor for the next page; empty after the last page.
std::string scan_user(AccessScan& scan, const StateView& store, const User& user, std::string_view after) {
  const Registry& registry = store.registry();
  const AccessHolder holder = holder_for(user);
  const std::string_view last = after.substr(after.find(':') + 1);
  if (after.empty()) add_role(scan, holder);
  const bool is_at_applications = after.starts_with(kApplicationCursor);
  const auto& settings = registry.configured();
  for (auto at = is_at_applications ? settings.end() : settings.upper_bound(last); at != settings.end();
       ++at) {
    scan.begin_subject();
    store.meter().add(limits::kLookedKeyWork);
    if (!at->second.grants.empty() && registry.owner_of(at->first).empty())
      scan.add_namespace(holder.who, holder.model, at->first);
    if (scan.is_full()) return std::string(kNamespaceCursor) + at->first;
  }
  const auto& applications = registry.applications();
  for (auto at = applications.upper_bound(is_at_applications ? last : ""); at != applications.end(); ++at) {
    scan.add_application(holder, at->first, at->second);
    if (scan.is_full()) return std::string(kApplicationCursor) + at->first;
  }
  return {};
}

Step report_user_access(View& node, Call& call, Now) {
  const StateView& store = node.state;
  const PageWanted paging = TRY(page_wanted(call.request));
  const User* user = store.accounts().user(call.request.path_param("id"));
  if (user == nullptr) return no_such_user();
  contract::UserAccessReport report{user_body(*user, store)};
  if (paging.after.empty()) {
    report.personal_tokens = personal_tokens_body(*user, store.registry());
    store.meter().add(store.registry().tokens().size() * limits::kRedisFindWork);
    for (const std::string& id : store.registry().tokens_created_by(user->id))
      report.created_tokens.push_back(listed_token(node, id));
  }
  AccessScan scan(store, paging.limit);
  if (!user->disabled) report.cursor = scan_user(scan, store, *user, paging.after);
  report.items = scan.take();
  return respond_with(report);
}

// The tokens come first, each with "token:" in the cursor, and then the users.
constexpr std::string_view kTokenCursor = "token:";
constexpr std::string_view kUserCursor = "user:";

void add_personal_tokens(AccessScan& scan, const StateView& store, const User& user, const std::string& name,
                         int64_t now_ms) {
  for (const PersonalToken& token : user.access.tokens) {
    if (token.expires_wall_ms <= now_ms || !is_for_application(token, store.registry(), name)) continue;
    scan.add({.holder_kind = "personal_token",
              .holder_id = token.id,
              .holder = token.name,
              .application = name,
              .resource_kind = "path",
              .resources = {"the same paths as its owner"},
              .access = "open",
              .through = "user " + user.email,
              .last_used_at = {token.used_wall_ms}});
  }
}

// Returns the cursor for the next page; empty after the last page.
std::string scan_application(AccessScan& scan, View& node, const std::string& name,
                             const Application& application, std::string_view after, Now now) {
  const StateView& store = node.state;
  const Stamp time = node.cluster_stamp(now);
  const std::string_view last = after.substr(after.find(':') + 1);
  if (after.empty()) scan.add_public_paths(name, application);
  const bool is_at_users = after.starts_with(kUserCursor);
  const auto& tokens = store.registry().tokens();
  for (auto at = is_at_users ? tokens.end() : tokens.upper_bound(last); at != tokens.end(); ++at) {
    const auto& [id, token] = *at;
    if (!is_usable(token, time)) continue;
    const AccessItem model{.holder_kind = "token",
                           .holder_id = id,
                           .holder = token.name,
                           .last_used_at = {node.gateway.token_uses().last(store, id)}};
    scan.add_application({{id, token.role, &token}, nullptr, model}, name, application);
    if (scan.is_full()) return std::string(kTokenCursor) + id;
  }
  for (const User* user : store.accounts().users_after(is_at_users ? last : "", limits::kUsersMax)) {
    if (user->disabled) continue;
    scan.add_application(holder_for(*user), name, application);
    add_personal_tokens(scan, store, *user, name, time.wall_ms);
    if (scan.is_full()) return std::string(kUserCursor) + user->id;
  }
  return {};
}

Step report_application_access(View& node, Call& call, Now now) {
  const PageWanted paging = TRY(page_wanted(call.request));
  const std::string& name = call.request.path_param("name");
  const std::optional<Application> application = find_application(node.state, name);
  if (!application) return no_such_application(name);
  node.state.meter().add(node.state.accounts().user_count());
  AccessScan scan(node.state, paging.limit);
  contract::Slice<AccessItem> page{.cursor =
                                       scan_application(scan, node, name, *application, paging.after, now)};
  page.items = scan.take();
  return respond_with(page);
}

constexpr std::string_view kAccessPages =
    "Items for the same user or application are never split across pages, so a page may exceed the limit. A "
    "page may also be empty and still have a cursor.";

const Operation kAccessReportOperations[] = {
    {.route = contract::kGetUserAccess,
     .id = "userAccess",
     .summary = "List the resources a user can access, with the role, group or grant that allows it",
     .description = kAccessPages,
     .query = {kLimit, kCursor},
     .results = {{200, "A page of access entries."}},
     .errors = {404},
     .handler = report_user_access},
    {.route = contract::kGetApplicationAccess,
     .id = "applicationAccess",
     .summary = "List the users and tokens that can access an application's paths and namespaces",
     .description = kAccessPages,
     .query = {kLimit, kCursor},
     .results = {{200, "A page of access entries."}},
     .errors = {404},
     .handler = report_application_access},
};

}  // namespace

std::span<const Operation> access_report_operations() { return kAccessReportOperations; }

}  // namespace patronus::api
