#include "io/services/backups/restore_plan.h"

#include <algorithm>
#include <vector>

#include "core/base/text.h"
#include "io/base/json/printable_key.h"
#include "io/services/backups/restore_selection.h"

namespace patronus::api {
namespace {

constexpr size_t kPlanStepKeys = 5'000;
constexpr size_t kLaterWritesShown = 20;

}  // namespace

// Revisions are comparable only within the same cluster and namespace. In other cases, every existing key
// counts as a later write.
void RestorePlanner::note_write(const std::string& ns, std::string_view key, Index revision, bool is_copy) {
  if (plan_.same_cluster && !is_copy && revision <= content_.snapshot.index) return;
  plan_.later_writes = plan_.later_writes.value_or(0) + 1;
  std::vector<contract::LaterWrite>& first = plan_.first_later_writes;
  if (first.size() == kLaterWritesShown && revision >= first.back().revision) return;
  first.insert(std::ranges::upper_bound(first, revision, {}, &contract::LaterWrite::revision),
               {ns, printable_key(key), revision});
  if (first.size() > kLaterWritesShown) first.pop_back();
}

bool RestorePlanner::scan(const Keys& keys) {
  size_t count = 0;
  for (auto at = keys.spaces().lower_bound(next_namespace_); at != keys.spaces().end(); ++at) {
    const std::string& ns = at->first;
    if (std::exchange(next_namespace_, ns) != ns) next_key_.clear();
    keys.meter().add(limits::kRedisFindWork);
    if (++count > kPlanStepKeys) return false;
    const auto selected = std::ranges::find(selection_, ns, &RestoredNamespace::to);
    if (selection_.empty() ? is_system_namespace(ns) : selected == selection_.end()) continue;
    const Space& space = keys.space(ns);
    for (auto item = space.items.lower_bound(next_key_); item != space.items.end(); ++item) {
      if (++count > kPlanStepKeys) {
        next_key_ = item->key();
        return false;
      }
      keys.meter().add(limits::kLookedKeyWork);
      if (const KeyView stored = item->view(); keys.is_visible(space, stored))
        note_write(ns, stored.key, stored.mod_revision, !selection_.empty() && selected->is_copy());
    }
  }
  return true;
}

contract::RestorePlan RestorePlanner::finish(const StateView& store, int64_t now_ms) {
  plan_.id = request_.id;
  plan_.dry_run = plan_.restores_settings = true;
  plan_.cluster_id = content_.cluster.hex();
  plan_.revision = content_.snapshot.index;
  plan_.keys = content_.keys;
  plan_.sites = content_.sites;
  plan_.policies = content_.policies;
  plan_.keys_left_out = content_.left_out.all();
  for (const auto& [ns, keys] : content_.left_out.namespaces) plan_.left_out.push_back({ns, keys});
  plan_.left_out_text = content_.left_out.text();
  plan_.taken_at = {content_.wall_ms};
  plan_.age_ms = std::max<int64_t>(0, now_ms - content_.wall_ms);
  plan_.returning_sites = content_.returning_sites;
  plan_.returning_site_names = content_.returning_site_names;
  plan_.replaces_tables = selection_.empty();
  if (selection_.empty()) {
    plan_.keys_now = store.keys();
    plan_.sites_now = store.bundled_rows(RowKind::kSite);
    plan_.policies_now = store.bundled_rows(RowKind::kPolicy);
    store.meter().add((plan_.sites_now + plan_.policies_now) * limits::kLookedKeyWork);
    store.for_each_named_row([&](const NamedRow& row) {
      note_write("", std::string(row.noun).append(" ").append(row.name), row.mod_revision);
    });
    // The caller's own session is kept.
    if (!request_.keep_sessions)
      plan_.sessions_end = std::max<size_t>(store.accounts().session_count(), 1) - 1;
  } else {
    std::vector<contract::ReplacedNamespace>& all = plan_.namespaces.emplace();
    for (const auto& [from, to] : selection_) {
      all.push_back({from, to, content_.selected_keys[from], store.kv().count(to)});
      plan_.keys_now += all.back().keys_now;
    }
  }
  add_notes(store);
  return std::move(plan_);
}

void RestorePlanner::add_notes(const StateView& store) {
  std::vector<std::string>& notes = plan_.notes;
  if (application_returns(request_, content_, store)) {
    const std::string hosts =
        join(content_.application.value_or(Application()).hosts, ", ", &LoginHost::host);
    notes.push_back("the removed application " + request_.app.value_or("") +
                    " returns with its limits and settings" +
                    (hosts.empty() ? "" : ", and with the login rules that it had then for " + hosts) +
                    "; it gets a new token, and its old tokens stay revoked");
  }
  std::erase_if(content_.with_grants,
                [&](const std::string& ns) { return store.registry().has_settings(ns); });
  if (!content_.with_grants.empty())
    notes.push_back(
        "grants are not restored for " + join(content_.with_grants) +
        "; add those that are still needed with patronusctl namespace grant NAMESPACE --user EMAIL");
  if (content_.returning_sites > 0) {
    notes.push_back((store.version() >= protocol::kClosedAccess
                         ? "deleted sites return with new probe keys, and their agents must join again: "
                         : "deleted sites return with their old probe keys, since the cluster's upgrade is "
                           "not finished: ") +
                    join(content_.returning_site_names) +
                    (content_.returning_sites > content_.returning_site_names.size() ? " and others" : ""));
  }
  if (std::ranges::any_of(selection_, &RestoredNamespace::is_copy))
    notes.emplace_back("a copy never allows broader access than its original");
  notes.push_back(selection_.empty() ? "users, tokens, applications and nodes are not affected, so a removed "
                                       "application stays removed; sessions to be revoked: " +
                                           std::to_string(plan_.sessions_end)
                                     : "other namespaces, sites, policies and sessions are not affected");
  const uint64_t count = plan_.later_writes.value_or(0);
  notes.push_back(count == 0
                      ? "this undoes later deletions, and discards no other writes so far"
                      : "this undoes later deletions, and DISCARDS LATER WRITES to " + std::to_string(count) +
                            (selection_.empty() ? " of the keys, sites and policies" : " of the keys") +
                            (count > kLaterWritesShown ? ", the earliest of which are:" : ":"));
}

}  // namespace patronus::api
