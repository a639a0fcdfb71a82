// The site's side of the probes as a process that runs until it gets a signal.
#pragma once

#include <cstdint>
#include <string>

#include "io/programs/patronusctl/base/output.h"

namespace patronus::ctl {

struct ProbeResponder {
  std::string site;
  std::string key_file;
  std::string listen;
  // What the line does to everything that the responder sends, for demonstrations. Durations as in settings.
  std::string delay = "0ms";
  std::string jitter = "0ms";
  uint64_t loss_pct = 0;
  std::string outage = "0s";
  std::string outage_every = "60s";
};

// Prints a line when it is ready, and its counters on SIGUSR1 and at the end (SIGTERM or SIGINT). Returns the
// exit code.
[[nodiscard]] int run_probe_responder(const ProbeResponder& given, Printer printer);

}  // namespace patronus::ctl
