#include "io/programs/patronusctl/certificates/authority.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/base/types.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/cluster_secret.h"
#include "io/programs/patronusctl/certificates/revocation.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {
namespace {

// In place of a URL: the certificate contains no address.
constexpr const char* kNoListUrl = "none";

// Nodes and the load balancer serve the list here (io/services/cluster/enrolment/certificates.cpp).
constexpr const char* kPath = "/pki/ca.crl";
constexpr const char* kNodePort = ":8443";

std::string made_up(const IssueOptions& options) {
  std::vector<std::string> names;
  if (!options.host.empty()) names.push_back(options.host);
  names.insert(names.end(), options.names.begin(), options.names.end());
  if (tls::is_dns_name(options.node)) names.push_back(options.node);
  for (const std::string& name : names) {
    if (name.starts_with("*")) continue;  // a wildcard isn't an address
    const bool is_ipv6 = name.find(':') != std::string::npos;
    return "https://" + (is_ipv6 ? "[" + name + "]" : name) + (options.host.empty() ? kNodePort : "") + kPath;
  }
  return "";
}

// Selects the address of the revocation list in new certificates. The list must be served there. So it is the
// operator's choice, or else an address that nodes serve themselves.
// Throws Stop if this isn't a valid value of --crl-url.
void check_list_url(const std::string& url) {
  if (url.empty() || url == kNoListUrl || tls::is_crl_url(url)) return;
  throw Stop{kUsage, "invalid --crl-url '" + url +
                         "': expected a URL such as https://dashboard.example.org/pki/ca.crl, or none"};
}

// The URL for a certificate; empty for none. In this order: from the options; from the authority's directory,
// where tls init stored it; or /pki/ca.crl under the first name that clients use, at port 8443 for a node and
// 443 for a load balancer.
std::string list_url_of(const IssueOptions& options) {
  std::string url = options.list_url;
  const std::string path = below(options.directory, kListUrlFile);
  if (url.empty() && is_there(path)) {
    url = or_stop(read_text(path));
    while (!url.empty() && (url.back() == '\n' || url.back() == '\r' || url.back() == ' ')) url.pop_back();
    if (url.empty() || (url != kNoListUrl && !tls::is_crl_url(url))) {
      throw Stop{kError, "'" + path + "' does not contain a valid URL; set it to a URL such as " +
                             "https://dashboard.example.org/pki/ca.crl or to none, or delete the file"};
    }
  }
  if (url.empty()) url = made_up(options);
  return url == kNoListUrl ? std::string() : url;
}

// Browsers refuse server certificates with a longer validity.
constexpr int64_t kBrowserDaysMax = 398;

// Random bytes in hex; empty if the system has none.
std::string random_hex(size_t bytes) {
  std::array<unsigned char, 64> random{};
  if (bytes > random.size() || RAND_bytes(random.data(), static_cast<int>(bytes)) != 1) return "";
  std::string text = hex_encoded({reinterpret_cast<const char*>(random.data()), bytes});
  OPENSSL_cleanse(random.data(), random.size());
  return text;
}

void check(const IssueOptions& options) {
  if (options.node.empty() == options.host.empty())
    throw Stop{kUsage, "specify one of --node ID, --host NAME or --replicas"};
  if (!options.node.empty() && !is_node_id(options.node) && options.node != kAnyReplica)
    refuse_node_id(options.node);
  if (!options.host.empty()) check_names("--host", {options.host});
  check_names("--name", options.names);
  check_list_url(options.list_url);
  validity_of(options.lifetime, now());
}

// Of the names of a node's files.
std::string stem_of(const IssueOptions& options) {
  return options.node == kAnyReplica ? "replicas" : options.node;
}

struct Made {
  tls::KeyAndCertificate pem;
  tls::Validity validity;
  std::string list_url;
};

Made make(const IssueOptions& options) {
  tls::Validity validity = validity_of(options.lifetime, now());
  const tls::Authority authority = open_authority(options.directory);
  const int64_t end = tls::not_after(authority.certificate.get());
  if (end <= now()) {
    throw Stop{kError, "the CA in '" + options.directory + "' expired on " + rfc3339_seconds(end) +
                           "; replace it with patronusctl tls replace --dir DIR"};
  }
  if (validity.not_after > end) {
    print_warning("the certificate will expire together with its CA on " + rfc3339_seconds(end));
    validity.not_after = end;
  }
  if (validity.not_after - now() > kBrowserDaysMax * kDay) {
    print_warning("browsers reject certificates that are valid for more than " +
                  std::to_string(kBrowserDaysMax) + " days");
  }
  tls::Request request;
  request.node = options.node;
  request.common_name = options.node.empty() ? options.host : stem_of(options);
  request.names = options.names;
  const bool listed =
      std::find(options.names.begin(), options.names.end(), options.host) != options.names.end();
  if (!options.host.empty() && !listed) request.names.insert(request.names.begin(), options.host);
  request.validity = validity;
  request.crl_url = list_url_of(options);
  return {or_stop(tls::issue(authority, request), "OpenSSL failed to issue a certificate: "), validity,
          request.crl_url};
}

// Copies the files that all nodes share. Of these only the revocation list can change.
void publish(const ProvisionOptions& options, MadeFiles& made) {
  or_stop(make_directory(options.out));
  for (const auto& [name, mode] : {std::pair(kCertificateFile, kPublic), std::pair(kListFile, kPublic),
                                   std::pair(kSecretFile, kPrivate)}) {
    const std::string content = or_stop(read_text(below(options.directory, name)));
    const std::string path = below(options.out, name);
    if (is_there(path) && read_text(path).value_or("") == content) continue;
    or_stop(write_file(path, content, mode, IfThere::kReplace));
    made.emplace_back(path, "copied from " + options.directory);
  }
}

// Whether the certificate exists and doesn't expire soon.
bool lasts(const std::string& path) {
  if (!is_there(path)) return false;
  const auto parsed = tls::parse_certificates(read_text(path).value_or(""));
  const auto* certificates = parsed.if_ok();
  return certificates != nullptr && tls::not_after(certificates->front().get()) - now() > kRenewDays * kDay;
}

std::string output_directory(const IssueOptions& options) {
  return options.out.empty() ? options.directory : options.out;
}

// The file that contains the certificate.
std::string certificate_path(const IssueOptions& options) {
  const std::string directory = output_directory(options);
  return options.node.empty() ? below(directory, options.host + ".pem")
                              : below(directory, stem_of(options) + ".crt");
}

MadeFiles issue_files(const IssueOptions& options, IfThere if_there) {
  const Made made = make(options);
  const std::string directory = output_directory(options);
  or_stop(make_directory(directory));
  const std::string until = ", valid until " + rfc3339_seconds(made.validity.not_after) +
                            (made.list_url.empty() ? "" : ", revocation list at " + made.list_url);
  const std::string certificate = certificate_path(options);
  if (options.node.empty()) {
    or_stop(write_file(certificate, made.pem.certificate + made.pem.key, kPrivate, if_there));
    return MadeFiles{{certificate, "certificate and key for " + options.host + until}};
  }
  const std::string key = below(directory, stem_of(options) + ".key");
  if (if_there == IfThere::kRefuse && is_there(certificate)) {
    throw Stop{kError, "'" + certificate +
                           "' already exists; to replace it, use patronusctl tls renew --dir DIR --node ID"};
  }
  if (if_there == IfThere::kRefuse && is_there(key)) {
    throw Stop{kError, "'" + key +
                           "' exists without a certificate, possibly because patronusctl was interrupted; " +
                           "delete it if it is unused, then try again"};
  }
  // Write the certificate last, so that the key exists for everybody who waits for the certificate.
  or_stop(write_file(key, made.pem.key, kPrivate, if_there));
  if (const auto error = write_file(certificate, made.pem.certificate, kPublic, if_there).failure()) {
    if (if_there == IfThere::kRefuse) ::unlink(key.c_str());
    throw Stop{kError, error->message};
  }
  return MadeFiles{{key, "private key for " + tls::owner_of(options.node)},
                   {certificate, "certificate for " + tls::owner_of(options.node) + until}};
}

struct MadeFile {
  std::string path;
  std::string content;
  mode_t mode;
  std::string what;
};

// Writes several files. The last one shows that all are complete. Overwrites files only if an earlier attempt
// was interrupted, since keys may have been moved to a safer place.
MadeFiles write_together(const std::string& directory, const std::vector<MadeFile>& files,
                         const std::string& option) {
  or_stop(make_directory(directory));
  const std::string mark = below(directory, ".unfinished");
  const bool was_cut_off = is_there(mark) && !is_there(files.back().path);
  for (const MadeFile& file : files) {
    if (is_there(file.path) && !was_cut_off) {
      throw Stop{kError, "'" + file.path + "' already exists; choose another directory with " + option};
    }
  }
  or_stop(write_file(mark, "", kPrivate, IfThere::kReplace));
  MadeFiles made;
  for (const MadeFile& file : files) {
    or_stop(write_file(file.path, file.content, file.mode, IfThere::kReplace));
    made.emplace_back(file.path, file.what);
  }
  ::unlink(mark.c_str());
  return made;
}

// An empty `secret` leaves that file alone. `option` names the directory.
MadeFiles make_authority_directory(const InitOptions& options, const std::string& secret,
                                   const std::string& option) {
  check_list_url(options.list_url);
  const tls::Validity validity = validity_of(options.lifetime, now());
  // Random names distinguish the certificates of different authorities.
  const std::string name = options.name.empty() ? "Patronus CA " + random_hex(4) : options.name;
  const auto pem = or_stop(tls::make_authority(name, validity), "OpenSSL failed to create the CA: ");
  const std::string failure = "OpenSSL failed to create the node CA: ";
  const auto root = or_stop(tls::parse_authority(pem.key, pem.certificate), failure);
  const auto for_nodes = or_stop(tls::make_authority_below(root, name + " for nodes", validity), failure);
  const std::string lists = first_list(pem, validity) + first_list(for_nodes, validity);
  std::vector<MadeFile> files{
      {below(options.directory, kNodeAuthorityFile), for_nodes.certificate + for_nodes.key, kPrivate,
       "CA for nodes that join with a token: PATRONUS_NODE_CA on the first node"},
      {below(options.directory, kCertificateFile), pem.certificate + for_nodes.certificate, kPublic,
       "CA certificate for nodes and clients, valid until " + rfc3339_seconds(validity.not_after)},
      {below(options.directory, kListFile), lists, kPublic,
       "certificate revocation list (empty) for nodes: PATRONUS_TLS_CRL"},
      {below(options.directory, kSecretFile), secret + "\n", kPrivate,
       "cluster secret for nodes: PATRONUS_CLUSTER_SECRET_FILE"},
      // Written last: if this file exists, the directory is complete.
      {below(options.directory, kKeyFile), pem.key, kPrivate,
       "CA private key: do not store it on the nodes"}};
  if (!options.list_url.empty()) {
    files.insert(files.begin(), {below(options.directory, kListUrlFile), options.list_url + "\n", kPublic,
                                 "URL of ca.crl to embed in certificates"});
  }
  if (secret.empty())
    std::erase_if(files, [](const MadeFile& file) { return file.path.ends_with(kSecretFile); });
  return write_together(options.directory, files, option);
}

}  // namespace

MadeFiles provide_authority(const std::string& directory, const std::string& option,
                            const std::string& secret) {
  if (is_there(below(directory, kKeyFile))) return {};
  const bool has_secret = is_there(below(directory, kSecretFile));
  return make_authority_directory({directory, "", "", {kAuthorityDays, "", ""}},
                                  has_secret       ? ""
                                  : secret.empty() ? new_cluster_secret()
                                                   : secret,
                                  option);
}

int init_authority(const InitOptions& options, Printer printer) {
  report(make_authority_directory(options, new_cluster_secret(), "--dir"), printer);
  return kOk;
}

MadeFiles provision_files(const ProvisionOptions& options) {
  MadeFiles all = provide_authority(options.directory, "--dir");
  if (!options.out.empty()) publish(options, all);
  const auto provide = [&](IssueOptions one) {
    one.directory = options.directory;
    one.out = options.out;
    one.names.insert(one.names.end(), options.names.begin(), options.names.end());
    one.lifetime.days = kLeafDays;
    check(one);
    if (lasts(certificate_path(one))) return;
    for (auto& file : issue_files(one, IfThere::kReplace)) all.push_back(std::move(file));
  };
  for (const std::string& node : options.nodes) {
    IssueOptions one;
    one.node = node;
    provide(one);
  }
  if (!options.replica_names.empty()) {
    IssueOptions one;
    one.node = kAnyReplica;
    one.names = options.replica_names;
    provide(one);
  }
  for (const std::string& host : options.hosts) {
    IssueOptions one;
    one.host = host;
    provide(one);
  }
  return all;
}

int provision(const ProvisionOptions& options, Printer printer) {
  report(provision_files(options), printer);
  return kOk;
}

int issue_certificate(const IssueOptions& options, Printer printer) {
  check(options);
  report(issue_files(options, IfThere::kRefuse), printer);
  return kOk;
}

int renew_certificate(IssueOptions options, Printer printer) {
  check(options);
  const std::string path = certificate_path(options);
  const std::string pem =
      or_stop(read_text(path).suffixed("; create it with patronusctl tls issue --dir DIR --node ID first"));
  const tls::CertificateInfo before = tls::describe(certificate_in(pem, path).get());
  if (before.node != options.node) {
    throw Stop{kError, "'" + path + "' is " +
                           (before.node.empty() ? "not a node certificate"
                                                : "the certificate for " + tls::owner_of(before.node))};
  }
  for (const std::string& name : before.names) {
    const bool listed = std::find(options.names.begin(), options.names.end(), name) != options.names.end();
    if (!listed && name != options.node) options.names.push_back(name);
  }
  if (options.list_url.empty()) options.list_url = before.crl_url;
  report(issue_files(options, IfThere::kReplace), printer);
  return kOk;
}

}  // namespace patronus::ctl
