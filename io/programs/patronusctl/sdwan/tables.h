// What the verbs for sites, policies and paths share.
#pragma once

#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "io/base/json/value.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {

struct TableKind {
  std::string noun;
  std::string plural;

  [[nodiscard]] std::string path() const { return "/api/v1/" + plural; }
};
inline const TableKind kSiteKind{"site", "sites"};
inline const TableKind kPolicyKind{"policy", "policies"};

// If these fail, they print why, and return the exit code.
template <typename T>
using OrExit = std::variant<T, int>;
// By its id, or else by its name.
[[nodiscard]] OrExit<picojson::value> find_entity(Cluster& cluster, const TableKind& kind,
                                                  const std::string& text);
// All items of a paged list, sorted by name if they have one.
[[nodiscard]] OrExit<picojson::array> items_by_name(Cluster& cluster, const std::string& path);
// By id. Empty for JSON output, which keeps the ids.
[[nodiscard]] std::map<std::string, std::string> names_of_sites(Cluster& cluster);
[[nodiscard]] std::string name_in(const std::map<std::string, std::string>& names, const std::string& id);

// A table, or as JSON the items.
void print_items(const Cluster& cluster, const picojson::array& items, const std::vector<std::string>& names,
                 const Table& rows);
// A measured value or a price, without the digits that binary fractions add.
[[nodiscard]] std::string decimal_of(const picojson::value& object, const std::string& member);
[[nodiscard]] Rows members_of(const picojson::value& object, std::initializer_list<const char*> members);
// A number with a decimal point or comma, which `unit` may follow. Prints why it is none.
[[nodiscard]] std::optional<double> number_argument(const std::string& option, const std::string& text,
                                                    std::string_view unit, bool has_thousands);

// Creates the site or policy, or replaces `before` unless it has changed meanwhile. Returns the exit code.
[[nodiscard]] int put_entity(Cluster& cluster, const TableKind& kind, const picojson::value* before,
                             const picojson::object& fields);
// Adds the verbs remove, import and export.
void add_shared_table_verbs(CLI::App* group, const TableKind& kind, const Connection& connection,
                            std::function<int()>& run);

}  // namespace patronus::ctl
