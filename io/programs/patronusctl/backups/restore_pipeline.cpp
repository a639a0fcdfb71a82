#include "io/programs/patronusctl/backups/restore_pipeline.h"

#include <algorithm>
#include <cstdlib>
#include <thread>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "io/base/random_word.h"
#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/base/values/path.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/backups/kit_file.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/services/backups/archive_targets.h"
#include "io/services/backups/offsite/restore_at_start.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/file.h"

namespace patronus::ctl {
namespace {

using recovery::Generation;

// If the uploading node fails, another node takes over the uploads within this time.
constexpr std::chrono::seconds kUploadSilence{10};
constexpr std::chrono::minutes kRecentUpload{1};
constexpr std::chrono::seconds kOriginalTimeout{3};
constexpr const char* kNotRestored = "nothing was restored: ";
constexpr const char* kNotLost = "nothing was restored because the cluster is still running: ";

recovery::Secrets secrets_at_hand(const std::string& file) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  if (const char* of_node = std::getenv(backup::kRestoreSecretsVariable))
    return parse_cluster_secrets(of_node);
  return file.empty() && !has_cluster_secret() ? recovery::Secrets() : read_cluster_secrets(file);
}

bool has_begun(const Generation& generation, const archive::Point& point) {
  return generation.from_ms <= point.at_ms.value_or(INT64_MAX) &&
         generation.first <= point.revision.value_or(generation.first);
}

// Runs `step`. If it throws Stop, rethrows it with `before` and `after` around the message.
auto explained(const std::string& before, const auto& step, const std::string& after = "") {
  try {
    return step();
  } catch (const Stop& stop) {
    throw Stop{stop.code, before + stop.message + after};
  }
}

auto reading_revocations(const auto& step) {
  return explained("nothing was restored because later revocations can't be read: ", step,
                   ". To restore without them, add --keep-credentials");
}

}  // namespace

archive::Point RestoreRequest::point() const {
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

Option RestoreRequest::option(std::string_view name) {
  if (name == "--at")
    return Option(name, at, "restore to this time: RFC 3339, such as 2026-03-01T12:00:00Z, or latest")
        .with_default();
  if (name == "--revision")
    return Option(name, revision, "restore to this revision, as listed by backup log").excludes("--at");
  if (name == "--cluster")
    return {name, cluster, "ID of the cluster [the latest one that was restored from the original]"};
  if (name == "--target") return {name, target, "name of the backup target [the one with the newest data]"};
  if (name == "--cluster-secret-file")
    return {name, secret_file,
            "file with current and previous cluster secrets, one per line, in addition to a recovery kit's "
            "[PATRONUS_CLUSTER_SECRET, or the local node's secret]"};
  if (name == "--keep-credentials")
    return {name, keeps_credentials, "skip later revocations, to undo an accidental removal"};
  if (name == "--allow-partial")
    return {name, allows_partial,
            "accept Litestream's copies although some can't be read, or the keys are missing or outdated"};
  PATRONUS_ASSERT(name == "--copy", "a restore has no such option");
  return {name, is_copy,
          "create a copy for testing while the original may still run; the copy sends no notifications"};
}

recovery::Kit kit_for(const RestoreRequest& request) {
  if (request.from.contains("://")) {
    const backup::Source source = or_stop(backup::parse_source(request.from), "", kUsage);
    return {.cluster = source.cluster ? source.cluster->hex() : "",
            .targets = {{source.target.url()}},
            .secrets = secrets_at_hand(request.secret_file)};
  }
  const ParsedPath path = parse_path(request.from);
  recovery::Kit kit = read_kit(path.error.empty() && path.warning.empty() ? path.path : request.from);
  if (request.secret_file.empty()) return kit;
  for (std::string& secret : read_cluster_secrets(request.secret_file)) {
    if (!std::ranges::contains(kit.secrets, secret)) kit.secrets.push_back(std::move(secret));
  }
  return kit;
}

std::vector<recovery::KitTarget> targets_of(const recovery::Kit& kit, const std::string& name) {
  std::vector<recovery::KitTarget> chosen;
  std::vector<std::string> names;
  for (const recovery::KitTarget& target : kit.targets) {
    names.push_back(or_stop(backup::parse_target(target.url)).name);
    if (name.empty() || names.back() == name) chosen.push_back(target);
  }
  if (chosen.empty())
    throw Stop{kUsage, "there is no target named " + name + "; available targets: " + shown(names)};
  return chosen;
}

void require_empty(const std::string& data_directory) {
  if (const std::string name = data_in(data_directory); !name.empty() && !has_restore_note(data_directory))
    throw Stop{kError, data_directory + " is not empty (" + name + "); restore into an empty data directory"};
}

RestorePipeline::RestorePipeline(recovery::Kit kit, RestoreRequest request, const ClusterId& running)
    : kit_(std::move(kit)), request_(std::move(request)), point_(request_.point()) {
  choose_source(running);
}

RestorePipeline::RestorePipeline(const std::string& snapshot_file, RestoreRequest request)
    : request_(std::move(request)), snapshot_(RestorePlan{snapshot_file, read_snapshot_file(snapshot_file)}) {
  request_.cluster = snapshot_->state.cluster.hex();
  line_ = {{.id = snapshot_->state.cluster}};
  const Store state = or_stop(snapshot_->state.access.state());
  const std::optional<KeyView> record = state.get(kConfigNamespace, kBackupKey);
  if (request_.keeps_credentials || !record ||
      deserialized<BackupRecord>(record->value).value_or(BackupRecord{}).targets.empty())
    return;
  reading_revocations([&] {
    kit_.secrets = secrets_at_hand(request_.secret_file);
    require_secrets(kit_.secrets);
    for (const api::StoredTarget& target :
         api::stored_targets(state, *recovery::open_secrets(kit_.secrets, ""))) {
      if (!target.credentials) throw Stop{kError, "the snapshot has another cluster secret"};
      kit_.targets.push_back({target.target.url(), *target.credentials});
    }
    choose_source({});
  });
}

// Prefers a target whose backups begin before the requested point, and then the target with the highest
// revision.
void RestorePipeline::choose_source(const ClusterId& running) {
  const std::string& named = request_.cluster.empty() ? kit_.cluster : request_.cluster;
  const std::optional<ClusterId> origin = backup::parse_cluster_id(named);
  if (!named.empty() && !origin)
    throw Stop{kUsage, "invalid --cluster '" + named + "': expected 32 hexadecimal digits"};
  const auto rank = [&](const std::vector<Generation>& line) {
    return std::tuple(has_begun(line.front(), point_), line.back().last);
  };
  const std::vector<recovery::KitTarget> targets = targets_of(kit_, request_.target);
  listed_at_ = std::chrono::steady_clock::now();
  for (const recovery::KitTarget& target : targets) {
    auto source = std::make_unique<BackupSource>(target, kit_.secrets);
    std::vector<Generation> line = explained(
        "", [&] { return line_at(*source, origin.value_or(ClusterId{}), running); },
        targets.size() > 1 ? ". This target may have the newest data; to use another one, add "
                             "--target NAME"
                           : "");
    if (source_ && rank(line) <= rank(line_)) continue;
    source_ = std::move(source);
    line_ = std::move(line);
  }
  chosen_ = request_.cluster.empty() ? line_.size() - 1 : 0;
  while (chosen_ > 0 && !has_begun(line_[chosen_], point_)) --chosen_;
}

std::vector<Generation> RestorePipeline::line_at(BackupSource& source, ClusterId origin,
                                                 const ClusterId& running) {
  const std::string prefix = source.target().url() + ": ";
  const std::vector<Generation> all = source.generations(origin);
  if (!origin && std::ranges::contains(all, running, &Generation::id)) origin = running;
  const auto own = std::ranges::find(all, origin, &Generation::id);
  if (own == all.end() && !request_.cluster.empty())
    throw Stop{kError, prefix + "no backup found for cluster " + origin.hex()};
  Result<std::vector<Generation>> line = recovery::line_of_descent(all, origin);
  if (!line.is(ErrorKind::kInvalid)) return or_stop(std::move(line), prefix);
  if (own != all.end() && (!request_.cluster.empty() || origin == running)) return {*own};
  // The line of descent is ambiguous. That doesn't matter if the requested point is before the start of all
  // later clusters.
  const bool is_meant = own != all.end() && (point_.at_ms || point_.revision) &&
                        std::none_of(own + 1, all.end(), [&](const Generation& generation) {
                          return generation.first && has_begun(generation, point_);
                        });
  if (!is_meant) throw Stop{kConflict, prefix + line.message()};
  return {*own};
}

backup::CopyRequest RestorePipeline::copies_of(const ClusterId& cluster, const std::string& file,
                                               const std::string& scratch) const {
  return {.cluster = cluster,
          .nodes = request_.nodes,
          .file = file,
          .scratch = scratch,
          .litestream = request_.litestream,
          .needs_all = !request_.allows_partial,
          .needs_keys = !request_.allows_partial};
}

FetchedState RestorePipeline::fetch(const std::string& file, const std::string& scratch) {
  const std::string unfinished = file + ".part";
  try {
    FetchedState state = source_->fetch(point_, copies_of(line_[chosen_].id, unfinished, scratch));
    or_stop(rename_file(unfinished, file));
    if (state.is_last && point_.at_ms > state.origin.wall_ms)
      print_warning("the backup has no change after " + rfc3339(state.origin.wall_ms) +
                    ", so its latest state was used");
    return state;
  } catch (const Stop& stop) {
    (void)remove_file(unfinished);
    throw Stop{stop.code, kNotRestored + stop.message};
  }
}

std::optional<recovery::AccessRows> RestorePipeline::later_access(const FetchedState& state,
                                                                  const std::string& scratch) {
  if (!source_ || (state.is_last && !has_successor())) return std::nullopt;
  backup::CopyRequest copies = copies_of(line_.back().id, scratch + "/later.snapshot", scratch);
  copies.needs_keys = false;
  try {
    return reading_revocations([&]() -> std::optional<recovery::AccessRows> {
      FetchedState later = source_->fetch({.stops_at_damage = true}, copies);
      if (later.origin.index <= state.origin.index) return std::nullopt;
      require_secrets(kit_.secrets);
      return std::move(later.access);
    });
  } catch (const Stop&) {
    if (!request_.keeps_credentials) throw;
    print_warning("later revocations can't be read, so they are not listed");
    return std::nullopt;
  }
}

// The certificates aren't verified: they may have expired, and the response can only prevent a restore.
void RestorePipeline::refuse_if_responding(const std::set<std::string>& endpoints) const {
  if (request_.is_copy) return;
  Question request = to(contract::kGetStatus);
  request.trusts_anyone = true;
  const std::vector<std::string> urls(endpoints.begin(), endpoints.end());
  const std::vector<HttpReply> replies =
      HttpClient("", kOriginalTimeout).ask_all(urls, request, [](const HttpReply&) { return false; });
  for (size_t i = 0; i < replies.size(); ++i) {
    const std::string id = Answer<contract::ClusterStatus>(replies[i]).result.cluster_id;
    if (std::ranges::none_of(line_, [&](const Generation& generation) { return generation.id.hex() == id; }))
      continue;
    throw Stop{kConflict,
               kNotLost + ("a node of " + id) + " is responding at " + urls[i] +
                   ". Stop all its nodes first. To add this machine to it, use setup --join; to recover a "
                   "lost quorum, use node recover; to undo changes, use backup restore --into-cluster; for a "
                   "test, use backup restore --copy"};
  }
}

void RestorePipeline::refuse_if_uploading() {
  if (request_.is_copy || !source_) return;
  const Duration silence = kUploadSilence + source_->target().sync_interval;
  const bool is_recent = wall_now_ms() - line_.back().until_ms <= in_ms(kRecentUpload + silence);
  const auto is_waiting = [&] {
    return is_recent && std::chrono::steady_clock::now() < listed_at_ + silence;
  };
  if (is_waiting())
    print_warning("the last upload was recent; waiting up to " +
                  spell_duration(std::chrono::floor<std::chrono::seconds>(silence)) +
                  " to check for further uploads");
  while (!source_->has_grown(line_.back())) {
    if (!is_waiting()) return;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
  throw Stop{kConflict, kNotLost + line_.back().id.hex() + " is still uploading to " +
                            source_->target().url() +
                            ". Stop all its nodes first, or revoke their keys for that target"};
}

RestorePlan RestorePipeline::plan(const std::string& scratch) {
  if (has_successor() && !snapshot_ && !point_.at_ms && !point_.revision && !request_.is_copy)
    throw Stop{kConflict, kNotRestored + ("cluster " + line_.back().text()) +
                              " continues this cluster, and has later writes. To restore it, leave out "
                              "--cluster; to discard those writes, add --at TIME"};
  std::set<std::string> endpoints(kit_.addresses.begin(), kit_.addresses.end());
  refuse_if_responding(endpoints);
  const std::string file = scratch + "/restored.snapshot";
  RestorePlan plan = snapshot_ ? *snapshot_ : RestorePlan{file, fetch(file, scratch)};
  plan.later = later_access(plan.state, scratch);
  for (const Member& member : plan.later.value_or(plan.state.access).members()) {
    if (!member.api_address.empty())
      endpoints.insert({"https://" + member.api_address, "http://" + member.api_address});
  }
  refuse_if_uploading();
  refuse_if_responding(endpoints);

  using enum recovery::CredentialPolicy;
  plan.access = {plan.state.access};
  if (kit_.secrets.empty()) return plan;
  plan.access = or_stop(recovery::restored_access(plan.state.access, plan.later, kit_.secrets,
                                                  request_.replaces_credentials ? kReplace
                                                  : request_.keeps_credentials  ? kKeep
                                                                                : kApplyRevocations,
                                                  parse_cluster_secret(new_cluster_secret()).value_or("")),
                        kNotRestored);
  if (request_.issues_tokens) or_stop(recovery::issue_tokens(plan.access), kNotRestored);
  return plan;
}

RestoreReport RestorePipeline::install(const RestorePlan& plan, RestoreOptions options) const {
  options.file = plan.file;
  options.keep_sessions = request_.keeps_sessions;
  options.is_copy = request_.is_copy;
  options.incarnation = Incarnation{random_word()};
  if (!options.cluster) options.cluster = ClusterId{{random_word(), random_word()}};
  options.edit = [&](StateRows& rows) { plan.access.rows.replace_in(rows); };
  if (plan.later) options.seen_revision = plan.later->revision();
  const SnapshotSummary summary = or_stop(restore_snapshot(options));
  or_stop(give_with_parent(options.directory));
  const backup::StateOrigin& origin = plan.state.origin;
  RestoreReport report{.summary = summary,
                       .target = snapshot_ ? "" : source_->target().url(),
                       .lost_cluster_id = plan.state.cluster.hex(),
                       .cluster_id = options.cluster.hex(),
                       .node = origin.node,
                       .revision = origin.index,
                       .at = {origin.wall_ms},
                       .state_revision = origin.keys_index,
                       .keys_at = {origin.keys_ms},
                       .to_review = plan.access.review.to_review};
  (request_.keeps_credentials ? report.kept : report.revoked) = plan.access.revocations;
  report.revoked.append_range(plan.access.review.revoked);
  for (const auto& [application, token] : plan.access.new_tokens) {
    if (token.empty())
      report.to_review.push_back("application " + application +
                                 " has no token; create one with patronusctl app rotate " + application);
    else
      report.tokens.push_back({application, token});
  }
  if (!source_)
    report.to_review.push_back("no archive was read, so credentials that were revoked after " +
                               rfc3339(origin.wall_ms) + " are valid again");
  return report;
}

}  // namespace patronus::ctl
