// What an entry tells subscribers. It is not part of the state: each node passes it to its own clients.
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
