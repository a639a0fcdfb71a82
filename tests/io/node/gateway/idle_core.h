// A core for a gateway that only keeps what it is asked.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "io/node/gateway/gateway.h"

namespace patronus::test {

struct IdleCore : Gateway::Core {
  void on_request(CoreRequest&& request) override { asked.push_back(std::move(request)); }
  void on_session_used(const std::string&) override {}

  std::vector<CoreRequest> asked;
};

}  // namespace patronus::test
