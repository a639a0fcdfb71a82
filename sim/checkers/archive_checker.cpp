#include "sim/checkers/archive_checker.h"
#include "sim/checkers/finished.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "core/base/archive.h"
#include "io/services/backups/archive_record.h"
#include "sim/world/sim_crypto.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr int kReplaysAtEnd = 3;

std::string_view last_piece(std::string_view name) { return name.substr(name.rfind('/') + 1); }

// The base that has this object, be it its own or one of its parts; 0 for other objects.
Index base_of_object(std::string_view name) {
  if (name.contains("/parts/"))
    return Index{archive::leading_number(last_piece(name.substr(0, name.rfind('/')))).value()};
  const bool is_base = name.contains("/bases/");
  return is_base ? archive::BaseName::parse(last_piece(name)).value().index : Index{};
}

std::vector<archive::SegmentName> segments_in(archive::Archive& archive) {
  std::vector<archive::SegmentName> all;
  const auto folders = archive.log_folders();
  for (const uint64_t folder : *folders) {
    const auto segments = archive.segments(folder);
    all.insert(all.end(), segments->begin(), segments->end());
  }
  std::ranges::sort(all);
  return all;
}

}  // namespace

ArchiveChecker::ArchiveChecker(const Profile& profile, Events& events, Tape& tape,
                               const std::vector<std::unique_ptr<Host>>& hosts)
    : profile_(profile),
      events_(events),
      tape_(tape.track("archive-replays")),
      hosts_(hosts),
      target_(profile.archive, events, tape,
              [this](const archive::Job& job, const std::vector<ArchiveTarget::Operation>& operations) {
                after_job(job, operations);
              }) {
  replay_soon();
}

void ArchiveChecker::after_step(const Host& host) {
  // The log is kept for the archive only up to its limit and while the disk has space. A node that has
  // installed a snapshot never had the entries before it.
  may_have_gaps_ = may_have_gaps_ || profile_.log_retention.bytes_max < limits::kLogBytesMax ||
                   host.node().raft().room() < LogSpace::kUnknown || host.installs() > 0;
  const Store& store = host.node().store();
  const std::optional<Configuration>& configuration = store.base().configuration;
  if (std::exchange(seen_[host.id()], store.applied()) == store.applied() || !configuration) return;
  const ClusterId& id = configuration->cluster_id;
  Cluster& cluster = clusters_.try_emplace(id.hex(), Cluster{id}).first->second;
  if (cluster.states.contains(store.applied())) return;
  const uint64_t hash = store.long_writes().empty() ? store.hash() : Finished(store).state.hash();
  cluster.states.emplace(store.applied(), State{hash, store.base().stamp});
}

void ArchiveChecker::heal() {
  target_.heal();
  busy_at_ = events_.now();
}

void ArchiveChecker::after_job(const archive::Job& job,
                               const std::vector<ArchiveTarget::Operation>& operations) {
  for (const archive::Key& key : job.keys) {
    if (std::ranges::count(keys_, key.secret, &archive::Key::secret) == 0) keys_.push_back(key);
  }
  if (operations.empty()) return;
  for (const ArchiveTarget::Operation& operation : operations) {
    if (!operation.name.starts_with(job.cluster.hex() + "/"))
      throw Violation("archive", job.node + " changes " + operation.name + ", which is not its cluster's");
  }
  Cluster& cluster = clusters_.at(job.cluster.hex());
  if (const auto* prune = std::get_if<archive::Prune>(&job.task))
    return check_removals(cluster, job, prune->now, operations);
  if (const auto* merge = std::get_if<archive::Merge>(&job.task)) return check_merge(job, *merge, operations);
  if (std::holds_alternative<archive::SetMarker>(job.task))
    throw Violation("archive", job.node + " takes its own cluster for another writer");
  if (const auto* append = std::get_if<archive::Append>(&job.task)) {
    const Index last = append->segment.entries.back().index;
    check_need(job, last > cluster.uploaded);
    cluster.uploaded = std::max(cluster.uploaded, last);
  } else if (const auto base = archive::BaseName::parse(last_piece(operations.back().name))) {
    // A verification that a late list has misled asks for a base of the same state.
    check_need(job, std::ranges::count(cluster.bases, *base) == 0);
    cluster.bases.push_back(*base);
    ++counts_[base->follows_gap ? "archive base after a gap" : "archive base"];
  }
}

// Nothing is written while nothing changes, once the nodes have had the time to see what the target has.
void ArchiveChecker::check_need(const archive::Job& job, bool is_new) {
  const Duration timeout = limits::kArchiveRetryMax + 4 * profile_.archive.pace.list_delay_max;
  const Host* first = leader();
  if (is_new || !target_.is_healed() || first == nullptr) {
    busy_at_ = events_.now();
  } else if (events_.now() - busy_at_ > timeout) {
    throw Violation("archive", job.node + " stores again what the archive has, although nothing has changed");
  }
}

// The oldest promised second needs the newest base that is older than the retention, and all after it.
void ArchiveChecker::check_removals(Cluster& cluster, const archive::Job& job, const Stamp& now,
                                    const std::vector<ArchiveTarget::Operation>& operations) {
  const int64_t retention_ms = in_ms(profile_.archive.pace.retention.value());
  Index needed;
  for (const archive::BaseName& base : bases_of(cluster)) {
    if (base.stamp.lease_ms + retention_ms <= now.lease_ms &&
        base.stamp.wall_ms + retention_ms <= now.wall_ms)
      needed = base.index;
  }
  cluster.promised_from = std::max(cluster.promised_from, needed);
  for (const ArchiveTarget::Operation& operation : operations) {
    const Index base = base_of_object(operation.name);
    // The number of the folder doesn't matter here.
    const Index last = base ? base : archive::SegmentName::parse(0, last_piece(operation.name)).value().last;
    if (last >= needed)
      throw Violation("archive", job.node + " removes " + operation.name + ", although the promised span " +
                                     "begins with the base of revision " + std::to_string(needed.value));
  }
}

// An original goes only when a sound merged segment has had its entries for a while, so that a restore that
// has listed it still finds it. A merged segment goes only if it is damaged.
void ArchiveChecker::check_merge(const archive::Job& job, const archive::Merge& step,
                                 const std::vector<ArchiveTarget::Operation>& operations) {
  archive::Archive archive(target_.objects(), job.cluster, keys_);
  const std::vector<archive::SegmentName> all = segments_in(archive);
  std::map<archive::SegmentName, bool> is_sound;
  const auto can_be_read = [&](const archive::SegmentName& name) {
    return (is_sound.contains(name) ? is_sound.at(name) : is_sound[name] = archive.load(name).ok());
  };
  for (const ArchiveTarget::Operation& operation : operations) {
    ++counts_[operation.bytes ? "archive segments merged" : "archive segment removed after a merge"];
    const auto removed =
        std::ranges::find_if(all, [&](const auto& name) { return operation.name.ends_with(name.path()); });
    if (operation.bytes || removed == all.end()) continue;
    const auto replaces_it = [&](const archive::SegmentName& name) {
      return name.merged_ms() && name.first <= removed->first && name.last >= removed->last &&
             step.now.lease_ms - *name.merged_ms() >= in_ms(step.rules.originals_kept) && can_be_read(name);
    };
    if (removed->merged_ms() ? can_be_read(*removed) : std::ranges::none_of(all, replaces_it))
      throw Violation("archive", job.node + " removes " + operation.name +
                                     ", which nothing has replaced for long enough");
  }
}

// Nothing is deleted behind the nodes' backs here. But they may have had to give up entries before a base,
// and then no base declares that gap.
void ArchiveChecker::demand_no_false_alarm(const Host& host) {
  archive::Archive archive(target_.objects(), host.node().raft().hard_state().cluster_id);
  const auto is_archived = [&](Index index) {
    return std::ranges::any_of(segments_in(archive), [&](const auto& segment) {
      return segment.first <= index && index <= segment.last;
    });
  };
  const std::string end = end_of_prefix(api::kArchiveRecordPrefix);
  host.node().store().kv().for_each(
      kArchiveNamespace, {api::kArchiveRecordPrefix, end}, SIZE_MAX, [&](const KeyView& key) {
        const api::ArchiveRecord record = deserialized<api::ArchiveRecord>(key.value).value();
        const bool is_true = (may_have_gaps_ || profile_.uncapped) &&
                             record.alarm.contains("the log after") && !record.damaged.empty() &&
                             std::ranges::none_of(record.damaged, is_archived);
        if (!record.alarm.empty() && !is_true)
          throw Violation("archive", "a false alarm says that the archive " + record.alarm);
        return true;
      });
}

std::vector<archive::BaseName> ArchiveChecker::bases_of(const Cluster& cluster) {
  return *archive::Archive(target_.objects(), cluster.id).bases();
}

bool ArchiveChecker::is_covered(const Cluster& cluster, Index revision) {
  Index reached;
  for (const archive::BaseName& base : bases_of(cluster)) {
    if (base.index <= revision) reached = base.index;
  }
  if (!reached || reached < cluster.promised_from) return false;
  archive::Archive archive(target_.objects(), cluster.id);
  for (const archive::SegmentName& name : segments_in(archive)) {
    if (name.first <= reached.next()) reached = std::max(reached, name.last);
  }
  return reached >= revision;
}

std::optional<archive::Replayed> ArchiveChecker::restore(const Cluster& cluster, const archive::KeyRing& keys,
                                                         const archive::Point& point, bool must_succeed) {
  archive::Archive archive(target_.objects(), cluster.id, keys);
  const archive::ReplayHooks hooks{
      .prepare = [&](Store& store) { store.set_response_limits(profile_.responses); }};
  const auto result = archive::replay(archive, point, hooks, [](std::string_view) { return Result<>(); });
  const std::string target = point.revision ? "revision " + std::to_string(point.revision->value)
                                            : "the time " + std::to_string(point.at_ms.value_or(0));
  if (!result.ok()) {
    if (must_succeed) throw Violation("archive", target + " can't be restored: " + result.message());
    ++counts_["archive replay refused"];
    return std::nullopt;
  }
  const auto& replayed = *result;
  const Index index = replayed.snapshot.index;
  const auto known = cluster.states.find(index);
  if (index != point.revision.value_or(index) || replayed.wall_ms > point.at_ms.value_or(replayed.wall_ms))
    throw Violation("archive", "a replay to " + target + " gives revision " + std::to_string(index.value));
  if (known == cluster.states.end()) return replayed;
  if (known->second.hash != replayed.state_hash)
    throw Violation("archive", "a replay to " + target + " gives a state that the cluster never had");
  ++counts_["archive replayed"];
  return replayed;
}

void ArchiveChecker::replay_soon() {
  events_.after(tape_.pause(500ms, 5s), [this] {
    if (target_.is_healed()) return;
    for (const auto& [id, cluster] : clusters_) replay_somewhere(cluster);
    replay_soon();
  });
}

// Whether the cluster's clock has shown the revision's time only once. It may have been far off before or
// after.
bool ArchiveChecker::is_only_moment(const Cluster& cluster, Index revision) {
  const int64_t at_ms = cluster.states.at(revision).stamp.wall_ms;
  const auto is_near = [&](const Stamp& stamp) { return std::abs(stamp.wall_ms - at_ms) < in_ms(1h); };
  std::optional<Stamp> last_near;
  bool was_near = false;
  for (const auto& [index, state] : cluster.states) {
    const Stamp& stamp = state.stamp;
    if (is_near(stamp) && last_near && stamp.wall_ms < last_near->wall_ms) return false;
    // Before it jumped away, the clock may have reached the time without an entry.
    if (was_near && !is_near(stamp) && index < revision &&
        last_near->wall_ms + stamp.lease_ms - last_near->lease_ms + in_ms(1s) >= at_ms)
      return false;
    was_near = is_near(stamp);
    if (was_near) last_near = stamp;
  }
  return true;
}

// Mostly within the promised span.
void ArchiveChecker::replay_somewhere(const Cluster& cluster) {
  const uint64_t last = cluster.states.rbegin()->first.value;
  const uint64_t first = tape_.chance(100) ? 0 : cluster.promised_from.value;
  const auto& [revision, state] =
      *cluster.states.lower_bound(Index{first + tape_.choose(static_cast<uint32_t>(last - first + 1))});
  if (!tape_.chance(400)) {
    (void)restore(cluster, keys_, {.revision = revision}, is_covered(cluster, revision));
    return;
  }
  const int64_t at_ms = state.stamp.wall_ms;
  const bool is_promised = is_only_moment(cluster, revision) && is_covered(cluster, revision);
  const std::optional<archive::Replayed> replayed = restore(cluster, keys_, {.at_ms = at_ms}, is_promised);
  if (!is_promised) return;
  if (replayed->snapshot.index < revision)
    throw Violation("archive", "a replay to the time of revision " + std::to_string(revision.value) +
                                   " ends at revision " + std::to_string(replayed->snapshot.index.value));
  if (!std::ranges::is_sorted(cluster.states, {},
                              [](const auto& entry) { return entry.second.stamp.wall_ms; }))
    ++counts_["archive replayed across a correction of the clock"];
}

const Host* ArchiveChecker::leader() const {
  const Host* found = nullptr;
  for (const auto& host : hosts_) {
    if (!host->is_up() || !host->node().raft().is_leader()) continue;
    if (found == nullptr || host->node().raft().term() > found->node().raft().term()) found = host.get();
  }
  return found;
}

// It has only the secrets in the leader's settings, so a base must have followed a switch of the secret.
void ArchiveChecker::demand_complete_archive() {
  const Instant limit = events_.now() + 20 * profile_.election_timeout + 30s;
  const auto pass_until = [&](const std::string& what, const auto& holds) {
    while (!holds()) {
      if (events_.now() > limit) throw Violation("archive", what + " after all is healed");
      const Instant end = events_.now() + 50ms;
      events_.at(end, [] {});
      while (events_.now() < end) events_.step();
    }
  };
  const auto serves = [&] {
    return leader() != nullptr && leader()->node().store().base().term == leader()->node().raft().term();
  };
  pass_until("nobody leads", serves);
  const Store& store = leader()->node().store();
  const Cluster& cluster = clusters_.at(store.base().configuration->cluster_id.hex());
  archive::KeyRing keys;
  for (const auth::ClusterSecret& secret : sim_secrets(hosts_[leader()->id()]->special().secrets, 0))
    keys.push_back(archive::key_of(*secret.crypto));
  const Index applied = store.applied();
  Index revision;
  pass_until("the archive does not get revision " + std::to_string(applied.value), [&] {
    const std::vector<archive::BaseName> bases = bases_of(cluster);
    if (bases.empty() || std::ranges::count(keys, bases.back().secret, &archive::Key::secret) == 0)
      return false;
    revision = std::max(applied, bases.back().index);
    return is_covered(cluster, revision);
  });
  (void)restore(cluster, keys, {.revision = revision}, true);
  ++counts_["archive complete"];
}

void ArchiveChecker::demand_no_gap(const Cluster& cluster) {
  const std::vector<archive::BaseName> bases = bases_of(cluster);
  for (size_t i = 1; i < bases.size(); ++i) {
    const Index before = bases[i].index.prev();
    const bool is_due = bases[i - 1].index >= cluster.promised_from && bases[i - 1].index <= before &&
                        is_covered(cluster, bases.back().index.next());
    if (is_due && !is_covered(cluster, before))
      throw Violation("archive", "the archive has a gap before revision " + std::to_string(before.value + 1) +
                                     ", although the nodes could keep their logs");
  }
  ++counts_["archive without a gap"];
}

void ArchiveChecker::at_end() {
  if (leader() != nullptr && profile_.archive.list_delay_max <= profile_.archive.pace.list_delay_max)
    demand_no_false_alarm(*leader());
  for (const auto& [id, cluster] : clusters_) {
    for (int i = 0; i < kReplaysAtEnd; ++i) replay_somewhere(cluster);
    if (!may_have_gaps_ && !profile_.uncapped) demand_no_gap(cluster);
  }
}

void ArchiveChecker::report(std::map<std::string, uint64_t>& counts) const {
  target_.report(counts);
  for (const auto& [what, count] : counts_) counts[what] += count;
}

}  // namespace patronus::sim
