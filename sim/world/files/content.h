// Whole files, read and written without production's code.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <system_error>

#include "sim/world/violation.h"

namespace patronus::sim {

// Empty if there is no such file.
inline std::string bytes_in(const std::string& path) {
  std::ifstream in(path, std::ios::binary | std::ios::ate);
  if (!in) return {};
  std::string bytes(static_cast<size_t>(in.tellg()), '\0');
  in.seekg(0);
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  return bytes;
}

inline void put_bytes(const std::string& path, std::string_view bytes) {
  std::ofstream out(path, std::ios::binary | std::ios::trunc);
  out.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (!out.flush()) throw Violation("files", "the simulator can't write " + path);
}

// While this exists, production's writes to this file fail as on a full disk (io/storage/file.h).
class NoRoom {
 public:
  explicit NoRoom(const std::string& path) : mark_(path + ".full") { put_bytes(mark_, ""); }
  ~NoRoom() {
    std::error_code ignored;
    std::filesystem::remove(mark_, ignored);
  }
  NoRoom(const NoRoom&) = delete;
  NoRoom& operator=(const NoRoom&) = delete;

 private:
  std::string mark_;
};

}  // namespace patronus::sim
