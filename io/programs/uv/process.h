// Reads the process's resource usage for the metrics.
#pragma once

#include <string>

#include "io/node/metrics/metrics.h"

namespace patronus::uv {

// Disk space is measured for the disk of `data_dir`.
[[nodiscard]] ProcessFigures process_figures(const std::string& data_dir);

}  // namespace patronus::uv
