// An enrolled load balancer is registered with the cluster, and fetches its configuration from the nodes.
// This file has its stored identity, the Enrolment, and its client for the nodes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/contract/fields.h"
#include "io/programs/patronusctl/client/http_client.h"

namespace patronus::ctl::balancer {

struct Enrolment {
  BODY();
  std::string FIELD(name);
  std::string FIELD(address);
  std::string FIELD(node);  // the id of the node on this machine, if there is one
  std::string FIELD(credential);
  // The private key and the signing request for the load balancer's own certificate, in PEM form.
  std::string FIELD(key);
  std::string FIELD(request);
};

// nullopt if there is no such file. Throws Stop if it can't be read.
[[nodiscard]] std::optional<Enrolment> stored_enrolment(const char* path);
// The cluster's configuration that was last applied on this machine. Its list of nodes is empty if none is
// stored.
[[nodiscard]] contract::BalancerConfiguration stored_configuration();

// Adds the load balancer's credential to the request, and marks the request as safe to repeat.
[[nodiscard]] Question signed_by(const Enrolment& self, Question request);
[[nodiscard]] std::vector<std::string> node_addresses(const contract::BalancerConfiguration& cluster);
// Whether the response confirms that this load balancer was removed. "Unknown" doesn't count, because a
// lagging node may not have seen the enrolment yet.
[[nodiscard]] bool says_removed(const HttpReply& reply);
// What has gone wrong with a request, in one line.
[[nodiscard]] std::string failure_of(const HttpReply& reply);

// Returns a client that verifies the nodes' certificates with HAProxy's CA file and current revocation list.
[[nodiscard]] HttpClient client_of_nodes(Duration timeout);

// Sends a request to each node in turn. It moves on if a node is unreachable, returns a 5xx status, or
// doesn't know this load balancer.
struct Nodes {
  std::vector<std::string> addresses;
  Duration timeout;

  [[nodiscard]] HttpReply ask(const Question& request) const;
};

}  // namespace patronus::ctl::balancer
