// An authority for nodes whose certificates are plain text.
#pragma once

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "io/protocols/auth/join_token.h"
#include "io/services/cluster/joins.h"

namespace patronus::test {

class FakeIssuer final : public auth::NodeIssuer {
 public:
  std::variant<Issued, std::string> issue(const Asked& asked) override {
    if (asked.request == "bad") return std::string("certificate_request is bad");
    const std::string& name = asked.node.empty() ? asked.names.front() : asked.node;
    return Issued{"certificate of " + name + " by " + asked.key + "\n", asked.now + 1000};
  }
  std::variant<std::vector<std::string>, std::string> check(const Renewal& renewal) override {
    if (renewal.certificate != "present" || renewal.revocations != "lists") return std::string("is revoked");
    return std::vector<std::string>{"www.example.org"};
  }
};

inline api::NodeAuthority authority(int64_t not_after) {
  return {"authority\n", "its key", "roots\n", std::string(auth::kPinBytes, 'p'), not_after};
}

inline api::JoinSettings join_settings() {
  return {authority(5'000'000'000), std::make_shared<FakeIssuer>()};
}

}  // namespace patronus::test
