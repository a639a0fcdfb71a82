// Detects changes of the keys that this node's clients WATCH. A transaction compares the revisions of its
// watched keys in apply(), but that misses a key that was created and deleted again. The changes come from
// the KeyFeed, since a namespace may have no history.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>

#include "core/state/history/key_feed.h"
#include "io/node/gateway/gateway.h"

namespace patronus::redis {

class WatchedKeys {
 public:
  // The gateway must outlive this object.
  explicit WatchedKeys(Gateway& gateway) : gateway_(gateway) {}

  // Takes all changes of the feed, in order.
  void note_changes(std::span<const KeyFeed::Change> changes);

 private:
  friend class WatchSet;

  struct KeyState {
    size_t watchers = 0;
    uint64_t last_change = 0;  // KeyFeed::Change::number
  };
  using ByKey = std::map<std::string, KeyState, std::less<>>;
  using ByNamespace = std::map<std::string, ByKey, std::less<>>;

  [[nodiscard]] KeyFeed& feed() const { return gateway_.store().change_log().feed(); }

  Gateway& gateway_;
  ByNamespace namespaces_;  // the feed follows these
};

// The keys of one client. They are watched for as long as this object exists.
class WatchSet {
 public:
  // `all` must outlive this object.
  explicit WatchSet(WatchedKeys& all) : all_(all) {}
  WatchSet(const WatchSet&) = delete;
  WatchSet& operator=(const WatchSet&) = delete;
  ~WatchSet();

  // Returns false if the set already has the key.
  bool add(const std::string& ns, const std::string& key);
  // True if WatchedKeys has noted a change of a key since that key was added.
  [[nodiscard]] bool has_changed() const;

 private:
  struct Entry {
    WatchedKeys::ByNamespace::iterator space;
    WatchedKeys::ByKey::iterator key;
    uint64_t since = 0;  // the latest change before the WATCH
  };

  WatchedKeys& all_;
  std::map<const WatchedKeys::KeyState*, Entry> entries_;
};

}  // namespace patronus::redis
