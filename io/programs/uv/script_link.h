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

  // Returns a descriptor of memory for both ends, whose size nobody can change; -1 and errno otherwise.
  [[nodiscard]] static int make_memory();
  // Null, with errno, if the memory can't be mapped. The caller keeps both descriptors, and may close that of
  // the memory.
  [[nodiscard]] static std::unique_ptr<ScriptLink> open(End end, int socket, int memory);
  ~ScriptLink();
  ScriptLink(const ScriptLink&) = delete;
  ScriptLink& operator=(const ScriptLink&) = delete;

  // What doesn't fit now is kept for flush().
  void post(std::string_view message);
  void flush();
  [[nodiscard]] bool has_output() const { return !output_.empty(); }
  // The next message, if all of it has come.
  [[nodiscard]] std::optional<std::string> take();
  // The other end has given an impossible position or size.
  [[nodiscard]] bool is_broken() const { return is_broken_; }

  // True if take() or flush() can go on.
  [[nodiscard]] bool has_news() const;
  // Waits a moment without sleeping, as long as the other end is awake on another processor. Returns
  // has_news().
  [[nodiscard]] bool spin();
  // Asks to be woken through the socket. False if there is news already.
  [[nodiscard]] bool doze();
  // Reads the socket, which waits if that is its mode. False if the other end has gone.
  [[nodiscard]] bool wake_up();

 private:
  struct Side;

  ScriptLink(End end, int socket, Side* sides);
  // These move as much as they can. write() returns the rest.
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
  size_t flushed_ = 0;  // of the output
  std::string input_;
  std::optional<size_t> size_;  // of the message in the input; nullopt while its header is there
  bool is_broken_ = false;
};

}  // namespace patronus::uv
