// The IP addresses of the site's lines, of its peers' lines and of the cluster, without waiting for a name
// server.
#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <memory>
#include <string>

#include "core/base/limits.h"
#include "io/base/values/address.h"
#include "io/programs/agents/responder/responder_socket.h"
#include "io/programs/uv/net/name_look_up.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/names.h"

namespace patronus::ctl::agent {

class Resolver {
 public:
  explicit Resolver(uv_loop_t* loop) {
    for (size_t slot = 0; slot < look_ups_.size(); ++slot) {
      look_ups_[slot] = std::make_unique<uv::NameLookUp>(
          loop, [this, slot](NameAnswer&& answer) { names_.answered(slot, answer, monotonic_now()); });
    }
  }

  // For host:port. Empty until the name is found, so the caller asks again later.
  [[nodiscard]] std::string ip_of(const std::string& address) {
    const sdwan::Names::Found found = names_.find(address, monotonic_now());
    return found.address ? parse_address(found.address->text()).value_or(Address{}).host : "";
  }

 private:
  std::array<std::unique_ptr<uv::NameLookUp>, limits::kProbeLookUpsMax> look_ups_;
  sdwan::Names names_{limits::kWideEndpointsMax, true, true,
                      [this](size_t slot, const Address& name) { look_ups_[slot]->ask(name); }};
};

}  // namespace patronus::ctl::agent
