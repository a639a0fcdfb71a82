#include "io/protocols/tls/credentials.h"

#include <openssl/err.h>

namespace patronus::tls {
namespace {

constexpr const char* kRemedy = "; use the files created by patronusctl tls init and tls issue";

std::string read_certificates(const NamedFile& file, std::vector<Certificate>& into) {
  std::string pem;
  if (std::string error = read_file(file, kRemedy, pem); !error.empty()) return error;
  auto parsed = parse_certificates(pem);
  if (!parsed.ok()) return file.text() + " " + parsed.message() + kRemedy;
  into = std::move(*parsed);
  return "";
}

std::string read_key(const NamedFile& file, const X509* certificate, PrivateKey& into) {
  std::string pem;
  if (std::string error = read_file(file, kRemedy, pem); !error.empty()) return error;
  auto parsed = parse_private_key_of(certificate, pem);
  OPENSSL_cleanse(pem.data(), pem.size());
  if (!parsed.ok()) return file.text() + " " + parsed.message() + kRemedy;
  into = std::move(*parsed);
  return "";
}

std::string check_node(const CredentialFiles& files, const X509* certificate) {
  if (files.node.empty()) return "";
  const std::optional<NodeId> node = node_of(certificate);
  if (node == files.node || (files.is_replica && node == kAnyReplica)) return "";
  if (files.is_replica)
    return files.certificate.text() +
           " is not a replica certificate; use the certificate created by patronusctl tls issue --replicas";
  if (node == kAnyReplica)
    return files.certificate.text() +
           " is a certificate for replicas, which never vote; set PATRONUS_ROLE=replica, or use the "
           "certificate created by patronusctl tls issue --node " +
           files.node;
  const std::string whose = node ? "was issued for node " + *node : "contains no node ID";
  return files.certificate.text() + " " + whose + ", but this is node " + files.node +
         "; use the certificate created by patronusctl tls issue --node " + files.node;
}

std::string read_all(const CredentialFiles& files, Credentials& into) {
  if (std::string error = read_certificates(files.certificate, into.chain); !error.empty()) return error;
  const X509* own = into.chain.front().get();
  if (std::string error = read_key(files.key, own, into.key); !error.empty()) return error;
  ERR_clear_error();
  if (X509_check_private_key(own, into.key.get()) != 1) {
    ERR_clear_error();
    return files.key.text() + " does not match the certificate in " + files.certificate.text() +
           "; use a key and certificate that were issued together";
  }
  if (std::string error = check_node(files, own); !error.empty()) return error;
  if (files.authority.path.empty()) return "";
  auto authorities = read_authorities(files.authority);
  if (!authorities.ok()) return authorities.message();
  into.authorities = std::move(*authorities);
  return "";
}

}  // namespace

Result<std::vector<Certificate>> read_authorities(const NamedFile& file) {
  std::vector<Certificate> authorities;
  if (std::string error = read_certificates(file, authorities); !error.empty()) return Error::invalid(error);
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
  if (std::string error = read_all(files, credentials); !error.empty()) return Error::invalid(error);
  return credentials;
}

}  // namespace patronus::tls
