// Streams of changes of keys. While a stream is up to date, it is woken only by changes that it watches. One
// that lags, because its client reads slowly or resumes, reads the replicated change log from its position.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "core/state/store.h"
#include "io/base/shares.h"
#include "io/limits.h"
#include "io/streams/permit.h"
#include "io/streams/stream.h"
#include "io/streams/streams.h"
#include "io/streams/watch_format.h"
#include "io/streams/watch_index.h"

namespace patronus {

class WatchStream;

// What all of them share. It must outlive them.
class Watches {
 public:
  // Wakes the streams that watch something of what was applied since the last call.
  void update(const Store& store, Streams& streams);
  // Everything up to here was compared with the watches.
  [[nodiscard]] Index matched() const { return matched_; }
  // Whether this user may have so many more watches.
  [[nodiscard]] bool has_room(const std::string& user, size_t count) const {
    return shares_.has_room(user, count);
  }

 private:
  friend class WatchStream;
  void add(ConnId conn, WatchStream& stream);
  void remove(ConnId conn);

  WatchIndex index_;
  std::map<ConnId, WatchStream*> streams_;
  Shares shares_{limits::kWatchesMax};
  Index matched_;
};

class WatchStream final : public Stream {
 public:
  WatchStream(ConnId conn, WatchList watched, Permit permit, const Store& store, Watches& shared, Now now,
              std::unique_ptr<const WatchFormat> format);
  ~WatchStream() override { shared_.remove(conn_); }

  Next turn(const Turn& turn, std::string& out) override;
  Instant deadline() const override { return next_progress_; }

 private:
  friend class Watches;
  // There may be changes after `revision` that the client lacks.
  void lag_from(Index revision);

  ConnId conn_;
  WatchList watched_;
  std::unique_ptr<const WatchFormat> format_;
  Permit permit_;
  size_t share_ = 0;  // of the watches that one user may have
  const Store& store_;
  Watches& shared_;
  Instant next_progress_;
  bool is_current_ = false;  // the client has all changes up to Watches::matched()
};

}  // namespace patronus
