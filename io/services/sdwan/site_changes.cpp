#include "io/services/sdwan/site_changes.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/contract/sdwan/limits.h"
#include "io/contract/sdwan/sites.h"
#include "io/node/operations/objects.h"
#include "io/protocols/sheets/cells.h"
#include "io/services/sdwan/entity_writes.h"
#include "io/services/sdwan/site_json.h"

namespace patronus::api {
namespace {

constexpr BodyLimits kSitesChangeBody{limits::kHttpBodyBytesMax, limits::kSitesMax + 64};

std::vector<std::string> read_site_ids(json::Fields& in, const StateView& state) {
  const Tables& tables = state.tables();
  std::set<std::string> ids;
  for (const std::string& text :
       in.required_strings("sites", limits::kSitesMax, {.bytes_max = limits::kTableNameBytesMax})) {
    state.meter().add(4 * limits::kRedisFindWork);
    const Site* site = tables.site(text);
    if (site == nullptr) site = tables.site_by_name(text);
    if (site == nullptr) site = tables.site_by_name(sheets::cleaned(text));
    if (site != nullptr) ids.insert(site->id);
    if (site == nullptr && in.errors().size() < limits::kImportItemsShown)
      in.error("sites", "includes " + sheets::shown(text) + ", which does not exist");
  }
  return {ids.begin(), ids.end()};
}

// The rules of a site apply to what is given, as if one site had just that.
void judge_change(json::Fields& in, const char* tags_field, const DetailsChange& change) {
  if (const std::optional<FieldFault> fault = fault_of(content_after({"site", {}, 1}, change, nullptr)))
    in.error(fault->field == "tags" ? tags_field : fault->field, fault->reason);
}

void read_sites_change(json::Fields& in, SdwanService& node, Now now, ChangeSitesOp& op) {
  op.ids = read_site_ids(in, node.state);
  op.added_tags = read_tags(in, "add_tags").value_or(std::vector<std::string>{});
  op.removed_tags = read_tags(in, "remove_tags").value_or(std::vector<std::string>{});
  DetailsChange change{op.added_tags, {}, {}};
  read_maintenances(in, node.cluster_stamp(now).wall_ms, change);
  op.maintenance = change.maintenance;
  op.recurrence = change.recurrence;
  if (!in.errors().empty()) return;
  judge_change(in, "add_tags", change);
  judge_change(in, "remove_tags", {op.removed_tags, {}, {}});
  for (const std::string& tag : op.removed_tags) {
    if (std::ranges::count(op.added_tags, tag) > 0)
      in.error("remove_tags", sheets::shown(tag) + " cannot be both added and removed");
  }
}

// All that is given is valid by itself, so a site can only be refused for the number of its tags.
Problem too_many_tags(const Site* site) {
  return Problem::invalid("invalid_fields", "nothing was changed")
      .with_errors(
          {{"add_tags", (site == nullptr ? "a site" : "site " + sheets::shown(site->fields.name)) +
                            " would have more than " + std::to_string(limits::kSiteTagsMax) + " tags"}});
}

}  // namespace

Step change_sites(SdwanService& node, Call& call, Now now) {
  ChangeSitesOp op;
  contract::Nothing none;
  const auto read = [&](json::Fields& in) { read_sites_change(in, node, now, op); };
  if (std::optional<Problem> wrong = read_into(none, call, read, kSitesChangeBody)) return std::move(*wrong);
  const auto written = [&node, count = uint64_t{op.ids.size()}](const WriteResult& result, Now) -> Step {
    if (result.outcome == Outcome::kRefused && !result.id.empty())
      return too_many_tags(node.state.tables().site(result.id));
    if (result.outcome != Outcome::kOk) return table_problem("site", result);
    return respond_with(contract::ChangedSites{.changed = result.number,
                                               .unchanged = count - std::min(count, result.number)});
  };
  return write_for(call, TableOp{std::move(op)}, written);
}

}  // namespace patronus::api
