// Ports and HTTP requests on this machine, for the process that starts a development node. All calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/base/values/address.h"
#include "io/storage/file.h"

namespace patronus::dev {

// Finds free ports of 127.0.0.1. Other development nodes pass over these ports for as long as the object
// exists, so that two nodes that start together don't choose the same port.
class PortClaims {
 public:
  // `first`, or the next port that is free; nullopt if a hundred in a row are in use.
  [[nodiscard]] std::optional<Address> claim(uint16_t first);

 private:
  std::vector<File> claims_;
};

[[nodiscard]] bool is_free(const Address& address);

struct LoopbackRequest {
  std::string method;
  std::string path;
  std::string authorization = {};  // the header's value; empty: none
  std::string json = {};           // the body
};

struct LoopbackResponse {
  int status = 0;  // 0: no response came
  std::string body;
};

// Only for routes of Patronus whose responses have a Content-Length: the body is all that follows the head.
[[nodiscard]] LoopbackResponse send_request(const Address& node, const LoopbackRequest& request);

}  // namespace patronus::dev
