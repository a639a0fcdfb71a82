// Chooses how a site's agent connects to the cluster. A way is a local address and device, that is, an
// uplink. An endpoint is the index of a cluster URL. An attempt combines both. The class has no socket and no
// clock.
#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace patronus::ctl::agent {

// Where a connection leaves the machine. If both are empty, the machine's routes decide.
struct Way {
  std::string ip = {};
  std::string device = {};

  friend auto operator<=>(const Way&, const Way&) = default;
};

struct Attempt {
  Way way = {};
  size_t endpoint = 0;

  friend auto operator<=>(const Attempt&, const Attempt&) = default;
};

// A round begins with each success, and tries each way with each endpoint at most once.
class WayChooser {
 public:
  WayChooser(size_t endpoints, size_t first)
      : current_{{}, first % endpoints}, endpoint_failures_(endpoints) {}

  [[nodiscard]] const Attempt& current() const { return current_; }
  void succeeded();
  void take(const Way& way) { current_.way = way; }
  // Records a failed attempt, and moves on to the way and endpoint that have failed least. `lines` are the
  // uplinks, most promising first; the machine's default route is tried too. `was_reached` means that the
  // endpoint refused, so the way works. Returns false if all attempts have been tried and a new round begins.
  [[nodiscard]] bool failed(bool was_reached, std::vector<Way> lines);

 private:
  std::optional<Attempt> best_untried(const std::vector<Way>& ways);

  Attempt current_;
  std::vector<size_t> endpoint_failures_;
  std::map<Way, size_t> way_failures_;
  std::set<Attempt> tried_;
};

}  // namespace patronus::ctl::agent
