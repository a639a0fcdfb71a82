#include "io/programs/patronusctl/setup/restore.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <tuple>
#include <utility>

#include "io/base/random_word.h"
#include "io/base/values/duration.h"
#include "io/base/values/path.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/backups/kit_file.h"
#include "io/programs/patronusctl/backups/kit_sources.h"
#include "io/programs/patronusctl/backups/recovery.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/backups/archive_targets.h"
#include "io/services/cluster/balancer_records.h"
#include "io/services/notifications/records.h"
#include "io/storage/directory/bootstrap_note.h"

namespace patronus::ctl {
namespace {

// A node that has lost its leader takes over the uploads within this time.
constexpr std::chrono::seconds kUploadSilence{10};
constexpr std::chrono::minutes kRecentUpload{1};
constexpr std::chrono::seconds kOriginalAnswerPatience{3};
constexpr const char* kNotLost = "nothing was restored because the cluster is still running: ";

// The target that reaches the wanted time, and of those the one that reaches furthest.
std::unique_ptr<Recovery> best_recovery(const recovery::Kit& kit, const RestoreWish& wish,
                                        const archive::Point& point) {
  const auto rank = [&](const Recovery& one) {
    return std::tuple(!point.at_ms || one.line().front().from_ms <= *point.at_ms, one.line().back().until_ms);
  };
  const std::vector<recovery::KitTarget> targets = targets_of(kit, wish.target);
  std::unique_ptr<Recovery> best;
  for (const recovery::KitTarget& target : targets) {
    try {
      auto one = std::make_unique<Recovery>(kit, target, wish.cluster);
      if (!best || rank(*one) > rank(*best)) best = std::move(one);
    } catch (const Stop& stop) {
      if (stop.code != kError || (!best && &target == &targets.back())) throw;
      print_warning(stop.message + "; skipping this target, although it may have newer data");
    }
  }
  return best;
}

// The certificates aren't verified: they may have expired, and the answer can only prevent a restore.
void refuse_if_answering(const std::set<std::string>& endpoints, const Recovery& recovery) {
  Question question = to(contract::kGetStatus);
  question.trusts_anyone = true;
  const std::vector<std::string> asked(endpoints.begin(), endpoints.end());
  const std::vector<HttpReply> replies =
      HttpClient("", kOriginalAnswerPatience).ask_all(asked, question, [](const HttpReply&) {
        return false;
      });
  for (size_t i = 0; i < replies.size(); ++i) {
    const std::string id = Answer<contract::ClusterStatus>(replies[i])->cluster_id;
    if (std::ranges::none_of(recovery.line(),
                             [&](const recovery::Generation& one) { return one.id.hex() == id; }))
      continue;
    throw Stop{kConflict,
               kNotLost + ("a node of " + id) + " is responding at " + asked[i] +
                   ". Stop all its nodes first. To add this machine to it, use setup --join; to recover a "
                   "lost quorum, use node recover; to undo changes, use backup restore --into-cluster"};
  }
}

void refuse_if_uploading(Recovery& recovery) {
  if (!recovery.has_grown()) return;
  throw Stop{kConflict, kNotLost + recovery.line().back().id.hex() + " is still uploading to " +
                            recovery.target().url() +
                            ". Stop all its nodes first, or revoke their keys for that target"};
}

void watch_uploads(Recovery& recovery) {
  const Duration silence = kUploadSilence + recovery.target().sync_interval;
  if (wall_now_ms() - recovery.line().back().until_ms > in_ms(kRecentUpload + silence)) return;
  print_warning("the last upload was recent; waiting " +
                spell_duration(std::chrono::floor<std::chrono::seconds>(silence)) +
                " to check for further uploads");
  for (const auto until = std::chrono::steady_clock::now() + silence;
       std::chrono::steady_clock::now() < until;) {
    std::this_thread::sleep_for(std::chrono::seconds(1));
    refuse_if_uploading(recovery);
  }
}

// The cluster's own authority if that is at hand; otherwise empty. A load balancer needs the revocation list,
// which the state doesn't have.
recovery::Kit surviving_authority(const recovery::Kit& kit, const Store& latest,
                                  const std::string& directory) {
  const std::optional<api::StoredAuthority> stored = api::stored_authority(latest);
  const std::string root = stored ? stored->pin : root_of(kit.authority);
  for (const std::vector<recovery::KitFile>& files : {kit.authority, authority_files_in(directory)}) {
    recovery::Kit found{.authority = files};
    if (root_of(files) != root || found.file(kListFile).empty()) continue;
    const std::optional<std::string> key =
        stored ? recovery::open_secrets(kit.secrets, "")->unwrap(stored->wrapped_key, api::kAuthorityKeyPlace)
               : std::nullopt;
    if (key)
      found.authority.insert(found.authority.begin(), {kNodeAuthorityFile, stored->certificate + *key});
    if (!found.file(kKeyFile).empty() || !found.file(kNodeAuthorityFile).empty()) return found;
  }
  return {};
}

NodeFiles files_from(const recovery::Kit& authority, const tls::Request& request) {
  NodeFiles files{.certificate = {},
                  .key = {},
                  .authorities = authority.file(kCertificateFile),
                  .revocations = authority.file(kListFile),
                  .node_authority = authority.file(kNodeAuthorityFile),
                  .cluster_secret = {}};
  const bool has_root = !authority.file(kKeyFile).empty();
  const tls::Authority signer =
      or_stop(has_root ? tls::parse_authority(authority.file(kKeyFile), files.authorities)
                       : tls::parse_authority(files.node_authority, files.node_authority),
              "cannot load the certificate authority: ");
  if (tls::not_after(signer.certificate.get()) <= now())
    throw Stop{kError, "the certificate authority has expired; use --new-credentials to create a new one"};
  tls::Request limited = request;
  limited.validity.not_after = std::min(request.validity.not_after, tls::not_after(signer.certificate.get()));
  tls::KeyAndCertificate issued =
      or_stop(tls::issue(signer, limited), "OpenSSL failed to issue a certificate: ");
  files.certificate = issued.certificate + (has_root ? "" : tls::to_pem(signer.certificate.get()));
  files.key = std::move(issued.key);
  return files;
}

// Before the replay, which may take long.
void check_places(const RestoreWish& wish, const NodePlace& place, const std::string& authority) {
  const std::string directory = place.data_directory();
  if (!data_in(directory).empty() && !has_restore_note(directory))
    throw Stop{kError, "'" + directory + "' already contains node data; move the directory aside first"};
  if (wish.replaces_credentials &&
      (is_there(below(authority, kKeyFile)) || is_there(below(authority, kSecretFile))))
    throw Stop{kUsage,
               "--new-credentials requires a new certificate authority, but '" + authority +
                   "' already contains one; move it aside, or choose another directory with --authority"};
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) throw Stop{kError, "cannot create directory '" + directory + "': " + error.message()};
}

std::vector<std::string> steps_after(const Store& state, const RestoreWish& wish, const RestoreReport& report,
                                     const recovery::Secrets& secrets) {
  std::vector<std::string> steps{
      "patronusctl login --email ADDRESS    all sessions were revoked",
      "patronusctl node invite --count 2    print the join command for two more machines"};
  if (!api::stored_balancers(state).empty())
    steps.emplace_back("patronusctl balancer list            find and remove lost load balancers");
  if (!notify::targets_in(state).empty())
    steps.emplace_back("patronusctl notify resume            notifications are paused after a restore");
  const bool has_targets = !api::stored_targets(state, *recovery::open_secrets(secrets, "")).empty();
  if (!has_targets)
    steps.emplace_back("patronusctl backup set TARGET        this cluster has no backups yet");
  if (!has_targets || report.has_new_authority || wish.from.contains("://"))
    steps.emplace_back("patronusctl backup kit FILE          this cluster needs a new recovery kit");
  return steps;
}

void print_section(const std::string& heading, const std::vector<std::string>& lines) {
  if (lines.empty()) return;
  print_line("");
  print_line(heading);
  for (const std::string& line : lines) print_line("  " + line);
}

}  // namespace

void add_restore_options(const Verb& setup, RestoreWish& wish) {
  const auto restoring = [](const Option& option) { return option.needs("--restore").under("Restore"); };
  setup.with(
      {Option("--restore", wish.from,
              "restore a lost cluster and start its first node, from a recovery kit file (see backup kit) or "
              "from a backup target URL with --cluster-secret-file")
           .excludes("--join")
           .under("Restore"),
       restoring(
           Option("--at", wish.at,
                  "point in time to restore to, such as 2026-03-01T12:00:00Z; later revocations still apply")
               .with_default()),
       restoring({"--cluster", wish.cluster,
                  "id of the cluster to restore [the latest descendant of the kit's cluster]"}),
       restoring({"--target", wish.target,
                  "name of the backup target in the recovery kit [the target with the newest data]"}),
       restoring({"--cluster-secret-file", wish.secret_file,
                  "file of cluster secrets that are missing from the recovery kit, one per line"}),
       restoring({"--keep-credentials", wish.keeps_credentials,
                  "skip revocations made after --at, to undo an accidental removal"}),
       restoring(
           Option("--new-credentials", wish.replaces_credentials,
                  "after a security breach: replace the certificate authorities, the cluster secret and the "
                  "signing keys, and revoke all tokens, invitations, load balancers and site agents")
               .excludes("--keep-credentials"))});
}

contract::Object RestoreReport::table() {
  return {{"files", files},
          {"target", target},
          {"lost_cluster_id", lost_cluster_id},
          {"cluster_id", cluster_id},
          {"revision", revision},
          {"at", at},
          {"keys", keys},
          {"users", users},
          {"revoked", revoked},
          {"kept", kept},
          {"to_review", to_review},
          {"has_new_authority", has_new_authority}};
}

void RestoreReport::print(Format format) {
  if (format == Format::kJson) return print_line(contract::to_json(*this));
  Rows rows{{"restored", "cluster " + lost_cluster_id + " from " + target},
            {"as of", shown(at) + ", revision " + shown(revision) + " (keys: " + shown(keys) +
                          ", users: " + shown(users) + ")"},
            {"new cluster id", cluster_id}};
  for (const WrittenFile& file : files) rows.emplace_back("written", file.path + ": " + file.what);
  print_rows(rows);
  print_section("These credentials are not valid in the restored cluster:", revoked);
  print_section("These later revocations were NOT applied, so the credentials are valid again:", kept);
  print_section("Review these items, which cannot be replaced automatically:", to_review);
}

recovery::Kit kit_for(const RestoreWish& wish) {
  if (!wish.from.contains("://")) {
    const ParsedPath path = parse_path(wish.from);
    recovery::Kit kit = read_kit(path.error.empty() && path.warning.empty() ? path.path : wish.from);
    if (wish.secret_file.empty()) return kit;
    for (std::string& secret : read_cluster_secrets(wish.secret_file)) {
      if (std::ranges::count(kit.secrets, secret) == 0) kit.secrets.push_back(std::move(secret));
    }
    return kit;
  }
  const backup::Source source = or_stop(backup::parse_source(wish.from), "--restore: ", kUsage);
  return {.cluster = source.cluster ? source.cluster->hex() : "",
          .targets = {{source.target.url()}},
          .secrets = read_cluster_secrets(wish.secret_file)};
}

NodeFiles restore_cluster(const recovery::Kit& kit, const RestoreWish& wish, const NodePlace& place,
                          const std::string& authority, const tls::Request& request, RestoreReport& report) {
  using enum recovery::CredentialPolicy;
  const archive::Point point = read_point(wish.at, std::nullopt);
  check_places(wish, place, authority);
  const std::unique_ptr<Recovery> recovery = best_recovery(kit, wish, point);
  std::set<std::string> endpoints(kit.addresses.begin(), kit.addresses.end());
  refuse_if_answering(endpoints, *recovery);
  watch_uploads(*recovery);
  // Beside the data, where there is room for it.
  const Scratch scratch = Scratch::beside(place.data_directory(), "restore");
  const Recovery::State state = recovery->replay(point, scratch.path());
  const std::optional<recovery::AccessRows> later =
      state.latest ? std::optional(state.latest->access) : std::nullopt;
  const Store latest = or_stop(later.value_or(state.at.access).state());
  for (const Member& member : latest.base().configuration->members)
    endpoints.insert("https://" + member.api_address);
  refuse_if_answering(endpoints, *recovery);
  refuse_if_uploading(*recovery);

  const std::string new_secret = parse_cluster_secret(new_cluster_secret()).value_or("");
  recovery::RestoredAccess access =
      or_stop(recovery::restored_access(state.at.access, later, kit.secrets,
                                        wish.replaces_credentials ? kReplace
                                        : wish.keeps_credentials  ? kKeep
                                                                  : kApplyRevocations,
                                        new_secret),
              "nothing was restored: ");
  recovery::Kit signer =
      wish.replaces_credentials ? recovery::Kit{} : surviving_authority(kit, latest, authority);
  report.has_new_authority = signer.authority.empty();
  if (report.has_new_authority) {
    provide_authority(authority, "--authority", secret_lines({access.node_secrets.back()}));
    signer.authority = authority_files_in(authority);
    report.files.push_back({authority, "a NEW certificate authority: distribute its ca.crt to all clients"});
  }
  NodeFiles files = files_from(signer, request);
  files.cluster_secret = secret_lines(access.node_secrets);
  const Store restored = or_stop(access.rows.state());
  // The node then stores the one in its files.
  if (api::stored_authority(restored).value_or(api::StoredAuthority{}).pin != root_of(signer.authority))
    access.rows.erase_key(kJoinNamespace, api::kAuthorityKey);

  const ClusterId cluster{{random_word(), random_word()}};
  const SnapshotSummary summary = write_restored(state, access.rows, place.data_directory(), cluster);
  or_stop(give_to_service(place.data));
  or_stop(give_with_parent(place.data_directory()));
  report.target = recovery->target().url();
  report.lost_cluster_id = state.cluster.hex();
  report.cluster_id = cluster.hex();
  report.revision = state.at.snapshot.index;
  report.at = {state.at.wall_ms};
  report.keys = summary.keys;
  report.users = summary.users;
  (wish.keeps_credentials ? report.kept : report.revoked) = std::move(access.revocations);
  report.revoked.insert(report.revoked.end(), access.review.revoked.begin(), access.review.revoked.end());
  report.to_review = std::move(access.review.to_review);
  report.next_steps = steps_after(restored, wish, report, access.node_secrets);
  return files;
}

}  // namespace patronus::ctl
