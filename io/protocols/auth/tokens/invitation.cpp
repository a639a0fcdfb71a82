#include "io/protocols/auth/tokens/invitation.h"

#include <charconv>

#include "io/base/json/base64.h"
#include "io/protocols/auth/secret.h"

namespace patronus::auth {
namespace {

constexpr std::string_view kInvitationMark = "$invitation$";
constexpr char kInviterMark = '@';
constexpr size_t kInvitationSecretBytes = 24;  // a multiple of 3, so base64 needs no padding

// The hash doesn't depend on the cluster secret, so a link stays valid when that secret is replaced.
std::string stored_invitation(std::string_view token, int64_t expires_wall_ms, std::string_view inviter,
                              Crypto& crypto) {
  return std::string(kInvitationMark) + std::to_string(expires_wall_ms) + "$" +
         json::base64url_encode(crypto.keyed_mac(kInvitationMark, token)) +
         (inviter.empty() ? "" : kInviterMark + std::string(inviter));
}

}  // namespace

Invitation make_invitation(std::string_view user_id, int64_t expires_wall_ms, Crypto& crypto,
                           std::string_view inviter) {
  const std::string token =
      std::string(user_id) + "." + json::base64url_encode(crypto.random(kInvitationSecretBytes));
  return {token, stored_invitation(token, expires_wall_ms, inviter, crypto)};
}

std::string_view invited_user(std::string_view token) { return token.substr(0, token.rfind('.')); }

std::optional<int64_t> invitation_end(std::string_view stored) {
  if (!stored.starts_with(kInvitationMark)) return std::nullopt;
  stored.remove_prefix(kInvitationMark.size());
  int64_t end = 0;
  if (std::from_chars(stored.data(), stored.data() + stored.size(), end).ec != std::errc())
    return std::nullopt;
  return end;
}

std::string_view inviter_in(std::string_view stored) {
  const size_t mark =
      stored.starts_with(kInvitationMark) ? stored.find(kInviterMark) : std::string_view::npos;
  return mark == std::string_view::npos ? std::string_view() : stored.substr(mark + 1);
}

bool is_invitation_of(std::string_view token, std::string_view stored, Crypto& crypto) {
  const std::optional<int64_t> end = invitation_end(stored);
  return end && equal_secret(stored, stored_invitation(token, *end, inviter_in(stored), crypto));
}

}  // namespace patronus::auth
