// Keeps the address book in the data directory. The file may be missing or deleted: it only matters while DNS
// doesn't work.
#pragma once

#include <uv.h>

#include <memory>
#include <string>

namespace patronus::uv {

class AddressFile {
 public:
  // The loop must run until a write is complete, which its destructor does.
  AddressFile(uv_loop_t* loop, std::string directory);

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
