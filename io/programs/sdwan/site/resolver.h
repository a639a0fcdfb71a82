// The IP addresses of the site's lines, of its peers' lines and of the cluster, without waiting for a name
// server.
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
  // `known` are the names of the last process, which count until they are found again. So a failover needs no
  // name server, which may be behind the dead line.
  Resolver(uv_loop_t* loop, const std::vector<KnownName>& known) {
    for (const KnownName& name : known) remembered_.emplace(name.address, name.ip);
    for (size_t slot = 0; slot < look_ups_.size(); ++slot) {
      look_ups_[slot] = std::make_unique<uv::NameLookUp>(
          loop, [this, slot](NameAnswer&& answer) { names_.answered(slot, answer, monotonic_now()); });
    }
  }

  // For host:port. Empty until the name is found, so the caller asks again later.
  [[nodiscard]] std::string ip_of(const std::string& address) {
    if (is_automatic(address)) return "";
    const sdwan::Names::Found found = names_.find(address, monotonic_now());
    std::string ip = found.address ? found.address->ip.address_text() : "";
    if (sdwan::parse_udp_address(address)) return ip;
    std::string& last = asked_.try_emplace(address, remembered_[address]).first->second;
    if (!ip.empty()) last = std::move(ip);
    return last;
  }

  // Those that this process has needed.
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
