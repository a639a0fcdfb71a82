// Reads a certificate, its key and the authorities for checking the other end from PEM files.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/protocols/tls/certificate.h"
#include "io/protocols/tls/named_file.h"

namespace patronus::tls {

struct CredentialFiles {
  NamedFile certificate;  // the certificate, then its intermediate authorities
  // May contain a second key: during a renewal, that of the next certificate.
  NamedFile key;
  // Signs the other end's certificate. An empty path if the other end needs none.
  NamedFile authority;
  NodeId node;              // the certificate must be this node's; empty: don't check
  bool is_replica = false;  // then the one for all replicas will do too
};

struct Credentials {
  std::vector<Certificate> chain;
  PrivateKey key;
  std::vector<Certificate> authorities;
};

// Reads the files and checks that they match. The error is one line with the variable, the path and a remedy.
// An expired certificate is accepted, since refusing to start wouldn't help anybody.
Result<Credentials> read_credentials(const CredentialFiles& files);

// Reads at least one authority from a PEM file. The error is as above.
Result<std::vector<Certificate>> read_authorities(const NamedFile& file);

}  // namespace patronus::tls
