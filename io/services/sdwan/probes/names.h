// Finds the addresses of endpoints. Numeric addresses are parsed at once; names are looked up by the owner
// and cached. If look-ups fail, the old address stays valid for kProbeNameTrusted.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "io/base/values/address.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/udp_address.h"

namespace patronus::sdwan {

class Names {
 public:
  // Starts a look-up. answered() must follow with the same slot, which is from 0 to kProbeLookUpsMax - 1.
  using Ask = std::function<void(size_t slot, const Address& name)>;
  // Remembers at most `names_max` names. `v4` and `v6` say which address families can be reached; addresses
  // of others are skipped.
  Names(size_t names_max, bool v4, bool v6, Ask ask);

  void set_families(bool v4, bool v6) {
    v4_ = v4;
    v6_ = v6;
  }

  struct Found {
    std::optional<UdpAddress> address;
    bool failed = false;  // no address; if false and `address` is empty, the look-up is running
  };
  [[nodiscard]] Found find(const std::string& address, Instant now);
  void answered(size_t slot, const NameAnswer& answer, Instant now);

  size_t size() const { return names_.size(); }

 private:
  struct Name {
    Address asked;
    std::optional<UdpAddress> address;
    Instant found;  // when the address was found
    Instant next;   // when to look it up again
    Instant used;
    bool is_waited_for = false;
    bool failed = false;
  };

  bool may_send_to(const UdpAddress& address) const { return address.ip.is_v6 ? v6_ : v4_; }
  void ask_next();
  void forget_unused(Instant now);

  size_t names_max_;
  bool v4_;
  bool v6_;
  Ask ask_;
  std::map<std::string, Name, std::less<>> names_;
  std::deque<std::string> waiting_;
  std::array<std::optional<std::string>, limits::kProbeLookUpsMax> asking_;
};

}  // namespace patronus::sdwan
