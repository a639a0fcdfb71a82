// How the engine reaches the leader. The messages are those of core/node/scripts/messages.h, encoded.
#pragma once

#include <optional>
#include <string>

namespace patronus::scripts {

class Channel {
 public:
  virtual ~Channel() = default;

  virtual void say(std::string&& message) = 0;
  // Blocks until the next message arrives. nullopt if the channel has ended.
  [[nodiscard]] virtual std::optional<std::string> hear() = 0;
};

}  // namespace patronus::scripts
