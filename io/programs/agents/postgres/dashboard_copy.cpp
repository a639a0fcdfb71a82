#include "io/programs/agents/postgres/dashboard_copy.h"

#include <cstdint>
#include <functional>
#include <string>

#include "io/base/json/members.h"
#include "io/contract/accounts/users.h"
#include "io/contract/sdwan/policies.h"
#include "io/contract/sdwan/sites.h"
#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/source.h"
#include "io/programs/agents/postgres/tables.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/calls.h"

namespace patronus::ctl::postgres {
namespace {

void read_list(Cluster& cluster, const std::string& path, const TakePage& take) {
  if (!read_pages(cluster, path, take))
    throw Failure::passing("the cluster returned status 410 for GET " + path);
}

// Replaces the table's rows with the items of the list at `path`. Also calls `also`, if set, with each item.
void export_list(Cluster& cluster, Schema& schema, const ExportTable& table, const std::string& path,
                 const std::function<void(const picojson::value&)>& also = nullptr) {
  RowList rows;
  read_list(cluster, path, [&](const picojson::array& items) {
    // The list of paths ends early if the path that its cursor names was deleted.
    if (items.empty() && !rows.empty())
      throw Failure::passing("the " + std::string(table.name) + " changed while being read");
    for (const picojson::value& item : items) {
      rows.add(row_of(table, item));
      if (also) also(item);
    }
    return true;
  });
  schema.replace(table, rows);
}

}  // namespace

bool export_audit(Cluster& cluster, Schema& schema, uint64_t revision, bool replaces) {
  const uint64_t stored = replaces ? 0 : schema.latest_audit_revision();
  // The latest records come first, and most rounds need none.
  const std::string path = to(contract::kListAudit).path +
                           "?consistency=linearizable&limit=" + std::to_string(stored ? 100 : 1000);
  RowList rows;
  bool concerns_tables = false;
  bool has_gap = stored != 0;
  read_list(cluster, path, [&](const picojson::array& records) {
    for (const picojson::value& record : records) {
      if (integer_of(record, "revision") <= stored) {
        has_gap = false;
        return false;
      }
      if (integer_of(record, "revision") > revision) continue;
      rows.add(row_of(kAuditTable, record));
      const std::string action = text_of(record, "action");
      concerns_tables = concerns_tables || (!action.starts_with("session.") && action != "keys.write");
    }
    return true;
  });
  if (has_gap && !rows.empty())
    print_warning("the audit table may have a gap after revision " + std::to_string(stored) +
                  ", because the cluster no longer has the records from that time");
  if (replaces) {
    schema.replace(kAuditTable, rows);
  } else {
    schema.upsert(kAuditTable, rows);
  }
  return concerns_tables;
}

void export_dashboard(Cluster& cluster, Schema& schema) {
  const std::string query = "?consistency=linearizable&limit=1000";
  RowList endpoints;
  export_list(cluster, schema, kSitesTable, to(contract::kListSites).path + query,
              [&](const picojson::value& site) {
                for (const std::string& row : endpoint_rows_of(site)) endpoints.add(row);
              });
  schema.replace(kEndpointsTable, endpoints);
  export_list(cluster, schema, kPoliciesTable, to(contract::kListPolicies).path + query);
  export_list(cluster, schema, kPathsTable, to(contract::kListPaths).path + query);
  export_list(cluster, schema, kUsersTable,
              to(contract::kListUsers).path + "?limit=1000");  // always linearizable
}

}  // namespace patronus::ctl::postgres
