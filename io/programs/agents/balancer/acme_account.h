// Registers the cluster's account key with an ACME server (RFC 8555 section 7.3). lego 5 registers only keys
// that it has created itself, and lego 4.9 takes the key of a binding only as an argument, which all users
// can read.
#pragma once

#include "core/base/result.h"
#include "io/contract/cluster/balancer_agent.h"

namespace patronus::ctl::balancer {

// Also succeeds if the server has the account already. It blocks for up to a few seconds.
Result<> register_account(const contract::AcmeTask& task);

}  // namespace patronus::ctl::balancer
