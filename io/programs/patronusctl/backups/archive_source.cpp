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
#include "io/protocols/auth/openssl_crypto.h"
#include "io/services/backups/offsite/restore_at_start.h"
#include "io/services/backups/offsite/states.h"
#include "io/storage/archive/coverage.h"
#include "io/storage/file.h"

namespace patronus::ctl {
namespace {

archive::KeyRing read_archive_keys(const std::string& file) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  const char* of_node = std::getenv(backup::kRestoreSecretsVariable);
  if (of_node == nullptr && file.empty() && !has_cluster_secret())
    throw Stop{
        kUsage,
        "the archive is encrypted with the cluster secret; name its file with --cluster-secret-file, or "
        "set PATRONUS_CLUSTER_SECRET"};
  archive::KeyRing keys;
  for (const std::string& secret :
       of_node != nullptr ? parse_cluster_secrets(of_node) : read_cluster_secrets(file)) {
    auth::OpensslCrypto crypto(secret);
    keys.push_back(archive::key_of(crypto));
  }
  return keys;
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
  return {"--cluster", given.cluster, "the cluster's id; needed where several have backups at --from"};
}

Option secret_file_option(SourceGiven& given) {
  return {"--cluster-secret-file", given.secret_file,
          "decrypts the archive at --from; it may have a line for each secret that the cluster has had "
          "[PATRONUS_CLUSTER_SECRET, or that of this machine's node]"};
}

backup::Source read_source(const SourceGiven& given) {
  backup::Source source = or_stop(backup::parse_source(given.from), "--from: ", kUsage);
  if (given.cluster.empty()) return source;
  source.cluster = backup::parse_cluster_id(given.cluster);
  if (!source.cluster)
    throw Stop{kUsage, "--cluster " + given.cluster + " is no cluster's id: 32 hexadecimal digits"};
  return source;
}

archive::Point read_point(const std::string& at, std::optional<uint64_t> revision) {
  if (revision == 0U) throw Stop{kUsage, "--revision 0 is no revision; patronusctl backup log lists them"};
  if (revision) return {.revision = Index{*revision}};
  if (at == "latest") return {};
  const std::optional<int64_t> at_ms = parse_time(at);
  if (!at_ms)
    throw Stop{kUsage, "--at " + at + " is no time; use latest, or RFC 3339 such as 2026-03-01T12:00:00Z"};
  return {.at_ms = at_ms};
}

ArchiveSource::ArchiveSource(const backup::Source& source, std::string secret_file, const ClusterId& running)
    : target_(source.target), secret_file_(std::move(secret_file)), objects_(backup::open_objects(target_)) {
  if (!objects_)
    throw Stop{kUsage,
               "an archive at Google Cloud needs an HMAC key in PATRONUS_GCS_ACCESS_KEY_ID and "
               "PATRONUS_GCS_SECRET_ACCESS_KEY"};
  read_ahead_ = std::make_unique<archive::ReadAhead>(
      *objects_, [target = target_] { return backup::open_objects(target); });
  cluster_ = source.cluster ? *source.cluster : find_cluster(running);
}

ClusterId ArchiveSource::find_cluster(const ClusterId& running) {
  std::vector<ClusterId> there;
  for (const std::string& folder : or_stop(objects_->list("")).folders) {
    if (const std::optional<ClusterId> id = backup::parse_cluster_id(folder)) there.push_back(*id);
  }
  if (std::ranges::count(there, running) > 0) return running;
  if (there.empty()) throw Stop{kError, "no cluster has a backup at " + target_.url()};
  if (there.size() == 1) return there.front();
  std::string names;
  for (const ClusterId& id : there) {
    archive::Archive archive(*objects_, id);
    const Result<archive::Coverage> found = archive::survey(archive);
    const archive::Head head = found.ok() ? found->head : archive::Head{};
    names +=
        (names.empty() ? "" : ", ") + id.hex() + (head.base ? " (until " + rfc3339(head.wall_ms) + ")" : "");
  }
  throw Stop{kError,
             "several clusters have backups at " + target_.url() + "; say which: --cluster ID, of " + names};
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

archive::Archive ArchiveSource::with_keys() {
  archive::Archive archive(*read_ahead_, cluster_, read_archive_keys(secret_file_));
  archive.on_expect = [this](std::vector<std::string> names) { read_ahead_->expect(std::move(names)); };
  return archive;
}

archive::Replayed ArchiveSource::replay_to(const std::string& file, const archive::Point& point) {
  archive::Archive archive = with_keys();
  const std::string unfinished = file + ".part";
  File out = or_stop(File::open(unfinished, O_WRONLY | O_CREAT | O_TRUNC));
  uint64_t written = 0;
  ProgressTimer timer;
  Result<archive::Replayed> replayed =
      archive::replay(archive, point, printing_hooks(timer), [&](std::string_view bytes) {
        if (timer.is_due()) print_warning("has written " + rounded_size(written) + " of the snapshot");
        return out.write_at(std::exchange(written, written + bytes.size()), bytes);
      });
  Result<> done = out.sync_data();
  if (!replayed.ok()) done = replayed.error().prefixed("nothing was restored: ");
  if (done.ok()) done = rename_file(unfinished, file);
  if (!done.ok()) (void)remove_file(unfinished);
  or_stop(done);
  return *replayed;
}

archive::Verification ArchiveSource::verify() {
  archive::Archive archive = with_keys();
  ProgressTimer timer;
  return archive::verify(archive, SIZE_MAX, printing_hooks(timer));
}

}  // namespace patronus::ctl
