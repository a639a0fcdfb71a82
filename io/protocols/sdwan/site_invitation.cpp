#include "io/protocols/sdwan/site_invitation.h"

#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "io/base/json/base64.h"

namespace patronus::auth {
namespace {

constexpr std::string_view kSiteInvitationPrefix = "site1_";
constexpr std::string_view kCertificateBegin = "-----BEGIN CERTIFICATE-----";
constexpr std::string_view kCertificateEnd = "-----END CERTIFICATE-----";
constexpr size_t kPemColumns = 64;
constexpr size_t kInvitationFieldBytesMax = 16'384;

// Returns the certificates in DER, which makes the invitation a quarter shorter.
std::vector<std::string> certificates_in_pem(std::string_view pem) {
  std::vector<std::string> all;
  while (true) {
    const size_t begin = pem.find(kCertificateBegin);
    if (begin == std::string_view::npos) return all;
    pem.remove_prefix(begin + kCertificateBegin.size());
    const std::string_view lines = pem.substr(0, pem.find(kCertificateEnd));
    if (std::optional<std::string> der = json::base64_decode_lines(std::string(lines)))
      all.push_back(std::move(*der));
    pem.remove_prefix(lines.size());
  }
}

std::string certificate_as_pem(std::string_view der) {
  const std::string text = json::base64_encode(der);
  std::string pem = std::string(kCertificateBegin) + "\n";
  for (size_t at = 0; at < text.size(); at += kPemColumns) pem += text.substr(at, kPemColumns) + "\n";
  return pem + std::string(kCertificateEnd) + "\n";
}

uint32_t invitation_checksum(std::string_view bytes) { return static_cast<uint32_t>(hash64(bytes)); }

}  // namespace

std::string format_site_invitation(const SiteInvitationText& invitation) {
  std::string bytes;
  Writer out(bytes);
  out.bytes(invitation.secret);
  for (const auto& list : {invitation.endpoints, certificates_in_pem(invitation.authorities)}) {
    out.u32(static_cast<uint32_t>(list.size()));
    for (const std::string& item : list) out.bytes(item);
  }
  out.u32(invitation_checksum(bytes));
  return std::string(kSiteInvitationPrefix) + json::base64url_encode(bytes);
}

Result<SiteInvitationText> parse_site_invitation(std::string_view text) {
  std::string word(text);
  std::erase_if(word, [](char c) { return std::string_view(" \t\r\n'\"").contains(c); });
  if (!word.starts_with(kSiteInvitationPrefix))
    return Error::invalid(
        "is not valid; copy the string that starts with site1_ from the output of patronusctl site invite");
  const std::string bytes = json::base64url_decode(word.substr(kSiteInvitationPrefix.size())).value_or("");
  Reader in(bytes);
  SiteInvitationText invitation{in.text(kSiteInvitationSecretBytes), {}};
  invitation.endpoints.resize(in.count(kSiteInvitationEndpointsMax, 4));
  for (std::string& endpoint : invitation.endpoints) endpoint = in.text(kInvitationFieldBytesMax);
  for (size_t left = in.count(kSiteInvitationAuthoritiesMax, 4); left > 0; --left)
    invitation.authorities += certificate_as_pem(in.bytes(kInvitationFieldBytesMax));
  const uint32_t checksum = in.u32();
  if (!in.done() || checksum != invitation_checksum(bytes.substr(0, bytes.size() - sizeof(checksum))) ||
      invitation.secret.size() != kSiteInvitationSecretBytes || invitation.endpoints.empty())
    return Error::invalid(
        "is incomplete or mistyped; copy the entire string printed by patronusctl site invite");
  return invitation;
}

}  // namespace patronus::auth
