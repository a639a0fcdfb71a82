// Signs certificates for joining nodes and for load balancers, as an interface: production uses OpenSSL, the
// simulator doesn't.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "core/base/types.h"

namespace patronus::auth {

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
  [[nodiscard]] virtual std::variant<Issued, std::string> issue(const Asked& asked) = 0;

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
  [[nodiscard]] virtual std::variant<std::vector<std::string>, std::string> check(const Renewal& renewal) = 0;
};

}  // namespace patronus::auth
