// The files of a site's agent. The functions throw Stop.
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

// Written by site join.
struct Enrolment {
  BODY();
  std::string FIELD(site);  // its id
  std::string FIELD(site_name);
  std::string FIELD(credential);
  std::string FIELD(invitation);  // a hash, by which a repeated join is recognized
  std::vector<std::string> FIELD(endpoints);
  routing::RoutingOptions FIELD(routing);
  std::string FIELD(join);  // random, and another one after each site join
};

struct LineState {
  BODY();
  std::string FIELD(address);  // the endpoint's
  bool FIELD(is_open);
  std::string FIELD(text);                                // where it answers probes, or why it doesn't
  std::optional<bool> FIELD(works, contract::kOptional);  // if the agent measures it, like the next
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
  std::string FIELD(policy);  // names
  std::string FIELD(peer);
  std::vector<std::string> FIELD(networks);
  std::string FIELD(path);  // its two lines; empty if it has none
  std::string FIELD(state);
  std::string FIELD(reason);
  friend bool operator==(const PairState&, const PairState&) = default;
};

// Written by the agent, for site join, site status and its own next start.
struct RunState {
  BODY();
  std::string FIELD(join);  // of the enrolment that it runs with
  bool FIELD(has_reported);
  bool FIELD(is_revoked);
  std::vector<LineState> FIELD(lines);
  routing::RoutingOptions FIELD(routing);  // of the routes that are in place
  std::vector<Detour> FIELD(detours);
  std::vector<std::string> FIELD(silent_pairs);
  std::vector<KnownName> FIELD(names);
  std::string FIELD(version);  // of the program that has stored the plan
  std::string FIELD(cluster);  // how it reaches a node; empty if it doesn't
  std::vector<std::string> FIELD(problems);
  std::vector<routing::TunnelState> FIELD(tunnels);
  std::vector<PairState> FIELD(pairs);  // some, those with a reason first
  uint64_t FIELD(pair_count);
  friend bool operator==(const RunState&, const RunState&) = default;
};

struct Directory {
  std::string path = kSiteDirectory;

  [[nodiscard]] std::string enrolment_file() const { return path + "/agent.json"; }
  // The credential of a claim whose response hasn't arrived.
  [[nodiscard]] std::string claim_file() const { return path + "/claim.json"; }
  // Missing if the system's authorities verify the cluster.
  [[nodiscard]] std::string authorities_file() const { return path + "/ca.crt"; }
  [[nodiscard]] std::string plan_file() const { return path + "/plan.json"; }
  [[nodiscard]] std::string state_file() const { return path + "/state.json"; }
  [[nodiscard]] std::string key_file() const { return path + "/wireguard.key"; }

  // The verb with this directory's option, for messages.
  [[nodiscard]] std::string command(const std::string& verb) const;
  // Held by the running agent. nullopt if another process has it.
  [[nodiscard]] std::optional<File> try_lock() const;
  // A missing or damaged file has the defaults.
  [[nodiscard]] RunState state() const;
  [[nodiscard]] contract::PlanChanges plan() const;
};

// nullopt if there is no such file.
[[nodiscard]] std::optional<Enrolment> read_enrolment(const std::string& file);

// What the agent tells the cluster about itself, without a problem.
[[nodiscard]] contract::AgentStatusView status_of(const Enrolment& self);

}  // namespace patronus::ctl::agent
