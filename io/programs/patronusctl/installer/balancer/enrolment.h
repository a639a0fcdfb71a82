// What an enrolled load balancer remembers, and how it asks the nodes.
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
  std::string FIELD(node);  // on this machine; may be empty
  std::string FIELD(credential);
  // Of its own certificate, in PEM form.
  std::string FIELD(key);
  std::string FIELD(request);
};

// nullopt if there is no such file. Throws Stop if it can't be read.
[[nodiscard]] std::optional<Enrolment> stored_enrolment(const char* path);
// The configuration that the files follow; without nodes if there is none.
[[nodiscard]] contract::BalancerConfiguration stored_configuration();

[[nodiscard]] Question signed_by(const Enrolment& self, Question request);
[[nodiscard]] std::vector<std::string> node_addresses(const contract::BalancerConfiguration& cluster);
// Whether a node says so for certain. One that lags may only not know this load balancer.
[[nodiscard]] bool says_removed(const HttpReply& reply);
// What has gone wrong with a request, in one line.
[[nodiscard]] std::string failure_of(const HttpReply& reply);

// It verifies the nodes as HAProxy does, with the revocations that the file has now.
[[nodiscard]] HttpClient client_of_nodes(Duration timeout);

// Asks nodes one after the other, until one gives an answer that another wouldn't change.
struct Nodes {
  std::vector<std::string> addresses;
  Duration timeout;

  [[nodiscard]] HttpReply ask(const Question& request) const;
};

}  // namespace patronus::ctl::balancer
