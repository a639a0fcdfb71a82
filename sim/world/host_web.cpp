// A simulated machine sends its node's notifications to the world's receiver.
#include "sim/world/host.h"
#include "sim/world/receiver.h"

namespace patronus::sim {

bool Host::fetch(WebRequest&& request) {
  if (receiver_ == nullptr || !request.is_notification) return false;
  receiver_->take(request, [this, process = process_](const WebAnswer& answer) {
    run(process, [answer](Driver& driver) { driver.fetched(answer); });
  });
  return true;
}

}  // namespace patronus::sim
