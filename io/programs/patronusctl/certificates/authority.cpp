#include "io/programs/patronusctl/certificates/authority.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "io/base/time_text.h"
#include "io/programs/patronusctl/certificates/authority_directory.h"
#include "io/programs/patronusctl/certificates/list_url.h"
#include "io/programs/patronusctl/certificates/revocation.h"
#include "io/programs/patronusctl/certificates/validity.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {
namespace {

// Browsers refuse server certificates with a longer validity.
constexpr int64_t kBrowserDaysMax = 398;
constexpr int64_t kRenewDays = 90;  // renew when fewer days are left

// Random bytes in hex; empty if the system has none.
std::string random_hex(size_t bytes) {
  std::array<unsigned char, 64> random{};
  if (bytes > random.size() || RAND_bytes(random.data(), static_cast<int>(bytes)) != 1) return "";
  static constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text;
  for (size_t i = 0; i < bytes; ++i) {
    text += kDigits[random[i] >> 4];
    text += kDigits[random[i] & 15];
  }
  OPENSSL_cleanse(random.data(), random.size());
  return text;
}

// The error in the options; empty if they are valid.
std::string check(const IssueOptions& options) {
  if (options.node.empty() == options.host.empty())
    return "say for whom: either --node ID, --host NAME or --replicas";
  if (!options.node.empty() && !is_node_id(options.node) && options.node != kAnyReplica) {
    return "--node '" + options.node + "' is not a node id; use 1 to " +
           std::to_string(limits::kNodeIdBytesMax) + " letters, digits, '.', '-' or '_'";
  }
  if (!options.host.empty() && !tls::is_alternative_name(options.host)) {
    return "--host '" + options.host + "' is neither a host name nor an IP address";
  }
  for (const std::string& name : options.names) {
    if (!tls::is_alternative_name(name)) {
      return "--name '" + name + "' is neither a host name nor an IP address";
    }
  }
  if (std::string fault = check_list_url(options.list_url); !fault.empty()) return fault;
  std::string error;
  (void)validity_of(options.lifetime, now(), error);
  return error;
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

std::variant<Made, std::string> make(const IssueOptions& options) {
  std::string error;
  std::optional<tls::Validity> validity = validity_of(options.lifetime, now(), error);
  if (!validity) return error;
  const auto opened = open_authority(options.directory);
  if (const auto* why = std::get_if<std::string>(&opened)) return *why;
  const auto& authority = std::get<tls::Authority>(opened);
  const int64_t end = tls::not_after(authority.certificate.get());
  if (end <= now()) {
    return "the authority in '" + options.directory + "' expired on " + rfc3339_seconds(end) +
           "; make a new one with patronusctl tls init and give all nodes certificates of it";
  }
  if (validity->not_after > end) {
    print_warning("the certificate ends with its authority, on " + rfc3339_seconds(end));
    validity->not_after = end;
  }
  if (validity->not_after - now() > kBrowserDaysMax * kDay) {
    print_warning("browsers refuse certificates that are valid for more than " +
                  std::to_string(kBrowserDaysMax) + " days");
  }
  tls::Request request;
  request.node = options.node;
  request.common_name = options.node.empty() ? options.host : stem_of(options);
  request.names = options.names;
  const bool listed =
      std::find(options.names.begin(), options.names.end(), options.host) != options.names.end();
  if (!options.host.empty() && !listed) request.names.insert(request.names.begin(), options.host);
  request.validity = *validity;
  const auto url = list_url_of(options);
  if (const auto* why = std::get_if<ListUrlFault>(&url)) return why->text;
  request.crl_url = std::get<std::string>(url);
  auto pem = tls::issue(authority, request);
  if (const auto* why = std::get_if<std::string>(&pem)) return "OpenSSL made no certificate: " + *why;
  return Made{std::move(std::get<tls::KeyAndCertificate>(pem)), *validity, request.crl_url};
}

std::variant<tls::KeyAndCertificate, std::string> make_node_authority(const tls::KeyAndCertificate& root,
                                                                      const std::string& name,
                                                                      const tls::Validity& validity) {
  const auto authority = tls::parse_authority(root.key, root.certificate);
  if (const auto* why = std::get_if<std::string>(&authority)) return *why;
  return tls::make_authority_below(std::get<tls::Authority>(authority), name + " for nodes", validity);
}

// Copies the files that all nodes share. Of these only the revocation list can change.
std::optional<std::string> publish(const ProvisionOptions& options, MadeFiles& made) {
  if (const auto error = make_directory(options.out)) return error;
  for (const auto& [name, mode] : {std::pair(kCertificateFile, kPublic), std::pair(kListFile, kPublic),
                                   std::pair(kSecretFile, kPrivate)}) {
    const ReadFile file = read_small_file(below(options.directory, name));
    if (!file.error.empty()) return file.error;
    const std::string path = below(options.out, name);
    if (is_there(path) && read_small_file(path).content == file.content) continue;
    if (const auto error = write_file(path, file.content, mode, IfThere::kReplace)) return error;
    made.emplace_back(path, "as in " + options.directory);
  }
  return std::nullopt;
}

// Whether the certificate exists and doesn't expire soon.
bool lasts(const std::string& path) {
  if (!is_there(path)) return false;
  const ReadFile file = read_small_file(path);
  const auto parsed = tls::parse_certificates(file.content);
  const auto* certificates = std::get_if<std::vector<tls::Certificate>>(&parsed);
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

std::variant<MadeFiles, AuthorityFault> issue_files(const IssueOptions& options, IfThere if_there) {
  using Fault = AuthorityFault;
  auto outcome = make(options);
  if (const auto* why = std::get_if<std::string>(&outcome)) return Fault{*why, kError};
  const Made& made = std::get<Made>(outcome);
  const std::string directory = output_directory(options);
  if (const auto error = make_directory(directory)) return Fault{*error, kError};
  const std::string until =
      ", until " + rfc3339_seconds(made.validity.not_after) +
      (made.list_url.empty() ? "" : ", says that " + made.list_url + " lists those that are revoked");
  const std::string certificate = certificate_path(options);
  if (options.node.empty()) {
    const auto error = write_file(certificate, made.pem.certificate + made.pem.key, kPrivate, if_there);
    if (error) return Fault{*error, kError};
    return MadeFiles{{certificate, "certificate and key of " + options.host + until}};
  }
  const std::string key = below(directory, stem_of(options) + ".key");
  if (if_there == IfThere::kRefuse && is_there(certificate)) {
    return Fault{"'" + certificate + "' exists and is not overwritten; use patronusctl tls renew", kError};
  }
  if (if_there == IfThere::kRefuse && is_there(key)) {
    return Fault{"'" + key + "' exists without a certificate, perhaps since patronusctl was interrupted; " +
                     "delete it if nobody uses it, and repeat this",
                 kError};
  }
  // Write the certificate last, so that the key exists for everybody who waits for the certificate.
  if (const auto error = write_file(key, made.pem.key, kPrivate, if_there)) return Fault{*error, kError};
  if (const auto error = write_file(certificate, made.pem.certificate, kPublic, if_there)) {
    if (if_there == IfThere::kRefuse) ::unlink(key.c_str());
    return Fault{*error, kError};
  }
  return MadeFiles{{key, "key of " + tls::owner_of(options.node)},
                   {certificate, "certificate of " + tls::owner_of(options.node) + until}};
}

struct MadeFile {
  std::string path;
  std::string content;
  mode_t mode;
  std::string what;
};

// Writes several files. The last one shows that all are complete. Overwrites files only if an earlier attempt
// was interrupted, since keys may have been moved to a safer place.
std::variant<MadeFiles, AuthorityFault> write_together(const std::string& directory,
                                                       const std::vector<MadeFile>& files) {
  using Fault = AuthorityFault;
  if (const auto failure = make_directory(directory)) return Fault{*failure, kError};
  const std::string mark = below(directory, ".unfinished");
  const bool was_cut_off = is_there(mark) && !is_there(files.back().path);
  for (const MadeFile& file : files) {
    if (is_there(file.path) && !was_cut_off) {
      return Fault{"'" + file.path + "' exists and is not overwritten; name another directory with --dir",
                   kError};
    }
  }
  if (const auto failure = write_file(mark, "", kPrivate, IfThere::kReplace)) return Fault{*failure, kError};
  MadeFiles made;
  for (const MadeFile& file : files) {
    if (const auto failure = write_file(file.path, file.content, file.mode, IfThere::kReplace))
      return Fault{*failure, kError};
    made.emplace_back(file.path, file.what);
  }
  ::unlink(mark.c_str());
  return made;
}

int tell(const std::variant<MadeFiles, AuthorityFault>& outcome, Format format) {
  if (const auto* fault = std::get_if<AuthorityFault>(&outcome)) return fail(fault->text, fault->code);
  report(std::get<MadeFiles>(outcome), format);
  return kOk;
}

}  // namespace

std::variant<MadeFiles, AuthorityFault> make_authority_directory(const InitOptions& options) {
  using Fault = AuthorityFault;
  std::string error = check_list_url(options.list_url);
  if (!error.empty()) return Fault{error, kUsage};
  const std::optional<tls::Validity> validity = validity_of(options.lifetime, now(), error);
  if (!validity) return Fault{error, kUsage};
  // Random names distinguish the certificates of different authorities.
  const std::string name = options.name.empty() ? "Patronus CA " + random_hex(4) : options.name;
  const std::string secret = random_hex(limits::kClusterSecretBytesMin);
  if (secret.empty()) return Fault{"the system gives no random bytes", kError};
  const auto made = tls::make_authority(name, *validity);
  if (const auto* why = std::get_if<std::string>(&made))
    return Fault{"OpenSSL made no authority: " + *why, kError};
  const auto& pem = std::get<tls::KeyAndCertificate>(made);
  const auto made_for_nodes = make_node_authority(pem, name, *validity);
  if (const auto* why = std::get_if<std::string>(&made_for_nodes))
    return Fault{"OpenSSL made no authority for nodes: " + *why, kError};
  const auto& for_nodes = std::get<tls::KeyAndCertificate>(made_for_nodes);
  std::string lists;
  for (const tls::KeyAndCertificate* one : {&pem, &for_nodes}) {
    const auto list = first_list(*one, *validity);
    if (const auto* why = std::get_if<ListFault>(&list))
      return Fault{"OpenSSL made no list: " + why->text, kError};
    lists += std::get<std::string>(list);
  }
  std::vector<MadeFile> files{
      {below(options.directory, kNodeAuthorityFile), for_nodes.certificate + for_nodes.key, kPrivate,
       "signs for nodes that join with a token: PATRONUS_NODE_CA of the first node"},
      {below(options.directory, kCertificateFile), pem.certificate + for_nodes.certificate, kPublic,
       "the authority, for nodes and clients, until " + rfc3339_seconds(validity->not_after)},
      {below(options.directory, kListFile), lists, kPublic,
       "the certificates that are revoked (none), for nodes: PATRONUS_TLS_CRL"},
      {below(options.directory, kSecretFile), secret + "\n", kPrivate,
       "the cluster's secret, for nodes: PATRONUS_CLUSTER_SECRET_FILE"},
      // Written last: if this file exists, the directory is complete.
      {below(options.directory, kKeyFile), pem.key, kPrivate, "the authority's key: keep it off the nodes"}};
  if (!options.list_url.empty()) {
    files.insert(files.begin(), {below(options.directory, kListUrlFile), options.list_url + "\n", kPublic,
                                 "where certificates say that ca.crl is found"});
  }
  return write_together(options.directory, files);
}

int init_authority(const InitOptions& options, Format format) {
  return tell(make_authority_directory(options), format);
}

int provision(const ProvisionOptions& options, Format format) {
  MadeFiles all;
  const auto keep = [&](std::variant<MadeFiles, AuthorityFault>&& outcome) -> std::optional<int> {
    if (const auto* fault = std::get_if<AuthorityFault>(&outcome)) return fail(fault->text, fault->code);
    for (auto& file : std::get<MadeFiles>(outcome)) all.push_back(std::move(file));
    return std::nullopt;
  };
  if (!is_there(below(options.directory, kKeyFile))) {
    InitOptions init;
    init.directory = options.directory;
    init.lifetime.days = kAuthorityDays;
    if (const auto code = keep(make_authority_directory(init))) return *code;
  }
  if (!options.out.empty()) {
    if (const auto error = publish(options, all)) return fail(*error);
  }
  const auto provide = [&](IssueOptions one) -> std::optional<int> {
    one.directory = options.directory;
    one.out = options.out;
    one.names.insert(one.names.end(), options.names.begin(), options.names.end());
    one.lifetime.days = kLeafDays;
    if (const std::string error = check(one); !error.empty()) return fail(error, kUsage);
    if (lasts(certificate_path(one))) return std::nullopt;
    return keep(issue_files(one, IfThere::kReplace));
  };
  for (const std::string& node : options.nodes) {
    IssueOptions one;
    one.node = node;
    if (const auto code = provide(one)) return *code;
  }
  if (!options.replica_names.empty()) {
    IssueOptions one;
    one.node = kAnyReplica;
    one.names = options.replica_names;
    if (const auto code = provide(one)) return *code;
  }
  for (const std::string& host : options.hosts) {
    IssueOptions one;
    one.host = host;
    if (const auto code = provide(one)) return *code;
  }
  report(all, format);
  return kOk;
}

int issue_certificate(const IssueOptions& options, Format format) {
  if (const std::string error = check(options); !error.empty()) return fail(error, kUsage);
  return tell(issue_files(options, IfThere::kRefuse), format);
}

int renew_certificate(IssueOptions options, Format format) {
  if (const std::string error = check(options); !error.empty()) return fail(error, kUsage);
  const std::string path = certificate_path(options);
  const ReadFile file = read_small_file(path);
  if (!file.error.empty()) return fail(file.error + "; make it with patronusctl tls issue first");
  const auto parsed = tls::parse_certificates(file.content);
  if (const auto* why = std::get_if<std::string>(&parsed)) return fail("'" + path + "' " + *why);
  const tls::CertificateInfo before =
      tls::describe(std::get<std::vector<tls::Certificate>>(parsed).front().get());
  if (before.node != options.node) {
    return fail(
        "'" + path + "' is " +
        (before.node.empty() ? "no node's certificate" : "the certificate of " + tls::owner_of(before.node)));
  }
  for (const std::string& name : before.names) {
    const bool listed = std::find(options.names.begin(), options.names.end(), name) != options.names.end();
    if (!listed && name != options.node) options.names.push_back(name);
  }
  if (options.list_url.empty()) options.list_url = before.crl_url;
  return tell(issue_files(options, IfThere::kReplace), format);
}

}  // namespace patronus::ctl
