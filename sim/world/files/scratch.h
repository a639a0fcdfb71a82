// A new directory for real files, in memory if possible. It is deleted with everything in it at the end.
#pragma once

#include <string>

namespace patronus::sim {

class Scratch {
 public:
  Scratch();
  ~Scratch();
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

}  // namespace patronus::sim
