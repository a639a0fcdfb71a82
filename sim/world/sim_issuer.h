// Issues certificates to simulated machines that join: texts that say all that the issuer was told. So trials
// can compare what a machine asked for with what it got.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/protocols/auth/node_issuer.h"
#include "sim/workload/http_text.h"

namespace patronus::sim {

inline constexpr std::string_view kClusterSecret = "the secret of all nodes";
// The lists of revoked certificates, in both formats.
inline constexpr std::string_view kRevokedList = "what is revoked, in DER form";
inline constexpr std::string_view kRevokedText = "what is revoked, in PEM form";
inline constexpr int64_t kCertificateSeconds = int64_t{90} * 24 * 3600;

class SimIssuer final : public auth::NodeIssuer {
 public:
  // What a certificate says, apart from its time.
  [[nodiscard]] static std::string text_of(const Asked& asked) {
    std::string names;
    for (const std::string& name : asked.names) names += name + ",";
    return "certificate of [" + asked.node + "] for [" + names + "] with key [" + asked.request +
           "], signed with [" + asked.key + "] by [" + asked.authority + "]";
  }

  Result<Issued> issue(const Asked& asked) override {
    if (asked.request.starts_with("bad")) return Error::failed("certificate_request is bad");
    return Issued{text_of(asked), asked.now + kCertificateSeconds};
  }

  Result<std::vector<std::string>> check(const Renewal& renewal) override {
    if (!renewal.revocations.empty() && renewal.revocations != kRevokedText)
      return Error::failed("can't be checked, since the lists of revoked certificates can't be read");
    if (renewal.certificate.find("] by [" + renewal.authority + "]") == std::string::npos)
      return Error::failed("certificate was not issued by this cluster's authority");
    std::string names = text_between(renewal.certificate, "certificate of [] for [", "]");
    if (names.empty()) return Error::failed("certificate is not a load balancer's");
    if (text_between(renewal.certificate, " with key [", "]") != renewal.request)
      return Error::failed("certificate_request is for another key than certificate");
    std::vector<std::string> all;
    for (size_t comma = names.find(','); comma != std::string::npos; comma = names.find(',')) {
      all.push_back(names.substr(0, comma));
      names.erase(0, comma + 1);
    }
    return all;
  }

  Result<auth::NodeAuthority> check_authority(const AuthorityFiles&) override {
    return Error::invalid("simulated machines have no files that a new CA could replace");
  }

  [[nodiscard]] std::string key_name(const std::string& request) override {
    return request.starts_with("bad") ? "" : request;
  }
  Result<tls::Served> check_served(const std::string& chain, const std::string& key, int64_t now_s) override {
    if (key != "key of " + chain) return Error::corrupt("the key belongs to no certificate in the chain");
    return tls::Served{chain, key, {chain, "an authority", {"www.sim"}, now_s, now_s + kCertificateSeconds}};
  }
  [[nodiscard]] std::optional<tls::AccountKey> make_account_key() override {
    const std::string number = std::to_string(++account_keys_);
    return tls::AccountKey{"account key " + number, "thumbprint " + number};
  }

 private:
  int account_keys_ = 0;
};

}  // namespace patronus::sim
