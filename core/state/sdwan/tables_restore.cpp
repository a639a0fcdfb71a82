// Replaces sites and policies by those of a snapshot.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/state/rights/role.h"
#include "core/state/sdwan/tables.h"

namespace patronus {

// Names and pairs are derived from sites and policies. They are replaced as a whole, so that two sites can
// swap their names. Equal sites and policies keep their revisions.
void Tables::become(const Tables& wanted, Index at, RestoreCounts& counts) {
  const uint64_t changes = counts.put + counts.deleted;
  replace(sites_, wanted.sites_, at, counts);
  replace(policies_, wanted.policies_, at, counts);
  index_ = wanted.index_;
  endpoint_count_ = wanted.endpoint_count_;
  // Verdicts on endpoints that still exist stay valid, and those on paths that are still probed.
  endpoints_.erase_if([&](const auto& endpoint) { return !has_endpoint(endpoint.first); });
  paths_.erase_if([&](const PathRow& path) {
    return !wanted.paths_.contains(path.first) ||
           !is_probed({path.first.source_site, path.first.destination_site});
  });
  for (const auto& [key, state] : wanted.paths()) paths_.add_empty(key);
  if (counts.put + counts.deleted > changes) ++version_;
  reconsiders_all_ = true;
  drop_orphaned_agents();
  journal_.forget(at);
  spend((sites_.size() + pair_count() + paths_.size()) * limits::kPairWork);
}

void Tables::for_each_named_row(const NamedRowVisitor& visit) const {
  for (const auto& [id, site] : sites())
    visit({RowKind::kSite, "site", id, site.fields.name, site.mod_revision});
  for (const auto& [id, policy] : policies())
    visit({RowKind::kPolicy, "policy", id, policy.fields.name, policy.mod_revision});
}

bool Tables::outdates(std::string_view key, const Tables& earlier) const {
  switch (static_cast<RowKind>(key.front())) {
    case RowKind::kSelection:
      return !pair_by_key(key.substr(1));
    case RowKind::kSiteAgent: {  // one that is revoked or replaced leaves its site with a new probe key
      const Site* then = earlier.site(key.substr(1));
      const Site* now = site(key.substr(1));
      return then == nullptr || now == nullptr || now->fields.key_generation > then->fields.key_generation;
    }
    case RowKind::kSiteInvitation:  // it may have been used or withdrawn
    case RowKind::kPairRoutes:      // agents report them again
      return true;
    default:
      return false;
  }
}

template <typename Table>
void Tables::replace(Table& table, const Table& wanted, Index at, RestoreCounts& counts) {
  counts.deleted += table.size();
  table.erase_if([&](const auto& row) { return !wanted.contains(row.first); });
  counts.deleted -= table.size();
  for (const auto& [id, row] : wanted.rows()) {
    const auto* known = table.find(id);
    auto fields = row.fields;
    if constexpr (requires { fields.key_generation; }) {
      // A probe key that was replaced since the snapshot stays replaced. That of a deleted site stays
      // revoked: revisions rise faster than any site's generation, so this generation is unused.
      if (known != nullptr) {
        fields.key_generation = std::max(fields.key_generation, known->fields.key_generation);
      } else if (protocol_ >= protocol::kClosedAccess) {
        fields.key_generation = static_cast<uint32_t>(100'000'000 + at.value % 800'000'000);
      }
    }
    if (known != nullptr && known->fields == fields) {
      ++counts.unchanged;
      continue;
    }
    table.put(id, std::move(fields), at, row.created_wall_ms);
    ++counts.put;
  }
  table.take_names(wanted);
}

}  // namespace patronus
