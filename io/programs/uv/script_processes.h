// A node's processes for scripts (script_child.h): starts them, carries their messages, and ends them.
#pragma once

#include <sys/types.h>

#include <cstddef>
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
  // Called from the loop, never from within tell() or end(). They may call both.
  using Listener = std::function<void(uint64_t process, std::string&& text)>;

  ScriptProcesses(uv_loop_t* loop, Listener said, Listener ended);
  // Kills the processes and waits for them.
  ~ScriptProcesses();
  ScriptProcesses(const ScriptProcesses&) = delete;
  ScriptProcesses& operator=(const ScriptProcesses&) = delete;

  // As Ports::tell_scripts() and end_scripts().
  void tell(uint64_t process, std::string_view message);
  void end(uint64_t process);
  [[nodiscard]] uint64_t memory_bytes() const;

 private:
  struct Child {
    pid_t pid = 0;
    int socket = -1;
    std::unique_ptr<Handle<uv_poll_t>> poll;
    int polled = 0;  // events
    std::unique_ptr<ScriptLink> link;
    bool is_answered = false;  // its next message is probably on the way
    bool asks = false;         // it has done so in this job, so the node stays close
    bool is_served = false;    // by on_ready()
    std::string failure;       // why it didn't start
  };

  void start(uint64_t process, Child& child);
  // Has the loop call on_ready() once the link has news.
  static void watch(Child& child);
  void on_ready(uint64_t process);
  [[nodiscard]] static bool await_news(Child& child);
  void lose(uint64_t process, std::string why);
  // Reaps processes, and reports those that didn't start.
  void tidy();
  void tidy_soon();

  uv_loop_t* loop_;
  Listener said_;
  Listener ended_;
  std::map<uint64_t, Child> children_;
  std::vector<pid_t> killed_;
  Handle<uv_timer_t> timer_;
};

}  // namespace patronus::uv
