// A node's processes for scripts (script_child.h): starts them, carries their messages, and ends them.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/programs/uv/loop.h"
#include "io/programs/uv/script_link.h"

namespace patronus::uv {

class ScriptProcesses {
 public:
  // Listeners are called from the loop, never from within tell() or end(), and may call both. `said` gets a
  // message from a process, and `ended` gets the reason why a process has ended.
  using Listener = std::function<void(uint64_t process, std::string&& text)>;

  ScriptProcesses(uv_loop_t* loop, Listener said, Listener ended);
  // Kills the processes and waits for them.
  ~ScriptProcesses();
  ScriptProcesses(const ScriptProcesses&) = delete;
  ScriptProcesses& operator=(const ScriptProcesses&) = delete;

  // tell() sends a message to the process with this number, and starts the process if necessary. end() kills
  // it.
  void tell(uint64_t process, std::string_view message);
  void end(uint64_t process);
  [[nodiscard]] uint64_t memory_bytes() const;

 private:
  struct Child {
    pid_t pid = 0;
    int socket = -1;
    std::unique_ptr<Handle<uv_poll_t>> poll;
    int polled = 0;  // the events that `poll` waits for
    std::unique_ptr<ScriptLink> link;
    bool is_answered = false;  // it just got a response, so its next message is imminent
    bool asks = false;         // it has made a request in this job, so the node busy-waits for the next
    bool is_served = false;    // on_ready() is running for this child
    std::string failure;       // why it didn't start
  };

  void start(uint64_t process, Child& child);
  // Makes the loop call on_ready() when the link can be read or flushed.
  static void watch(Child& child);
  void on_ready(uint64_t process);
  [[nodiscard]] static bool await_message(Child& child);
  void lose(uint64_t process, std::string why);
  // Reaps processes, and reports those that didn't start.
  void tidy();
  void tidy_soon();

  uv_loop_t* loop_;
  Listener said_;
  Listener ended_;
  std::map<uint64_t, Child> children_;
  std::vector<pid_t> killed_;
  Timer timer_;
};

}  // namespace patronus::uv
