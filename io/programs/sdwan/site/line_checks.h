// Decides whether each line (uplink) of a site works, for sites that the nodes don't probe. A line works
// while probe responses arrive over it. If none arrive, a TCP connection to the cluster distinguishes a dead
// line from dead peers.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "io/contract/sdwan/site_agent.h"
#include "io/programs/sdwan/site/lines.h"
#include "io/programs/sdwan/site/ways.h"
#include "io/services/sdwan/probes/udp_address.h"
#include "io/storage/file.h"

namespace patronus::ctl::agent {

class LineChecks {
 public:
  // Call it every second. If `nodes` is empty, all checks stop and their results are dropped.
  void review(const contract::PlannedSite& site, const Lines& lines,
              const std::vector<sdwan::UdpAddress>& nodes, Instant now);

  // Returns nullopt until the line's state is known.
  [[nodiscard]] std::optional<bool> works(const std::string& address) const;
  // Returns the lines whose state must be reported: it has changed, or the cluster still has another state.
  [[nodiscard]] std::vector<contract::ReportedLine> changes_to_report(const contract::PlannedSite& site,
                                                                      Instant now);
  // Returns the unmetered lines that have worked recently.
  [[nodiscard]] std::vector<Way> unmetered_ways(const Lines& lines, Instant now) const;

 private:
  struct Check {
    bool is_metered = false;
    std::optional<bool> works;
    Instant trusted_until;  // the line counts as working until then, without a new check
    Instant next;
    size_t failures = 0;
    size_t attempts = 0;
    File socket;  // open during a connection attempt, which times out at `next`
    std::optional<bool> reported;
    Instant reported_at;
  };

  static void poll_connection(Check& check, Instant now);

  std::map<std::string, Check> checks_;
};

}  // namespace patronus::ctl::agent
