// The records about load balancers in kJoinNamespace, from cluster version 3 on. The "front" is all load
// balancers together, as clients see them: their shared host name, virtual IP address and certificate.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/state_view.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/protocols/tls/served.h"
#include "io/services/cluster/records/join_writes.h"

namespace patronus::api {

inline constexpr std::string_view kBalancerPrefix = "balancer.";
// Every enrolment and removal also writes this key, so its revision changes whenever the set of load
// balancers does.
inline constexpr std::string_view kFrontSettingsKey = "front.settings";
inline constexpr std::string_view kFrontCertificateKey = "front.certificate";
inline constexpr std::string_view kRevokedBalancerPrefix = "removed-balancer.";
// These bind each encrypted key to its purpose.
inline constexpr std::string_view kSharedKeyPlace = "balancer-certificate";
inline constexpr std::string_view kAccountKeyPlace = "balancer-acme-account";

struct StoredBalancer {
  std::string address;
  NodeId node;
  std::vector<std::string> names;  // in addition to the shared names in FrontSettings
  std::string credential_hash;
  std::string key_name;  // identifies the key of the load balancer's own certificate

  void serialize(auto& ar) {
    ar(address, limits::kBalancerAddressBytesMax);
    ar(node, limits::kNodeIdBytesMax);
    ar(names, limits::kJoinNamesMax + 1, 1, limits::kJoinNameBytesMax);
    ar(credential_hash, limits::kJoinNameBytesMax);
    ar(key_name, limits::kJoinNameBytesMax);
  }
};
// By name.
[[nodiscard]] std::map<std::string, StoredBalancer> stored_balancers(const StateView& state);
// The hash doesn't depend on the cluster secret, so it stays valid when that is replaced.
[[nodiscard]] std::string balancer_credential_hash(std::string_view credential, auth::Crypto& crypto);

// `id` is a credential's hash or a key's name.
[[nodiscard]] bool is_revoked_balancer(const StateView& state, const std::string& id);
// Adds the revocations to `change`, and deletes old revocations whose certificates have expired.
void revoke_balancer_ids(const StateView& state, const std::vector<std::string>& ids, int64_t now_ms,
                         JoinChange& change);

struct FrontSettings {
  std::string host;
  std::vector<std::string> names;
  std::string virtual_address;  // may have a prefix length

  [[nodiscard]] std::string virtual_ip() const {
    return virtual_address.substr(0, virtual_address.find('/'));
  }
  // The host that clients connect to, or else the virtual IP address; empty if neither is set.
  [[nodiscard]] std::string entrance() const { return host.empty() ? virtual_ip() : host; }
  // The host, and then the other names.
  [[nodiscard]] std::vector<std::string> all_names() const;
  // The names that a CA can validate by HTTP-01: no IP addresses and no wildcards.
  [[nodiscard]] std::vector<std::string> host_names() const;

  void serialize(auto& ar) {
    ar(host, limits::kJoinNameBytesMax);
    ar(names, limits::kJoinNamesMax, 1, limits::kJoinNameBytesMax);
    ar(virtual_address, limits::kBalancerAddressBytesMax);
  }
};
[[nodiscard]] FrontSettings front_settings(const StateView& state);

// Times are the cluster's wall time.
struct StoredAcme {
  std::string email;
  std::string directory;
  std::string ca;
  std::string wrapped_account_key;
  std::string thumbprint;
  int64_t renew_at_ms = 0;  // 0: at once
  uint64_t order = 0;       // differs for each new lock
  std::string lock_holder;
  int64_t lock_until_ms = 0;
  uint32_t failures = 0;  // in a row
  std::string error;
  int64_t retry_at_ms = 0;

  [[nodiscard]] bool is_locked(int64_t now_ms) const {
    return !lock_holder.empty() && now_ms < lock_until_ms;
  }
  // Clears earlier failures, cancels the order in progress, and sets the time of the next renewal.
  void start_afresh(int64_t renewal_ms);

  void serialize(auto& ar) {
    ar(email, limits::kJoinNameBytesMax);
    ar(directory, limits::kAcmeUrlBytesMax);
    ar(ca, limits::kSharedChainBytesMax);
    ar(wrapped_account_key, limits::kJoinRecordBytesMax);
    ar(thumbprint, limits::kJoinNameBytesMax);
    ar(renew_at_ms);
    ar(order);
    ar(lock_holder, limits::kNodeIdBytesMax);
    ar(lock_until_ms);
    ar(failures);
    ar(error, limits::kAcmeErrorBytesMax);
    ar(retry_at_ms);
  }
};

struct FrontCertificate {
  std::string chain;  // empty: there is none
  std::string wrapped_key;
  tls::ServedInfo info;
  std::optional<StoredAcme> acme;

  void serialize(auto& ar) {
    ar(chain, limits::kJoinRecordBytesMax);
    ar(wrapped_key, limits::kJoinRecordBytesMax);
    ar(info.fingerprint, limits::kJoinNameBytesMax);
    ar(info.issuer, limits::kJoinNameBytesMax);
    ar(info.names, limits::kSharedNamesMax, 1, limits::kJoinNameBytesMax);
    ar(info.not_before);
    ar(info.not_after);
    ar(acme);
  }
};
[[nodiscard]] FrontCertificate front_certificate(const StateView& state);
// True if a load balancer may order a certificate: the current one is due for renewal or lacks a name, no
// order is in progress, and the backoff has ended.
[[nodiscard]] bool may_begin_acme(const StateView& state, const FrontCertificate& shared, int64_t now_ms);
// Returns the write that re-encrypts the record's keys with the active cluster secret; nullopt if none is
// needed.
[[nodiscard]] std::optional<BatchOp> rewrapped_shared_certificate(const StateView& state,
                                                                  auth::ClusterSecrets& secrets);

}  // namespace patronus::api
