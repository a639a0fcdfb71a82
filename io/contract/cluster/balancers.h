// The operators' API for load balancers. balancer_agent.h has the API for their agents.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/balancer_limits.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/contract/route.h"

namespace patronus::contract {

// An omitted field keeps its value.
struct BalancerSettingsChange {
  BODY();
  std::optional<std::string> FIELD(
      host, optional(text(limits::kJoinNameBytesMax)),
      "The host name that clients connect to, such as dashboard.example.org. An empty string clears it.");
  std::optional<std::vector<std::string>> FIELD(names,
                                                optional(list_of(text(1, limits::kJoinNameBytesMax),
                                                                 limits::kJoinNamesMax)),
                                                "Additional names and addresses that clients connect to.");
  std::optional<std::string> FIELD(
      virtual_address, optional(text(limits::kJoinNameBytesMax)),
      "An unused address in the load balancers' network, such as 192.0.2.10 or 192.0.2.10/24. An empty "
      "string clears it.");
};

// Both fields are PEM-encoded.
struct ChainAndKey {
  BODY();
  std::string FIELD(chain, text(1, limits::kSharedChainBytesMax),
                    "The certificate, followed by its issuers.");
  std::string FIELD(key, text(1, limits::kSharedKeyBytesMax), "The certificate's unencrypted private key.");
};

// An omitted field keeps its value.
struct AcmeRequest {
  BODY();
  std::string FIELD(email, optional(text(3, limits::kJoinNameBytesMax)),
                    "Email address for the ACME account. Required for the initial setup.");
  std::string FIELD(directory, optional(text(1, limits::kAcmeUrlBytesMax)),
                    "The CA's ACME directory URL. Required for the initial setup.");
  std::optional<std::string> FIELD(
      ca, optional(text(limits::kSharedChainBytesMax)),
      "PEM-encoded CA certificate used to verify the ACME server. If empty, or omitted when the directory "
      "changes, the system CAs are used.");
  bool FIELD(agree_terms, kOptional,
             "Accept the CA's terms of service. Required when the directory changes.");
  bool FIELD(renew, kOptional, "Obtain a new certificate regardless of when the current one expires.");
  std::optional<std::string> FIELD(
      dns_provider, optional(text(limits::kJoinNameBytesMax)),
      "The lego DNS provider code for DNS-01. If empty, HTTP-01 is used. Setting it also replaces "
      "dns_settings and dns_resolvers.");
  std::vector<std::string> FIELD(
      dns_settings, optional(list_of(text(limits::kAcmeSecretsBytesMax), limits::kAcmeDnsSettingsMax)),
      "The provider's variables, each as NAME=VALUE. They are never returned to users.");
  std::vector<std::string> FIELD(
      dns_resolvers, optional(list_of(text(1, limits::kJoinNameBytesMax), limits::kAcmeDnsResolversMax)),
      "Name servers that resolve the public zone, as host or host:port. Defaults to each load balancer's "
      "own resolvers.");
  std::string FIELD(eab_kid, optional(text(limits::kJoinNameBytesMax)),
                    "The key ID for external account binding. Changing the directory clears the binding.");
  std::string FIELD(eab_key, optional(text(limits::kAcmeUrlBytesMax)),
                    "The base64url-encoded HMAC key for external account binding.");
};

constexpr Route<BalancerList> kListBalancers{"/api/v1/cluster/balancers"};
constexpr Route<BalancerList, BalancerSettingsChange> kChangeBalancerSettings{"/api/v1/cluster/balancers",
                                                                              Method::kPatch};
constexpr Route<> kRemoveBalancer{"/api/v1/cluster/balancers/{name}", Method::kDelete};
constexpr Route<BalancerList, ChainAndKey> kPutSharedCertificate{"/api/v1/cluster/balancer-certificate",
                                                                 Method::kPut};
constexpr Route<> kDeleteSharedCertificate{"/api/v1/cluster/balancer-certificate", Method::kDelete};
constexpr Route<BalancerList, AcmeRequest> kPutAcme{"/api/v1/cluster/balancer-certificate/acme",
                                                    Method::kPut};

}  // namespace patronus::contract
