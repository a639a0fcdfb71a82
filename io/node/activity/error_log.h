// The recent errors of one application at this node. Equal errors from one address share an entry.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/node/activity/report.h"

namespace patronus::activity {

// One failed request. No text may contain a key, a value or a token, and `code` must be from a fixed set.
struct Failure {
  Protocol protocol = Protocol::kHttp;
  std::string_view command;
  std::string_view code;
  std::string_view reason = {};
  std::string_view host = {};
  Sender sender = Sender::kClient;
};

class ErrorLog {
 public:
  // Each kind of sender has its own limit, at which its least recent entry is dropped.
  void add(const Failure& failure, Now now);
  void append_to(std::vector<ErrorRow>& rows, const std::string& application, Instant now) const;
  // How often old tokens were refused, from the addresses that have tried one within limits::kOldTokenShown.
  [[nodiscard]] uint64_t old_token_uses(Instant now) const;
  // Since the node started, and without the logins of strangers.
  [[nodiscard]] const std::map<std::string, uint64_t, std::less<>>& redis_codes() const {
    return redis_codes_;
  }

 private:
  struct Entry {
    ErrorRow row;
    Instant at;
  };

  std::vector<Entry> entries_;
  std::map<std::string, uint64_t, std::less<>> redis_codes_;
};

}  // namespace patronus::activity
