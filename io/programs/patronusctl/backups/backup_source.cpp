#include "io/programs/patronusctl/backups/backup_source.h"

#include <fcntl.h>

#include <algorithm>
#include <utility>

#include "io/base/values/size.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/services/backups/offsite/states.h"
#include "io/storage/archive/coverage.h"
#include "io/storage/directory/restore.h"
#include "io/storage/file.h"

namespace patronus::ctl {
namespace {

// Opens a target so that failed requests are retried. Access keys that the environment sets for this target
// override the kit's keys, which may have been revoked.
std::unique_ptr<backup::Objects> open_with_retries(const backup::Target& target,
                                                   const backup::Credentials& kit_credentials) {
  const backup::Credentials own = backup::own_credentials(target);
  return backup::open_objects(
      target, {.credentials = own.secret.empty() ? kit_credentials : own,
               .outlasts_outages = true,
               .on_repeat = [](const std::string& error) { print_warning(error + "; retrying"); }});
}

archive::ReplayHooks printing_hooks(ProgressTimer& timer) {
  return {.progress =
              [&timer](const std::string& line) {
                if (timer.is_due()) print_warning(line);
              },
          .warn = [](const std::string& line) { print_warning(line); }};
}

}  // namespace

FetchedState read_snapshot_file(const std::string& file) {
  recovery::AccessRows access;
  const SnapshotSummary summary =
      or_stop(check_snapshot(file, [&](const Store& store) { access = recovery::AccessRows(store); }));
  const Index index = summary.snapshot.index;
  return {summary.cluster, {index, summary.wall_ms, index, summary.wall_ms}, false, std::move(access)};
}

void require_secrets(const recovery::Secrets& secrets) {
  if (secrets.empty())
    throw Stop{kUsage,
               "the cluster secret is required; specify its file with --cluster-secret-file, or set "
               "PATRONUS_CLUSTER_SECRET"};
}

BackupSource::BackupSource(const recovery::KitTarget& target, recovery::Secrets secrets)
    : target_(or_stop(backup::parse_target(target.url))),
      secrets_(std::move(secrets)),
      objects_(open_with_retries(target_, target.credentials)) {
  if (!objects_) return;
  read_ahead_ = std::make_unique<archive::ReadAhead>(
      *objects_, [at = target_, keys = target.credentials] { return open_with_retries(at, keys); });
}

std::vector<recovery::Generation> BackupSource::generations(const ClusterId& origin) {
  if (!objects_ && origin) return {{.id = origin, .is_readable = true}};
  if (!objects_)
    throw Stop{kUsage,
               "Google Cloud Storage requires an HMAC key in PATRONUS_GCS_ACCESS_KEY_ID and "
               "PATRONUS_GCS_SECRET_ACCESS_KEY. For Litestream's copies alone, use --cluster and --node"};
  ProgressTimer timer;
  std::vector<recovery::Generation> all = or_stop(
      recovery::generations_at(*objects_, recovery::archive_keys(secrets_), origin, printing_hooks(timer)),
      target_.url() + ": ");
  for (recovery::Generation& generation : all) {
    if (!generation.first) generation.last = copied_through(generation.id);
    if (generation.first && !generation.is_readable) require_secrets(secrets_);
  }
  return all;
}

bool BackupSource::has_grown(const recovery::Generation& generation) {
  return objects_ && or_stop(recovery::generation_at(*objects_, generation.id)).last > generation.last;
}

Index BackupSource::copied_through(const ClusterId& cluster) {
  Index last;
  for (const std::string& node : or_stop(objects_->list(cluster.hex())).folders) {
    for (const backup::StateObject& state : or_stop(backup::list_states(*objects_, cluster, node)))
      last = std::max(last, state.index);
  }
  return last;
}

// Whether to restore this point from the archive, and not from Litestream's full copies. Earlier releases
// wrote full copies while archiving was stuck, so a copy can be newer than the archive.
bool BackupSource::is_in_archive(const ClusterId& cluster, const archive::Point& point) {
  const recovery::Generation archived = or_stop(recovery::generation_at(*objects_, cluster));
  if (point.revision) return true;
  if (!archived.first) return false;
  if (point.at_ms && *point.at_ms < archived.from_ms) return !copied_through(cluster);
  return (point.at_ms && *point.at_ms <= archived.until_ms) || copied_through(cluster) <= archived.last;
}

archive::Archive BackupSource::archive_of(const ClusterId& cluster) {
  if (!objects_) throw Stop{kUsage, "the archive at " + target_.url() + " requires an HMAC key"};
  require_secrets(secrets_);
  archive::Archive archive(*read_ahead_, cluster, recovery::archive_keys(secrets_));
  archive.on_expect = [this](std::vector<std::string> names) { read_ahead_->expect(std::move(names)); };
  return archive;
}

FetchedState BackupSource::replay(const ClusterId& cluster, const archive::Point& point,
                                  const std::string& file) {
  archive::Archive archive = archive_of(cluster);
  // Don't fall back to an earlier base snapshot: that would miss the revocations that were archived under the
  // missing secret.
  if (const std::vector<archive::BaseName> bases = or_stop(archive.bases());
      point.stops_at_damage && !bases.empty() && !archive.has_key(bases.back().secret))
    throw Stop{kError, "the cluster secret " + bases.back().secret + " is missing"};
  recovery::AccessRows access;
  ProgressTimer timer;
  archive::ReplayHooks hooks = printing_hooks(timer);
  hooks.finish = [&](const Store& store) { access = recovery::AccessRows(store); };
  File out = or_stop(File::open(file, O_WRONLY | O_CREAT | O_TRUNC));
  uint64_t written = 0;
  const std::function write = [&](std::string_view bytes) {
    if (timer.is_due()) print_warning("wrote " + rounded_size(written) + " of the snapshot");
    return out.write_at(std::exchange(written, written + bytes.size()), bytes);
  };
  // With `stops_at_damage`, the state is replayed only to read its revocations, so it isn't written to disk.
  const archive::Replayed replayed =
      or_stop(archive::replay(archive, point, hooks, point.stops_at_damage ? nullptr : write));
  or_stop(out.sync_data());
  const Index index = replayed.snapshot.index;
  return {cluster, {index, replayed.wall_ms, index, replayed.wall_ms}, replayed.is_last, std::move(access)};
}

FetchedState BackupSource::fetch(const archive::Point& point, backup::CopyRequest copies) {
  if (point.revision || (objects_ && copies.nodes.empty() && is_in_archive(copies.cluster, point)))
    return replay(copies.cluster, point, copies.file);
  copies.target = target_;
  copies.at_ms = point.at_ms;
  copies.say = [](const std::string& line) { print_warning(line); };
  const backup::StateOrigin origin = or_stop(backup::fetch_copies(objects_.get(), copies));
  return {copies.cluster, origin, !point.at_ms, read_snapshot_file(copies.file).access};
}

archive::Verification BackupSource::verify(const ClusterId& cluster) {
  archive::Archive archive = archive_of(cluster);
  ProgressTimer timer;
  return archive::verify(archive, SIZE_MAX, printing_hooks(timer));
}

}  // namespace patronus::ctl
