// Draws cumulative distributions over a logarithmic time axis (SVG).
#pragma once

#include <string>
#include <vector>

namespace patronus::bench {

struct CdfLine {
  std::string name;
  // Sorted. Trials that took longer than the time limit are missing.
  std::vector<double> ms;
  size_t trials = 0;  // including those that are missing in `ms`
};
struct CdfPanel {
  std::string title;
  double from_ms = 10;
  double to_ms = 100'000;
  std::vector<CdfLine> lines;
};

[[nodiscard]] std::string cdf_plot(const std::string& title, const std::vector<CdfPanel>& panels);

}  // namespace patronus::bench
