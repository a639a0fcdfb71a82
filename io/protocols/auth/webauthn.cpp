#include "io/protocols/auth/webauthn.h"

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
#include "io/base/json/json.h"
#include "io/base/json/members.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/auth/remote.h"

namespace patronus::auth {
namespace {

// Offsets in the authenticator data (section 6.1). It has the hash of the relying party's ID, the flags and
// the signature counter. After a registration, the AAGUID (the model) and the credential ID's length and
// bytes follow.
constexpr size_t kFlagsAt = 32;
constexpr size_t kUsesAt = 33;
constexpr size_t kModelAt = 37;
constexpr size_t kIdSizeAt = 53;
constexpr size_t kIdAt = 55;
constexpr uint32_t kUserPresent = 0x01;
constexpr uint32_t kUserVerified = 0x04;
constexpr uint32_t kHasPasskey = 0x40;

uint32_t big_endian(std::string_view bytes) {
  uint32_t number = 0;
  for (const char byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

std::optional<RelyingParty> relying_party(std::string_view public_url) {
  constexpr std::string_view kScheme = "https://";
  if (!public_url.starts_with(kScheme)) return std::nullopt;
  const std::string_view origin = public_url.substr(0, public_url.find('/', kScheme.size()));
  const std::string_view authority = origin.substr(kScheme.size());
  const std::string_view host = authority.substr(0, authority.find(':'));
  if (parse_ip(host)) return std::nullopt;
  return RelyingParty{std::string(origin), std::string(host)};
}

Result<Ceremony> read_ceremony(Ceremony::Kind kind, const RelyingParty& site, std::string_view client_data,
                               std::string_view authenticator_data) {
  const bool creates = kind == Ceremony::Kind::kCreation;
  const auto parsed = json::parse(client_data, {.depth_max = 4, .members_max = 64});
  const auto* client = parsed.if_ok();
  if (client == nullptr || json::text_of(*client, "type") != (creates ? "webauthn.create" : "webauthn.get"))
    return Error::invalid("the browser's client data does not match this operation");
  if (json::text_of(*client, "origin") != site.origin || json::is_true(*client, "crossOrigin"))
    return Error::invalid("the passkey was used on an origin other than " + site.origin);
  if (authenticator_data.size() < (creates ? kIdAt : kModelAt))
    return Error::invalid("the authenticator data is too short");
  if (authenticator_data.substr(0, kFlagsAt) != sha256(site.id))
    return Error::invalid("the passkey belongs to a site other than " + site.id);
  const uint32_t flags = big_endian(authenticator_data.substr(kFlagsAt, 1));
  if ((flags & kUserPresent) == 0) return Error::invalid("the authenticator did not confirm user presence");
  Ceremony ceremony{json::text_of(*client, "challenge"), (flags & kUserVerified) != 0,
                    big_endian(authenticator_data.substr(kUsesAt, 4)), "",
                    std::string(authenticator_data) + sha256(client_data)};
  if (!creates) return ceremony;
  const size_t size = big_endian(authenticator_data.substr(kIdSizeAt, 2));
  ceremony.passkey_id = authenticator_data.substr(kIdAt, size);
  if ((flags & kHasPasskey) == 0 || size == 0 || size > limits::kPasskeyIdBytesMax ||
      ceremony.passkey_id.size() != size)
    return Error::invalid("the authenticator data does not contain a passkey");
  return ceremony;
}

}  // namespace patronus::auth
