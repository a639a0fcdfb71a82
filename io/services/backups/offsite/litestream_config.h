// The configuration of Litestream for one node's database, for version 0.3.13. Later versions (0.5) support
// only one replica for each database.
#pragma once

#include <string>
#include <vector>

#include "io/storage/archive/target.h"

namespace patronus::backup {

inline constexpr std::string_view kLitestreamVersion = "0.3.13";

struct LitestreamConfig {
  std::string database;  // path of the database
  // Below each target: <cluster id>/<node id>, or environment variables that contain them.
  std::string path;
  // host:port on which Litestream serves its metrics; empty for none.
  std::string metrics_addr;
  std::vector<Target> targets;
  // Litestream is soon replaced, so it must delete what is too old earlier than an hour after its start.
  bool ends_early = false;
};

// Returns YAML that begins with an explaining comment. It contains no secrets.
[[nodiscard]] std::string render(const LitestreamConfig& config);

}  // namespace patronus::backup
