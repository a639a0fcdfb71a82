// Reads the process's resource usage for the metrics.
#pragma once

#include <string>
#include <string_view>

#include "io/node/metrics/metrics.h"

namespace patronus::uv {

// Disk space is measured for the disk of `data_dir`.
[[nodiscard]] ProcessFigures process_figures(const std::string& data_dir);

// As findings::file_system_name() calls it.
[[nodiscard]] std::string_view file_system_of(const std::string& path);

}  // namespace patronus::uv
