// Manages the directory of a cluster's certificate authority, and issues certificates from it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"

namespace patronus::ctl {

// The validity of a new certificate.
struct Lifetime {
  int64_t days = 0;
  // RFC 3339. Empty: an hour ago, for clocks that are behind.
  std::string not_before;
  std::string not_after;  // RFC 3339; empty: `days` from now
};

struct InitOptions {
  std::string directory;
  std::string name;      // name of the authority; empty: a generated one
  std::string list_url;  // default for certificates issued later; empty: see authority.cpp
  Lifetime lifetime;
};

struct IssueOptions {
  std::string directory;
  std::string out;   // empty: the authority's directory
  std::string node;  // set this for a node's certificate: its id, or kAnyReplica
  std::string host;  // or this for another server, such as a load balancer
  std::vector<std::string> names;
  std::string list_url;  // empty: see authority.cpp
  Lifetime lifetime;
};

struct ProvisionOptions {
  std::string directory;
  // For the files that nodes and load balancers need, which are all but the authority's keys. Empty:
  // `directory`.
  std::string out;
  std::vector<std::string> nodes;
  std::vector<std::string> hosts;
  std::vector<std::string> names;  // additional names in every certificate
  std::vector<std::string>
      replica_names;  // with any, there is a certificate for replicas, which has these too
};

inline constexpr int64_t kAuthorityDays = 3650;
inline constexpr int64_t kLeafDays = 365;
inline constexpr int64_t kRenewDays = 90;  // provisioning renews when fewer days are left

// Paths with descriptions.
using MadeFiles = std::vector<std::pair<std::string, std::string>>;
// Creates an authority with the defaults, unless the directory has one. A cluster secret that is there stays;
// otherwise it gets `secret`, or a new one. `option` is how the user names the directory. Throws Stop.
MadeFiles provide_authority(const std::string& directory, const std::string& option,
                            const std::string& secret = "");
// What provision() does, without its output.
MadeFiles provision_files(const ProvisionOptions& options);

// These functions print the result and return the exit code, or throw Stop.
[[nodiscard]] int init_authority(const InitOptions& options, Printer printer);
[[nodiscard]] int issue_certificate(const IssueOptions& options, Printer printer);
// Issues a certificate again with a new key. It has the names of the old one and those in `options`.
[[nodiscard]] int renew_certificate(IssueOptions options, Printer printer);
// Creates everything that is missing for a cluster and replaces certificates that expire soon. Does nothing
// if all is there, so scripts can call it at every start.
[[nodiscard]] int provision(const ProvisionOptions& options, Printer printer);
// Returns kDegraded if a certificate has expired or expires soon.
[[nodiscard]] int show_certificates(const std::vector<std::string>& paths, Printer printer);

}  // namespace patronus::ctl
