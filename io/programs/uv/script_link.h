// One end of the link between a node and its process for scripts. Messages pass through two rings in shared
// memory, each after its size in four bytes. A socket only wakes an end that sleeps, and tells that the other
// one has gone.
//
// The process may write anything to that memory at any time. So each end keeps its own positions, checks the
// other one's, and copies bytes out before it looks at them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace patronus::uv {

class ScriptLink {
 public:
  enum class End : uint8_t { kNode, kProcess };

  // Creates the shared memory for both ends, with a sealed size. Returns its descriptor, or -1 with errno
  // set.
  [[nodiscard]] static int make_memory();
  // Null, with errno, if the memory can't be mapped. The caller keeps both descriptors, and may close that of
  // the memory.
  [[nodiscard]] static std::unique_ptr<ScriptLink> open(End end, int socket, int memory);
  ~ScriptLink();
  ScriptLink(const ScriptLink&) = delete;
  ScriptLink& operator=(const ScriptLink&) = delete;

  // Sends a message. The part that doesn't fit into the ring is kept for flush().
  void post(std::string_view message);
  void flush();
  [[nodiscard]] bool has_output() const { return !output_.empty(); }
  // The next message, if all of it has come.
  [[nodiscard]] std::optional<std::string> take();
  // True if the other end has written an invalid position or size.
  [[nodiscard]] bool is_broken() const { return is_broken_; }

  // True if take() or flush() can go on.
  [[nodiscard]] bool has_news() const;
  // Busy-waits briefly, while the other end is awake on another CPU. Returns has_news().
  [[nodiscard]] bool spin();
  // Asks the other end for a wake-up through the socket. Returns false instead if has_news() is already true.
  [[nodiscard]] bool doze();
  // Reads the wake-ups from the socket, and blocks if the socket is blocking. False if the other end has
  // closed it.
  [[nodiscard]] bool wake_up();

 private:
  struct Side;

  ScriptLink(End end, int socket, Side* sides);
  // These copy as many bytes as possible to or from a ring. write() returns the bytes that didn't fit.
  [[nodiscard]] std::string_view write(std::string_view bytes);
  void read_up_to(size_t size);
  void publish();
  void ring();

  Side* sides_;
  Side& own_;
  Side& other_;
  int socket_;
  uint64_t written_ = 0;
  uint64_t read_ = 0;
  std::string output_;
  size_t flushed_ = 0;  // bytes of output_ that are already in the ring
  std::string input_;
  std::optional<size_t> size_;  // the size of the incoming message; nullopt until its header is complete
  bool is_broken_ = false;
};

}  // namespace patronus::uv
