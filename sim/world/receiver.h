// A webhook's receiver. It is sometimes slow or down, and loses some of its responses.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "io/base/web_request.h"
#include "sim/world/events.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class Receiver {
 public:
  // A notification in a request. The members are the fields of the webhook's body.
  struct Attempt {
    std::string id;
    std::string key;
    std::string event;
    std::string code;
    std::string state;
    bool is_taken = false;  // by the receiver, even if the node never learns that
  };

  Receiver(Events& events, Track& tape) : events_(events), tape_(tape) {}

  // `respond` is called later, within the request's patience.
  void take(const WebRequest& request, std::function<void(const WebAnswer&)> respond);
  // In the order of their arrival.
  const std::vector<Attempt>& attempts() const { return attempts_; }
  // Of the last request's signature, in Unix seconds.
  int64_t last_timestamp() const { return last_timestamp_; }

 private:
  Events& events_;
  Track& tape_;
  Instant down_until_;
  int64_t last_timestamp_ = 0;
  int failures_ = 0;  // in a row
  std::vector<Attempt> attempts_;
};

}  // namespace patronus::sim
