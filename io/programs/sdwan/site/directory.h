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
  std::string site = {};  // its id
  std::string site_name = {};
  std::string credential = {};
  std::string invitation = {};  // a hash, by which a repeated join is recognized
  std::vector<std::string> endpoints = {};
  routing::RoutingOptions routing = {};
  std::string join = {};  // random, and another one after each site join

  contract::Object table() {
    return {{"site", site},
            {"site_name", site_name},
            {"credential", credential},
            {"invitation", invitation},
            {"endpoints", endpoints},
            {"routing", routing},
            {"join", join}};
  }
};

struct LineState {
  std::string address = {};  // the endpoint's
  bool is_open = false;
  std::string text = {};           // where it answers probes, or why it doesn't
  std::optional<bool> works = {};  // if the agent measures it, like the next
  std::string gateway = {};

  contract::Object table() {
    return {{"address", address},
            {"is_open", is_open},
            {"text", text},
            {"works", works, contract::kOptional},
            {"gateway", gateway, contract::kOptional}};
  }
  friend bool operator==(const LineState&, const LineState&) = default;
};

// A pair that uses another path than the selected one.
struct Detour {
  std::string pair = {};
  std::string path = {};

  contract::Object table() { return {{"pair", pair}, {"path", path}}; }
  friend bool operator==(const Detour&, const Detour&) = default;
};

struct KnownName {
  std::string address = {};  // host:port
  std::string ip = {};

  contract::Object table() { return {{"address", address}, {"ip", ip}}; }
  friend bool operator==(const KnownName&, const KnownName&) = default;
};

struct PairState {
  std::string policy = {};  // names
  std::string peer = {};
  std::vector<std::string> networks = {};
  std::string path = {};  // its two lines; empty if it has none
  std::string state = {};
  std::string reason = {};

  contract::Object table() {
    return {{"policy", policy}, {"peer", peer},   {"networks", networks},
            {"path", path},     {"state", state}, {"reason", reason}};
  }
  friend bool operator==(const PairState&, const PairState&) = default;
};

// Written by the agent, for site join, site status and its own next start.
struct RunState {
  std::string join = {};  // of the enrolment that it runs with
  bool has_reported = false;
  bool is_revoked = false;
  std::vector<LineState> lines = {};
  routing::RoutingOptions routing = {};  // of the routes that are in place
  std::vector<Detour> detours = {};
  std::vector<std::string> silent_pairs = {};
  std::vector<KnownName> names = {};
  std::string version = {};  // of the program that has stored the plan
  std::string cluster = {};  // how it reaches a node; empty if it doesn't
  std::vector<std::string> problems = {};
  std::vector<routing::TunnelState> tunnels = {};
  std::vector<PairState> pairs = {};  // some, those with a reason first
  uint64_t pair_count = 0;

  contract::Object table() {
    return {{"join", join},
            {"has_reported", has_reported},
            {"is_revoked", is_revoked},
            {"lines", lines},
            {"routing", routing},
            {"detours", detours},
            {"silent_pairs", silent_pairs},
            {"names", names},
            {"version", version},
            {"cluster", cluster},
            {"problems", problems},
            {"tunnels", tunnels},
            {"pairs", pairs},
            {"pair_count", pair_count}};
  }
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
