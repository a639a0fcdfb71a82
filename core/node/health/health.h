// Whether the components of a process are healthy: as they last reported, unless they have been silent for
// too long since.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace patronus {

struct ComponentView {
  std::string name;
  bool ok = false;
  std::string reason;  // why it fails; if it is ok, a remark, usually empty
  WallTime since;
  bool tolerated = false;  // it fails, but the node can still be ready
  std::string code{};      // for programs, if the remedy depends on why it fails; else empty

  bool allows_ready() const { return ok || tolerated; }
};

class Health {
 public:
  // A component counts as failed until it first reports success, and if it is silent for more than
  // `silence_max`.
  void add(std::string name, Now now, Duration silence_max = Duration::max());
  // Reports on a component that was not added are ignored.
  void ok(std::string_view name, Now now, std::string_view remark = "") { report(name, true, remark, now); }
  void failed(std::string_view name, std::string_view reason, Now now) { report(name, false, reason, now); }
  void report(std::string_view name, bool ok, std::string_view text, Now now);

  // All components as of now, in the order in which they were added. The result has room for `more`.
  std::vector<ComponentView> view(Now now, size_t more = 0) const;

 private:
  struct Component {
    std::string name;
    Duration silence_max{};
    bool ok = false;
    std::string reason = "has not reported yet";
    WallTime since;
    Instant last_report;
    WallTime last_report_wall;

    bool is_silent(Now now) const { return now.mono - last_report > silence_max; }
    // When the silence became a failure.
    WallTime silent_since() const { return {last_report_wall.unix_ms + in_ms(silence_max)}; }
  };

  std::vector<Component> components_;
};

}  // namespace patronus
