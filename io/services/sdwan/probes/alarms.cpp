#include "io/services/sdwan/probes/alarms.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "core/state/sdwan/path_selection.h"
#include "io/contract/sdwan/maintenance_windows.h"
#include "io/services/sdwan/probes/reasons.h"

namespace patronus::sdwan {
namespace {

std::string quoted_name(const auto& entity) { return "\"" + entity.fields.name + "\""; }

std::string policies_text(const Alarm& alarm) {
  const std::string policies = alarm.policies.size() == 1
                                   ? "policy " + quoted_name(*alarm.policies.front())
                                   : std::to_string(alarm.policies.size()) + " policies";
  if (alarm.pairs > alarm.policies.size())
    return std::to_string(alarm.pairs) + " pairs of " + policies + " have";
  return policies + (alarm.policies.size() == 1 ? " has" : " have");
}

// Counts a failing pair for the alarm. The pairs of one policy must be added consecutively.
void add_pair(Alarm& alarm, const Policy* policy) {
  if (alarm.policies.empty() || alarm.policies.back() != policy) alarm.policies.push_back(policy);
  ++alarm.pairs;
}

struct FailingPair {
  PolicyPair pair;
  bool is_any_up;  // at least one of the pair's paths is up
  std::array<const Site*, 2> ends;
};

class AlarmSearch {
 public:
  AlarmSearch(const Tables& tables, int64_t now_wall_ms) : tables_(tables), now_wall_ms_(now_wall_ms) {}

  Alarms run(const AlarmChoice& is_wanted, std::vector<Alarm> others) && {
    for (const auto& [id, site] : tables_.sites()) check_site(site);
    std::vector<FailingPair> unexplained;
    for (const PolicyPair& pair : tables_.pairs()) {
      const std::optional<FailingPair> failing = failure_of(pair);
      if (failing && !blame(*failing, "site_down") && !blame(*failing, "sites_never_seen") &&
          !blame(*failing, "line_down"))
        unexplained.push_back(*failing);
    }
    group(unexplained);
    for (Alarm& alarm : others) found_.all.push_back(std::move(alarm));
    if (is_wanted) choose(is_wanted);
    for (Alarm& alarm : found_.all) {
      if (alarm.text.empty()) describe(alarm);
    }
    std::ranges::stable_sort(found_.all, [](const Alarm& a, const Alarm& b) {
      return std::tuple(b.is_critical, b.pairs, std::string_view(a.text)) <
             std::tuple(a.is_critical, a.pairs, std::string_view(b.text));
    });
    return std::move(found_);
  }

 private:
  void choose(const AlarmChoice& is_wanted) {
    std::vector<Alarm> chosen;
    for (const bool critical : {true, false}) {
      for (const Alarm& alarm : found_.all) {
        if (alarm.is_critical == critical && is_wanted(alarm)) chosen.push_back(alarm);
      }
    }
    found_.left_out = found_.all.size() - chosen.size();
    found_.all = std::move(chosen);
  }

  void add_cause(Alarm alarm) {
    causes_.emplace(alarm.site, found_.all.size());
    found_.all.push_back(std::move(alarm));
  }

  void check_site(const Site& site) {
    if (is_in_maintenance(site.fields.details, now_wall_ms_)) {
      silenced_.insert(&site);
      ++found_.sites_in_maintenance;
      return;
    }
    std::vector<Alarm> dead;
    bool was_seen = false;
    int64_t since_ms = 0;
    for (const SiteEndpoint& line : site.fields.endpoints) {
      const EndpointState* state = tables_.endpoint(site.id, line.address);
      if (state == nullptr || state->reachable) continue;
      was_seen = was_seen || state->seen_wall_ms != 0;
      since_ms = std::max(since_ms, state->since_wall_ms);
      dead.push_back({"line_down", false, &site, &line, {}, state->since_wall_ms});
    }
    if (dead.empty() || dead.size() < site.fields.endpoints.size()) {
      for (Alarm& alarm : dead) add_cause(std::move(alarm));
    } else if (was_seen) {
      add_cause({"site_down", true, &site, nullptr, {}, since_ms});
    } else if (never_seen_++ == 0) {
      // All sites that have never responded share one alarm: their responders aren't set up yet.
      never_seen_at_ = found_.all.size();
      add_cause({"sites_never_seen", false, &site, nullptr, {}, since_ms});
    } else {
      causes_.emplace(&site, never_seen_at_);
    }
  }

  std::optional<FailingPair> failure_of(const PolicyPair& pair) const {
    if (compliance_of(tables_, pair) != Compliance::kOutside || silenced_.contains(pair.source) ||
        silenced_.contains(pair.destination))
      return std::nullopt;
    return FailingPair{pair, scan_paths(tables_, pair).is_any_up, {pair.source, pair.destination}};
  }

  // Adds the pair to the alarms with this code at its ends. False if there is none.
  bool blame(const FailingPair& failing, std::string_view code) {
    const Alarm* blamed = nullptr;
    for (const Site* site : failing.ends) {
      for (auto [at, end] = causes_.equal_range(site); at != end; ++at) {
        Alarm& alarm = found_.all[at->second];
        if (alarm.code != code || &alarm == blamed) continue;
        add_pair(alarm, failing.pair.policy);
        alarm.is_critical = alarm.is_critical || code == "line_down";
        blamed = &alarm;
      }
    }
    return blamed != nullptr;
  }

  // Creates alarms for the pairs that no site or uplink alarm explains. Pairs that fail in the same way and
  // share a site get one alarm, since that site probably has a bad uplink.
  void group(const std::vector<FailingPair>& policies) {
    using Key = std::pair<bool, const Site*>;
    std::map<Key, size_t> counts;
    for (const FailingPair& failing : policies) {
      for (const Site* site : failing.ends) ++counts[{failing.is_any_up, site}];
    }
    std::map<Key, size_t> positions;
    const size_t first = found_.all.size();
    for (const FailingPair& failing : policies) {
      const Key from{failing.is_any_up, failing.ends[0]};
      const Key to{failing.is_any_up, failing.ends[1]};
      const Key key = counts[to] > counts[from] ? to : from;
      const auto [slot, is_new] = positions.try_emplace(key, found_.all.size());
      if (is_new)
        found_.all.push_back(
            {failing.is_any_up ? "policy_outside_limits" : "policy_no_path", !failing.is_any_up, key.second});
      Alarm& alarm = found_.all[slot->second];
      add_pair(alarm, failing.pair.policy);
      if (const Selection* selection = tables_.selection(failing.pair))
        alarm.since_wall_ms = std::max(alarm.since_wall_ms, selection->since_wall_ms);
    }
    for (size_t i = first; i < found_.all.size(); ++i) {
      // A policy from a tag needs the site to say which pair is meant.
      Alarm& alarm = found_.all[i];
      if (alarm.pairs == 1 && alarm.policies.front()->fields.source_tag.empty()) alarm.site = nullptr;
    }
  }

  void describe(Alarm& alarm) const {
    const std::string site = alarm.site == nullptr ? "" : "site " + quoted_name(*alarm.site);
    const std::string effect = alarm.policies.empty() ? "" : "; " + policies_text(alarm) + " no usable path";
    if (alarm.code == "site_down") {
      alarm.text = site + " is down" + effect;
      alarm.remedy =
          "check the site's power, router and probe responder. For planned work, schedule a maintenance "
          "window for the site";
    } else if (alarm.code == "line_down") {
      alarm.text = describe_uplink(*alarm.site, alarm.line->address) + " is down" + effect;
      alarm.remedy = "the site is reachable over another uplink, so check this uplink's modem and provider";
    } else if (alarm.code == "sites_never_seen") {
      alarm.text = (never_seen_ == 1 ? site + " has" : std::to_string(never_seen_) + " sites have") +
                   " never responded" + effect;
      alarm.remedy =
          "invite the site's machine to join (`patronusctl site invite`) or start a probe responder on "
          "each uplink, and allow UDP traffic to it; see the site's page for the commands";
      if (never_seen_ > 1) alarm.site = nullptr;
    } else {
      const std::string through = site.empty() ? "" : " through " + site;
      const bool is_dead = alarm.code == "policy_no_path";
      alarm.text =
          policies_text(alarm) + (is_dead ? " no working path" : " no path within the limits") + through;
      alarm.remedy = is_dead ? "the sites are reachable from the nodes, so check that they have uplinks, and "
                               "check the routes and firewalls between them"
                             : "an uplink is slow or dropping packets; see the policy's page or run "
                               "`patronusctl policy show POLICY` to find out which limit each path exceeds";
    }
  }

  const Tables& tables_;
  int64_t now_wall_ms_;
  Alarms found_;
  std::set<const Site*> silenced_;
  std::multimap<const Site*, size_t> causes_;  // the positions of each site's alarms in found_.all
  size_t never_seen_ = 0;
  size_t never_seen_at_ = 0;
};

}  // namespace

Alarms find_alarms(const Tables& tables, int64_t now_wall_ms, std::string_view cut_off_leader,
                   const AlarmChoice& is_wanted, std::vector<Alarm> others) {
  Alarms found = AlarmSearch(tables, now_wall_ms).run(is_wanted, std::move(others));
  if (cut_off_leader.empty() || found.sites_in_maintenance == tables.sites().size()) return found;
  found.all.insert(
      found.all.begin(),
      {.code = "probes_cut_off",
       .is_critical = true,
       .text = "the leader " + std::string(cut_off_leader) +
               " cannot reach any site, so site and path statuses are not being updated",
       .remedy = "check that the sites' probe responders are running and that UDP traffic is allowed between "
                 "them and the leader. If other nodes can reach them, transfer leadership"});
  return found;
}

}  // namespace patronus::sdwan
