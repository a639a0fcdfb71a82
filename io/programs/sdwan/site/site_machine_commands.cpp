// patronusctl site join, agent, status and leave: the commands that run on a site's machine.
#include "io/programs/patronusctl/client/commands.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "core/base/types.h"
#include "io/base/json/writer.h"
#include "io/base/random_word.h"
#include "io/base/unicode.h"
#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/router.h"
#include "io/programs/sdwan/site/agent.h"
#include "io/programs/sdwan/site/claim.h"
#include "io/programs/sdwan/site/directory.h"
#include "io/programs/sdwan/site/machine.h"

namespace patronus::ctl {
namespace agent {
namespace {

constexpr std::chrono::seconds kFirstReportTimeout{40};

constexpr const char* kSiteService = "patronus-site";
constexpr const char* kCopiedUnit = "/etc/systemd/system/patronus-site.service";
constexpr std::string_view kCopyHeading = "# Copied by patronusctl site join.\n";
constexpr const char* kDropIns = "/etc/systemd/system/patronus-site.service.d";
constexpr const char* kTunnelDropIn = "/etc/systemd/system/patronus-site.service.d/wireguard.conf";
constexpr std::string_view kTunnelSettings = R"(# Written by patronusctl site join --wireguard.
# wireguard-go needs the TUN device and a place for its sockets, and its tunnels outlive a restart of the agent.
[Service]
PrivateDevices=no
DevicePolicy=closed
DeviceAllow=/dev/net/tun rw
RuntimeDirectory=wireguard
RuntimeDirectoryPreserve=yes
KillMode=process
)";

bool is_unit_copied() { return read_text(kCopiedUnit).value_or("").starts_with(kCopyHeading); }

// True if systemd runs the agent of this directory, which it does only for the default directory.
bool has_service(const Directory& directory) { return directory.path == kSiteDirectory && has_systemd(); }

// Makes sure that systemd knows the unit. If no package has installed it, copies it from the unpacked
// tarball.
void install_service(bool has_tunnels) {
  if (has_tunnels) or_stop(make_directory(kDropIns, 0755));
  or_stop(has_tunnels ? write_file(kTunnelDropIn, kTunnelSettings, kPublic, IfThere::kReplace)
                      : remove_file(kTunnelDropIn));
  systemctl({"daemon-reload"}, "can't reload the systemd configuration: ");
  if (systemctl_agrees({"cat", kSiteService})) return;
  std::error_code ignored;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  std::string unit =
      read_text(program.parent_path().parent_path() / "lib/systemd/system/patronus-site.service")
          .value_or("");
  const size_t from = unit.find("\nExecStart=");
  // The service has a private /tmp, so it couldn't run a program from there.
  const bool is_lasting =
      !program.string().starts_with("/tmp/") && !program.string().starts_with("/var/tmp/");
  if (from == std::string::npos || !is_lasting || shell_quoted(program) != program.string()) {
    throw Stop{
        kError,
        "the patronus-site service is not installed; install the patronus package, or unpack the tarball "
        "with tar -xf FILE -C /usr/local --strip-components 1"};
  }
  unit.replace(from, unit.find('\n', from + 1) - from, "\nExecStart=" + program.string() + " site agent");
  or_stop(write_file(kCopiedUnit, std::string(kCopyHeading) + unit, kPublic, IfThere::kRefuse));
  systemctl({"daemon-reload"}, "can't reload the systemd configuration: ");
}

void restart_service() {
  systemctl({"enable", kSiteService}, "can't enable the service: ");
  systemctl({"restart", kSiteService}, "can't start the agent: ");
}

void remove_service() {
  if (!systemctl_agrees({"cat", kSiteService})) return;
  systemctl({"disable", "--now", kSiteService}, "can't stop the service: ");
  // The unit of a revoked agent is in the failed state.
  (void)systemctl_agrees({"reset-failed", kSiteService});
  or_stop(remove_file(kTunnelDropIn));
  if (is_unit_copied()) or_stop(remove_file(kCopiedUnit));
}

struct SiteStatus {
  BODY();
  std::string FIELD(site);
  std::string FIELD(name);
  bool FIELD(is_running);
  RunState state = {};
  ROW("is_revoked", state.is_revoked);
  ROW("cluster", state.cluster, contract::kOrNull);
  ROW("routing", state.routing);
  ROW("problems", state.problems);
  ROW("lines", state.lines);
  ROW("tunnels", state.tunnels);
  ROW("pairs", state.pairs);
  ROW("pair_count", state.pair_count);
};

void print_site_status(const SiteStatus& status) {
  const RunState& state = status.state;
  Rows head{{"site", status.name},
            {"agent", status.is_running  ? "running"
                      : state.is_revoked ? "revoked"
                                         : "not running; showing the last known state"},
            {"cluster", state.cluster.empty() ? "unreachable; using the last known plan" : state.cluster},
            {"routing", routing::describe(state.routing)}};
  for (const std::string& problem : state.problems) head.emplace_back("problem", problem);
  print_rows(head);
  Table lines;
  for (const LineState& line : state.lines)
    lines.push_back({line.address,
                     !line.works   ? "-"
                     : *line.works ? "up"
                                   : "down",
                     shown(line.gateway), line.text});
  print_table_section({"UPLINK", "STATE", "GATEWAY", "DETAILS"}, lines);
  Table tunnels;
  for (const routing::TunnelState& tunnel : state.tunnels)
    tunnels.push_back(
        {tunnel.device, tunnel.peer, shown(tunnel.endpoint), tunnel.has_handshake ? "yes" : "never"});
  print_table_section({"TUNNEL", "PEER", "ENDPOINT", "HANDSHAKE"}, tunnels);
  Table pairs;
  for (const PairState& pair : state.pairs)
    pairs.push_back(
        {pair.policy, pair.peer, shown(pair.networks), shown(pair.path), pair.state, shown(pair.reason)});
  std::ranges::sort(pairs);
  print_table_section({"POLICY", "PEER", "NETWORKS", "PATH", "STATE", "REASON"}, pairs);
  if (state.pair_count > pairs.size())
    print_line("and " + std::to_string(state.pair_count - pairs.size()) + " more pairs");
}

// Reads only the files of this machine's agent. Returns the exit code, or throws Stop.
int show_site_status(const Directory& directory, Printer printer) {
  const std::optional<Enrolment> self = read_enrolment(directory.enrolment_file());
  if (!self)
    throw Stop{kError,
               "this machine has not joined a site; run " + directory.command("join") + " INVITATION"};
  const SiteStatus status{self->site, self->site_name, !directory.try_lock(), directory.state()};
  printer.result(contract::to_json(status), [&] { print_site_status(status); });
  return status.is_running ? kOk : kError;
}

struct JoinOptions {
  std::string invitation;
  std::string site;
  Directory directory;
  routing::RoutingOptions routing;
};

// True if the option is on the command line. Environment variables are ignored, since those of an operator's
// shell aren't meant for the service.
bool was_typed(const Connection& connection, const std::string& option) {
  return (" " + connection.flags).contains(" " + option);
}

std::vector<std::string> usable_endpoints(std::vector<std::string> endpoints) {
  for (std::string& endpoint : endpoints) or_stop(complete_endpoint(endpoint), "", kUsage);
  return endpoints;
}

bool names_site(const std::string& typed, const Enrolment& self) {
  return typed.empty() || typed == self.site || folded(without_stray_spaces(typed)) == folded(self.site_name);
}

// Claims a site unless this machine already has it by this invitation.
Enrolment enrolment_for(const Connection& connection, const JoinOptions& options,
                        std::optional<auth::SiteInvitationText> invitation,
                        const routing::RoutingOptions& routing) {
  const Directory& directory = options.directory;
  std::optional<Enrolment> self = read_enrolment(directory.enrolment_file());
  const bool has_endpoints = was_typed(connection, "--endpoint");
  const std::string authorities = was_typed(connection, "--ca") ? or_stop(read_text(connection.ca)) : "";
  const RunState state = directory.state();
  const bool is_revoked = self && state.is_revoked && state.join == self->join;
  if (invitation && (!self || is_revoked || self->invitation != hash_of(*invitation))) {
    invitation->endpoints = usable_endpoints(has_endpoints ? connection.endpoints : invitation->endpoints);
    if (!authorities.empty()) invitation->authorities = authorities;
    if (self && !is_revoked)
      print_warning("this machine was previously the agent for site " + self->site_name);
    return claim_site(directory, *invitation, options.site, routing, connection.request_timeout());
  }
  if (!self) throw Stop{kUsage, "an invitation is required; create one with patronusctl site invite"};
  if (!names_site(options.site, *self))
    throw Stop{kConflict, "this machine is already the agent for site " + self->site_name + "; run " +
                              directory.command("leave") + " first"};
  if (has_endpoints) self->endpoints = usable_endpoints(connection.endpoints);
  if (!authorities.empty())
    or_stop(write_file(directory.authorities_file(), authorities, kPrivate, IfThere::kReplace));
  if (self->routing != routing)
    print_warning("changing the routing options; previously: " + routing::describe(self->routing));
  self->routing = routing;
  return std::move(*self);
}

RunState await_first_report(const Directory& directory, const Enrolment& self) {
  RunState state;
  wait_until("the agent has reached the cluster", kSiteService, kFirstReportTimeout, [&] {
    state = directory.state();
    return state.join == self.join && (state.has_reported || state.is_revoked);
  });
  if (state.is_revoked)
    throw Stop{kNotAllowed,
               "the cluster has revoked this agent; join with a new invitation from patronusctl site invite"};
  return state;
}

void print_join_result(Printer printer, const Directory& directory, const Enrolment& self,
                       const std::optional<RunState>& state) {
  const std::vector<LineState> lines = state ? state->lines : std::vector<LineState>();
  if (printer.is_json()) {
    std::string text;
    json::Writer out(text);
    out.begin_object()
        .field("site", self.site)
        .field("name", self.site_name)
        .field("directory", directory.path);
    out.field("service_runs", state.has_value());
    contract::write(out.key("routing"), self.routing);
    out.key("lines").begin_array();
    for (const LineState& line : lines) contract::write(out, line);
    out.finish();
    return print_line(text);
  }
  Rows rows{{"site", self.site_name}};
  for (const LineState& line : lines) rows.emplace_back("uplink", line.address + " " + line.text);
  if (state && lines.empty())
    rows.emplace_back("uplink", "none yet; the agent picks up uplinks as they are added to the site");
  rows.emplace_back("routing", routing::describe(self.routing));
  print_rows(rows);
  for (const std::string& problem : state ? state->problems : std::vector<std::string>()) {
    if (!problem.starts_with("uplink ")) print_warning(problem);
  }
  if (state)
    return print_line(
        "The patronus-site service now keeps this machine in sync with the cluster. Run journalctl -u "
        "patronus-site to view its logs.");
  print_line(directory.try_lock() ? "No service was installed. Start the agent and keep it running:"
                                  : "Restart the running agent to apply the changes:");
  print_line("  " + directory.command("agent"));
}

int join_as_site(const Connection& connection, const JoinOptions& options) {
  const Directory& directory = options.directory;
  const routing::RoutingOptions routing = routing::checked(options.routing);
  std::optional<auth::SiteInvitationText> invitation;
  if (!options.invitation.empty()) invitation = read_invitation(options.invitation);
  if (directory.path == kSiteDirectory && ::geteuid() != 0)
    throw Stop{kError, "run this as root, or pass --dir DIRECTORY to run an agent without the service"};
  // Do the local steps that can fail before the claim, which uses up the invitation.
  if (has_service(directory)) install_service(routing.wireguard);
  or_stop(make_directory(directory.path));
  if (routing.wireguard && !is_there(directory.key_file())) create_tunnel_key(directory.key_file());
  Enrolment self = enrolment_for(connection, options, std::move(invitation), routing);
  self.join = to_hex(random_word());
  or_stop(write_file(directory.enrolment_file(), contract::to_json(self), kPrivate, IfThere::kReplace));
  or_stop(remove_file(directory.claim_file()));
  std::optional<RunState> state;
  if (has_service(directory)) {
    restart_service();
    state = await_first_report(directory, self);
  }
  print_join_result(connection.printer, directory, self, state);
  return kOk;
}

int be_site_agent(const Connection&, const Directory& directory) { return run_site_agent(directory); }

int leave_as_site(const Directory& directory, Printer printer) {
  const std::optional<Enrolment> self = read_enrolment(directory.enrolment_file());
  if (!self)
    throw Stop{kError,
               "this machine has not joined a site: '" + directory.enrolment_file() + "' does not exist"};
  if (has_service(directory)) remove_service();
  const std::optional<File> lock = directory.try_lock();
  if (!lock)
    throw Stop{kConflict, "an agent is still running in directory '" + directory.path + "'; stop it first"};
  const RunState state = directory.state();
  or_stop(routing::remove_routes(state.routing), "can't remove the routes: ");
  for (const std::string& file :
       {directory.plan_file(), directory.state_file(), directory.claim_file(), directory.key_file(),
        directory.authorities_file(), directory.enrolment_file()})
    or_stop(remove_file(file));
  std::string text;
  if (printer.is_json()) {
    json::Writer(text).begin_object().field("site", self->site).field("name", self->site_name).finish();
  } else {
    text = "This machine is no longer the agent for site " + for_terminal(self->site_name) + ".";
    if (!state.is_revoked) text += " To revoke its access, run patronusctl site revoke " + self->site;
  }
  print_line(text);
  return kOk;
}

}  // namespace
}  // namespace agent

void add_site_machine_commands(const Verb& top) {
  const Verb verbs = top.group("site");
  auto& join = top.keep<agent::JoinOptions>();
  const Verb join_verb = verbs.add(
      "join",
      "Set up this machine as a site's agent and start the patronus-site service. Run it again to change "
      "options; omitted options revert to their defaults. --endpoint and --ca override the values in the "
      "invitation.",
      {agent::join_as_site, join},
      {Option("INVITATION", join.invitation,
              "invitation from site invite, a file containing it, or - for standard input; required only the "
              "first time")
           .required(false),
       {"--site", join.site,
        "site name or ID [the only site in the invitation, or the site matching this machine's address]"},
       Option("--dir", join.directory.path,
              "agent state directory; no service is installed for a non-default directory")
           .with_default()});
  routing::add_routing_options(join_verb, join.routing);

  auto& directory = top.keep<agent::Directory>();
  const Option directory_option =
      Option("--dir", directory.path, "agent state directory, as passed to site join").with_default();
  verbs.add("agent",
            "Run the site agent, which responds to probes on all uplinks and routes traffic according to the "
            "site's policies. Used by the patronus-site service. Exits with code 5 if the agent is revoked.",
            {agent::be_site_agent, directory}, {directory_option});
  verbs.add("status",
            "Show the local agent's uplinks, tunnels and routes, even if the cluster is unreachable. Exits "
            "with code 1 if the agent is not running.",
            {agent::show_site_status, directory}, {directory_option});
  verbs.add("leave", "Stop the agent on this machine and remove its routes, tunnels and credential.",
            {agent::leave_as_site, directory}, {directory_option});
}

}  // namespace patronus::ctl
