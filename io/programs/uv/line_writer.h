// Writes lines to a file descriptor on its own thread, so that logging never blocks when the reader has
// stopped reading (a full pipe, a paused terminal).
//
// The queue is limited. When it is full, this line and all later ones are dropped until the queue is empty.
// Then a line in their place says how many are missing. Non-blocking mode isn't used, since it would affect
// other processes that share the open file.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>

namespace patronus::uv {

class LineWriter {
 public:
  // Returns the line that reports how many were dropped. Called on the writer's thread.
  using TellDropped = std::function<std::string(uint64_t)>;

  LineWriter(int fd, size_t bytes_max, TellDropped tell_dropped);
  // Drops lines that aren't written yet. Doesn't wait for a blocked write.
  ~LineWriter();
  LineWriter(const LineWriter&) = delete;
  LineWriter& operator=(const LineWriter&) = delete;

  // `line` has no line end. Can be called from any thread; never blocks on the descriptor.
  void write(std::string line);
  // Waits until everything is written, at most for `patience`. False if something isn't.
  bool flush(std::chrono::milliseconds patience);
  // Lines that were dropped or couldn't be written since the start.
  uint64_t dropped() const;

 private:
  struct Shared;
  static void run(Shared& shared);

  std::shared_ptr<Shared> shared_;  // the thread may outlive this object
  std::thread thread_;
};

}  // namespace patronus::uv
