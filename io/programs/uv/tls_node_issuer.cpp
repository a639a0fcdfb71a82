#include "io/programs/uv/tls_node_issuer.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <system_error>
#include <utility>

#include "io/contract/limits.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/tls/credentials.h"
#include "io/protocols/tls/issue.h"
#include "io/protocols/tls/revocation.h"
#include "io/protocols/tls/session.h"
#include "io/protocols/tls/signing_request.h"
#include "io/protocols/tls/trust.h"

namespace patronus::uv {
namespace {

constexpr int64_t kDay = 24 * 60 * 60;
constexpr const char* kRemedy = "; use the node-ca.pem created by patronusctl tls init";

std::string fingerprint(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha256(), digest.data(), &size) != 1) return "";
  return {reinterpret_cast<const char*>(digest.data()), size};
}

// The root that signed the authority; null if none did.
const X509* signer_of(const X509* authority, const std::vector<tls::Certificate>& roots) {
  const auto found = std::find_if(roots.begin(), roots.end(), [&](const tls::Certificate& root) {
    return X509_check_issued(root.get(), const_cast<X509*>(authority)) == X509_V_OK &&
           X509_verify(const_cast<X509*>(authority), X509_get0_pubkey(root.get())) == 1;
  });
  return found == roots.end() ? nullptr : found->get();
}

// The error begins with a verb. `trusted` names the file of the roots.
Result<api::NodeAuthority> node_authority_in(const std::string& pem,
                                             const std::vector<tls::Certificate>& roots,
                                             const std::string& trusted) {
  const auto authority = TRY(tls::parse_authority(pem, pem).prefixed("can't be used: "));
  const X509* root = signer_of(authority.certificate.get(), roots);
  if (root == nullptr) return Error::invalid("was not signed by the CA in " + trusted);
  api::NodeAuthority loaded;
  loaded.certificate = tls::to_pem(authority.certificate.get());
  loaded.key = tls::key_pem(authority.key.get());
  for (const tls::Certificate& one : roots) loaded.roots += tls::to_pem(one.get());
  loaded.pin = fingerprint(root);
  loaded.not_after = tls::not_after(authority.certificate.get());
  if (loaded.key.size() <= limits::kWrappedPlainBytesMax &&
      loaded.certificate.size() + loaded.roots.size() <= limits::kJoinRecordBytesMax)
    return loaded;
  return Error::invalid("or " + trusted + " is too large to store in the cluster: the limit is " +
                        std::to_string(limits::kWrappedPlainBytesMax) + " bytes for the key and " +
                        std::to_string(limits::kJoinRecordBytesMax) + " bytes for all certificates");
}

Result<api::NodeAuthority> load_authority(const Config& config) {
  const tls::NamedFile file{config.node_authority->variable, config.node_authority->path};
  const tls::NamedFile trusted{config.peer_tls->authority.variable, config.peer_tls->authority.path};
  const auto roots = TRY(tls::read_authorities(trusted));
  std::string pem = TRY(tls::read_file(file, kRemedy));
  auto loaded = node_authority_in(pem, roots, trusted.text());
  OPENSSL_cleanse(pem.data(), pem.size());
  if (!loaded.ok()) return Error::invalid(file.text() + " " + loaded.message() + kRemedy);
  return loaded;
}

// Lets two nodes with certificates of this authority connect, in memory.
Result<> try_handshake(const api::NodeAuthority& authority, int64_t now) {
  const auto signer = TRY(tls::parse_authority(authority.key, authority.certificate));
  const auto made =
      TRY(tls::issue(signer, {"trial", "trial", {}, {now - tls::kBackdatedSeconds, now + kDay}}));
  const tls::Credentials credentials{
      .chain = TRY(tls::parse_certificates(made.certificate + authority.certificate)),
      .key = TRY(tls::parse_private_key(made.key)),
      .authorities = TRY(tls::parse_certificates(authority.roots))};
  const auto context = TRY(tls::Context::make(tls::Role::kPeer, credentials));
  tls::Session dialler(*context, tls::Side::kDialler);
  tls::Session acceptor(*context, tls::Side::kAcceptor);
  dialler.set_cluster_time(now);
  acceptor.set_cluster_time(now);
  for (std::string bytes = dialler.take_output(); !bytes.empty(); bytes = dialler.take_output()) {
    acceptor.receive(bytes);
    dialler.receive(acceptor.take_output());
  }
  if (dialler.established() && acceptor.established()) return {};
  return Error::invalid("such a node " +
                        (dialler.failure().empty() ? acceptor.failure() : dialler.failure()));
}

bool is_revoked(const X509* authority, X509* certificate, const std::string& lists) {
  if (lists.empty()) return false;
  const auto parsed = tls::parse_lists(lists);
  const auto* all = parsed.if_ok();
  if (all == nullptr) return true;  // it can't be known
  return std::any_of(all->begin(), all->end(), [&](const tls::Crl& list) {
    X509_REVOKED* entry = nullptr;
    return tls::is_list_of(authority, list.get()) &&
           X509_CRL_get0_by_cert(list.get(), &entry, certificate) == 1;
  });
}

}  // namespace

Result<auth::NodeIssuer::Issued> TlsNodeIssuer::issue(const Asked& asked) {
  const auto key = TRY(tls::parse_signing_request(asked.request).prefixed("certificate_request "));
  return issue_for_key(asked, key.get());
}

Result<auth::NodeIssuer::Issued> issue_for_key(const auth::NodeIssuer::Asked& asked, EVP_PKEY* key) {
  const auto signer =
      TRY(tls::parse_authority(asked.key, asked.authority).prefixed("can't use the cluster CA: "));
  for (const std::string& name : asked.names) {
    if (!tls::is_alternative_name(name))
      return Error::invalid("names contains '" + name + "', which is not a valid host name or IP address");
  }

  if (asked.node.empty() && asked.names.empty()) return Error::invalid("names must not be empty");
  tls::Request request;
  request.common_name = asked.node.empty() ? asked.names.front() : asked.node;
  request.node = asked.node;
  request.names = asked.names;
  request.validity.not_before = asked.now - tls::kBackdatedSeconds;
  request.validity.not_after =
      std::min(asked.now + kNodeCertificateDays * kDay, tls::not_after(signer.certificate.get()));
  if (request.validity.not_after <= asked.now) return Error::failed("the cluster's node CA has expired");
  const auto certificate =
      TRY(tls::issue_for(signer, request, key).prefixed("OpenSSL failed to issue the certificate: "));
  return auth::NodeIssuer::Issued{tls::to_pem(certificate.get()), request.validity.not_after};
}

Result<std::vector<std::string>> TlsNodeIssuer::check(const Renewal& renewal) {
  const auto authorities = TRY(tls::parse_certificates(renewal.authority).prefixed("the cluster CA "));
  const auto parsed = TRY(tls::parse_certificates(renewal.certificate).prefixed("certificate "));
  X509* authority = authorities.front().get();
  X509* certificate = parsed.front().get();
  const bool is_ours = X509_verify(certificate, X509_get0_pubkey(authority)) == 1;
  ERR_clear_error();
  if (!is_ours) return Error::denied("certificate was not issued by this cluster's node CA");
  TRY(tls::parse_signing_request(renewal.request, X509_get0_pubkey(certificate))
          .prefixed("certificate_request "));
  tls::CertificateInfo info = tls::describe(certificate);
  if (!info.node.empty() || info.names.empty())
    return Error::denied("certificate does not belong to a load balancer");
  if (info.not_after <= renewal.now) return Error::denied("certificate has expired");
  if (is_revoked(authority, certificate, renewal.revocations))
    return Error::denied("certificate has been revoked");
  return std::move(info.names);
}

Result<auth::NodeAuthority> TlsNodeIssuer::check_authority(const AuthorityFiles& files) {
  // Load balancers look for the list of each certificate in a chain among these.
  const std::string all = tls::with_authorities(files.authorities, files.node_authority);
  TRY(tls::parse_certificates(files.authorities).prefixed("ca.crt "));
  const auto roots = TRY(tls::parse_certificates(all));
  auto authority = TRY(node_authority_in(files.node_authority, roots, "ca.crt").prefixed("node-ca.pem "));
  if (!tls::is_signed_by(authority.certificate, files.authorities))
    return Error::invalid("node-ca.pem was not signed by the CA in ca.crt");
  for (const tls::Certificate& one : roots) {
    const std::string name = "'" + tls::common_name(one.get()) + "'";
    if (X509_check_ca(one.get()) == 0) return Error::invalid(name + " is not a CA certificate");
    if (tls::not_before(one.get()) > files.now || tls::not_after(one.get()) <= files.now + kDay)
      return Error::invalid("the CA " + name + " is not valid yet, or expires within a day");
    if (!files.revocations.empty() && tls::lists_of(tls::to_pem(one.get()), files.revocations).empty())
      return Error::invalid("ca.crl has no usable revocation list signed by " + name);
  }
  TRY(try_handshake(authority, files.now).prefixed("nodes would reject the certificates from node-ca.pem: "));
  return authority;
}

bool lacks_node_authority(const Config& config) {
  std::error_code error;
  return config.node_authority && !std::filesystem::exists(config.node_authority->path, error) && !error;
}

api::JoinSettings load_join_settings(const Config& config, std::vector<std::string>& errors) {
  api::JoinSettings settings;
  settings.issuer = std::make_shared<TlsNodeIssuer>();
  if (config.node_authority && config.peer_tls && errors.empty() && !lacks_node_authority(config)) {
    Result<api::NodeAuthority> loaded = load_authority(config);
    loaded.ok() ? void(settings.authority = std::move(*loaded)) : errors.push_back(loaded.message());
  }
  settings.is_first_node = settings.authority.has_value();
  return settings;
}

}  // namespace patronus::uv
