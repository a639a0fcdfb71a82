#include "io/programs/patronusctl/backups/recovery.h"

#include <algorithm>
#include <utility>

#include "io/base/random_word.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

// Keys in the environment for this very target replace the kit's, which may have been revoked.
ArchiveSource source_of(const recovery::Kit& kit, const recovery::KitTarget& at) {
  const backup::Target target = or_stop(backup::parse_target(at.url));
  const backup::Credentials own = backup::own_credentials(target);
  return {{target, backup::parse_cluster_id(kit.cluster).value_or(ClusterId{})},
          {.secrets = kit.secrets, .credentials = own.secret.empty() ? at.credentials : own}};
}

}  // namespace

std::vector<recovery::KitTarget> targets_of(const recovery::Kit& kit, const std::string& name) {
  std::vector<recovery::KitTarget> chosen;
  std::vector<std::string> names;
  for (const recovery::KitTarget& one : kit.targets) {
    names.push_back(or_stop(backup::parse_target(one.url)).name);
    if (name.empty() || names.back() == name) chosen.push_back(one);
  }
  if (chosen.empty())
    throw Stop{kUsage,
               "the recovery kit has no target named " + name + "; available targets: " + shown(names)};
  return chosen;
}

Recovery::Recovery(const recovery::Kit& kit, const recovery::KitTarget& target, const std::string& cluster)
    : source_(source_of(kit, target)) {
  const std::string place = source_.target().url() + ": ";
  if (!cluster.empty()) {
    source_.choose(read_cluster_id(cluster));
    const std::optional<recovery::Generation> named = or_stop(source_.generation(), place);
    if (!named) throw Stop{kError, place + "no archive found for cluster " + cluster};
    line_ = {*named};
    return;
  }
  Result<std::vector<recovery::Generation>> line =
      recovery::line_of_descent(or_stop(source_.generations(), place), source_.cluster());
  const bool is_ambiguous = line.is(ErrorKind::kInvalid);
  line_ = or_stop(std::move(line), place, is_ambiguous ? kConflict : kError);
}

bool Recovery::has_grown() {
  source_.choose(line_.back().id);
  const std::optional<recovery::Generation> present = or_stop(source_.generation());
  return present && present->last > line_.back().last;
}

Recovery::State Recovery::replay(const archive::Point& point, const std::string& scratch) {
  const auto has_begun = [&](const recovery::Generation& one) {
    return !point.at_ms || one.from_ms <= *point.at_ms;
  };
  const auto chosen = std::find_if(line_.rbegin(), line_.rend() - 1, has_begun);
  source_.choose(chosen->id);
  const std::string file = scratch + "/state.snapshot";
  State state{chosen->id, source_.replay_to(file, point), std::nullopt, file};
  if (state.at.is_last && chosen == line_.rbegin()) return state;
  source_.choose(line_.back().id);
  state.latest =
      or_stop(source_.replay_to_end(), "nothing was restored because later revocations could not be read: ");
  return state;
}

archive::Verification Recovery::verify() {
  source_.choose(line_.back().id);
  return source_.verify();
}

SnapshotSummary write_restored(const Recovery::State& state, const recovery::AccessRows& access,
                               const std::string& directory, const ClusterId& cluster) {
  return or_stop(restore_snapshot({.file = state.file,
                                   .directory = directory,
                                   .incarnation = Incarnation{random_word()},
                                   .cluster = cluster,
                                   .before_writing = nullptr,
                                   .edit = [&](StateRows& rows) { access.replace_in(rows); },
                                   .seen_revision = state.latest ? state.latest->snapshot.index : Index{}}));
}

}  // namespace patronus::ctl
