// What the handlers of sites, paths and policies use and keep.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "io/node/operations/view.h"
#include "io/services/sdwan/probes/samples.h"

namespace patronus::api {

struct SdwanService : View {
  std::function<bool(const NodeId&, Now)> is_cut_off;    // that node reports that its probes reach nothing
  const sdwan::Samples* samples = nullptr;               // null if this node doesn't probe
  std::pair<std::string, Instant> network_metrics = {};  // and until when they are served
};

}  // namespace patronus::api
