// Decides whether each line of a site works, where the nodes don't probe it. A line works while probes come
// back over it. When none does, a TCP connection to the cluster tells a dead line from dead peers.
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
  // Call it every second. Without `nodes` it forgets all lines.
  void review(const contract::PlannedSite& site, const Lines& lines,
              const std::vector<sdwan::UdpAddress>& nodes, Instant now);

  // nullopt: it isn't known yet.
  [[nodiscard]] std::optional<bool> works(const std::string& address) const;
  // The lines of which the cluster believes something else.
  [[nodiscard]] std::vector<contract::ReportedLine> news(const contract::PlannedSite& site, Instant now);
  // The unmetered lines that have just worked.
  [[nodiscard]] std::vector<Way> free_ways(const Lines& lines, Instant now) const;

 private:
  struct Check {
    bool is_metered = false;
    std::optional<bool> works;
    Instant trusted_until;  // by the last sign of life
    Instant next;
    size_t failures = 0;
    size_t attempts = 0;
    File socket;  // while a connection is under way, until `next`
    std::optional<bool> told;
    Instant told_at;
  };

  static void take_connection(Check& check, Instant now);

  std::map<std::string, Check> checks_;
};

}  // namespace patronus::ctl::agent
