// The files of a site's agent. The functions throw Stop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/fields.h"
#include "io/contract/sdwan/site_agent.h"
#include "io/programs/agents/routing/options.h"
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
  std::string text = {};  // where it answers probes, or why it doesn't

  contract::Object table() { return {{"address", address}, {"is_open", is_open}, {"text", text}}; }
  friend bool operator==(const LineState&, const LineState&) = default;
};

// A pair that uses another path than the selected one.
struct Detour {
  std::string pair = {};
  std::string path = {};

  contract::Object table() { return {{"pair", pair}, {"path", path}}; }
  friend bool operator==(const Detour&, const Detour&) = default;
};

// Written by the agent, for site join and for its own next start.
struct RunState {
  std::string join = {};  // of the enrolment that it runs with
  bool has_reported = false;
  bool is_revoked = false;
  std::vector<LineState> lines = {};
  routing::RoutingOptions routing = {};  // of the routes that are in place
  std::vector<Detour> detours = {};

  contract::Object table() {
    return {{"join", join},   {"has_reported", has_reported}, {"is_revoked", is_revoked},
            {"lines", lines}, {"routing", routing},           {"detours", detours}};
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
