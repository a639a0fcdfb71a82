// The Secrets of a release. The CA is in the operator's directory, in the Secret NAME-ca, which no pod
// mounts, or in both. The other Secrets are made from it.
#include <algorithm>
#include <filesystem>
#include <limits>
#include <map>
#include <optional>
#include <sstream>
#include <string>
#include <system_error>
#include <vector>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "io/base/json/base64.h"
#include "io/base/json/writer.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/scratch.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/programs/patronusctl/client/calls.h"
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
  or_stop(make_directory(directory));
  for (const auto& [name, content] : files) {
    const bool is_public = name.ends_with(".crt") || name.ends_with(".crl");
    or_stop(write_file(below(directory, name), content, is_public ? kPublic : kPrivate, IfThere::kReplace));
  }
}

// Empty if the directory doesn't exist.
SecretFiles files_at(const std::string& directory) {
  SecretFiles files;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    if (entry.is_regular_file()) files[entry.path().filename()] = or_stop(read_text(entry.path()));
  }
  return files;
}

SecretFiles packed_files(const std::string& directory, const std::vector<std::string>& names) {
  SecretFiles files;
  for (const std::string& name : names) files[name] = or_stop(read_text(below(directory, name)));
  return files;
}

// Creates or updates a Secret. The resourceVersion of `before` makes the update fail if another Job or an
// operator has changed the Secret meanwhile.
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

// Keeps the names in the existing certificates, and adds the missing names. Sets `has_new_name` if it adds
// any; all certificates must then be reissued.
ProvisionOptions desired_certificates(const Api& api, const Release& release, const SecretFiles& keys,
                                      bool& has_new_name) {
  const std::string domain = "." + api.own_namespace() + ".svc";
  ProvisionOptions options;
  for (size_t number = 0; number < limits::kMembersMax; ++number)
    options.nodes.push_back(release.name + "-" + std::to_string(number));
  for (const std::string& node : options.nodes) {
    const auto file = keys.find(node + ".crt");
    if (file == keys.end()) continue;
    options.names = tls::describe(certificate_in(file->second, file->first).get()).names;
    std::erase(options.names, node);
    break;
  }
  std::vector<std::string> desired{release.name,
                                   release.name + domain,
                                   release.name + "-redis" + domain,
                                   release.name + "-etcd" + domain,
                                   "*." + release.name + "-nodes" + domain,
                                   "localhost",
                                   "127.0.0.1"};
  for (const std::string& name : release.names) desired.push_back(ascii_lower(name));
  for (const std::string& name : desired) {
    if (std::ranges::contains(options.names, name)) continue;
    options.names.push_back(name);
    has_new_name = true;
  }
  options.replica_names = {release.name + "-replicas" + domain + ".cluster.local"};
  return options;
}

struct StoredSecrets {
  std::optional<picojson::value> ca;
  std::optional<picojson::value> keys;
  std::optional<picojson::value> replica_keys;
  std::optional<picojson::value> trusted;
};

StoredSecrets read_secrets(Api& api, const Release& release) {
  const auto secret = [&](const char* suffix) { return api.find(kSecrets, release.name + suffix); };
  return {secret("-ca"), secret("-keys"), secret("-replica-keys"), secret("-authority")};
}

SecretFiles certificates_in(const StoredSecrets& stored) {
  SecretFiles files = files_in(stored.keys);
  files.merge(files_in(stored.replica_keys));
  return files;
}

SecretFiles authority_at(const std::string& directory) {
  return packed_files(directory, {kKeyFile, kCertificateFile, kListFile, kNodeAuthorityFile, kSecretFile});
}

// Returns all files for the pods. Certificates in `present` that don't expire soon are kept. The others are
// issued by the CA in the directory `authority`.
SecretFiles issue_keys(const Api& api, const Release& release, const std::string& authority,
                       const SecretFiles& present) {
  const Scratch out;
  bool has_new_name = false;
  ProvisionOptions options = desired_certificates(api, release, present, has_new_name);
  options.directory = authority;
  options.out = out.path();
  if (!has_new_name) unpack_files(present, out.path());
  provision_files(options);
  std::vector<std::string> names{kCertificateFile, kListFile, kSecretFile, "replicas.crt", "replicas.key"};
  for (const std::string& node : options.nodes) names.insert(names.end(), {node + ".crt", node + ".key"});
  return packed_files(out.path(), names);
}

// Returns the days until the first of the voters' certificates expires.
int64_t store_keys(Api& api, const Connection& connection, const Release& release,
                   const StoredSecrets& stored, SecretFiles files) {
  const auto take = [&](const char* name) { return files.extract(name).mapped(); };
  SecretFiles published{{kCertificateFile, take(kCertificateFile)}, {kListFile, take(kListFile)}};
  published["tls.crt"] = published[kCertificateFile];  // the name that Ingress controllers look for
  store_secret(api, connection, release.name + "-authority", stored.trusted, published);
  // Read replicas have a separate Secret, so that their machines never receive a voter's key.
  store_secret(api, connection, release.name + "-replica-keys", stored.replica_keys,
               {{kSecretFile, files[kSecretFile]},
                {"replicas.crt", take("replicas.crt")},
                {"replicas.key", take("replicas.key")}});
  store_secret(api, connection, release.name + "-keys", stored.keys, files);
  return days_left_in(files);
}

void create_authority(Api& api, const Connection& connection, const Release& release) {
  if (has_volumes(api, release)) {
    throw Stop{kConflict, "volumes for " + release.name +
                              " exist, but its Secrets are missing, and new keys would lock the nodes out of "
                              "their data. Restore the Secrets with patronusctl kubernetes keys " +
                              release.name + " --dir DIRECTORY, or delete the PersistentVolumeClaims data-" +
                              release.name + "-* to start a new cluster"};
  }
  const Scratch scratch;
  provide_authority(scratch.path(), "");
  store_secret(api, connection, release.name + "-ca", std::nullopt, authority_at(scratch.path()));
}

int64_t provide_from_secret(Api& api, const Connection& connection, const Release& release) {
  StoredSecrets stored = read_secrets(api, release);
  if (!stored.keys && !stored.trusted && !stored.ca) {
    create_authority(api, connection, release);
    stored.ca = api.find(kSecrets, release.name + "-ca");
  }
  SecretFiles authority = files_in(stored.ca);
  if (authority.empty()) {
    if (!stored.keys || !stored.trusted)
      throw Stop{kConflict, "only one of the Secrets " + release.name + "-keys and " + release.name +
                                "-authority exists; run patronusctl kubernetes keys " + release.name +
                                " --dir DIRECTORY with your key directory"};
    tell_progress(connection, "The Secrets were created outside the chart and were left unchanged");
    return days_left_in(files_in(stored.keys));
  }
  if (stored.trusted && files_in(stored.trusted)[kCertificateFile] != authority[kCertificateFile])
    throw Stop{kConflict, "the CA in Secret " + release.name + "-ca differs from the one in " + release.name +
                              "-authority, so nothing was changed; delete the incorrect Secret"};
  // Don't renew if the CA itself expires soon: the new certificates would be due at once, so every run would
  // replace all pods.
  if (const int64_t days = days_left_in({{kCertificateFile, authority[kCertificateFile]}});
      days <= kRenewDays && stored.keys)
    return std::min(days, days_left_in(files_in(stored.keys)));
  const Scratch directory;
  unpack_files(authority, directory.path());
  return store_keys(api, connection, release, stored,
                    issue_keys(api, release, directory.path(), certificates_in(stored)));
}

// While the cluster secret is being replaced, its file has two lines.
bool share_a_line(const std::string& first, const std::string& second) {
  std::istringstream lines(first);
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty() && ("\n" + second + "\n").contains("\n" + line + "\n")) return true;
  }
  return false;
}

// With other keys, a node could neither reach the others nor read its data and backups.
void refuse_other_keys(const Release& release, const StoredSecrets& stored, SecretFiles authority,
                       const SecretFiles& certificates) {
  const auto refuse = [&](const std::string& file, const char* suffix) {
    throw Stop{kConflict, file + " in '" + release.directory + "' does not match Secret " + release.name +
                              suffix + "; specify the directory that contains the cluster's original keys"};
  };
  if (stored.keys && !share_a_line(files_in(stored.keys)[kSecretFile], authority[kSecretFile]))
    refuse("the cluster secret", "-keys");
  if (stored.trusted && files_in(stored.trusted)[kCertificateFile] != authority[kCertificateFile])
    refuse("the CA", "-authority");
  if (stored.ca && files_in(stored.ca)[kCertificateFile] != authority[kCertificateFile])
    refuse("the CA", "-ca");
  const auto is_foreign = [&](const auto& file) {
    return file.first.ends_with("-0.crt") && file.first != release.name + "-0.crt";
  };
  if (std::ranges::any_of(certificates, is_foreign))
    throw Stop{kConflict,
               "'" + release.directory +
                   "' contains keys for another release; use a separate directory for each release"};
}

int64_t provide_from_directory(Api& api, const Connection& connection, const Release& release) {
  // Before any key is made, this shows whether the namespace exists.
  const HttpReply dry_run =
      api.attempt("POST", kSecrets, "?dryRun=All", R"({"metadata":{"generateName":"trial-"}})");
  if (!is_success(dry_run))
    throw Stop{kError,
               "cannot create Secrets: " + refusal_in(dry_run) +
                   "\nCheck the context, and create the namespace if needed: kubectl create namespace " +
                   api.own_namespace()};
  const StoredSecrets stored = read_secrets(api, release);
  const std::string authority = below(release.directory, "authority");
  const std::string certificates = below(release.directory, "tls");
  const bool is_new = !is_there(below(authority, kSecretFile));
  if (is_new && !stored.ca && (stored.keys || stored.trusted || has_volumes(api, release)))
    throw Stop{kConflict, release.name + " already has keys or data in namespace " + api.own_namespace() +
                              ", and new keys would lock its nodes out; specify the directory that contains "
                              "its original keys"};
  SecretFiles present = files_at(certificates);
  refuse_other_keys(release, stored, is_new ? files_in(stored.ca) : files_at(authority), present);
  // The chart renews the certificates, so those in the Secrets are the newest. A certificate that the
  // operator has taken out of the directory is made again.
  for (const auto& [name, content] : stored.ca ? certificates_in(stored) : SecretFiles{}) {
    if (is_new || present.contains(name)) present[name] = content;
  }
  or_stop(make_directory(release.directory));
  if (is_new) unpack_files(files_in(stored.ca), authority);
  const SecretFiles files = issue_keys(api, release, authority, present);
  unpack_files(files, certificates);
  // Store the CA first, because the chart's Jobs create the other Secrets from it.
  if (stored.ca || release.stores_ca)
    store_secret(api, connection, release.name + "-ca", stored.ca, authority_at(authority));
  return store_keys(api, connection, release, stored, files);
}

}  // namespace

int64_t provide_keys(Api& api, const Connection& connection, const Release& release) {
  return release.directory.empty() ? provide_from_secret(api, connection, release)
                                   : provide_from_directory(api, connection, release);
}

}  // namespace patronus::ctl::kubernetes
