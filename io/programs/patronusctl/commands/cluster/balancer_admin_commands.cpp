// patronusctl balancer list, set, unset and remove: the cluster's load balancers, from any machine.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/contract/cluster/balancers.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

using contract::BalancerState;

struct FrontOptions {
  std::optional<std::string> host;
  std::vector<std::string> names;
  std::optional<std::string> virtual_address;
};

struct FrontUnsetOptions {
  bool host = false;
  std::vector<std::string> names;
  bool virtual_address = false;
  bool dry_run = false;
};

struct BalancerRemovalOptions {
  std::string name;
  bool dry_run = false;
};

std::string balancer_state(const contract::BalancerView& view) {
  if (!view.enrolled) return view.state == BalancerState::kDown ? "down, not enrolled" : "not enrolled";
  if (view.state == BalancerState::kUnknown) return "unknown";
  if (view.state == BalancerState::kDown) return view.checks ? "agent down" : "down";
  if (view.haproxy_runs != true) return "HAProxy down";
  if (view.reach.state >= contract::ReachState::kUnreachable) return "unreachable";
  return view.without_vrrp.empty() ? "up" : "up, VRRP blocked";
}

std::string balancer_certificate(const contract::BalancerView& view) {
  if (!view.certificate) return "-";
  return std::string(view.certificate_current == true ? "current" : "outdated") + ", valid until " +
         rfc3339(view.certificate->not_after.unix_ms).substr(0, std::string_view("2030-01-31").size()) +
         ", issued by " + view.certificate->issuer;
}

Rows front_rows(const contract::BalancerList& list) {
  return {{"host", shown(list.host)},
          {"additional names", shown(list.names)},
          {"virtual IP address", shown(list.virtual_address)}};
}

int list_balancers(Cluster& cluster) {
  const auto list = diagnose(cluster, to(contract::kListBalancers));
  return cluster.printer().result(list.body, [&] {
    print_rows(front_rows(*list));
    print_line("");
    if (list->items.empty())
      return tell(cluster, list, "no load balancers are enrolled or health-checking this cluster");
    Table rows;
    for (const contract::BalancerView& view : list->items) {
      rows.push_back({view.name, view.address, shown(view.node), balancer_state(view), shown(view.checks),
                      shown(view.ready_nodes),
                      list->virtual_address.empty() ? "-" : shown(view.holds_address),
                      balancer_certificate(view)});
    }
    print_table({"BALANCER", "ADDRESS", "NODE", "STATE", "CHECKS", "READY", "VIRTUAL IP", "CERTIFICATE"},
                rows);
    for (const contract::BalancerView& view : list->items) {
      if (!view.error.empty()) print_line(view.name + ": " + view.error);
    }
    return kOk;
  });
}

int change_front(Cluster& cluster, const contract::BalancerSettingsChange& change) {
  const auto list = call(cluster, to(contract::kChangeBalancerSettings).with(change).repeatable());
  if (std::ranges::none_of(list->items, &contract::BalancerView::enrolled))
    print_warning("no load balancers are enrolled, so these settings have no effect yet");
  if (!list->uncovered_names.empty() && !list->acme) {
    print_warning("the load balancers' certificate does not cover " + shown(list->uncovered_names) +
                  "; replace it with patronusctl balancer certificate set CHAIN KEY");
  }
  return tell_rows(cluster, list, front_rows(*list));
}

int set_front(Cluster& cluster, const FrontOptions& options) {
  if (!options.host && options.names.empty() && !options.virtual_address)
    throw Stop{kUsage, "nothing to set; specify --host, --name or --virtual-address"};
  // A script's variable may be empty by mistake.
  if (trimmed(options.host.value_or("-")).empty() || trimmed(options.virtual_address.value_or("-")).empty())
    throw Stop{kUsage, "empty value; to remove a setting, use patronusctl balancer unset"};
  if (options.virtual_address) {
    const std::string present = call(cluster, to(contract::kListBalancers)).result.virtual_address;
    const bool replaces = !present.empty() && present != trimmed(*options.virtual_address);
    if (replaces && !may_go_on(cluster, "replace the virtual IP address " + present +
                                            ", which clients may still be using"))
      return kError;
  }
  contract::BalancerSettingsChange change{options.host, std::nullopt, options.virtual_address};
  if (!options.names.empty()) {
    std::vector<std::string>& names =
        change.names.emplace(call(cluster, to(contract::kListBalancers)).result.names);
    for (const std::string& name : options.names) {
      if (!std::ranges::contains(names, name)) names.push_back(name);
    }
  }
  return change_front(cluster, change);
}

int unset_front(Cluster& cluster, const FrontUnsetOptions& options) {
  if (!options.host && options.names.empty() && !options.virtual_address)
    throw Stop{kUsage, "nothing to unset; specify --host, --name NAME or --virtual-address"};
  const auto present = call(cluster, to(contract::kListBalancers));
  contract::BalancerSettingsChange change;
  std::vector<std::string> lost;
  if (options.host) change.host = "";
  if (options.host && !present->host.empty()) lost.push_back(present->host);
  if (options.virtual_address) change.virtual_address = "";
  if (options.virtual_address && !present->virtual_address.empty()) lost.push_back(present->virtual_address);
  if (!options.names.empty()) change.names = present->names;
  for (const std::string& typed : options.names) {
    lost.push_back(ascii_lower(trimmed(typed)));
    if (std::erase(*change.names, lost.back()) == 0)
      throw Stop{kError, "'" + typed + "' is not one of the additional names: " + shown(present->names)};
  }
  if (lost.empty()) return tell_rows(cluster, present, front_rows(*present));
  const std::string step = "remove " + shown(lost) + " from the load balancers, which may disrupt clients";
  if (options.dry_run) return print_plan(cluster, step);
  return may_go_on(cluster, step) ? change_front(cluster, change) : kError;
}

int remove_balancer(Cluster& cluster, const BalancerRemovalOptions& options) {
  const auto list = call(cluster, to(contract::kListBalancers));
  const auto found = std::ranges::find(list->items, options.name, &contract::BalancerView::name);
  if (found == list->items.end())
    throw Stop{kError, "load balancer '" + options.name + "' not found; see patronusctl balancer list"};
  if (!found->enrolled)
    throw Stop{kError, "load balancer " + options.name +
                           " is not enrolled; it disappears from the list once its HAProxy is stopped"};
  std::string step = "remove load balancer " + options.name;
  if (std::ranges::count(list->items, true, &contract::BalancerView::enrolled) == 1)
    step += ", which is the last one";
  else if (found->holds_address == true)
    step += ", which holds the virtual IP address";
  if (options.dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kError;
  call(cluster, to(contract::kRemoveBalancer, options.name));
  std::string done = "removed load balancer " + options.name;
  if (list->acme) {
    done +=
        "; it has the shared certificate's private key, so the other load balancers will obtain a new "
        "certificate";
  } else if (list->certificate) {
    done +=
        "; it has the shared certificate's private key, so replace the certificate if you don't trust that "
        "machine";
  }
  return print_done(cluster, "removed", done);
}

}  // namespace

void add_balancer_admin_commands(const Verb& top) {
  const Verb balancer = top.group("balancer");
  balancer.add_diagnostic("list",
                          "List the load balancers with their state, ready node count and certificate, and "
                          "show which one holds the virtual IP address.",
                          list_balancers);

  auto& options = top.keep<FrontOptions>();
  balancer.add(
      "set", "Change the settings shared by all enrolled load balancers. Changes take effect within seconds.",
      {set_front, options},
      {{"--host", options.host,
        "public host name, such as dashboard.example.org; also determines the public_url setting"},
       Option("--name", options.names, "additional name or address used by clients; may be repeated")
           .repeated()
           .with_commas(),
       {"--virtual-address", options.virtual_address,
        "unused IP address that fails over between the load balancers, such as 192.0.2.10 or "
        "192.0.2.10/24"}});

  auto& unwanted = top.keep<FrontUnsetOptions>();
  balancer.add("unset", "Remove shared load balancer settings.", {unset_front, unwanted},
               {{"--host", unwanted.host, "remove the public host name"},
                Option("--name", unwanted.names, "remove this additional name; may be repeated")
                    .repeated()
                    .with_commas(),
                {"--virtual-address", unwanted.virtual_address,
                 "remove the virtual IP address from all load balancers"},
                {"--dry-run", unwanted.dry_run, "show what would be removed"}});

  auto& removed = top.keep<BalancerRemovalOptions>();
  balancer.add(
      "remove",
      "Remove an enrolled load balancer. It no longer receives certificates or keys from the cluster.",
      {remove_balancer, removed},
      {{"NAME", removed.name, "name as shown by patronusctl balancer list"},
       {"--dry-run", removed.dry_run, "show what would be removed"}});
}

}  // namespace patronus::ctl
