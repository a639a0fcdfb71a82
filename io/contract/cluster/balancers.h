// What operators ask and set about load balancers. balancer_agent.h has the requests of their agents.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/balancer_limits.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/contract/route.h"

namespace patronus::contract {

// A missing field stays as it is.
struct BalancerSettingsChange {
  std::optional<std::string> host = {};
  std::optional<std::vector<std::string>> names = {};
  std::optional<std::string> virtual_address = {};

  Object table() {
    return {{"host", host, optional(text(limits::kJoinNameBytesMax)),
             "The name that clients use, such as dashboard.example.org. Empty: none."},
            {"names", names, optional(list_of(text(1, limits::kJoinNameBytesMax), limits::kJoinNamesMax)),
             "Other names and addresses that clients use."},
            {"virtual_address", virtual_address, optional(text(limits::kJoinNameBytesMax)),
             "An unused address in the load balancers' network: 192.0.2.10 or 192.0.2.10/24. Empty: none."}};
  }
};

// In PEM form.
struct ChainAndKey {
  std::string chain = {};
  std::string key = {};

  Object table() {
    return {{"chain", chain, text(1, limits::kSharedChainBytesMax), "The certificate, and then its issuers."},
            {"key", key, text(1, limits::kSharedKeyBytesMax), "Its private key, not encrypted."}};
  }
};

// A missing field stays as it is.
struct AcmeWanted {
  std::string email = {};
  std::string directory = {};
  std::optional<std::string> ca = {};
  bool agree_terms = false;
  bool renew = false;
  std::optional<std::string> dns_provider = {};
  std::vector<std::string> dns_settings = {};
  std::vector<std::string> dns_resolvers = {};
  std::string eab_kid = {};
  std::string eab_key = {};

  Object table() {
    constexpr auto kNew = [](Schema schema) { return since(protocol::kAcmeOptions, optional(schema)); };
    return {
        {"email", email, optional(text(3, limits::kJoinNameBytesMax)), "Of the account. Required at first."},
        {"directory", directory, optional(text(1, limits::kAcmeUrlBytesMax)),
         "The URL of the authority's directory. Required at first."},
        {"ca", ca, optional(text(limits::kSharedChainBytesMax)),
         "Verifies that server, in PEM. Empty, or missing with another directory: the system's authorities "
         "do."},
        {"agree_terms", agree_terms, kOptional,
         "You accept the authority's terms of service. Required with another directory."},
        {"renew", renew, kOptional, "Obtains another certificate, however long the present one lasts."},
        {"dns_provider", dns_provider, kNew(text(limits::kJoinNameBytesMax)),
         "The code of a DNS provider of lego, for DNS-01. Empty: HTTP-01. It replaces the next two fields "
         "too."},
        {"dns_settings", dns_settings,
         kNew(list_of(text(limits::kAcmeSecretsBytesMax), limits::kAcmeDnsSettingsMax)),
         "The provider's variables, each as NAME=VALUE. No route for users shows them again."},
        {"dns_resolvers", dns_resolvers,
         kNew(list_of(text(1, limits::kJoinNameBytesMax), limits::kAcmeDnsResolversMax)),
         "Name servers that see the public zone, as host or host:port. Default: those of each load "
         "balancer."},
        {"eab_kid", eab_kid, kNew(text(limits::kJoinNameBytesMax)),
         "The key id for external account binding. Another directory drops the binding."},
        {"eab_key", eab_key, kNew(text(limits::kAcmeUrlBytesMax)), "Its HMAC key, in base64url."}};
  }
};

constexpr Route<BalancerList> kListBalancers{"/api/v1/cluster/balancers"};
constexpr Route<BalancerList, BalancerSettingsChange> kChangeBalancerSettings{"/api/v1/cluster/balancers",
                                                                              Method::kPatch};
constexpr Route<> kRemoveBalancer{"/api/v1/cluster/balancers/{name}", Method::kDelete};
constexpr Route<BalancerList, ChainAndKey> kPutSharedCertificate{"/api/v1/cluster/balancer-certificate",
                                                                 Method::kPut};
constexpr Route<> kDeleteSharedCertificate{"/api/v1/cluster/balancer-certificate", Method::kDelete};
constexpr Route<BalancerList, AcmeWanted> kPutAcme{"/api/v1/cluster/balancer-certificate/acme", Method::kPut};

}  // namespace patronus::contract
