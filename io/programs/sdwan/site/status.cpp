#include "io/programs/sdwan/site/status.h"

#include <algorithm>
#include <optional>
#include <string>

#include "io/contract/codec.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/sdwan/commands/tables.h"

namespace patronus::ctl::agent {
namespace {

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

}  // namespace

int show_site_status(const Directory& directory, Printer printer) {
  const std::optional<Enrolment> self = read_enrolment(directory.enrolment_file());
  if (!self)
    throw Stop{kError,
               "this machine has not joined a site; run " + directory.command("join") + " INVITATION"};
  const SiteStatus status{self->site, self->site_name, !directory.try_lock(), directory.state()};
  printer.result(contract::to_json(status), [&] { print_site_status(status); });
  return status.is_running ? kOk : kError;
}

}  // namespace patronus::ctl::agent
