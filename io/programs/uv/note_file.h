// A small file in the data directory with something that a node wants to know after a restart, but can run
// without. It may be missing or deleted.
#pragma once

#include <uv.h>

#include <memory>
#include <string>
#include <string_view>

namespace patronus::uv {

class NoteFile {
 public:
  struct Kind {
    std::string_view name;
    std::string_view topic;        // the log topic of the warning if a write fails
    std::string_view consequence;  // the end of that warning
  };

  // The loop must run until the last write is complete. Loop's destructor ensures that.
  NoteFile(uv_loop_t* loop, std::string directory, const Kind& kind);

  // Empty if it can't be read.
  [[nodiscard]] std::string read() const;
  // Replaces the content on a thread of libuv's pool, since the disk may be slow.
  void write(std::string text);

 private:
  struct Writing;

  uv_loop_t* loop_;
  std::shared_ptr<Writing> writing_;
};

}  // namespace patronus::uv
