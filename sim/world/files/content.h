// Whole files, read and written without production's code.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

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

}  // namespace patronus::sim
