#include "io/programs/patronusctl/backups/kit_sources.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <optional>
#include <ranges>
#include <sstream>
#include <utility>

#include "core/base/text.h"
#include "io/base/json/base64.h"
#include "io/base/text.h"
#include "io/contract/cluster/nodes.h"
#include "io/contract/settings/config.h"
#include "io/programs/patronusctl/backups/restore_command.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/machine/join.h"
#include "io/protocols/tls/revocation.h"
#include "io/services/backups/archive_targets.h"
#include "io/services/recovery/access_rows.h"
#include "io/storage/archive/archive.h"

namespace patronus::ctl {
namespace {

using recovery::KitFile;

int64_t number_of_list(const std::string& pem) {
  const auto lists = tls::parse_lists(pem);
  return lists.ok() ? tls::describe(lists->front().get()).number.value_or(0) : 0;
}

// Collects the CA's files. Each file comes from the first source that has it, except the revocation list: its
// newest version is used.
std::vector<KitFile> gather_authority(const Cluster& cluster, const contract::KitStatus& needs,
                                      const KitSources& sources) {
  const std::vector<KitFile> named = authority_files_in(sources.authority);
  const std::vector<KitFile> of_node = authority_files_in(NodePlace().tls(""));
  std::string root = json::base64url_decode(needs.authority).value_or("");
  if (!sources.authority.empty() && (root_of(named).empty() || (!root.empty() && root_of(named) != root)))
    throw Stop{kUsage, "--authority '" + sources.authority + "' is not this cluster's CA directory"};
  if (root.empty()) root = root_of(named);
  if (root.empty()) root = root_of({{kCertificateFile, read_text(cluster.ca()).value_or("")}});
  std::vector<KitFile> all;
  for (const std::vector<KitFile>& files :
       {named, authority_files_in(default_authority()), sources.earlier.authority, of_node}) {
    if (root.empty() || root_of(files) != root) continue;
    for (const KitFile& file : files) {
      const auto known = std::ranges::find(all, file.name, &KitFile::name);
      if (known == all.end()) {
        all.push_back(file);
      } else if (file.name == kListFile && number_of_list(file.content) > number_of_list(known->content)) {
        *known = file;
      }
    }
  }
  return all;
}

recovery::Secrets gather_secrets(const Cluster& cluster, const contract::KitStatus& needs,
                                 const KitSources& sources) {
  recovery::Secrets all = sources.earlier.secrets;
  const auto add = [&](const std::string& secret) {
    if (!std::ranges::contains(all, secret)) all.push_back(secret);
  };
  for (const std::string& directory : {sources.authority, default_authority()}) {
    for (const std::string& secret :
         parse_cluster_secrets(read_text(below(directory, kSecretFile)).value_or(""))) {
      const std::string name = recovery::fingerprint_of(secret);
      if (std::ranges::contains(needs.secrets, name) || std::ranges::contains(needs.new_secrets, name))
        add(secret);
    }
  }
  if (!sources.secret_file.empty()) std::ranges::for_each(read_cluster_secrets(sources.secret_file), add);
  // The node on this machine may belong to another cluster.
  const recovery::Secrets own = has_cluster_secret() ? read_cluster_secrets("") : recovery::Secrets();
  if (std::ranges::contains(own, needs.secrets.front(), &recovery::fingerprint_of))
    std::ranges::for_each(own, add);
  const auto move_to_end = [&](const std::string& name) {
    const auto found = std::ranges::find(all, name, &recovery::fingerprint_of);
    if (found == all.end()) return false;
    std::rotate(found, found + 1, all.end());
    return true;
  };
  const std::string remedy =
      " is not on this machine; run this command as root on a node, or add --cluster-secret-file";
  if (!std::ranges::contains(all, needs.secrets.front(), &recovery::fingerprint_of))
    throw Stop{kUsage, "the active cluster secret " + needs.secrets.front() + remedy};
  for (const std::string& name : std::views::reverse(needs.secrets)) {
    if (move_to_end(name)) continue;
    print_warning(
        "the previous cluster secret " + name +
        " is not on this machine; to include it, overwrite the previous kit or add --cluster-secret-file");
    if (!may_go_on(cluster,
                   "write a kit that cannot restore the period that secret status lists for secret " + name))
      throw Stop{kUsage};
  }
  for (const std::string& name : needs.new_secrets) {
    if (!move_to_end(name)) throw Stop{kUsage, "the new cluster secret " + name + remedy};
  }
  if (all.size() > contract::kKitSecretsMax) all.erase(all.begin(), all.end() - contract::kKitSecretsMax);
  return all;
}

// Loads the variables of backup.conf, which the packaged service passes to the node, into the environment.
// Variables that are already set keep their values.
void load_backup_settings() {
  std::istringstream lines(read_text(NodePlace().configuration + "/backup.conf").value_or(""));
  for (std::string line; std::getline(lines, line);) {
    const size_t equals = line.find('=');
    if (equals == std::string::npos || trimmed(line).starts_with('#')) continue;
    std::string value(trimmed(std::string_view(line).substr(equals + 1)));
    if (value.size() >= 2 && value.front() == value.back() && (value.front() == '"' || value.front() == '\''))
      value = value.substr(1, value.size() - 2);
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread runs
    ::setenv(std::string(trimmed(std::string_view(line).substr(0, equals))).c_str(), value.c_str(), 0);
  }
}

class TargetKeys {
 public:
  TargetKeys(Cluster& cluster, const recovery::Kit& kit, const recovery::Kit& earlier)
      : cluster_(cluster), kit_(kit), earlier_(earlier) {}

  // Returns the target with the first credentials that can read its archive, and adds their origin to
  // `notes`.
  recovery::KitTarget find(const contract::KitTarget& needed, Rows& notes) {
    const backup::Target target = or_stop(backup::parse_target(needed.url));
    const bool is_stored = !needed.credentials_id.empty();
    if (!is_stored) load_backup_settings();
    const std::pair<const char*, std::function<backup::Credentials()>> origins[] = {
        {"the environment", [&] { return backup::own_credentials(target); }},
        {"the previous kit", [&] { return in_earlier_kit(target, needed); }},
        {"the environment", [&] { return backup::credentials_in_environment(target.kind); }},
        {"the cluster", [&] { return is_stored ? in_cluster(target) : backup::Credentials{}; }}};
    std::string failure;
    for (const auto& [origin, read] : origins) {
      const backup::Credentials keys = read();
      if (keys.secret.empty()) continue;
      failure = why_unreadable(target, keys);
      if (!failure.empty()) continue;
      notes.emplace_back("target", needed.url + ", with access key " +
                                       (keys.key.empty() ? "" : keys.key + " ") + "from " + origin);
      return {needed.url, keys, needed.credentials_id};
    }
    const bool is_file = target.kind == backup::TargetKind::kFile;
    if (failure.empty() && !is_stored) {
      if (const std::string untested = why_unreadable(target, {}); !untested.empty())
        print_warning("cannot test " + target.name +
                      " from this machine; run a drill on a machine with access: " + untested);
      notes.emplace_back(
          "target",
          needed.url + (is_file ? "" : ", without access keys: a restore will use the machine role"));
      return {needed.url};
    }
    throw Stop{kError, "no recovery kit was written because this machine cannot read " + needed.url + ": " +
                           (failure.empty() ? "no access keys found" : failure) +
                           ". Provide keys with read access in " + backup::variable_of(target) +
                           "ACCESS_KEY_ID and " + backup::variable_of(target) + "SECRET_ACCESS_KEY"};
  }

 private:
  std::string why_unreadable(const backup::Target& target, const backup::Credentials& keys) const {
    const std::unique_ptr<backup::Objects> objects = backup::open_objects(target, {keys});
    if (!objects) return "an HMAC key is required";
    archive::Archive archive(*objects, backup::parse_cluster_id(kit_.cluster).value_or(ClusterId{}),
                             recovery::archive_keys(kit_.secrets));
    const Result<std::vector<archive::BaseName>> bases = archive.bases();
    if (!bases.ok()) return bases.message();
    if (bases->empty()) return "no archive exists for this cluster yet; see patronusctl backup status";
    // Keys that can list may still be unable to read.
    const Result<archive::Manifest> manifest = archive.load(bases->back());
    return manifest.ok() || !archive.was_unreachable() ? "" : manifest.message();
  }

  backup::Credentials in_earlier_kit(const backup::Target& target, const contract::KitTarget& needed) const {
    for (const recovery::KitTarget& known : earlier_.targets) {
      const Result<backup::Target> parsed = backup::parse_target(known.url);
      if (parsed.ok() && parsed->place() == target.place() && known.credentials_id == needed.credentials_id)
        return known.credentials;
    }
    return {};
  }

  // The API never returns a target's access keys. But a snapshot contains them, encrypted with the cluster
  // secret.
  backup::Credentials in_cluster(const backup::Target& target) {
    if (!stored_) {
      const Scratch scratch;
      (void)download_snapshot(cluster_, scratch.path() + "/snapshot", [&](const Store& state) {
        stored_ = api::stored_targets(state, *recovery::open_secrets(kit_.secrets, ""));
      });
    }
    for (const api::StoredTarget& stored : stored_.value_or(std::vector<api::StoredTarget>())) {
      if (stored.target.place() == target.place() && stored.credentials) return *stored.credentials;
    }
    return {};
  }

  Cluster& cluster_;
  const recovery::Kit& kit_;
  const recovery::Kit& earlier_;
  std::optional<std::vector<api::StoredTarget>> stored_;
};

}  // namespace

recovery::Kit gather_kit(Cluster& cluster, const contract::KitStatus& needs, const KitSources& sources,
                         Rows& notes) {
  recovery::Kit kit{.cluster = needs.cluster_id,
                    .made_ms = wall_now_ms(),
                    .fingerprint = needs.fingerprint,
                    .secrets = gather_secrets(cluster, needs, sources),
                    .authority = gather_authority(cluster, needs, sources)};
  TargetKeys keys(cluster, kit, sources.earlier);
  for (const contract::KitTarget& needed : needs.targets) kit.targets.push_back(keys.find(needed, notes));
  const auto members = call(cluster, to(contract::kListNodes));
  for (const contract::NodeView& node : members->nodes)
    kit.addresses.push_back(cluster.endpoint_at(node.address));
  std::vector<std::string> names(kit.secrets.size());
  std::ranges::transform(kit.secrets, names.begin(), &recovery::fingerprint_of);
  *std::ranges::find(names, needs.secrets.front()) += " (active)";
  notes.emplace_back("secrets", shown(names));
  const bool has_key = !kit.file(kKeyFile).empty();
  notes.emplace_back("authority", has_key                 ? "complete, including the private key"
                                  : kit.authority.empty() ? "none: a restore will create a new CA"
                                                          : "private key missing");
  if (!has_key && !kit.authority.empty())
    print_warning(
        "the recovery kit does not include the CA private key. It can restore the cluster, but cannot be "
        "used to revoke certificates with tls revoke; to include the key, specify the CA directory with "
        "--authority");
  return kit;
}

std::vector<KitFile> authority_files_in(const std::string& directory) {
  std::vector<KitFile> files;
  if (directory.empty()) return files;
  for (const char* name : {kCertificateFile, kListFile, kListUrlFile, kNodeAuthorityFile, kKeyFile}) {
    Result<std::string> file = read_text(below(directory, name));
    if (file.ok()) files.push_back({name, *std::move(file)});
  }
  return files;
}

std::string root_of(const std::vector<KitFile>& authority) {
  const auto all = tls::parse_certificates(recovery::Kit{.authority = authority}.file(kCertificateFile));
  return all.ok() ? pin_for(all->front().get()) : "";
}

void unpack_authority(const std::string& directory, const std::vector<KitFile>& authority,
                      const std::vector<std::string>& secrets) {
  or_stop(make_directory(directory));
  or_stop(
      write_file(below(directory, kSecretFile), secret_lines(secrets) + "\n", kPrivate, IfThere::kRefuse));
  // Only known names are written, whatever the kit has.
  for (const auto& [name, mode] :
       {std::pair(kCertificateFile, kPublic), std::pair(kListFile, kPublic), std::pair(kListUrlFile, kPublic),
        std::pair(kNodeAuthorityFile, kPrivate), std::pair(kKeyFile, kPrivate)}) {
    const auto found = std::ranges::find(authority, name, &KitFile::name);
    if (found != authority.end())
      or_stop(write_file(below(directory, name), found->content, mode, IfThere::kRefuse));
  }
}

std::string secret_lines(const std::vector<std::string>& secrets) {
  return join(secrets, "\n", [](const std::string& secret) { return format_cluster_secret(secret); });
}

}  // namespace patronus::ctl
