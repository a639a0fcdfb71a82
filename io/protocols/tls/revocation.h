// Certificate revocation lists (CRL, RFC 5280 section 5): reads them, verifies their signature and looks up
// certificates.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/protocols/tls/openssl.h"

namespace patronus::tls {

struct RevokedCertificate {
  std::string serial;  // hexadecimal, upper case
  int64_t at = 0;      // Unix seconds
};

// The content of a list.
struct RevocationInfo {
  std::string issuer;
  std::optional<int64_t> number;  // empty if there is none or it doesn't fit into 64 bits
  int64_t this_update = 0;        // Unix seconds
  int64_t next_update = 0;
  std::vector<RevokedCertificate> revoked;
};

[[nodiscard]] RevocationInfo describe(const X509_CRL* list);

// Parses all lists in a PEM text, in order, and skips other blocks. An error if there is none or one can't be
// read; also if a list has no next update, a critical extension (such as that of partial lists), or more than
// kTlsRevokedMax entries.
Result<std::vector<Crl>> parse_lists(std::string_view pem);
// Whether this authority signed the list. Verifies the signature, since the name alone proves nothing.
[[nodiscard]] bool is_list_of(const X509* authority, const X509_CRL* list);

// The lists in a file. Immutable, so threads can share it.
class RevocationLists {
 public:
  // An error if one of the lists isn't signed by any of the authorities.
  static Result<std::shared_ptr<const RevocationLists>> make(std::vector<Crl> lists,
                                                             const std::vector<Certificate>& authorities);

  // When the certificate was revoked, in Unix seconds; nullopt if it isn't in any list. Expired lists count
  // too, since a revocation stays valid.
  [[nodiscard]] std::optional<int64_t> revoked_at(const X509* certificate) const;
  // When the first of the lists expires.
  [[nodiscard]] int64_t next_update() const;
  [[nodiscard]] size_t revoked_count() const;
  // Why these lists must not replace `before`: one has a lower number than the current list of the same
  // authority. Empty if they may.
  [[nodiscard]] std::string older_than(const RevocationLists& before) const;
  // The first list in DER form, the format for HTTP (RFC 2585 section 4.2).
  [[nodiscard]] std::string published() const;
  // All lists in PEM form.
  [[nodiscard]] std::string pem() const;

 private:
  explicit RevocationLists(std::vector<Crl> lists) : lists_(std::move(lists)) {}

  std::vector<Crl> lists_;
};

}  // namespace patronus::tls
