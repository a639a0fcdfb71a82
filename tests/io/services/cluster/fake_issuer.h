// An authority for nodes whose certificates are plain text.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/base/text.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "io/services/cluster/enrolment/joins.h"

namespace patronus::test {

inline constexpr int64_t kServedSeconds = int64_t{90} * 24 * 3600;

class FakeIssuer final : public auth::NodeIssuer {
 public:
  Result<Issued> issue(const Asked& asked) override {
    if (asked.request == "bad") return Error::failed("certificate_request is bad");
    const std::string& name = asked.node.empty() ? asked.names.front() : asked.node;
    last_names = asked.names;
    return Issued{"certificate of " + name + " by " + asked.key + "\n", asked.now + 1000};
  }
  Result<std::vector<std::string>> check(const Renewal& renewal) override {
    if (renewal.certificate != "present" || renewal.revocations != "lists")
      return Error::failed("is revoked");
    return std::vector<std::string>{"www.example.org"};
  }
  Result<auth::NodeAuthority> check_authority(const AuthorityFiles& files) override {
    if (files.node_authority == "bad") return Error::invalid("is bad");
    return auth::NodeAuthority{files.node_authority, "next key", files.authorities,
                               std::string(auth::kPinBytes, 'n'), 1};
  }
  std::string key_name(const std::string& request) override { return request == "bad" ? "" : request; }
  Result<tls::Served> check_served(
      const std::string& chain, const std::string& key,
      int64_t now_s) override {  // A chain is a list of its fingerprint and its names.
    if (key != "key of " + chain) return Error::corrupt("the key belongs to no certificate in the chain");
    const std::vector<std::string> items = list_items(chain);
    return tls::Served{
        chain,
        key,
        {items.front(), "CN=Issuer", {items.begin() + 1, items.end()}, now_s, now_s + kServedSeconds}};
  }
  std::optional<tls::AccountKey> make_account_key() override {
    const std::string number = std::to_string(++account_keys_);
    return tls::AccountKey{"account key " + number, "thumbprint " + number};
  }

  std::vector<std::string> last_names;  // of the latest certificate

 private:
  int account_keys_ = 0;
};

inline api::NodeAuthority authority(int64_t not_after) {
  return {"authority\n", "its key", "roots\n", std::string(auth::kPinBytes, 'p'), not_after};
}

inline api::JoinSettings join_settings() {
  return {authority(5'000'000'000), std::make_shared<FakeIssuer>()};
}

}  // namespace patronus::test
