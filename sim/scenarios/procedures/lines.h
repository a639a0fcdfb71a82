// Helpers for trials about measurements: sites with configurable lines, and the wait until the verdicts match
// them.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/state/tables/tables.h"
#include "sim/scenarios/procedures/tables.h"
#include "sim/world/lines.h"

namespace patronus::sim {

class LineTrials : public TableTrials {
 protected:
  using TableTrials::TableTrials;

  struct Place {
    std::string site;
    std::string address;
  };

  // Runs the trial as tidily() does. All nodes measure meanwhile.
  void measuring(const std::function<void()>& trial);
  Lines& lines() const { return nodes_.front()->lines(); }

  // Makes a site whose endpoints have lines that stay as they are, and returns its id.
  std::string make_site(size_t endpoints, const std::function<Lines::Line()>& draw_line);
  // The first endpoint always answers. If none did, nodes would consider themselves cut off.
  Lines::Line draw_line();

  // Waits until the leader's verdicts are as the lines are.
  void await(const std::string& event);
  // The state of the leader; null if there is none, or if it knows less than an earlier one.
  const Store* newest();
  // From now on, verdicts follow changes, and need not be exact.
  void expect_changes() { is_first_ = false; }
  bool answers(const std::string& site, const std::string& address) const {
    return !silent_.contains(site) && !lines().line(address).is_dead;
  }

  // A path, site or policy must be shown as this.
  void check_path(const Json& shown, const PathKey& key, const std::optional<PathState>& state) const;
  void check_status(const Json& shown, size_t reachable, int64_t seen_ms) const;
  void check_choices(HostId node);

  std::vector<Place> places_;     // the endpoints of these sites
  std::set<std::string> silent_;  // sites whose responders have an old key

 private:
  void note(const Store& store);
  std::string difference_in(const Tables& tables) const;
  std::string difference_of(const Tables& tables, const PathKey& key,
                            const std::optional<PathState>& state) const;
  std::string difference_of(const PathVerdict& told, uint32_t latency_us, uint32_t bound_us) const;

  std::map<PathKey, PathState> seen_;  // the latest verdicts
  Index seen_at_;                      // of the state that had them
  bool is_first_ = true;
};

// What a line is worth, as io/sdwan/score.h says.
[[nodiscard]] uint32_t score_of_line(double latency_us, double jitter_us = 0, double loss = 0);

}  // namespace patronus::sim
