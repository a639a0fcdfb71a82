#include "io/programs/patronusctl/installer/balancer/enrolment.h"

#include <string_view>

#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/certificates/revoked_nodes.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/installer/balancer/places.h"

namespace patronus::ctl::balancer {

std::optional<Enrolment> stored_enrolment(const char* path) {
  if (!is_there(path)) return std::nullopt;
  auto self = contract::from_json<Enrolment>(std::string_view(or_stop(read_text(path))));
  if (self.credential.empty() || self.key.empty()) {
    throw Stop{kError,
               "'" + std::string(path) + "' is corrupt; delete it and run patronusctl balancer setup"};
  }
  return self;
}

contract::BalancerConfiguration stored_configuration() {
  return contract::from_json<contract::BalancerConfiguration>(
      std::string_view(read_text(kClusterFile).value_or("")));
}

Question signed_by(const Enrolment& self, Question request) {
  request.headers.push_back("Authorization: Balancer " + self.credential);
  request.is_safe_to_repeat = true;
  return request;
}

std::vector<std::string> node_addresses(const contract::BalancerConfiguration& cluster) {
  std::vector<std::string> addresses;
  addresses.reserve(cluster.nodes.size());
  for (const contract::Machine& node : cluster.nodes) addresses.push_back(node.address);
  return addresses;
}

bool says_removed(const HttpReply& reply) {
  return reply.status == 401 && problem_of(reply).code == "balancer_removed";
}

std::string failure_of(const HttpReply& reply) {
  if (reply.status == 0) return reply.error;
  const std::string detail = problem_of(reply).detail;
  return detail.empty() ? "a node responded with HTTP status " + std::to_string(reply.status) : detail;
}

HttpClient client_of_nodes(Duration timeout) {
  // If the revocation lists are unusable, connect without them: the client must still be able to fetch new
  // lists.
  const auto revoked = read_revoked_nodes("", kAuthoritiesFile);
  return {kAuthoritiesFile, timeout, revoked.ok() ? *revoked : nullptr};
}

HttpReply Nodes::ask(const Question& request) const {
  HttpReply last;
  last.error = std::string(kNodesFile) + " does not list any nodes; run patronusctl balancer setup";
  HttpClient client = client_of_nodes(timeout);
  for (const std::string& address : addresses) {
    last = client.ask("https://" + address, request);
    if (last.status == 0) last.error = address + " is unreachable: " + last.error;
    if (last.status != 0 && last.status < 500 && problem_of(last).code != "unknown_balancer") break;
  }
  return last;
}

}  // namespace patronus::ctl::balancer
