// patronusctl balancer list, set, unset and remove: the cluster's load balancers, from any machine.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/contract/cluster/balancers.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

using contract::BalancerState;

struct FrontGiven {
  std::optional<std::string> host;
  std::vector<std::string> names;
  std::optional<std::string> virtual_address;
};

struct FrontUnsetGiven {
  bool host = false;
  std::vector<std::string> names;
  bool virtual_address = false;
  bool dry_run = false;
};

struct BalancerRemovalGiven {
  std::string name;
  bool dry_run = false;
};

std::string balancer_state(const contract::BalancerView& one) {
  if (!one.enrolled) return one.state == BalancerState::kDown ? "down, not enrolled" : "not enrolled";
  if (one.state == BalancerState::kUnknown) return "unknown";
  if (one.state == BalancerState::kDown) return one.checks ? "agent down" : "down";
  if (one.haproxy_runs != true) return "HAProxy down";
  if (one.reach.state >= contract::ReachState::kUnreachable) return "unreachable";
  return one.without_vrrp.empty() ? "up" : "up, VRRP blocked";
}

std::string balancer_certificate(const contract::BalancerView& one) {
  if (!one.certificate) return "-";
  return std::string(one.certificate_current == true ? "current" : "outdated") + ", until " +
         rfc3339(one.certificate->not_after.unix_ms).substr(0, std::string_view("2030-01-31").size()) +
         ", by " + one.certificate->issuer;
}

Rows front_rows(const contract::BalancerList& list) {
  return {{"host", shown(list.host)},
          {"other names", shown(list.names)},
          {"virtual address", shown(list.virtual_address)}};
}

int list_balancers(Cluster& cluster) {
  const auto list = diagnose(cluster, to(contract::kListBalancers));
  if (cluster.format() == Format::kJson) return tell(cluster, list, "");
  print_rows(front_rows(*list));
  print_line("");
  if (list->items.empty()) return tell(cluster, list, "no load balancer is enrolled or checks this cluster");
  Table rows;
  for (const contract::BalancerView& one : list->items) {
    rows.push_back({one.name, one.address, shown(one.node), balancer_state(one), shown(one.checks),
                    shown(one.ready_nodes), list->virtual_address.empty() ? "-" : shown(one.holds_address),
                    balancer_certificate(one)});
  }
  print_table({"BALANCER", "ADDRESS", "NODE", "STATE", "CHECKS", "READY", "HOLDS", "CERTIFICATE"}, rows);
  for (const contract::BalancerView& one : list->items) {
    if (!one.error.empty()) print_line(one.name + ": " + one.error);
  }
  return kOk;
}

int change_front(Cluster& cluster, const contract::BalancerSettingsChange& change) {
  const auto list = call(cluster, to(contract::kChangeBalancerSettings).with(change).repeatable());
  if (std::ranges::none_of(list->items, &contract::BalancerView::enrolled))
    print_warning("no load balancer is enrolled, so none follows these settings yet");
  if (!list->uncovered_names.empty() && !list->acme) {
    print_warning("the load balancers' certificate is not for " + shown(list->uncovered_names) +
                  "; give them another with patronusctl balancer certificate set");
  }
  return tell_rows(cluster, list, front_rows(*list));
}

int set_front(Cluster& cluster, const FrontGiven& given) {
  if (!given.host && given.names.empty() && !given.virtual_address)
    throw Stop{kUsage, "say what to set: --host, --name or --virtual-address"};
  // A script's variable may be empty by mistake.
  if (trimmed(given.host.value_or("-")).empty() || trimmed(given.virtual_address.value_or("-")).empty())
    throw Stop{kUsage, "a value is empty; patronusctl balancer unset removes a setting"};
  if (given.virtual_address) {
    const std::string present = call(cluster, to(contract::kListBalancers))->virtual_address;
    const bool replaces = !present.empty() && present != trimmed(*given.virtual_address);
    if (replaces &&
        !may_go_on(cluster, "replace the virtual address " + present + ", although clients may use it"))
      return kError;
  }
  contract::BalancerSettingsChange change{given.host, std::nullopt, given.virtual_address};
  if (!given.names.empty()) {
    std::vector<std::string>& names =
        change.names.emplace(call(cluster, to(contract::kListBalancers))->names);
    for (const std::string& name : given.names) {
      if (std::ranges::count(names, name) == 0) names.push_back(name);
    }
  }
  return change_front(cluster, change);
}

int unset_front(Cluster& cluster, const FrontUnsetGiven& given) {
  if (!given.host && given.names.empty() && !given.virtual_address)
    throw Stop{kUsage, "say what to unset: --host, --name NAME or --virtual-address"};
  const auto present = call(cluster, to(contract::kListBalancers));
  contract::BalancerSettingsChange change;
  std::vector<std::string> lost;
  if (given.host) change.host = "";
  if (given.host && !present->host.empty()) lost.push_back(present->host);
  if (given.virtual_address) change.virtual_address = "";
  if (given.virtual_address && !present->virtual_address.empty()) lost.push_back(present->virtual_address);
  if (!given.names.empty()) change.names = present->names;
  for (const std::string& typed : given.names) {
    lost.push_back(ascii_lower(trimmed(typed)));
    if (std::erase(*change.names, lost.back()) == 0)
      throw Stop{kError, "'" + typed + "' is not among the other names, which are: " + shown(present->names)};
  }
  if (lost.empty()) return tell_rows(cluster, present, front_rows(*present));
  const std::string step = "take " + shown(lost) + " from the load balancers, although clients may use it";
  if (given.dry_run) return print_plan(cluster, step);
  return may_go_on(cluster, step) ? change_front(cluster, change) : kError;
}

int remove_balancer(Cluster& cluster, const BalancerRemovalGiven& given) {
  const auto list = call(cluster, to(contract::kListBalancers));
  const auto found = std::ranges::find(list->items, given.name, &contract::BalancerView::name);
  if (found == list->items.end())
    throw Stop{kError,
               "there is no load balancer '" + given.name + "'; patronusctl balancer list shows them"};
  if (!found->enrolled)
    throw Stop{kError,
               "load balancer " + given.name + " is not enrolled; it leaves the list when its HAProxy stops"};
  std::string step = "remove the load balancer " + given.name;
  if (std::ranges::count(list->items, true, &contract::BalancerView::enrolled) == 1)
    step += ", which is the last one";
  else if (found->holds_address == true)
    step += ", which holds the virtual address";
  if (given.dry_run) return print_plan(cluster, step);
  if (!may_go_on(cluster, step)) return kError;
  call(cluster, to(contract::kRemoveBalancer, given.name));
  std::string done = "load balancer " + given.name + " is removed";
  if (list->acme) {
    done += "; it knows the key of the shared certificate, so the others obtain another one";
  } else if (list->certificate) {
    done += "; it knows the key of the shared certificate, so replace that if you don't trust its machine";
  }
  return print_done(cluster, "removed", done);
}

}  // namespace

void add_balancer_admin_commands(const Verb& top) {
  const Verb balancer = top.group("balancer");
  balancer.add_diagnostic("list",
                          "The cluster's load balancers: which are up, how many ready nodes each sees, which "
                          "holds the virtual address, and which certificate each shows.",
                          list_balancers);

  auto& wanted = top.keep<FrontGiven>();
  balancer.add(
      "set", "Sets what all enrolled load balancers share. They follow within seconds.", {set_front, wanted},
      {{"--host", wanted.host,
        "the name that clients use, such as dashboard.example.org; it also determines the setting "
        "public_url"},
       Option("--name", wanted.names, "adds another name or address that clients use; may be repeated")
           .repeated()
           .with_commas(),
       {"--virtual-address", wanted.virtual_address,
        "an unused address that moves between the load balancers: 192.0.2.10 or 192.0.2.10/24"}});

  auto& unwanted = top.keep<FrontUnsetGiven>();
  balancer.add(
      "unset", "Removes settings that the load balancers share.", {unset_front, unwanted},
      {{"--host", unwanted.host, "remove the name that clients use"},
       Option("--name", unwanted.names, "remove this additional name; may be repeated")
           .repeated()
           .with_commas(),
       {"--virtual-address", unwanted.virtual_address, "remove the virtual address from all load balancers"},
       {"--dry-run", unwanted.dry_run, "says what would be removed"}});

  auto& removed = top.keep<BalancerRemovalGiven>();
  balancer.add("remove",
               "Removes an enrolled load balancer. The cluster gives it no certificate or key again.",
               {remove_balancer, removed},
               {{"NAME", removed.name, "as patronusctl balancer list shows it"},
                {"--dry-run", removed.dry_run, "says what would be removed"}});
}

}  // namespace patronus::ctl
