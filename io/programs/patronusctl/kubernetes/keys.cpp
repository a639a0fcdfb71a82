// The Secrets of a release. NAME-ca is the CA's directory, which no pod mounts, and the others are made from
// it.
#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/base/json/base64.h"
#include "io/base/json/writer.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/programs/patronusctl/kubernetes/release.h"
#include "io/protocols/tls/certificate.h"

namespace patronus::ctl::kubernetes {
namespace {

using SecretFiles = std::map<std::string, std::string>;

SecretFiles files_in(const std::optional<picojson::value>& secret) {
  SecretFiles files;
  if (!secret || !member_at(*secret, {"data"}).is<picojson::object>()) return files;
  for (const auto& [name, content] : member_at(*secret, {"data"}).get<picojson::object>())
    files[name] = json::base64_decode(content.to_str()).value_or("");
  return files;
}

void unpack_files(const SecretFiles& files, const std::string& directory) {
  for (const auto& [name, content] : files)
    or_stop(write_file(below(directory, name), content, kPrivate, IfThere::kReplace));
}

SecretFiles packed_files(const std::string& directory, const std::vector<std::string>& names) {
  SecretFiles files;
  for (const std::string& name : names) files[name] = content_of(read_small_file(below(directory, name)));
  return files;
}

// The version that was read protects against another Job, or keys.sh, that writes at the same time.
void store_secret(Api& api, const Connection& connection, const std::string& name,
                  const std::optional<picojson::value>& before, const SecretFiles& files) {
  const SecretFiles present = files_in(before);
  if (before && std::ranges::includes(present, files)) return;
  std::string body;
  json::Writer out(body);
  out.begin_object().begin_object("metadata").field("name", name);
  if (before) {
    out.field("resourceVersion", text_at(*before, {"metadata", "resourceVersion"}));
    out.begin_object("annotations").field(kKeysChanged, rfc3339_seconds(now())).end();
  }
  out.end().begin_object("data");
  for (const auto& [file, content] : files) out.field(file, json::base64_encode(content));
  out.finish();
  api.change(before ? "PATCH" : "POST", kSecrets, before ? name : "", body);
  tell_progress(connection, (before ? "Updated Secret " : "Created Secret ") + name);
}

bool has_volumes(Api& api, const Release& release) {
  for (size_t number = 0; number < limits::kMembersMax; ++number) {
    if (api.find(kClaims, "data-" + release.name + "-" + std::to_string(number))) return true;
  }
  return false;
}

int64_t days_left_in(const SecretFiles& files) {
  int64_t days = std::numeric_limits<int64_t>::max();
  for (const auto& [name, content] : files) {
    if (name.ends_with(".crt"))
      days = std::min(days, (tls::not_after(certificate_in(content, name).get()) - now()) / kDay);
  }
  return days;
}

// The names that the certificates have stay. If one is added, all certificates are made again.
ProvisionOptions wanted_certificates(const Api& api, const Release& release, const SecretFiles& keys,
                                     bool& has_new_name) {
  const std::string domain = "." + api.own_namespace() + ".svc";
  ProvisionOptions options;
  for (size_t number = 0; number < limits::kMembersMax; ++number)
    options.nodes.push_back(release.name + "-" + std::to_string(number));
  if (const auto first = keys.find(options.nodes.front() + ".crt"); first != keys.end())
    options.names = tls::describe(certificate_in(first->second, first->first).get()).names;
  std::erase(options.names, options.nodes.front());
  std::vector<std::string> wanted{release.name, release.name + domain,
                                  "*." + release.name + "-nodes" + domain, "localhost", "127.0.0.1"};
  for (const std::string& name : release.names) wanted.push_back(ascii_lower(name));
  for (const std::string& name : wanted) {
    if (std::ranges::count(options.names, name) > 0) continue;
    options.names.push_back(name);
    has_new_name = true;
  }
  options.replica_names = {release.name + "-replicas" + domain + ".cluster.local"};
  return options;
}

void create_authority(Api& api, const Connection& connection, const Release& release) {
  if (has_volumes(api, release)) {
    throw Stop{kConflict, "volumes for " + release.name +
                              " exist, but its Secrets are missing, and new keys would lock the nodes out of "
                              "their data. Restore the Secrets from your key directory with keys.sh, or "
                              "delete the PersistentVolumeClaims data-" +
                              release.name + "-* to start a new cluster"};
  }
  const Scratch scratch;
  provide_authority(scratch.path(), "");
  store_secret(
      api, connection, release.name + "-ca", std::nullopt,
      packed_files(scratch.path(), {kKeyFile, kCertificateFile, kListFile, kNodeAuthorityFile, kSecretFile}));
}

}  // namespace

int64_t provide_keys(Api& api, const Connection& connection, const Release& release) {
  const auto secret = [&](const char* suffix) { return api.find(kSecrets, release.name + suffix); };
  const std::optional<picojson::value> keys = secret("-keys");
  const std::optional<picojson::value> replica_keys = secret("-replica-keys");
  const std::optional<picojson::value> trusted = secret("-authority");
  if (!keys && !trusted && !secret("-ca")) create_authority(api, connection, release);
  SecretFiles authority = files_in(secret("-ca"));
  if (authority.empty()) {
    if (!keys || !trusted)
      throw Stop{kConflict, "only one of the Secrets " + release.name + "-keys and " + release.name +
                                "-authority exists; run keys.sh with your key directory"};
    tell_progress(connection, "The Secrets were created outside the chart and were left unchanged");
    return days_left_in(files_in(keys));
  }
  if (trusted && files_in(trusted)[kCertificateFile] != authority[kCertificateFile])
    throw Stop{kConflict, "the CA in Secret " + release.name + "-ca differs from the one in " + release.name +
                              "-authority, so nothing was changed; delete the incorrect Secret"};
  // Each run would make certificates that are due again, and replace all pods.
  if (const int64_t days = days_left_in({{kCertificateFile, authority[kCertificateFile]}});
      days <= kRenewDays && keys)
    return std::min(days, days_left_in(files_in(keys)));

  const Scratch directory;
  const Scratch out;
  unpack_files(authority, directory.path());
  bool has_new_name = false;
  ProvisionOptions options = wanted_certificates(api, release, files_in(keys), has_new_name);
  options.directory = directory.path();
  options.out = out.path();
  for (const auto& present : {keys, replica_keys})
    unpack_files(has_new_name ? SecretFiles{} : files_in(present), out.path());
  provision_files(options);

  SecretFiles published = packed_files(out.path(), {kCertificateFile, kListFile});
  published["tls.crt"] = published[kCertificateFile];  // the name that Ingress controllers look for
  std::vector<std::string> names{kSecretFile};
  for (const std::string& node : options.nodes) names.insert(names.end(), {node + ".crt", node + ".key"});
  const SecretFiles of_voters = packed_files(out.path(), names);
  store_secret(api, connection, release.name + "-authority", trusted, published);
  store_secret(api, connection, release.name + "-replica-keys", replica_keys,
               packed_files(out.path(), {kSecretFile, "replicas.crt", "replicas.key"}));
  store_secret(api, connection, release.name + "-keys", keys, of_voters);
  return days_left_in(of_voters);
}

}  // namespace patronus::ctl::kubernetes
