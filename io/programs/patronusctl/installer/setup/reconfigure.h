// patronusctl setup --reconfigure: gives the node of this machine another address or other names.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

struct ReconfigureOptions {
  NodePlace place = {};
  std::string host = {};                // empty: keep the address, or detect the new one if it is gone
  std::vector<std::string> names = {};  // empty: the present ones
  std::vector<std::string> peers = {};  // each as ID=HOST or ID=HOST:PORT
  std::string authority = {};           // these two are needed only without a majority
  std::string kit = {};
  bool is_dry_run = false;
  bool is_forced = false;
};

// Returns `text`, the content of patronusd.conf, with these variables set. Their names omit the prefix
// PATRONUS_. Other lines are kept.
[[nodiscard]] std::string with_settings(const std::string& text,
                                        const std::vector<std::pair<std::string, std::string>>& settings);

// After an interruption, a second call resumes the work. Returns the exit code, or throws Stop.
[[nodiscard]] int reconfigure(const Connection& connection, const ReconfigureOptions& options);

}  // namespace patronus::ctl
