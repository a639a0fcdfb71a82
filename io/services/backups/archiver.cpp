#include "io/services/backups/archiver.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/archive.h"
#include "core/base/haste.h"
#include "core/base/result.h"
#include "io/base/text.h"
#include "io/contract/codec.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/backups/kit_record.h"
#include "io/services/backups/offsite/limits.h"

namespace patronus::api {
namespace {

using Lane = TargetArchiver::Lane;
using contract::ArchiveSource;

// The first lanes are for operators' queries. After them, each target has two lanes.
constexpr uint32_t kFirstTargetLane = limits::kArchiveQueriesMax;

// The part of a node's report that an archiver reads.
struct ReportedUploads {
  BODY();
  std::vector<contract::UploadReport> FIELD(uploads);
};

}  // namespace

Archiver::Archiver(const View& view, const ArchiveOptions& options)
    : view_(view), pace_(options.pace), own_urls_(list_items(options.targets)) {
  pace_.list_delay_max = hastened(pace_.list_delay_max);
  if (options.targets.empty() || are_backups_optional()) return;
  Result<std::vector<backup::Target>> parsed = backup::parse_targets(options.targets);
  if (parsed.ok()) {
    own_targets_ = std::move(*parsed);
  } else {
    own_problem_ = "PATRONUS_BACKUP_TARGETS: " + parsed.message();
  }
}

void Archiver::set_copied_targets(std::vector<std::string> urls) {
  copies_reported_at_ = now_;
  if (urls == copied_urls_) return;
  copied_urls_ = std::move(urls);
  is_stale_ = true;
}

// The targets stored in the cluster, then those in the node's setting, then those that only `backup run`
// reports.
std::vector<Archiver::Destination> Archiver::desired_destinations() const {
  std::vector<Destination> all;
  const auto add = [&](StoredTarget stored, ArchiveSource source) {
    const auto known = std::ranges::find_if(
        all, [&](const Destination& other) { return other.stored.target.place() == stored.target.place(); });
    if (known != all.end()) return;
    const std::string name = stored.target.name;
    const auto is_taken = [&](const Destination& other) {
      return other.stored.target.name == stored.target.name;
    };
    for (int number = 2; std::ranges::any_of(all, is_taken); ++number)
      stored.target.name = name + "-" + std::to_string(number);
    all.push_back({std::move(stored), source});
  };
  for (StoredTarget& stored : stored_targets(view_.state, view_.crypto))
    add(std::move(stored), ArchiveSource::kCluster);
  for (const backup::Target& target : own_targets_)
    add({target, backup::Credentials{}}, ArchiveSource::kNode);
  for (const std::string& url : copied_urls_) {
    Result<backup::Target> parsed = backup::parse_target(url);
    if (parsed.ok()) add({std::move(*parsed), backup::Credentials{}}, ArchiveSource::kCopies);
  }
  return all;
}

// The last report of `backup run` remains after an operator has replaced that process with `backup set`.
// Targets from such a stale report are ignored unless they contain an archive.
bool Archiver::is_abandoned(const Destination& destination) const {
  return destination.source == ArchiveSource::kCopies && !destination.archiver->head() &&
         destinations_.front().source == ArchiveSource::kCluster &&
         now_ - copies_reported_at_ > limits::kBackupReportStale;
}

std::optional<Duration> Archiver::default_retention(const Destination& destination) const {
  if (destination.source != ArchiveSource::kNode || pace_.retention) return pace_.retention;
  const backup::Target& target = destination.stored.target;
  const auto own = std::ranges::find(own_targets_, target.place(), &backup::Target::place);
  if (backup::parameter_in(own_urls_.at(static_cast<size_t>(own - own_targets_.begin())), "retention"))
    return std::nullopt;
  const Duration recorded = recorded_retention(view_.state, target);
  return recorded == Duration{} ? limits::kNewArchiveRetention : recorded;
}

void Archiver::follow_targets(const ArchivedNode& node) {
  keys_.clear();
  if (!view_.crypto.lacks_active()) {
    for (auth::Crypto* secret : view_.crypto.accepted()) keys_.push_back(archive::key_of(*secret));
  }
  const bool is_same_cluster = std::exchange(cluster_, node.cluster) == node.cluster;
  std::vector<Destination> desired = desired_destinations();
  for (Destination& destination : desired) {
    destination.retention = default_retention(destination);
    const auto known = std::ranges::find_if(destinations_, [&](const Destination& old) {
      return old.stored.target == destination.stored.target &&
             old.stored.credentials == destination.stored.credentials && old.source == destination.source &&
             old.retention == destination.retention;
    });
    if (known == destinations_.end() || !is_same_cluster) continue;
    destination = std::move(*known);
    destinations_.erase(known);
  }
  for (Destination& destination : desired) {
    if (destination.archiver) continue;
    // Reuse free lanes, because each lane has a thread.
    const auto is_taken = [&](const Destination& other) {
      return other.archiver && other.first_lane == destination.first_lane;
    };
    for (destination.first_lane = kFirstTargetLane; std::ranges::any_of(desired, is_taken);)
      destination.first_lane += 2;
    ArchivePace pace = pace_;
    pace.retention = destination.retention;
    destination.archiver.emplace(destination.stored.target, destination.source == ArchiveSource::kCopies,
                                 pace, node);
    destination.id = id_of(destination.stored.target);
    if (upload_) destination.archiver->hurry(upload_->through);
  }
  for (const Destination& old : destinations_) {
    view_.ports.cancel_archive_jobs(old.first_lane);
    view_.ports.cancel_archive_jobs(old.first_lane + 1);
  }
  destinations_ = std::move(desired);
}

void Archiver::take(archive::JobResult&& result) {
  results_.push_back(std::move(result));
  next_step_ = {};
}

void Archiver::step(const ArchivedNode& node) {
  for (archive::JobResult& result : std::exchange(results_, {})) take_result(std::move(result), node);
  // A node that catches up learns the recorded retention only after its first step.
  for (const Destination& destination : destinations_)
    is_stale_ = is_stale_ || destination.retention != default_retention(destination);
  if (std::exchange(is_stale_, false) || cluster_ != node.cluster) follow_targets(node);
  is_replica_ = node.is_replica;
  now_ = node.now;
  next_step_ = destinations_.empty() || is_replica_ ? Instant::never() : node.now + limits::kArchiveTick;
  for (Destination& destination : destinations_) {
    if (is_replica_) continue;
    follow_record(destination, node);
    start_tasks(destination, node);
  }
  follow_upload(node.now);
}

void Archiver::take_result(archive::JobResult&& result, const ArchivedNode& node) {
  const bool is_progress = std::holds_alternative<archive::Progress>(result.value);
  if (const auto query = queries_.find(result.ticket); query != queries_.end()) {
    query->second.is_running = is_progress;
    query->second.result = std::move(result);
    return;
  }
  for (Destination& destination : destinations_) {
    for (const Lane lane : {Lane::kLog, Lane::kBulk}) {
      if (destination.tickets.at(static_cast<size_t>(lane)) != result.ticket) continue;
      // The first base would distort the monthly estimate.
      if (destination.archiver->head()) destination.usage.add(result.traffic, node.now);
      return destination.archiver->finish(lane, std::move(result), node);
    }
  }
}

uint64_t Archiver::submit(const StoredTarget& target, uint32_t lane, archive::Task&& task) {
  const uint64_t ticket = next_ticket_++;
  if (keys_.empty() || !target.credentials) {
    take({ticket, Error::denied("this node does not have the active cluster secret")});
  } else {
    view_.ports.run_archive_job(
        {ticket, lane, target.target, *target.credentials, cluster_, view_.self, keys_, std::move(task)});
  }
  return ticket;
}

void Archiver::log_problem(Destination& destination) {
  std::string problem = destination.archiver->problem();
  if (problem.empty()) problem = destination.archiver->alarm();
  if (std::exchange(destination.has_problem, !problem.empty()) == !problem.empty()) return;
  view_.ports.log(
      {NoticeKind::kOperator,
       problem.empty() ? "the archive at " + destination.stored.target.name + " has recovered" : problem});
}

void Archiver::follow_record(Destination& destination, const ArchivedNode& node) {
  const bool is_stored = destination.source == ArchiveSource::kCluster;
  const bool is_own = !is_stored && destination.stored.target.kind == backup::TargetKind::kFile;
  const std::string key =
      std::string(kArchiveRecordPrefix) + destination.id + (is_own ? "." + view_.self : "");
  const std::optional<KeyView> stored = view_.state.get(kArchiveNamespace, key);
  std::optional<ArchiveRecord> record = stored ? deserialized<ArchiveRecord>(stored->value) : std::nullopt;
  // A later release has written a record that can't be decoded.
  const bool is_writable = record || !stored;
  if (!record || record->cluster != cluster_.hex())
    record = {.cluster = cluster_.hex(), .is_stored = is_stored};
  TargetArchiver& archiver = *destination.archiver;
  archiver.remember(std::move(*record));
  for (uint64_t i = 0; i < std::min(archiver.missing_entries(node), limits::kArchivePaddingEntries); ++i)
    writes_.push_back(settings_batch(kArchiveNamespace, "padding", std::nullopt, {}));
  if (node.now < destination.next_record || !is_writable) return;
  if (const std::optional<ArchiveRecord> desired = archiver.desired_record(node, is_own)) {
    writes_.push_back(settings_batch(kArchiveNamespace, key, serialized(*desired),
                                     stored ? stored->mod_revision : Index{}));
    destination.next_record = node.now + limits::kArchiveRecordRetry;
  }
}

std::vector<contract::UploadReport> Archiver::upload_reports() const {
  std::vector<contract::UploadReport> all;
  for (const Destination& destination : destinations_) {
    if (std::optional<contract::UploadReport> report = destination.archiver->upload_report()) {
      report->target = destination.id;
      all.push_back(std::move(*report));
    }
  }
  return all;
}

void Archiver::hear(const std::string& report) {
  if (destinations_.empty() || !report.contains("\"uploads\"")) return;
  for (const contract::UploadReport& upload : contract::from_json<ReportedUploads>(report).uploads) {
    const auto destination = std::ranges::find(destinations_, upload.target, &Destination::id);
    if (destination != destinations_.end()) destination->archiver->hear(upload);
  }
}

std::vector<StoredTarget> Archiver::kit_targets() const {
  const std::vector<Destination> all = desired_destinations();
  std::vector<StoredTarget> targets;
  for (const Destination& destination : all) {
    if (destination.source == all.front().source) targets.push_back(destination.stored);
  }
  return targets;
}

std::string Archiver::outdated_kit() const {
  const std::vector<StoredTarget> targets = kit_targets();
  const std::optional<KitRecord> kit = kit_record(view_.state, kKitKey);
  const std::string reason = kit ? why_outdated(*kit, targets, view_) : "";
  return reason.empty() && !targets.empty() ? drill_failure(view_.state) : reason;
}

void Archiver::start_tasks(Destination& destination, const ArchivedNode& node) {
  log_problem(destination);
  for (const Lane lane : {Lane::kLog, Lane::kBulk}) {
    const auto number = static_cast<uint32_t>(lane);
    if (std::optional<archive::Task> task = destination.archiver->next(lane, node))
      destination.tickets.at(number) =
          submit(destination.stored, destination.first_lane + number, std::move(*task));
  }
}

std::optional<Index> Archiver::needs_log_after(const Log& log) const {
  if (is_replica_) return std::nullopt;
  std::optional<Index> lowest;
  for (const Destination& destination : destinations_) {
    const std::optional<Index> needed = destination.archiver->needs_log_after(log);
    if (needed) lowest = std::min(*needed, lowest.value_or(*needed));
  }
  return lowest;
}

std::vector<Index> Archiver::stored_needs(const Log& log) const {
  std::vector<Index> needed;
  for (const Destination& destination : destinations_) {
    if (const std::optional<Index> index = destination.archiver->stored_need(log)) needed.push_back(*index);
  }
  return needed;
}

bool Archiver::take_checkpoint_request() {
  bool is_requested = false;
  for (Destination& destination : destinations_)
    is_requested = destination.archiver->take_checkpoint_request() || is_requested;
  return is_requested;
}

std::vector<contract::ArchiveStatus> Archiver::status() const {
  std::vector<contract::ArchiveStatus> all;
  if (is_replica_) return all;
  for (const Destination& destination : destinations_) {
    if (is_abandoned(destination)) continue;
    contract::ArchiveStatus& status = all.emplace_back(destination.archiver->status(keys_));
    status.source = destination.source;
    status.cost = destination.usage.cost(now_);
    if (destination.usage.keeps_versions()) status.warnings.push_back(versions_warning(status.name));
    if (std::string warning = destination.usage.cache_warning(view_.state.registry(), now_); !warning.empty())
      status.warnings.push_back(std::move(warning));
  }
  if (!own_problem_.empty())
    all.push_back({.name = "-", .source = ArchiveSource::kNode, .problem = own_problem_});
  return all;
}

void Archiver::request_upload(uint64_t number, Index through, Now now) {
  upload_ = Upload{number, through, now};
  for (Destination& destination : destinations_) destination.archiver->hurry(through);
  next_step_ = {};
}

void Archiver::follow_upload(Instant now) {
  if (!upload_) return;
  const auto behind = std::ranges::find_if(destinations_, [&](const Destination& destination) {
    return !is_replica_ && !is_abandoned(destination) && !destination.archiver->has(upload_->through);
  });
  if (behind == destinations_.end()) {
    last_upload_ = {upload_->number, {upload_->asked.wall.unix_ms}, own_problem_};
  } else if (now - upload_->asked.mono > limits::kBackupNowPatience) {
    last_upload_.request = upload_->number;
    last_upload_.problem = behind->archiver->problem();
    if (last_upload_.problem.empty()) last_upload_.problem = behind->archiver->alarm();
    if (last_upload_.problem.empty())
      last_upload_.problem = "the archive at " + behind->stored.target.name + " has not caught up";
    behind->archiver->hurry({});
  } else {
    return;
  }
  upload_.reset();
}

void Archiver::request_verification(uint64_t number) {
  verification_ = number;
  for (Destination& destination : destinations_) {
    if (!is_replica_ && !is_abandoned(destination)) destination.archiver->request_verification(number);
  }
  next_step_ = {};
}

uint64_t Archiver::verification_done() const {
  uint64_t done = verification_;
  for (const Destination& destination : destinations_) {
    if (destination.archiver->is_verification_pending())
      done = std::min(done, destination.archiver->verification_done());
  }
  return done;
}

const StoredTarget* Archiver::find_target(const std::string& name) const {
  const auto rank = [](const Destination& destination) {
    const contract::ArchiveStatus status = destination.archiver->status();
    return std::tuple(!status.revision, !status.problem.empty(), status.restorable_from.unix_ms);
  };
  const Destination* best = nullptr;
  for (const Destination& destination : destinations_) {
    if (!name.empty() && destination.stored.target.name != name) continue;
    if (best == nullptr || rank(destination) < rank(*best)) best = &destination;
  }
  return best != nullptr ? &best->stored : nullptr;
}

std::optional<uint64_t> Archiver::ask(const StoredTarget& target, archive::Task&& task) {
  for (uint32_t lane = 0; lane < limits::kArchiveQueriesMax && cluster_; ++lane) {
    const auto uses_it = [&](const auto& query) {
      return query.second.is_running && query.second.lane == lane;
    };
    if (std::ranges::any_of(queries_, uses_it)) continue;
    const uint64_t ticket = submit(target, lane, std::move(task));
    queries_.emplace(ticket, Query{lane});
    return ticket;
  }
  return std::nullopt;
}

const archive::JobResult* Archiver::answer(uint64_t ticket) const {
  const auto query = queries_.find(ticket);
  return query != queries_.end() && query->second.result ? &*query->second.result : nullptr;
}

void Archiver::forget(uint64_t ticket) {
  const auto query = queries_.find(ticket);
  if (query == queries_.end()) return;
  if (query->second.is_running) view_.ports.cancel_archive_jobs(query->second.lane);
  queries_.erase(query);
}

}  // namespace patronus::api
