// Signs certificates for joining nodes and for load balancers, as an interface: production uses OpenSSL, the
// simulator doesn't.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/types.h"
#include "io/protocols/tls/served.h"

namespace patronus::auth {

// The authority that signs for nodes, as read from files, to be written to the state.
struct NodeAuthority {
  std::string certificate;  // PEM, as are the next two
  std::string key;
  std::string roots;  // what clients and nodes trust: the root's certificate and this one
  std::string pin;    // SHA-256 of the root's certificate
  int64_t not_after = 0;
};

class NodeIssuer {
 public:
  NodeIssuer() = default;
  virtual ~NodeIssuer() = default;
  NodeIssuer(const NodeIssuer&) = delete;
  NodeIssuer& operator=(const NodeIssuer&) = delete;

  struct Asked {
    std::string authority;  // the signing authority's certificate, in PEM form
    std::string key;        // its private key, in PEM form
    std::string request;    // PKCS #10, in PEM form, for the machine's public key
    NodeId node;            // the node that the certificate identifies; empty for a load balancer
    std::vector<std::string>
        names;        // host names and addresses under which clients reach it; a load balancer needs one
    int64_t now = 0;  // Unix seconds
  };
  // The certificate in PEM form, or what is wrong with the request.
  struct Issued {
    std::string certificate;
    int64_t not_after = 0;  // Unix seconds
  };
  virtual Result<Issued> issue(const Asked& asked) = 0;

  // All in PEM form.
  struct Renewal {
    std::string authority;
    std::string certificate;  // the load balancer's present one
    std::string request;      // signed with the key of that certificate
    std::string revocations;  // may be empty
    int64_t now = 0;          // Unix seconds
  };
  // A load balancer doesn't know the cluster secret. It may renew its certificate because it has its key.
  // Returns the names in the certificate, or why it can't be renewed.
  virtual Result<std::vector<std::string>> check(const Renewal& renewal) = 0;
  // The content of the files of a CA that is to replace the present one.
  struct AuthorityFiles {
    std::string node_authority;
    std::string authorities;
    std::string revocations;  // may be empty
    int64_t now = 0;          // Unix seconds
  };
  // An error unless nodes would accept the certificates that it signs.
  virtual Result<NodeAuthority> check_authority(const AuthorityFiles& files) = 0;
  // A name of at most 64 bytes for the public key in a signing request; empty if the request is invalid.
  [[nodiscard]] virtual std::string key_name(const std::string& request) = 0;

  // As in io/protocols/tls/served.h.
  virtual Result<tls::Served> check_served(const std::string& chain, const std::string& key,
                                           int64_t now_s) = 0;
  [[nodiscard]] virtual std::optional<tls::AccountKey> make_account_key() = 0;
};

}  // namespace patronus::auth
