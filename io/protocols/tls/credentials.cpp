#include "io/protocols/tls/credentials.h"

#include <openssl/err.h>

namespace patronus::tls {
namespace {

constexpr const char* kRemedy = "; use the files created by patronusctl tls init and tls issue";

Result<std::vector<Certificate>> read_certificates(const NamedFile& file) {
  auto parsed = parse_certificates(TRY(read_file(file, kRemedy)));
  if (!parsed.ok()) return Error::invalid(file.text() + " " + parsed.message() + kRemedy);
  return parsed;
}

Result<PrivateKey> read_key(const NamedFile& file, const X509* certificate) {
  std::string pem = TRY(read_file(file, kRemedy));
  auto parsed = parse_private_key_of(certificate, pem);
  OPENSSL_cleanse(pem.data(), pem.size());
  if (!parsed.ok()) return Error::invalid(file.text() + " " + parsed.message() + kRemedy);
  return parsed;
}

Result<> check_node(const CredentialFiles& files, const X509* certificate) {
  if (files.node.empty()) return {};
  const std::optional<NodeId> node = node_of(certificate);
  if (node == files.node || (files.is_replica && node == kAnyReplica)) return {};
  if (files.is_replica)
    return Error::invalid(
        files.certificate.text() +
        " is not a replica certificate; use the certificate created by patronusctl tls issue --replicas");
  if (node == kAnyReplica)
    return Error::invalid(
        files.certificate.text() +
        " is a certificate for replicas, which never vote; set PATRONUS_ROLE=replica, or use the "
        "certificate created by patronusctl tls issue --node " +
        files.node);
  const std::string whose = node ? "was issued for node " + *node : "contains no node ID";
  return Error::invalid(files.certificate.text() + " " + whose + ", but this is node " + files.node +
                        "; use the certificate created by patronusctl tls issue --node " + files.node);
}

}  // namespace

Result<std::vector<Certificate>> read_authorities(const NamedFile& file) {
  std::vector<Certificate> authorities = TRY(read_certificates(file));
  for (const Certificate& one : authorities) {
    if (X509_check_ca(one.get()) == 0) {
      return Error::invalid(file.text() +
                            " contains a non-CA certificate; use the ca.crt created by patronusctl tls init");
    }
  }
  return authorities;
}

Result<Credentials> read_credentials(const CredentialFiles& files) {
  Credentials credentials;
  credentials.chain = TRY(read_certificates(files.certificate));
  const X509* own = credentials.chain.front().get();
  credentials.key = TRY(read_key(files.key, own));
  ERR_clear_error();
  if (X509_check_private_key(own, credentials.key.get()) != 1) {
    ERR_clear_error();
    return Error::invalid(files.key.text() + " does not match the certificate in " +
                          files.certificate.text() + "; use a key and certificate that were issued together");
  }
  TRY(check_node(files, own));
  if (!files.authority.path.empty()) credentials.authorities = TRY(read_authorities(files.authority));
  return credentials;
}

}  // namespace patronus::tls
