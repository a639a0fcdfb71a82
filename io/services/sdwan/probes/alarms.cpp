#include "io/services/sdwan/probes/alarms.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "core/state/tables/path_selection.h"

namespace patronus::sdwan {
namespace {

std::string quoted_name(const auto& entity) { return "\"" + entity.fields.name + "\""; }

std::string policies_text(const std::vector<const Policy*>& policies) {
  if (policies.size() == 1) return "policy " + quoted_name(*policies.front()) + " has";
  return std::to_string(policies.size()) + " policies have";
}

struct FailingPolicy {
  const Policy* policy;
  bool is_any_up;  // of its paths
  std::array<const Site*, 2> ends;
};

class AlarmSearch {
 public:
  AlarmSearch(const Tables& tables, int64_t now_wall_ms) : tables_(tables), now_wall_ms_(now_wall_ms) {}

  Alarms run(const AlarmChoice& is_wanted) && {
    for (const auto& [id, site] : tables_.sites()) look_at(site);
    std::vector<FailingPolicy> unexplained;
    for (const auto& [id, policy] : tables_.policies()) {
      const std::optional<FailingPolicy> failing = failure_of(policy);
      if (failing && !blame(*failing, "site_down") && !blame(*failing, "sites_never_seen") &&
          !blame(*failing, "line_down"))
        unexplained.push_back(*failing);
    }
    group(unexplained);
    if (is_wanted) choose(is_wanted);
    for (Alarm& alarm : found_.all) describe(alarm);
    std::ranges::stable_sort(found_.all, [](const Alarm& a, const Alarm& b) {
      return std::tuple(b.is_critical, b.policies.size(), std::string_view(a.text)) <
             std::tuple(a.is_critical, a.policies.size(), std::string_view(b.text));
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

  void look_at(const Site& site) {
    if (site.fields.details.is_in_maintenance(now_wall_ms_)) {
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
      // These have one cause: their responders aren't set up yet.
      never_seen_at_ = found_.all.size();
      add_cause({"sites_never_seen", false, &site, nullptr, {}, since_ms});
    } else {
      causes_.emplace(&site, never_seen_at_);
    }
  }

  std::optional<FailingPolicy> failure_of(const Policy& policy) const {
    const PathSurvey survey = survey_paths(tables_, policy);
    const std::array ends{tables_.site(policy.fields.source_site),
                          tables_.site(policy.fields.destination_site)};
    const auto is_silenced = [&](const Site* site) {
      return site->fields.details.is_in_maintenance(now_wall_ms_);
    };
    if (survey.compliance != Compliance::kOutside || std::ranges::any_of(ends, is_silenced))
      return std::nullopt;
    return FailingPolicy{&policy, survey.is_any_up, ends};
  }

  // Adds the policy to the alarms with this code at its ends. False if there is none.
  bool blame(const FailingPolicy& failing, std::string_view code) {
    bool is_explained = false;
    for (const Site* site : failing.ends) {
      for (auto [at, end] = causes_.equal_range(site); at != end; ++at) {
        Alarm& alarm = found_.all[at->second];
        if (alarm.code != code) continue;
        if (alarm.policies.empty() || alarm.policies.back() != failing.policy)
          alarm.policies.push_back(failing.policy);
        alarm.is_critical = alarm.is_critical || code == "line_down";
        is_explained = true;
      }
    }
    return is_explained;
  }

  // Policies that fail alike and share a site probably share a bad line there.
  void group(const std::vector<FailingPolicy>& policies) {
    using Key = std::pair<bool, const Site*>;
    std::map<Key, size_t> counts;
    for (const FailingPolicy& one : policies) {
      for (const Site* site : one.ends) ++counts[{one.is_any_up, site}];
    }
    std::map<Key, size_t> places;
    const size_t first = found_.all.size();
    for (const FailingPolicy& one : policies) {
      const Key from{one.is_any_up, one.ends[0]};
      const Key to{one.is_any_up, one.ends[1]};
      const Key key = counts[to] > counts[from] ? to : from;
      const auto [place, is_new] = places.try_emplace(key, found_.all.size());
      if (is_new)
        found_.all.push_back(
            {one.is_any_up ? "policy_outside_limits" : "policy_no_path", !one.is_any_up, key.second});
      Alarm& alarm = found_.all[place->second];
      alarm.policies.push_back(one.policy);
      if (const Selection* selection = tables_.selection(one.policy->id))
        alarm.since_wall_ms = std::max(alarm.since_wall_ms, selection->since_wall_ms);
    }
    for (size_t i = first; i < found_.all.size(); ++i) {
      if (found_.all[i].policies.size() == 1) found_.all[i].site = nullptr;
    }
  }

  void describe(Alarm& alarm) const {
    const std::string site = alarm.site == nullptr ? "" : "site " + quoted_name(*alarm.site);
    const std::string effect =
        alarm.policies.empty() ? "" : "; " + policies_text(alarm.policies) + " no usable path";
    if (alarm.code == "site_down") {
      alarm.text = site + " is down" + effect;
      alarm.remedy =
          "check the site's power, router and probe responder. For planned work, give the site a "
          "maintenance window";
    } else if (alarm.code == "line_down") {
      alarm.text = "the " + alarm.line->interface_type + " line of " + site + " (" + alarm.line->address +
                   ") is down" + effect;
      alarm.remedy = "the site answers on another line, so check this one's modem and provider";
    } else if (alarm.code == "sites_never_seen") {
      alarm.text = (never_seen_ == 1 ? site + " has" : std::to_string(never_seen_) + " sites have") +
                   " never answered" + effect;
      alarm.remedy =
          "start a probe responder at each endpoint, and let UDP reach it; the site's page has the "
          "command";
      if (never_seen_ > 1) alarm.site = nullptr;
    } else {
      const std::string through = site.empty() ? "" : " through " + site;
      const bool is_dead = alarm.code == "policy_no_path";
      alarm.text = policies_text(alarm.policies) +
                   (is_dead ? " no working path" : " no path within the limits") + through;
      alarm.remedy = is_dead
                         ? "the nodes reach the sites, so check that these have endpoints, and the routes "
                           "and firewalls between them"
                         : "a line is slow or loses packets; the policy's page shows which limit each path "
                           "breaks";
    }
  }

  const Tables& tables_;
  int64_t now_wall_ms_;
  Alarms found_;
  std::multimap<const Site*, size_t> causes_;  // places in found_.all
  size_t never_seen_ = 0;
  size_t never_seen_at_ = 0;
};

}  // namespace

Alarms find_alarms(const Tables& tables, int64_t now_wall_ms, std::string_view cut_off_leader,
                   const AlarmChoice& is_wanted) {
  Alarms found = AlarmSearch(tables, now_wall_ms).run(is_wanted);
  if (cut_off_leader.empty() || found.sites_in_maintenance == tables.sites().size()) return found;
  found.all.insert(
      found.all.begin(),
      {.code = "probes_cut_off",
       .is_critical = true,
       .text = "the leader " + std::string(cut_off_leader) +
               " reaches no site, so the states of sites and paths are not brought up to date",
       .remedy =
           "check that the sites' probe responders run, and that UDP passes between them and that node. "
           "If other nodes reach them, transfer the leadership"});
  return found;
}

}  // namespace patronus::sdwan
