// Where the work of clients waits if it doesn't fit into this turn of the event loop (core/base/work.h).
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/node/requests/request.h"
#include "core/state/state_view.h"
#include "io/base/limits.h"

namespace patronus {

// One queue per application. take() serves the queues in turn.
template <typename Item>
class RoundRobin {
 public:
  void add(std::string_view application, Item item) {
    auto at = queues_.find(application);
    if (at == queues_.end()) {
      if (empty()) queues_.clear();
      at = queues_.try_emplace(std::string(application)).first;
    }
    at->second.push_back(std::move(item));
    ++size_;
  }
  // Requires !empty().
  [[nodiscard]] Item take() {
    auto at = queues_.upper_bound(last_);
    if (at == queues_.end()) at = queues_.begin();
    if (last_ != at->first) last_ = at->first;
    Item item = std::move(at->second.front());
    at->second.pop_front();
    --size_;
    if (at->second.empty() && !empty()) queues_.erase(at);
    return item;
  }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] size_t size() const { return size_; }

 private:
  // No queue is empty, except that the last remaining queue is kept for reuse.
  std::map<std::string, std::deque<Item>, std::less<>> queues_;
  std::string last_;
  size_t size_ = 0;
};

// The read to retry with if a long write (a write that spans several log entries) holds the namespace of the
// `first` read.
[[nodiscard]] inline ClientRead after_long_write(const ReadResult& first, std::string_view ns) {
  const Consistency consistency = first.staleness ? Consistency::kStale : Consistency::kLinearizable;
  return {{}, ReachedQuery{std::string(ns)}, consistency, first.revision, {}};
}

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
  // Removes the next read, and updates its revision and staleness to the current state.
  [[nodiscard]] std::optional<Read> take(const StateView& store, Now now);
  [[nodiscard]] bool empty() const { return reads_.empty(); }

 private:
  RoundRobin<Read> reads_;
};

}  // namespace patronus
