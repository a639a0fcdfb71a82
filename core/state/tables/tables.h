// The dashboard's tables: sites, policies, results of probes of endpoints and paths, and the audit log. They
// are part of the replicated state. The SQLite database is a copy of them (core/node/database_copy.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/raft/entry.h"
#include "core/state/audit/audit_log.h"
#include "core/state/command.h"
#include "core/state/row_table.h"
#include "core/state/tables/entity_table.h"
#include "core/state/tables/path_selection.h"
#include "core/state/tables/table_ops.h"

namespace patronus {

using SiteTable = EntityTable<SiteContent, RowKind::kSite>;
using PolicyTable = EntityTable<PolicyFields, RowKind::kPolicy>;
using Site = SiteTable::Row;
using Policy = PolicyTable::Row;

struct EndpointState {
  bool reachable = false;
  int64_t since_wall_ms = 0;
  int64_t seen_wall_ms = 0;

  void serialize(auto& ar) {
    ar(reachable);
    ar(since_wall_ms);
    ar(seen_wall_ms);
  }
  friend bool operator==(const EndpointState&, const EndpointState&) = default;
};
struct PathState {
  PathVerdict verdict;
  int64_t since_wall_ms = 0;  // since when it has this status

  void serialize(auto& ar) {
    ar(verdict);
    ar(since_wall_ms);
  }
  friend bool operator==(const PathState&, const PathState&) = default;
};

// A site's endpoint: the site's id and the endpoint's address.
using EndpointKey = std::pair<std::string, std::string>;

using EndpointTable = RowTable<RowKind::kEndpointState, std::map<EndpointKey, EndpointState>>;
// A path without a verdict has no row.
using PathTable = RowTable<RowKind::kPathState, std::map<PathKey, std::optional<PathState>>>;
using SelectionTable = RowTable<RowKind::kSelection, std::map<std::string, Selection, std::less<>>>;

// What an import would do. The steps count only if the outcome is kOk.
template <typename Fields>
struct ImportPlan {
  struct Step {
    std::string id;
    Fields fields;
    const Entity<Fields>* before = nullptr;  // null for a new one
  };
  Outcome outcome = Outcome::kOk;
  std::vector<Step> steps;  // without the rows that stay as they are
  size_t created = 0;
};

class Tables : public TableComponent<Tables> {
 public:
  static auto tables(auto& all) {
    return std::tie(all.sites_, all.policies_, all.endpoints_, all.paths_, all.audit_, all.selections_);
  }

  // Null if there is none. Pointers are valid until the next apply().
  const Site* site(std::string_view id) const { return sites_.find(id); }
  const Site* site_by_name(std::string_view name) const { return sites_.find_by_name(name); }
  const Policy* policy(std::string_view id) const { return policies_.find(id); }
  const Policy* policy_by_name(std::string_view name) const { return policies_.find_by_name(name); }
  const Selection* selection(std::string_view policy_id) const { return selections_.find(policy_id); }
  // Ordered by id.
  const SiteTable::Rows& sites() const { return sites_.rows(); }
  const PolicyTable::Rows& policies() const { return policies_.rows(); }
  // All paths of all policies, enabled or not. nullopt: there is no verdict yet.
  const std::map<PathKey, std::optional<PathState>>& paths() const { return paths_.rows(); }
  // Null if there is no verdict on this endpoint yet.
  const EndpointState* endpoint(const std::string& site, const std::string& address) const {
    return endpoints_.find(EndpointKey{site, address});
  }
  size_t endpoint_count() const { return endpoint_count_; }
  // Ordered by index; at most kAuditKept.
  const AuditLog::Records& audit() const { return audit_.rows(); }
  const AuditLog& audit_log() const { return audit_; }

  // kNotFound, kPreconditionFailed, kNameTaken, kNoSuchSite, kLimitReached; kExists: the id is taken; kInUse:
  // a policy names the site; kRefused: the fields are invalid.
  WriteResult apply(const TableOp& op, Index at, const Stamp& stamp);
  // tables_import.cpp. Valid until the next apply().
  [[nodiscard]] ImportPlan<SiteContent> plan(const ImportSitesOp& op) const;
  [[nodiscard]] ImportPlan<PolicyFields> plan(const ImportPoliciesOp& op) const;
  // Call it after each entry that may have changed the tables (path_selection.h).
  void select_paths(Index at, const Stamp& stamp);
  // The cluster's wall time was set back to this. No endpoint may have been seen later, or its next responses
  // would not show.
  void set_back(const Stamp& stamp);
  // Replaces sites and policies by those of other tables (tables_restore.cpp). Equal ones keep their
  // revisions, and endpoints and paths that remain keep their verdicts. The audit log stays.
  void become(const Tables& wanted, Index at, RestoreCounts& counts);
  // Adds a record to the audit log. Records must come in ascending order of their indexes.
  void note(AuditRecord record);

  size_t quota_bytes() const {
    return entity_bytes() + endpoints_.bytes() + paths_.bytes() + audit_.bytes() + selections_.bytes();
  }
  // The part of it for sites and policies.
  size_t entity_bytes() const { return sites_.bytes() + policies_.bytes(); }
  // Changes whenever sites, policies or paths change, but not with verdicts or audit records.
  uint64_t version() const { return version_; }

  // tables_rows.cpp
  bool load(const std::string& id, Site site, const Loading& how);
  bool load(const std::string& id, Policy policy, const Loading& how);
  bool load(const EndpointKey& place, const EndpointState& state, const Loading&);
  bool load(const PathKey& key, std::optional<PathState> state, const Loading&);
  bool load(Index index, AuditRecord record, const Loading& how);
  bool load(const std::string& policy_id, Selection selection, const Loading&);

 private:
  using Pair = std::pair<std::string, std::string>;  // ids of a policy's source and destination
  static Pair pair_of(const PolicyFields& fields) { return {fields.source_site, fields.destination_site}; }

  WriteResult execute(const PutSiteOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const DeleteSiteOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const PutPolicyOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const DeletePolicyOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const VerdictsOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const ImportSitesOp& op, Index at, const Stamp& stamp);
  WriteResult execute(const ImportPoliciesOp& op, Index at, const Stamp& stamp);
  // The caller rebuilds the site's paths.
  void put_site(const std::string& id, SiteContent content, Index at, const Stamp& stamp);
  // The caller has called use() for these fields.
  void put_counted_policy(const std::string& id, const PolicyFields& fields, Index at, const Stamp& stamp);

  template <typename Table>
  void replace(Table& table, const Table& wanted, Index at, RestoreCounts& counts);
  bool has_endpoint(const EndpointKey& place) const;
  using EndpointCounts = std::map<std::string, size_t>;  // by the site's id
  size_t paths_with(const EndpointCounts& changed) const;
  void use(const PolicyFields& fields);
  void release(const PolicyFields& fields);
  bool is_probed(const Pair& pair) const;
  bool is_probed(const PathKey& path) const {
    return is_probed(Pair{path.source_site, path.destination_site});
  }
  void rebuild_paths(const Pair& pair);
  void rebuild_paths_of(const std::string& id);
  // Drops the verdicts on those endpoints that the site doesn't have any more.
  void drop_endpoint_states(const std::string& site, const std::vector<SiteEndpoint>& before);

  SiteTable sites_;
  PolicyTable policies_;
  // How many policies have a pair. Its paths are probed while any of them is enabled.
  struct Use {
    size_t policies = 0;
    size_t enabled = 0;
  };
  std::map<Pair, Use> pairs_;
  EndpointTable endpoints_;
  PathTable paths_;
  AuditLog audit_;
  SelectionTable selections_;
  size_t endpoint_count_ = 0;
  uint64_t version_ = 0;
};

// Decode rows for code that copies them elsewhere (tables_rows.cpp). nullopt: the bytes are not such a row.
[[nodiscard]] std::optional<Site> decode_site_row(std::string_view key, std::string_view value);
[[nodiscard]] std::optional<Policy> decode_policy_row(std::string_view key, std::string_view value);
[[nodiscard]] std::optional<std::pair<EndpointKey, EndpointState>> decode_endpoint_row(
    std::string_view key, std::string_view value);
[[nodiscard]] std::optional<PathState> decode_path_row(std::string_view key, std::string_view value);
[[nodiscard]] std::optional<AuditRecord> decode_audit_row(std::string_view key, std::string_view value);

}  // namespace patronus
