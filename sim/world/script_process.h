// The engine of a process for scripts, within this process and without a thread. It runs on a stack of its
// own, which it leaves whenever it waits for a message. Nothing ends a script that runs for ever.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::sim {

class ScriptProcess {
 public:
  ScriptProcess();
  ~ScriptProcess();
  ScriptProcess(const ScriptProcess&) = delete;
  ScriptProcess& operator=(const ScriptProcess&) = delete;

  // Returns what the process says until it needs the next message.
  std::vector<std::string> tell(std::string_view message);
  // After a message that is malformed or out of turn.
  [[nodiscard]] bool has_ended() const;

 private:
  class Fiber;
  std::unique_ptr<Fiber> fiber_;
};

}  // namespace patronus::sim
