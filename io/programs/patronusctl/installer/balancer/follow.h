// Makes the files and services of a load balancer follow the cluster. The functions throw Stop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/balancer_agent.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/programs/patronusctl/installer/balancer/plan.h"
#include "io/storage/file.h"

namespace patronus::ctl::balancer {

// Takes an exclusive lock on the load balancer's files, and blocks until it is available. Closing the
// returned file releases the lock.
[[nodiscard]] File lock_files();

// The result of applying the cluster's configuration to this machine.
struct Followed {
  Rows written;
  uint16_t redis_port = 0;
  std::vector<std::string> problems;  // what is left out, and why
};

// Certificates that have just been fetched.
struct Fetched {
  std::optional<contract::OwnCertificate> own = {};
  std::optional<contract::SharedCertificate> shared = {};
};
[[nodiscard]] bool lacks_own_certificate(const Wanted& cluster);
[[nodiscard]] bool lacks_shared_certificate(const Wanted& cluster);
// While the CA is being replaced: whether the load balancer's certificate is from the old CA, and must be
// reissued now.
[[nodiscard]] bool has_retired_certificate(const Wanted& cluster);
// Whether HAProxy has loaded everything that the current step of the CA replacement requires.
[[nodiscard]] bool has_applied_authority_change(const Wanted& cluster);
[[nodiscard]] contract::OwnCertificate fetch_own_certificate(const Enrolment& self, const Nodes& nodes);
[[nodiscard]] contract::SharedCertificate fetch_shared_certificate(const Enrolment& self, const Nodes& nodes);

// Throws Stop if `revocations` is empty: HAProxy can't start without a certificate revocation list.
void require_revocations(const std::string& revocations);
// Writes HAProxy's files. The caller then reloads or restarts HAProxy. If the load balancer isn't enrolled,
// only `self.key` is set.
void write_haproxy_files(const Enrolment& self, const Wanted& cluster, const Fetched& fetched,
                         Followed& result);
// Writes keepalived's file, and starts, reloads or stops it.
void follow_with_keepalived(const Enrolment& self, const Wanted& cluster, Followed& result);
// Gives up the virtual address, and forgets the enrolment.
void leave_cluster();

}  // namespace patronus::ctl::balancer
