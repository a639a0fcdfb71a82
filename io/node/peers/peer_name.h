// The nodes behind one DNS name, such as a headless service: each of its addresses belongs to a node. Decides
// when to look up the name, which addresses to dial, and what to log. It does no look-ups itself.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/node/effect.h"
#include "io/base/values/address.h"
#include "io/node/ports.h"

namespace patronus {

class PeerName {
 public:
  explicit PeerName(Address name);

  const Address& name() const { return name_; }
  // Addresses to dial, as "ip:port": those of the last answer, and recent ones that it lacks. At most
  // limits::kNameAddressesMax.
  const std::map<std::string, Instant>& addresses() const { return addresses_; }
  bool has(const std::string& address) const { return addresses_.contains(address); }

  // True if the name must be looked up now. The look-up then counts as started, and none is due before
  // answered().
  bool ask(Instant now);
  // Whether some node is not reached. Then the name is looked up more often.
  void set_missing(bool missing);
  // A node appeared or disappeared: look up the name as soon as possible.
  void hurry();
  Instant deadline() const;

  // Takes the answer to a look-up. A failed look-up removes no address.
  void answered(NameAnswer&& answer, Instant now);
  // Log lines since the last call; also reports a look-up that takes too long.
  [[nodiscard]] std::vector<Notice> take_notices(Instant now);
  // Why the nodes behind the name are unknown, as text; empty if they are known.
  const std::string& fault() const { return fault_; }

 private:
  void keep(std::vector<std::string>&& answer, Instant now);
  void complain(std::string what, Instant now);
  void tell_addresses();

  Address name_;
  std::map<std::string, Instant> addresses_;  // and when each was last returned
  bool under_way_ = false;
  bool is_late_ = false;  // and that was logged
  Instant asked_;
  bool asked_before_ = false;
  bool missing_ = true;
  bool hurried_ = true;
  Duration interval_;
  std::string fault_;
  std::string told_fault_;  // the last one that was logged
  Instant told_at_;
  bool fault_was_told_ = false;  // the current fault was logged
  std::vector<Notice> notices_;
};

}  // namespace patronus
