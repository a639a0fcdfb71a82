// Where the work of clients waits if it doesn't fit into this turn of the event loop (core/base/work.h).
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/requests/request.h"
#include "core/state/state_view.h"
#include "io/base/limits.h"

namespace patronus {

// A queue for each application. They take turns.
template <typename Item>
class RoundRobin {
 public:
  void add(std::string_view application, Item item) {
    queues_[std::string(application)].push_back(std::move(item));
    ++size_;
  }
  // It must not be empty.
  [[nodiscard]] Item take() {
    auto at = queues_.upper_bound(last_);
    if (at == queues_.end()) at = queues_.begin();
    last_ = at->first;
    Item item = std::move(at->second.front());
    at->second.pop_front();
    if (at->second.empty()) queues_.erase(at);
    --size_;
    return item;
  }
  [[nodiscard]] bool empty() const { return queues_.empty(); }
  [[nodiscard]] size_t size() const { return size_; }

 private:
  std::map<std::string, std::deque<Item>> queues_;
  std::string last_;
  size_t size_ = 0;
};

// Results of reads whose responses must wait for a later turn.
class PostponedReads {
 public:
  struct Read {
    RequestId request;
    ReadResult result;
    bool reads_state = false;  // the response is made from the state itself, not from the result
    Instant since;
  };

  void add(std::string_view application, Read&& read) { reads_.add(application, std::move(read)); }
  // The next one, with a result that is true of the state as it is now.
  [[nodiscard]] std::optional<Read> take(const StateView& store, Now now);
  [[nodiscard]] bool empty() const { return reads_.empty(); }

 private:
  RoundRobin<Read> reads_;
};

}  // namespace patronus
