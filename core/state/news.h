// A Pub/Sub message or keyspace notification that an entry produces. It is not part of the replicated state:
// each node delivers it to its own subscribers.
#pragma once

#include <cstdint>
#include <string>

namespace patronus {

struct News {
  enum class Kind : uint8_t { kMessage, kShardMessage, kKeyEvent };

  Kind kind = Kind::kMessage;
  std::string space;  // the application of a message, or the namespace of a key
  std::string name;   // the channel or key
  std::string text;   // the message, or an event such as "expired"
  char group = 0;     // of an event: its letter in notify-keyspace-events
};

}  // namespace patronus
