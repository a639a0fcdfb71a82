// Resolves and caches the DNS names of other nodes. The cache survives restarts, so that nodes that can reach
// each other remain a cluster when DNS fails.
#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/base/values/address.h"
#include "io/programs/uv/loop.h"
#include "io/programs/uv/net/name_look_up.h"

namespace patronus::uv {

class AddressBook {
 public:
  using Found = std::function<void(const NameAnswer&)>;

  // `saved` is the last text that an earlier run passed to `save`. Invalid lines are ignored.
  AddressBook(uv_loop_t* loop, std::string_view saved, std::function<void(std::string text)> save);

  // Starts a lookup unless one is in flight, and calls `found` once, from the loop. If the lookup fails, or
  // takes longer than kKnownNameTimeout while addresses are cached, `found` gets the cached addresses. The
  // lookup continues in any case, and updates the cache.
  void find(const Address& name, Found found);
  // Records that the node was reached at `address`. The address is kept, whatever DNS says, until the node is
  // reached at another address.
  void reached(const Address& name, const std::string& address);

 private:
  struct Entry {
    std::vector<std::string> answered;  // the last answer that had addresses
    std::string reached;
    std::string failure = "no DNS response yet";  // of the last look-up
    uint64_t used = 0;                            // the value of uses_ at the last use, for LRU eviction
    std::vector<Found> waiting;
    // Both are null until the name is asked for.
    std::unique_ptr<NameLookUp> look_up;
    std::unique_ptr<Timer> timeout;
  };

  Entry& entry_of(const Address& name);
  void take_answer(Entry& entry, NameAnswer&& answer);
  static void notify_waiting(Entry& entry);
  void save_if_changed();

  uv_loop_t* loop_;
  std::function<void(std::string)> save_;
  std::map<std::string, Entry> entries_;  // by "name:port"
  uint64_t uses_ = 0;
  std::string saved_;
};

}  // namespace patronus::uv
