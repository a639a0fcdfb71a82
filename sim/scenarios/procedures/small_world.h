// A small cluster with its own network and time, for trials that would disturb the main world: some bootstrap
// a second cluster from the data of the first, some need other settings, some leave much data behind. It has
// the trial's faults, and only harmless ones besides. The main world waits meanwhile.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/archive_checker.h"
#include "sim/checkers/checkers.h"
#include "sim/faults/rare_turns.h"
#include "sim/scenarios/procedures/trials.h"
#include "sim/world/events.h"
#include "sim/world/host.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/special.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

class SmallWorld final : private Network::Hosts {
 public:
  // A world of this many nodes, with the timings and small limits of another one, but without its faults.
  static Profile calm_profile(const Profile& like, uint32_t nodes);

  // All machines are set up like `special`. Those that the profile calls extras are not started.
  SmallWorld(Examination& outside, const Profile& profile, const Special& special);
  ~SmallWorld() override;
  SmallWorld(const SmallWorld&) = delete;
  SmallWorld& operator=(const SmallWorld&) = delete;

  // Bootstraps the cluster and creates the administrator.
  void found();
  // With this, trials can work here. Extras are not among its nodes.
  Examination& examination() { return examination_; }
  Host& host(HostId id) { return *hosts_.at(id); }
  const Checkers& checkers() const { return checkers_; }
  // The checkers know only one cluster. They rest from now on.
  void allow_another_cluster() { is_checked_ = false; }

  // Throws a violation with this text if it takes longer.
  void wait_until(const std::string& what, Duration patience, const std::function<bool()>& holds);
  // Until all that run are ready.
  void wait_until_ready();
  // Nodes must free what they kept for requests that have ended. Throws a violation if they don't, or if
  // their archive doesn't get all entries.
  void demand_rest();

 private:
  // Network::Hosts
  std::optional<ConnId> on_accept(HostId host, ListenPort listen_port) override;
  void on_dialled(HostId host, ConnId conn) override;
  void on_bytes(HostId host, ConnId conn, std::string bytes) override;
  void on_end_of_input(HostId host, ConnId conn) override;
  void on_ended(HostId host, ConnId conn, LinkEnd how) override;
  bool is_up(HostId host) const override { return host < hosts_.size() && hosts_[host]->is_up(); }

  // The client that runs the trial; null for a node.
  Exchange* hand(HostId host);
  void run_for(Duration time);
  bool make_administrator(const Host& teller);
  // Names may lead nowhere for a while, or to too few nodes.
  Duration patience() const {
    return 20 * profile_.election_timeout + std::chrono::seconds(profile_.by_name ? 120 : 30);
  }

  Examination& outside_;
  const Profile profile_;
  Tape tape_;
  LowCeilings low_ceilings_;
  Trace trace_;
  Events events_;
  Network network_;
  SnapshotTerms snapshot_terms_;
  std::vector<std::unique_ptr<Host>> hosts_;
  Checkers checkers_;
  std::optional<ArchiveChecker> archive_;
  bool is_checked_ = true;
  Examination examination_;
};

}  // namespace patronus::sim
