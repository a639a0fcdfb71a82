// The gateway's part that checks credentials. A token names a session. This node's state says whether the
// session is still valid and what its user may do, if the state is recent enough to tell.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/state/state_view.h"
#include "io/node/gateway/caller.h"
#include "io/node/gateway/credentials.h"
#include "io/protocols/auth/crypto.h"
#include "io/protocols/auth/tokens/token_cache.h"

namespace patronus {

class Node;

class Identifier {
 public:
  Identifier(const Node& node, auth::Crypto& crypto) : node_(node), crypto_(crypto) {}

  // One overload for each kind of credentials. See Gateway::identify() for `stale_will_do`.
  [[nodiscard]] Identification identify(const shown::Token& token, Now now, bool stale_will_do);
  [[nodiscard]] Identification identify(const shown::Sessions& sessions, Now now, bool stale_will_do) const;
  [[nodiscard]] Identification identify(const shown::Password& password, Now now, bool stale_will_do) const;
  [[nodiscard]] Identification identify(const shown::Certificate& certificate, Now now,
                                        bool stale_will_do) const;
  [[nodiscard]] Identification identify(const shown::PersonalToken& personal, Now now,
                                        bool stale_will_do) const;
  [[nodiscard]] Identification identify(const shown::RefreshToken& refresh, Now now, bool) const;
  [[nodiscard]] Identification identify(const shown::RecoveryToken& recovery, Now, bool) const;

 private:
  Result<const auth::Claims*, Identification> verified(std::string_view token, Now now);
  [[nodiscard]] Identification identify_user(std::string_view token, Now now);
  [[nodiscard]] Identification identify_program(std::string id, Now now, bool stale_will_do) const;
  // The result when this node's state isn't known to be recent: NotYet if a leader can be expected to confirm
  // it soon, otherwise CannotVouch.
  [[nodiscard]] Identification too_old(Now now) const;
  // The result for a token that isn't in this node's state. If that state may be old, as after a start, the
  // result is CannotVouch, so that the client tries another node instead of logging the user out.
  [[nodiscard]] Identification unknown(std::string reason, Now now, std::string token_id = {}) const;

  [[nodiscard]] bool needs_provider_login(const User& user, Now now) const;

  const Node& node_;
  // The provider's max_age_seconds, as of that revision of its settings.
  mutable Index provider_revision_;
  mutable int64_t provider_age_ms_ = 0;
  auth::Crypto& crypto_;
  auth::TokenCache cache_;
  std::string active_key_;  // the id of the signing key that was active when cache_ was last checked
};

// Whether a token that hasn't expired can be signed with this key. False if the key was replaced so long ago
// that all its tokens have expired.
[[nodiscard]] bool may_still_verify(const SigningKey& key, int64_t wall_ms);

// True if the user's role requires a second factor and the user has none. Users of an OIDC provider are
// exempt, since it has its own rules.
[[nodiscard]] bool lacks_factor(const User& user, const Registry& registry);
// The same, where `roles` is the value of the setting that lists such roles.
[[nodiscard]] bool lacks_factor(const User& user, std::string_view roles);

}  // namespace patronus
