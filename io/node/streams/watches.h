// Streams of changes of keys. While a stream is up to date, it is woken only by changes that it watches. One
// that lags, because its client reads slowly or resumes, reads the replicated change log from its position.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "io/node/gateway/caller.h"
#include "io/node/gateway/gateway.h"
#include "io/node/gateway/permit.h"
#include "io/node/gateway/watches.h"
#include "io/node/ports.h"
#include "io/node/streams/stream.h"
#include "io/node/streams/watch_format.h"

namespace patronus {

class WatchStream final : public Stream, private Watches::Subscriber {
 public:
  // The caller may read all that is watched. The gateway must outlive the stream. `on_lag` is called when
  // there may be something to send, for a stream that is part of another one.
  WatchStream(ConnId conn, WatchList watched, const Caller& caller, Gateway& gateway, Now now,
              std::unique_ptr<WatchFormat> format, std::function<void()> on_lag = nullptr);
  ~WatchStream() override { shared_.unsubscribe(subscription_); }

  Next turn(const Turn& turn, std::string& out) override;
  size_t memory_bytes() const override;
  Instant deadline() const override { return next_progress_; }

 private:
  void lag_from(Index revision) override;

  WatchList watched_;
  std::unique_ptr<WatchFormat> format_;
  std::function<void()> on_lag_;
  Permit permit_;
  const StateView& store_;
  Watches& shared_;
  SubscriptionId subscription_;
  Instant next_progress_;
  bool is_current_ = false;  // the client has all changes up to Watches::matched()
};

}  // namespace patronus
