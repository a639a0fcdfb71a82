#include "io/programs/patronusctl/backups/archive_source.h"

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "io/base/time_text.h"
#include "io/base/values/size.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/services/backups/offsite/restore_at_start.h"
#include "io/services/backups/offsite/states.h"
#include "io/services/recovery/restored_access.h"
#include "io/storage/archive/coverage.h"
#include "io/storage/file.h"

namespace patronus::ctl {
namespace {

recovery::Secrets read_archive_secrets(const std::string& file) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  const char* of_node = std::getenv(backup::kRestoreSecretsVariable);
  if (of_node == nullptr && file.empty() && !has_cluster_secret())
    throw Stop{kUsage,
               "the archive is encrypted with the cluster secret; specify the secret file with "
               "--cluster-secret-file, or set PATRONUS_CLUSTER_SECRET"};
  return of_node != nullptr ? parse_cluster_secrets(of_node) : read_cluster_secrets(file);
}

std::unique_ptr<backup::Objects> open_patiently(const backup::Target& target,
                                                const backup::Credentials& keys) {
  const auto tell = [](const std::string& error) { print_warning(error + "; retrying"); };
  return backup::open_objects(target, {.credentials = keys, .outlasts_outages = true, .on_repeat = tell});
}

archive::ReplayHooks printing_hooks(ProgressTimer& timer) {
  return {.progress =
              [&timer](const std::string& line) {
                if (timer.is_due()) print_warning(line);
              },
          .warn = [](const std::string& line) { print_warning(line); }};
}

}  // namespace

Option cluster_option(SourceGiven& given) {
  return {"--cluster", given.cluster, "cluster ID; required if multiple clusters have backups at --from"};
}

Option secret_file_option(SourceGiven& given) {
  return {"--cluster-secret-file", given.secret_file,
          "secret file for decrypting the archive at --from; may list current and previous secrets, one per "
          "line [PATRONUS_CLUSTER_SECRET, or the local node's secret]"};
}

ClusterId read_cluster_id(const std::string& text) {
  const std::optional<ClusterId> id = backup::parse_cluster_id(text);
  if (!id) throw Stop{kUsage, "invalid --cluster '" + text + "': expected 32 hexadecimal digits"};
  return *id;
}

backup::Source read_source(const SourceGiven& given) {
  backup::Source source = or_stop(backup::parse_source(given.from), "--from: ", kUsage);
  if (!given.cluster.empty()) source.cluster = read_cluster_id(given.cluster);
  return source;
}

archive::Point read_point(const std::string& at, std::optional<uint64_t> revision) {
  if (revision == 0U)
    throw Stop{kUsage, "invalid --revision 0; to list revisions, run patronusctl backup log"};
  if (revision) return {.revision = Index{*revision}};
  if (at == "latest") return {};
  const std::optional<int64_t> at_ms = parse_time(at);
  if (!at_ms)
    throw Stop{kUsage,
               "invalid --at '" + at + "': expected latest or an RFC 3339 time such as 2026-03-01T12:00:00Z"};
  return {.at_ms = at_ms};
}

ArchiveSource::ArchiveSource(const backup::Source& source, SourceAccess access, const ClusterId& running)
    : target_(source.target),
      access_(std::move(access)),
      objects_(open_patiently(target_, access_.credentials)) {
  if (!objects_)
    throw Stop{kUsage,
               "an archive on Google Cloud Storage requires an HMAC key in PATRONUS_GCS_ACCESS_KEY_ID and "
               "PATRONUS_GCS_SECRET_ACCESS_KEY"};
  read_ahead_ = std::make_unique<archive::ReadAhead>(
      *objects_, [target = target_, keys = access_.credentials] { return open_patiently(target, keys); });
  cluster_ = source.cluster ? *source.cluster : find_cluster(running);
}

ClusterId ArchiveSource::find_cluster(const ClusterId& running) {
  std::vector<ClusterId> there;
  for (const std::string& folder : or_stop(objects_->list("")).folders) {
    if (const std::optional<ClusterId> id = backup::parse_cluster_id(folder)) there.push_back(*id);
  }
  if (std::ranges::count(there, running) > 0) return running;
  if (there.empty()) throw Stop{kError, "no backups found at " + target_.url()};
  if (there.size() == 1) return there.front();
  std::string names;
  for (const ClusterId& id : there) {
    archive::Archive archive(*objects_, id);
    const Result<archive::Coverage> found = archive::survey(archive);
    const archive::Head head = found.ok() ? found->head : archive::Head{};
    names +=
        (names.empty() ? "" : ", ") + id.hex() + (head.base ? " (until " + rfc3339(head.wall_ms) + ")" : "");
  }
  throw Stop{kError, "multiple clusters have backups at " + target_.url() +
                         "; select one with --cluster ID: " + names};
}

bool ArchiveSource::is_best_for(const archive::Point& point) {
  std::vector<std::string> nodes = or_stop(objects_->list(cluster_.hex())).folders;
  const bool has_archive = std::erase(nodes, archive::kArchiveFolder) > 0;
  if (point.revision || (has_archive && nodes.empty())) return true;
  if (!has_archive) return false;
  archive::Archive archive(*objects_, cluster_);
  const archive::Coverage found = or_stop(archive::survey(archive));
  if (found.bases.empty() || (point.at_ms && *point.at_ms < found.bases.front().stamp.wall_ms)) return false;
  if (point.at_ms && *point.at_ms <= found.head.wall_ms) return true;
  // Whole copies are made again while the archive is stuck.
  const Index end = std::max(found.head.index, found.tip ? found.tip->last : Index{});
  return std::ranges::none_of(nodes, [&](const std::string& node) {
    const std::vector<backup::StateObject> states = or_stop(backup::list_states(*objects_, cluster_, node));
    return !states.empty() && states.front().index > end;
  });
}

const recovery::Secrets& ArchiveSource::secrets() {
  if (access_.secrets.empty()) access_.secrets = read_archive_secrets(access_.secret_file);
  return access_.secrets;
}

archive::Archive ArchiveSource::with_keys() {
  archive::Archive archive(*read_ahead_, cluster_, recovery::archive_keys(secrets()));
  archive.on_expect = [this](std::vector<std::string> names) { read_ahead_->expect(std::move(names)); };
  return archive;
}

Result<std::optional<recovery::Generation>> ArchiveSource::generation() {
  return recovery::generation_at(*objects_, cluster_);
}

Result<std::vector<recovery::Generation>> ArchiveSource::generations() {
  ProgressTimer timer;
  return recovery::generations_from(*objects_, recovery::archive_keys(secrets()), cluster_,
                                    printing_hooks(timer));
}

Result<ReplayedState> ArchiveSource::replay(const archive::Point& point,
                                            const std::function<Result<>(std::string_view)>& write) {
  archive::Archive archive = with_keys();
  ProgressTimer timer;
  archive::ReplayHooks hooks = printing_hooks(timer);
  std::optional<recovery::AccessRows> access;
  hooks.finish = [&](const Store& store) { access.emplace(store); };
  const archive::Replayed replayed = TRY(archive::replay(archive, point, hooks, write));
  if (!access) return Error::corrupt("the archive contains no state");
  return ReplayedState{replayed, std::move(*access)};
}

Result<ReplayedState> ArchiveSource::replay_to_end() { return replay({.stops_at_damage = true}, nullptr); }

ReplayedState ArchiveSource::replay_to(const std::string& file, const archive::Point& point) {
  (void)secrets();
  const std::string unfinished = file + ".part";
  File out = or_stop(File::open(unfinished, O_WRONLY | O_CREAT | O_TRUNC));
  uint64_t written = 0;
  ProgressTimer timer;
  Result<ReplayedState> replayed = replay(point, [&](std::string_view bytes) {
    if (timer.is_due()) print_warning("wrote " + rounded_size(written) + " of the snapshot");
    return out.write_at(std::exchange(written, written + bytes.size()), bytes);
  });
  Result<> done = out.sync_data();
  if (!replayed.ok()) done = replayed.error().prefixed("nothing was restored: ");
  if (done.ok()) done = rename_file(unfinished, file);
  if (!done.ok()) (void)remove_file(unfinished);
  or_stop(done);
  if (replayed->is_last && point.at_ms > replayed->wall_ms) {
    print_warning("the archive ends at " + rfc3339(replayed->wall_ms) + ", before " +
                  rfc3339(point.at_ms.value_or(0)) +
                  ", so its latest state was used; any later changes are missing");
  }
  return *std::move(replayed);
}

void ArchiveSource::warn_of_later_changes(const ReplayedState& state) {
  const Result<std::vector<recovery::Generation>> all = generations();
  if (!all.ok()) print_warning("could not check the target for a newer cluster: " + all.message());
  for (const recovery::Generation& one : all.ok() ? *all : std::vector<recovery::Generation>()) {
    const bool descends = std::ranges::count(one.ancestors, cluster_) > 0;
    if (!descends && (one.is_readable || one.from_ms < state.wall_ms)) continue;
    print_warning("the target contains a NEWER cluster, which " +
                  std::string(descends ? "was restored from this one" : "uses a different secret") + ": " +
                  one.text() + ". To restore that cluster, use --cluster " + one.id.hex());
  }
  if (state.is_last) return;
  const Result<ReplayedState> latest = replay_to_end();
  const Result<recovery::RestoredAccess> kept =
      latest.ok() ? recovery::restored_access(state.access, latest->access, secrets(),
                                              recovery::CredentialPolicy::kKeep)
                  : latest.error();
  if (!kept.ok())
    return print_warning("later revocations are undone by this restore and could not be listed: " +
                         kept.message());
  if (kept->revocations.empty()) return;
  print_warning(
      "this state predates the following revocations, so these credentials are valid again; setup --restore "
      "would reapply the revocations");
  for (const std::string& line : kept->revocations) print_warning("  " + line);
}

archive::Verification ArchiveSource::verify() {
  archive::Archive archive = with_keys();
  ProgressTimer timer;
  return archive::verify(archive, SIZE_MAX, printing_hooks(timer));
}

}  // namespace patronus::ctl
