// A non-blocking DNS cache for the host names of the site's uplinks, its peers' uplinks and the cluster.
#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/state/sdwan/table_ops.h"
#include "io/base/values/address.h"
#include "io/programs/sdwan/responder/responder_socket.h"
#include "io/programs/sdwan/site/directory.h"
#include "io/programs/uv/net/name_look_up.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/names.h"

namespace patronus::ctl::agent {

class Resolver {
 public:
  // `known` has the results of the previous process, which are used until a lookup succeeds. So a failover
  // doesn't need the name server, which may be behind the failed uplink.
  Resolver(uv_loop_t* loop, const std::vector<KnownName>& known) {
    for (const KnownName& name : known) remembered_.emplace(name.address, name.ip);
    for (size_t slot = 0; slot < look_ups_.size(); ++slot) {
      look_ups_[slot] = std::make_unique<uv::NameLookUp>(
          loop, [this, slot](NameAnswer&& answer) { names_.answered(slot, answer, monotonic_now()); });
    }
  }

  // Returns the IP address for host:port. The result is empty until the name is resolved; the caller asks
  // again later.
  [[nodiscard]] std::string ip_of(const std::string& address) {
    if (is_automatic(address)) return "";
    const sdwan::Names::Found found = names_.find(address, monotonic_now());
    std::string ip = found.address ? found.address->ip.address_text() : "";
    if (sdwan::parse_udp_address(address)) return ip;
    std::string& last = asked_.try_emplace(address, remembered_[address]).first->second;
    if (!ip.empty()) last = std::move(ip);
    return last;
  }

  // Returns the resolved names that this process has used.
  [[nodiscard]] std::vector<KnownName> known() const {
    std::vector<KnownName> names;
    for (const auto& [address, ip] : asked_) {
      if (!ip.empty()) names.push_back({address, ip});
    }
    return names;
  }

 private:
  std::map<std::string, std::string> remembered_;
  std::map<std::string, std::string> asked_;
  std::array<std::unique_ptr<uv::NameLookUp>, limits::kProbeLookUpsMax> look_ups_;
  sdwan::Names names_{limits::kWideEndpointsMax, true, true,
                      [this](size_t slot, const Address& name) { look_ups_[slot]->ask(name); }};
};

}  // namespace patronus::ctl::agent
