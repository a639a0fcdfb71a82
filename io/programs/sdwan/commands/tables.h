// What the verbs for sites, policies and paths share.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/base/natural_order.h"
#include "io/contract/sdwan/alarms.h"
#include "io/contract/sdwan/files.h"
#include "io/contract/sdwan/policies.h"
#include "io/contract/sdwan/sites.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verb.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {

struct TableKind {
  std::string noun;
  std::string plural;
  contract::Route<> list;
  contract::Route<> get;
  contract::Route<> remove;
  contract::Route<contract::TableImport> import_file;
  contract::Route<> export_file;
};
inline const TableKind kSiteKind{"site",
                                 "sites",
                                 {contract::kListSites.path},
                                 {contract::kGetSite.path},
                                 contract::kDeleteSite,
                                 contract::kImportSites,
                                 contract::kExportSites};
inline const TableKind kPolicyKind{"policy",
                                   "policies",
                                   {contract::kListPolicies.path},
                                   {contract::kGetPolicy.path},
                                   contract::kDeletePolicy,
                                   contract::kImportPolicies,
                                   contract::kExportPolicies};

// A site, policy or path, with all fields that the node has sent.
struct TableItem : contract::NamedEntity {
  explicit TableItem(std::string text)
      : NamedEntity(contract::from_json<NamedEntity>(text)),
        json(std::move(text)),
        order(natural_key(name)) {}
  std::string json;
  std::string order;
};

// By its id, or else by its name.
[[nodiscard]] TableItem find_entity(Cluster& cluster, const TableKind& kind, const std::string& text);
// All items of a paged list, sorted by name if they have one.
[[nodiscard]] std::vector<TableItem> items_by_name(Cluster& cluster, Question list);
// By id. Empty for JSON output, which keeps the ids.
[[nodiscard]] std::map<std::string, std::string> names_of_sites(Cluster& cluster);
[[nodiscard]] std::string name_in(const std::map<std::string, std::string>& names, const std::string& id);

// A table, or as JSON the items. Returns kOk.
int print_items(const Cluster& cluster, const std::vector<TableItem>& items,
                const std::vector<std::string>& names, const Table& rows);
// A measured value or a price, without the digits that binary fractions add.
[[nodiscard]] std::string decimal_of(std::optional<double> value);
// A number with a decimal point or comma, which `unit` may follow; nullopt for the word `none`.
[[nodiscard]] std::optional<double> number_argument(const std::string& option, const std::string& text,
                                                    std::string_view unit, bool has_thousands,
                                                    std::string_view none = "none");

// Creates the site or policy, or replaces that revision of it. Returns kOk.
int put_entity(Cluster& cluster, const TableKind& kind, Question write, std::optional<Index> replaced = {});
// Adds the verbs remove, import and export.
void add_shared_table_verbs(const Verb& group, const TableKind& kind);

}  // namespace patronus::ctl
