#include "io/programs/patronusctl/installer/setup/restore.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "io/programs/patronusctl/backups/kit_file.h"
#include "io/programs/patronusctl/backups/kit_sources.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/backups/archive_targets.h"
#include "io/services/cluster/records/balancer_records.h"

namespace patronus::ctl {
namespace {

// Returns the files of the lost cluster's CA if the kit or the directory has them, and otherwise an empty
// kit. They must include the revocation list: load balancers need it, and the state doesn't contain it.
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

// Checks the data and CA directories. It runs before the replay, which may take long.
void check_restore_directories(const RestoreRequest& request, const NodePlace& layout,
                               const std::string& authority) {
  const std::string directory = layout.data_directory();
  require_empty(directory);
  if (request.replaces_credentials &&
      (is_there(below(authority, kKeyFile)) || is_there(below(authority, kSecretFile))))
    throw Stop{kUsage,
               "--new-credentials requires a new certificate authority, but '" + authority +
                   "' already contains one; move it aside, or choose another directory with --authority"};
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) throw Stop{kError, "cannot create directory '" + directory + "': " + error.message()};
}

std::vector<std::string> steps_after(const Store& state, const RestoreRequest& request,
                                     const RestoreReport& report, const recovery::Secrets& secrets) {
  std::vector<std::string> steps{
      "patronusctl login --email ADDRESS    all sessions were revoked",
      "patronusctl node invite --count 2    print the join command for two more machines"};
  if (!api::stored_balancers(state).empty())
    steps.emplace_back("patronusctl balancer list            find and remove lost load balancers");
  const bool has_targets = !api::stored_targets(state, *recovery::open_secrets(secrets, "")).empty();
  if (!has_targets)
    steps.emplace_back("patronusctl backup set TARGET        this cluster has no backups yet");
  if (!has_targets || report.has_new_authority || request.from.contains("://"))
    steps.emplace_back("patronusctl backup kit FILE          this cluster needs a new recovery kit");
  return steps;
}

}  // namespace

void add_restore_options(const Verb& setup, RestoreRequest& request) {
  const auto restoring = [](const Option& option) { return option.needs("--restore").under("Restore"); };
  setup.with(
      {Option("--restore", request.from,
              "restore a lost cluster and start its first node, from a recovery kit file (see backup kit) or "
              "from a backup target URL with --cluster-secret-file")
           .excludes("--join")
           .under("Restore"),
       restoring(request.option("--at")), restoring(request.option("--revision")),
       restoring(request.option("--cluster")), restoring(request.option("--target")),
       restoring(request.option("--cluster-secret-file")), restoring(request.option("--allow-partial")),
       restoring(request.option("--keep-credentials")),
       restoring(
           Option("--new-credentials", request.replaces_credentials,
                  "after a security breach: replace the certificate authorities, the cluster secret and the "
                  "signing keys, and revoke all tokens, invitations, load balancers and site agents")
               .excludes("--keep-credentials"))});
}

RestoredNode restore_cluster(const RestoreRequest& request, const NodePlace& layout,
                             const std::string& authority, const tls::Request& certificate) {
  const recovery::Kit kit = kit_for(request);
  require_secrets(kit.secrets);
  check_restore_directories(request, layout, authority);
  RestorePipeline pipeline(kit, request);
  // Put the scratch directory next to the data directory, whose file system has enough space.
  const Scratch scratch = Scratch::beside(layout.data_directory(), "restore");
  RestorePlan plan = pipeline.plan(scratch.path());
  const recovery::Secrets& secrets = plan.access.node_secrets;
  recovery::Kit signer =
      request.replaces_credentials
          ? recovery::Kit{}
          : surviving_authority(kit, or_stop(plan.later.value_or(plan.state.access).state()), authority);
  const bool has_new_authority = signer.authority.empty();
  if (has_new_authority) {
    provide_authority(authority, "--authority", secret_lines({secrets.back()}));
    signer.authority = authority_files_in(authority);
  }
  NodeFiles files = files_from(signer, certificate);
  files.cluster_secret = secret_lines(secrets);
  const Store restored = or_stop(plan.access.rows.state());
  // Erase a stored CA that differs from the signer. The node then stores the CA from its own files.
  if (api::stored_authority(restored).value_or(api::StoredAuthority{}).pin != root_of(signer.authority))
    plan.access.rows.erase_key(kJoinNamespace, api::kAuthorityKey);

  or_stop(give_to_service(layout.data));
  RestoreReport report = pipeline.install(plan, {.directory = layout.data_directory()});
  report.has_new_authority = has_new_authority;
  if (has_new_authority)
    report.files.push_back({authority, "a NEW certificate authority: distribute its ca.crt to all clients"});
  return {std::move(files), report, steps_after(restored, request, report, secrets)};
}

}  // namespace patronus::ctl
