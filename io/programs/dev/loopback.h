// Ports and HTTP requests on this machine, for the process that starts a development node. All calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/base/values/address.h"
#include "io/protocols/curl/client.h"
#include "io/storage/file.h"

namespace patronus::dev {

// Finds free ports on 127.0.0.1. Other development nodes skip these ports while the object exists, so that
// two nodes that start together don't choose the same port.
class PortClaims {
 public:
  // `first`, or the next port that is free; nullopt if a hundred in a row are in use.
  [[nodiscard]] std::optional<Address> claim(uint16_t first);

 private:
  std::vector<File> claims_;
};

[[nodiscard]] bool is_free(const Address& address);

// Sends a GET, or a POST if there is a `json` body; `method` overrides that. `authorization` is the value of
// the Authorization header.
[[nodiscard]] curl::Reply send_request(const Address& node, std::string_view path,
                                       const std::string& authorization = {},
                                       std::optional<std::string_view> json = {},
                                       const std::string& method = {});

}  // namespace patronus::dev
