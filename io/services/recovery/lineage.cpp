#include "io/services/recovery/lineage.h"

#include <algorithm>

#include "core/base/archive.h"
#include "core/base/text.h"
#include "core/state/members/members.h"
#include "core/state/rows.h"
#include "io/base/time_text.h"
#include "io/storage/archive/coverage.h"
#include "io/storage/directory/restore.h"

namespace patronus::recovery {
namespace {

// The tolerated difference between the clocks of two clusters.
constexpr int64_t kLineageSlackMs = 5'000;

Result<> read_ancestors(backup::Objects& objects, const archive::KeyRing& keys, archive::ReplayHooks hooks,
                        Generation& generation) {
  archive::Archive archive(objects, generation.id, keys);
  std::vector<archive::BaseName> bases = TRY(archive.bases());
  std::erase_if(bases, [&](const archive::BaseName& base) { return !archive.has_key(base.secret); });
  std::ranges::sort(bases, {}, &archive::BaseName::bytes);
  hooks.row = [&](std::string_view key, std::string_view value) {
    if (key != row_key(RowKind::kFormer)) return;
    const FormerClusters former = deserialized<FormerClusters>(value).value_or(FormerClusters{});
    generation.ancestors.assign(former.all.begin(), former.all.end());
  };
  for (const archive::BaseName& base : bases) {
    const Result<> read = archive::read_base(archive, base, hooks);
    generation.is_readable = read.ok();
    if (read.ok() || archive.was_unreachable()) return read;
  }
  return {};
}

Error ambiguous(const std::string& reason, const std::vector<Generation>& all) {
  return Error::invalid(reason +
                        "; select a cluster with --cluster ID: " + join(all, "; ", &Generation::text));
}

}  // namespace

std::string Generation::text() const {
  if (!first) return id.hex() + ", without an archive";
  return id.hex() + ", from " + rfc3339_seconds(from_ms / 1000) + " to " + rfc3339_seconds(until_ms / 1000);
}

Result<Generation> generation_at(backup::Objects& objects, const ClusterId& cluster) {
  archive::Archive archive(objects, cluster);
  const archive::Coverage found = TRY(archive::survey(archive));
  if (found.bases.empty()) return Generation{.id = cluster};
  const bool has_later_tip = found.tip && found.tip->last > found.head.index;
  return Generation{.id = cluster,
                    .from_ms = found.bases.front().stamp.wall_ms,
                    .until_ms = has_later_tip ? found.tip->wall_ms : found.head.wall_ms,
                    .last = has_later_tip ? found.tip->last : found.head.index,
                    .first = found.bases.front().index};
}

Result<std::vector<Generation>> generations_at(backup::Objects& objects, const archive::KeyRing& keys,
                                               const ClusterId& origin, const archive::ReplayHooks& hooks) {
  std::vector<Generation> all;
  Generation own;
  const backup::Listing listed = TRY(objects.list(""));
  for (const std::string& folder : listed.folders) {
    const std::optional<ClusterId> id = backup::parse_cluster_id(folder);
    if (id) all.push_back(TRY(generation_at(objects, *id)));
    if (id == origin) own = all.back();
  }
  // A clock may have been wrong, but a descendant's revisions are always higher.
  std::erase_if(all, [&](const Generation& generation) {
    return generation.first && generation.until_ms < own.from_ms && generation.last < own.first;
  });
  std::ranges::sort(all, {}, &Generation::from_ms);
  for (Generation& generation : all) {
    generation.is_readable = generation.id == origin || (!origin && all.size() == 1);
    if (generation.first && !generation.is_readable) TRY(read_ancestors(objects, keys, hooks, generation));
  }
  return all;
}

Result<std::vector<Generation>> line_of_descent(const std::vector<Generation>& all, ClusterId origin) {
  if (all.empty()) return Error::not_found("no backups found");
  const bool must_have_all = !origin;
  const auto first = std::ranges::find_if(all, &Generation::is_readable);
  if (!origin && first != all.end()) origin = first->id;
  if (!origin) return ambiguous("the target contains backups of multiple clusters", all);
  std::vector<Generation> line;
  std::vector<ClusterId> known{origin};
  for (const Generation& generation : all) {
    const auto is_ancestor = [&](const ClusterId& id) {
      return std::ranges::contains(generation.ancestors, id);
    };
    if (generation.id != origin && std::ranges::none_of(known, is_ancestor)) {
      if (must_have_all && generation.is_readable)
        return ambiguous("the target contains backups of multiple clusters", all);
      continue;
    }
    if (!line.empty() && !is_ancestor(line.back().id))
      return ambiguous("the same cluster was restored more than once", all);
    if (!line.empty() && line.back().until_ms > generation.from_ms + kLineageSlackMs)
      return ambiguous("a cluster kept running after it was restored", all);
    line.push_back(generation);
    known.push_back(generation.id);
  }
  if (line.empty())
    return ambiguous("no readable archive found for cluster " + origin.hex() + " or its descendants", all);
  for (const Generation& generation : all) {
    const bool is_newer = generation.first
                              ? generation.from_ms + kLineageSlackMs > line.back().until_ms
                              : generation.last.value > line.back().last.value + kRevisionsSkipped / 2;
    if (!generation.is_readable && is_newer)
      return ambiguous("the newer cluster " + generation.id.hex() +
                           (generation.first ? " uses a different secret" : " has no archive") +
                           ", and may be a successor of this cluster",
                       all);
  }
  return line;
}

}  // namespace patronus::recovery
