// The addresses of other nodes' names. They are remembered, also across restarts, so that machines that reach
// each other stay a cluster whatever DNS does.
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

  // `saved` is the last text that `save` was given, in an earlier run. What isn't understood is ignored.
  AddressBook(uv_loop_t* loop, std::string_view saved, std::function<void(std::string text)> save);

  // Looks the name up, unless that is under way, and calls `found` once, from the loop: with the answer, or
  // after kKnownNameTimeout with the last one. An answer that has a failure has the remembered addresses.
  // The look-up goes on in any case, for the next call.
  void find(const Address& name, Found found);
  // The node was reached there. That address is kept until it is reached at another, whatever answers say.
  void reached(const Address& name, const std::string& address);

 private:
  struct Entry {
    std::vector<std::string> answered;  // the last answer that had addresses
    std::string reached;
    std::string failure = "no DNS response yet";  // of the last look-up
    uint64_t used = 0;                            // in uses_
    std::vector<Found> waiting;
    // Both are null until the name is asked for.
    std::unique_ptr<NameLookUp> look_up;
    std::unique_ptr<Handle<uv_timer_t>> patience;
  };

  Entry& entry_of(const Address& name);
  void take_answer(Entry& entry, NameAnswer&& answer);
  static void tell(Entry& entry);
  void save_if_changed();

  uv_loop_t* loop_;
  std::function<void(std::string)> save_;
  std::map<std::string, Entry> entries_;  // by "name:port"
  uint64_t uses_ = 0;
  std::string saved_;
};

}  // namespace patronus::uv
