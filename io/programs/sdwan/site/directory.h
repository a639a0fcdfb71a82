// The files in the state directory of a site's agent. A line is an uplink, and a pair is a policy with the
// site at its other end. The functions throw Stop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/fields.h"
#include "io/contract/sdwan/site_agent.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/outcome.h"
#include "io/storage/file.h"

namespace patronus::ctl::agent {

inline constexpr const char* kSiteDirectory = "/var/lib/patronus-site";

// The agent's identity and options. `site join` writes them.
struct Enrolment {
  BODY();
  std::string FIELD(site);  // the site's id
  std::string FIELD(site_name);
  std::string FIELD(credential);
  std::string FIELD(invitation);  // the invitation's hash, to recognize a repeated join
  std::vector<std::string> FIELD(endpoints);
  routing::RoutingOptions FIELD(routing);
  std::string FIELD(join);  // a random id; each `site join` sets a new one
};

struct LineState {
  BODY();
  std::string FIELD(address);  // the uplink's address, as configured in the cluster
  bool FIELD(is_open);
  std::string FIELD(text);  // where the agent listens for probes, or why it doesn't
  std::optional<bool> FIELD(works, contract::kOptional);  // set only if the agent checks the uplink itself
  std::string FIELD(gateway, contract::kOptional);
  friend bool operator==(const LineState&, const LineState&) = default;
};

// A pair that uses another path than the selected one.
struct Detour {
  BODY();
  std::string FIELD(pair);
  std::string FIELD(path);
  friend bool operator==(const Detour&, const Detour&) = default;
};

struct KnownName {
  BODY();
  std::string FIELD(address);  // host:port
  std::string FIELD(ip);
  friend bool operator==(const KnownName&, const KnownName&) = default;
};

struct PairState {
  BODY();
  std::string FIELD(policy);  // the policy's name; `peer` is a site name
  std::string FIELD(peer);
  std::vector<std::string> FIELD(networks);
  std::string FIELD(path);  // the two uplinks of the path in use; empty if there is none
  std::string FIELD(state);
  std::string FIELD(reason);
  friend bool operator==(const PairState&, const PairState&) = default;
};

// The agent writes this state. `site join`, `site status` and the agent's next run read it.
struct RunState {
  BODY();
  std::string FIELD(join);  // Enrolment::join of the running agent
  bool FIELD(has_reported);
  bool FIELD(is_revoked);
  std::vector<LineState> FIELD(lines);
  routing::RoutingOptions FIELD(routing);  // the options with which the installed routes were set
  std::vector<Detour> FIELD(detours);
  std::vector<std::string> FIELD(silent_pairs);
  std::vector<KnownName> FIELD(names);
  std::string FIELD(version);  // the version of the program that stored the plan
  std::string FIELD(cluster);  // the node and device that the agent uses; empty if it is cut off
  std::vector<std::string> FIELD(problems);
  std::vector<routing::TunnelState> FIELD(tunnels);
  std::vector<PairState> FIELD(pairs);  // a limited number, with the failing pairs first
  uint64_t FIELD(pair_count);
  friend bool operator==(const RunState&, const RunState&) = default;
};

struct Directory {
  std::string path = kSiteDirectory;

  [[nodiscard]] std::string enrolment_file() const { return path + "/agent.json"; }
  // This file holds the credential of a claim until the cluster has responded.
  [[nodiscard]] std::string claim_file() const { return path + "/claim.json"; }
  // This file is missing if the cluster is verified with the system's CAs.
  [[nodiscard]] std::string authorities_file() const { return path + "/ca.crt"; }
  [[nodiscard]] std::string plan_file() const { return path + "/plan.json"; }
  [[nodiscard]] std::string state_file() const { return path + "/state.json"; }
  [[nodiscard]] std::string key_file() const { return path + "/wireguard.key"; }

  // Returns a command line for messages, such as "patronusctl site leave --dir PATH".
  [[nodiscard]] std::string command(const std::string& verb) const;
  // Takes the lock that a running agent holds. Returns nullopt if another process has it.
  [[nodiscard]] std::optional<File> try_lock() const;
  // Both return default values if the file is missing or corrupt.
  [[nodiscard]] RunState state() const;
  [[nodiscard]] contract::PlanChanges plan() const;
};

// nullopt if there is no such file.
[[nodiscard]] std::optional<Enrolment> read_enrolment(const std::string& file);

// Returns the host name, version and routing mode that the agent reports. The `problem` field is left empty.
[[nodiscard]] contract::AgentStatusView status_of(const Enrolment& self);

}  // namespace patronus::ctl::agent
