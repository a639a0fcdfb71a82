// How patronusctl finds the development nodes of its user. Each running node has a private file in
// $XDG_STATE_HOME/patronusctl/dev, and holds a lock on it. The file of a killed node has no lock and is
// ignored, so its token is never sent to another program that uses the port later.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/file.h"

namespace patronus::dev {

struct RunningNode {
  std::string endpoint;  // http://127.0.0.1:PORT
  std::string token;     // of an administrator; empty if the node has none
  std::filesystem::file_time_type started{};
};

// Keeps a node in the list for as long as the object exists.
class Registration {
 public:
  // Returns the error in one line if the file can't be written.
  static Result<Registration> add(uint16_t port, const std::string& endpoint, const std::string& token);

  Registration(Registration&&) noexcept = default;
  Registration& operator=(Registration&&) = delete;
  ~Registration();

 private:
  Registration(File locked, std::string path);

  File locked_;
  std::string path_;
};

// The node that started last comes first.
[[nodiscard]] std::vector<RunningNode> running_nodes();

}  // namespace patronus::dev
