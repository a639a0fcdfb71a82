// How the engine reaches the leader. The messages are those of core/node/scripts/messages.h, encoded.
#pragma once

#include <optional>
#include <string>

namespace patronus::scripts {

class Channel {
 public:
  virtual ~Channel() = default;

  virtual void say(std::string&& message) = 0;
  // Waits for the next message. nullopt if none will come.
  [[nodiscard]] virtual std::optional<std::string> hear() = 0;
};

}  // namespace patronus::scripts
