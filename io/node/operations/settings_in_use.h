// This node's effective live settings (those that can change without a restart). The node's own value of a
// setting overrides the cluster's value.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/state/state_view.h"
#include "io/contract/cluster/report.h"
#include "io/contract/settings/live_settings.h"

namespace patronus::api {

[[nodiscard]] SettingTexts cluster_texts(const StateView& store);

// The result of reading the node's file again.
struct ReloadOutcome {
  std::vector<std::string> needs_restart;  // changed variables that take effect only after a restart
  std::string error;                       // why nothing was changed; empty after a success
};

// Settings that are derived from the configuration of the load balancers.
struct ImpliedSettings {
  std::vector<std::string> proxies;  // IP addresses that are trusted besides those of the setting
  std::string public_url;            // used if neither the node nor the cluster sets a URL
};

class SettingsInUse {
 public:
  SettingsInUse(OwnSettings own, const StateView& store);

  // Recomputes the values. Call it when the cluster's settings may have changed.
  void follow(const StateView& store);
  void set_own(OwnSettings own, const StateView& store);
  void set_implied(ImpliedSettings implied, const StateView& store);
  void note_reload(ReloadOutcome outcome) { reload_ = std::move(outcome); }

  // The reference stays valid, and shows every change.
  [[nodiscard]] const LiveSettings& values() const { return resolved_.values; }
  [[nodiscard]] const OwnSettings& own() const { return own_; }
  [[nodiscard]] const ImpliedSettings& implied() const { return implied_; }

  // Adds what differs from the cluster, and how the last reload ended, to a node's report.
  void fill_report(contract::NodeReport& report, const StateView& store) const;

 private:
  OwnSettings own_;
  ImpliedSettings implied_;
  ResolvedSettings resolved_;
  ReloadOutcome reload_;
};

}  // namespace patronus::api
